/**
 * The fates of single messages on a link. Drawn runs draw them by chance. A scenario states them
 * message by message, so that it still works after a change to the draws. The nth message of a link
 * is the nth that was handed to it since the start of the run, lost messages included.
 */
import type { LinkFate } from '../../scenario/sim-block.js';

export type FateKind = LinkFate['fate'];

/** The scripted fates of one link. Drawn fates happen in addition. */
export class GivenFates {
  readonly #byNth = new Map<number, LinkFate[]>();

  constructor(link: string, fates: readonly LinkFate[]) {
    for (const fate of fates) {
      if (fate.link !== link) continue;
      const same = this.#byNth.get(fate.nth);
      if (same === undefined) this.#byNth.set(fate.nth, [fate]);
      else same.push(fate);
    }
  }

  /** Returns null if no such fate is scripted. */
  of(nth: number, kind: FateKind): LinkFate | null {
    return this.#byNth.get(nth)?.find(({ fate }) => fate === kind) ?? null;
  }

  /** Drops all scripted fates. From here on only drawn ones happen. */
  clear(): void {
    this.#byNth.clear();
  }
}

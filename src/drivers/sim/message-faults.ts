/**
 * Faults of single messages on a link. Generated runs draw them by chance. A scenario states them
 * message by message, so that it still works after a change to the draws. The nth message of a link
 * is the nth that was handed to it since the start of the run, lost messages included.
 */
import type { MessageFault } from '../../scenario/sim-block.js';

export type MessageFaultKind = MessageFault['fate'];

/** The scripted message faults of one link. Drawn message faults happen in addition. */
export class ScriptedMessageFaults {
  readonly #byNth = new Map<number, MessageFault[]>();

  constructor(link: string, fates: readonly MessageFault[]) {
    for (const fate of fates) {
      if (fate.link !== link) continue;
      const same = this.#byNth.get(fate.nth);
      if (same === undefined) this.#byNth.set(fate.nth, [fate]);
      else same.push(fate);
    }
  }

  /** Returns null if no such message fault is scripted. */
  of(nth: number, kind: MessageFaultKind): MessageFault | null {
    return this.#byNth.get(nth)?.find(({ fate }) => fate === kind) ?? null;
  }

  /** Drops all scripted message faults. From here on only drawn ones happen. */
  clear(): void {
    this.#byNth.clear();
  }
}

/** A test that waits between its messages, as with `settled()`, sends the later ones too late to overtake a redelivery. */
import { getOrInsert } from '../../../base/collections.js';
import { messageKey } from '../proxy/in-hand.js';
import type { Step } from '../proxy/traffic.js';
import type { FaultTarget } from './injection.js';

/** @internal */
export class Latecomers {
  /** The situations that this has left untested. */
  readonly unmet = new Set<string>();
  readonly #target: Pick<FaultTarget, 'parts' | 'stream'>;
  /** By stream: how many messages the test had sent at its first redelivery. */
  readonly #sentAtRedelivery = new Map<string, number>();

  constructor(target: Pick<FaultTarget, 'parts' | 'stream'>) {
    this.#target = target;
  }

  /** @param left  returns the messages that a kill has left unfinished */
  add(step: Step, left: () => readonly Step[]): void {
    if (step.kind !== 'delivery') return;
    const { sentByTest } = this.#target.parts.traffic;
    if ((step.attempt ?? 1) === 1) {
      for (const [stream, sent] of this.#sentAtRedelivery)
        if (sentByTest > sent) this.unmet.add(overtakingOf(stream));
      return;
    }
    const isLeft = left().some((each) => messageKey(each) === messageKey(step));
    // Amid a list, the test does not wait.
    if (isLeft && !this.#target.stream(step.stream!).isPublishing)
      getOrInsert(this.#sentAtRedelivery, step.stream!, () => sentByTest);
  }
}

function overtakingOf(stream: string): string {
  return `later messages that overtake a redelivery of ${stream} (the test had yet to send them: search also without its waits)`;
}

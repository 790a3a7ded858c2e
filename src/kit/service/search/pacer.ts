/** Lets the test's messages through one at a time, so that each exchange belongs to one of them. */
import { poll } from '../../../io/waits.js';
import type { FaultTarget } from './injection.js';

/** Work that follows an ack or a reply begins within this time. */
export const AFTERMATH_MS = 100;
/** The messages in the middle of a long test are not paced. */
const PACED = { first: 100, last: 25 };
const FOR_THE_SERVICES = { withinMs: 10_000, everyMs: 10 };

/** @internal */
export class Pacer {
  readonly #test: Pick<FaultTarget, 'parts' | 'services'>;
  readonly #total: number;
  #last: Promise<void> = Promise.resolve();
  #turns = 0;

  /** @param total  how many messages the test sends. A pinned test knows only the count of its point. */
  constructor(test: Pick<FaultTarget, 'parts' | 'services'>, total: number) {
    this.#total = total;
    this.#test = test;
  }

  /** Resolves when the services are done with all earlier messages. */
  nextTurn(): Promise<void> {
    const left = this.#total - this.#turns;
    if (this.#turns++ < PACED.first || (left > 0 && left <= PACED.last))
      this.#last = this.#last.then(() => this.#untilRested());
    return this.#last;
  }

  async #untilRested(): Promise<void> {
    const { parts, services } = this.#test;
    let busyMs = Date.now();
    await poll(FOR_THE_SERVICES, () => {
      if (services.some(({ proxies }) => proxies.observer.process.inHand.isBusy))
        busyMs = Date.now();
      return parts.signal.aborted || parts.isUnderFault() || Date.now() - busyMs > AFTERMATH_MS;
    });
  }
}

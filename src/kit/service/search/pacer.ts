/** Lets the test's messages through one at a time, so that each exchange belongs to one of them. */
import { poll } from '../../../io/waits.js';
import type { FaultTarget } from './injection.js';

/** Work that follows an ack or a reply begins within this time. */
export const AFTERMATH_MS = 100;
/** The other messages of a long test are not paced. */
const TURNS_MAX = 100;
const FOR_THE_SERVICES = { withinMs: 10_000, everyMs: 10 };

/** @internal */
export class Pacer {
  readonly #test: Pick<FaultTarget, 'parts' | 'services'>;
  #last: Promise<void> = Promise.resolve();
  #turns = 0;

  constructor(test: Pick<FaultTarget, 'parts' | 'services'>) {
    this.#test = test;
  }

  /** Resolves when the services are done with all earlier messages. */
  nextTurn(): Promise<void> {
    if (this.#turns++ < TURNS_MAX) this.#last = this.#last.then(() => this.#untilRested());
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

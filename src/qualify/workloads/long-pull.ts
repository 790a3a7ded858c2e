/**
 * Each new pull wakes a consumer, and a worker sends several a second. Real clients wait on one for
 * much longer, so for a time the worker does too.
 */
import type { Json } from '../../base/json.js';
import { passes, poll } from '../../io/waits.js';
import { PULL_MS } from '../../nats/jetstream/consume.js';
import { limitOf } from '../config.js';

/** Three ack waits. */
const LONG_MS = 6_000;
/** A pull that is full has ended, too. */
const BATCH_MIN = 100;
const UNTIL_OVER = { withinMs: 2 * LONG_MS, everyMs: 20 };

export class LongPull {
  #state: 'none' | 'due' | 'open' = 'none';

  /** Whether a consumer with this configuration takes such a pull. */
  static fits(config: Json): boolean {
    return (
      !config['deliver_subject'] &&
      limitOf(config, 'max_batch') >= BATCH_MIN &&
      limitOf(config, 'max_expires') >= LONG_MS * 1e6
    );
  }

  /** The length of the next pull, for a worker whose last one has ended. */
  readonly nextMs = (): number => {
    this.#state = this.#state === 'due' ? 'open' : 'none';
    return this.#state === 'open' ? LONG_MS : PULL_MS;
  };

  /** Resolves when it is the only pull that waits. */
  async open(signal: AbortSignal): Promise<void> {
    await poll(UNTIL_OVER, () => this.#state !== 'open' || signal.aborted);
    this.#state = 'due';
    await poll(UNTIL_OVER, () => this.#state !== 'due' || signal.aborted);
    await passes(PULL_MS, signal);
  }

  /** Whether this happens before the pull ends. */
  async sees(hasHappened: () => boolean, signal: AbortSignal): Promise<boolean> {
    await poll(UNTIL_OVER, () => hasHappened() || this.#state !== 'open' || signal.aborted);
    return hasHappened() && this.#state === 'open';
  }
}

/**
 * Keeps a reader to a rate. The server's own rate limit is not enough: a consumer may first send as
 * much at once as the largest message may have, 1 MiB by default (upstream: consumer.go,
 * setRateLimit).
 */
import { passes } from '../../io/waits.js';

export class ByteRate {
  readonly #bytesPerSecond: number | null;
  readonly #signal: AbortSignal | undefined;
  /** When the bytes so far are within the rate. */
  #dueMs = performance.now();

  /**
   * @param bytesPerSecond  null: no limit
   * @param signal  ends the wait
   */
  constructor(bytesPerSecond: number | null, signal?: AbortSignal) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#signal = signal;
  }

  /** Resolves once these bytes, and all before them, are within the rate. */
  async keep(bytes: number): Promise<void> {
    if (this.#bytesPerSecond === null) return;
    this.#dueMs += (1_000 * bytes) / this.#bytesPerSecond;
    const aheadMs = this.#dueMs - performance.now();
    if (aheadMs > 0) await passes(aheadMs, this.#signal);
  }
}

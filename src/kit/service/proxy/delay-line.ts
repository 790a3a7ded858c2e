/** Delays bytes and keeps their order. */

/** The limit for delayed bytes. Above it the sender must wait. */
const BYTES_MAX = 4 * 1_048_576;

export class DelayLine {
  readonly #delayMs: () => number;
  /** When the last delayed bytes arrive. */
  #lastMs = 0;
  #bytes = 0;
  readonly #late: Buffer[] = [];
  #waiting: (() => void) | null = null;

  /** @param delayMs  called for every piece */
  constructor(delayMs: () => number) {
    this.#delayMs = delayMs;
  }

  /**
   * @param arrive  called when the bytes arrive
   * @param next  called when more may be sent
   */
  send(bytes: Buffer, arrive: (bytes: Buffer) => void, next: () => void): void {
    const nowMs = performance.now();
    const delayMs = this.#delayMs();
    if (delayMs === 0 && this.#bytes === 0) {
      arrive(bytes);
      return next();
    }
    this.#lastMs = Math.max(this.#lastMs, nowMs + delayMs);
    this.#bytes += bytes.length;
    this.#late.push(bytes);
    // Timers of different lengths may fire out of order, so each one releases the first piece.
    setTimeout(() => {
      const first = this.#late.shift()!;
      this.#bytes -= first.length;
      arrive(first);
      if (this.#bytes > BYTES_MAX) return;
      this.#waiting?.();
      this.#waiting = null;
    }, this.#lastMs - nowMs);
    if (this.#bytes > BYTES_MAX) this.#waiting = next;
    else next();
  }

  /** Calls `done` once everything has arrived. */
  end(done: () => void): void {
    if (this.#bytes === 0) return done();
    setTimeout(() => this.end(done), Math.max(1, this.#lastMs - performance.now()));
  }
}

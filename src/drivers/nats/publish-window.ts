/**
 * Limits how many messages may be in flight to a stream. On a user's servers the window adapts: it
 * grows while acknowledgements take about as long as for single messages, and is halved when they
 * become much slower. Others can then use the servers undisturbed.
 */

/**
 * If an acknowledgement takes this many times longer than for a single message, servers are
 * queueing.
 */
const SLOW = 4;
/** Below this, a time depends on the network rather than on the servers. */
const BASE_LEAST_MS = 1;

export class PublishWindow {
  readonly #slowMs: number;
  readonly #most: number;
  #size: number;
  #isGrowingFast = true;
  #halvedMs = Number.NEGATIVE_INFINITY;

  /** @param baseMs  time of one acknowledgement when nothing else is in flight */
  constructor(baseMs: number, most: number) {
    this.#slowMs = SLOW * Math.max(BASE_LEAST_MS, baseMs);
    this.#most = most;
    this.#size = 1;
  }

  get size(): number {
    return Math.floor(this.#size);
  }

  acknowledged(afterMs: number, nowMs: number): void {
    if (afterMs <= this.#slowMs) {
      const more = this.#isGrowingFast ? 1 : 1 / this.#size;
      this.#size = Math.min(this.#most, this.#size + more);
      return;
    }
    // Messages sent before the last halving do not count against the smaller window.
    if (nowMs - afterMs < this.#halvedMs) return;
    this.#isGrowingFast = false;
    this.#halvedMs = nowMs;
    this.#size = Math.max(1, this.#size / 2);
  }
}

/**
 * Decides when a thread counts as late: after one long delay, or after many short ones. A container
 * with a share of a core stops for less than a tenth of a second at a time, but loses most of each
 * second. On a machine with idle cores, threads lose 10 to 60 ms of each second.
 */

/** A thread later than this, with no fault to explain it, makes a stall inconclusive. */
const LATE_MS = 100;
/** So does a thread that loses more than this in total during one stretch. */
const LOST_MS = 250;
const STRETCH_MS = 1_000;

export class Lateness {
  #sinceMs = Number.NEGATIVE_INFINITY;
  #lostMs = 0;

  /**
   * Adds a delay. Returns by how many milliseconds the thread now counts as late; 0: it does not.
   */
  add(byMs: number, atMs: number): number {
    if (byMs > LATE_MS) return byMs;
    if (atMs - this.#sinceMs > STRETCH_MS) this.#begin(atMs);
    this.#lostMs += byMs;
    const lostMs = this.#lostMs;
    if (lostMs <= LOST_MS) return 0;
    this.#begin(atMs);
    return lostMs;
  }

  #begin(atMs: number): void {
    this.#sinceMs = atMs;
    this.#lostMs = 0;
  }
}

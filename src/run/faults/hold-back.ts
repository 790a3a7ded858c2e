/**
 * The scenario key `holdBack`. The origin keeps the end of its load unpublished, in equal parts for
 * the faults that are still to come. So each fault is followed by traffic, however late it is.
 */
import { Spans, type Span } from '../liveness/spans.js';

export class HoldBack {
  readonly #sharePerFault: number;
  readonly #idle = new Spans();
  #pending = Infinity;
  /** The last published sequence. */
  #limit = Infinity;

  constructor(share: number, faults: number) {
    this.#sharePerFault = share / Math.max(1, faults);
  }

  /** The times in which the mirror had everything that was published. They are not stalls. */
  get idleTimes(): readonly Span[] {
    return this.#idle.all;
  }

  /** The share to hold back from here on; null: it is unchanged. It never grows. */
  shareFor(pending: number): number | null {
    if (pending >= this.#pending) return null;
    this.#pending = pending;
    return pending * this.#sharePerFault;
  }

  /** @param limit  the last published sequence; null: nothing is held back */
  published(limit: number | null, mirrored: number, atMs: number): void {
    this.#limit = limit ?? Infinity;
    this.progress(mirrored, atMs);
  }

  progress(mirrored: number, atMs: number): void {
    this.#idle.turn(mirrored >= this.#limit, atMs);
  }
}

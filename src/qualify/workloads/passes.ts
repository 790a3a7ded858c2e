/**
 * Finds the messages that a consumer has skipped, also if a limit has removed them since. A consumer
 * repeats a lost delivery after 2 s at most, before any new message. So a message is skipped if it
 * is still stored, and has not come, after a later one and a long series of deliveries without a gap.
 */
import type { Delivery } from '../../nats/jetstream/consume.js';

/** The length of such a series. A pause in it counts only in part, because it may be an election. */
export const SERIES_MS = 10_000;
const PAUSE_MS_MAX = 1_000;

export class Passes {
  /** The deliveries of the present series, each with the time that has counted up to it. */
  #series: { readonly seq: number; readonly countedMs: number }[] = [];
  #last = { deliverySeq: NaN, atMs: 0 };
  /** By each of these times, every message before that sequence had to have come. Both rise. */
  readonly #marks: { readonly atMs: number; readonly seq: number }[] = [];

  add({ seq, deliverySeq }: Pick<Delivery, 'seq' | 'deliverySeq'>, atMs: number): void {
    if (deliverySeq !== this.#last.deliverySeq + 1) this.#series = [];
    const pauseMs = Math.min(PAUSE_MS_MAX, atMs - this.#last.atMs);
    const countedMs = (this.#series.at(-1)?.countedMs ?? 0) + pauseMs;
    this.#last = { deliverySeq, atMs };
    this.#series.push({ seq, countedMs });
    while (countedMs - this.#series[0]!.countedMs >= SERIES_MS) {
      const passed = this.#series.shift()!.seq;
      if (passed > (this.#marks.at(-1)?.seq ?? 0)) this.#marks.push({ atMs, seq: passed });
    }
  }

  /** When a message had to have come. Infinite: not yet. */
  dueMs(seq: number): number {
    return this.#marks.find((mark) => mark.seq > seq)?.atMs ?? Infinity;
  }
}

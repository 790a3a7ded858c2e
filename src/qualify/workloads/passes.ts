/**
 * Finds the messages that a consumer has skipped, also if a limit has removed them since. A consumer
 * repeats a lost delivery after 2 s at most, before any new message. So a message is skipped if it
 * is still stored, and has not come, after a later one and a long series of deliveries without a gap.
 * The gaps in the numbers of the deliveries also show how many of them were lost.
 */
import { sumOf } from '../../base/collections.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { Delivery } from '../../nats/jetstream/consume.js';

/** The length of such a series. A pause in it counts only in part, because it may be an election. */
const SERIES_MS = 10_000;
const PAUSE_MS_MAX = 1_000;

interface Gap {
  /** The number of the first delivery that it lacks. */
  readonly first: number;
  readonly count: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Sequences that a consumer went past, with no gap in the numbers of its deliveries. */
export interface Jump extends SeqRange {
  readonly atMs: number;
}

export class Passes {
  readonly jumps: Jump[] = [];
  /** The highest sequence that has come, and whether every delivery since has. */
  #highest = { seq: 0, isWhole: false };
  /** The deliveries of the present series, each with the time that has counted up to it. */
  #series: { readonly seq: number; readonly atMs: number; readonly countedMs: number }[] = [];
  #last = { deliverySeq: 0, atMs: 0 };
  /** In each of these periods, every open message before that sequence had to come. All rise. */
  readonly #marks: { readonly fromMs: number; readonly atMs: number; readonly seq: number }[] = [];
  readonly #gaps: Gap[] = [];
  readonly #arrived = new Set<number>();
  /** By sequence: the count of its latest delivery. */
  readonly #attempts = new Map<number, number>();
  readonly #unsent: Omit<Gap, 'first'>[] = [];

  add({ seq, deliverySeq }: Pick<Delivery, 'seq' | 'deliverySeq'>, atMs: number): void {
    if (deliverySeq !== this.#last.deliverySeq + 1) this.#series = [];
    this.#noteJump(seq, deliverySeq, atMs);
    this.#arrived.add(deliverySeq);
    const gap = this.#gapBefore(deliverySeq, atMs);
    if (gap.count > 0) this.#gaps.push(gap);
    const pauseMs = Math.min(PAUSE_MS_MAX, atMs - this.#last.atMs);
    const countedMs = (this.#series.at(-1)?.countedMs ?? 0) + pauseMs;
    this.#last = { deliverySeq, atMs };
    this.#series.push({ seq, atMs, countedMs });
    while (countedMs - this.#series[0]!.countedMs >= SERIES_MS) {
      const { seq: passed, atMs: fromMs } = this.#series.shift()!;
      if (passed > (this.#marks.at(-1)?.seq ?? 0)) this.#marks.push({ fromMs, atMs, seq: passed });
    }
  }

  /** When a message had to have come, or come again after `sinceMs`. Infinite: not yet. */
  dueMs(seq: number, sinceMs: number): number {
    return this.#marks.find((mark) => mark.seq > seq && mark.fromMs >= sinceMs)?.atMs ?? Infinity;
  }

  /**
   * How many deliveries a fault can have lost.
   *
   * @param reported  the number of the last delivery, if the consumer was asked
   */
  lost(isUpset: (fromMs: number, untilMs: number) => boolean, reported = 0): number {
    const gaps = [...this.#gaps, this.#gapBefore(reported + 1, Infinity)];
    return sumOf(gaps, ({ count, fromMs, untilMs }) => (isUpset(fromMs, untilMs) ? count : 0));
  }

  /** The sizes of the gaps between such times, unless the deliveries only came out of order. */
  gaps(counts: (fromMs: number, untilMs: number) => boolean): number[] {
    return this.#gaps.flatMap(({ first, count, fromMs, untilMs }) =>
      !this.#arrived.has(first) && counts(fromMs, untilMs) ? count : [],
    );
  }

  /**
   * A server can also count a delivery of a message without giving it a number. Call it after `add`.
   *
   * @param sinceMs  when the message came last, or was published
   */
  noteAttempt(seq: number, attempt: number, sinceMs: number): void {
    const count = attempt - (this.#attempts.get(seq) ?? 0) - 1;
    this.#attempts.set(seq, attempt);
    if (count > 0 && (this.#gaps.at(-1)?.untilMs ?? -Infinity) < sinceMs)
      this.#unsent.push({ count, fromMs: sinceMs, untilMs: this.#last.atMs });
  }

  /** As `gaps`, for those deliveries. */
  unsent(counts: (fromMs: number, untilMs: number) => boolean): number[] {
    return this.#unsent.flatMap(({ count, fromMs, untilMs }) =>
      counts(fromMs, untilMs) ? count : [],
    );
  }

  #noteJump(seq: number, deliverySeq: number, atMs: number): void {
    this.#highest.isWhole &&= deliverySeq === this.#last.deliverySeq + 1;
    if (seq <= this.#highest.seq) return;
    const range = { first: this.#highest.seq + 1, last: seq - 1 };
    if (this.#highest.isWhole && range.first < seq) this.jumps.push({ ...range, atMs });
    this.#highest = { seq, isWhole: true };
  }

  #gapBefore(deliverySeq: number, untilMs: number): Gap {
    const count = Math.max(0, deliverySeq - this.#last.deliverySeq - 1);
    return { first: this.#last.deliverySeq + 1, count, fromMs: this.#last.atMs, untilMs };
  }
}

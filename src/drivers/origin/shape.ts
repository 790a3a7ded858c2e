/**
 * Where an origin has messages: the runs of sequences that its gaps leave, with a sentinel after
 * the last one, and how many messages lie before a sequence. It does not know their contents.
 */
import { invariant } from '../../base/errors.js';
import { SEQ_MAX } from '../../base/limits.js';
import { boundsOf } from '../../base/packed-gaps.js';
import type { MadeOriginPlan } from '../../scenario/types.js';
import type { SeqRange } from '../../core/stream/types.js';

export class OriginShape {
  readonly name: string;
  /** Bytes of payload, the sentinel's left aside. */
  readonly size: number;
  readonly first: number;
  /**
   * Sequence of one more message after the plan's last sequence: a gap at the tail shows only when
   * a message follows it.
   */
  readonly sentinel: number;
  /** All messages, the sentinel counted. */
  readonly messages: number;
  /** Gaps between runs, apart from each other: first, last, first, last, … */
  readonly #gaps: Float64Array;
  /** For each run, the messages before it. */
  readonly #before: Float64Array;

  constructor(plan: MadeOriginPlan) {
    this.name = plan.kind === 'synthetic' ? 'SYNTHETIC' : plan.name;
    this.size = plan.size;
    const { gaps, first, last } = spanOf(plan);
    this.sentinel = last + 1;
    invariant(this.sentinel <= SEQ_MAX, 'the sentinel of an origin is a sequence');
    const merged = mergedGaps(gaps);
    const startsWithGap = merged[0] === first;
    this.first = startsWithGap ? merged[1]! + 1 : first;
    this.#gaps = startsWithGap ? merged.subarray(2) : merged;
    this.#before = new Float64Array(this.#gaps.length / 2 + 1);
    let messages = 0;
    for (let run = 0; run < this.#before.length; run++) {
      this.#before[run] = messages;
      messages += this.#lastOf(run) - this.#firstOf(run) + 1;
    }
    this.messages = messages;
  }

  /** How many, those that touch counted once. */
  get gaps(): number {
    return this.#gaps.length / 2;
  }

  /** How many messages have a lower sequence. */
  messagesBefore(seq: number): number {
    const run = this.#runEndingFrom(seq);
    if (run === this.#before.length) return this.messages;
    return this.#before[run]! + Math.max(0, seq - this.#firstOf(run));
  }

  /** The sequence of a message by its number, 0 … messages - 1. */
  seqOf(number: number): number {
    let low = 0;
    let high = this.#before.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#before[middle]! <= number) low = middle;
      else high = middle - 1;
    }
    return this.#firstOf(low) + number - this.#before[low]!;
  }

  /** The parts of the runs that lie within a range, rising. */
  *within(range: SeqRange): Iterable<SeqRange> {
    for (let run = this.#runEndingFrom(range.first); run < this.#before.length; run++) {
      const first = this.#firstOf(run);
      if (first > range.last) return;
      const last = Math.min(this.#lastOf(run), range.last);
      yield { first: Math.max(first, range.first), last };
    }
  }

  #firstOf(run: number): number {
    return run === 0 ? this.first : this.#gaps[2 * run - 1]! + 1;
  }

  #lastOf(run: number): number {
    return 2 * run === this.#gaps.length ? this.sentinel : this.#gaps[2 * run]! - 1;
  }

  #runEndingFrom(seq: number): number {
    let low = 0;
    let high = this.#before.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#lastOf(middle) < seq) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** First and last sequence of a plan and the gaps between, as sequences. */
function spanOf(plan: MadeOriginPlan): SeqRange & { readonly gaps: Float64Array } {
  if (plan.kind !== 'synthetic') {
    return { first: plan.first, last: plan.last, gaps: boundsOf(plan) };
  }
  const gaps = new Float64Array(2 * plan.gaps.length);
  let passed = 0;
  for (const [at, { after, count }] of plan.gaps.entries()) {
    gaps[2 * at] = after + passed + 1;
    passed += count;
    gaps[2 * at + 1] = after + passed;
  }
  return { first: 1, last: plan.messages + passed, gaps };
}

/** Gaps that touch are one; the same array when none do. */
function mergedGaps(gaps: Float64Array): Float64Array {
  let size = Math.min(2, gaps.length);
  let merged = gaps;
  for (let at = 2; at < gaps.length; at += 2) {
    const touches = gaps[at] === gaps[at - 1]! + 1;
    if (touches && merged === gaps) merged = gaps.slice();
    if (!touches) {
      if (merged !== gaps) merged[size] = gaps[at]!;
      size += 2;
    }
    if (merged !== gaps) merged[size - 1] = gaps[at + 1]!;
  }
  return merged.subarray(0, size);
}

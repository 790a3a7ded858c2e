/** Findings by kind. Ten million consecutive sequences take one range. */
import { getOrInsert } from '../base/collections.js';
import { IntervalSet } from '../core/stream/intervals.js';
import type { SeqRange } from '../core/stream/types.js';
import { setOf } from '../core/stream/ranges.js';

/** Why a sequence may rightly be on one side only. */
export type Explanation =
  | 'kept'
  | 'trimmed'
  | 'expired'
  | 'ttl'
  | 'acknowledged'
  | 'deduplicated'
  | 'outOfScope'
  | 'tailGap'
  /** The servers that were read differed; their leaders do not. */
  | 'settled'
  /**
   * Possibly dropped by a limit that the mirror no longer reaches, or acknowledged on the mirror.
   * Neither is certain.
   */
  | 'unknown';
/** Kinds of difference that have no explanation. */
export type DifferenceKind = 'missing' | 'changed' | 'beyond' | 'duplicate';

/** `count` sequences of one kind, all within first … last. */
export interface Found<Kind extends string> extends SeqRange {
  readonly kind: Kind;
  readonly count: number;
  /** In rising order; null: only counted. */
  readonly ranges: readonly SeqRange[] | null;
}

interface Tally {
  count: number;
  first: number;
  last: number;
}

/**
 * Findings by kind. Sequences added in rising order are kept as ranges; others are only counted.
 */
export class Findings<Kind extends string> {
  readonly #sets = new Map<Kind, IntervalSet>();
  readonly #tallies = new Map<Kind, Tally>();

  add(kind: Kind, first: number, last = first): void {
    getOrInsert(this.#sets, kind, () => new IntervalSet()).add(first, last);
  }

  /** Counts sequences, in any order. */
  tally(kind: Kind, first: number, last = first, count = last - first + 1): void {
    const tally = getOrInsert(this.#tallies, kind, () => ({ count: 0, first, last }));
    tally.count += count;
    tally.first = Math.min(tally.first, first);
    tally.last = Math.max(tally.last, last);
  }

  addAll(others: readonly Found<Kind>[]): void {
    for (const { kind, ranges, first, last, count } of others) {
      for (const range of ranges ?? []) this.add(kind, range.first, range.last);
      if (ranges === null) this.tally(kind, first, last, count);
    }
  }

  remove(kind: Kind, first: number, last = first): void {
    this.#sets.get(kind)?.remove(first, last);
  }

  ranges(kind: Kind): SeqRange[] {
    return this.#sets.get(kind)?.ranges() ?? [];
  }

  /** The sequences of all kinds. Those that were only counted stand for their whole span. */
  sequences(): SeqRange[] {
    return setOf(this.all().flatMap((found) => found.ranges ?? [found])).ranges();
  }

  count(kind: Kind): number {
    return (this.#sets.get(kind)?.count ?? 0) + (this.#tallies.get(kind)?.count ?? 0);
  }

  /** Sequences of a kind within a range. Only those kept as ranges count. */
  countIn(kind: Kind, { first, last }: SeqRange): number {
    return this.#sets.get(kind)?.countWithin(first, last) ?? 0;
  }

  has(kind: Kind, seq: number): boolean {
    return this.#sets.get(kind)?.has(seq) ?? false;
  }

  /** Called often, so it reads counters and no ranges. */
  get total(): number {
    return this.#kinds.reduce((sum, kind) => sum + this.count(kind), 0);
  }

  all(): Found<Kind>[] {
    return this.#kinds.map((kind) => this.#found(kind)).filter(({ count }) => count > 0);
  }

  get #kinds(): Kind[] {
    return [...new Set([...this.#sets.keys(), ...this.#tallies.keys()])];
  }

  #found(kind: Kind): Found<Kind> {
    const ranges = this.ranges(kind);
    const tally = this.#tallies.get(kind);
    const bounds = tally === undefined ? ranges : [...ranges, tally];
    return {
      kind,
      ...boundsOf(bounds),
      count: this.count(kind),
      ranges: tally === undefined ? ranges : null,
    };
  }
}

/** The smallest range that contains all of these, which may come in any order. */
export function boundsOf(ranges: readonly SeqRange[]): SeqRange {
  return {
    first: ranges.reduce((lowest, { first }) => Math.min(lowest, first), Infinity),
    last: ranges.reduce((highest, { last }) => Math.max(highest, last), 0),
  };
}

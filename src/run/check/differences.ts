/**
 * The differences that a comparison found, in flat memory: sequences of each kind as intervals, and
 * the first few differences of each replica in words.
 */
import type { Slot } from '../../base/member.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { Difference, DifferenceKind, MessageCounts } from '../types.js';

type CountedKind = Exclude<keyof MessageCounts, 'ok'>;

export class Differences {
  readonly #listedMax: number;
  readonly #listed: Difference[] = [];
  /** How many are listed for each replica and kind. */
  readonly #listedBy = new Map<string, number>();
  readonly #counted: Readonly<Record<CountedKind, IntervalSet>> = {
    lost: new IntervalSet(),
    duplicated: new IntervalSet(),
    reordered: new IntervalSet(),
    corrupt: new IntervalSet(),
    phantom: new IntervalSet(),
    unknown: new IntervalSet(),
  };

  /** @param listedMax  how many differences of one replica are put in words; all are counted */
  constructor(listedMax: number) {
    this.#listedMax = listedMax;
  }

  add(difference: Difference): void {
    const { kind, seq } = difference;
    if (kind !== 'state') this.#counted[kind].add(seq, seq);
    this.#list(difference);
  }

  /** Adds the same difference at every sequence of a range. */
  addRange(kind: DifferenceKind, replica: Slot, range: SeqRange, text: string): void {
    if (kind !== 'state') this.#counted[kind].add(range.first, range.last);
    const last = Math.min(range.last, range.first + this.#listedMax - 1);
    for (let seq = range.first; seq <= last; seq++) this.#list({ kind, replica, seq, text });
  }

  /** Marks a sequence whose expected content nobody kept. */
  unknown(seq: number): void {
    this.#counted.unknown.add(seq, seq);
  }

  /** Whether a difference was found at this sequence, on any replica. */
  marks(seq: number): boolean {
    return Object.entries(this.#counted).some(([kind, set]) => kind !== 'unknown' && set.has(seq));
  }

  /** @param held  the sequences that every replica holds */
  counts(held: IntervalSet): MessageCounts {
    const found = Object.values(this.#counted).filter(({ size }) => size > 0);
    const sound = found.reduce((left, set) => left.without(set), held);
    const { lost, duplicated, reordered, corrupt, phantom, unknown } = this.#counted;
    return {
      ok: sound.count,
      lost: lost.count,
      duplicated: duplicated.count,
      reordered: reordered.count,
      corrupt: corrupt.count,
      phantom: phantom.count,
      unknown: unknown.count,
    };
  }

  /**
   * In the given order of replicas: first the differences in state, then the others by sequence.
   */
  list(slots: readonly Slot[]): Difference[] {
    return slots.flatMap((slot) =>
      this.#listed
        .filter((difference) => difference.replica === slot)
        .sort((one, other) => rank(one) - rank(other) || one.seq - other.seq)
        .slice(0, this.#listedMax),
    );
  }

  /**
   * Each kind is found in ascending order, so the first N of each kind include the first N of all.
   */
  #list(difference: Difference): void {
    const key = `${difference.replica} ${difference.kind}`;
    const listed = this.#listedBy.get(key) ?? 0;
    if (listed >= this.#listedMax) return;
    this.#listedBy.set(key, listed + 1);
    this.#listed.push(difference);
  }
}

function rank(difference: Difference): number {
  return difference.kind === 'state' ? 0 : 1;
}

/**
 * Finds losses of a stream with sources that its limits would hide by the end. Its sequences are
 * its own, so it is judged by counts: how many messages a copy has stored, and how many of them
 * were gone before a limit could remove that many.
 */
import { getOrInsert, maxOf, sumOf } from '../base/collections.js';
import { numberOf } from '../base/json.js';
import { discardsOld } from '../verify/retention.js';
import type { Published } from './ledger.js';
import { CLOCK_SLACK_MS, writesMarkers, type LimitPeriod } from './limits.js';
import { countBelow, type Sighting } from './sightings.js';

/** More than a store and the header that names the source add to a message, without its subjects. */
const RECORD_BYTES_MAX = 256;
/** The header repeats the subject, and has the filter and the transform. */
const SUBJECTS_PER_RECORD = 4;

export function recordBytesOf({ size, subject, headerBytes = 0 }: Published): number {
  return size + headerBytes + RECORD_BYTES_MAX + SUBJECTS_PER_RECORD * subject.length;
}

export class SourceCounts {
  readonly #periods: readonly LimitPeriod[];
  readonly #start: number;
  /** In rising order: of all messages, and of those of each subject. */
  readonly #sentMs: readonly number[];
  readonly #subjects: readonly (readonly number[])[];
  readonly #largest: number;

  /** @param selected  the messages that the stream selects from all its sources */
  constructor(
    selected: readonly Published[],
    periods: readonly LimitPeriod[],
    subjectOf: (message: Published) => string | null,
  ) {
    const sorted = selected.toSorted((one, other) => one.sentMs - other.sentMs);
    const subjects = new Map<string | null, number[]>();
    for (const each of sorted) getOrInsert(subjects, subjectOf(each), () => []).push(each.sentMs);
    this.#periods = periods;
    this.#start = numberOf(periods[0]!.facts.config['first_seq']) || 1;
    this.#sentMs = sorted.map(({ sentMs }) => sentMs);
    this.#subjects = [...subjects.values()].filter(({ length }) => length > 1);
    this.#largest = maxOf([1, ...sorted.map(recordBytesOf)]);
  }

  stored({ last }: Pick<Sighting, 'last'>): number {
    return Math.max(0, last - this.#start + 1);
  }

  /** The most messages that a copy lacked too early, in two reports in a row and for good. */
  goneEarly(own: readonly Sighting[]): number {
    // The server's markers take sequences, and their time to live leaves holes.
    if (this.#periods.some(writesMarkers)) return 0;
    let [gone, later, most] = [Infinity, 0, 0];
    for (const seen of own.toReversed()) {
      // A store that is being rebuilt fills again.
      gone = Math.min(gone, this.stored(seen) - seen.messages);
      const holes = seen.messages === 0 ? 0 : seen.last - seen.first + 1 - seen.messages;
      const { oldest, anywhere } = this.#removable(seen);
      const excess = Math.max(gone - oldest, Math.min(gone, holes)) - anywhere;
      most = Math.max(most, Math.min(excess, later));
      later = excess;
    }
    return most;
  }

  /** How many messages the limits can have removed by then: from the start, and from anywhere. */
  #removable(seen: Sighting): { oldest: number; anywhere: number } {
    const stored = this.stored(seen);
    const repeated = Math.max(0, stored - countBelow(this.#sentMs, seen.atMs + 1));
    const counts = this.#periods
      .filter(({ fromMs }) => fromMs <= seen.atMs)
      .map(({ facts, untilMs }) => {
        const atMs = Math.min(seen.atMs, untilMs) + CLOCK_SLACK_MS;
        const got = Math.min(stored, countBelow(this.#sentMs, atMs) + repeated);
        const fits = [facts.maxMessages, facts.maxBytes / this.#largest].filter((room) => room > 0);
        const pushed = discardsOld(facts) ? fits.map((room) => got - Math.floor(room)) : [];
        const aged = facts.maxAgeMs > 0 && countBelow(this.#sentMs, atMs - facts.maxAgeMs);
        const replaced = (own: readonly number[]): number =>
          Math.max(0, countBelow(own, atMs) - facts.maxPerSubject);
        return {
          oldest: maxOf([0, ...pushed, aged === false ? 0 : aged + repeated]),
          anywhere: facts.maxPerSubject > 0 ? sumOf(this.#subjects, replaced) + repeated : 0,
        };
      });
    return {
      oldest: maxOf([0, ...counts.map(({ oldest }) => oldest)]),
      anywhere: maxOf([0, ...counts.map(({ anywhere }) => anywhere)]),
    };
  }
}

/**
 * Finds losses of a stream with sources that its limits would hide by the end. Its sequences are
 * its own, so it is judged by counts: how many messages a copy has stored, and how many of them
 * were gone before a limit could remove that many.
 */
import { getOrInsert, maxOf, sumOf } from '../base/collections.js';
import { listOf } from '../base/json.js';
import { discardsOld } from '../verify/retention.js';
import { firstSeqOf } from './config.js';
import type { Published } from './ledger.js';
import { appliedUntilMs, CLOCK_SLACK_MS, type LimitPeriod } from './limits.js';
import { countBelow, type Sighting } from './sightings.js';

/** More than a store and the header that names the source add to a message, without the names. */
const RECORD_BYTES_MAX = 192;

type SubjectOf = (message: Published) => string | null;

/** More than a message takes. Its header repeats the name, filter and transform of its source. */
export function recordBytesIn(
  { facts }: LimitPeriod,
  subjectOf: SubjectOf,
): (message: Published) => number {
  const named = maxOf([
    0,
    ...listOf(facts.config['sources']).map((each) => Buffer.byteLength(JSON.stringify(each))),
  ]);
  return (message) => {
    const subjects = Buffer.byteLength(message.subject + (subjectOf(message) ?? ''));
    return message.size + (message.headerBytes ?? 0) + RECORD_BYTES_MAX + named + 2 * subjects;
  };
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
    subjectOf: SubjectOf,
  ) {
    const sorted = selected.toSorted((one, other) => one.sentMs - other.sentMs);
    const subjects = new Map<string | null, number[]>();
    for (const each of sorted) getOrInsert(subjects, subjectOf(each), () => []).push(each.sentMs);
    this.#periods = periods;
    this.#start = firstSeqOf(periods[0]!.facts.config);
    this.#sentMs = sorted.map(({ sentMs }) => sentMs);
    this.#subjects = [...subjects.values()].filter(({ length }) => length > 1);
    this.#largest = maxOf([1, ...sorted.map(recordBytesIn(periods[0]!, subjectOf))]);
  }

  stored({ last }: Pick<Sighting, 'last'>): number {
    return Math.max(0, last - this.#start + 1);
  }

  /**
   * How many messages a copy lost before a limit could remove them. Two reports in a row must show it.
   *
   * @param hasPeers  a copy that catches up skips what its leader has removed
   * @param untilMs  later reports prove no loss
   */
  goneEarly(own: readonly Sighting[], hasPeers: boolean, untilMs = Infinity): number {
    let [gone, later, most] = [Infinity, 0, 0];
    for (const seen of own.toReversed()) {
      // A store that is being rebuilt fills again.
      gone = Math.min(gone, this.stored(seen) - seen.messages);
      const holes = seen.messages === 0 ? 0 : seen.last - seen.first + 1 - seen.messages;
      const { oldest, anywhere } = this.#removable(seen, hasPeers);
      const excess = Math.max(gone - oldest, Math.min(gone, holes)) - anywhere;
      most = Math.max(most, Math.min(excess, later));
      later = seen.atMs < untilMs ? excess : 0;
    }
    return most;
  }

  /** How many messages the limits can have removed by then: from the start, and from anywhere. */
  #removable(seen: Sighting, hasPeers: boolean): { oldest: number; anywhere: number } {
    const stored = this.stored(seen);
    const repeated = Math.max(0, stored - countBelow(this.#sentMs, seen.atMs + 1));
    const counts = this.#periods
      .filter(({ fromMs }) => fromMs <= seen.atMs)
      .map((period) => {
        const { facts } = period;
        const atMs = appliedUntilMs(period, seen.atMs) + CLOCK_SLACK_MS;
        const got = Math.min(
          hasPeers ? Infinity : stored,
          countBelow(this.#sentMs, atMs) + repeated,
        );
        const fits = [facts.maxMessages, facts.maxBytes / this.#largest].filter((room) => room > 0);
        const replaced = (own: readonly number[]): number =>
          Math.max(0, countBelow(own, atMs) - facts.maxPerSubject);
        const anywhere = facts.maxPerSubject > 0 ? sumOf(this.#subjects, replaced) + repeated : 0;
        // A message that replaces another takes no more room.
        const pushed = fits.map((room) =>
          discardsOld(facts) ? got - anywhere - Math.floor(room) : 0,
        );
        const aged =
          facts.maxAgeMs > 0 ? countBelow(this.#sentMs, atMs - facts.maxAgeMs) + repeated : 0;
        return { oldest: maxOf([aged, ...pushed]), anywhere };
      });
    return {
      oldest: maxOf([0, ...counts.map(({ oldest }) => oldest)]),
      anywhere: maxOf([0, ...counts.map(({ anywhere }) => anywhere)]),
    };
  }
}

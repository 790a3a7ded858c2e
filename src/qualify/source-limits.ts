/**
 * Whether the limits of a stream with sources explain a message that a copy lacks at the end. A limit
 * removes the oldest first, a source keeps its order, and only `max_age` or an update leaves room behind.
 */
import { countsBy, maxOf, sumOf } from '../base/collections.js';
import { discardsOld } from '../verify/retention.js';
import { firstSeqOf, limitOf } from './config.js';
import { mergedSubjects } from './copied-markers.js';
import type { Published } from './ledger.js';
import { CLOCK_SLACK_MS, MARKER_BYTES, writesMarkers, type LimitPeriod } from './limits.js';
import type { Copy } from './losses.js';
import { recordBytesIn } from './source-counts.js';
import type { SourcesExpectation } from './sources.js';

/** @param kept  what the copy holds of the source of that message */
type Removal = (kept: readonly Published[]) => (message: Published, seq: number) => boolean;

interface Markers {
  readonly all: number;
  /** By how many they can have made the stream longer than all messages would. */
  readonly extra: number;
  readonly on: (subject: string | null) => number;
}

/** @param copy  null: any copy, at any time */
export function removalOf(expectation: SourcesExpectation, copy: Copy | null): Removal {
  const { sources, periods, subjectOf, hasMarkers } = expectation;
  const all = sources.flatMap(({ selected }) => selected);
  // A marker can remove the messages of its subject.
  const known = hasMarkers ? null : copy;
  const got = countsBy(all, subjectOf);
  const left = known === null ? got : countsBy(remainingOf(all, known), subjectOf);
  const markers = markersOf(expectation, all.length);
  const full = periods.filter((period) => mayHavePushed(period, all, markers, expectation, known));
  // The marker of one subject also rolls up the others that are merged with it.
  const rollsUp = periods.some((each) => each.facts.allowsRollup || writesMarkers(each));
  const merged = mergedSubjects(
    hasMarkers ? all.map((message) => ({ message, subject: subjectOf(message) })) : [],
  );
  return (kept) => {
    /** By subject, and under null for all: the lowest sequence of the source that is still held. */
    const oldest = new Map<string | null, number>();
    for (const each of kept)
      for (const key of [null, subjectOf(each)])
        oldest.set(key, Math.min(oldest.get(key) ?? Infinity, each.seq ?? Infinity));
    return (message, seq) => {
      const subject = subjectOf(message);
      const isBefore = (key: string | null): boolean => seq < (oldest.get(key) ?? Infinity);
      const marked = merged.has(subject) ? markers.on(subject) : 0;
      const isReplaced = (limit: number): boolean =>
        limit > 0 &&
        got.get(subject)! + marked > limit &&
        (left.get(subject) ?? 0) + marked >= limit;
      const isDue = ({ facts: { maxAgeMs, maxPerSubject }, untilMs }: LimitPeriod): boolean =>
        (maxAgeMs > 0 && message.sentMs + maxAgeMs - CLOCK_SLACK_MS <= untilMs) ||
        (isBefore(subject) && isReplaced(maxPerSubject));
      const hasMet = ({ untilMs }: LimitPeriod): boolean =>
        message.sentMs - CLOCK_SLACK_MS <= untilMs;
      return (
        (full.some(hasMet) && isBefore(null)) ||
        (rollsUp && merged.has(subject) && isBefore(subject)) ||
        periods.filter(hasMet).some(isDue)
      );
    };
  };
}

/** How many delete markers can have taken room: those that were read, and the sequences that were not. */
function markersOf(
  { hasMarkers, markers, sightings, strays, periods }: SourcesExpectation,
  messages: number,
): Markers {
  if (!hasMarkers) return { all: 0, extra: 0, on: () => 0 };
  const read = [...(markers?.values() ?? [])];
  const last = maxOf(Array.from(sightings.values(), (own) => own.at(-1)?.last ?? 0));
  const stored = last + 1 - firstSeqOf(periods[0]!.facts.config);
  const unread = Math.max(0, Math.min(messages, stored - strays.size) - read.length);
  const counts = countsBy(read, ({ subject }): string | null => subject);
  return {
    all: read.length + unread,
    extra: Math.max(read.length, stored - messages),
    on: (subject) => (counts.get(subject) ?? 0) + unread,
  };
}

/** Whether `max_msgs` or `max_bytes` can have removed a message. Then the copy is still full. */
function mayHavePushed(
  period: LimitPeriod,
  all: readonly Published[],
  markers: Markers,
  { periods, subjectOf, sightings }: SourcesExpectation,
  copy: Copy | null,
): boolean {
  const { facts } = period;
  const sizes = all.map(recordBytesIn(period, subjectOf));
  const isOver = (messages: number, bytes: number): boolean =>
    (facts.maxMessages > 0 && messages > facts.maxMessages) ||
    (facts.maxBytes > 0 && bytes > facts.maxBytes);
  const most = sumOf(sizes, (size) => size) + markers.all * MARKER_BYTES;
  if (!discardsOld(facts) || !isOver(all.length + markers.extra, most)) return false;
  const latest = copy && sightings.get(copy.server)?.at(-1);
  const perSubject = periods.map((each) => limitOf(each.facts.config, 'max_msgs_per_subject'));
  const isLowered = perSubject.some((limit, at) => limit < (perSubject[at - 1] ?? 0));
  if (!latest || isLowered) return true;
  const { messages, bytes = Infinity } = latest;
  const largest = maxOf(sizes);
  // A small message can have replaced a large one since.
  const mayShrink = perSubject.some(Number.isFinite);
  return isOver(messages + 1, Math.min(mayShrink ? Infinity : bytes, messages * largest) + largest);
}

/** What a copy holds, and what can have replaced some of that while it was read. */
function remainingOf(all: readonly Published[], { held }: Copy): Published[] {
  const own = new Set(held.values());
  const newestMs = maxOf(Array.from(own, (each) => each?.sentMs ?? 0));
  return all.filter((each) => own.has(each) || each.sentMs > newestMs);
}

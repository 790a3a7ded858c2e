/** Whether the limits of a stream can have acted so far. Those of real streams are mostly out of a run's reach. */
import { countsBy, maxOf, minOf, sumOf } from '../base/collections.js';
import { discardsOld } from '../verify/retention.js';
import { hasSources, originsOf } from './config.js';
import { bytesOf, type Published } from './ledger.js';
import {
  CLOCK_SLACK_MS,
  MARKER_BYTES,
  RECORD_BYTES,
  writesMarkers,
  type LimitPeriod,
} from './limits.js';
import { recordBytesIn } from './source-counts.js';

/** @param sent  all that was sent to it, or to the streams that it copies */
export function mayHaveAged(periods: readonly LimitPeriod[], sent: readonly Published[]): boolean {
  const dueMs = minOf(sent.map(({ sentMs }) => sentMs)) - CLOCK_SLACK_MS;
  return periods.some(
    ({ facts, untilMs }) => facts.maxAgeMs > 0 && dueMs + facts.maxAgeMs <= untilMs,
  );
}

/** As far as they have gone by this time. */
export function periodsUntil(periods: readonly LimitPeriod[], atMs: number): LimitPeriod[] {
  return periods
    .filter(({ fromMs }) => fromMs <= atMs)
    .map((each) => ({ ...each, untilMs: Math.min(each.untilMs, atMs) }));
}

/** By any limit but `max_age`. What was sent after a limit was replaced does not count toward it. */
export function mayHaveOverflowed(
  periods: readonly LimitPeriod[],
  sent: readonly Published[],
  subjectOf: (message: Published) => string | null,
  hasMarkers = periods.some(writesMarkers),
): boolean {
  const exceeds = (used: number, limit: number): boolean => limit > 0 && used > limit;
  return periods.some((period) => {
    const { facts, untilMs } = period;
    if (facts.maxPerSubject <= 0 && !discardsOld(facts)) return false;
    const met = sent.filter(({ sentMs }) => sentMs - CLOCK_SLACK_MS <= untilMs);
    const recordOf = hasSources(facts.config)
      ? recordBytesIn(period, subjectOf)
      : (each: Published): number => bytesOf(each, subjectOf(each)) + RECORD_BYTES.file;
    // A copy may get the markers of its origin.
    const marker = hasMarkers || originsOf(facts.config).length > 0 ? MARKER_BYTES : 0;
    const bytes = sumOf(met, (each) => recordOf(each) + marker);
    return (
      exceeds(maxOf(countsBy(met, subjectOf).values()), facts.maxPerSubject) ||
      (discardsOld(facts) &&
        (exceeds(met.length, facts.maxMessages) || exceeds(bytes, facts.maxBytes)))
    );
  });
}

/** From when on `max_msgs` or `max_bytes` can have acted, if each message also leaves a delete marker. Infinite: never. */
export function filledWithMarkersMs(
  periods: readonly LimitPeriod[],
  sent: readonly Published[],
  subjectOf: (message: Published) => string | null,
): number {
  const filled = periods.filter((each) => {
    const facts = { ...each.facts, maxPerSubject: 0, maxMessages: each.facts.maxMessages / 2 };
    return mayHaveOverflowed([{ ...each, facts }], sent, subjectOf, true);
  });
  return minOf(filled.map(({ fromMs }) => fromMs));
}

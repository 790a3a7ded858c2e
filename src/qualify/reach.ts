/** Whether the limits of a stream can have acted so far. Those of real streams are mostly out of a run's reach. */
import { countsBy, maxOf, minOf, sumOf } from '../base/collections.js';
import { discardsOld } from '../verify/retention.js';
import { hasSources, originsOf } from './config.js';
import { bytesOf, hasTtl, type Published } from './ledger.js';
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

/** Whether it can have expired while the stream wrote delete markers. */
export function mayLeaveMarker(periods: readonly LimitPeriod[], message: Published): boolean {
  const writing = periods.filter(writesMarkers);
  return writing.length > 0 && (hasTtl(message) || mayHaveAged(writing, [message]));
}

/** The earliest time at which one of these messages can leave a delete marker. Infinite: none can. */
export function firstMarkerMs(periods: readonly LimitPeriod[], sent: readonly Published[]): number {
  const firstMs = (own: readonly Published[]): number => minOf(own.map(({ sentMs }) => sentMs));
  const ttlMs = firstMs(sent.filter(hasTtl));
  const dueMs = ({ facts, fromMs }: LimitPeriod): number =>
    Math.max(fromMs, Math.min(ttlMs, firstMs(sent) + (facts.maxAgeMs || Infinity)));
  return minOf(periods.filter(writesMarkers).map(dueMs)) - CLOCK_SLACK_MS;
}

/** As far as they have gone by this time. */
export function periodsUntil(periods: readonly LimitPeriod[], atMs: number): LimitPeriod[] {
  return periods
    .filter(({ fromMs }) => fromMs <= atMs)
    .map((each) => ({ ...each, untilMs: Math.min(each.untilMs, atMs) }));
}

/**
 * By any limit but `max_age`. What was sent after a limit was replaced does not count toward it.
 *
 * @param isMarked  whether a delete marker can follow a message. By default any can in a copy, whose origins are not known.
 */
export function mayHaveOverflowed(
  periods: readonly LimitPeriod[],
  sent: readonly Published[],
  subjectOf: (message: Published) => string | null,
  isMarked = (message: Published): boolean =>
    originsOf(periods[0]!.facts.config).length > 0 || mayLeaveMarker(periods, message),
): boolean {
  const exceeds = (used: number, limit: number): boolean => limit > 0 && used > limit;
  return periods.some((period) => {
    const { facts, untilMs } = period;
    if (facts.maxPerSubject <= 0 && !discardsOld(facts)) return false;
    const met = sent.filter(({ sentMs }) => sentMs - CLOCK_SLACK_MS <= untilMs);
    const recordOf = hasSources(facts.config)
      ? recordBytesIn(period, subjectOf)
      : (each: Published): number => bytesOf(each, subjectOf(each)) + RECORD_BYTES.file;
    const bytes = sumOf(met, (each) => recordOf(each) + (isMarked(each) ? MARKER_BYTES : 0));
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
    return mayHaveOverflowed([{ ...each, facts }], sent, subjectOf, () => true);
  });
  return minOf(filled.map(({ fromMs }) => fromMs));
}

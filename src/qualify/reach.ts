/** Whether the limits of a stream can have acted so far. Those of real streams are mostly out of a run's reach. */
import { countsBy, maxOf, minOf, sumOf } from '../base/collections.js';
import { discardsOld } from '../verify/retention.js';
import { bytesOf, type Published } from './ledger.js';
import { CLOCK_SLACK_MS, RECORD_BYTES_MAX, type LimitPeriod } from './limits.js';

/** @param sent  all that was sent to it, or to the streams that it copies */
export function mayHaveAged(periods: readonly LimitPeriod[], sent: readonly Published[]): boolean {
  const dueMs = minOf(sent.map(({ sentMs }) => sentMs)) - CLOCK_SLACK_MS;
  return periods.some(
    ({ facts, untilMs }) => facts.maxAgeMs > 0 && dueMs + facts.maxAgeMs <= untilMs,
  );
}

/** By any limit but `max_age`. */
export function mayHaveOverflowed(
  periods: readonly LimitPeriod[],
  sent: readonly Published[],
  subjectOf: (message: Published) => string | null,
): boolean {
  if (!periods.some(({ facts }) => facts.maxPerSubject > 0 || discardsOld(facts))) return false;
  const counts = countsBy(sent, subjectOf);
  const bytes = sumOf(sent, (each) => bytesOf(each, subjectOf(each)) + RECORD_BYTES_MAX);
  const exceeds = (used: number, limit: number): boolean => limit > 0 && used > limit;
  return periods.some(
    ({ facts }) =>
      exceeds(maxOf(counts.values()), facts.maxPerSubject) ||
      (discardsOld(facts) &&
        (exceeds(sent.length, facts.maxMessages) || exceeds(bytes, facts.maxBytes))),
  );
}

/** By `max_msgs` or `max_bytes`, if each message also leaves a delete marker. */
export function mayHaveFilledWithMarkers(
  periods: readonly LimitPeriod[],
  sent: readonly Published[],
  subjectOf: (message: Published) => string | null,
): boolean {
  const whole = periods.map((each) => ({ ...each, facts: { ...each.facts, maxPerSubject: 0 } }));
  return mayHaveOverflowed(whole, [...sent, ...sent], subjectOf);
}

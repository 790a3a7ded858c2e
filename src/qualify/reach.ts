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

/** By any limit but `max_age`. What was sent after a limit was replaced does not count toward it. */
export function mayHaveOverflowed(
  periods: readonly LimitPeriod[],
  sent: readonly Published[],
  subjectOf: (message: Published) => string | null,
): boolean {
  const exceeds = (used: number, limit: number): boolean => limit > 0 && used > limit;
  return periods.some(({ facts, untilMs }) => {
    if (facts.maxPerSubject <= 0 && !discardsOld(facts)) return false;
    const met = sent.filter(({ sentMs }) => sentMs - CLOCK_SLACK_MS <= untilMs);
    const bytes = sumOf(met, (each) => bytesOf(each, subjectOf(each)) + RECORD_BYTES_MAX);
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
    const whole = { ...each, facts: { ...each.facts, maxPerSubject: 0 } };
    return mayHaveOverflowed([whole], [...sent, ...sent], subjectOf);
  });
  return minOf(filled.map(({ fromMs }) => fromMs));
}

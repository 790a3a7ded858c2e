/** The kinds of message that seem to have no frame of their own, because that of another kind stands for theirs. */
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import { siteOf, sitesIn, type KnownStream } from './sites.js';

/** The first ack that covers a kind which never gets its own, as with `AckAll`, with a key for that kind. */
export function coveredKinds(
  steps: readonly TimedStep[],
  streams: readonly KnownStream[],
): Map<TimedStep, string> {
  const kinds = sitesIn(inputsIn(steps), streams);
  const kindOf = (step: TimedStep): number => kinds.indexOf(siteOf(step, kinds, streams)!);
  const answered = new Set(steps.filter(({ handling }) => handling).map(kindOf));
  const silent = kinds.flatMap((kind, at) => (answered.has(at) ? [] : kind.steps.slice(0, 1)));
  const covered = new Map<TimedStep, string>();
  for (const first of silent) {
    const ack = steps.find(
      (step) =>
        step.kind === 'ack' && sourceKey(step) === sourceKey(first) && step.seq! > first.seq!,
    );
    if (ack !== undefined) covered.set(ack, String(kindOf(first)));
  }
  return covered;
}

/**
 * Whether one of these publishes came while a kind was in hand for which none of them counts. Its
 * handler may have run beside that of the message which ended next, or it has no visible end.
 *
 * @param credited  the ends of the messages for which they count
 */
export function mayHideAKind(
  publishes: readonly TimedStep[],
  credited: readonly TimedStep[],
  steps: readonly TimedStep[],
  streams: readonly KnownStream[],
): boolean {
  if (coveredKinds(steps, streams).size > 0) return true;
  const kinds = sitesIn(inputsIn(steps), streams);
  const known = new Set(credited.map((end) => siteOf(end, kinds, streams)));
  const own = new Set(publishes);
  const latestMs = new Map<string, number>();
  return steps.some((step) => {
    if (own.has(step)) latestMs.set(step.service, step.atMs);
    const wasInHand =
      (step.handling?.receivedMs ?? Infinity) <= (latestMs.get(step.service) ?? -Infinity);
    return wasInHand && !known.has(siteOf(step, kinds, streams));
  });
}

/**
 * A watcher of a bucket learns only from a delete marker that a key has expired. A marker lives too
 * briefly to be awaited, so it is skipped if the consumer went past it while its stream had to hold it.
 */
import { groupBy, minOf } from '../../base/collections.js';
import { isQueue, limitOf, originsOf } from '../config.js';
import { CLOCK_SLACK_MS, markerLivesMs } from '../limits.js';
import { filledWithMarkersMs } from '../reach.js';
import { windowOf } from '../sightings.js';
import type { Jump } from './passes.js';
import type { Context, Seen } from './workload.js';

type Stream = Pick<
  Context,
  'configs' | 'periods' | 'ledger' | 'subjectOf' | 'releasedMs' | 'mayForgetAck' | 'disturbances'
>;

/** Returns their sequences. @param markers  those that the consumer selects */
export function skippedMarkers(
  stream: Stream,
  markers: Seen['markers'],
  jumps: readonly Jump[],
): number[] {
  const { configs, periods, ledger, subjectOf, releasedMs, mayForgetAck, disturbances } = stream;
  if (markers.size === 0) return [];
  const mayDropAny =
    configs().some((each) => isQueue(each) || originsOf(each).length > 0) ||
    filledWithMarkersMs(periods(), ledger.messages, subjectOf) < Infinity;
  if (mayDropAny) return [];
  const agesMs = configs().map((each) => limitOf(each, 'max_age') / 1e6);
  const lifeMs = minOf([...agesMs, ...markerLivesMs(periods(), null)]);
  const seqs = [...markers.keys()].sort((one, other) => one - other);
  const passed = jumps.flatMap(({ atMs, ...range }) => {
    const { from, to } = windowOf(seqs, range);
    return seqs.slice(from, to).map((seq) => ({ seq, atMs, ...markers.get(seq)! }));
  });
  const limitsSubjects = configs().some((each) => limitOf(each, 'max_msgs_per_subject') < Infinity);
  const messagesOn = groupBy(limitsSubjects ? ledger.messages : [], subjectOf);
  const markersOn = groupBy(seqs, (seq) => markers.get(seq)!.subject);
  return passed.flatMap(({ seq, atMs, subject, storedMs = 0 }) => {
    const isReplaced =
      (messagesOn.get(subject) ?? []).some(
        (each) => (each.seq ?? Infinity) > seq && each.sentMs <= atMs,
      ) ||
      markersOn
        .get(subject)!
        .some((each) => each > seq && (markers.get(each)!.storedMs ?? 0) <= atMs + CLOCK_SLACK_MS);
    const goneMs = Math.min(storedMs + lifeMs - CLOCK_SLACK_MS, releasedMs(seq, null));
    const isExcused = mayForgetAck(storedMs, atMs) || disturbances.isHeld(storedMs, atMs);
    return isReplaced || goneMs <= atMs || isExcused ? [] : seq;
  });
}

/**
 * `--depth state`: checks in a few requests whether the newest message of each source has reached
 * the target. It sees a source that is stalled, deleted or recreated, and no loss before that message.
 */
import type { StoredMessage } from '../../core/stream/types.js';
import { contentSize, subjectOf } from '../../nats/jetstream/batches.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { headerOf } from '../record-compare.js';
import type { Side } from '../resolve-streams.js';
import { isBeforeStart } from '../retention.js';
import type { StreamFacts } from '../stream-facts.js';
import { followTarget } from './catch-up.js';
import type { SourceCheck } from './source-check.js';
import { parseSourceHeader } from './source-header.js';
import type { Target } from './target.js';

/** If the server reports no positions, they are taken from this many of the target's last headers. */
export const RECENT_SEQUENCES = 64;

export const STATE_CLAIM =
  'only the arrival of the newest message was checked; lost, changed or duplicate messages before it are not seen';

/** Errors: timeout and originRefused of the target; interrupted. */
export async function compareState(target: Target, checks: readonly SourceCheck[]): Promise<void> {
  const last = target.start.state.last_seq;
  if (checks.some(({ status }) => !status.isExact)) {
    await followTarget(target, checks, { first: Math.max(1, last - RECENT_SEQUENCES + 1), last });
  }
  await Promise.all(checks.map((check) => check.attempt(() => checkNewest(check))));
}

async function checkNewest(check: SourceCheck): Promise<void> {
  const { status, mirror, comparison, side, target } = check;
  check.reached = status.isExact ? status.seq : Math.max(check.reached, status.seq);
  check.checkEnd(check.reached);
  const { subjects, isAll } = comparison.selection;
  let newest: StoredMessage | null = null;
  for (const subject of isAll ? ['>'] : subjects) {
    const found = await fetchLast(side, subject, target);
    if (found !== null && found.seq > (newest?.seq ?? 0)) newest = found;
  }
  if (newest === null || isBeforeStart(newest, mirror.mirror, check.reached === 0)) return;
  await compareWithCopy(check, newest);
  const mayBeDuplicate =
    mirror.duplicateWindowNs > 0n && headerOf(newest.headers, 'Nats-Msg-Id') !== null;
  if (check.reached < newest.seq) {
    check.pending.add(check.reached + 1, newest.seq);
    check.mayArriveUnseen = mayBeDuplicate || !status.isExact;
  } else if (
    status.seq >= newest.seq &&
    check.held.count === 0 &&
    wasEmptied(mirror) &&
    !isBeforeStart(newest, mirror.mirror, true)
  ) {
    comparison.reportMissing(newest.seq, subjectOf(newest));
  }
}

/** Only age and acknowledgements remove the last message of a stream. */
function wasEmptied({ state, retention, maxAgeMs, allowsTtl }: StreamFacts): boolean {
  const keepsLast = retention === 'limits' && maxAgeMs <= 0 && !allowsTtl;
  return keepsLast && state.messages === 0 && state.last_seq > 0;
}

/** Looks for the copy where it usually is: last on its subject. */
async function compareWithCopy(check: SourceCheck, newest: StoredMessage): Promise<void> {
  const { comparison, target, source } = check;
  const subject = comparison.selection.rewritten(subjectOf(newest));
  const copy = subject === null ? null : await fetchLast(target.side, subject, target);
  const header = copy === null ? null : parseSourceHeader(copy.headers);
  if (copy === null || header === null || !source.owns(header)) return;
  if (header.seq === newest.seq) check.compare(newest, copy, header);
  if (copy.seq <= target.start.state.last_seq) check.checkEnd(header.seq);
  check.reached = Math.max(check.reached, header.seq);
}

async function fetchLast(
  { access, stream }: Side,
  subject: string,
  { readOptions: { load } }: Target,
): Promise<StoredMessage | null> {
  const message = await withRetries(() => access.api.lastMessage(stream, subject));
  if (message === null) return null;
  load.messages++;
  load.bytes += contentSize(message);
  return message;
}

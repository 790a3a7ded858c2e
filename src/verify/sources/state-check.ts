/**
 * `--depth state`: checks in a few requests whether the newest message of each source has reached
 * the target. It sees a source that is stalled, deleted or recreated, and no loss before that message.
 */
import type { StoredMessage } from '../../core/stream/types.js';
import { contentSize, subjectOf } from '../../nats/jetstream/batches.js';
import { nanosecondsOf } from '../../nats/jetstream/descriptions.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { headerOf, isAskable } from '../record-compare.js';
import type { Side } from '../resolve-streams.js';
import { CLOCK_SLACK_NS, expiryOf, isBeforeStart } from '../retention.js';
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
  const isAbsent = await compareWithCopy(check, newest);
  const mayBeDuplicate =
    mirror.duplicateWindowNs > 0n && headerOf(newest.headers, 'Nats-Msg-Id') !== null;
  if (check.reached < newest.seq) {
    check.pending.add(check.reached + 1, newest.seq);
    check.isStuck = check.refuses(newest);
    const isOwed = status.isExact || (isAbsent && mustHold(check, newest));
    check.mayArriveUnseen = mayBeDuplicate || !isOwed;
  } else if (isAbsent && !mayBeDuplicate && mustHold(check, newest)) {
    // Limits may have removed the copy since the target was described.
    await target.refresh();
    if (mustHold(check, newest)) comparison.reportMissing(newest.seq, subjectOf(newest));
  }
}

/** Whether the target must hold the copy of a message that arrived, or a successor on its subject. */
function mustHold({ target, mirror: { mirror } }: SourceCheck, original: StoredMessage): boolean {
  const { state, retention, allowsTtl } = target.facts;
  const isSelected =
    (mirror?.consumer?.problem ?? null) === null && !isBeforeStart(original, mirror, true);
  if (!isSelected || retention !== 'limits' || allowsTtl) return false;
  if (state.messages === 0) return expiryOf(original, target.facts, target.now, true) === null;
  return (
    state.first_seq <= target.unused + 1 ||
    original.timestamp > nanosecondsOf(state.first_ts) + CLOCK_SLACK_NS
  );
}

/** Looks for the copy where it usually is: last on its subject. True: it is certainly absent. */
async function compareWithCopy(check: SourceCheck, newest: StoredMessage): Promise<boolean> {
  const { comparison, target, source } = check;
  const subject = comparison.selection.rewritten(subjectOf(newest));
  if (subject === null) return false;
  const copy = await fetchLast(target.side, subject, target);
  if (copy === null) return isAskable(subject);
  const header = parseSourceHeader(copy.headers);
  if (header === null || !source.owns(header)) return false;
  if (header.seq === newest.seq) check.compare(newest, copy, header);
  if (copy.seq <= target.start.state.last_seq) check.checkEnd(header.seq);
  check.reached = Math.max(check.reached, header.seq);
  return header.seq < newest.seq;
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

/** Gives pending messages time to arrive. All sources share one wait and one reader of the target. */
import type { SeqRange } from '../../core/stream/types.js';
import { passes, refuseIfEnded } from '../../io/waits.js';
import { sampleBacklog } from '../backlog.js';
import type { BacklogStatus } from '../result.js';
import type { SourceCheck } from './source-check.js';
import { routerOf, statusOf } from './source-config.js';
import { parseSourceHeader } from './source-header.js';
import type { Target } from './target.js';

const FIRST_POLL_MS = 50;
const POLL_MS = 1_000;

interface Waiting {
  readonly check: SourceCheck;
  /** The position at the start. */
  readonly from: number;
  /** The count of pending messages, and the position at which they were counted. */
  messages: number | null;
  countedAt: number;
  /** Whether the server has reported no lag during the wait. A busy source has some now and then. */
  wasIdle: boolean;
}

/** Sets the backlog of each source. Errors: timeout and originRefused of the target; interrupted. */
export async function awaitCatchUp(
  target: Target,
  checks: readonly SourceCheck[],
  stallAfterMs: number,
  signal: AbortSignal,
): Promise<void> {
  const startedMs = performance.now();
  let waiting = checks.map((check): Waiting => {
    return {
      check,
      from: check.reached,
      messages: check.pending.count === 0 ? 0 : null,
      countedAt: -1,
      wasIdle: false,
    };
  });
  let readTo = target.start.state.last_seq;
  let unseen = 0;
  for (let poll = 0; ; poll++) {
    await Promise.all(waiting.map((each) => each.check.attempt(() => countPending(each))));
    const watchedMs = poll === 0 ? null : Math.round(performance.now() - startedMs);
    waiting = waiting.filter(({ check }) => check.isActive);
    for (const each of waiting) {
      const { check, messages } = each;
      check.backlog = {
        status: backlogStatusOf(each, unseen),
        messages,
        watchedMs,
        mirrorLast: check.reached,
      };
    }
    waiting = waiting.filter(({ check }) =>
      ['lagging', 'stopped', 'unknown'].includes(check.backlog.status),
    );
    if (waiting.length === 0 || (watchedMs ?? 0) >= stallAfterMs) return;
    await passes(Math.min(POLL_MS, FIRST_POLL_MS * 2 ** poll), signal);
    refuseIfEnded(signal);
    await target.refresh();
    const open = waiting.map(({ check }) => check);
    const last = target.facts.state.last_seq;
    if (open.some(({ status }) => !status.isExact))
      unseen += await followTarget(target, open, { first: readTo + 1, last });
    readTo = last;
    for (const each of waiting) {
      const { seq, isConnected, lag } = statusOf(each.check.source, target.facts);
      each.check.reached = Math.max(each.check.reached, seq);
      each.wasIdle ||= isConnected && lag === 0;
    }
  }
}

/** Moves each source to its last copy in a range of the target. Returns the empty sequences' count. */
export async function followTarget(
  target: Target,
  checks: readonly SourceCheck[],
  range: SeqRange,
): Promise<number> {
  const route = routerOf(checks, ({ source }) => source);
  let empty = Math.max(0, range.last - range.first + 1);
  for await (const batch of target.read(range, true)) {
    for (const { headers } of batch) {
      empty--;
      const header = parseSourceHeader(headers);
      const check = header === null ? null : route(header);
      if (header !== null && check !== null) check.reached = header.seq;
    }
  }
  return empty;
}

async function countPending(waiting: Waiting): Promise<void> {
  const { side, origin, mirror, reached } = waiting.check;
  if (waiting.messages === 0 || waiting.countedAt === reached) return;
  const moved = { ...mirror, state: { ...mirror.state, last_seq: reached } };
  waiting.messages = (await sampleBacklog(side.access.api, origin, moved)).pending;
  waiting.countedAt = reached;
}

/** @param unseen  messages that came and went in the target during the wait, from any source */
function backlogStatusOf(
  { check, from, messages, wasIdle }: Waiting,
  unseen: number,
): BacklogStatus {
  const {
    reached,
    origin,
    source,
    target: { facts },
    mayArriveUnseen,
    isStuck,
  } = check;
  if (messages === 0) return 'caught up';
  if (facts.isSealed) return 'stopped: sealed';
  if (reached > from && reached >= origin.state.last_seq) return 'keeps up';
  const { isConnected, isExact, lag } = statusOf(source, facts);
  // The server's claim to be idle passes nothing by itself. It only keeps a doubt from being an alarm.
  if (isConnected && (lag === 0 || wasIdle) && !isStuck) {
    const isConsumed = !isExact && facts.retention !== 'limits' && unseen >= (messages ?? 1);
    // The messages of other writers come and go just as well while this source stands still.
    if (isConsumed && lag === 0 && (check.isInFlight || !check.target.hasSeveralWriters))
      return 'keeps up';
    if (mayArriveUnseen || (!isExact && unseen > 0)) return 'unknown';
  }
  return reached > from ? 'lagging' : 'stopped';
}

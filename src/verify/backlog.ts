/**
 * Counts what the origin would still deliver to its mirror. The mirror's reported lag does not
 * answer this: it is 0 if the origin was recreated, if the mirror is sealed, or if there is a gap
 * at the tail. So this creates a consumer where the mirror's next one would start, and reads its
 * pending count.
 */
import { toErrorData } from '../base/errors.js';
import { budgetOf } from '../nats/budgets.js';
import { takesNoReader } from '../nats/jetstream/requests.js';
import { consumerName, type JetStreamApi } from '../nats/jetstream/api.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { BacklogReport, BacklogStatus } from './result.js';
import { Selection } from './selection.js';
import type { StreamFacts } from './stream-facts.js';

/** A mirror that noticed the loss of its consumer creates a new one within this time. */
const RECOVERY_MS = 5_000;

/**
 * The minimum time between two samples before a mirror counts as stopped. A mirror resumes by
 * itself after its origin's server was restarted.
 *
 * @param version  of a server, `2.15.2`
 */
export function stallAfterMs(version: string): number {
  return budgetOf(version).lostConsumerMs[1] + RECOVERY_MS;
}

export interface BacklogSample {
  readonly atMs: number;
  readonly originLast: number;
  readonly mirrorLast: number;
  /** Null: at least one, the number is unknown. */
  readonly pending: number | null;
}

/** The report if no sample could be taken. */
export const UNKNOWN_BACKLOG: BacklogReport = {
  status: 'unknown',
  messages: null,
  watchedMs: null,
  mirrorLast: null,
};

/** Takes one sample. The facts must be fresh. Errors: timeout, originRefused. */
export async function sampleBacklog(
  api: JetStreamApi,
  origin: StreamFacts,
  mirror: StreamFacts,
): Promise<BacklogSample> {
  const after = mirror.state.last_seq;
  const { subjects } = new Selection(mirror.mirror);
  const seen = await pendingFrom(api, origin, after + 1, subjects);
  // The consumer may be on a follower that lacks messages, so a 0 is confirmed by the leader.
  const isDoubtful = seen === 0 && origin.state.last_seq > after;
  const pending = isDoubtful ? await pendingByRequest(api, origin.name, after + 1, subjects) : seen;
  return { atMs: performance.now(), pending, originLast: origin.state.last_seq, mirrorLast: after };
}

async function pendingFrom(
  api: JetStreamApi,
  { name, retention }: StreamFacts,
  seq: number,
  subjects: readonly string[],
): Promise<number | null> {
  // A consumer would add interest to an interest stream. A work queue accepts only consumers that
  // acknowledge.
  if (retention !== 'limits') return pendingByRequest(api, name, seq, subjects);
  try {
    return await pendingOnSubjects(api, name, seq, subjects);
  } catch (error) {
    const isForbidden = toErrorData(error).detail?.['forbidden'] !== undefined;
    if (!takesNoReader(error) && !isForbidden) throw error;
    return pendingByRequest(api, name, seq, subjects);
  }
}

/**
 * Counts the messages at or above a sequence on these subjects (empty: on all). Errors: as above.
 */
export async function pendingOnSubjects(
  api: JetStreamApi,
  stream: string,
  seq: number,
  subjects: readonly string[],
): Promise<number> {
  const name = consumerName();
  // Nobody subscribes to this subject, so nothing is delivered.
  const deliverSubject = `_lockstep.${name}`;
  const request = { name, deliverSubject, startSeq: seq, subjects };
  const { pending } = await withRetries(() =>
    api.createConsumer(stream, { ...request, heartbeatMs: 1_000, inactiveMs: 5_000 }),
  );
  await api.deleteConsumer(stream, name).catch(() => undefined);
  return pending;
}

async function pendingByRequest(
  api: JetStreamApi,
  stream: string,
  seq: number,
  subjects: readonly string[],
): Promise<number | null> {
  for (const subject of subjects.length === 0 ? ['>'] : subjects) {
    if ((await withRetries(() => api.messageFrom(stream, seq, subject))) !== null) return null;
  }
  return 0;
}

/** Whether one sample is enough to judge the mirror's progress. */
export function isSettled({ pending }: BacklogSample, mirror: StreamFacts): boolean {
  return pending === 0 || mirror.isSealed;
}

/** @param second  taken once the mirror has moved on, or `stallAfterMs` later; null: not taken */
export function backlogReport(
  first: BacklogSample,
  second: BacklogSample | null,
  mirror: StreamFacts,
): BacklogReport {
  const latest = second ?? first;
  return {
    status: statusOf(first, second, mirror),
    messages: latest.pending,
    watchedMs: second === null ? null : Math.round(second.atMs - first.atMs),
    mirrorLast: latest.mirrorLast,
  };
}

function statusOf(
  first: BacklogSample,
  second: BacklogSample | null,
  mirror: StreamFacts,
): BacklogStatus {
  const { pending, originLast, mirrorLast } = second ?? first;
  // The origin removed what was pending, and the mirror took none of it.
  if (second !== null && first.pending !== 0 && mirrorLast === first.mirrorLast && pending === 0)
    return 'stopped';
  if (pending === 0) {
    // With a filter, a gap looks the same as messages that the mirror does not select.
    const { isAll } = new Selection(mirror.mirror);
    return isAll && originLast > mirrorLast ? 'tail gap' : 'caught up';
  }
  if (mirror.isSealed) return 'stopped: sealed';
  if (second === null) return 'pending';
  if (mirrorLast === first.mirrorLast) return 'stopped';
  return mirrorLast >= first.originLast ? 'keeps up' : 'lagging';
}

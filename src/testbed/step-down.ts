/**
 * A step-down on real servers. It has happened once another server leads, unless another fault took
 * the leader away that was asked. Then its successor is asked.
 */
import { LockstepError, toErrorData } from '../base/errors.js';
import { formatDuration } from '../base/units.js';
import { passes } from '../io/waits.js';

/**
 * A leader that still leads after this time is asked again, because it may have been re-elected. The time
 * doubles, since a new replica catches up only under a leader that stays.
 */
const ASK_AGAIN_MS = 2_000;
/** This many of the longest pause fit into the wait. */
const PAUSES_MIN = 5;

/** The Raft group of a stream, of a consumer or of JetStream itself. */
export interface Group {
  readonly name: string;
  /** The server that leads; null: none does; false: the group has one replica now. */
  leader(): Promise<string | null | false> | string | null;
  askToStepDown(): Promise<void>;
  /**
   * Called after each request that can have acted, with its time in milliseconds since 1970.
   * A repeat is not reported if each look since the last request has shown that leader, because it would excuse its hang.
   */
  onAsked?(atMs: number): void;
}

export interface Patience {
  readonly withinMs: number;
  readonly everyMs: number;
  readonly signal: AbortSignal;
  /**
   * The process id of a server; null: it is down, frozen or cut off. Not given: the servers are a
   * user's, and get a single request.
   */
  readonly processOf?: ((server: string) => number | null) | undefined;
}

interface Request {
  readonly leader: string;
  readonly pid: number | null | undefined;
  readonly atMs: number;
  /** Until it is repeated, if it counts and its server still leads. */
  readonly pauseMs: number;
  /** False: it was refused, or another fault has hit its server. */
  counts: boolean;
}

/**
 * Returns the time of the request that moved the leader, as `performance.now`; null: the group has
 * one replica.
 *
 * Errors: timeout, with the last state seen; usage; on a user's servers, those of the request.
 */
export async function moveLeader(group: Group, patience: Patience): Promise<number | null> {
  const { withinMs, everyMs, signal, processOf } = patience;
  const deadlineMs = performance.now() + withinMs;
  let asked: Request | null = null;
  let seen = 'no leader';
  let pauseMs = ASK_AGAIN_MS;
  /** Whether the server that was last reported as asked has led at each look since then. */
  let hasStayed = false;
  const onAsked = (atMs: number): void => {
    if (!hasStayed) group.onAsked?.(atMs);
    hasStayed = true;
  };
  do {
    try {
      const hadStayed: boolean = hasStayed;
      hasStayed = false;
      const leader = await group.leader();
      if (leader === false) return null;
      hasStayed = hadStayed && leader === asked?.leader;
      if (asked !== null && processOf?.(asked.leader) !== asked.pid) asked.counts = false;
      if (leader !== null && asked?.counts === true && leader !== asked.leader) return asked.atMs;
      seen = leader === null ? 'no leader' : `${leader} leads`;
      if (leader === null || !isDue(asked, leader, patience)) continue;
      const pid: Request['pid'] = processOf?.(leader);
      if (asked?.counts === true)
        pauseMs = Math.max(pauseMs, Math.min(2 * pauseMs, withinMs / PAUSES_MIN));
      asked = { leader, pid, atMs: performance.now(), pauseMs, counts: pid !== null };
      await ask(group, asked, onAsked);
    } catch (error) {
      const { code, message } = toErrorData(error);
      if (processOf === undefined || code === 'usage' || code === 'harness') throw error;
      seen = message;
    }
  } while (performance.now() < deadlineMs && (await passes(everyMs, signal)));
  const waited = signal.aborted ? 'until the end' : formatDuration(withinMs);
  const text = `waited ${waited} for another server to lead ${group.name}; last seen: ${seen}`;
  throw new LockstepError('timeout', text);
}

function isDue(asked: Request | null, leader: string, { processOf }: Patience): boolean {
  if (asked === null) return true;
  if (processOf === undefined) return false;
  const pauseMs = asked.counts ? asked.pauseMs : ASK_AGAIN_MS;
  return asked.leader !== leader || performance.now() - asked.atMs > pauseMs;
}

/** A request without a response may have taken effect. */
async function ask(group: Group, request: Request, onAsked: (atMs: number) => void): Promise<void> {
  const atMs = Date.now();
  try {
    await group.askToStepDown();
  } catch (error) {
    request.counts &&= toErrorData(error).code === 'timeout';
    throw error;
  } finally {
    if (request.counts) onAsked(atMs);
  }
}

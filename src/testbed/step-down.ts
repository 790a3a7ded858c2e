/** A step-down on real servers. It has happened once another server leads. */
import { LockstepError, toErrorData } from '../base/errors.js';
import { formatDuration } from '../base/units.js';
import { passes } from '../io/waits.js';

/** A leader that still leads after this time is asked again, because it may have been re-elected. */
const ASK_AGAIN_MS = 2_000;

/** The Raft group of a stream or a consumer. */
export interface Group {
  readonly name: string;
  /** The server that leads; null: none does; false: the group has one replica now. */
  leader(): Promise<string | null | false> | string | null;
  askToStepDown(): Promise<void>;
}

export interface Patience {
  readonly withinMs: number;
  readonly everyMs: number;
  readonly signal: AbortSignal;
  /** A user's cluster gets a single request. */
  readonly asksOnce?: boolean;
}

/**
 * Returns false if the group has one replica.
 *
 * Errors: timeout, with the last state seen; usage; with `asksOnce`, those of the request.
 */
export async function moveLeader(group: Group, patience: Patience): Promise<boolean> {
  const { withinMs, everyMs, signal, asksOnce = false } = patience;
  const deadlineMs = performance.now() + withinMs;
  let asked: { readonly leader: string; readonly atMs: number } | null = null;
  let seen = 'no leader';
  do {
    try {
      const leader = await group.leader();
      if (leader === false) return false;
      if (leader !== null && asked !== null && leader !== asked.leader) return true;
      seen = leader === null ? 'no leader' : `${leader} leads`;
      const isDue: boolean =
        asked === null || (!asksOnce && performance.now() - asked.atMs > ASK_AGAIN_MS);
      if (leader === null || !isDue) continue;
      asked = { leader, atMs: performance.now() };
      await group.askToStepDown();
    } catch (error) {
      const { code, message } = toErrorData(error);
      if (asksOnce || code === 'usage' || code === 'harness') throw error;
      seen = message;
    }
  } while (performance.now() < deadlineMs && (await passes(everyMs, signal)));
  const waited = signal.aborted ? 'until the end' : formatDuration(withinMs);
  const text = `waited ${waited} for another server to lead ${group.name}; last seen: ${seen}`;
  throw new LockstepError('timeout', text);
}

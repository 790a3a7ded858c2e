/** The follower's side of AppendEntries (section 5.3). */
import { invariant } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import type { MemberState } from './state.js';
import type { AppendRequest, Entry, Heartbeat, InstallRequest, Message } from './types.js';

/**
 * Handles an append of this term's leader: checks that the logs match at prevIndex, removes a
 * conflicting tail, appends new entries. It acknowledges, and at most commits, the last index that
 * this message proved equal to the leader's log, never the last index of its own log.
 */
export function appendRequested(state: MemberState, request: AppendRequest): void {
  if (state.leadership !== null) return;
  hearLeader(state, request.from);
  const { log } = state;
  const { from, prevIndex, prevTerm, entries } = request;
  // A committed entry is in the leader's log as well (section 5.4) and needs no check.
  if (prevIndex > state.commit && log.termAt(prevIndex) !== prevTerm) {
    const hintIndex = log.lastAtMost(prevIndex, prevTerm);
    state.outbox.refuse(from, state.term, prevIndex, hintIndex, log.termAt(hintIndex)!);
    return;
  }
  for (const entry of entries) appendOne(state, entry);
  const matched = Math.max(prevIndex + entries.length, state.commit);
  state.commitTo(Math.min(request.commit, matched));
  state.releaseUpTo(request.released);
  state.outbox.acknowledge(from, state.term, matched);
}

/**
 * Takes a chunk of the leader's state machine if it continues this member's own. In every other
 * case the answer names the position where a chunk would.
 */
export function installRequested(state: MemberState, { from, round, chunk }: InstallRequest): void {
  if (state.leadership !== null) return;
  hearLeader(state, from);
  state.installRound = round;
  // The member answers once it has applied the chunk that it holds already.
  if (state.installing !== null) return;
  const { log, applied, machine } = state;
  if (chunk === null || chunk.index <= applied || chunk.after !== machine.position) {
    reportApplied(state, from);
  } else if (log.termAt(chunk.index) === chunk.term) {
    // Both logs hold the cut, so they are equal up to there and no chunk is needed.
    state.commitTo(chunk.index);
    state.outbox.acknowledge(from, state.term, chunk.index);
  } else {
    state.install(chunk);
  }
}

/** The state machine took the chunk, whose write is durable. */
export function installed(state: MemberState): void {
  state.installing = null;
  const { leader, member } = state;
  if (leader !== null && leader !== member) reportApplied(state, leader);
}

function reportApplied(state: MemberState, to: Member): void {
  const { member: from, term, outbox, applied: index, machine, installRound: round } = state;
  const { position } = machine;
  outbox.sendAfterPersist({ type: 'installReply', from, to, term, round, index, position });
}

export function heartbeatCame(state: MemberState, heartbeat: Heartbeat): void {
  if (state.leadership !== null) return;
  hearLeader(state, heartbeat.from);
  // The leader sends min(commit, match): entries up to there were acknowledged, so they are here.
  state.commitTo(Math.min(heartbeat.commit, state.log.lastIndex));
  state.releaseUpTo(heartbeat.released);
  heartbeatReply(state, heartbeat.from);
}

/**
 * Sends our term to a leader of an earlier term, so that it does not stay stuck. An append is not
 * answered with a refusal: its sender may lead again by then, in our term, and would take the
 * refusal for the answer to a probe at the same index.
 */
export function earlierTermCame(state: MemberState, { type, from }: Message): void {
  if (type === 'append' || type === 'install' || type === 'heartbeat') heartbeatReply(state, from);
}

/** An entry that is here already removes nothing, however late it arrives; only a conflict does. */
function appendOne(state: MemberState, entry: Entry): void {
  const { log } = state;
  if (entry.index <= log.baseIndex) return;
  const term = log.termAt(entry.index);
  if (term === entry.term) return;
  if (term !== undefined) {
    invariant(entry.index > state.commit, `committed entry ${entry.index} is never replaced`);
    log.truncateFrom(entry.index);
    state.durability.truncatedFrom(entry.index);
  }
  log.append(entry);
}

function hearLeader(state: MemberState, leader: Member): void {
  state.timer.touch();
  if (state.leader !== leader) state.follow(state.term, leader, 'leaderHeard');
}

/**
 * Reports that this member lives, and its term. The reply waits for the write of the term only: if
 * it waited for entries as well, slow disks would make a leader lose living followers.
 */
export function heartbeatReply(state: MemberState, to: Member): void {
  const { member: from, term, outbox, durability } = state;
  const reply = { type: 'heartbeatReply', from, to, term } as const;
  if (durability.holdsTerm(term)) outbox.sendNow(reply);
  else outbox.sendAfterPersist(reply);
}

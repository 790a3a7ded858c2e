/**
 * The leader's side of AppendEntries (section 5.3). Messages are built when the host asks for them,
 * so that several replies of one turn lead to one set of messages.
 */
import { invariant } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import { everyoneIn } from '../../base/membership.js';
import { Progress } from './progress.js';
import type { MemberState } from './state.js';
import type { AppendReply, AppendRequest, InstallReply } from './types.js';

/** Up to this size, sending entries again costs less than the round trip that it may save. */
const REPEATED_PROBE_BYTES_MAX = 4 * 1024;

export class Replication {
  readonly #state: MemberState;
  readonly #term: number;
  #followers: readonly Progress[] = [];
  /** The followers that are not learners. */
  #voters: readonly Progress[] = [];
  /** The last index of each voter; filled and sorted at each count. */
  #held = new Float64Array(0);
  heartbeatDue = false;

  constructor(state: MemberState) {
    this.#state = state;
    this.#term = state.term;
    this.followMembership();
  }

  /** Sends to the members of the log's last config from now on, and counts its voters. */
  followMembership(): void {
    const state = this.#state;
    const next = state.log.lastIndex + 1;
    this.#followers = everyoneIn(state.membership)
      .filter((member) => member !== state.member)
      .map((member) => this.progress(member) ?? new Progress(member, next));
    this.#voters = this.#followers.filter(({ member }) => state.isVoter(member));
    this.#held = new Float64Array(this.#voters.length + 1);
  }

  get isSendingChunks(): boolean {
    return this.#followers.some(({ chunks }) => chunks > 0);
  }

  progress(member: Member): Progress | undefined {
    return this.#followers.find((progress) => progress.member === member);
  }

  /** The highest index that a majority holds durably, this member's own durable log included. */
  quorumIndex(): number {
    const held = this.#holdings();
    return held[Math.floor((held.length - 1) / 2)]!;
  }

  /** The last index that this many members hold durably, and the last that one more member does. */
  heldBy(members: number): { readonly last: number; readonly beyond: number } {
    const held = this.#holdings();
    const at = held.length - members;
    return { last: held[at] ?? 0, beyond: held[at - 1] ?? 0 };
  }

  /**
   * The last index that every member holds durably and knows, or may know, as committed. A dead or
   * frozen member holds it back.
   */
  releasable(): number {
    const { durability, commit } = this.#state;
    let least = Math.min(durability.index, commit);
    for (const { match } of this.#followers) least = Math.min(least, match);
    return least;
  }

  /** Voters that answered in this term since a tick of this leadership. */
  answeredSince(tick: number): number {
    return this.#voters.filter(({ answeredAt }) => answeredAt > tick).length;
  }

  /** The voter with the longest matching log among those heard; ties by order of members. */
  mostCaughtUp(): Member | null {
    let best: Progress | null = null;
    for (const progress of this.#voters) {
      if (!this.#state.hears(progress.member)) continue;
      if (best === null || progress.match > best.match) best = progress;
    }
    return best?.member ?? null;
  }

  appendReplied(reply: AppendReply): void {
    const progress = this.progress(reply.from)!;
    const { log } = this.#state;
    if (reply.accepted) {
      // A follower is ahead of our log only if a majority lost its journals.
      if (reply.index <= log.lastIndex) progress.accepted(reply.index);
      return;
    }
    // Both sides step over a whole term at a time: the follower named its last entry of a term not
    // above ours at the refused index. This is our last entry of a term not above that one.
    const matching = log.lastAtMost(reply.hintIndex, reply.hintTerm);
    progress.rejected(reply.index, Math.min(reply.index, matching + 1));
  }

  /**
   * The follower applied everything up to `index`, so that much is committed and in every leader's
   * log. It counts as matching, and commits nothing that was not committed before.
   */
  installReplied({ from, round, index, position }: InstallReply): void {
    const progress = this.progress(from)!;
    const { log } = this.#state;
    if (!this.#isBehind(progress)) {
      if (progress.chunks > 0 && index >= progress.chunkIndex)
        progress.accepted(progress.chunkIndex);
      return;
    }
    if (index >= log.baseIndex && index <= log.lastIndex) {
      progress.caughtUp(index);
      return;
    }
    if (round !== progress.round) return;
    progress.applied = { index, position };
    progress.paused = false;
  }

  /** The follower lives. Entries that were sent and that it still lacks may have been lost. */
  heartbeatReplied(from: Member): void {
    const progress = this.progress(from)!;
    progress.paused = false;
    progress.checkDue = progress.match < this.#state.log.lastIndex;
  }

  /** Whether send() has anything to say. */
  get isDue(): boolean {
    if (this.heartbeatDue) return true;
    for (const progress of this.#served) if (this.#isOwed(progress)) return true;
    return false;
  }

  /** Sends followers what is due: appends as far as windows allow, and heartbeats. */
  send(): void {
    for (const progress of this.#served) {
      if (this.#isBehind(progress)) this.#sendInstall(progress);
      if (!this.#isBehind(progress)) this.#sendAppends(progress);
      if (this.heartbeatDue || this.#owesCommit(progress)) this.#sendHeartbeat(progress);
    }
    this.heartbeatDue = false;
  }

  /** The durable index of each voter, in rising order. */
  #holdings(): Float64Array {
    const held = this.#held;
    let size = insert(held, 0, this.#state.durability.index);
    for (const { match } of this.#voters) size = insert(held, size, match);
    return held;
  }

  /**
   * Learners get nothing until an entry of this term is committed. Otherwise:
   *   1. r1 appends "promote r4", and nobody gets the entry;
   *   2. r2 is elected by r3, sends its no-op to the learner r4 alone, and dies;
   *   3. r1 needs the vote of r4, whose log is newer; r3 needs that of r1, whose log is longer; and
   *      r4 may not campaign. Nobody is ever elected.
   */
  get #served(): readonly Progress[] {
    const { log, commit } = this.#state;
    return log.termAt(commit) === this.#term ? this.#followers : this.#voters;
  }

  /** Whether the follower's next entry is no longer in the log. */
  #isBehind({ next }: Progress): boolean {
    return next <= this.#state.log.baseIndex;
  }

  #isOwed(progress: Progress): boolean {
    if (this.#isBehind(progress)) return !progress.paused;
    return progress.checkDue || this.#maySend(progress) || this.#owesCommit(progress);
  }

  #maySend(progress: Progress): boolean {
    if (progress.probing) return !progress.paused;
    const { inflightAppendsMax, inflightBytesMax } = this.#state.limits;
    const more = progress.next <= this.#state.log.lastIndex;
    return more && progress.hasRoom(inflightAppendsMax, inflightBytesMax);
  }

  /**
   * If there is nothing more to append, nothing else would carry the commit before the next
   * heartbeat.
   */
  #owesCommit({ match, toldCommit }: Progress): boolean {
    const { log, commit } = this.#state;
    return match === log.lastIndex && toldCommit < commit;
  }

  #sendAppends(progress: Progress): void {
    const checks = progress.checkDue && !this.#maySend(progress);
    progress.checkDue = false;
    while (this.#maySend(progress)) {
      const message = progress.probing ? this.#probe(progress) : this.#append(progress, true);
      this.#state.outbox.sendNow(message);
      if (progress.probing) progress.paused = true;
      else progress.sent(progress.next + message.entries.length - 1, bytesOf(message));
    }
    // An empty append after everything that was sent: the follower refuses it if something was
    // lost.
    if (checks) this.#state.outbox.sendNow(this.#append(progress, false));
  }

  /** Each heartbeat reply repeats an unanswered probe. Only a small one repeats its entries. */
  #probe(progress: Progress): AppendRequest {
    const full = this.#append(progress, true);
    const isWasteful = progress.hasProbed && bytesOf(full) > REPEATED_PROBE_BYTES_MAX;
    progress.hasProbed = true;
    return isWasteful ? this.#append(progress, false) : full;
  }

  /**
   * Asks the follower where it stands, or sends the chunk that continues there. Several heartbeats
   * may pass until a chunk is durable, so an unanswered chunk is followed by a question and not by
   * the same chunk. Only the answer to such a question shows that the chunk was lost.
   */
  #sendInstall(progress: Progress): void {
    if (progress.paused) return;
    progress.paused = true;
    const { member: from, machine, outbox, log, limits } = this.#state;
    const { member: to, applied, chunkBytes } = progress;
    progress.applied = null;
    const chunk =
      applied === null ? null : machine.chunkAfter(applied.index, applied.position, chunkBytes);
    // A new leader may still have to apply what the follower lacks. The next heartbeat asks again.
    if (applied !== null && chunk === null) return;
    if (chunk !== null) {
      progress.beginChunk(chunk.index, chunk.commands.bytes.length, limits.inflightBytesMax);
    }
    outbox.sendNow({ type: 'install', from, to, term: this.#term, round: progress.round, chunk });
    if (chunk !== null && chunk.index >= log.baseIndex) progress.appendAfterChunk();
  }

  #append(progress: Progress, full: boolean): AppendRequest {
    const { log, limits, commit } = this.#state;
    const prevIndex = progress.next - 1;
    const prevTerm = log.termAt(prevIndex);
    invariant(prevTerm !== undefined, `entry ${prevIndex} was not released`);
    this.#told(progress);
    return {
      type: 'append',
      from: this.#state.member,
      to: progress.member,
      term: this.#term,
      prevIndex,
      prevTerm,
      commit,
      released: this.releasable(),
      entries: full ? log.slice(progress.next, limits.appendBytesMax) : [],
    };
  }

  #sendHeartbeat(progress: Progress): void {
    this.#told(progress);
    this.#state.outbox.sendNow({
      type: 'heartbeat',
      from: this.#state.member,
      to: progress.member,
      term: this.#term,
      commit: Math.min(this.#state.commit, progress.match),
      released: this.releasable(),
    });
  }

  #told(progress: Progress): void {
    const actionable = Math.min(this.#state.commit, progress.match);
    if (actionable > progress.toldCommit) progress.toldCommit = actionable;
  }
}

/** Inserts a value among the first `size`, which rise; returns how many rise after that. */
function insert(rising: Float64Array, size: number, value: number): number {
  let at = size;
  for (; at > 0 && rising[at - 1]! > value; at--) rising[at] = rising[at - 1]!;
  rising[at] = value;
  return size + 1;
}

function bytesOf({ entries }: AppendRequest): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.bytes.length;
  return bytes;
}

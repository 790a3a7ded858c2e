/**
 * State that a member holds only while it leads: its followers' progress, the quorum check, the
 * bound on uncommitted bytes, a transfer under way. Each term gets a new object, so nothing of an
 * earlier term can remain.
 */
import type { Member } from '../../base/member.js';
import { encodeMembership } from '../../base/membership.js';
import { nextStep } from './config-change.js';
import { Replication } from './replication.js';
import type { MemberState } from './state.js';
import type {
  AppendReply,
  Batch,
  ChangeOrder,
  Entry,
  HeartbeatReply,
  InstallReply,
  ProposeRefusal,
  ProposeResult,
  RaftEvent,
} from './types.js';

const NO_BYTES = new Uint8Array(0);

/** A transfer (dissertation, section 3.10): no proposals until it ends. */
interface Transfer {
  readonly to: Member;
  readonly sinceTick: number;
  sent: boolean;
}

export class Leadership {
  readonly replication: Replication;
  readonly #state: MemberState;
  #transfer: Transfer | null = null;
  #ticks = 0;
  #heartbeatAt = 0;
  /** The last tick at which this member's journal completed a write or had no write under way. */
  #journalAt = 0;
  #completedTicket = 0;
  #uncommittedBytes = 0;
  readonly #noopIndex: number;
  /** The commit index at most an election time-out ago. A member that holds it has caught up. */
  #recentCommit = 0;

  /**
   * Begins to lead in the present term by appending an entry of it: only such entries are committed
   * by counting.
   */
  constructor(state: MemberState) {
    this.#state = state;
    this.replication = new Replication(state);
    for (let index = state.commit + 1; index <= state.log.lastIndex; index++) {
      this.#uncommittedBytes += state.log.entry(index)!.bytes.length;
    }
    this.#noopIndex = this.#append('noop', 0, NO_BYTES);
  }

  get uncommittedBytes(): number {
    return this.#uncommittedBytes;
  }

  get transferTarget(): Member | null {
    return this.#transfer?.to ?? null;
  }

  /** All or nothing; refuses with staleTerm, transferring or overrun. */
  propose(term: number, batch: Batch): ProposeResult {
    const code = this.#refusal(term, batch);
    if (code !== null) return { accepted: false, code };
    return { accepted: true, index: this.#append('batch', batch.count, batch.bytes) };
  }

  /**
   * Takes one step towards the wanted voters, once the last one is committed. Without the wait for
   * an entry of this term (Ongaro on raft-dev, July 2015):
   *   1. r1 leads r1 to r4, appends "add r5", and only r5 gets the entry;
   *   2. r2 is elected by r2, r3 and r4, appends "remove r1", and commits it with r3;
   *   3. r1 is elected by r1, r4 and r5, and replaces the committed entry.
   */
  change({ version, wanted }: ChangeOrder): boolean {
    const { log, commit, membership, member: leader } = this.#state;
    if (commit < this.#noopIndex) return false;
    if (commit < log.config.index) return false;
    if (version !== membership.version || this.#transfer !== null) return false;
    const isHeard = (member: Member): boolean => this.#state.hears(member);
    const recent = Math.max(this.#recentCommit, this.#noopIndex, log.config.index);
    const isCaughtUp = (member: Member): boolean =>
      isHeard(member) && this.replication.progress(member)!.match >= recent;
    const step = nextStep(membership, wanted, { leader, isHeard, isCaughtUp });
    if (step === null) return false;
    if ('handOverTo' in step) this.transferTo(step.handOverTo);
    else {
      this.#append('config', 0, encodeMembership({ version: version + 1, ...step }));
      this.replication.followMembership();
      // Fewer voters may already be a majority for earlier entries.
      this.advanceCommit();
    }
    return true;
  }

  /** How many more bytes propose accepts. */
  room(): number {
    const { log, limits } = this.#state;
    if (log.size >= limits.logEntriesMax) return 0;
    return Math.max(0, limits.uncommittedBytesMax - this.#uncommittedBytes);
  }

  tick(): void {
    const { heartbeatTicks, electionTicksMax } = this.#state.limits;
    this.#ticks++;
    if (this.#ticks % electionTicksMax === 0) this.#recentCommit = this.#state.commit;
    this.#watchJournal();
    if (this.#ticks - this.#heartbeatAt >= heartbeatTicks) {
      this.#heartbeatAt = this.#ticks;
      this.replication.heartbeatDue = true;
    }
    const transfer = this.#transfer;
    if (transfer === null || this.#ticks - transfer.sinceTick < electionTicksMax) return;
    this.#abandonTransfer();
  }

  /** Whether a majority answered in this term within the longest election time-out. */
  get hasQuorum(): boolean {
    const { limits, peers } = this.#state;
    if (this.#ticks < limits.electionTicksMax) return true;
    const answered = this.replication.answeredSince(this.#ticks - limits.electionTicksMax) + 1;
    return answered * 2 > peers.length + 1;
  }

  /**
   * Whether this member's journal hangs: a write is under way and none completed within the longest
   * election time-out. Such a leader applies nothing, so its mirror makes no progress.
   */
  get hasHungJournal(): boolean {
    return this.#ticks - this.#journalAt >= this.#state.limits.electionTicksMax;
  }

  appendReplied(reply: AppendReply): void {
    this.#answered(reply.from);
    this.replication.appendReplied(reply);
    this.advanceCommit();
    this.#completeTransfer();
  }

  installReplied(reply: InstallReply): void {
    this.#answered(reply.from);
    this.replication.installReplied(reply);
    this.#completeTransfer();
  }

  heartbeatReplied(reply: HeartbeatReply): void {
    this.#answered(reply.from);
    this.replication.heartbeatReplied(reply.from);
  }

  /**
   * Section 5.4.2: the leader commits only entries of its own term by counting; earlier entries are
   * committed with them. An earlier entry on a majority can still be replaced (figure 8).
   */
  advanceCommit(): void {
    const { log, term, commit } = this.#state;
    const index = this.replication.quorumIndex();
    if (index <= commit || log.termAt(index) !== term) return;
    for (let at = commit + 1; at <= index; at++) {
      this.#uncommittedBytes -= log.entry(at)!.bytes.length;
    }
    this.#state.commitTo(index);
    this.replication.heartbeatDue ||= this.#state.beatsCommits;
  }

  /** Whether an entry after this leader's no-op is durable on exactly this many members. */
  appendedOn(members: number): boolean {
    const { last, beyond } = this.replication.heldBy(members);
    return last > Math.max(beyond, this.#noopIndex);
  }

  /**
   * A transfer to another target abandons the one under way; to the same target it changes nothing.
   */
  transferTo(to: Member): void {
    if (this.#transfer?.to === to) return;
    if (this.#transfer !== null) this.#abandonTransfer();
    this.#transfer = { to, sinceTick: this.#ticks, sent: false };
    this.#tellTransfer('started', to);
    this.#completeTransfer();
  }

  #refusal(term: number, batch: Batch): ProposeRefusal | null {
    const { log, limits } = this.#state;
    if (term !== this.#state.term) return 'staleTerm';
    if (this.#transfer !== null) return 'transferring';
    const overrun = log.size >= limits.logEntriesMax || batch.bytes.length > this.room();
    return overrun ? 'overrun' : null;
  }

  #append(kind: Entry['kind'], count: number, bytes: Uint8Array): number {
    const { log, term } = this.#state;
    const index = log.lastIndex + 1;
    log.append({ term, index, kind, count, bytes });
    this.#uncommittedBytes += bytes.length;
    return index;
  }

  #watchJournal(): void {
    const { isWriting, completedTicket } = this.#state.durability;
    if (isWriting && completedTicket === this.#completedTicket) return;
    this.#completedTicket = completedTicket;
    this.#journalAt = this.#ticks;
  }

  #answered(from: Member): void {
    this.replication.progress(from)!.answeredAt = this.#ticks;
  }

  /** Tells the target to campaign, once, when it holds the whole log. */
  #completeTransfer(): void {
    const transfer = this.#transfer;
    if (transfer === null || transfer.sent) return;
    const { log, member: from, term, outbox } = this.#state;
    if (this.replication.progress(transfer.to)!.match !== log.lastIndex) return;
    transfer.sent = true;
    outbox.sendNow({ type: 'timeoutNow', from, to: transfer.to, term });
    this.#tellTransfer('sent', transfer.to);
  }

  #abandonTransfer(): void {
    this.#tellTransfer('abandoned', this.#transfer!.to);
    this.#transfer = null;
  }

  #tellTransfer(step: Extract<RaftEvent, { kind: 'transfer' }>['state'], to: Member): void {
    this.#state.outbox.event({ kind: 'transfer', state: step, to });
  }
}

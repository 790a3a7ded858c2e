/**
 * One replica, pure: a log (raft), a store and a mirror behind (state, Input) -> Ready. It decides
 * nothing about time, disk or network; the host carries out Ready in the order of its fields.
 */
import type { ErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { UNCOMMITTED_BYTES_MAX } from '../../base/limits.js';
import type { Member } from '../../base/member.js';
import { Pending } from '../../base/pending.js';
import type { Prng } from '../../base/prng.js';
import { refusal } from '../mirror/leadership.js';
import { Mirror } from '../mirror/mirror.js';
import type { Proposal, ProposalResult } from '../mirror/ports.js';
import type { OpeningPhase, SkipEncoding, MirrorCursor, MirrorGate } from '../mirror/types.js';
import { Raft, type RaftLimits } from '../raft/raft.js';
import type { Batch, Entry, RaftJournal } from '../raft/types.js';
import { expectedOf, KIND_IDENTITY, recordKind, viewOf } from '../stream/layout.js';
import type { Store } from '../stream/store.js';
import type { ApplyOutcome } from '../stream/types.js';
import type { CutLimits } from './checkpoints.js';
import { DirectLog } from './direct.js';
import type { CommandLog } from './log.js';
import { Machine } from './state-machine.js';
import { ProposeFaults } from './propose-faults.js';
import { StoreAhead } from './store-ahead.js';
import type { Input, Ready, Refusal, ReplicaEvent, ReplicaStatus } from './types.js';

/** Bounds of one replica; base/limits.ts says what each one bounds. */
export interface ReplicaLimits extends RaftLimits, CutLimits {
  /** Commands and bytes of one batch, bytes of one record. */
  readonly batchCountMax: number;
  readonly batchBytesMax: number;
  readonly recordBytesMax: number;
}

export interface ReplicaOptions {
  readonly member: Member;
  /** The voters that the cluster began with. One means no raft, unless the cluster `grows`. */
  readonly members: readonly Member[];
  readonly grows?: boolean;
  readonly prng: Prng;
  readonly hasher: Hasher;
  readonly skip: SkipEncoding;
  /** Scales every mirror constant; 1 is upstream's. */
  readonly timeScale: number;
  /** The owner of the gate between two requests of the mirror; default: the member. */
  readonly gateOf?: MirrorGate | undefined;
  /** False: the replica has no election time-outs and campaigns only when ordered to. */
  readonly timers: boolean;
  readonly preVote?: boolean;
  readonly checkQuorum?: boolean;
  readonly beatsCommits?: boolean | undefined;
  /** Default: the limits of base/limits.ts. */
  readonly limits?: Partial<ReplicaLimits>;
  readonly journal: RaftJournal | null;
  /** Zeroed bytes that are never reused, 8-byte aligned. */
  readonly allocate: (size: number) => Uint8Array;
}

/** Values that others may read without building a whole status. */
export type LogView = Pick<
  CommandLog,
  | 'role'
  | 'term'
  | 'vote'
  | 'leader'
  | 'commit'
  | 'lastIndex'
  | 'durableIndex'
  | 'membership'
  | 'isSendingChunks'
  | 'entry'
  | 'appendedOn'
  | 'status'
>;

export class Replica {
  readonly member: Member;
  readonly store: Store;
  readonly #log: CommandLog;
  readonly #mirror: Mirror;
  readonly #direct: boolean;
  readonly #uncommittedMax: number;
  readonly #machine: Machine;
  /** The term in which this member opened its mirror; null while it does not serve. */
  #servingTerm: number | null = null;
  readonly #proposeFaults: ProposeFaults;
  readonly #storeAhead = new StoreAhead({
    mirror: () => this.#mirror.status(),
    isReceiving: () => this.#mirror.phase === 'receiving',
    storeLast: () => this.store.lastSeq,
    propose: (term, proposal) => {
      const { accepted } = this.#log.propose(term, proposal);
      if (accepted) this.#reportProposal(term, proposal, null);
      return accepted;
    },
  });
  #failed: ErrorData | null = null;
  #commitSeen: number;
  #membershipSeen = 0;
  /** The index that the last chunk led to. */
  #installed = -1;
  #ticks = 0;
  #quietTicks = 0;
  readonly #events = new Pending<ReplicaEvent>();

  constructor(options: ReplicaOptions) {
    this.member = options.member;
    this.#direct = options.members.length === 1 && options.grows !== true;
    const limits = options.limits ?? {};
    const { hasher, journal, allocate } = options;
    this.#machine = new Machine({ hasher, limits, journal, allocate });
    this.store = this.#machine.store;
    this.#uncommittedMax = limits.uncommittedBytesMax ?? UNCOMMITTED_BYTES_MAX;
    this.#log = this.#direct
      ? new DirectLog(options.member, journal, limits)
      : new Raft({
          member: options.member,
          members: options.members,
          prng: options.prng.fork('raft'),
          journal,
          preVote: options.preVote ?? true,
          checkQuorum: options.checkQuorum ?? true,
          beatsCommits: options.beatsCommits,
          timers: options.timers,
          limits,
          machine: this.#machine,
        });
    this.#proposeFaults = new ProposeFaults(options.prng.fork('faults'));
    this.#commitSeen = this.applied;
    this.#mirror = new Mirror({
      member: options.member,
      prng: options.prng.fork('mirror'),
      skip: this.#direct ? 'direct' : options.skip,
      timeScale: options.timeScale,
      gateOf: options.gateOf,
      recordBytesMax: limits.recordBytesMax,
      batchCountMax: limits.batchCountMax,
      batchBytesMax: limits.batchBytesMax,
      ports: {
        propose: (term, batch) => this.#propose(term, batch),
        room: () => (this.#storeAhead.holdsMirror ? 0 : this.#log.uncommittedRoom()),
        storeLast: () => this.store.lastSeq,
        storeMessages: () => this.store.state().messages,
        storeIdentity: () => this.store.identity,
        allocate,
      },
    });
    this.#mirror.configure(true);
    this.#reportMembership();
    this.#settle();
  }

  /** True while this member's mirror is open: it leads and has applied its own no-op. */
  get serving(): boolean {
    return this.#servingTerm !== null;
  }

  get skipsAccepted(): number {
    return this.#mirror.skipsAccepted;
  }

  /** Where the mirror stands; read before each unit of its work. */
  get mirrorStanding(): { cursor: MirrorCursor; lag: number; storeLast: number } {
    const { cursor, lag } = this.#mirror;
    return { cursor, lag, storeLast: this.store.lastSeq };
  }

  /** The phase of the mirror's opening; null: there is no opening. */
  get openingPhase(): OpeningPhase | null {
    return this.#mirror.phase;
  }

  /** What the fault `storeAhead` does to the mirror at present. */
  get storeAhead(): Pick<StoreAhead, 'holdsMirror'> {
    return this.#storeAhead;
  }

  /** Messages that the store took, skips not counted. */
  get stored(): number {
    return this.#machine.stored;
  }

  get applied(): number {
    return this.#machine.applied;
  }

  get log(): LogView {
    return this.#log;
  }

  /** The error that made this member's journal useless; null while the journal works. */
  get failed(): ErrorData | null {
    return this.#failed;
  }

  /** Chained over every applied entry: equal on all replicas at an equal applied index. */
  get runningHash(): bigint {
    return this.#machine.hash;
  }

  /** Ticks since this member started. */
  get ticks(): number {
    return this.#ticks;
  }

  /** Ticks at which no peer's message lay unread: an election time-out could expire at them. */
  get quietTicks(): number {
    return this.#quietTicks;
  }

  step(input: Input): void {
    if (this.#failed !== null) return;
    switch (input.type) {
      case 'peer':
        this.#log.step(input.message);
        break;
      case 'origin':
        if (this.#storeAhead.silencesMirror) break;
        this.#storeAhead.frame(input.frame);
        this.#mirror.frame(input.frame);
        break;
      case 'persisted':
        this.#log.persisted(input.ticket);
        break;
      case 'persistFailed':
        this.#log.persistFailed(input.ticket);
        this.#failed = input.error;
        break;
      case 'campaign':
        this.#log.campaign(input);
        break;
      case 'probe':
        this.#log.probe();
        break;
      case 'stepDown':
        this.#log.stepDown(input.to);
        break;
      case 'change':
        this.#log.change(input);
        break;
      case 'configure':
        this.#mirror.configure(input.mirror);
        break;
      case 'storeAhead':
        this.#storeAhead.arm(input.isHidden);
        break;
      case 'failNoMore':
        this.#storeAhead.disarm();
        this.#proposeFaults.arm(input);
        break;
      default:
        this.#proposeFaults.arm(input);
        break;
    }
    this.#settle();
  }

  /** One unit of mirror work, at most one batch proposed. False: nothing more to do for now. */
  advance(): boolean {
    if (this.#failed !== null || this.#servingTerm === null) return false;
    const more = this.#mirror.advance();
    this.#settle();
    return more;
  }

  /** One tick of TICK_MS. `unreadPeers`: peer messages wait, so no election may time out. */
  tick(unreadPeers: boolean): void {
    if (this.#failed !== null) return;
    this.#ticks++;
    if (!unreadPeers) this.#quietTicks++;
    this.#log.tick(unreadPeers);
    this.#mirror.tick();
    this.#settle();
  }

  hasReady(): boolean {
    return !this.#events.isEmpty || this.#log.hasReady() || this.#mirror.hasReady();
  }

  /** Drains what the host must do, in the order of the fields. */
  ready(): Ready {
    const log = this.#log.ready();
    for (const event of log.events) {
      if (event.kind === 'transfer' && event.state === 'abandoned')
        this.#mirror.transferAbandoned();
    }
    const mirror = this.#mirror.ready();
    const events = joined(joined<ReplicaEvent>(log.events, this.#events.drain()), mirror.events);
    return {
      events,
      persist: log.persist,
      sendNow: log.sendNow,
      sendAfterPersist: log.sendAfterPersist,
      originCommands: mirror.originCommands,
    };
  }

  status(): ReplicaStatus {
    return {
      raft: this.#log.status(),
      mirror: this.#mirror.status(),
      stream: this.store.state(),
      applied: this.applied,
      serving: this.serving,
      skipsAccepted: this.skipsAccepted,
      failed: this.#failed,
    };
  }

  #propose(term: number, batch: Proposal): ProposalResult {
    const injected = this.#proposeFaults.take();
    if (injected !== null) return this.#refuse(term, batch, injected);
    const isOverrun = this.#proposeFaults.takeOverrun(this.#log.lastIndex - this.applied);
    // Without raft there is no other member that could lead.
    if (isOverrun && this.#log.stepDown(null, 'overrun')) {
      return { accepted: false, code: 'notLeader' };
    }
    if (this.#direct && !this.#follows(batch)) return this.#mismatch(term, batch);
    return this.#log.propose(term, batch);
  }

  #refuse(term: number, proposal: Proposal, { code, isIgnored }: Refusal): ProposalResult {
    const { what } = proposal;
    if (isIgnored !== true || what === 'messages' || what === 'identity')
      return { accepted: false, code };
    this.#reportProposal(term, proposal, refusal(code, proposal));
    return { accepted: true };
  }

  #mismatch(term: number, proposal: Proposal): ProposalResult {
    if (!this.#storeAhead.hidesMismatch()) return { accepted: false, code: 'mismatch' };
    this.#reportProposal(term, proposal, refusal('mismatch', proposal));
    return { accepted: true };
  }

  /** Reports a proposal or a refusal that a fault keeps from the mirror, which reports all others. */
  #reportProposal(term: number, proposal: Proposal, refused: ErrorData | null): void {
    const { what, first, last, count } = proposal;
    this.#events.push({ kind: 'propose', what, term, first, last, count, refused });
  }

  /**
   * Without raft the store itself refuses a batch that does not follow its last sequence (rule 6 of
   * docs/mirror.md). While accepted batches wait for the journal, their order vouches for the
   * batches after them.
   */
  #follows(batch: Batch): boolean {
    const view = viewOf(batch.bytes);
    if (recordKind(view, 0) === KIND_IDENTITY || this.#log.commit > this.applied) return true;
    if (this.#log.uncommittedRoom() < this.#uncommittedMax) return true;
    return expectedOf(view, 0) === this.store.lastSeq;
  }

  /**
   * Finishes what an input started: gives the mirror its leadership or takes it away, applies
   * committed entries. Without the wait for this leader's no-op (rule 8 of docs/mirror.md):
   *   1. r1 leads term 1, its batch up to sequence 120 is committed, but r2 has applied only 100;
   *   2. r1 is killed; r2 wins term 2, because its log holds everything;
   *   3. r2 opens its mirror at store.last + 1 = 101;
   *   4. the commit of r2's no-op applies 101 ... 120;
   *   5. the origin delivers 101 ... 120 again and every replica counts them as seen; if r2 had
   *      proposed a skip in between, its cursor would have been too low.
   */
  #settle(): void {
    this.#followLeadership();
    this.#apply();
  }

  #followLeadership(): void {
    const log = this.#log;
    if (this.#servingTerm !== null) {
      if (log.role === 'leader' && log.term === this.#servingTerm) return;
      this.#servingTerm = null;
      this.#mirror.stopLeading('notLeading');
    }
    if (this.#direct && log.role === 'leader') this.#serve(log.term);
  }

  #serve(term: number): void {
    this.#servingTerm = term;
    this.#mirror.lead(term, this.store.skippedCount);
  }

  #apply(): void {
    const log = this.#log;
    if (log.commit > this.#commitSeen) {
      this.#commitSeen = log.commit;
      this.#events.push({ kind: 'commit', index: log.commit, term: log.term });
    }
    const end = Math.min(log.commit, log.durableIndex);
    const machine = this.#machine;
    if (machine.applied >= end) return;
    const { chunk } = log;
    if (chunk !== null) {
      if (this.#installed !== machine.applied)
        this.#events.push({ kind: 'catchUp', after: chunk.after });
      this.#installed = chunk.index;
      this.#tellApplied(chunk.commands.count, machine.install(chunk));
    }
    while (machine.applied < end) this.#applyEntry(log.entry(machine.applied + 1)!);
    log.appliedTo(machine.applied);
  }

  #applyEntry(entry: Entry): void {
    const outcome = this.#machine.apply(entry);
    this.#tellApplied(entry.count, outcome);
    const cut = this.#machine.cut();
    if (cut !== null) this.#log.cut(cut);
    if (this.#servingTerm !== null) this.#mirror.applied(outcome);
    const ownNoop = entry.kind === 'noop' && entry.term === this.#log.term;
    if (ownNoop && this.#log.role === 'leader') this.#serve(entry.term);
  }

  #tellApplied(count: number, { stored, skipped, seen, mismatched }: ApplyOutcome): void {
    const { applied: index, term, hash } = this.#machine;
    const last = this.store.lastSeq;

    this.#events.push({
      kind: 'apply',
      index,
      term,
      count,
      stored,
      skipped,
      seen,
      mismatched,
      last,
      hash,
    });
    this.#reportMembership();
  }

  #reportMembership(): void {
    const { membership } = this.#machine;
    if (membership === undefined || membership.version === this.#membershipSeen) return;
    this.#membershipSeen = membership.version;
    this.#events.push({ kind: 'membership', ...membership });
  }
}

/** Most turns have events of one kind or none, and then nothing is copied. */
function joined<T>(first: readonly T[], second: readonly T[]): readonly T[] {
  if (second.length === 0) return first;
  return first.length === 0 ? second : [...first, ...second];
}

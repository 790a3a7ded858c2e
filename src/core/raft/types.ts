/**
 * Inputs and outputs of raft, in the paper's words. Raft never reads an entry's bytes and knows no
 * clock, no disk and no network: ticks and completions are inputs.
 */
import type { Member } from '../../base/member.js';
import type { Membership } from '../../base/membership.js';

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** Commands proposed together: `count` of them, packed in `bytes`. Immutable once handed over. */
export interface Batch {
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** One log entry carries one batch. A noop has no bytes; those of a config are a membership. */
export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly kind: 'noop' | 'batch' | 'config';
  readonly count: number;
  readonly bytes: Uint8Array;
}

interface Addressed {
  readonly from: Member;
  readonly to: Member;
  /** The sender's term; for a pre-vote the term that it would campaign in. */
  readonly term: number;
}

/** RequestVote of section 5.2; `pre` is the pre-vote of the dissertation, section 9.6. */
export interface VoteRequest extends Addressed {
  readonly type: 'vote';
  readonly pre: boolean;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Ordered by the conductor or by a transfer: the lease is skipped, the log check never is. */
  readonly ordered: boolean;
}

/** A granted pre-vote echoes the requested term; a refusal carries the voter's own. */
export interface VoteReply extends Addressed {
  readonly type: 'voteReply';
  readonly pre: boolean;
  readonly granted: boolean;
}

/** AppendEntries of section 5.3. */
export interface AppendRequest extends Addressed {
  readonly type: 'append';
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly commit: number;
  /** Every member holds the log durably up to here, so no log needs these entries. */
  readonly released: number;
  readonly entries: readonly Entry[];
}

/**
 * `index` is the last matching index when accepted. A refusal names the refused prevIndex in
 * `index` and, in the hint, the last entry of the follower that may match (its index and term).
 */
export interface AppendReply extends Addressed {
  readonly type: 'appendReply';
  readonly accepted: boolean;
  readonly index: number;
  readonly hintIndex: number;
  readonly hintTerm: number;
}

/** min(commit, match) of that follower, so that it never commits beyond what matched. */
export interface Heartbeat extends Addressed {
  readonly type: 'heartbeat';
  readonly commit: number;
  readonly released: number;
}

/**
 * A committed entry, and a hash over the state that the log up to it leads to. Raft stores the hash
 * and does not read it.
 */
export interface Cut {
  readonly index: number;
  readonly term: number;
  readonly hash: bigint;
  /** The membership at this entry. Absent: it is still that of the founders. */
  readonly membership?: Membership | undefined;
}

/**
 * Takes a state machine from one of its positions to a cut. A chunk is complete in itself: however
 * many follow, each one leaves a state that the log leads to as well.
 */
export interface Chunk extends Cut {
  /** The position that the commands follow. */
  readonly after: number;
  readonly commands: Batch;
}

/**
 * InstallSnapshot of section 7, for a follower whose next entry the leader's log no longer holds.
 * Without a chunk it asks where the follower stands.
 */
export interface InstallRequest extends Addressed {
  readonly type: 'install';
  /** Rises with each chunk for this follower, so that the leader can tell a stale reply. */
  readonly round: number;
  readonly chunk: Chunk | null;
}

/** The last entry that the follower applied, durably, and the position of its state machine. */
export interface InstallReply extends Addressed {
  readonly type: 'installReply';
  /** The round of the last request that the follower read in this term. */
  readonly round: number;
  readonly index: number;
  readonly position: number;
}

export interface HeartbeatReply extends Addressed {
  readonly type: 'heartbeatReply';
}

/** Leadership transfer, dissertation section 3.10: campaign now. */
export interface TimeoutNow extends Addressed {
  readonly type: 'timeoutNow';
}

export type Message =
  | VoteRequest
  | VoteReply
  | AppendRequest
  | AppendReply
  | InstallRequest
  | InstallReply
  | Heartbeat
  | HeartbeatReply
  | TimeoutNow;

/** The state machine as raft sees it. Its position rises with what it applied. */
export interface StateMachine {
  readonly position: number;
  /**
   * Takes a follower that applied everything up to `index` further. Null: this member has not
   * applied more itself.
   *
   * @param bytes  the chunk may be this large, even if that is more than lies between two cuts
   */
  chunkAfter(index: number, position: number, bytes: number): Chunk | null;
}

/**
 * A cut as the journal stores it. The state at the cut is that of the entries up to `from`, changed
 * by `commands`. Without commands, `from` is the cut's own index. With commands, the journal's
 * entries after `from` are void, and the log continues after the cut.
 */
export interface CutWrite extends Cut {
  readonly from: number;
  readonly commands: Batch | null;
}

/**
 * One journal write. Writes complete in the order of their tickets. Entries replace whatever the
 * journal holds from the first one's index on.
 */
export interface Persist {
  readonly ticket: number;
  readonly term: number;
  readonly vote: Member | null;
  /** Cuts come before the entries of the same write. Absent: there is none. */
  readonly cuts?: readonly CutWrite[];
  readonly entries: readonly Entry[];
}

export type RoleCause =
  | 'start'
  | 'electionTimeout'
  | 'ordered'
  | 'transferOrdered'
  | 'won'
  | 'lost'
  | 'higherTerm'
  | 'leaderHeard'
  | 'quorumLost'
  | 'journalHung'
  | 'stepDown'
  | 'overrun'
  | 'transferred'
  | 'writeFailed';

export type RaftEvent =
  | {
      readonly kind: 'role';
      readonly role: Role;
      readonly term: number;
      readonly leader: Member | null;
      readonly cause: RoleCause;
    }
  | {
      readonly kind: 'transfer';
      readonly state: 'started' | 'sent' | 'abandoned';
      readonly to: Member;
    };

/**
 * The host's tasks, in this order: start the write, send `sendNow`, send `sendAfterPersist`
 * once this write and all earlier ones are durable.
 */
export interface RaftReady {
  readonly persist: Persist | null;
  readonly sendNow: readonly Message[];
  readonly sendAfterPersist: readonly Message[];
  readonly events: readonly RaftEvent[];
}

/** The commands that lead from the cut before, or from an empty state, to this cut. */
export interface Stretch extends Cut {
  readonly commands: readonly Batch[];
}

/** The content of a journal at start; `base` is the index of the last cut, 0 at first. */
export interface RaftJournal {
  readonly term: number;
  readonly vote: Member | null;
  readonly baseIndex: number;
  readonly baseTerm: number;
  /** The state at the base, in the order of its cuts. Absent: the base is 0. */
  readonly applied?: readonly Stretch[];
  readonly entries: readonly Entry[];
}

/** Asks a leader for the next step towards these voters. */
export interface ChangeOrder {
  /** The version of the membership that was observed: in another one the order is void. */
  readonly version: number;
  readonly wanted: readonly Member[];
}

export type ProposeRefusal = 'notLeader' | 'staleTerm' | 'transferring' | 'overrun' | 'writeFailed';

export type ProposeResult =
  | { readonly accepted: true; readonly index: number }
  | { readonly accepted: false; readonly code: ProposeRefusal };

/** The public state of a raft member: the conductor's view and the status of a replica. */
export interface RaftStatus {
  readonly member: Member;
  readonly role: Role;
  readonly term: number;
  readonly vote: Member | null;
  readonly leader: Member | null;
  readonly commit: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly durableIndex: number;
  readonly uncommittedBytes: number;
  readonly transferringTo: Member | null;
  /** Members heard within the last election timeout, itself included. */
  readonly hears: readonly Member[];
}

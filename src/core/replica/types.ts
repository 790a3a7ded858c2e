/**
 * The contract of a replica: (state, Input) -> Ready. The same inputs give the same outputs, byte
 * for byte. The host must carry out a Ready in the order of its fields.
 */
import type { ErrorData } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import type { Membership } from '../../base/membership.js';
import type { MirrorEvent, MirrorStatus, OriginCommand, OriginFrame } from '../mirror/types.js';
import type {
  ChangeOrder,
  Message,
  Persist,
  RaftEvent,
  RaftJournal,
  RaftStatus,
  Role,
} from '../raft/types.js';
import type { StreamState } from '../stream/types.js';

/** The conductor's order to campaign: ignored unless the term is still the observed one. */
export interface CampaignOrder {
  readonly type: 'campaign';
  readonly term: number;
  /** The leader reported dead; a member that hears another one ignores the order. */
  readonly deadLeader: Member | null;
}

/** `to`: a member, 'best' (the most caught-up voter) or null (step down and name nobody). */
export interface StepDownOrder {
  readonly type: 'stepDown';
  readonly to: Member | 'best' | null;
}

export type Input =
  | { readonly type: 'peer'; readonly message: Message }
  | { readonly type: 'origin'; readonly frame: OriginFrame }
  | { readonly type: 'persisted'; readonly ticket: number }
  | {
      readonly type: 'persistFailed';
      readonly ticket: number;
      readonly error: ErrorData;
    }
  | CampaignOrder
  | StepDownOrder
  | ({ readonly type: 'change' } & ChangeOrder)
  /** Ask every peer to answer, so that this member's view shows whom it hears. */
  | { readonly type: 'probe' }
  /** Sets or removes the mirror's configuration. */
  | { readonly type: 'configure'; readonly mirror: boolean }
  /** Stores the next delivered message before the mirror proposes it (store-ahead.ts). */
  | { readonly type: 'storeAhead'; readonly isHidden: boolean }
  | ProposeFault;

/** Faults of what a member proposes. Two of them add up. */
export type ProposeFault =
  /** Refuses the next `count` proposals, after any that are already armed. */
  | ({ readonly type: 'failPropose'; readonly count: number } & Refusal)
  /** Refuses each other proposal with this chance on top; a negative value takes it back. */
  | { readonly type: 'failByChance'; readonly perMillion: number; readonly code: RefusalCode }
  /** Ends all refusals and the overrun of a leader, and disarms `storeAhead`. */
  | { readonly type: 'failNoMore' }
  /**
   * Refuses the next proposal that finds more than `entries` entries not applied; then the leader
   * steps down (upstream: raft.go isLeaderOverrun).
   */
  | { readonly type: 'overrun'; readonly entries: number };

export interface Refusal {
  readonly code: RefusalCode;
  /** The mirror is told that a refused skip was accepted, like nats-server before pull request 8152. */
  readonly isIgnored?: boolean | undefined;
}

export type RefusalCode = 'overrun' | 'writeFailed';

export type ReplicaEvent =
  | RaftEvent
  | MirrorEvent
  /** This member begins to take chunks of the leader's store, after this sequence. */
  | { readonly kind: 'catchUp'; readonly after: number }
  /** This member applied a change of membership. */
  | ({ readonly kind: 'membership' } & Membership)
  | { readonly kind: 'commit'; readonly index: number; readonly term: number }
  | {
      readonly kind: 'apply';
      readonly index: number;
      readonly term: number;
      readonly count: number;
      /**
       * Messages stored, sequences skipped, commands at or below the last sequence, commands beyond
       * it.
       */
      readonly stored: number;
      readonly skipped: number;
      readonly seen: number;
      readonly mismatched: number;
      readonly last: number;
      /** Chained over (entry bytes, outcome): equal on every replica at the same index. */
      readonly hash: bigint;
    };

export interface Ready {
  readonly events: readonly ReplicaEvent[];
  readonly persist: Persist | null;
  readonly sendNow: readonly Message[];
  readonly sendAfterPersist: readonly Message[];
  readonly originCommands: readonly OriginCommand[];
}

export interface ReplicaStatus {
  readonly raft: RaftStatus;
  readonly mirror: MirrorStatus | null;
  readonly stream: StreamState;
  readonly applied: number;
  /** True once the leader has applied its own no-op: only then it opens the mirror. */
  readonly serving: boolean;
  /**
   * Sequences whose skip was accepted, counted on from those that the store had skipped when this
   * leadership began.
   */
  readonly skipsAccepted: number;
  readonly failed: ErrorData | null;
}

/** The environment of a replica's host. Everything is synchronous; completions are inputs. */
export interface HostIo {
  /** Milliseconds of a monotonic clock. */
  now(): number;
  /** Starts a write; `persisted` or `persistFailed` with its ticket comes back as an input. */
  persist(write: Persist): void;
  send(message: Message): void;
  origin(command: OriginCommand): void;
  report(event: ReplicaEvent): void;
  /** Null on a first start. */
  recover(): RaftJournal | null;
  /** Called before and between proposals of a turn: faults that wait for a state fire here. */
  beforeAdvance(replica: ReplicaView): void;
}

/** The state that an armed fault may read. */
export interface ReplicaView {
  readonly serving: boolean;
  readonly skipsAccepted: number;
  readonly log: {
    readonly role: Role;
    readonly isSendingChunks: boolean;
    readonly term: number;
    /**
     * Whether some batch of this leader is durable on exactly this many members, itself counted.
     */
    appendedOn(members: number): boolean;
  };
  /** Messages that this member's store took, skips not counted. */
  readonly stored: number;
}

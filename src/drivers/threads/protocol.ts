/**
 * The messages between the main thread and the workers. Control calls go over comlink and return a
 * Reply. Everything that a worker sends without being asked goes over its report port.
 */
import type { MessagePort } from 'node:worker_threads';
import type { Reply } from '../../base/errors.js';
import type { Member, Slot } from '../../base/member.js';
import type { MemberView } from '../../core/election/conductor.js';
import type { JournalPosition } from '../../core/journal/types.js';
import type { ChangeOrder } from '../../core/raft/types.js';
import type { ReplicaLimits } from '../../core/replica/replica.js';
import type { ReplicaEvent, ReplicaStatus } from '../../core/replica/types.js';
import type { Arm } from '../../run/faults/state-triggers.js';
import type { OriginSource, OriginTools } from '../origin/source.js';
import type { RevealedSecrets } from '../../nats/connect/options.js';
import type { FaultTarget } from '../../run/faults/target.js';
import type {
  FaultPlan,
  LiveOriginPlan,
  MemberAction,
  OriginAction,
  OriginPlan,
} from '../../scenario/types.js';
import type { SkipEncoding } from '../../core/mirror/types.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { CopyReport, LedgerReport, OriginRecord, RecordDigest } from '../../run/types.js';
import type { JournalPlace } from './journals.js';
import type { PeerPort } from './mesh.js';
import type { PostedPlan } from './posted-plan.js';

export interface ReplicaStart {
  readonly slot: Slot;
  readonly member: Member;
  /** The voters that the cluster began with. */
  readonly members: readonly Member[];
  readonly grows: boolean;
  readonly limits: Partial<ReplicaLimits>;
  readonly seed: number;
  readonly skip: SkipEncoding;
  readonly timeScale: number;
  readonly timers: boolean;
  /** Its election time-out does not expire before `releaseTimer`. */
  readonly holdsTimer: boolean;
  readonly arms: readonly Arm[];

  /** Memory of the run's FaultBudget. */
  readonly budget: SharedArrayBuffer;

  readonly beyondQuorum: boolean;
  /** Memory of the run's SharedConditions. */
  readonly conditions: SharedArrayBuffer;
  readonly peers: readonly PeerPort[];
  readonly origin: MessagePort;
  readonly reports: MessagePort;
  /** Null: the journal is in memory. */
  readonly journal: JournalPlace | null;
  /** Memory of this replica's DurabilityRecord. */
  readonly durability: SharedArrayBuffer;
  /** Memory of the run's AppliedEntries. */
  readonly applied: SharedArrayBuffer;
  /** How many threads of replicas the run started before this one. */
  readonly ordinal: number;
}

export interface ReplicaControl {
  start(start: ReplicaStart): Reply<{ readonly threadId: number; readonly file: string }>;
  /** Probes the peers. Their answers show in the next views on the report port. */
  probe(): Reply<null>;
  campaign(order: { readonly term: number; readonly deadLeader: Member | null }): Reply<null>;
  releaseTimer(): Reply<null>;
  change(order: ChangeOrder): Reply<null>;
  /** A peer joined or came back: this port leads to its new thread. */
  connect(peer: PeerPort): Reply<null>;
  /** Watches for the state of one more fault. */
  arm(arm: Arm): Reply<null>;
  /** The report port says when the fault takes effect. A freeze returns when the member wakes. */
  inject(order: FaultOrder): Reply<null>;
  status(): Reply<ReplicaStatus>;
  report(): Reply<CopyReport>;
  records(range: SeqRange): Reply<readonly RecordDigest[]>;
  lastSeen(): Reply<readonly (readonly [fault: string, progress: number])[]>;
  /** Stops everything. The copy can still be read. */
  halt(): Reply<null>;
}

/** A source outside this process. It has resources to close. */
export interface LiveSource extends OriginSource {
  close(): Promise<void>;
}

/** Opens a live origin and checks that it can be read. Errors: usage, if it cannot be. */
export type OpenLive = (plan: LiveOriginPlan, tools: OriginTools) => Promise<LiveSource>;

export interface OriginStart extends Omit<OriginRun, 'plan'> {
  readonly plan: PostedPlan;
}

export interface OriginRun {
  readonly plan: OriginPlan;
  /** Sent separately, because a plan's secrets do not survive posting to a thread. */
  readonly secrets: RevealedSecrets;
  readonly seed: number;
  readonly timeScale: number;
  /** The replicas start with the journals of an earlier run. */
  readonly resumes: boolean;
  readonly faults: readonly FaultPlan[];
  readonly conditions: SharedArrayBuffer;
  readonly links: readonly PeerPort[];
  readonly reports: MessagePort;
}

/** The origin's content once it is built. */
export interface OriginFacts {
  readonly threadId: number;
  readonly last: number;
  readonly messages: number;
  readonly bytes: number;
}

export interface OriginControl {
  start(start: OriginStart): Promise<Reply<OriginFacts>>;
  /** Starts to serve openings. Rates and time triggers count from the first delivery. */
  serve(): Reply<null>;
  holdBack(share: number): Reply<number | null>;
  /** A member joined or came back: this port leads to its new thread. */
  connect(link: PeerPort): Reply<null>;
  /** Adds a fault whose state members watch for. */
  arm(arm: Arm): Reply<null>;
  /** Returns false if the fault has nothing to act on at this moment. */
  inject(action: OriginAction): Reply<boolean>;
  report(): Reply<LedgerReport>;
  records(range: SeqRange): Reply<readonly OriginRecord[]>;
  /** Stops everything. The content can still be read. */
  halt(): Promise<Reply<null>>;
}

/** An event and the time at which it happened in its thread, in monotonic milliseconds. */
export interface TimedEvent {
  readonly atMs: number;
  readonly event: ReplicaEvent;
}

/** A member's progress: the last sequence in its store at a time. */
export interface ProgressMark {
  readonly atMs: number;
  readonly last: number;
  readonly messages: number;
  /** Sampled by a leader: time from a proposal until the batch was committed and applied. */
  readonly commitMs?: number;
}

export type ReplicaReport =
  | { readonly kind: 'journal'; readonly position: JournalPosition }
  /** A check in the replica's thread found a broken property. */
  | { readonly kind: 'violation'; readonly property: string; readonly text: string }
  /** The real disk failed, and no fault did it. */
  | { readonly kind: 'diskFailed'; readonly cause: string }
  | {
      readonly kind: 'turn';
      readonly view: MemberView | null;
      readonly serving: boolean;
      readonly events: readonly TimedEvent[];
      readonly marks: readonly ProgressMark[];
      /** The longest delay of a tick since the last report, in milliseconds. */
      readonly lateMs: number;
    }
  | ({ readonly kind: 'fault'; readonly at: number; readonly atMs: number } & FaultUpdate);

/** A fault that a replica has to apply to itself. */
export interface FaultOrder {
  /** The fault's position in the plan. */
  readonly at: number;
  readonly action: MemberAction;
  /** The successor that a step-down names. */
  readonly to: Member | 'best' | null;
  readonly sentMs: number;
}

export type FaultUpdate =
  /** The fault's state was reached, and the main thread has to find the target. */
  | { readonly state: 'due' }
  /** Its state was reached, and the replica has reserved the budget and applies it. */
  | { readonly state: 'fired'; readonly target: FaultTarget }
  | { readonly state: 'skipped'; readonly target: FaultTarget; readonly reason: string }
  /** An order takes effect, or a freeze is over. */
  | { readonly state: 'confirmed' | 'healed' };

export type OriginReport =
  /** A fault whose state a member reached. `due`: it had nothing to act on at that moment. */
  | {
      readonly kind: 'fault';
      readonly at: number;
      readonly state: 'installed' | 'due';
      readonly atMs: number;
    }
  | { readonly kind: 'firstDelivery'; readonly atMs: number }
  /** Everything in the origin, including its sentinel, was delivered at least once. */
  | { readonly kind: 'handedOut'; readonly atMs: number }
  | {
      readonly kind: 'note';
      readonly atMs: number;
      readonly text: string;
      readonly held?: { readonly last: number; readonly messages: number };
    }
  /** The origin's thread counts as late by this much. */
  | { readonly kind: 'late'; readonly atMs: number; readonly byMs: number };

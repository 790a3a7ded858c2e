/**
 * The interface between scenarios and clusters. A driver turns a plan into a running cluster.
 * `play` takes that cluster through its faults to the end and has it checked.
 */
import type { Hasher } from '../base/hasher.js';
import { REPLICAS_MAX } from '../base/limits.js';
import type { Member, Slot } from '../base/member.js';
import type { ServerSummary } from '../base/server-summary.js';
import type { SyncMode } from '../core/journal/types.js';
import type { ReplicaEvent } from '../core/replica/types.js';
import { ONLY_ON } from './faults/effect-table.js';
import type { Blamed } from './blame.js';
import type { Judgement } from './check/judge.js';
import type { CopyReader, LedgerReader, Unseen } from './types.js';
import { changesMembers, factsOf } from '../scenario/faults/catalog.js';
import type { Parted } from '../scenario/faults/links.js';
import type { DriverName, FaultAction, FaultPlan, Plan, StateTrigger } from '../scenario/types.js';
import type { SeedFailure } from './seed-report.js';
import type { RunLimits } from './limits.js';

/**
 * A step of a member into the cluster or out of it. `joined`: it runs and should become a voter.
 * `leaving`: it should be removed. `voter` and `removed`: the cluster has committed that.
 * `replaced`: removed, and another member takes its slot.
 */
export interface MemberChange {
  readonly kind: 'member';
  readonly slot: Slot;
  readonly member: Member;
  readonly state: 'joined' | 'voter' | 'leaving' | 'removed' | 'replaced';
  readonly atMs: number;
}

/**
 * An event as a driver reports it, with a replica's own events wrapped in `replica`. `RunEvent` is
 * the documented shape. Times are milliseconds of the driver's clock, real or virtual.
 */
export type ClusterEvent =
  | MemberChange
  | {
      readonly kind: 'replica';
      readonly slot: Slot;
      readonly atMs: number;
      readonly event: ReplicaEvent;
    }
  /** A store's last sequence rose to `last`. */
  | {
      readonly kind: 'progress';
      readonly slot: Slot;
      readonly atMs: number;
      readonly last: number;
      readonly messages: number;
      /** On threads, now and then, for a leader: how long one of its commits took. */
      readonly commitMs?: number;
    }
  | {
      readonly kind: 'fault';
      readonly id: string;
      readonly slot: Slot | null;
      readonly state: 'installed' | 'healed' | 'skipped' | 'indeterminate';
      readonly atMs: number;
      readonly reason?: string;
      /** For a fault of links: which members it separates, and which ones lack a majority. */
      readonly links?: Parted;
    }
  /** The state that a fault waits for was reached; `inject` finds the target. */
  | { readonly kind: 'due'; readonly id: string; readonly atMs: number }
  | { readonly kind: 'firstDelivery'; readonly atMs: number }
  | { readonly kind: 'handedOut'; readonly atMs: number }
  /** One line about the origin for readers of the run. */
  | {
      readonly kind: 'note';
      readonly atMs: number;
      readonly text: string;
      /** For a resumed run: what its replicas held at the start. */
      readonly held?: { readonly last: number; readonly messages: number };
    }
  /** A host, the origin or main was late by this much, and no fault explains it. */
  | {
      readonly kind: 'late';
      readonly who: string;
      readonly atMs: number;
      readonly byMs: number;
    }
  /**
   * A member, or the origin's server (`origin`), ended. `fault`: whether a fault of the scenario
   * ended it. `by`: which fault. `blame`: who ended it if no fault did.
   */
  | {
      readonly kind: 'exit';
      readonly slot: Slot | 'origin';
      readonly atMs: number;
      readonly fault: boolean;
      readonly by?: string | undefined;
      readonly blame?: Blamed;
      readonly reason: string;
    }
  /** A property that the driver checks during the run does not hold. */
  | {
      readonly kind: 'violation';
      readonly property: string;
      readonly slot: Slot | null;
      readonly seq: number | null;
      readonly text: string;
      readonly atMs: number;
    }
  /** lockstep itself failed. */
  | {
      readonly kind: 'harness';
      readonly atMs: number;
      readonly reason: string;
    };

export interface HealOptions {
  readonly hasher: Hasher;
  readonly onEvent: (event: ClusterEvent) => void;
  readonly limits?: RunLimits;
  /** Called when the liveness phase begins, with the replicas that run from then on. */
  readonly onHealing?: (atMs: number, living: readonly Slot[]) => void;
}

/** What a driver saw in a run with `sim.healAfter`. The record of the run gives the verdict. */
export interface Healed {
  readonly cluster: Pick<RunningCluster, 'now' | 'origin' | 'leader'>;
  readonly ledger: LedgerReader;
  /** Null: the run failed before the comparison. */
  readonly judgement: Judgement | null;
  /** What ended the run before its goal. It is inconclusive if a limit did. */
  readonly failure: SeedFailure | null;
}

export type FaultEvent = Extract<ClusterEvent, { kind: 'fault' }>;
export type FaultState = FaultEvent['state'];

/** Starts the cluster of a plan: on worker threads, in the simulator, or on real servers. */
export interface Driver {
  readonly name: DriverName;
  /** Null: this driver can inject the fault. Otherwise the reason why not. */
  cannot(action: FaultAction, plan: Plan): string | null;
  /**
   * Null, or not given: the driver sees when this state is reached. Otherwise the reason why not.
   */
  cannotSee?(state: StateTrigger): string | null;
  /**
   * Counts that this driver cannot see; the summary has null there. Not given: it sees everything.
   */
  readonly unseen?: readonly Unseen[];
  /**
   * Runs a plan that is healed to its end. Not given: the driver cannot heal, so it runs the plan
   * like any other.
   */
  playHealed?(plan: Plan, options: HealOptions): Promise<Healed>;
  /** Refuses a plan that could not even start, before anything is started. Errors: usage. */
  check?(plan: Plan): void;
  /**
   * Starts the cluster with every state trigger armed. Nothing is delivered before `serve`. Errors:
   * usage, if the plan asks for something that does not exist, such as a live origin that cannot be
   * read; interrupted, if the signal came before the cluster was up.
   */
  start(
    plan: Plan,
    onEvent: (event: ClusterEvent) => void,
    options?: StartOptions,
  ): Promise<RunningCluster>;
}

/** Journals that outlive the run, in a folder that the user chose. */
export interface KeptJournals {
  readonly dir: string;
  readonly sync: SyncMode;
  /** Members start with the journals that an earlier run left there. */
  readonly resume: boolean;
  /** Slots in which a resumed run starts a new member, because the old one's journal is lost. */
  readonly replace?: readonly string[] | undefined;
}

export interface StartOptions {
  /** Faults may be added during the run, so all they need must be there from the start. */
  readonly takesMore?: boolean;
  /** Where members keep their journals; not given: no journal outlives the run. */
  readonly journals?: KeptJournals | undefined;
  /** Cuts the start short. Once the cluster is up, its player ends it. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the logs and configurations of servers that the driver started, as they close. */
  readonly onServerFile?: ((name: string, text: string) => void) | undefined;
  /** Names of the streams on servers that the driver starts. */
  readonly streams?: StreamNames | undefined;
}

export interface StreamNames {
  /** Default: ORIGIN. */
  readonly origin?: string;
  /** Default: MIRROR. */
  readonly mirror?: string;
}

const NO_MISMATCH = 'only the store of a cluster of one rejects a sequence that it has';

/**
 * Why a fault makes no sense for members of lockstep's own, or for a cluster of one; null: it does.
 */
export function cannotAlone(
  action: FaultAction,
  { replicas, slots = replicas, election }: Plan,
): string | null {
  const { only, needs } = factsOf(action.kind);
  if (only === 'nats') return ONLY_ON.nats;
  if ('systemDelayMs' in action) return 'only real servers have routes for systemDelay';
  if (needs === 'conductor' && election === 'timers') return 'election: timers has no conductor';
  if (changesMembers(action) && slots > REPLICAS_MAX)
    return `members change only in clusters of up to ${REPLICAS_MAX}`;
  if (needs === 'noRaft') return slots > 1 ? NO_MISMATCH : null;
  if (slots > 1) return null;
  if (changesMembers(action))
    return 'a cluster of one has raft only if the faults that it starts with add a replica';
  const takesPeers = needs === 'peers' || ('between' in action && action.between !== 'origin');
  if (takesPeers) return 'a cluster of one has no peers';
  return needs === undefined ? null : 'a cluster of one has no raft and cannot transfer leadership';
}

export interface ServerPlace {
  /** Of the first server, which needs no credentials. */
  readonly url: string;
  readonly mirror: MirrorPlace;
}

export interface MirrorPlace {
  readonly name: string;
  /**
   * The subject of the scenario's messages, as a consumer's `filter_subject`. The stream ends with
   * a message of lockstep's own, under another subject.
   */
  readonly subject: string;
}

/** A cluster that a driver has started. Disposing of it stops every replica. */
export interface RunningCluster extends AsyncDisposable {
  /** Milliseconds of the driver's clock. */
  now(): number;
  /** Opens the origin. */
  serve(): Promise<void>;
  /**
   * Keeps this share at the end of the origin's messages unpublished. Returns the last published
   * sequence; null: nothing is held back.
   */
  holdBack?(share: number): Promise<number | null>;
  /** A stream has vanished from the servers, so nothing more will be mirrored. */
  readonly isStreamLost?: boolean;
  /** On servers: when the origin's rate began, which is before the first delivery is seen. */
  readonly firstPublishMs?: number | null;
  /** Resolves after this time on the driver's clock, or earlier if `wake` is called. */
  pause(ms: number): Promise<void>;
  /**
   * Adds a fault at the next position after the plan's. If it waits for a state, it is armed when
   * this resolves. A fault that had to be known from the start is skipped.
   */
  add(fault: FaultPlan): Promise<void>;
  /**
   * Injects a fault that is due, by its position in the plan. An event reports the outcome. False:
   * its target does not exist now (no leader, no consumer); try again.
   */
  inject(fault: number): Promise<boolean>;
  /** How long a fault that is due waits for a missing target; not given: 10 s. */
  readonly targetWaitMs?: number;
  /** The run is over: faults release the members that they hold, so that these can be halted. */
  release(): void;
  /** Stops the origin, then every living member. After that no store changes. */
  halt(): Promise<void>;
  /** Set once the simulator has used up its budget of steps. No time passes after that. */
  readonly exceededBudget?: SeedFailure | null;
  /** Whether a member has ended and its exit was not reported yet; not given: never. */
  readonly hasUnreportedExit?: boolean;
  /** Slots whose member is alive, whether it answers or not. */
  living(): readonly Slot[];
  leader(): Slot | null;
  /** Stops waiting for this fault's state. False: the fault has already fired. */
  disarm(fault: number): boolean;
  /** How far hosts have seen the states that they wait for, by fault id. */
  lastSeen(): Promise<ReadonlyMap<string, number>>;
  /**
   * Whether a fault with a duration touched anything, by its id. Null, or not given: nobody counts
   * that.
   */
  touched?(fault: string): boolean | null;
  /** Where clients reach the cluster and its mirror stream; not given: there are no servers. */
  readonly place?: ServerPlace;
  readonly server?: ServerSummary;
  readonly origin: { readonly last: number; readonly messages: number };
  readonly ledger: LedgerReader;
  copy(slot: Slot): CopyReader;
}

/**
 * A plan is a scenario after it was parsed, checked and filled with defaults: plain data, all times
 * in milliseconds, all sizes in bytes, every fault with an id. Drivers see only plans.
 */
import type { SkipEncoding } from '../core/mirror/types.js';
import type { SeqRange, StoredMessage, StreamState } from '../core/stream/types.js';
import type { ConnectionGiven } from '../nats/connect/options.js';
import type { Target } from './faults/fault-parts.js';
import type { KindFacts, Kinds } from './faults/catalog.js';
import type { Moment } from './faults/failpoints.js';
import type { Parameter } from './faults/fault-fields.js';
import type { Found, HealPlan } from './sim-block.js';
import type { TimingName } from './timings.js';

export type * from './faults/fault-parts.js';

/** Where a scenario runs: on worker threads, in the simulator, or on real nats-servers. */
export type DriverName = 'threads' | 'sim' | 'nats';
export type ElectionMode = 'conductor' | 'timers' | 'both';

export interface SyntheticOriginPlan {
  readonly kind: 'synthetic';
  readonly messages: number;
  /** Bytes of payload. */
  readonly size: number;
  /** Messages a second; null: as fast as the window allows. */
  readonly rate: number | null;
  /** A gap of `count` sequences follows message number `after`. Gaps ascend and do not overlap. */
  readonly gaps: readonly { readonly after: number; readonly count: number }[];
}

/**
 * Rebuilt from `nats stream info` and `nats stream gaps`: the shape is real, the bodies are not.
 */
export interface RebuiltOriginPlan {
  readonly kind: 'nats-gaps';
  readonly name: string;
  readonly first: number;
  readonly last: number;
  readonly messages: number;
  readonly gaps: readonly SeqRange[];
  readonly size: number;
  readonly rate: number | null;
}

/** Messages of a user's module, loaded before a cluster starts. */
export interface OwnOriginPlan extends Omit<RebuiltOriginPlan, 'kind'> {
  readonly kind: 'own';
  /** In ascending order, without the sentinel. */
  readonly held: readonly StoredMessage[];
}

/** A user's module that is not loaded yet. */
export interface ModuleOriginPlan {
  readonly kind: 'module';
  readonly path: string;
  /** The options with which the module is called. */
  readonly options: unknown;
  readonly rate: number | null;
}

/** A stream on a NATS server, read as it is. It is never written to. */
export interface LiveOriginPlan {
  readonly kind: 'nats';
  readonly stream: string;
  readonly connection: ConnectionGiven;
  /** As fast as the server delivers. */
  readonly rate: null;
}

/** Origins whose content lockstep serves itself. */
export type MadeOriginPlan = SyntheticOriginPlan | RebuiltOriginPlan | OwnOriginPlan;
/** The stream that a `Plan` mirrors: generated, read from a server, or supplied by a module. */
export type OriginPlan = MadeOriginPlan | LiveOriginPlan | ModuleOriginPlan;

export type StateTrigger =
  | { readonly kind: 'skipped'; readonly count: number }
  | { readonly kind: 'applied'; readonly count: number }
  | { readonly kind: 'term'; readonly term: number }
  | {
      readonly kind: 'role';
      readonly role: 'leader' | 'candidate' | 'follower';
    }
  /**
   * Some batch of this leader is durable on exactly this many members, the leader included. With
   * "at least", every batch that all members hold would trigger the fault.
   */
  | { readonly kind: 'appended'; readonly on: number; readonly of: number }
  /**
   * `noop`: the member was elected, has applied messages before, and has not applied its own no-op
   * yet. `snapshot`: the leader sends chunks of its store to a follower.
   */
  | { readonly kind: 'phase'; readonly phase: Phase }
  /** The member that triggers the fault, or its target, has just reached this moment. */
  | { readonly kind: 'moment'; readonly moment: Moment };

export type Phase = 'noop' | 'snapshot';

/** A time that was written as `A..B`. */
export interface TimeRange {
  readonly minMs: number;
  readonly maxMs: number;
  /** The id of the fault as it was written. Its repetitions share one stream of draws. */
  readonly fault: string;
}

/** When a fault is injected. With `range`, its time was drawn from the seed. */
export type Trigger = { readonly range?: TimeRange } &
  /** Milliseconds since the first delivery. */
  (
    | { readonly kind: 'time'; readonly atMs: number }
    /**
     * Milliseconds since another fault was installed. A delay that reaches beyond the end of that
     * fault counts on from its real end. With `settled`, milliseconds since the other fault was
     * decided in any way: the next injection of a repeated fault.
     */
    | {
        readonly kind: 'after';
        readonly fault: string;
        readonly delayMs: number;
        readonly settled: boolean;
      }
    | {
        readonly kind: 'state';
        readonly state: StateTrigger;
        readonly withinMs: number;
        /** A moment counts only from this time on. Not given: from the start. */
        readonly fromMs?: number;
      }
  );

/** The rows of `KINDS` say what each fault does. These types are derived from them. */
export type FaultKind = keyof Kinds;

type KindsThat<S extends KindFacts['strikes']> = {
  [K in FaultKind]: Kinds[K]['strikes'] extends S ? K : never;
}[FaultKind];

type OnlySimulated = {
  [K in FaultKind]: Kinds[K] extends { readonly only: 'sim' } ? K : never;
}[FaultKind];

type Planned<K extends FaultKind> = Kinds[K] extends { readonly plan: (given: never) => infer P }
  ? P
  : unknown;

/** A kind of fault, with what its row makes of its parameters. */
export type ActionOf<K extends FaultKind> = {
  [One in K]: Readonly<{ kind: One } & Planned<One>>;
}[K];

/** The parameters that a kind of fault takes. */
export type ParameterOf<K extends FaultKind> = Kinds[K] extends { readonly takes: infer T }
  ? keyof T & Parameter
  : never;

export type MembershipAction = ActionOf<KindsThat<'membership'>>;

/** Kinds that only a leader can suffer. */
export type LeadingKind = KindsThat<'leader'>;
/** Faults that hit one member. */
export type MemberAction = ActionOf<KindsThat<'leader' | 'member'>>;
export type LinkAction = ActionOf<KindsThat<'links'>>;
/** Faults that any origin can have. No member is informed of them. */
export type OriginAction = ActionOf<Exclude<KindsThat<'origin'>, OnlySimulated>>;
/** Faults that only the simulator's origin can have. */
export type SimOriginAction = ActionOf<KindsThat<'origin'> & OnlySimulated>;
export type FaultAction = ActionOf<FaultKind>;

/** Faults that change what an origin holds. The origin must be lockstep's own. */
export type ContentChange = {
  [K in FaultKind]: Kinds[K] extends { readonly changesContent: true } ? K : never;
}[FaultKind];

/** A validated fault of a `Plan`: its action, its target and its trigger. */
export interface FaultPlan {
  readonly id: string;
  readonly action: FaultAction;
  /** Null for faults of links and of the origin. */
  readonly target: Target | null;
  readonly trigger: Trigger;
  /** The drivers on which this fault exists; null: all. */
  readonly on: readonly DriverName[] | null;
  /** The fault must happen only if `expect.covered` names its kind. Not given: it must happen. */
  readonly optional?: true;
}

/** A validated scenario with its defaults filled in and its units parsed. `play` runs it. */
export interface Plan {
  readonly name: string;
  readonly seed: number;
  readonly replicas: number;
  /** If faults add replicas: the slots that the run may use. Even one replica then has raft. */
  readonly slots?: number;
  /** Not given: the bounds of base/limits.ts. */
  readonly log?: { readonly keptBytesMax: number; readonly cutBytes: number };
  readonly election: ElectionMode;
  readonly skip: SkipEncoding;
  /** Scales every mirror constant, jitter included; 1 is upstream's. */
  readonly timeScale: number;
  readonly origin: OriginPlan;
  readonly faults: readonly FaultPlan[];
  /** The share of the messages that is published only as the faults are injected. */
  readonly holdBack?: number;
  readonly beyondQuorum: boolean;
  /** Links and disks on the simulator. Default: calm, which a scenario's stall limit assumes. */
  readonly conditions?: 'drawn';
  /** A server whose constants the simulator takes; not given: its own. */
  readonly timing?: TimingName;
  /** The budget of simulator steps; not given: it grows with the origin and with virtual time. */
  readonly maxSteps?: number;
  /** On the simulator the run is healed at some time; not given: it is not. */
  readonly heal?: HealPlan;
  /** The failure that the file was written for. */
  readonly found?: Found;
  readonly timeLimitMs: number;
  readonly expect: {
    readonly stallAtMostMs: Readonly<Record<DriverName, number>>;
    readonly covered: readonly FaultKind[];
    readonly mirror: 'running' | 'blocked' | 'diverged';
    /** The final state of every living replica, sentinel included; null: not specified. */
    readonly state: StreamState | null;
  };
}

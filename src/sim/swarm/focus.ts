/**
 * The focus of drawn runs. Half are mixed: anything may happen. The others narrow the draws to one
 * part of the product and strike it again and again. A bug that takes three faults of the right
 * kinds in a row seldom shows where thirty kinds may strike (swarm testing: Groce et al., ISSTA
 * 2012).
 */
import type { FaultKind, Plan } from '../../scenario/types.js';
import { MOMENT_NAMES, type Moment } from '../../scenario/moments.js';

/**
 * `skips`: gaps, refusals and changes of leader in the middle of a skip, on all of its paths.
 * `elections`: short time-outs, mostly without a conductor, and votes that arrive late and twice.
 * `logs`: leaders cut off with entries that no other member has, and appends that arrive late and
 * twice.
 */
export const FOCUSES = ['mixed', 'skips', 'elections', 'logs'] as const;
export type SwarmFocus = (typeof FOCUSES)[number];

/**
 * Kinds of fault that seeds draw, each with its chance, out of 20, to be part of a mixed run. A
 * partition is drawn in four ways: it isolates a member, parts two sides, gives the network a
 * shape, or cuts a member off from the origin.
 */
const CHANCES = {
  stepDown: 10,
  flap: 10,
  kill: 10,
  killAll: 10,
  wipe: 4,
  overrun: 10,
  freeze: 10,
  clockRate: 8,
  failWrites: 10,
  failSync: 10,
  tornTail: 10,
  slowDisk: 10,
  isolate: 10,
  sides: 10,
  shape: 10,
  clog: 10,
  echo: 10,
  falsify: 10,
  misorder: 10,
  failPropose: 10,
  dropConsumer: 10,
  cutOrigin: 10,
  clogOrigin: 10,
  refuseOpening: 8,
  spoilAnswer: 8,
  spoilDelivery: 8,
  delayAnswer: 8,
  loseDeliveries: 10,
  repeatDeliveries: 10,
  stallOrigin: 10,
  originDelete: 10,
  originExpire: 10,
  // Ends the mirror, so that later faults find less.
  originRecreate: 1,
} as const satisfies Partial<
  Record<FaultKind | 'isolate' | 'sides' | 'shape' | 'cutOrigin', number>
>;
export type DrawnFault = keyof typeof CHANCES;

/** Values to pick from, unless noted otherwise. A value listed twice is picked twice as often. */
export interface Leaning {
  readonly replicas: readonly number[];
  readonly elections: readonly Plan['election'][];
  readonly electionTicks: readonly number[];
  /** Kinds of fault that may occur, each with its chance, out of 20, to be part of a run. */
  readonly chances: Readonly<Partial<Record<DrawnFault, number>>>;
  readonly faultsMax: number;
  /** How many of 20 faults wait for a moment, and the moments that they wait for. */
  readonly waits: number;
  readonly moments: readonly Moment[];
  readonly gapsMin: number;
  readonly gapsMax: number;
  /** How many of 20 runs have bounds so small that they are reached all the time, and how small. */
  readonly tight: number;
  readonly batchRecords: readonly number[];
  readonly uncommittedBatches: readonly number[];
  /** How many of 20 runs have no rate: the origin delivers as fast as it can. */
  readonly floods: number;
  readonly links: {
    readonly duplicate: readonly number[];
    readonly reorder: readonly number[];
    readonly overtakenUs: readonly number[];
  };
}

const MIXED: Leaning = {
  replicas: [1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7],
  elections: ['both', 'both', 'timers', 'conductor'],
  electionTicks: [10, 20, 20, 30],
  chances: CHANCES,
  faultsMax: 14,
  waits: 10,
  moments: MOMENT_NAMES,
  gapsMin: 0,
  gapsMax: 3,
  tight: 10,
  batchRecords: [1, 2, 10, 200],
  uncommittedBatches: [1, 2, 10],
  floods: 8,
  links: {
    duplicate: [0, 0, 10, 50],
    reorder: [0, 0, 10, 100],
    overtakenUs: [500, 5_000, 50_000],
  },
};

const SKIPS: Leaning = {
  ...MIXED,
  replicas: [1, 1, 2, 3, 3, 3, 5],
  chances: {
    failPropose: 18,
    stepDown: 12,
    flap: 12,
    overrun: 14,
    kill: 10,
    slowDisk: 8,
    isolate: 6,
    dropConsumer: 12,
    cutOrigin: 8,
    refuseOpening: 6,
    delayAnswer: 6,
    loseDeliveries: 8,
    repeatDeliveries: 8,
    originDelete: 12,
    originExpire: 8,
  },
  waits: 15,
  moments: [
    ...(['gapMet', 'gapMet', 'gapMet', 'gapMet', 'skipInFlight', 'skipInFlight'] as const),
    ...(['noopUncommitted', 'openingRequested'] as const),
  ],
  gapsMin: 2,
  gapsMax: 6,
};

const ELECTIONS: Leaning = {
  ...MIXED,
  replicas: [3, 3, 4, 5, 5, 5, 7],
  elections: ['timers', 'timers', 'both'],
  electionTicks: [5, 5, 10],
  chances: {
    kill: 14,
    killAll: 8,
    isolate: 14,
    sides: 14,
    shape: 10,
    clog: 14,
    echo: 16,
    misorder: 14,
    stepDown: 12,
    flap: 12,
    freeze: 12,
    clockRate: 14,
    slowDisk: 8,
  },
  faultsMax: 24,
  moments: [
    ...(['campaigning', 'campaigning', 'voted', 'voted', 'elected', 'elected'] as const),
    ...(['noopUncommitted', 'deposed', 'transferSent', 'transferred'] as const),
  ],
  links: {
    duplicate: [10, 100, 300],
    reorder: [10, 100, 300],
    overtakenUs: [5_000, 50_000, 200_000],
  },
};

const LOGS: Leaning = {
  ...MIXED,
  replicas: [3, 3, 3, 4, 5, 5],
  electionTicks: [5, 10, 20],
  chances: {
    isolate: 16,
    sides: 12,
    clog: 14,
    echo: 14,
    flap: 14,
    stepDown: 14,
    overrun: 8,
    kill: 12,
    slowDisk: 14,
    failWrites: 8,
    failSync: 8,
    tornTail: 14,
    freeze: 10,
    misorder: 12,
  },
  faultsMax: 24,
  moments: [
    ...(['elected', 'elected', 'noopUncommitted', 'noopUncommitted', 'deposed'] as const),
    ...(['acknowledged', 'appendUnsynced', 'campaigning', 'transferred'] as const),
  ],
  tight: 16,
  batchRecords: [1, 1, 2, 10],
  uncommittedBatches: [10, 100],
  floods: 12,
  links: {
    duplicate: [0, 50, 200],
    reorder: [0, 50, 200],
    overtakenUs: [5_000, 50_000, 200_000],
  },
};

export const LEANINGS: Readonly<Record<SwarmFocus, Leaning>> = {
  mixed: MIXED,
  skips: SKIPS,
  elections: ELECTIONS,
  logs: LOGS,
};

/** For runs without a requested focus: half are mixed. */
export const FOCUS_DRAWS: readonly SwarmFocus[] = [
  ...(['mixed', 'mixed', 'mixed'] as const),
  ...(['skips', 'elections', 'logs'] as const),
];

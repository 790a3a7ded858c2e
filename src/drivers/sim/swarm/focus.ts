/**
 * The focus of generated runs. Some are mixed: anything may happen. The others narrow the draws to
 * one part of the product and hit it again and again. A bug that takes three faults of the right
 * kinds in a row seldom shows where thirty kinds may fire (swarm testing: Groce et al., ISSTA
 * 2012).
 */
import type { Plan } from '../../../scenario/types.js';
import { MOMENT_NAMES, type Moment } from '../../../scenario/faults/failpoints.js';
import type { DrawnKind } from './kinds.js';

/**
 * `skips`: gaps, refusals and changes of leader in the middle of a skip, on all of its paths.
 * `elections`: short time-outs, mostly without a conductor, and votes that arrive late and twice.
 * `logs`: leaders cut off with entries that no other member has, and appends that arrive late and
 * twice.
 * `openings`: an origin that refuses, answers late or wrongly, and changes between two consumers.
 * `members`: replicas join, leave and are replaced while leaders change and logs are compacted.
 * `journals`: crashes and failing disks, in every sync mode and with small files.
 * `snapshots`: logs so short that replicas catch up from a store, also from the very start, and
 * changes of members that are overturned nearby.
 * `latency`: links and disks that stay so slow that an election barely fits its time-out.
 */
export const FOCUSES = [
  'mixed',
  'skips',
  'elections',
  'logs',
  'openings',
  'members',
  'journals',
  'snapshots',
  'latency',
] as const;
export type SwarmFocus = (typeof FOCUSES)[number];

/** Values to pick from, unless noted otherwise. A value listed twice is picked twice as often. */
export interface Leaning {
  readonly replicas: readonly number[];
  readonly elections: readonly Plan['election'][];
  readonly electionTicks: readonly number[];
  /** Kinds of fault, each with its chance, out of 20, to be part of a run. Default: kinds.ts. */
  readonly chances?: Readonly<Partial<Record<DrawnKind, number>>>;
  readonly faultsMax: number;
  /** Members change. All of them are healed, except sometimes one that stays silent. */
  readonly changesMembers?: true;
  /** Delays are near the election time-out, also after healing. */
  readonly isSlow?: true;
  /** Adds partitions that overturn a change of members, or make a replica miss the first entries. */
  readonly aimsPartitions?: true;
  /** A run costs what its messages cost, and few bugs need many of them. */
  readonly messagesMax: readonly number[];
  /** How many of 20 runs have short logs, and how many draw a sync mode and a size of files. */
  readonly shortLogs: number;
  readonly journals: number;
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
  electionTicks: [5, 10, 10, 20],
  faultsMax: 20,
  messagesMax: [100, 100, 200, 200, 400, 400, 800, 2_000],
  shortLogs: 10,
  journals: 0,
  waits: 10,
  moments: MOMENT_NAMES.filter((moment) => moment !== 'changing'),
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
    partition: 6,
    dropConsumer: 12,
    refuseOpening: 6,
    delayAnswer: 6,
    loseDeliveries: 8,
    repeatDeliveries: 8,
    originDelete: 12,
    originPurge: 8,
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
    partition: 16,
    falsify: 12,
    slow: 8,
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
    partition: 18,
    diskFull: 14,
    slow: 8,
    clog: 14,
    echo: 14,
    flap: 14,
    stepDown: 14,
    overrun: 8,
    kill: 12,
    slowDisk: 14,
    failWriteOnce: 14,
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

const OPENINGS: Leaning = {
  ...MIXED,
  replicas: [1, 1, 2, 3],
  chances: {
    spoilAnswer: 16,
    delayAnswer: 14,
    refuseOpening: 10,
    spoilDelivery: 12,
    dropConsumer: 12,
    loseDeliveries: 14,
    repeatDeliveries: 10,
    clogOrigin: 12,
    stallOrigin: 6,
    link: 10,
    failPropose: 8,
    flap: 10,
    kill: 6,
    slowDisk: 12,
    diskFull: 8,
    originPurge: 12,
    originRecreate: 4,
  },
  moments: ['openingRequested', 'openingRequested', 'elected', 'appendUnsynced', 'gapMet'],
};

const MEMBERS: Leaning = {
  ...LOGS,
  replicas: [1, 2, 3, 3, 4, 4, 5],
  changesMembers: true,
  chances: {
    addReplica: 18,
    removeReplica: 18,
    replace: 12,
    wipe: 8,
    partition: 18,
    clog: 10,
    echo: 6,
    flap: 8,
    stepDown: 8,
    kill: 12,
    killAll: 4,
    slowDisk: 8,
    tornTail: 6,
    freeze: 6,
    misorder: 8,
  },
  moments: ['changing', 'changing', 'changing', 'elected', 'noopUncommitted', 'acknowledged'],
  floods: 4,
};

const JOURNALS: Leaning = {
  ...LOGS,
  replicas: [1, 2, 3, 3, 3, 3],
  chances: {
    kill: 18,
    killAll: 14,
    tornTail: 14,
    failSync: 10,
    failWrites: 10,
    failWriteOnce: 6,
    diskFull: 6,
    slowDisk: 12,
    partition: 10,
    flap: 8,
  },
  moments: ['appendUnsynced', 'appendUnsynced', 'acknowledged', 'voted', 'campaigning'],
  messagesMax: [50, 100, 200],
  shortLogs: 14,
  journals: 20,
};

const SNAPSHOTS: Leaning = {
  ...MEMBERS,
  replicas: [2, 3, 3, 3, 4, 5],
  aimsPartitions: true,
  faultsMax: 12,
  messagesMax: [50, 100, 200],
  shortLogs: 20,
  journals: 10,
};

const LATENCY: Leaning = {
  ...MIXED,
  replicas: [3, 3, 3, 5, 7],
  electionTicks: [20],
  isSlow: true,
  chances: {
    kill: 16,
    stepDown: 12,
    partition: 12,
    freeze: 8,
    loseDeliveries: 14,
    dropConsumer: 10,
  },
  faultsMax: 6,
  messagesMax: [50, 100],
  shortLogs: 14,
  tight: 0,
};

export const LEANINGS: Readonly<Record<SwarmFocus, Leaning>> = {
  mixed: MIXED,
  skips: SKIPS,
  elections: ELECTIONS,
  logs: LOGS,
  openings: OPENINGS,
  members: MEMBERS,
  journals: JOURNALS,
  snapshots: SNAPSHOTS,
  latency: LATENCY,
};

/** For runs without a requested focus. */
export const FOCUS_DRAWS: readonly SwarmFocus[] = ['mixed', ...FOCUSES];

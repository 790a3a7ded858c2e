/** Measurements and their results: figures with every sample, as plain data. */
import type { SkipEncoding } from '../core/mirror/types.js';
import type { DriverName, FaultKind } from '../scenario/types.js';
import type { Verdict } from '../run/types.js';
import type { Latencies, LatencySummary } from './latencies.js';

/** Of rates more is better, of times less. */
export type Unit = 'msgs/s' | 'seeds/s' | 'x' | 'ms' | 'us';

/** The figure of a mirror with journals in files. The figure `mirror` has them in memory. */
export const MIRROR_ON_DISK = 'mirror, disk';

export interface FigureSpec {
  /** Stable: results of two versions are compared by it. */
  readonly name: string;
  readonly unit: Unit;
  /** The work, in a few words. */
  readonly what: string;
  /** It stands beside another figure: a comparison with an earlier result leaves it out. */
  readonly isDetail?: true;
}

export interface Figure extends FigureSpec {
  readonly on: DriverName;
  readonly median: number;
  /** Of several runs: their mean, and half the width of its 95 % confidence interval. */
  readonly mean?: number;
  readonly marginOfError?: number;
  /** One a run, in the order of the runs. */
  readonly samples: readonly number[];
}

/** One run of a measurement. */
export interface Sample {
  /** In the order of the measurement's figures; null: the run, or this part of it, has none. */
  readonly values: readonly (number | null)[] | null;
  /** Why a run did not go as it should; null: it did. */
  readonly problem: Problem | null;
  /** Of a run through a fault. */
  readonly strike?: Strike;
}

export const PHASES = ['before', 'during', 'after'] as const;
export type Phase = (typeof PHASES)[number];

export interface Cost {
  /** The longest time without progress that the fault began. */
  readonly stoppedMs: number;
  /** From the fault until that time was over. */
  readonly resumedMs: number;
  /** Until every survivor held all that had come to exist by the end of the fault; null: never. */
  readonly caughtUpMs: number | null;
  /** Before: applied before the fault. After: came to exist when all had caught up. */
  readonly latencies: Readonly<Record<Phase, Latencies>>;
  /** The slowest message of each part of the run; null: none came to exist in it. */
  readonly timeline: Timeline;
}

export interface Timeline {
  /** Of the first part, since the fault. */
  readonly fromMs: number;
  readonly stepMs: number;
  readonly slowestMs: readonly (number | null)[];
}

/** The effect of one fault in one run. */
export interface Strike extends Cost {
  readonly kind: FaultKind;
  readonly newLeaderMs: number | null;
  /** Messages that a replica had acknowledged and lacks at the end; null: not all were compared. */
  readonly lost: number | null;
}

export interface Problem {
  readonly verdict: Exclude<Verdict, 'held'>;
  readonly text: string;
}

/** Something that is measured again and again. */
export interface Measurement {
  readonly name: string;
  readonly on: DriverName;
  readonly figures: readonly FigureSpec[];
  /** The first run in a process is slower, so an untimed one precedes repeated runs. */
  readonly needsWarmUp?: boolean;
  /** @param run  counts from 1; the seed of what is drawn */
  take(run: number, signal: AbortSignal): Promise<Sample>;
}

/** The work of the measurements that come with lockstep. */
export interface Work {
  readonly replicas: number;
  /** Bytes of payload. */
  readonly size: number;
  readonly messages: number;
  /** Messages a second where the load is constant. */
  readonly rate: number;
  /** Sequences of the gap. */
  readonly gap: number;
  readonly skip: readonly SkipEncoding[];
}

/** A kind of fault over all runs; how long it stopped the cluster is among the figures. */
export interface FaultReport {
  readonly name: string;
  readonly on: DriverName;
  readonly kind: FaultKind;
  /** Of all runs; null: not all messages were compared. */
  readonly lost: number | null;
  /** Milliseconds from the moment at which a message came to exist. */
  readonly latencies: Readonly<Record<Phase, LatencySummary>>;
  /** Of the run in the middle, by how long the cluster stood still. */
  readonly timeline: Timeline;
}

/** The same figure on threads and on servers. */
export interface Ratio {
  readonly name: string;
  readonly unit: Unit;
  readonly threads: number;
  readonly nats: number;
  /** How many times better threads were, by the medians. */
  readonly ratio: number;
}

export interface NotMeasured {
  readonly name: string;
  readonly on: DriverName;
  readonly reason: string;
}

/** What can be measured here, and what cannot. */
export interface Measurable {
  readonly measurements: readonly Measurement[];
  readonly notMeasured: readonly NotMeasured[];
}

export type Change = 'slower' | 'faster' | 'unclear' | 'none';

export interface ComparedFigure extends Pick<Figure, 'name' | 'on' | 'unit'> {
  readonly before: number;
  readonly now: number;
  /** How many times better it is now, by the medians. */
  readonly ratio: number;
  /** `none`: no difference beyond the noise. `unclear`: much worse, but the runs overlap. */
  readonly change: Change;
}

export interface Comparison {
  /** `unclear`: the machine was not as fast as then, or a figure is unclear. */
  readonly verdict: 'slower' | 'notSlower' | 'unclear';
  /** How many times faster the machine did a fixed piece of work. */
  readonly machineRatio: number;
  readonly figures: readonly ComparedFigure[];
}

/** The content of `bench.json`, and of the output with `--json`. */
export interface BenchResult {
  readonly schema: 1;
  readonly verdict: Verdict;
  readonly version: string;
  readonly drivers: readonly DriverName[];
  /** Null: the scenario says it all. */
  readonly work: Work | null;
  readonly scenario: string | null;
  readonly machine: Machine;
  readonly figures: readonly Figure[];
  readonly faults: readonly FaultReport[];
  readonly notMeasured: readonly NotMeasured[];
  /** Empty without --beside. */
  readonly ratios: readonly Ratio[];
  /** Null without --compare. */
  readonly comparison: Comparison | null;
  readonly problems: readonly (Problem & {
    readonly measurement: string;
    readonly on: DriverName;
  })[];
}

export interface Machine {
  readonly node: string;
  readonly cores: number;
  /** Microseconds of a fixed piece of work, before each run: what the machine was able to do. */
  readonly speed: readonly number[];
}

/** Runs measurements again and again, and reports each once its last run is over. */
import { Bench } from 'tinybench';
import type { DriverName } from '../scenario/types.js';
import { summarize } from './statistics.js';
import { reportOf } from './through-faults.js';
import type { FaultReport, Figure, Measurement, Problem, Sample } from './types.js';

export interface BenchOptions {
  /** How often each measurement runs. */
  readonly runs: number;
  readonly signal: AbortSignal;
  /** Before each run. */
  readonly onRun?: (measurement: Measurement, run: number) => Promise<void>;
  /** The first figure of each run, where different measurements take turns and so end late. */
  readonly onInterim?: (figure: Figure, run: number) => void;
  readonly onMeasured?: (measured: Measured) => void;
  readonly onProblem?: (measurement: Measurement, problem: Problem) => void;
}

/** The results of all runs of a measurement. */
export interface Measured {
  readonly name: string;
  readonly on: DriverName;
  readonly figures: readonly Figure[];
  /** Null: there was no fault in it. */
  readonly fault: FaultReport | null;
  readonly problems: readonly Problem[];
}

/**
 * Groups run one after the other; measurements of one group take turns, so that what disturbs the
 * machine for a while strikes a run of each and not every run of one. A signal ends it early: what
 * was measured by then is reported.
 */
export async function measureGroups(
  groups: readonly (readonly Measurement[])[],
  options: BenchOptions,
): Promise<Measured[]> {
  const all: Measured[] = [];
  for (const group of groups) {
    const samples = await takeSamples(group, options);
    for (const measurement of group) {
      const taken = samples.get(measurement) ?? [];
      if (taken.length === 0) continue;
      const concluded = measuredOf(measurement, taken);
      all.push(concluded);
      options.onMeasured?.(concluded);
    }
  }
  return all;
}

/** One iteration of tinybench is one round, in which each measurement of the group runs once. */
async function takeSamples(
  group: readonly Measurement[],
  { runs, signal, onRun, onInterim, onProblem }: BenchOptions,
): Promise<ReadonlyMap<Measurement, readonly Sample[]>> {
  const samples = new Map(group.map((measurement) => [measurement, [] as Sample[]]));
  const isMixed = new Set(group.map(({ name }) => name)).size > 1;
  /** 0 during the warm-up. */
  let run = 0;
  const take = async (measurement: Measurement): Promise<void> => {
    if (run > 0) await onRun?.(measurement, run);
    const sample = await measurement.take(Math.max(1, run), signal);
    // A run that a signal ended shows nothing about the cluster. A warm-up counts only if it fails.
    if (sample.problem === null ? run === 0 : signal.aborted) return;
    samples.get(measurement)!.push(sample);
    if (sample.problem !== null) onProblem?.(measurement, sample.problem);
    const [figure] = isMixed ? figuresOf(measurement, [sample]) : [];
    if (figure !== undefined) onInterim?.(figure, run);
  };
  const playRound = async (): Promise<void> => {
    // Every second round goes through the group backwards.
    for (const measurement of run % 2 === 1 ? group : group.toReversed()) {
      if (!signal.aborted && (run > 0 || measurement.needsWarmUp === true)) await take(measurement);
    }
  };
  const warmUp = { warmup: runs > 1, warmupIterations: 1, warmupTime: 0 };
  const bench = new Bench({ ...warmUp, iterations: runs, time: 0, throws: true });
  bench.add('round', playRound, {
    async: true,
    beforeEach: (mode) => {
      if (mode === 'run') run++;
    },
  });
  await bench.run();
  return samples;
}

function measuredOf(measurement: Measurement, taken: readonly Sample[]): Measured {
  const { name, on } = measurement;
  const strikes = taken.flatMap(({ strike }) => strike ?? []);
  return {
    name,
    on,
    figures: figuresOf(measurement, taken),
    fault: reportOf({ name, on }, strikes),
    problems: taken.flatMap(({ problem }) => problem ?? []),
  };
}

function figuresOf({ on, figures }: Measurement, taken: readonly Sample[]): Figure[] {
  return figures.flatMap((spec, at) => {
    const samples = taken.map(({ values }) => values?.[at] ?? null).filter((each) => each !== null);
    if (samples.length === 0) return [];
    const { median, ...spread } = summarize(samples);
    return { ...spec, on, median, ...(samples.length > 1 && spread), samples };
  });
}

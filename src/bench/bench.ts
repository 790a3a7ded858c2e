/** Runs measurements again and again, and reports each once its last run is over. */
import type { DriverName } from '../scenario/types.js';
import { median } from './statistics.js';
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
export async function measured(
  groups: readonly (readonly Measurement[])[],
  options: BenchOptions,
): Promise<Measured[]> {
  const all: Measured[] = [];
  for (const group of groups) {
    const samples = await samplesOf(group, options);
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

async function samplesOf(
  group: readonly Measurement[],
  { runs, signal, onRun, onInterim, onProblem }: BenchOptions,
): Promise<ReadonlyMap<Measurement, readonly Sample[]>> {
  const samples = new Map<Measurement, readonly Sample[]>();
  const isMixed = new Set(group.map(({ name }) => name)).size > 1;
  for (let run = 1; run <= runs; run++) {
    // Every second run goes through the group backwards.
    for (const measurement of run % 2 === 1 ? group : group.toReversed()) {
      if (signal.aborted) return samples;
      await onRun?.(measurement, run);
      const sample = await measurement.take(run, signal);
      // A run that a signal ended shows nothing about the cluster.
      if (signal.aborted && sample.problem !== null) return samples;
      samples.set(measurement, [...(samples.get(measurement) ?? []), sample]);
      if (sample.problem !== null) onProblem?.(measurement, sample.problem);
      const [figure] = isMixed ? figuresOf(measurement, [sample]) : [];
      if (figure !== undefined) onInterim?.(figure, run);
    }
  }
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
    return samples.length === 0 ? [] : [{ ...spec, on, median: median(samples), samples }];
  });
}

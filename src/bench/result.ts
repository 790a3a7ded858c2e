/** The result of a whole benchmark, as data. */
import { availableParallelism } from 'node:os';
import type { Measured } from './bench.js';
import { compareResults, type Earlier } from './compare.js';
import { ratiosOf } from './statistics.js';
import type { BenchResult, Problem } from './types.js';

/** The worst first. */
const VERDICTS: readonly Problem['verdict'][] = [
  'harness',
  'violated',
  'stalled',
  'uncovered',
  'inconclusive',
];

export interface Ended extends Pick<
  BenchResult,
  'version' | 'drivers' | 'work' | 'scenario' | 'notMeasured'
> {
  readonly all: readonly Measured[];
  /** Microseconds of a fixed piece of work, before each run. */
  readonly speed: readonly number[];
  /** By a signal. */
  readonly isCutShort: boolean;
  /** Null: there is nothing to compare with. */
  readonly earlier: Earlier | null;
}

export function resultOf({ all, speed, isCutShort, earlier, ...about }: Ended): BenchResult {
  const figures = all.flatMap((each) => each.figures);
  const problems = all.flatMap(({ name, on, problems: met }) =>
    met.map((problem) => ({ measurement: name, on, ...problem })),
  );
  const found = problems.map(({ verdict }) => verdict);
  const worst = VERDICTS.find((each) => found.includes(each)) ?? 'held';
  const machine = { node: process.version, cores: availableParallelism(), speed };
  const isComparable = earlier !== null && figures.length > 0 && !isCutShort;
  return {
    schema: 1,
    verdict: worst === 'held' && isCutShort ? 'inconclusive' : worst,
    ...about,
    machine,
    figures,
    problems,
    faults: all.flatMap(({ fault }) => fault ?? []),
    ratios: ratiosOf(figures),
    comparison: isComparable ? compareResults(earlier, { figures, machine }) : null,
  };
}

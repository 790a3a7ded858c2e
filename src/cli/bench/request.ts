/** Checks all flags of `lockstep bench` before anything starts. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { minOf } from '../../base/collections.js';
import { LockstepError, usageError } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { parseCount } from '../../base/units.js';
import { runsNeeded, type Earlier } from '../../bench/compare.js';
import { checkSame, readEarlier } from '../../bench/baseline.js';
import type { Measurement } from '../../bench/types.js';
import { counted, listed } from '../../base/text.js';
import { BENCH_FILE } from '../../io/layout.js';
import { readInput } from '../../io/input-file.js';
import { shownPath } from '../../io/source.js';
import { measuringOf, type Measuring, type WorkFlags } from './work.js';

export interface BenchFlags extends WorkFlags {
  readonly only?: string;
  readonly runs?: string;
  readonly compare?: string;
  readonly json?: boolean;
  readonly outDir?: string;
}

export interface BenchRequest extends Measuring {
  /** The result to compare with; null: there is none. */
  readonly earlier: Earlier | null;
  /** Remarks on the comparison, for the start. */
  readonly notes: readonly string[];
}

/** The most runs that a comparison chooses by itself. */
const RUNS_MOST = 10;

/** Errors: usage, for the first wrong flag. */
export function benchRequest(
  scenario: string | undefined,
  flags: BenchFlags,
  hasher: Hasher,
): BenchRequest {
  const { runs, compare } = flags;
  const measuring = select(measuringOf(scenario, flags, hasher), flags.only);
  const asked = runs === undefined ? null : parseCount('--runs', runs, { min: 1, max: 50 });
  if (compare === undefined) {
    return { ...measuring, runs: asked ?? measuring.runs, earlier: null, notes: [] };
  }
  const inside = join(compare, BENCH_FILE);
  if (existsSync(inside))
    throw usageError('--compare', compare, `a file; write ${shownPath(inside)}`);
  const earlier = readEarlier(compare, readInput);
  checkSame(compare, earlier, { work: measuring.work, scenario: scenario ?? null });
  const measurements = measuring.groups.flat();
  const needed = runsFor(earlier, measurements, compare);
  if (asked !== null && asked < needed) {
    throw usageError('--runs', runs, `at least ${needed}, which a comparison with that file needs`);
  }
  // The measurements take turns, so a disturbance of the machine affects only a few runs of each.
  const groups = [measurements];
  const lacking = measurements.filter((each) => figuresIn(earlier, each).length === 0);
  const notes: string[] = [];
  if (lacking.length > 0) {
    notes.push(
      `not compared, because that file lacks it: ${listed(lacking.map(({ figures }) => `"${figures[0]!.name}"`))}`,
    );
  }
  if (asked === null && needed > measuring.runs) {
    notes.push(`a verdict takes ${needed} runs; the more runs that file has, the fewer it takes`);
  }
  return { ...measuring, groups, earlier, notes, runs: asked ?? Math.max(needed, measuring.runs) };
}

/** Keeps the measurement that `--only` names, on every driver. Errors: usage. */
function select(measuring: Measuring, only: string | undefined): Measuring {
  if (only === undefined) return measuring;
  const all = measuring.groups.flat();
  const group = all.filter(({ name }) => name.toLowerCase() === only.toLowerCase());
  if (group.length === 0) {
    const names = [...new Set(all.map(({ name }) => name))];
    throw usageError('--only', only, `one of ${names.join(', ')}`);
  }
  const notMeasured = measuring.notMeasured.filter(({ name }) => name.startsWith(group[0]!.name));
  return { ...measuring, groups: [group], notMeasured };
}

/** The earlier figures that this measurement is compared with. */
function figuresIn(earlier: Earlier, { on, figures }: Measurement): Earlier['figures'] {
  const names = figures.filter(({ isDetail }) => isDetail !== true).map(({ name }) => name);
  return earlier.figures.filter((each) => each.on === on && names.includes(each.name));
}

/** Errors: usage, if no number of runs could show a difference. */
function runsFor(earlier: Earlier, measurements: readonly Measurement[], path: string): number {
  const before = measurements.flatMap((each) => figuresIn(earlier, each));
  const place = `--compare: ${shownPath(path)}`;
  if (before.length === 0) {
    throw new LockstepError('usage', `${place}: it has none of the figures that are measured here`);
  }
  const fewest = minOf(before.map(({ samples }) => samples.length));
  const needed = runsNeeded(fewest, before.length, RUNS_MOST);
  if (needed !== null) return needed;
  const text = `${counted(fewest, 'run')} of a measurement cannot show a difference`;
  throw new LockstepError('usage', `${place}: ${text}; measure it again with --runs 5`);
}

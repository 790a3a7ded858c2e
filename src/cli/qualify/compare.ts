/** `lockstep nats compare`: runs the recipes on two versions of nats-server. */
import { jsonLine } from '../../base/text.js';
import { parseCount } from '../../base/units.js';
import { listing } from '../../io/input-file.js';
import { versionOf, binaryOf } from '../../nats/servers/binary.js';
import { CellRunner } from '../../qualify/cells.js';
import { compare, rowsOf, type ComparedScenario } from '../../qualify/compare.js';
import { comparisonJunit, comparisonOf, renderComparison } from '../../qualify/report/compare.js';
import { comparisonPage } from '../../qualify/report/pages.js';
import { EXIT } from '../../run/types.js';
import type { SummaryFlags } from '../output-flags.js';
import { recipeNames } from '../packaged.js';
import { Signals } from '../signals.js';
import { clustersOf, type ClusterFlags } from './clusters.js';
import { EvidenceFiles } from './files.js';
import { Progress } from './progress.js';
import { seededScenario } from './scenario.js';
import { serverSetupOf } from './servers.js';

export interface CompareFlags extends SummaryFlags, ClusterFlags {
  readonly runs: string;
  readonly maxRuns?: string;
  readonly seed: string;
  readonly config?: string;
}

const RUNS_MAX = 1_000;
const MAX_RUNS_DEFAULT = 20;
/** For the keys that a user's scenario leaves out. */
const DEFAULTS = { faults: 'generated', fillBlocks: 3 };

const CODES = { 'no worse': EXIT.held, worse: EXIT.violated, inconclusive: EXIT.inconclusive };

export async function natsCompare(
  [old, next]: readonly [string, string],
  words: readonly string[],
  flags: CompareFlags,
): Promise<number> {
  const runs = parseCount('--runs', flags.runs, { min: 1, max: RUNS_MAX });
  // A seed that looks worse needs room to be repeated.
  const { maxRuns: most = Math.min(RUNS_MAX, Math.max(2 * runs, MAX_RUNS_DEFAULT)) } = flags;
  const maxRuns = parseCount('--max-runs', most, { min: runs, max: RUNS_MAX });
  const seed = parseCount('--seed', flags.seed, { min: 0, max: 1e15 });
  const runner = new CellRunner(clustersOf(flags));
  const binaries = {
    natsServer: await binaryOf('old', old),
    upgradeTo: await binaryOf('new', next),
  };
  const versions = {
    old: await versionOf(binaries.natsServer),
    new: await versionOf(binaries.upgradeTo),
  };
  const reads: string[] = [];
  const scenarios = scenariosOf(words, reads);
  const setup = await serverSetupOf({ ...flags, ...binaries }, reads);
  using files = await EvidenceFiles.open(flags, 'compare', reads);
  using signals = new Signals();
  const rows = rowsOf(scenarios, { ...setup, upgradeTo: binaries.upgradeTo });
  using progress = new Progress(flags, () => [`${runner.ended} of ${runner.planned} runs`]);
  await compare(rows, {
    seeds: Array.from({ length: runs }, (_, at) => seed + at),
    maxRuns,
    runner,
    signal: signals.asked,
    onFailure(row, run, own) {
      const side = own.binary === setup.binary ? 'old' : 'new';
      return files.keep(row.way === undefined ? `${row.name} ${side}` : row.name, run, own).report;
    },
  });
  progress[Symbol.dispose]();
  const about = {
    config: setup.sealed?.changes ?? null,
    runs,
    maxRuns,
    seed,
    elapsedMs: progress.elapsedMs,
  };
  const comparison = comparisonOf(rows, { ...versions, ...about });
  const report = files.finish(
    comparison,
    () => comparisonJunit(comparison),
    comparisonPage(comparison),
  );
  const text = renderComparison(comparison, report, flags.quiet === true);
  process.stdout.write(flags.json === true ? jsonLine(comparison) : text);
  return CODES[comparison.result];
}

/**
 * Without words: the recipes, apart from those that go beyond what servers promise, and a race that
 * every version loses by random amounts.
 */
function scenariosOf(words: readonly string[], reads: string[]): ComparedScenario[] {
  const recipes = recipeNames();
  const scenarios = [...new Set(words.length === 0 ? recipes : words)].map((name) => ({
    name,
    planOf: seededScenario(
      name,
      { readFile: listing(reads), canUpgrade: true },
      recipes.includes(name) ? {} : DEFAULTS,
    ),
    runsBoth: words.length > 0,
    isUpgraded: !recipes.includes(name),
  }));
  const isApart = ({ planOf }: ComparedScenario): boolean =>
    planOf(1).faults.some(({ action }) => action.kind === 'truncate' || 'systemDelayMs' in action);
  return words.length === 0 ? scenarios.filter((scenario) => !isApart(scenario)) : scenarios;
}

/**
 * Runs the recipes on the given nats-servers and stores the rates for docs/server-bugs.md:
 * `npm run server-bugs -- SERVER...`. Results of other versions and recipes stay.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { Command } from 'commander';
import { jsonFile } from '../../../src/base/text.js';
import { parseCount } from '../../../src/base/units.js';
import { recipeNames } from '../../../src/cli/packaged.js';
import { clustersOf } from '../../../src/cli/qualify/clusters.js';
import { seededScenario } from '../../../src/cli/qualify/scenario.js';
import { Signals } from '../../../src/cli/signals.js';
import { readInput } from '../../../src/io/input-file.js';
import { binaryOf, versionOf } from '../../../src/nats/servers/binary.js';
import { CellRunner, emptyCell } from '../../../src/qualify/cells.js';
import { cellSummary, cellText } from '../../../src/qualify/report/compare.js';
import { readResults, RESULTS_FILE } from './results.js';

interface Flags {
  readonly runs: string;
  readonly clusters?: string;
  readonly only?: string;
}

async function measure(servers: readonly string[], flags: Flags): Promise<void> {
  const binaries = await Promise.all(servers.map((server) => binaryOf('server', server)));
  const rows = (flags.only?.split(',') ?? recipeNames()).flatMap((name) => {
    const planOf = seededScenario(name, { readFile: readInput, canUpgrade: true });
    if (planOf(1).faults.some(({ action }) => action.kind === 'upgrade')) return [];
    return binaries.map((binary) => ({ name, planOf, runs: emptyCell({ binary }) }));
  });
  using signals = new Signals();
  const runner = new CellRunner(clustersOf(flags));
  const length = parseCount('--runs', flags.runs, { min: 1 });
  const seeds = Array.from({ length }, (_, at) => at + 1);
  await Promise.all(
    rows.map(({ planOf, runs }) =>
      runner.add(
        seeds.map((seed) => ({ cell: runs, planOf, seed, onFailure: () => null })),
        signals.asked,
      ),
    ),
  );
  const results = existsSync(RESULTS_FILE) ? readResults() : {};
  for (const { name, runs } of rows) {
    const version = await versionOf(runs.setup.binary);
    const { report: _report, outcomes: _outcomes, ...cell } = cellSummary(runs);
    (results[name] ??= {})[version] = cell;
    process.stdout.write(`${name} on ${version}: ${cellText(cell)}\n`);
  }
  writeFileSync(RESULTS_FILE, jsonFile(results));
}

await new Command('server-bugs')
  .argument('<servers...>', 'paths of nats-servers, or installed versions')
  .option('--runs <n>', 'runs of each recipe on each server', '5')
  .option('--clusters <n>', 'clusters at a time; default: as in nats compare')
  .option('--only <recipes>', 'these recipes, separated by commas')
  .action(measure)
  .parseAsync();

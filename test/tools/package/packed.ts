/**
 * Tries the package as a new user would: `npm run packed [-- --tarball FILE --mutants N]`.
 *
 * 1. publint and are-the-types-wrong check the tarball.
 * 2. The manual's first tests compile under both module resolutions, and pass.
 * 3. Each mutant of nats-server pull request 8152 is planted in the installed build. The tests must
 *    fail, and the commands that they print must repeat the failure.
 */
import { cpSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseCount } from '../../../src/base/units.js';
import { applyEdit } from '../mutants/build.js';
import { PULL_8152_MUTANTS } from '../mutants/pull-8152.js';
import type { SwarmMutant } from '../mutants/types.js';
import { parseFlags, runProgram } from '../../support/program.js';
import { withVersion } from './manifest.js';
import { UserProject, type Outcome } from './user-project.js';

/** The example that each mutant must fail. */
const SWEEP = 'refused-skips.test.ts';
/** The manual shows these files verbatim (test/support/docs/tables.ts). */
const EXAMPLES = ['mid-skip.test.ts', SWEEP];
const LINTERS = [
  ['publint@0.3', 'run', '--strict'],
  ['@arethetypeswrong/cli@0.18', '--profile', 'esm-only'],
];
const RESOLUTIONS = [
  ['--module', 'nodenext', '--moduleResolution', 'nodenext'],
  ['--module', 'esnext', '--moduleResolution', 'bundler'],
];
const VITEST = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run'];

function main(): number {
  const flags = parseFlags({ tarball: { type: 'string' }, mutants: { type: 'string' } });
  const all = PULL_8152_MUTANTS.length;
  const count = parseCount('--mutants', flags.mutants ?? all, { min: 1, max: all });
  using project = new UserProject();
  const tarball = flags.tarball === undefined ? project.pack() : resolve(flags.tarball);
  project.install([withVersion('vitest'), tarball]);
  for (const linter of LINTERS) project.run(['npx', '--yes', ...linter, tarball]);
  for (const name of EXAMPLES) cpSync(join('examples', name), join(project.dir, name));
  for (const resolution of RESOLUTIONS) {
    project.checkTypes(['--exactOptionalPropertyTypes', ...resolution, ...EXAMPLES]);
  }
  project.run(VITEST);
  console.log(`as packed: ${EXAMPLES.length} test files of the manual pass`);
  const planted = PULL_8152_MUTANTS.slice(0, count);
  const killed = planted.filter((mutant) => isKilled(project, mutant)).length;
  console.log(`${killed} of ${count} killed`);
  return killed === count ? 0 : 1;
}

/** Plants the mutant, runs the sweep, and restores the installed build. */
function isKilled(project: UserProject, { id, title, edits }: SwarmMutant): boolean {
  const dist = join(project.dir, 'node_modules/lockstep/dist');
  const backup = join(project.dir, 'backup');
  cpSync(dist, backup, { recursive: true });
  for (const edit of edits) applyEdit(dist, edit);
  const sweep = project.attempt([...VITEST, SWEEP]);
  const problem = problemOf(project, sweep);
  cpSync(backup, dist, { recursive: true });
  if (problem === null) console.log(`killed   ${id}: ${title}\n         ${findingOf(sweep)}`);
  else console.log(`${id}: ${title}: ${problem}\n${sweep.output}`);
  return problem === null;
}

/** Null if the sweep failed and both commands that it printed fail too. */
function problemOf(project: UserProject, sweep: Outcome): string | null {
  if (sweep.isOk) return 'survived';
  const rerun = /^LOCKSTEP_SEED=.*npx vitest run .*$/m.exec(sweep.output)?.[0];
  const replay = /^replay: (npx lockstep .*)$/m.exec(sweep.output)?.[1];
  if (rerun === undefined || replay === undefined) return 'a command to repeat it is missing';
  const again = project.attempt(['sh', '-c', rerun]);
  if (again.isOk || findingOf(again) !== findingOf(sweep)) {
    return `${rerun} gave another result:\n${again.output}`;
  }
  return project.attempt(['sh', '-c', replay]).isOk ? `${replay} held` : null;
}

/** The line with the failed seed and its reason. */
function findingOf({ output }: Outcome): string {
  return /^seed \d+: .*$/m.exec(output)?.[0] ?? '';
}

await runProgram('packed', main);

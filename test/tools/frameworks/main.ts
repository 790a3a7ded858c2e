/**
 * Runs the fault search on frameworks, and exits with 1 if an answer is not the expected one.
 *
 *     npm run frameworks -- [--only NAME,…] [--runs 3] [--folder DIR] [--write]
 *
 * `--folder` keeps the installations, and adds each run to `runs/NAME.jsonl` as it ends. The exit
 * code and the page count all runs in that folder, so `--runs 0 --write` only writes the page.
 */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ruleError, usageError } from '../../../src/base/errors.js';
import { duration } from '../../../src/base/text.js';
import { parseCount } from '../../../src/base/units.js';
import { ARTIFACTS_DIR } from '../../../src/io/layout.js';
import { defaultBinary } from '../../../src/nats/servers/binary.js';
import { parseFlags, runProgram } from '../../support/program.js';
import { pageOf } from './page.js';
import { stopPostgres } from './postgres.js';
import { isExpected, search, type Run } from './search.js';
import { SET_UPS, type SetUp } from './set-ups.js';
import { prepare } from './toolchains.js';

const PAGE = 'results/frameworks.md';

async function main(): Promise<number> {
  const flags = parseFlags({
    only: { type: 'string' },
    runs: { type: 'string', default: '3' },
    folder: { type: 'string' },
    write: { type: 'boolean', default: false },
  });
  const setUps = flags.only?.split(',').map(setUpNamed) ?? SET_UPS;
  const runs = parseCount('--runs', flags.runs, { min: 0, max: 100 });
  if (runs > 0) await defaultBinary();
  const folder = resolve(flags.folder ?? mkdtempSync(join(tmpdir(), 'lockstep-frameworks-')));
  try {
    if (runs > 0) await measure(setUps, runs, folder);
    const results = SET_UPS.map((setUp) => ({ setUp, runs: storedRuns(folder, setUp) }));
    if (results.every(({ runs }) => runs.length === 0))
      throw ruleError('--runs', 'no run is stored: write at least 1');
    if (flags.write) writeFileSync(PAGE, pageOf(results));
    const wrong = results
      .filter(({ setUp }) => setUps.includes(setUp))
      .filter(({ setUp, runs }) => runs.length === 0 || runs.some((run) => !isExpected(setUp, run)))
      .map(({ setUp }) => setUp.name);
    console.log(wrong.length === 0 ? 'all as expected' : `not as expected: ${wrong.join(', ')}`);
    return wrong.length === 0 ? 0 : 1;
  } finally {
    await stopPostgres();
    if (flags.folder === undefined) rmSync(folder, { recursive: true, force: true });
  }
}

async function measure(setUps: readonly SetUp[], runs: number, folder: string): Promise<void> {
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stop.abort());
  mkdirSync(join(folder, 'runs'), { recursive: true });
  for (const toolchain of new Set(setUps.map(({ toolchain }) => toolchain)))
    prepare(toolchain, join(folder, `frameworks-${toolchain}`));
  for (let round = 0; round < runs; round++) {
    for (const setUp of setUps) {
      const run = await search(setUp, {
        cwd: join(folder, `frameworks-${setUp.toolchain}`),
        outDir: join(ARTIFACTS_DIR, 'frameworks', setUp.name),
        signal: stop.signal,
      });
      appendFileSync(fileOf(folder, setUp), `${JSON.stringify(run)}\n`);
      const remark = isExpected(setUp, run) ? 'as expected' : 'which is not as expected';
      console.log(`${setUp.name} ${run.answer} after ${duration(run.elapsedMs)}, ${remark}`);
      console.log(run.text);
    }
  }
}

/** Errors: usage. */
function setUpNamed(name: string): SetUp {
  const setUp = SET_UPS.find((each) => each.name === name);
  if (setUp !== undefined) return setUp;
  throw usageError('--only', name, `a set-up: ${SET_UPS.map((each) => each.name).join(', ')}`);
}

function fileOf(folder: string, { name }: SetUp): string {
  return join(folder, 'runs', `${name}.jsonl`);
}

function storedRuns(folder: string, setUp: SetUp): Run[] {
  const file = fileOf(folder, setUp);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Run);
}

await runProgram('frameworks', main);

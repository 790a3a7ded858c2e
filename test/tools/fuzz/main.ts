/**
 * Gives broken scenario files to the command line: `npm run fuzz -- [COUNT [SEED]]`. Each file must
 * be refused with exit code 64 and one line, without other output, a stack trace or a hang.
 *
 * The command is imported again for each file, because starting a process would take most of the
 * time. Files that are still valid are left out.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { LockstepError, EXIT_USAGE } from '../../../src/base/errors.js';
import { parseCount } from '../../../src/base/units.js';
import { parseScenario } from '../../../src/scenario/parse.js';
import { runProgram } from '../../support/program.js';
import { brokenFiles } from './broken-files.js';

const COUNT_MAX = 1e9;
/** Of processor time, because CI runs this at a low priority. */
const HANG_MS = 10_000;
const COMMAND = new URL('../../../src/cli/main.js', import.meta.url).href;
const { stderr, stdout } = process;

async function main([count = '10000', first = '1', ...rest]: readonly string[]): Promise<number> {
  if (rest.length > 0) throw new LockstepError('usage', 'usage: fuzz [COUNT [SEED]]');
  const numRuns = parseCount('COUNT', count, { min: 1, max: COUNT_MAX });
  const seed = parseCount('SEED', first, { min: 0, max: COUNT_MAX });
  // Each import of the command adds listeners, and a timer that would end this process.
  stdout.setMaxListeners(0);
  stderr.setMaxListeners(0);
  Object.assign(process, { exit: () => undefined });

  const dir = mkdtempSync(join(tmpdir(), 'lockstep-fuzz-'));
  const path = join(dir, 'broken.yaml');
  let broken = 0;
  const property = fc.asyncProperty(brokenFiles(), async (text) => {
    if (isScenario(text)) return;
    writeFileSync(path, text);
    await expectRefusal(path, (broken += 1));
  });
  const { failed, counterexample, errorInstance } = await fc.check(property, { numRuns, seed });
  rmSync(dir, { recursive: true });
  if (failed) console.log(errorInstance, `\nwith this file:\n${counterexample?.[0] ?? ''}`);
  else console.log(`${broken} of ${numRuns} files were broken: each refused in one line, exit 64`);
  return failed ? 1 : 0;
}

/** @param nth  makes the URL unique, so that Node evaluates the command again */
async function expectRefusal(path: string, nth: number): Promise<void> {
  const printed = { out: '', err: '' };
  const [writeOut, writeErr] = [stdout.write, stderr.write];
  stdout.write = (chunk) => (printed.out += String(chunk)) !== '';
  stderr.write = (chunk) => (printed.err += String(chunk)) !== '';
  process.argv = [process.execPath, 'lockstep', 'run', path, '--on', 'sim'];
  process.exitCode = 0;
  const before = process.cpuUsage();
  try {
    await import(`${COMMAND}?${nth}`);
  } finally {
    stdout.write = writeOut;
    stderr.write = writeErr;
  }
  if (process.exitCode !== EXIT_USAGE) throw new Error(`exit code ${process.exitCode}`);
  if (printed.out !== '') throw new Error(`unexpected output: ${printed.out}`);
  if (!/^lockstep: [^\n]+\n$/.test(printed.err)) throw new Error(`not one line: ${printed.err}`);
  const { user, system } = process.cpuUsage(before);
  if ((user + system) / 1_000 > HANG_MS)
    throw new Error(`took more than ${HANG_MS} ms of processor time`);
}

/** Any error counts here. If it is the wrong kind of error, the command's exit code shows that. */
function isScenario(text: string): boolean {
  try {
    parseScenario(text, 'broken.yaml', (name) => readFileSync(name, 'utf8'));
    return true;
  } catch {
    return false;
  }
}

await runProgram('fuzz', main);

/**
 * Runs the commands whose figures are published, and stores their results. `npm run figures` then
 * writes them into the README and the manual. If a command fails, nothing is stored.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { jsonFile } from '../src/base/text.js';
import { ratioLines } from '../src/bench/text.js';
import type { BenchResult } from '../src/bench/types.js';
import { findServer } from '../src/nats/servers/binary.js';
import { BESIDE_COMMAND, PLAIN_COMMAND, RESULT_FILE, type Published } from './published.js';

function measure(command: string): BenchResult {
  console.log(`$ lockstep ${command}`);
  const words = ['dist/src/cli/main.js', ...command.split(' '), '--json'];
  const { status, stdout } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (status !== 0) process.exit(status ?? 1);
  return JSON.parse(stdout) as BenchResult;
}

function serverVersion(): string {
  const printed = execFileSync(findServer(process.env)!, ['--version'], { encoding: 'utf8' });
  return printed.trim().replace(/^.*: v/, '');
}

const [load = 0] = loadavg();
const beside = measure(BESIDE_COMMAND);
console.log(ratioLines(beside.ratios).join('\n'));
const published: Published = {
  processor: cpus()[0]?.model ?? 'unknown',
  load,
  server: serverVersion(),
  ...measure(PLAIN_COMMAND),
  besideCommand: BESIDE_COMMAND,
  beside,
};
writeFileSync(RESULT_FILE, jsonFile(published));

/** The examples of docs/library.md, run as a user runs them. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { UserFolder } from '../../support/user-folder.js';

const VITEST = resolve('node_modules/vitest/vitest.mjs');
const BENCH = [VITEST, 'bench', '--run', '--outputJson', 'bench.json'];

interface BenchReport {
  readonly files: { groups: { benchmarks: { name: string; sampleCount: number }[] }[] }[];
}

function node({ path }: UserFolder, words: readonly string[]): Promise<{ stdout: string }> {
  const { VITEST: _, VITEST_MODE: __, ...env } = process.env;
  return promisify(execFile)(process.execPath, words, { cwd: path, env });
}

function edit({ path }: UserFolder, file: string, from: string, to: string): void {
  const text = readFileSync(join(path, file), 'utf8');
  expect(text).toContain(from);
  writeFileSync(join(path, file), text.replace(from, to));
}

it('step-down.js prints the batches, and one is refused', async () => {
  using folder = new UserFolder();
  const { stdout } = await node(folder, ['step-down.js']);
  expect(stdout).toMatch(/^(r\d) 1001 11000 accepted\n\1 11001 21000 refused: transferring\n/);
  expect(stdout).toMatch(/ 26000 accepted\n$/);
});

it('step-down.js fails if its filter finds no batch', async () => {
  using folder = new UserFolder();
  edit(folder, 'step-down.js', "what === 'skips'", "what === 'skip'");
  await expect(node(folder, ['step-down.js'])).rejects.toThrow('-Infinity');
});

it('throughput.bench.ts measures each workload five times', async () => {
  using folder = new UserFolder();
  await node(folder, BENCH);
  const report = JSON.parse(readFileSync(join(folder.path, 'bench.json'), 'utf8')) as BenchReport;
  expect(report.files[0]?.groups[0]?.benchmarks).toMatchObject([
    { name: '100,000 messages', sampleCount: 5 },
    { name: 'the same with a step-down in mid-skip', sampleCount: 5 },
  ]);
});

it('throughput.bench.ts fails if a run does not pass', async () => {
  using folder = new UserFolder();
  const wrong = '{ origin, expect: { state: { first: 1, last: 1, messages: 1, deleted: 0 } } }';
  edit(folder, 'throughput.bench.ts', '{ origin }', wrong);
  await expect(node(folder, BENCH)).rejects.toThrow(/violated/);
});

/** What commands write: kept when they are killed, never mixed, and never worth more than a verdict. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import type { SweepSummary } from '../../../src/sweep/summary.js';
import { lockstep } from '../../support/cli.js';

const root = mkdtempSync(join(tmpdir(), 'lockstep-output-'));
afterAll(() => rmSync(root, { recursive: true }));

function folder(name: string): string {
  const dir = join(root, name);
  mkdirSync(dir);
  return dir;
}

function start(args: readonly string[]): ChildProcess {
  return spawn(process.execPath, ['dist/src/cli/main.js', ...args], { stdio: 'ignore' });
}

function kindsIn(file: string): string[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => (JSON.parse(line) as { kind: string }).kind);
}

/** A new leader takes longer than nothing may move. */
const STALLS = join(root, 'stalls.yaml');
writeFileSync(
  STALLS,
  `version: 1
name: stalls
election: timers
origin: { synthetic: { messages: 200, size: 32, rate: 2000 } }
faults: [{ kill: leader, at: 10ms }]
expect: { stallAtMost: 50ms }
`,
);
const SHORT = ['run', '--on', 'sim', '--origin', 'synthetic:messages=10'];

describe('command line: output folders', () => {
  it('in use: refused; killed: the events are kept, and the folder is free', async () => {
    const dir = folder('killed');
    const events = join(dir, 'events.ndjson');
    const long = start(['run', '--origin', 'synthetic:messages=1e6,rate=1000', '--out-dir', dir]);
    await vi.waitFor(() => expect(kindsIn(events)).toContain('progress'), 60_000);
    const second = await lockstep([...SHORT, '--out-dir', dir]);
    expect([second.code, second.stdout]).toEqual([64, '']);
    expect(second.stderr).toMatch(/^lockstep: --out-dir: .+killed: in use by process \d+; .+\n$/);

    const ended = once(long, 'exit');
    long.kill('SIGKILL');
    await ended;
    const left = kindsIn(events);
    expect([left[0], left[1], left.includes('summary')]).toEqual(['run', 'config', false]);

    expect((await lockstep([...SHORT, '--out-dir', dir])).code).toBe(0);
    expect(readdirSync(dir)).toEqual(
      expect.arrayContaining(['earlier-1', 'events.ndjson', 'summary.json']),
    );
    expect(kindsIn(join(dir, 'earlier-1', 'events.ndjson')).slice(0, left.length)).toEqual(left);
    const kinds = kindsIn(events);
    expect([kinds[0], kinds[1], kinds.at(-1)]).toEqual(['run', 'config', 'summary']);
  });

  it.runIf(existsSync('/dev/full'))(
    'a full disk: one line, the report and the exit code of the verdict',
    async () => {
      const dir = folder('full');
      symlinkSync('/dev/full', join(dir, 'summary.json'));
      const { code, stdout, stderr } = await lockstep([
        ...['run', STALLS, '--on', 'sim', '--out-dir', dir],
      ]);
      expect(code).toBe(3);
      expect(stdout).toMatch(/^stalled: /m);
      expect(stderr).toMatch(/^lockstep: --out-dir: .+full: cannot be written to .*ENOSPC.+\n$/);
    },
  );

  it('several drivers: a folder that one of them cannot write is refused before any plays', async () => {
    const dir = folder('several');
    writeFileSync(join(dir, 'threads'), 'a file');
    const { code, stdout, stderr } = await lockstep([
      ...['run', '--on', 'sim,threads', '--out-dir', dir],
    ]);
    expect([code, stdout]).toEqual([64, '']);
    expect(stderr).toMatch(/several\/threads: cannot be written to/);
    expect(readdirSync(dir)).toEqual(['threads']);
  });

  it.runIf(existsSync('/dev/full'))('a sweep: the same', async () => {
    const dir = folder('sweep');
    writeFileSync(join(dir, 'seed-9.ndjson'), 'of another sweep');
    const files = ['--out-dir', dir, '--junit', '/dev/full'];
    const { code, stdout, stderr } = await lockstep(['sweep', STALLS, '--seeds', '2', ...files]);
    expect(code).toBe(3);
    expect(stdout).toMatch(/^stalled: 1 seed, 1 failed/m);
    expect(stderr).toMatch(/^lockstep: --junit: \/dev\/full: cannot be written to \(ENOSPC.+\)$/m);
    expect(readdirSync(dir)).toEqual(
      expect.arrayContaining(['earlier-1', 'seed-1.ndjson', 'summary.json']),
    );
    expect(readdirSync(dir)).not.toContain('seed-9.ndjson');
    const kinds = kindsIn(join(dir, 'seed-1.ndjson'));
    expect([kinds[0], kinds[1], kinds.at(-1)]).toEqual(['run', 'config', 'summary']);
  });

  it('a killed sweep: its summary names the failed seeds', async () => {
    const dir = folder('killed-sweep');
    const long = start(['sweep', STALLS, '--seeds', '1e6', '--keep-going', '--out-dir', dir]);
    const summary = join(dir, 'summary.json');
    await vi.waitFor(() => JSON.parse(readFileSync(summary, 'utf8')) as unknown, 60_000);
    const ended = once(long, 'exit');
    long.kill('SIGKILL');
    await ended;
    const { verdict, failed } = JSON.parse(readFileSync(summary, 'utf8')) as SweepSummary;
    expect([verdict, failed.length > 0]).toEqual(['stalled', true]);
  });
});

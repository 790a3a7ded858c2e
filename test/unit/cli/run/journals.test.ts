/** What --dir, --resume and --sync refuse, each in one line and before anything starts. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { folder } from '../../../support/core/journals.js';
import { lockstepHere } from '../../../support/cli.js';

const SMALL = ['run', '--origin', 'synthetic:messages=10'];

async function refusal(...args: string[]): Promise<string> {
  const { code, stderr, stdout } = await lockstepHere(args);
  expect([code, stdout]).toEqual([64, '']);
  return stderr;
}

/** A folder with the run.json of an earlier run. */
function keptRun(change: object = {}): string {
  const dir = folder();
  const gaps: unknown[] = [];
  const origin = { kind: 'synthetic', messages: 10, size: 128, gaps };
  const run = { format: 1, replicas: 3, seed: 1, origin, command: 'lockstep run a.yaml' };
  writeFileSync(join(dir, 'run.json'), JSON.stringify({ ...run, ...change }));
  return dir;
}

describe('run --dir: refused', () => {
  it.each([
    [['--resume'], '--resume belongs to --dir'],
    [['--dir', '--resume'], '--dir: the folder is missing'],
    [['--dir', 'x', '--replace', 'r2'], '--replace requires --resume'],
    [['--sync', 'never'], '--sync belongs to --dir'],
    [['--dir', 'x', '--sync', 'often'], '--sync: "often" is not one of always, 50ms, never'],
    [['--dir', 'x', '--on', 'sim'], '--dir requires --on threads'],
    [['--dir', 'x', '--fault', 'originPurge=5,at=1ms'], '--dir: originPurge changes the origin'],
  ])('%j', async (flags, text) => {
    expect(await refusal(...SMALL, ...flags)).toContain(text);
  });

  it('a folder of an earlier run, without --resume', async () => {
    const dir = keptRun();
    const text = `--dir: ${dir} holds the journals of an earlier run; add --resume`;
    expect(await refusal(...SMALL, '--dir', dir)).toContain(text);
  });

  it('--resume in a folder without a run, and nothing is left there', async () => {
    const dir = join(folder(), 'new');
    expect(await refusal(...SMALL, '--dir', dir, '--resume')).toContain('holds no run');
    expect(existsSync(dir)).toBe(false);
  });

  it.each([
    ['another seed', { seed: 2 }, 'belongs to another run: lockstep run a.yaml'],
    ['a later format', { format: 2 }, 'a later lockstep wrote it (format 2; this one reads 1)'],
    ['no run', { origin: null }, 'does not describe a run of lockstep'],
  ])('--resume: %s, and the file stays as it is', async (_, change, text) => {
    const dir = keptRun(change);
    const before = readFileSync(join(dir, 'run.json'), 'utf8');
    expect(await refusal(...SMALL, '--dir', dir, '--resume')).toContain(text);
    expect(readFileSync(join(dir, 'run.json'), 'utf8')).toBe(before);
  });
});

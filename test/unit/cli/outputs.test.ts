/** Outputs of one command: each has a file or a folder of its own, or the command is refused. */
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { lockstepHere } from '../../support/cli.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-outputs-'));
afterAll(() => rmSync(dir, { recursive: true }));
const scenario = join(dir, 'a.yaml');
writeFileSync(scenario, 'version: 1\nname: a\norigin: { synthetic: { messages: 5 } }\n');
const out = join(dir, 'out');
const run = ['run', scenario, '--on', 'sim'];
const sweep = ['sweep', '--seeds', '1'];

describe('outputs of a command', () => {
  it.each([
    [[...run, '--junit', '-'], '--junit: -: the result goes to standard output; name a file'],
    [[...sweep, '--junit', '-'], '--junit: -: the result goes to standard output; name a file'],
    [[...run, '--out-dir', '-'], '--out-dir: -: the result goes to standard output'],
    [['run', scenario, '--dir', '-'], '--dir: -: the result goes to standard output'],
    [['bench', '--quick', '--out-dir', '-'], '--out-dir: -: the result goes to standard output'],
  ])('no file is called -: %j', async (words, line) => {
    const { code, stdout, stderr } = await lockstepHere(words);
    expect([code, stdout]).toEqual([64, '']);
    expect(stderr).toContain(`lockstep: ${line}`);
    expect(existsSync('-')).toBe(false);
  });

  it.each([
    [[...run, '--junit', ''], '--junit: no file is named'],
    [[...run, '--out-dir', ''], '--out-dir: no folder is named'],
    [['report', ''], 'report: no file is named'],
  ])('a name that an unset variable left empty: %j', async (words, line) => {
    const { code, stderr } = await lockstepHere(words);
    expect([code, stderr]).toEqual([64, `lockstep: ${line}\n`]);
  });

  it.each([
    [run, 'summary.json'],
    [run, 'Report.html'],
    [sweep, 'seed-1.ndjson'],
  ])('a JUnit report replaces no file of --out-dir: %j, %s', async (command, name) => {
    const junit = join(out, name);
    const { code, stderr } = await lockstepHere([...command, '--out-dir', out, '--junit', junit]);
    const why = 'has the name of a file of --out-dir; name another file';
    expect([code, stderr]).toEqual([64, `lockstep: --junit: ${junit} ${why}\n`]);
    expect(existsSync(out)).toBe(false);
  });

  it('nor by another way to the folder; another name is fine', async () => {
    symlinkSync(out, join(dir, 'link'));
    const flags = ['--out-dir', out, '--junit'];
    const taken = await lockstepHere([...run, ...flags, join(dir, 'link', 'events.ndjson')]);
    expect(taken.code).toBe(64);
    const { code } = await lockstepHere([...run, ...flags, join(out, 'junit.xml')]);
    expect(code).toBe(0);
    expect(readdirSync(out).sort()).toEqual([
      'events.ndjson',
      'junit.xml',
      'report.html',
      'summary.json',
    ]);
  });

  it('the folder of a JUnit report is created', async () => {
    const junit = join(dir, 'reports', 'today', 'junit.xml');
    const refused = await lockstepHere([...run, '--seed', 'x', '--junit', junit]);
    expect([refused.code, existsSync(join(dir, 'reports'))]).toEqual([64, false]);
    expect((await lockstepHere([...run, '--junit', junit])).code).toBe(0);
    expect(readFileSync(junit, 'utf8')).toContain('<testsuite');
  });

  it('a JUnit report is not the file of --resume', async () => {
    const file = join(dir, 'token');
    const words = ['verify', 'M', '--depth', 'full', '--resume', file, '--junit', file];
    const { code, stderr } = await lockstepHere(words);
    const why = 'is the file of --resume; name another file';
    expect([code, stderr]).toEqual([64, `lockstep: --junit: ${file} ${why}\n`]);
  });

  it('journals and events have folders of their own, and a refused run leaves none', async () => {
    const both = join(dir, 'both');
    const { code, stderr } = await lockstepHere([
      'run',
      scenario,
      '--dir',
      both,
      '--out-dir',
      both,
    ]);
    const why = 'another part of this command writes there; name another folder';
    expect([code, stderr]).toEqual([64, `lockstep: --out-dir: ${both}: ${why}\n`]);
    expect(readdirSync(both)).toEqual([]);
  });
});

/** `--resume` on journals that were damaged, exchanged or cut short, through the command. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { lockstepHere } from '../../support/cli.js';
import { changeAcknowledged, folder, pretendReboot } from '../../support/core/journals.js';

const MEMBERS = ['r1.1', 'r2.1', 'r3.1'];
const top = mkdtempSync(join(tmpdir(), 'lockstep-resume-'));
const scenario = join(top, 'patient.json');
/** Folders of two complete runs of the same scenario and seed. */
const always = join(top, 'always');
const never = join(top, 'never');

type Harm = (dir: string) => void;

beforeAll(async () => {
  const origin = { synthetic: { messages: 2_000 } };
  writeFileSync(
    scenario,
    JSON.stringify({ version: 1, name: 'resume', origin, expect: { stallAtMost: '2m' } }),
  );
  expect(await run(always)).toMatchObject({ code: 0 });
  expect(await run(never, '--sync', 'never')).toMatchObject({ code: 0 });
});
afterAll(() => rmSync(top, { recursive: true }));

function run(dir: string, ...flags: string[]): ReturnType<typeof lockstepHere> {
  return lockstepHere(['run', scenario, '--dir', dir, ...flags]);
}

function copyOf(source: string, ...harms: Harm[]): string {
  const dir = folder();
  cpSync(source, dir, { recursive: true });
  for (const harm of harms) harm(dir);
  return dir;
}

function remove(...names: string[]): Harm {
  return (dir) => names.forEach((name) => rmSync(join(dir, name), { recursive: true }));
}

function inJournals(members: readonly string[], change: (file: string) => void): Harm {
  return (dir) => members.forEach((member) => change(join(dir, member, '00000001.log')));
}

function putInR2(journal: string): Harm {
  return (dir) => cpSync(journal, join(dir, 'r2.1'), { recursive: true });
}

const cutAll = inJournals(MEMBERS, (file) => truncateSync(file, 100_000));
const zeroHeads = inJournals(MEMBERS, (file) =>
  writeFileSync(file, new Uint8Array(512), { flag: 'r+' }),
);
const flipInR2 = inJournals(['r2.1'], (file) => {
  const bytes = readFileSync(file);
  bytes[50_000]! ^= 1;
  writeFileSync(file, bytes);
});

/** The names and digests of the files of r2.1, which every harm here affects or leaves unread. */
function filesOfR2(dir: string): string[] {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.startsWith('r2.1/'))
    .map(
      (name) =>
        `${name} ${createHash('sha1')
          .update(readFileSync(join(dir, name)))
          .digest('hex')}`,
    );
}

describe('resume', () => {
  it.each<[string, Harm]>([
    ['all folders are gone', remove(...MEMBERS)],
    ['the files of one member are gone', remove('r2.1/00000001.log')],
    ['all journals have lost their end', cutAll],
    ['all journals begin with zeros', zeroHeads],
    ['a journal belongs to another run', putInR2(join(never, 'r2.1'))],
    ['a journal is of another member', putInR2(join(always, 'r1.1'))],
    ['acknowledged.json is gone', remove('acknowledged.json')],
    ['acknowledged.json is damaged', (dir) => changeAcknowledged(dir, { journals: 1 })],
  ])('%s: refused in one line, and the damaged files stay', async (_, harm) => {
    const dir = copyOf(always, pretendReboot, harm);
    const before = filesOfR2(dir);
    const { code, stderr } = await run(dir, '--resume');
    expect([code, stderr.trim().split('\n').length], stderr).toEqual([64, 1]);
    expect(filesOfR2(dir)).toEqual(before);
    expect(readdirSync(dir)).toContain('run.json');
  });

  it('journals without run.json are not taken for a new run', async () => {
    expect(await run(copyOf(always, remove('run.json')))).toMatchObject({ code: 64 });
  });

  it('replicas that acknowledged more than their journals reported: violated', async () => {
    const dir = copyOf(always, cutAll);
    changeAcknowledged(dir, { journals: {} });
    expect(await run(dir, '--resume')).toMatchObject({ code: 1 });
  });

  it.runIf(process.platform === 'linux')(
    'sync never: only a reboot excuses a lost end',
    async () => {
      const dir = copyOf(never, cutAll);
      expect(await run(dir, '--resume')).toMatchObject({ code: 64 });
      // A sync for a late vote may have covered messages, too.
      changeAcknowledged(dir, { journals: {} });
      pretendReboot(dir);
      expect(await run(dir, '--resume')).toMatchObject({ code: 0 });
    },
  );

  it('one damaged journal of three is replaced, also after a wrong slot was named', async () => {
    const dir = copyOf(always, flipInR2);
    const before = filesOfR2(dir);
    expect((await run(dir, '--resume')).stderr).toContain('--replace r2');
    for (const wrong of ['r9', 'r2,r3', 'r3']) {
      expect(await run(dir, '--resume', '--replace', wrong)).toMatchObject({ code: 64 });
    }
    expect(await run(dir, '--resume', '--replace', 'r2')).toMatchObject({ code: 0 });
    const saved: unknown = JSON.parse(readFileSync(join(dir, 'members.json'), 'utf8'));
    expect(saved).toMatchObject({ membership: { voters: ['r1.1', 'r3.1', 'r2.2'] } });
    expect(await run(dir, '--resume')).toMatchObject({ code: 0 });
    expect(filesOfR2(dir)).toEqual(before);
  });

  it('files that cannot grow: inconclusive, with the folder, and the run can be resumed', async () => {
    const dir = folder();
    const more = ['--origin', 'synthetic:messages=60000'];
    const command = [
      process.execPath,
      'dist/src/cli/main.js',
      'run',
      scenario,
      '--dir',
      dir,
      ...more,
    ];
    const limited = ['-c', 'ulimit -f 8000 && exec "$@"', 'sh', ...command];
    const { status, stdout } = spawnSync('sh', limited, { encoding: 'utf8', timeout: 120_000 });
    expect(status, stdout).toBe(2);
    expect(stdout.split('\n').filter((line) => line.includes(dir))).toHaveLength(1);
    expect(await run(dir, '--resume', ...more)).toMatchObject({ code: 0 });
  });
});

describe('resume: a folder from before acknowledged.json, killed after a member joined', () => {
  const resume = (...harms: Harm[]): ReturnType<typeof lockstepHere> => {
    const dir = copyOf('test/fixtures/journal-3', ...harms);
    return lockstepHere(['run', join(dir, 'scenario.yaml'), '--dir', dir, '--resume']);
  };

  it('continues where it was', async () => {
    const { code, stderr } = await resume();
    expect(code).toBe(0);
    // Only one journal has 212, so that member has to be elected.
    expect(stderr).toMatch(/\b212\b/);
  });

  it.each<[string, Harm]>([
    ['a folder is gone', remove('r2.1')],
    ['the files of one member are gone', remove('r2.1/00000001.log')],
    ['journals begin with zeros', zeroHeads],
  ])('%s: refused', async (_, harm) => {
    expect(await resume(harm)).toMatchObject({ code: 64 });
  });
});

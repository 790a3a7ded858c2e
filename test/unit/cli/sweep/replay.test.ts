/** Replay files on disk: written by shrinking, played by the built command line. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadHasher } from '../../../../src/base/hasher.js';
import { withReplays, writeReplay } from '../../../../src/sweep/replay/replay-files.js';
import { scenarioFile } from '../../../../src/sweep/replay/scenario-file.js';
import type { Scenario } from '../../../../src/scenario/schema.js';
import { OutputFolder } from '../../../../src/io/output-folder.js';
import type { SweepSummary } from '../../../../src/sweep/summary.js';
import { lockstepHere, PROGRAM } from '../../../support/cli.js';
import { noFile } from '../../../../src/sweep/seeds.js';

const hasher = await loadHasher();
const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** A message that no mirror can store, and a fault that has nothing to do with it. */
const STALLS: Scenario = {
  ...({ version: 1, name: 'too large', seed: 9, replicas: 3, election: 'timers' } as const),
  timeScale: 0.01,
  origin: { synthetic: { messages: 90, size: 800, rate: 100 } },
  faults: [{ dropConsumer: 'origin', at: '300ms' }],
  expect: { covered: [] },
  sim: {
    healAfter: '400ms',
    tuning: { preVote: true, checkQuorum: true, limits: { recordBytesMax: 100 } },
  },
};
const path = join(dir, 'replay-catch-up-9.yaml');

function folder(name = '.'): Promise<OutputFolder> {
  return OutputFolder.open(join(dir, name), { option: '--out-dir', onWarning: () => undefined });
}

function options(into: OutputFolder | null, limitMs: number): Parameters<typeof writeReplay>[1] {
  return { hasher, folder: into, readFile: noFile, shrink: { limitMs } };
}

describe('cli: replay', () => {
  it('shrinking a plan writes a file of it and gives the command', async () => {
    using into = await folder();
    const written = await writeReplay(STALLS, options(into, 60_000));
    expect(written).toMatchObject({
      command: `${PROGRAM} replay ${path}`,
      paths: [path, join(dir, 'replay-catch-up-9.ndjson')],
      shrunk: expect.stringMatching(
        /^shrunk from 1 faults and message faults to 0 after \d+ candidates$/,
      ) as string,
    });
    const text = readFileSync(path, 'utf8');
    expect(text).toMatch(
      /^# shrunk from 1 faults and message faults to 0 after \d+ candidates\nversion: 1\n/,
    );
    expect(parse(text)).toMatchObject({
      name: 'too large',
      seed: 9,
      replicas: 1,
      sim: { healAfter: '1ms', found: { verdict: 'stalled', property: 'catch-up' } },
    });
  });

  it('a limit that is over at once leaves the run as it was, and says so', async () => {
    expect(await writeReplay(STALLS, options(null, 0))).toMatchObject({
      command: null,
      paths: [],
      shrunk:
        'shrunk from 1 faults and message faults to 1 after 0 candidates, stopped early: time limit reached',
    });
  });

  it('a seed that does not fail here, or fails differently twice, keeps its command', async () => {
    const failed = ['violated', 'harness'].map((verdict, at) => {
      const property = at === 0 ? 'one consumer' : 'determinism';
      return { seed: 3 + at, verdict, property, text: '', replay: `lockstep sweep ${at}` };
    }) as SweepSummary['failed'];
    const asked = { beyondQuorum: false };
    const summary = { verdict: 'violated', failed, asked } as unknown as SweepSummary;
    const told: string[] = [];
    const request = { folder: null, limitMs: 1_000, scenario: null };
    expect(await withReplays(summary, request, (text) => told.push(text))).toEqual(summary);
    expect(told).toEqual([]);
  });

  it('plays the file: last lines, the verdict and its exit code', async () => {
    const { code, stdout } = await lockstepHere(['replay', path, '--lines', '3']);
    const lines = stdout.trimEnd().split('\n');
    expect(code).toBe(3);
    expect(lines.slice(0, 3)).toEqual([
      'replay of too large',
      'on sim, seed 9, 1 replica, skip entries',
      '',
    ]);
    expect(lines[3]).toMatch(/^… \d+ lines before these$/);
    expect(lines.slice(4, 7).every((line) => /^ *\d+\.\d{3} {2}\S/.test(line))).toBe(true);
    expect(lines.slice(7)).toEqual([
      '',
      expect.stringMatching(/^stalled: catch-up: not at /),
      `replay: ${PROGRAM} replay ${path}`,
    ]);
  });

  it('--json prints the summary alone, --until stops early, --out-dir keeps the events', async () => {
    const kept = join(dir, 'kept');
    const ended = await lockstepHere(['replay', path, '--json', '--until', '5', '--out-dir', kept]);
    expect(ended).toMatchObject({ code: 2, stderr: '' });
    const summary = JSON.parse(ended.stdout) as unknown;
    expect(summary).toMatchObject({ verdict: 'inconclusive', until: '5', events: 4 });
    const read = (name: string): string => readFileSync(join(kept, name), 'utf8');
    expect(JSON.parse(read('summary.json'))).toEqual(summary);
    const events = read('events.ndjson').trimEnd().split('\n');
    const kinds = events.map((line) => (JSON.parse(line) as { kind: string }).kind);
    expect([...kinds.slice(0, 2), kinds.length, kinds.at(-1)]).toEqual([
      ...['run', 'config', 2 + 4 + 1, 'summary'],
    ]);
    expect(read('transcript.txt')).toMatch(/^ +\d+\.\d{3} {2}r1 {2}leader, term 1 \(start\)\n/);
  });

  it('a file that expects another result: both results are printed', async () => {
    const other = join(dir, 'other.yaml');
    const found = { verdict: 'violated', property: 'one consumer', text: 'two' } as const;
    writeFileSync(other, scenarioFile({ ...STALLS, sim: { ...STALLS.sim, found } }, []));
    const { code, stdout } = await lockstepHere(['replay', other, '--lines', '0']);
    expect(code).toBe(3);
    expect(stdout).toMatch(
      /\nstalled: catch-up: .*\nthe file says violated: one consumer\nreplay: /,
    );
  });

  it('plays a replay file of the first release', async () => {
    const first = 'scenarios/found/credit-lost.json';
    const { code, stdout } = await lockstepHere(['replay', first, '--json']);
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ expected: 'held', asExpected: true });
  });

  it('run plays the file, too: healed on the simulator, as it is on threads', async () => {
    const healed = await lockstepHere(['run', path, '--on', 'sim', '--json']);
    expect(healed.code).toBe(3);
    expect(JSON.parse(healed.stdout)).toMatchObject({
      verdict: 'stalled',
      driver: 'sim',
      seed: 9,
      reasons: [
        { verdict: 'stalled', text: expect.stringMatching(/^catch-up: not at /) as string },
      ],
    });
    const elsewhere = await lockstepHere(['run', path, '--on', 'threads', '--json']);
    expect(JSON.parse(elsewhere.stdout)).toMatchObject({ verdict: 'held', driver: 'threads' });
  });

  it('names a verdict once', async () => {
    const scenario = join(dir, 'stall.yaml');
    const text = {
      version: 1,
      name: 'a stall',
      expect: { stallAtMost: '1ms' },
      origin: { synthetic: { messages: 50, rate: 1_000 } },
      faults: [{ stepDown: 'leader', to: 'none', at: '20ms' }],
    };
    writeFileSync(scenario, JSON.stringify(text));
    const { code, stdout } = await lockstepHere(['replay', scenario, '--quiet']);
    expect(code).toBe(3);
    expect(stdout).toMatch(/^stalled: no progress for /);
  });

  it('plays a scenario, too, as sweep --shrink writes one', async () => {
    const scenario = join(dir, 'a.yaml');
    const fault = { dropConsumer: true, at: '20ms', id: 'gone' };
    const text = {
      version: 1,
      name: 'a scenario',
      seed: 7,
      sim: { conditions: 'drawn' },
      origin: { synthetic: { messages: 50, rate: 1_000 } },
      faults: [fault],
    };
    writeFileSync(scenario, JSON.stringify(text));
    const whole = await lockstepHere(['replay', scenario, '--lines', '1']);
    expect(whole.stdout.split('\n').slice(0, 2)).toEqual([
      'replay of a scenario',
      'on sim, seed 7, 3 replicas, election both, skip entries',
    ]);
    expect(whole.stdout).toMatch(/\nheld\nreplay: /);
    const begun = await lockstepHere(['replay', scenario, '--until', 'gone', '--json']);
    expect(JSON.parse(begun.stdout)).toMatchObject({ expected: null, scripted: 1, until: 'gone' });
  });

  it.each([
    [['replay', 'nofile.json'], /^lockstep: replay: nofile\.json: no such file\n$/],
    [['replay', 'package.json'], /^lockstep: package\.json: "name" is not a known key/],
    [['replay', path, '--until', 'x'], /^lockstep: --until: "x" is not an event of this run: 1 to/],
    [['replay', 'docs/start.md'], /^lockstep: docs\/start\.md:\d+: not valid scenario YAML: /],
    [['merge', 'nofile.json'], /^lockstep: merge: nofile\.json: no such file\n$/],
    [
      ['verify', 'M', '--depth', 'full', '--resume', '.'],
      /^lockstep: --resume: \.: is a directory\n$/,
    ],
    [['replay', 'a\nb\u001b'], /^lockstep: replay: a\\u\{a\}b\\u\{1b\}: no such file\n$/],
    [['replay', path, '--lines', 'x'], /^lockstep: --lines: "x" is not a whole number/],
    [['replay'], /^lockstep: missing required argument 'file'/],
    [
      ['sweep', '--seeds', '1', '--shrink-limit', '5s'],
      /^lockstep: --shrink-limit belongs to --shrink\n$/,
    ],
    [
      ['sweep', '--seeds', '1', '--shrink', '--shrink-limit', '5'],
      /^lockstep: --shrink-limit: "5" is not a/,
    ],
  ])('refused: %j', async (args, says) => {
    const { code, stdout, stderr } = await lockstepHere(args);
    expect({ code, stdout }).toEqual({ code: 64, stdout: '' });
    expect(stderr).toMatch(says);
    expect(stderr.trimEnd()).not.toContain('\n');
  });
});

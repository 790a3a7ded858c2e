/** The built `lockstep sweep` and `lockstep merge` as a user meets them. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { replaySeed } from '../../../src/cli/sweep/request.js';
import { drawnJson } from '../../../src/sweep/describe-run.js';
import { drawnPlan } from '../../../src/sweep/seeds.js';
import { drawSwarm } from '../../../src/drivers/sim/swarm/swarm.js';
import type { SweepSummary } from '../../../src/sweep/summary.js';
import { lockstep, lockstepHere, PROGRAM } from '../../support/cli.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-sweep-'));
afterAll(() => rmSync(dir, { recursive: true }));

function scenarioFile(name: string, lines: readonly string[]): string {
  const file = join(dir, `${name}.yaml`);
  const load = 'origin: { synthetic: { messages: 200, size: 32, rate: 2000 } }';
  writeFileSync(file, ['version: 1', `name: ${name}`, load, ...lines, ''].join('\n'));
  return file;
}

const HELD = scenarioFile('held', ['faults: [{ stepDown: leader, at: 10ms }]']);
const UNCOVERED = scenarioFile('uncovered', [
  'faults: [{ kill: leader, when: { term: 99 }, within: 20ms }]',
  'expect: { covered: [kill] }',
]);
/** A new leader takes longer than nothing may move. */
const STALLED = scenarioFile('stalled', [
  'election: timers',
  'faults: [{ kill: leader, at: 10ms }]',
  'expect: { stallAtMost: 50ms }',
]);

const BAD: readonly (readonly [what: string, args: readonly string[], says: RegExp])[] = [
  ['no end, and no scenario', ['nofile.yaml'], /nofile\.yaml: no such file/],
  ['no end', [], /give --seeds, --time-limit or --until-plateau/],
  ['no seeds', ['--seeds', '0'], /--seeds: "0" is not a whole number from 1/],
  ['a last seed above 2^53-1', ['--seeds', '3', '--seed', '9007199254740990'], /--seed.*2\^53/],
  ['no unit', ['--time-limit', '5'], /--time-limit: "5" is not a duration/],
  ['no plateau', ['--until-plateau', '0'], /--until-plateau: "0"/],
  ['no cores', ['--seeds', '1', '--cores', '0'], /--cores: "0"/],
  ['no shard', ['--seeds', '9', '--shard', '3'], /--shard: "3" is not a shard such as 3\/16/],
  ['a shard beyond the last', ['--seeds', '9', '--shard', '4/3'], /--shard: "4\/3"/],
  ['more shards than seeds', ['--seeds', '2', '--shard', '1/3'], /--shard.*at most 2 shards/],
  ['conditions of drawn runs', ['--seeds', '1', '--conditions', 'calm'], /only for a scenario/],
  ['unknown conditions', [HELD, '--seeds', '1', '--conditions', 'icy'], /icy/],
  ['timing of drawn runs', ['--seeds', '1', '--timing', 'nats-2.15'], /only for a scenario/],
  ['an unknown timing', [HELD, '--seeds', '1', '--timing', 'nats'], /choices are nats-2\.15/],
  [
    'a focus of a scenario',
    [HELD, '--seeds', '1', '--focus', 'logs'],
    /--focus: only for generated/,
  ],
  ['an unknown focus', ['--seeds', '1', '--focus', 'gaps'], /mixed, skips, elections, logs/],
  ['no cell', ['--seeds', '1', '--must-hit', 'kill'], /--must-hit: "kill" is not a role, a phase/],
  [
    'a slip',
    ['--seeds', '1', '--must-hit', 'leader:skiping:kill'],
    /a phase of leader.*skipping\?/,
  ],
  ['another fault', [HELD, '--seeds', '1', '--must-hit', '*:*:kill'], /"kill" is not a fault of/],
  ['an instant', [HELD, '--seeds', '1', '--must-hit', '*:@voted:stepDown'], /"@voted" is not a/],
  ['scaling without seeds', ['--time-limit', '1s', '--scaling'], /--scaling: give --seeds/],
  ['a scenario that is missing', ['no.yaml', '--seeds', '1'], /no\.yaml.*no such file/],
  [
    'a report where none can be',
    ['--seeds', '1', '--junit', `${HELD}/a.xml`],
    /--junit: .*held\.yaml\/a\.xml/,
  ],
  ['a directory that is a file', ['--seeds', '1', '--out-dir', HELD], /--out-dir: .*held\.yaml/],
];

describe('command line: sweep', () => {
  it.each(BAD)('refused in one line: %s', async (_, args, says) => {
    const { code, stdout, stderr } = await lockstepHere(['sweep', ...args]);
    expect({ code, stdout, lines: stderr.split('\n').length }).toEqual({
      code: 64,
      stdout: '',
      lines: 2,
    });
    expect(stderr).toMatch(says);
  });

  it('--json: exactly the fields of a summary', async () => {
    const { code, stdout } = await lockstepHere(['sweep', '--seeds', '3', '--seed', '4', '--json']);
    expect(code).toBe(0);
    const summary = JSON.parse(stdout) as SweepSummary;
    expect(Object.keys(summary)).toEqual([
      ...['schema', 'verdict', 'seeds', 'failed', 'seedsPerSecond', 'simulatedSeconds'],
      ...['wallSeconds', 'timesRealTime', 'coverage', 'gates', 'ended', 'asked'],
    ]);
    const { verdict, seeds, failed, ended, asked } = summary;
    expect({ verdict, seeds, failed, ended }).toEqual({
      verdict: 'held',
      seeds: 3,
      failed: [],
      ended: 'seeds',
    });
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
    expect(asked).toEqual({
      version,
      scenario: null,
      conditions: 'drawn',
      beyondQuorum: false,
      focus: null,
      checkDeterminism: false,
      first: 4,
      seeds: 3,
      untilPlateau: null,
      timeLimitMs: null,
      mustHit: [],
      shard: null,
    });
  });

  it('--focus biases the draws, in the same way on every shard', async () => {
    const focus = ['--focus', 'elections'];
    const { code, stdout } = await lockstepHere(['sweep', '--seeds', '1', ...focus, '--json']);
    const { asked, drawn } = JSON.parse(stdout) as SweepSummary & { readonly drawn: unknown };
    expect([code, asked.focus]).toEqual([0, 'elections']);
    const plan = drawnPlan(drawSwarm(1, { focus: 'elections' }));
    expect(drawn).toEqual(JSON.parse(JSON.stringify(drawnJson(plan))));
    expect(replaySeed(asked, 7)).toBe(`${PROGRAM} sweep --focus elections --seeds 1 --seed 7`);
  });

  it('a scenario: each seed plays it, on drawn conditions, with the constants of a server', async () => {
    const sim = ['--conditions', 'drawn', '--timing', 'nats-2.15'];
    const args = ['sweep', HELD, '--seeds', '3', ...sim, '--check-determinism'];
    const { code, stdout } = await lockstepHere([...args, '--json']);
    expect(code).toBe(0);
    const { seeds, coverage, asked } = JSON.parse(stdout) as SweepSummary;
    expect(seeds).toBe(3);
    expect(Object.keys(coverage).every((cell) => /^leader:\w+:stepDown$/.test(cell))).toBe(true);
    expect(asked).toMatchObject({ scenario: HELD, conditions: 'drawn', checkDeterminism: true });
    expect(replaySeed(asked, 2)).toContain(' --conditions drawn --timing nats-2.15 ');
  });

  it('ends at the first finding, with its replay, its events and a JUnit report', async () => {
    const out = join(dir, 'out');
    const junit = join(dir, 'junit.xml');
    const files = ['--junit', junit, '--out-dir', out];
    const args = ['sweep', STALLED, '--seeds', '9', '--seed', '5', ...files, '--json'];
    const { code, stdout, stderr } = await lockstepHere(args);
    expect(code).toBe(3);
    expect(stderr).toContain(`report of seed 5: ${join(out, 'seed-5.html')}\n`);
    const summary = JSON.parse(stdout) as SweepSummary;
    expect({ ...summary.failed[0], text: '' }).toEqual({
      seed: 5,
      verdict: 'stalled',
      property: 'stalled',
      text: '',
      replay: `${PROGRAM} sweep ${STALLED} --seeds 1 --seed 5`,
    });
    expect([summary.seeds, summary.ended]).toEqual([1, 'failure']);
    expect(readdirSync(out).sort()).toEqual(['seed-5.html', 'seed-5.ndjson', 'summary.json']);
    expect(JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8'))).toEqual(summary);
    const events = readFileSync(join(out, 'seed-5.ndjson'), 'utf8').trimEnd().split('\n');
    const kinds = events.map((line) => (JSON.parse(line) as { kind: string }).kind);
    expect(kinds.filter((kind) => kind === 'fault')).toHaveLength(1);
    expect(readFileSync(junit, 'utf8')).toContain('<testcase classname="lockstep" name="seed 5">');
  });

  it('--shrink makes the seed of a scenario small and writes that down as a scenario', async () => {
    const file = scenarioFile('two-faults', [
      'election: timers',
      'faults: [{ kill: leader, at: 10ms }, { slow: follower, by: 1ms, at: 30ms, for: 5ms }]',
      'expect: { stallAtMost: 50ms }',
    ]);
    const out = join(dir, 'small');
    const shrink = ['--shrink', '--shrink-limit', '10m'];
    const args = ['sweep', file, '--seeds', '1', ...shrink, '--out-dir', out, '--json'];
    const { code, stdout, stderr } = await lockstepHere(args);
    const { failed } = JSON.parse(stdout) as SweepSummary;
    expect(stderr).toMatch(/^seed 1: shrunk from 2 faults to 1 after \d+ candidates$/m);
    expect([code, failed.map(({ replay }) => replay)]).toEqual([
      3,
      [`${PROGRAM} replay ${join(out, 'replay-stalled-1.yaml')}`],
    ]);
    const again = await lockstepHere([
      'run',
      join(out, 'replay-stalled-1.yaml'),
      '--on',
      'sim',
      '--json',
    ]);
    expect([again.code, JSON.parse(again.stdout)]).toMatchObject([3, { verdict: 'stalled' }]);
  });

  it('--keep-going plays every seed; a seed without a finding never ends a sweep', async () => {
    const going = await lockstepHere(['sweep', STALLED, '--seeds', '3', '--keep-going', '--json']);
    expect(going.code).toBe(3);
    expect((JSON.parse(going.stdout) as SweepSummary).failed.map(({ seed }) => seed)).toEqual([
      1, 2, 3,
    ]);
    const uncovered = await lockstepHere(['sweep', UNCOVERED, '--seeds', '2', '--json']);
    expect(uncovered.code).toBe(4);
    expect((JSON.parse(uncovered.stdout) as SweepSummary).failed).toHaveLength(2);
  });

  it('--must-hit: a cell that was hit holds, a missed cell is uncovered and named', async () => {
    const demand = (cell: string) =>
      lockstepHere(['sweep', HELD, '--seeds', '1', '--must-hit', cell, '--coverage']);
    const met = await demand('leader:*:stepDown');
    expect([met.code, met.stdout.split('\n')[1]]).toEqual([0, expect.stringMatching(/^stepDown /)]);
    const missed = await demand('leader:skipping:stepDown');
    expect(missed.code).toBe(4);
    expect(missed.stdout).toMatch(
      /leader:skipping:stepDown was not met; nearest is leader:\w+:stepDown/,
    );
  });

  it('--until-plateau ends when this many seeds showed nothing new', async () => {
    const { code, stdout } = await lockstepHere(['sweep', HELD, '--until-plateau', '4', '--json']);
    expect(code).toBe(0);
    const { verdict, ended, seeds } = JSON.parse(stdout) as SweepSummary;
    expect([verdict, ended]).toEqual(['held', 'plateau']);
    expect(seeds).toBeGreaterThan(4);
  });

  it('--time-limit: as many as fit hold; with --seeds that did not fit it is inconclusive', async () => {
    // On a busy machine no seed may fit into a short time.
    for (const limit of ['2s', '10s', '60s']) {
      const { code, stdout } = await lockstepHere(['sweep', HELD, '--time-limit', limit, '--json']);
      const { seeds, ended } = JSON.parse(stdout) as SweepSummary;
      expect([code, ended]).toEqual([seeds > 0 ? 0 : 2, 'timeLimit']);
      if (seeds > 0) break;
      expect(limit).not.toBe('60s');
    }
    const cut = await lockstepHere(['sweep', '--seeds', '1e6', '--time-limit', '500ms', '--json']);
    expect(cut.code).toBe(2);
    expect((JSON.parse(cut.stdout) as SweepSummary).ended).toBe('timeLimit');
  });

  it('SIGINT ends a sweep with the results so far: inconclusive', async () => {
    // Its first line of progress says that it plays.
    const isPlaying = (_: string, stderr: string): boolean => stderr !== '';
    const args = ['sweep', '--seeds', '1e6', '--cores', '1', '--json'];
    const { code, stdout } = await lockstep(args, isPlaying);
    expect(code).toBe(2);
    expect((JSON.parse(stdout) as SweepSummary).ended).toBe('signal');
  });

  it('--scaling plays the same seeds on one core first', async () => {
    const args = ['sweep', HELD, '--seeds', '2', '--cores', '2', '--scaling', '--json'];
    const { scaling, seeds } = JSON.parse((await lockstepHere(args)).stdout) as SweepSummary;
    expect(seeds).toBe(2);
    expect(scaling!.map(({ cores }) => cores)).toEqual([1, 2]);
  });
});

describe('command line: merge', () => {
  it('shards in one summary, the same as the whole but for its clock', async () => {
    const files = await Promise.all(
      [1, 2].map(async (index) => {
        const out = join(dir, `shard-${index}`);
        const shard = ['--shard', `${index}/2`, '--out-dir', out];
        expect((await lockstepHere(['sweep', '--seeds', '5', ...shard])).code).toBe(0);
        return join(out, 'summary.json');
      }),
    );
    const merged = await lockstepHere(['merge', ...files, '--json']);
    const whole = await lockstepHere(['sweep', '--seeds', '5', '--json']);
    expect(merged.code).toBe(0);
    const [one, other] = [merged, whole].map(({ stdout }) => JSON.parse(stdout) as SweepSummary);
    const { coverage, seeds, verdict, asked } = one!;
    expect({ coverage, seeds, verdict, asked }).toEqual({
      coverage: other!.coverage,
      seeds: 5,
      verdict: 'held',
      asked: other!.asked,
    });
    expect(one!.shards!.map((each) => [each.shard, each.seeds])).toEqual([
      ['1/2', 3],
      ['2/2', 2],
    ]);
    const part = await lockstepHere(['merge', files[0]!]);
    expect([part.code, part.stderr]).toEqual([
      64,
      'lockstep: merge: no file is given of shard 2/2\n',
    ]);
  });
});

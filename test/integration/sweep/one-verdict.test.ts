/** One file and one seed give one verdict, whichever command runs them. */
import { describe, expect, it, type TestContext } from 'vitest';
import {
  EXIT,
  EXIT_USAGE,
  play,
  simDriver,
  type Scenario,
  type Verdict,
} from '../../../src/index.js';
import { askedOf } from '../../../src/kit/vitest/environment.js';
import { planSweep, sweepTest } from '../../../src/kit/vitest/sweep.js';
import { withSeed } from '../../../src/scenario/parse.js';
import { planOfSeed, simulateSeed } from '../../../src/sweep/seeds.js';
import type { SweepSummary } from '../../../src/sweep/summary.js';
import { lockstepHere } from '../../support/cli.js';
import { scenarioPath } from '../../support/scenario/files.js';
import { hasher, healedPlan, planOf } from '../../support/sim/runs.js';

const FREEZE = { freeze: 'leader', at: '300ms', for: '500ms' } as const;
const STATE = { first: 1, last: 21, messages: 21, deleted: 0 };
const COMMANDS = [['run', '--on', 'sim'], ['sweep', '--seeds', '1'], ['replay']];

async function exitCodes(path: string): Promise<(number | null)[]> {
  const codes = [];
  for (const command of COMMANDS) codes.push((await lockstepHere([...command, path])).code);
  return codes;
}

function verdictOfTest(path: string, context: TestContext): Promise<string | undefined> {
  return sweepTest(planSweep(path, { seeds: 1, shrink: false }, askedOf({})), context).then(
    () => 'held',
    (error: unknown) => (error as Error).message.split(':')[0],
  );
}

describe.for([{}, { healAfter: '1s' }])('run, sweep, replay and test.sweep with sim %o', (sim) => {
  it.for<[string, Verdict, Partial<Scenario>]>([
    [
      'true expectations',
      'held',
      { expect: { stallAtMost: '1s', mirror: 'running', state: STATE, covered: ['freeze'] } },
    ],
    ['a false stallAtMost', 'stalled', { expect: { stallAtMost: '100ms' } }],
    ['a false mirror', 'violated', { expect: { mirror: 'diverged' } }],
    ['a false state', 'violated', { expect: { state: { ...STATE, last: 7, messages: 7 } } }],
    [
      'a false covered',
      'uncovered',
      { faults: [{ kill: 'leader', when: { moment: 'gapMet' } }], expect: { covered: ['kill'] } },
    ],
    ['a step budget', 'inconclusive', { sim: { ...sim, maxSteps: 300 } }],
  ])('%s: %s', async ([, verdict, fields], context) => {
    const path = scenarioPath({ faults: [FREEZE], sim, ...fields });
    expect(await exitCodes(path)).toEqual(COMMANDS.map(() => EXIT[verdict]));
    expect(await verdictOfTest(path, context)).toBe(verdict);
  });
});

it('a stall limit that the simulator cannot check is refused', async () => {
  const sim = { healAfter: '1s', core: ['r1', 'r2'] };
  const path = scenarioPath({ sim, expect: { stallAtMost: '1s' } });
  expect(await exitCodes(path)).toEqual(COMMANDS.map(() => EXIT_USAGE));
  expect(() => planSweep(path, {}, askedOf({}))).toThrow('expect.stallAtMost');
});

describe('seed N of a sweep is the run with seed N', () => {
  it('in the seeds that fail', async () => {
    const path = scenarioPath({
      origin: { synthetic: { messages: 100, rate: 50 } },
      faults: [
        { stepDown: 'leader', at: '10ms..1900ms' },
        { link: 'all', at: '0ms', latency: '30ms', for: '1s' },
      ],
      expect: { stallAtMost: '120ms' },
    });
    const failed = [];
    for (let seed = 1; seed <= 4; seed++) {
      const { code } = await lockstepHere(['run', path, '--on', 'sim', '--seed', `${seed}`]);
      if (code !== 0) failed.push(seed);
    }
    const { stdout } = await lockstepHere([
      'sweep',
      path,
      ...'--seeds 4 --cores 1 --keep-going --json'.split(' '),
    ]);
    expect((JSON.parse(stdout) as SweepSummary).failed.map(({ seed }) => seed)).toEqual(failed);
    expect([1, 2, 3]).toContain(failed.length);
  });

  it('in every kind of drawn time, also if a range ends after the load', () => {
    const scenario = {
      origin: { synthetic: { messages: 10, rate: 10 } },
      faults: [
        { stepDown: 'leader', at: '1ms..2s', every: '1ms..90ms', repeat: 3 },
        { kill: 'leader', at: '1ms..1s', when: { moment: 'elected' } },
      ],
    };
    for (let seed = 0; seed < 20; seed++) {
      expect(withSeed(planOf(scenario), seed)).toEqual(planOf({ ...scenario, seed }));
    }
  });

  it.for([false, true])('if it is generated, beyond quorum: %s', async (beyondQuorum) => {
    const subject = { kind: 'drawn', beyondQuorum } as const;
    for (let seed = 1; seed <= 3; seed++) {
      const { failure, simulatedMs } = await simulateSeed(subject, seed, hasher);
      const { summary } = await play(planOfSeed(subject, seed), {
        driver: simDriver,
        hasher,
        replay: '',
      });
      expect(summary).toMatchObject({
        verdict: failure?.verdict ?? 'held',
        elapsedMs: simulatedMs,
      });
    }
  });
});

it.for([
  ['a signal', {}, () => ({ signal: AbortSignal.timeout(20) })],
  ['the limit of real time', {}, () => ({ realLimitMs: 20 })],
  ['its time limit', { timeLimit: '50ms' }, () => ({})],
] as const)('a healed run of many hours ends at %s', async ([, fields, limit]) => {
  const plan = healedPlan(fields, { healAfter: '20h' });
  const result = await play(plan, { driver: simDriver, hasher, replay: '', ...limit() });
  expect(result).toMatchObject({ cutShort: true, summary: { verdict: 'inconclusive' } });
});

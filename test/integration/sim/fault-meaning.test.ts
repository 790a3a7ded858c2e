/** A fault meets traffic, counts and means the same, whatever else its scenario says. */
import { describe, expect, it } from 'vitest';
import { parseScenario } from '../../../src/scenario/parse.js';
import { noFile } from '../../../src/sweep/seeds.js';
import { planOf, playOnSim, type Played } from '../../support/sim/runs.js';

const origin = { synthetic: { messages: 500, rate: 500 } };
const run = (scenario: object): Promise<Played> => playOnSim(planOf({ origin, ...scenario }));

describe('healAfter', () => {
  it.each([
    { kill: 'leader', restartAfter: '1s' },
    { failWrites: 'leader', restartAfter: '400ms' },
    { kill: 'leader', when: { moment: 'acknowledged' } },
  ])('does not change %j, unless the model is swarm', async (fault) => {
    const outcome = async (sim: object): Promise<unknown> => {
      const { summary } = await run({ faults: [{ ...fault, at: '300ms' }], sim });
      const { status, newLeaderMs } = summary.faults[0]!;
      return [status === 'installed', (newLeaderMs ?? Infinity) < 100];
    };
    const plain = await outcome({});
    expect(await outcome({ healAfter: '2s' })).toEqual(plain);
    expect(await outcome({ healAfter: '2s', faultModel: 'swarm' })).not.toEqual(plain);
  });

  it('a replay that states no model keeps the one under which it was found', () => {
    const found = { verdict: 'stalled', property: 'catch-up', text: 'not at 101' };
    const modelOf = (sim: object): unknown =>
      planOf({ origin, sim: { healAfter: '1s', ...sim } }).heal?.faultModel;
    expect([{}, { found }, { found, faultModel: 'standard' }].map(modelOf)).toEqual([
      'standard',
      'swarm',
      'standard',
    ]);
  });

  it.each([
    ['name: drawn by seed 101', '', 'swarm'],
    ['# shrunk from 3 faults and fates to 1 after 9 candidates\nname: mine', '', 'swarm'],
    [
      '# shrunk from 3 faults and fates to 1 after 9 candidates\nname: mine',
      ', faultModel: standard',
      'standard',
    ],
  ])('so does a shrunk replay whose found was deleted: %j%s', (head, more, model) => {
    const text = `${head}\nversion: 1\norigin: ${JSON.stringify(origin)}\nsim: { healAfter: 1s${more} }`;
    expect(parseScenario(text, 'replay.yaml', noFile).heal?.faultModel).toBe(model);
  });
});

describe('holdBack', () => {
  const late = [
    { id: 'a', stepDown: 'leader', when: { applied: 10 } },
    { id: 'b', freeze: 'leader', after: 'a', delay: '5s', for: '600ms' },
    { kill: 'leader', after: 'b', delay: '5s' },
  ];

  it('faults that come after the load would have ended still meet traffic', async () => {
    expect((await run({ faults: late })).summary.verdict).toBe('uncovered');
    const { summary } = await run({ faults: late, holdBack: 0.3 });
    expect(summary.verdict).toBe('held');
    for (const { firstMessageMs } of summary.faults) expect(firstMessageMs).toBeLessThan(1_000);
  });

  it('holds nothing for a fault that cannot come any more', async () => {
    const never = { ...late[0], when: { term: 99 }, within: '1s' };
    const { summary } = await run({ faults: late.with(0, never as never), holdBack: 0.3 });
    expect([summary.verdict, summary.messages.ok]).toEqual(['uncovered', 501]);
  });

  it('does not hide a stall', async () => {
    const { summary } = await run({
      faults: late,
      holdBack: 0.3,
      expect: { stallAtMost: '100ms' },
    });
    expect(summary.verdict).toBe('stalled');
  });

  it('repeats a step-down whose successor was too late', async () => {
    const faults = [
      { freeze: 'r3', at: '90ms', for: '700ms' },
      { stepDown: 'leader', to: 'r3', at: '100ms' },
    ];
    expect((await run({ faults })).summary.verdict).toBe('uncovered');
    expect((await run({ faults, holdBack: 0.3 })).summary.verdict).toBe('held');
  });
});

it('slow disks that stop all progress count as injected', async () => {
  const faults = ['r1', 'r2', 'r3'].map((slowDisk) => ({
    slowDisk,
    at: '150ms',
    by: '1900ms',
    for: '1m',
  }));
  const { summary } = await run({
    origin: { synthetic: { messages: 50, rate: 10 } },
    faults,
    timeLimit: '1500ms',
  });
  expect(summary.messages.ok).toBe(2);
  expect(summary.faults.map(({ status }) => status)).toEqual([
    'installed',
    'installed',
    'installed',
  ]);
});

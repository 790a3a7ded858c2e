/** A healed scenario under `lockstep run`: the report of its core and of its faults. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Scenario } from '../../../src/scenario/schema.js';
import { drawnPlan } from '../../../src/sweep/seeds.js';
import { healedPlan, playOf, playOnSim } from '../../support/sim/runs.js';

it('reports the messages of its core, the time, and every fault', async () => {
  const faults = [
    { killAll: 'all' as const, restartAfter: '50ms', at: '300ms' },
    { originExpire: 5, every: '20ms', repeat: 2, at: '400ms' },
    { freeze: 'leader', for: '10ms', at: '1ms', when: { moment: 'gapMet' as const } },
  ];
  const { summary, reasons } = await playOnSim(healedPlan({ faults }, { core: ['r2', 'r3'] }));
  expect([summary.verdict, reasons]).toEqual(['held', []]);
  expect(summary.elapsedMs).toBeGreaterThan(900);
  expect(summary.replicas.map(({ id, last }) => [id, last])).toEqual([
    ['r2', 501],
    ['r3', 501],
  ]);
  expect(summary.messages).toMatchObject({ lost: 0, unknown: 0 });
  expect(summary.messages.ok).toBeGreaterThan(480);
  expect(summary.faults.map(({ kind, status }) => `${kind} ${status}`)).toEqual([
    'killAll installed',
    ...['originExpire installed', 'originExpire installed', 'freeze skipped'],
  ]);
});

it('a slow log full of repeated proposals is not a stall', async () => {
  const text = readFileSync('test/fixtures/repeated-proposals.json', 'utf8');
  const plan = drawnPlan(JSON.parse(text) as Scenario);
  expect((await playOf(plan)).failure).toBeNull();
});

/** Scenarios that are healed on the simulator: what they may state, and how other drivers play. */
import { describe, expect, it } from 'vitest';
import { planOn } from '../../../src/run/required-faults.js';
import { FaultBudget } from '../../../src/run/faults/budget.js';
import { planScenario } from '../../../src/scenario/parse.js';
import type { Plan } from '../../../src/scenario/types.js';

function planOf(change: Record<string, unknown>): Plan {
  const origin = { synthetic: { messages: 100, rate: 100 } };
  return planScenario({ version: 1, name: 'healed', origin, ...change }, 'a.yaml', () => '');
}

const healed = (sim: Record<string, unknown>): Record<string, unknown> => {
  return { sim: { healAfter: '2s', ...sim } };
};

describe('scenario: healed', () => {
  it('states times, members, messages and the failure that it was written for', () => {
    const found = { verdict: 'stalled', property: 'catch-up', text: 'not at 101' };
    const fates = [{ link: 'r1 to r2', nth: 3, fate: 'lost', byUs: 0 }];
    const sim = { core: ['r3', 'r1'], restAfter: '5ms', conditions: { turnUs: 9 }, fates, found };
    expect(planOf(healed(sim))).toMatchObject({
      heal: { afterMs: 2_000, core: [2, 0], restMs: 5, conditions: { turnUs: 9 }, fates },
      found,
    });
    expect(planOf({}).heal).toBeUndefined();
  });

  it('may break more than the cluster tolerates, at any time; elsewhere those faults are skipped', () => {
    const faults = [
      { killAll: 'all', at: '1s' },
      { freeze: 'r1', at: '1900ms' },
      { freeze: 'r2', at: '1900ms' },
      { kill: 'leader', at: '100ms', when: { moment: 'elected' } },
    ];
    const plan = planOf({ ...healed({}), faults });
    expect(plan.faults[3]!.trigger).toMatchObject({ kind: 'state', fromMs: 100 });
    const budget = FaultBudget.ofPlan(planOn(plan, 'threads'));
    expect([budget.break([0]), budget.break([1])]).toEqual([true, false]);
    expect(() => planOf({ faults })).toThrow('a.yaml: faults[1].at: ');
  });

  it.each<[Record<string, unknown>, string]>([
    [{ sim: { core: ['r1'] } }, 'sim.core: it needs healAfter'],
    [{ sim: { conditions: { turnUs: 5 } } }, 'sim.conditions: a mapping needs healAfter'],
    [{ sim: { healAfter: '0ms' } }, 'sim.healAfter: "0ms" is not a duration above zero'],
    [healed({ core: ['r4'] }), 'sim.core[0]: "r4" is not one of r1, r2, r3'],
    [healed({ core: ['r1', 'r1'] }), 'sim.core[1]: r1 is there already'],
    [healed({ timing: 'nats-2.15' }), 'sim.timing: a run with healAfter has its constants'],
    [
      healed({ fates: [{ link: 'r1 to r4', nth: 1, fate: 'lost', byUs: 0 }] }),
      'sim.fates[0].link: "r1 to r4" is not between members of 3',
    ],
    [healed({ tuning: {} }), 'sim.tuning.preVote: missing'],
    [{ replicas: 2 }, 'replicas: 2 is not one of 1, 3, 5, 7'],
    [{ replicas: 10, ...healed({}) }, 'replicas: 10 is not a whole number from 1 to 9'],
    [
      { ...healed({}), faults: [{ kill: 'leader', when: { applied: 5 } }] },
      'faults[0].when.applied: with sim.healAfter a fault waits for a time, a failpoint (moment) or another',
    ],
    [
      { faults: [{ kill: 'leader', at: '1ms', when: { applied: 5 } }] },
      'faults[0]: "at and when" is not exactly one of at, when, after',
    ],
  ])('refused: %j', (change, text) => {
    expect(() => planOf(change)).toThrow(`a.yaml: ${text}`);
  });
});

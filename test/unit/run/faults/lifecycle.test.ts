import { expect, it } from 'vitest';
import { LockstepError } from '../../../../src/base/errors.js';
import { FaultBudget } from '../../../../src/run/faults/budget.js';
import { FaultLifecycle, type Injection } from '../../../../src/run/faults/lifecycle.js';
import { replicaTarget } from '../../../../src/run/faults/target.js';
import { planOf } from '../../../support/scenario/plans.js';

const plan = planOf({
  faults: [
    { freeze: 'r1', at: '0ms' },
    { kill: 'r1', at: '0ms', restartAfter: '1s' },
  ],
});
const [freeze, kill] = [plan.faults[0]!, plan.faults[1]!];
const R1 = { ...replicaTarget('r1'), down: [0] };
const R2 = { ...replicaTarget('r2'), down: [1] };

function setUp(): {
  lifecycle: FaultLifecycle;
  budget: FaultBudget;
  log: string[];
  timers: (() => void)[];
} {
  const budget = FaultBudget.ofPlan(plan);
  const log: string[] = [];
  const timers: (() => void)[] = [];
  const lifecycle = new FaultLifecycle({
    clock: { now: () => 0, later: (_, happen) => timers.push(happen) },
    budget,
    onEvent: ({ state }) => log.push(state),
  });
  return { lifecycle, budget, log, timers };
}

it('applies before it reports, and never applies a fault beyond the budget', () => {
  const { lifecycle, budget, log, timers } = setUp();
  for (const target of [R1, R2]) {
    lifecycle.inject(freeze, target, ({ onUndo }) => {
      log.push('apply');
      onUndo(() => log.push('undo'));
    });
  }
  for (const timer of timers) timer();
  expect(log).toEqual(['apply', 'installed', 'skipped', 'undo', 'healed']);
  expect(budget.broken).toBe(0);
});

it('a crash holds its budget until the restart, whatever else ends in between', () => {
  const { lifecycle, budget, timers } = setUp();
  lifecycle.inject(freeze, R1, () => true);
  lifecycle.inject(kill, R1, () => lifecycle.restartLater(kill, 'r1', (done) => done()));
  timers[0]!();
  expect(budget.broken).toBe(1);
  timers[1]!();
  expect(budget.broken).toBe(0);
});

it('an effect that finds nothing leaves no trace', () => {
  const { lifecycle, budget, log, timers } = setUp();
  expect(lifecycle.inject(freeze, R1, () => false)).toBe(false);
  expect([log, timers, budget.broken]).toEqual([[], [], 0]);
});

it('an effect without a response is indeterminate, and still ends if it is confirmed late', async () => {
  const { lifecycle, budget, log, timers } = setUp();
  const sent: Injection[] = [];
  await lifecycle.injectAsync(freeze, R1, (injection) => {
    sent.push(injection);
    return Promise.reject(new LockstepError('timeout', 'late'));
  });
  expect([log, budget.broken]).toEqual([['indeterminate'], 1]);
  sent[0]!.confirm();
  timers[0]!();
  expect([log, budget.broken]).toEqual([['indeterminate', 'installed', 'healed'], 0]);
});

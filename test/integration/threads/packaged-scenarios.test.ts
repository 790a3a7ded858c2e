/** Each scenario file ends on threads exactly as it says, and all its faults take effect. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseScenario } from '../../../src/scenario/parse.js';
import type { FaultAction, Plan } from '../../../src/scenario/types.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { playPlanUntilFallen } from '../../support/threads/runs.js';
import { passingScenarios } from '../../support/packaged.js';

const read = (path: string): string => readFileSync(path, 'utf8');

const plans = passingScenarios()
  .map((file) => ({ file, plan: parseScenario(read(`scenarios/${file}`), file, read) }))
  .filter(({ plan }) => plan.faults.every(({ action }) => isPlayable(action, plan)));

function isPlayable(action: FaultAction, plan: Plan): boolean {
  return threadsDriver.cannot(action, plan) === null;
}

describe('threads: scenario files', () => {
  it('there are some with faults and some without', () => {
    expect(new Set(plans.map(({ plan }) => plan.faults.length > 0))).toEqual(
      new Set([true, false]),
    );
  });

  it.each(plans)('$file', async ({ plan }) => {
    await playToItsEnd(plan);
  });
});

async function playToItsEnd(plan: Plan): Promise<void> {
  const { summary, reasons } = await playPlanUntilFallen(plan);
  expect(reasons).toEqual([]);
  expect(summary.verdict).toBe('held');
  expect(summary.faults.filter(({ status }) => status !== 'installed')).toEqual([]);
  expect(summary.replicas.length).toBeGreaterThanOrEqual((plan.replicas + 1) / 2);
  for (const { id: _id, digest: _digest, ...state } of summary.replicas) {
    expect(state).toEqual(plan.expect.state);
  }
}

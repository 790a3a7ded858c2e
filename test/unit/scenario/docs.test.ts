/** The scenario guide has a valid example, and a fault needs what the manual says. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { cannotOnServers } from '../../../src/testbed/effects.js';
import { parseScenario } from '../../../src/scenario/parse.js';
import { planOf } from '../../support/scenario/plans.js';

describe('faults on servers', () => {
  it.each([
    [1, 'an origin with one replica cannot transfer leadership, so it keeps the consumer'],
    [3, null],
  ])('dropConsumer on existing servers, %d replicas', (replicas, why) => {
    const plan = planOf({ replicas, faults: [{ dropConsumer: 'origin', at: '1s' }] });
    const { action } = plan.faults[0]!;
    const run = { replicas, workload: 'origin', canUpgrade: false } as const;
    expect(cannotOnServers(action, { ...run, ownership: 'external' })).toBe(why);
    expect(cannotOnServers(action, { ...run, ownership: 'managed' })).toBe(null);
  });
});

describe('docs: scenario files', () => {
  const page = readFileSync('docs/scenarios.md', 'utf8');

  it('the example is valid', () => {
    const text = /```yaml\n([^`]+)```/.exec(page)?.[1] ?? '';
    const plan = parseScenario(text, 'docs', () => '');
    expect(plan.faults.map(({ action: { kind }, id }) => [kind, id])).toEqual([
      ['stepDown', 'sd'],
      ['kill', 'faults[1]'],
    ]);
  });
});

/** docs/scenarios.md names every key of a file, and a fault needs what the manual says. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { cannotOnServers } from '../../../src/drivers/nats/effects.js';
import { parseScenario } from '../../../src/scenario/parse.js';
import { scenarioSchema } from '../../../src/scenario/schema.js';
import { planOf } from '../../support/scenario/plans.js';

function rowsOf(text: string): { readonly kind: string; readonly cells: readonly string[] }[] {
  return text.split('\n').flatMap((line) => {
    const cells = line.split('|').map((cell) => cell.trim());
    const kind = /^`(\w+)`$/.exec(cells[1] ?? '')?.[1];
    return kind === undefined ? [] : [{ kind, cells }];
  });
}

describe('faults on servers', () => {
  it.each([
    [1, 'an origin with one replica cannot transfer leadership, so it keeps the consumer'],
    [3, null],
  ])('dropConsumer on existing servers, %d replicas', (replicas, why) => {
    const plan = planOf({ replicas, faults: [{ dropConsumer: 'origin', at: '1s' }] });
    expect(cannotOnServers(plan.faults[0]!.action, plan, 'external')).toBe(why);
    expect(cannotOnServers(plan.faults[0]!.action, plan, 'managed')).toBe(null);
  });
});

describe('docs: scenario files', () => {
  const page = readFileSync('docs/scenarios.md', 'utf8');

  it('the tables have a row for every key, of origins and expectations too', () => {
    const { origin, expect: expected, ...others } = scenarioSchema.shape;
    const keys = [
      ...[...Object.keys(others), 'origin', 'expect'],
      ...Object.keys(origin.shape),
      ...Object.keys(expected.unwrap().shape),
    ];
    expect(
      rowsOf(page)
        .map(({ kind }) => kind)
        .sort(),
    ).toEqual(keys.sort());
  });

  it('the example is one', () => {
    const text = /```yaml\n([^`]+)```/.exec(page)?.[1] ?? '';
    const plan = parseScenario(text, 'docs', () => '');
    expect(plan.faults.map(({ action: { kind }, id }) => [kind, id])).toEqual([
      ['stepDown', 'sd'],
      ['kill', 'faults[1]'],
    ]);
  });
});

import { expect, it } from 'vitest';
import { decideOn, explain, type Evidence } from '../../../src/base/decision.js';

function messages(required: number | null, examined: number, violations = 0): Evidence {
  return { unit: 'messages', required, examined, violations };
}

it.each([
  ['everything was examined', [messages(3, 3)], 'passed'],
  ['there is nothing, as it should be', [messages(0, 0)], 'passed'],
  ['there is no evidence', [], 'undecided'],
  ['one part is incomplete', [messages(3, 3), messages(3, 2)], 'undecided'],
  ['the required number is unknown', [messages(null, 3)], 'undecided'],
  ['a count is not a number', [messages(3, 3, NaN)], 'undecided'],
  ['an incomplete check found a violation', [messages(3, 1, 1)], 'failed'],
])('%s', (_title, evidence, outcome) => {
  expect(decideOn(evidence).outcome).toBe(outcome);
});

it('an explanation that throws is replaced by the evidence', () => {
  const lines = explain(decideOn([messages(3, 2, 1)]), () => {
    throw new Error('broken fold');
  });
  expect(lines.join('\n')).toMatch(/2 of 3 messages[^]*broken fold/);
});

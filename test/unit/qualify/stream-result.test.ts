/** What remains of the reasons of two readings. */
import { expect, it } from 'vitest';
import {
  mergedReasons,
  symptomOf,
  symptomsOf,
  undecided,
  type Reason,
} from '../../../src/qualify/stream-result.js';
import type { Symptom } from '../../../src/qualify/symptoms.js';

function found(symptom: Symptom, amount: number, ...parts: string[]): Reason {
  return symptomOf({ symptom, amount, text: `${symptom} ${amount}`, parts });
}

it.each<[string, Reason[], Reason[], Reason[]]>([
  ['a symptom that is gone', [found('lost', 2)], [], [found('lost', 2)]],
  ['the same damage', [found('lost', 2)], [found('lost', 2)], [found('lost', 2)]],
  [
    'more damage',
    [found('lost', 2)],
    [found('lost', 1), found('lost', 2)],
    [found('lost', 1), found('lost', 2)],
  ],
  ['less damage', [found('lost', 2)], [found('lost', 1)], [found('lost', 2)]],
  [
    'a graver symptom',
    [found('misreported', 1)],
    [found('lost', 7)],
    [found('lost', 7), found('misreported', 1)],
  ],
  [
    'doubts',
    [found('lost', 2), undecided('old')],
    [undecided('new')],
    [found('lost', 2), undecided('new')],
  ],
])('%s', (_, earlier, later, merged) => {
  expect(mergedReasons(earlier, later)).toEqual(merged);
});

it('each part has the larger amount of two readings', () => {
  const earlier = [found('lost', 9), found('lost', 2, 'a', 'b')];
  const merged = mergedReasons(earlier, [found('lost', 3, 'a'), found('lost', 4, 'a', 'c')]);
  expect(symptomsOf(merged)).toMatchObject([{ amount: 11, amounts: { a: 7, b: 2, c: 4 } }]);
});

it('a symptom has the parts of both readings', () => {
  const merged = mergedReasons(
    [found('unavailable', 1, 'batches')],
    [found('unavailable', 1, 'load')],
  );
  expect(symptomsOf(merged)).toMatchObject([{ amount: 1, parts: ['batches', 'load'] }]);
});

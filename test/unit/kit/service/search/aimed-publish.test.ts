import { expect, it } from 'vitest';
import { publishRule } from '../../../../../src/kit/service/search/aimed-publish.js';

const stepsOf = (labels: string): { label: string }[] =>
  labels.split(' ').map((label) => ({ label }));

it.each([
  ['a b c', 'c a b', [true, false, false]],
  ['a b c d', 'a b d c', [false, false, false, true]],
  ['a b a', 'a a b', [false, true, false]],
  ['a b c', 'x b y', [null, false, null]],
])('the third of the publishes %s, if they come as %s', (known, seen, expected) => {
  expect(stepsOf(seen).map(publishRule(stepsOf(known), 3))).toEqual(expected);
});

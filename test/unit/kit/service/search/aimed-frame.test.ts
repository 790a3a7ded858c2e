import { expect, it } from 'vitest';
import type { Step } from '../../../../../src/kit/service/proxy/traffic.js';
import { frameRule } from '../../../../../src/kit/service/search/aimed-frame.js';

/** A second letter stands for the headers. */
const stepsOf = (names: string): Step[] =>
  names.split(' ').map(([label, headersDigest]) => ({ label, headersDigest }) as Step);

it.each([
  ['a b c', 'c a b', [true, false, false]],
  ['a b c d', 'a b d c', [false, false, false, true]],
  ['a b a', 'a a b', [false, true, false]],
  ['ax ay az', 'az ax ay', [true, false, false]],
  ['a b c', 'x b y', [null, false, null]],
])('the third of the frames %s, if they come as %s', (known, seen, expected) => {
  expect(stepsOf(seen).map(frameRule(stepsOf(known), 3))).toEqual(expected);
});

import { expect, it } from 'vitest';
import { meant } from '../../../src/io/usage-errors.js';

it.each([
  ['repeat', 'repeats'],
  ['trial', 'trialTimeout'],
  ['timeout', 'trialTimeout'],
  ['out', undefined],
])('%s is taken to mean %s', (word, known) => {
  expect(meant(word, ['repeats', 'trialTimeout'])).toBe(known);
});

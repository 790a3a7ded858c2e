import { expect, it } from 'vitest';
import { checkKeys, meant } from '../../../src/io/usage-errors.js';

it.each([
  ['repeat', 'repeats'],
  ['trial', 'trialTimeout'],
  ['timeout', 'trialTimeout'],
  ['out', undefined],
])('%s is taken to mean %s', (word, known) => {
  expect(meant(word, ['repeats', 'trialTimeout'])).toBe(known);
});

it.each([
  ['bodi', ['subject', 'body'], /option; did you mean body\?$/],
  ['data', ['subject', 'body'], /option; write one of subject, body$/],
  ['data', Array.from('uvwxyzq'), /option$/],
])('the unknown option %s among %j gets a hint', (key, known, hint) => {
  expect(() => checkKeys('publish', { [key]: 1 }, known)).toThrow(hint);
});

import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { Deck } from '../../../../src/qualify/workloads/deck.js';

it('each card comes once before any comes again, in a drawn order', () => {
  const deck = new Deck(createPrng(1), ['a', 'a', 'b', 'c', 'd']);
  const rounds = Array.from({ length: 50 }, () => Array.from({ length: 5 }, () => deck.draw()));
  expect(new Set(rounds.map((round) => round.toSorted().join('')))).toEqual(new Set(['aabcd']));
  expect(new Set(rounds.map(String)).size).toBeGreaterThan(10);
});

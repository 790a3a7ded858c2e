import { describe, expect, it } from 'vitest';
import { checkCounter } from '../../../../src/kit/history/counter.js';
import type { Operation } from '../../../../src/kit/history/operation.js';
import { checkRegister } from '../../../../src/kit/history/register.js';
import { drawHistory, isExplained } from '../../../support/histories.js';

const SEEDS = Array.from({ length: 400 }, (_, seed) => seed);

function applyToRegister(
  state: number,
  { kind, value, answer, returned }: Operation,
): number | null {
  const isAnswered = returned !== null;
  if (kind === 'write') return value as number;
  if (kind === 'read') return !isAnswered || answer === state ? state : null;
  const [from, to] = value as [number, number];
  if (isAnswered && answer !== (state === from)) return null;
  return state === from ? to : state;
}

describe('a register', () => {
  it.each([
    ['with compare-and-set', ['write', 'read', 'read', 'cas']],
    ['without', ['write', 'read', 'read']],
  ] as const)('random histories %s: as the check of every order', (_, kinds) => {
    const found = { ok: 0, violated: 0, unknown: 0 };
    for (const seed of SEEDS) {
      const drawn = drawHistory(seed, (prng) => {
        const kind = kinds[prng.below('kind', kinds.length)]!;
        const value = prng.below('value', 3);
        if (kind === 'read') return { kind, answer: value };
        if (kind === 'write') return { kind, value };
        return { kind, value: [value, prng.below('to', 3)], answer: prng.chance('done', 1, 2) };
      });
      const { verdict } = checkRegister(drawn, { initial: 0 });
      found[verdict]++;
      if (verdict === 'unknown') continue;
      const expected = isExplained(drawn, 0, applyToRegister) ? 'ok' : 'violated';
      expect(verdict, `seed ${seed}: ${JSON.stringify(drawn)}`).toBe(expected);
    }
    expect(found.ok).toBeGreaterThan(10);
    expect(found.violated).toBeGreaterThan(40);
  });
});

describe('a counter', () => {
  it('random histories: as the check of every order', () => {
    const found = { ok: 0, violated: 0, unknown: 0 };
    for (const seed of SEEDS) {
      const drawn = drawHistory(seed, (prng) => {
        if (prng.chance('read', 1, 2)) return { kind: 'read', answer: prng.below('sum', 3) };
        return { kind: 'add', value: prng.between('by', -1, 2) };
      });
      const { verdict } = checkCounter(drawn);
      found[verdict]++;
      if (verdict === 'unknown') continue;
      const expected = isExplained(drawn, 0, (state, { kind, value, answer, returned }) => {
        if (kind === 'add') return state + (value as number);
        return returned === null || answer === state ? state : null;
      });
      expect(verdict, `seed ${seed}: ${JSON.stringify(drawn)}`).toBe(expected ? 'ok' : 'violated');
    }
    expect(found.ok).toBeGreaterThan(10);
    expect(found.violated).toBeGreaterThan(40);
  });
});

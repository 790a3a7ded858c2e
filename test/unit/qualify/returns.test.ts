import { expect, it } from 'vitest';
import type { Published } from '../../../src/qualify/ledger.js';
import type { Copy } from '../../../src/qualify/losses.js';
import { hasReturned } from '../../../src/qualify/returns.js';

it.each([
  ['both replicas had dropped it', [1, 6, 6, 1], [1, 6, 6, 6], 0, true],
  ['the other replica always had it', [1, 6, 6, 1], [1, 1, 1, 1], 0, false],
  ['a single report lacked it', [1, 6, 1, 1], [1, 6, 6, 6], 0, false],
  ['both began with it', [1, 5, 5, 5], [1, 5, 5, 5], 0, false],
  ['both dropped it after the reading', [1, 1, 1, 6, 6, 6], [1, 1, 1, 6, 6, 6], 0, false],
  ['it was stored after those reports', [1, 6, 6, 1], [1, 6, 6, 1], 3, false],
])('message 5 is held, and %s', (_, one, other, acknowledgedMs, isBack) => {
  const reportsOf = (firsts: number[]) =>
    firsts.map((first, atMs) => ({ first, last: 10, messages: 11 - first, atMs }));
  const copies = [
    { server: 'n1', held: new Map([[5, { acknowledgedMs } as Published]]) },
    { server: 'n2', held: new Map() },
  ] as unknown as Copy[];
  const sightings = new Map(Object.entries({ n1: reportsOf(one), n2: reportsOf(other) }));
  expect(hasReturned(copies, sightings, 4)).toBe(isBack);
});

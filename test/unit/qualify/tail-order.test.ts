/** A stream holds 1 to 3 and 5. An ephemeral consumer numbers its deliveries without a gap. */
import { expect, it } from 'vitest';
import { TailOrder } from '../../../src/qualify/tail-order.js';

it.each([
  [[1, 2, 3, 5], false, []],
  [[1, 5], false, ['skipped 2']],
  [[1, 2, 1, 2, 2], false, ['redelivered 2']],
  [[1, 5, 1], true, []],
])('it delivers %j, near a fault: %s', (seqs, isExcused, found) => {
  const order = new TailOrder();
  const all = seqs.map((seq, atMs) => ({ seq, atMs }));
  for (const [at, after] of all.slice(1).entries()) order.note(all[at]!, after);
  const obstacles = order.obstacles([5, 1, 2, 3], () => isExcused);
  expect(obstacles.map(({ symptom, amount }) => `${symptom} ${amount}`)).toEqual(found);
  expect(order.hasJudged(() => isExcused)).toBe(!isExcused);
});

it('has judged nothing without a delivery', () => {
  expect(new TailOrder().hasJudged(() => false)).toBe(false);
});

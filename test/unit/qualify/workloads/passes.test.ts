import { expect, it } from 'vitest';
import { Passes } from '../../../../src/qualify/workloads/passes.js';

/** When message 5 is due, if message 6 and all later ones come. */
function dueMs(
  atMsOf: (nth: number) => number,
  deliverySeqOf = (nth: number) => nth,
  sinceMs = 0,
): number {
  const passes = new Passes();
  for (let nth = 0; nth < 40; nth++)
    passes.add({ seq: 6 + nth, deliverySeq: deliverySeqOf(nth) }, atMsOf(nth));
  return passes.dueMs(5, sinceMs);
}

it('a message is due after 10 s of later deliveries', () => {
  expect(dueMs((nth) => 500 * nth)).toBe(10_000);
  expect(dueMs((nth) => 100 * nth)).toBe(Infinity);
});

it('a message that was refused is due 10 s after that', () => {
  expect(dueMs((nth) => 500 * nth, undefined, 3_000)).toBe(13_000);
});

it('only the deliveries that are missing around a fault count as lost', () => {
  const passes = new Passes();
  for (const deliverySeq of [1, 4, 5, 9, 10])
    passes.add({ seq: 1, deliverySeq }, 1_000 * deliverySeq);
  const lostAt = (atMs: number, reported?: number): number =>
    passes.lost((fromMs, untilMs) => fromMs <= atMs && atMs <= untilMs, reported);
  expect([lostAt(2_000), lostAt(4_500), lostAt(7_000), lostAt(20_000, 11)]).toEqual([2, 0, 3, 1]);
});

it('deliveries that only come out of order leave no gap', () => {
  const passes = new Passes();
  for (const [atMs, deliverySeq] of [1, 3, 2, 4, 7, 8, 10].entries())
    passes.add({ seq: 1, deliverySeq }, atMs);
  expect([passes.gaps(() => true), passes.gaps((fromMs) => fromMs >= 5)]).toEqual([[2, 1], [1]]);
});

it('an outage counts as one second', () => {
  expect(dueMs((nth) => 500 * nth + (nth > 2 ? 60_000 : 0))).toBe(69_500);
});

it('a lost delivery may have been that message, so the series begins again', () => {
  expect(
    dueMs(
      (nth) => 500 * nth,
      (nth) => nth + Number(nth >= 10),
    ),
  ).toBe(15_000);
});

import { expect, it } from 'vitest';
import { Passes } from '../../../../src/qualify/workloads/passes.js';

/** When message 5 is due, if message 6 and all later ones come. */
function dueMs(atMsOf: (nth: number) => number, deliverySeqOf = (nth: number) => nth): number {
  const passes = new Passes();
  for (let nth = 0; nth < 40; nth++)
    passes.add({ seq: 6 + nth, deliverySeq: deliverySeqOf(nth) }, atMsOf(nth));
  return passes.dueMs(5);
}

it('a message is due after 10 s of later deliveries', () => {
  expect(dueMs((nth) => 500 * nth)).toBe(10_000);
  expect(dueMs((nth) => 100 * nth)).toBe(Infinity);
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

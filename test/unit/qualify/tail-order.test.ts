/** A stream holds 1 to 3 and 5, and a server is down from 100 s to 101 s. */
import { expect, it } from 'vitest';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { TailOrder } from '../../../src/qualify/tail-order.js';

const faults = new Disturbances();
faults.upset('kill', 100_000, true);
faults.release('kill', 101_000);

interface Given {
  /** Default: from 1 on, without a gap. */
  readonly numbers?: readonly number[];
  readonly start?: number;
  readonly atMs?: number;
}

function orderOf(seqs: readonly number[], { numbers, start = 1, atMs = 0 }: Given): TailOrder {
  const order = new TailOrder();
  order.begin(start, atMs);
  for (const [at, seq] of seqs.entries())
    order.add({ seq, deliverySeq: numbers?.[at] ?? at + 1, atMs: atMs + at });
  return order;
}

it.each<[number[], Given, string[]]>([
  [[1, 2, 3, 5], {}, []],
  [[1, 5], {}, ['skipped 2']],
  [[1, 5], { numbers: [1, 4] }, []],
  [[1, 2, 1, 2, 2], {}, ['redelivered 3']],
  [[1, 5, 1], { atMs: 102_000 }, []],
  [[1, 2, 2], { numbers: [1, 2, 2] }, ['redelivered 1']],
  [[1, 2, 3, 1], { numbers: [1, 2, 3, 1] }, ['redelivered 3']],
  [[1, 2, 3, 1], { numbers: [1, 2, 3, 1], atMs: 110_000 }, []],
  [[1, 5], { numbers: [1, 1], atMs: 110_000 }, ['skipped 2']],
  [[1, 2], { start: 3 }, []],
  [[3], { atMs: 107_000 }, ['skipped 2']],
])('it delivers %j, with %j', (seqs, given, found) => {
  const obstacles = orderOf(seqs, given).obstacles([5, 1, 2, 3], faults, () => Infinity);
  expect(obstacles.map(({ symptom, amount }) => `${symptom} ${amount}`)).toEqual(found);
});

it.each<[number[], Given, boolean]>([
  [[1, 2], {}, true],
  [[1, 2], { atMs: 100_000 }, false],
  [[1, 3, 5], { numbers: [1, 3, 5] }, false],
  [[], {}, false],
])('the deliveries %j, with %j, let it judge: %s', (seqs, given, hasJudged) => {
  expect(orderOf(seqs, given).hasJudged(faults)).toBe(hasJudged);
});

it('a message without a sequence is changed', () => {
  const order = Object.assign(new TailOrder(), { malformed: 2 });
  expect(order.obstacles([], faults, () => Infinity)).toMatchObject([
    { symptom: 'changed', amount: 2 },
  ]);
});

it('it may pass a message that had expired, and that a replica holds again', () => {
  const order = orderOf([3], { atMs: 107_000 });
  expect(order.obstacles([1, 2], faults, (seq) => seq * 100_000)).toMatchObject([{ amount: 1 }]);
});

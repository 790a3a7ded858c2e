import { expect, it } from 'vitest';
import { Ledger } from '../../../../src/qualify/ledger.js';
import { UpdateCounts } from '../../../../src/qualify/workloads/update-counts.js';

it.each([
  [[3, 3], false, []],
  [[3, 2], true, []],
  [[2, 2], true, ['exceeded']],
  [[1, 1], true, ['exceeded']],
])('after two updates the counts are %j: a doubt is %s, with %j', (thirds, hasDoubt, symptoms) => {
  const [ledger, counts] = [new Ledger(0), new UpdateCounts()];
  for (const [seq, third] of thirds.entries()) {
    const [message, other] = [ledger.add('a', 16, 0), ledger.add('a', 16, 0)];
    counts.begin();
    const mistakes = [
      counts.note(other, { seq: 9, attempt: 2 }, false),
      counts.note(message, { seq, attempt: 1 }, true),
      counts.note(message, { seq, attempt: 2 }, false),
    ];
    counts.end();
    mistakes.push(counts.note(message, { seq, attempt: third }, false));
    expect(mistakes).toEqual([undefined, 'a nak', 'the ack wait', undefined]);
  }
  expect(counts.hasDoubt).toBe(hasDoubt);
  expect(counts.obstacles('books').map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('a message that comes after the update is left alone, and leaves a doubt', () => {
  const counts = new UpdateCounts();
  counts.begin();
  counts.end();
  expect(counts.note(new Ledger(0).add('a', 16, 0), { seq: 1, attempt: 1 }, true)).toBeUndefined();
  expect(counts.hasDoubt).toBe(true);
});

import { expect, it } from 'vitest';
import { AppliedEntries } from '../../../../src/run/check/applied-entries.js';

const MANY_LAPS = 2 ** 20;

it.each([
  ['the same entries', 5, 1n, null],
  ['other entries', 5, 2n, 'r3'],
  ['the next entry', 6, 2n, null],
  ['a later entry in the same cell of the ring', 5 + MANY_LAPS, 2n, null],
])('a second replica applies %s', (_, index, hash, differsFrom) => {
  const memory = AppliedEntries.allocate();
  expect(new AppliedEntries(memory, 'r3').add(5, 1n)).toBeNull();
  expect(new AppliedEntries(memory, 'r1').add(index, hash)).toBe(differsFrom);
});

it('a replica that is far behind does not overwrite the record', () => {
  const memory = AppliedEntries.allocate();
  const [ahead, behind] = [new AppliedEntries(memory, 'r1'), new AppliedEntries(memory, 'r2')];
  ahead.add(5 + MANY_LAPS, 1n);
  expect(behind.add(5, 2n)).toBeNull();
  expect(behind.add(5 + MANY_LAPS, 2n)).toBe('r1');
});

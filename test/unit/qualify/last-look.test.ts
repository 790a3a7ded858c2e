/** A copy held three messages at 10 ms. A limit can have removed the first. */
import { expect, it } from 'vitest';
import { lossesSince } from '../../../src/qualify/last-look.js';

const COPY = { server: 'n1', held: new Map([1, 2, 3].map((seq) => [seq, null])), upTo: Infinity };

it.each<[string, [atMs: number, messages: number][], number[]]>([
  [
    'all',
    [
      [11, 3],
      [12, 3],
    ],
    [],
  ],
  [
    'all that it has to keep',
    [
      [11, 2],
      [12, 2],
    ],
    [],
  ],
  [
    'none, twice',
    [
      [11, 0],
      [12, 0],
    ],
    [2],
  ],
  [
    'none, once',
    [
      [11, 3],
      [12, 0],
    ],
    [],
  ],
  [
    'none, before it was read',
    [
      [8, 0],
      [9, 0],
    ],
    [],
  ],
])('it reports %s', (_, reports, amounts) => {
  const own = reports.map(([atMs, messages]) => ({ first: 1, last: 3, messages, atMs }));
  const removedMs = (seq: number): number => (seq === 1 ? 0 : Infinity);
  const found = lossesSince(10, [COPY], new Map([['n1', own]]), removedMs);
  expect(found.map(({ amount }) => amount)).toEqual(amounts);
});

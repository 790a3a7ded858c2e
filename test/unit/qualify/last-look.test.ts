/** A copy held three messages at 10 ms. A limit can have removed the first. */
import { expect, it } from 'vitest';
import {
  beyondLedger,
  goneAfterReading,
  lossesSince,
  setBacks,
} from '../../../src/qualify/last-look.js';
import { Ledger } from '../../../src/qualify/ledger.js';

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

it.each([
  ['was read', {}, 1],
  ['was never read', { wasRead: false }, 0],
  ['is held', { isHeld: true }, 0],
  ['may have come after the reading', { sentMs: 9_000 }, 0],
  ['met a limit', { mayLackMessages: true }, 0],
])('an unanswered message that %s', (_, given, length) => {
  const usual = { wasRead: true, isHeld: false, sentMs: 0, mayLackMessages: false };
  const { wasRead, isHeld, sentMs, mayLackMessages } = { ...usual, ...given };
  const ledger = new Ledger(0);
  const message = Object.assign(ledger.add('a', 16, sentMs), { wasRead });
  const held = new Map([[2, ledger.add('a', 16, 10_000)]]);
  if (isHeld) held.set(1, message);
  const stream = { origin: null, ledger, mayLackMessages };
  const faults = { passedUntilMs: (ms: number) => ms + 2_000 };
  expect(goneAfterReading(stream, [{ ...COPY, held }], faults)).toHaveLength(length);
});

it.each([
  [2, false, []],
  [3, false, [1]],
  [3, true, []],
])(
  'one message is acknowledged and one is open, and a copy ends at %i (markers: %s)',
  (last, hasMarkers, amounts) => {
    const ledger = new Ledger(0);
    ledger.add('a', 16, 0);
    ledger.acknowledge(ledger.add('a', 16, 100), 1);
    ledger.add('a', 16, 100);
    const watch = { sightings: new Map([['n1', [{ last }]]]) };
    const stream = { config: {}, hasMarkers, ledger, watch } as never;
    const found = beyondLedger(stream, ['n1'], { passedUntilMs: (sentMs) => sentMs + 10 });
    expect(found.map(({ amount }) => amount)).toEqual(amounts);
  },
);

it.each([
  [[3, 3], 0],
  [[3, 0], 0],
  [[0, 0], 1],
])('after the reading its last sequence is %j', (lasts, count) => {
  const own = [3, ...lasts].map((last, at) => ({ first: 4, last, messages: 0, atMs: 10 + at }));
  expect(setBacks(10, ['n1'], new Map([['n1', own]]))).toHaveLength(count);
});

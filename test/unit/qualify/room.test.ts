/** A stream that reports too many bytes must not excuse its refusals with them. */
import { expect, it } from 'vitest';
import { Ledger, type Published } from '../../../src/qualify/ledger.js';
import { Room } from '../../../src/qualify/room.js';
import type { TestedStream } from '../../../src/qualify/stream.js';

it.each([
  ['one large message among small ones', [4_000, 16, 16, 16], true],
  ['large messages', [4_000, 4_000, 16, 16], false],
])('whether a stream with %s has room, though it reports none', (_, sizes, hasRoom) => {
  const ledger = new Ledger(0);
  for (const size of sizes) ledger.add('a', size, 0);
  const stream = {
    ledger,
    publisher: { refused: [] },
    hasMarkers: false,
    subjectOf: ({ subject }: Published) => subject,
    revisions: { possible: [{ discard: 'new', max_bytes: 8_000 }] },
  } as unknown as TestedStream;
  const state = { messages: sizes.length, bytes: 8_000 };
  expect(new Room(stream).takes({ subject: 'a', size: 16 }, state)).toBe(hasRoom);
});

it.each([
  [1_500, Infinity],
  [2_500, 2_000],
])(
  'a limit of two messages that is removed at %i ms can refuse one from %d ms on',
  (untilMs, fromMs) => {
    const ledger = new Ledger(0);
    for (const atMs of [0, 1_000, 2_000]) ledger.add('a', 16, atMs);
    const periods = () => [
      { facts: { config: { discard: 'new', max_msgs: 2 } }, fromMs: 0, untilMs },
    ];
    const stream = {
      ledger,
      periods,
      origin: null,
      publisher: { refused: [] },
      subjectOf: () => 'a',
    };
    expect(new Room(stream as unknown as TestedStream).fullFromMs).toBe(fromMs);
  },
);

it.each([
  [{ max_bytes: 500 }, false, Infinity],
  [{ max_bytes: 500 }, true, 0],
  [{ max_msgs: 4 }, true, 2],
  [{ max_msgs_per_subject: 2, discard_new_per_subject: true }, false, Infinity],
  [{ max_msgs_per_subject: 1, discard_new_per_subject: true }, false, 2],
])(
  'a mirror with %j, whose messages can be marked (%s), is full from %d ms on',
  (limits, isMarked, fromMs) => {
    const ledger = new Ledger(0);
    for (const [atMs, subject] of ['a', 'b', 'a', 'b'].entries()) ledger.add(subject, 16, atMs);
    const config = { discard: 'new', ...limits };
    const stream = {
      ledger,
      periods: () => [{ facts: { config }, fromMs: 0, untilMs: Infinity }],
      origin: {},
      hasMarkers: true,
      isMarked: () => isMarked,
      publisher: { refused: [] },
      subjectOf: ({ subject }: Published) => subject,
    };
    expect(new Room(stream as unknown as TestedStream).fullFromMs).toBe(fromMs);
  },
);

it.each([
  ['the two that came since its report fill it', [2], 1],
  ['only a stale report would be full with them', [2, 4], 0],
])('a stream of three messages refuses one, and %s', (_, lasts, count) => {
  const ledger = new Ledger(0);
  for (const seq of [1, 2, 3, 4]) ledger.acknowledge(ledger.add('a', 16, seq), seq);
  const message = ledger.add('a', 16, 5);
  const reports = lasts.map(
    (last) => [last, [{ first: last, last, messages: 1, atMs: 2 }]] as const,
  );
  const config = { discard: 'new', max_msgs: 3 };
  const stream = {
    ledger,
    hasMarkers: false,
    periods: () => [{ facts: { config }, fromMs: 0, untilMs: Infinity }],
    publisher: { refused: [{ message, response: 'maximum messages exceeded' }] },
    subjectOf: () => 'a',
    watch: { sightings: new Map(reports) },
  };
  expect(new Room(stream as unknown as TestedStream).rightlyRefused.size).toBe(count);
});

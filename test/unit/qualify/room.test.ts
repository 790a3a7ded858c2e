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

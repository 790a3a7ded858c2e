import { expect, it } from 'vitest';
import type { StoredMessage } from '../../../src/core/stream/types.js';
import { Ledger, type Published } from '../../../src/qualify/ledger.js';
import { unfoundSubjects } from '../../../src/qualify/lookups.js';

const stream = { name: 'S', subjectOf: ({ subject }: Published) => subject };
const stored = (seq: number, subject = 'a'): StoredMessage =>
  ({ seq, subject: Buffer.from(subject) }) as unknown as StoredMessage;

it.each([
  ['its last message', stored(2), stored(2), 0],
  ['a later one', stored(3), null, 0],
  ['none, after a removal', null, null, 0],
  ['none', null, stored(2), 1],
  ['an earlier one', stored(1), stored(2), 1],
  ['that of another subject', stored(3, 'b'), stored(2), 1],
])('a read of a subject gives %s', async (_, last, bySequence, length) => {
  const ledger = new Ledger(0);
  const held = new Map([1, 2].map((seq) => [seq, ledger.add('a', 16, 0)]));
  const admin = {
    lastMessage: () => Promise.resolve(last),
    messageAt: () => Promise.resolve(bySequence),
  };
  expect(await unfoundSubjects(admin, stream, held)).toHaveLength(length);
});

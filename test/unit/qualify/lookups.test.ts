import { expect, it } from 'vitest';
import type { StoredMessage } from '../../../src/core/stream/types.js';
import { Ledger, type Found, type Published } from '../../../src/qualify/ledger.js';
import { Lookups } from '../../../src/qualify/lookups.js';

const ledger = new Ledger(0);
const messages = [1, 2, 3].map(() => ledger.add('a', 16, 0));
const stream = {
  name: 'S',
  ledger,
  subjectOf: ({ subject }: Published) => subject,
  identify: ({ payload }: Found) => ledger.identify(payload),
};

/** @param nth  the message whose payload it has; 0: none */
function stored(seq: number, nth = seq, subject = 'a'): StoredMessage {
  const payload = nth === 0 ? Buffer.from('other') : ledger.payloadOf(messages[nth - 1]!);
  return { seq, payload, subject: Buffer.from(subject), headers: Buffer.alloc(0), timestamp: 0n };
}

async function countOf(
  seqs: readonly number[],
  last: StoredMessage | null,
  bySequence: StoredMessage | null,
  removedMs = Infinity,
): Promise<number> {
  const admin = {
    lastMessage: () => Promise.resolve(last),
    messageAt: () => Promise.resolve(bySequence),
  };
  const lookups = new Lookups(admin, stream);
  await lookups.ask(new Map(seqs.map((seq) => [seq, messages[seq - 1]!])));
  return lookups.obstacles(() => removedMs).length;
}

it.each([
  ['its last message', stored(2), stored(2), 0],
  ['a later one', stored(3), stored(3), 0],
  ['a later one that is removed', stored(3), null, 1],
  ['an earlier payload under a later sequence', stored(3, 1), stored(3), 1],
  ['none, from a leader with other messages', null, stored(2, 2, 'b'), 0],
  ['none', null, stored(2), 1],
  ['none, nor does one by sequence', null, null, 1],
  ['an earlier one', stored(1), stored(2), 1],
  ['that of another subject', stored(3, 3, 'b'), stored(2), 1],
  ['another payload', stored(2, 0), stored(2), 1],
  ['an earlier payload', stored(2, 1), stored(2), 1],
  ['another sequence', stored(9, 2), stored(2), 1],
])('a read of a subject gives %s', async (_, last, bySequence, count) => {
  expect(await countOf([1, 2], last, bySequence)).toBe(count);
});

it('a removal explains a message that is found in neither way', async () => {
  expect([await countOf([2], null, null, 0), await countOf([2], null, stored(2), 0)]).toEqual([
    0, 1,
  ]);
});

it.each([
  ['none', null, null, 0],
  ['what the leader still holds', stored(2), stored(2), 0],
  ['what is removed', stored(2), null, 1],
])('a read of an emptied subject gives %s', async (_, last, bySequence, count) => {
  expect(await countOf([], last, bySequence)).toBe(count);
});

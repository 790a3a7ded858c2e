import { expect, it } from 'vitest';
import type { StoredMessage } from '../../../src/core/stream/types.js';
import { Ledger, type Found, type Published } from '../../../src/qualify/ledger.js';
import { Lookups } from '../../../src/qualify/lookups.js';

const ledger = new Ledger(0);
const messages = [1, 2, 3].map(() => ledger.add('a', 16, 0));
for (const message of messages) ledger.acknowledge(message, message.id + 1);
const stream = {
  name: 'S',
  config: { name: 'S' },
  ledger,
  subjectOf: ({ subject }: Published) => subject,
  identify: ({ payload }: Found) => ledger.identify(payload),
};

/** @param nth  the message whose payload it has; 0: none */
function stored(seq: number, nth = seq, subject = 'a'): StoredMessage {
  const payload = nth === 0 ? Buffer.from('other') : ledger.payloadOf(messages[nth - 1]!);
  return { seq, payload, subject: Buffer.from(subject), headers: Buffer.alloc(0), timestamp: 0n };
}

/** The reading has ended at sequence 2. */
async function symptomsOf(
  seqs: readonly number[],
  last: StoredMessage | null,
  bySequence: StoredMessage | null,
  removedMs = Infinity,
): Promise<string> {
  const admin = {
    lastMessage: () => Promise.resolve(last),
    messageAt: () => Promise.resolve(bySequence),
  };
  const lookups = new Lookups(admin, stream);
  await lookups.ask(new Map(seqs.map((seq) => [seq, messages[seq - 1]!])), 2);
  return lookups
    .obstacles(() => removedMs)
    .map(({ symptom }) => symptom)
    .join();
}

it.each([
  ['its last message', stored(2), stored(2), ''],
  ['a later one', stored(3), stored(3), ''],
  ['a later one that is removed', stored(3), null, 'misreported'],
  ['none', null, stored(2), 'misreported'],
  ['none, nor does one by sequence', null, null, 'misreported'],
  ['an earlier one', stored(1), stored(2), 'misreported'],
  ['an earlier one of another subject', stored(1, 1, 'b'), stored(2), 'changed'],
  ['another payload under an earlier sequence', stored(1, 0), stored(2), 'changed'],
  ['that of another subject', stored(3, 3, 'b'), stored(2), 'changed'],
  ['another payload', stored(2, 0), stored(2), 'changed'],
  ['an earlier payload', stored(2, 1), stored(2), 'changed'],
  ['an earlier payload under a later sequence', stored(3, 1), stored(3), 'changed'],
])('a read of a subject gives %s', async (_, last, bySequence, symptoms) => {
  expect(await symptomsOf([1, 2], last, bySequence)).toBe(symptoms);
});

it('a removal explains only a message that is found in neither way', async () => {
  expect(await symptomsOf([2], null, null, 0)).toBe('');
  expect(await symptomsOf([2], null, stored(2), 0)).toBe('misreported');
});

it.each([
  ['none', null, null, ''],
  ['what has come since', stored(3), stored(3), ''],
  ['what is removed', stored(2), stored(2), 'misreported'],
])('a read of an emptied subject gives %s', async (_, last, bySequence, symptoms) => {
  expect(await symptomsOf([], last, bySequence)).toBe(symptoms);
});

import { expect, it, vi } from 'vitest';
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
  sent: messages,
  subjectOf: ({ subject }: Published) => subject,
  identify: ({ payload }: Found) => ledger.identify(payload),
};

/** @param nth  the message whose payload it has; 0: none */
function stored(seq: number, nth = seq, subject = 'a'): StoredMessage {
  const payload = nth === 0 ? Buffer.from('other') : ledger.payloadOf(messages[nth - 1]!);
  return { seq, payload, subject: Buffer.from(subject), headers: Buffer.alloc(0), timestamp: 0n };
}

function heldOf(seqs: readonly number[]): Map<number, Published> {
  return new Map(seqs.map((seq) => [seq, messages[seq - 1]!]));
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
  await lookups.ask({ held: heldOf(seqs) }, 2);
  return lookups
    .obstacles(() => removedMs)
    .filter(({ parts }) => parts.includes('subjects'))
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

it.each([
  ['the message', stored(1), Infinity, []],
  ['none', null, Infinity, ['misreported']],
  ['none, after a removal', null, 0, []],
  ['another message', stored(1, 2), 0, ['changed']],
])('a get by sequence gives %s', async (_, first, removedMs, symptoms) => {
  const admin = {
    lastMessage: () => Promise.resolve(stored(2)),
    messageAt: (_: string, seq: number) => Promise.resolve(seq === 1 ? first : stored(seq)),
  };
  const lookups = new Lookups(admin, stream);
  await lookups.ask({ held: heldOf([1, 2]) }, 2);
  expect(lookups.obstacles(() => removedMs).map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  ['that it holds', null, stored(2, 0), ['misreported']],
  ['that has expired', null, null, []],
  ['and gives what that has replaced', stored(1), null, ['misreported']],
])('a read by subject denies a delete marker %s', async (_, last, marker, symptoms) => {
  const admin = {
    lastMessage: () => Promise.resolve(last),
    messageAt: (_: string, seq: number) => Promise.resolve(seq === 2 ? marker : null),
  };
  const lookups = new Lookups(admin, stream);
  await lookups.ask({ held: new Map(), markers: new Map([[2, 'a']]) }, 2);
  expect(lookups.obstacles(() => Infinity).map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('a busy subject is asked for among many that have one message', async () => {
  const own = new Ledger(0);
  const subjects = Array.from({ length: 1_000 }, (_, at) => (at === 1 || at === 2 ? 'a' : `${at}`));
  const held = new Map(subjects.map((subject, at) => [at + 1, own.add(subject, 16, 0)]));
  const lastMessage = vi.fn((_: string, _subject: string) => Promise.resolve(null));
  const admin = { lastMessage, messageAt: () => Promise.resolve(null) };
  await new Lookups(admin, { ...stream, sent: [...own.messages] }).ask({ held }, 1_000);
  expect(lastMessage).toHaveBeenCalledWith('S', 'a');
});

it.each([
  ['none', null, []],
  ['it', stored(1), ['misreported']],
  ['the next one', stored(2), ['changed']],
  ['the next one under its sequence', stored(1, 2), ['changed']],
])('a get of a removed message gives %s', async (_, first, symptoms) => {
  const admin = {
    lastMessage: () => Promise.resolve(stored(2)),
    messageAt: (_: string, seq: number) => Promise.resolve(seq === 1 ? first : stored(seq)),
  };
  const lookups = new Lookups(admin, stream);
  await lookups.ask({ held: heldOf([2]) }, 2);
  expect(lookups.obstacles(() => 0).map(({ symptom }) => symptom)).toEqual(symptoms);
  const ofFollower = lookups.obstacles(() => 0, false).map(({ symptom }) => symptom);
  expect(ofFollower).toEqual(symptoms.filter((each) => each === 'changed'));
});

it('the emptied subjects of each source are asked for', async () => {
  const lastMessage = vi.fn().mockResolvedValue(null);
  const sent = [...messages, new Ledger(1).add('b', 16, 0)];
  const admin = { lastMessage, messageAt: () => Promise.resolve(null) };
  await new Lookups(admin, { ...stream, sent }).ask({ held: heldOf([]) }, 2);
  expect(lastMessage).toHaveBeenCalledWith('S', 'b');
});

/** The run's own connection holds sequences 41 to 100. */
import { expect, it } from 'vitest';
import { otherAnswer } from '../../../src/qualify/other-answers.js';

const STATE = { first_seq: 41, last_seq: 100, messages: 60 };

type Get = (seq: number) => object | null;

function storedAt(seq: number, text = 'published'): object {
  const [subject, payload] = [Buffer.from('a'), Buffer.from(text)];
  return { seq, timestamp: 1n, subject, payload, headers: Buffer.alloc(0) };
}

function adminOf(get: Get, changes: object = {}): never {
  return {
    streamInfo: () => Promise.resolve({ state: { ...STATE, ...changes } }),
    messageAt: (_: string, seq: number) => Promise.resolve(get(seq)),
  } as never;
}

const none: Get = () => null;
const inTheMiddle: Get = (seq) => storedAt(seq, seq > 60 && seq < 70 ? 'cut' : undefined);

it.each<[string, Get, Get, object, string | null]>([
  ['the same', storedAt, storedAt, {}, null],
  ['a removed message', none, storedAt, {}, 'wrongMessage'],
  ['no message', storedAt, none, {}, 'difference'],
  ['a last sequence that is too low', storedAt, storedAt, { last_seq: 99 }, 'difference'],
  ['one that is too high', storedAt, storedAt, { last_seq: 101 }, 'difference'],
  ['another count', storedAt, storedAt, { messages: 0 }, 'difference'],
  ['a count that is too high', storedAt, storedAt, { messages: 61 }, 'difference'],
  ['no answer', storedAt, () => Promise.reject(new Error('time-out')), {}, 'failure'],
  ['the neighbour', storedAt, (seq) => storedAt(seq - 1), {}, 'wrongMessage'],
  ['other payloads in the middle', storedAt, inTheMiddle, {}, 'wrongMessage'],
])('another server gives %s', async (_, own, other, changes, kind) => {
  const answer = await otherAnswer('S', adminOf(own), adminOf(other, changes));
  expect(answer?.kind ?? null).toBe(kind);
});

it('a message may be removed between two gets', async () => {
  const asked = new Set<number>();
  const once: Get = (seq) => (asked.has(seq) ? null : storedAt(seq));
  const other: Get = (seq) => {
    asked.add(seq);
    return null;
  };
  expect(await otherAnswer('S', adminOf(once), adminOf(other))).toBeNull();
});

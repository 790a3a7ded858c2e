import { expect, it, vi } from 'vitest';
import { countsBy } from '../../../src/base/collections.js';
import { createPrng } from '../../../src/base/prng.js';
import { API_ERROR } from '../../../src/nats/assumptions.js';
import type { Entrances } from '../../../src/qualify/entrances.js';
import { Ledger } from '../../../src/qualify/ledger.js';
import { wrongAcknowledgements } from '../../../src/qualify/misreports.js';
import { Publisher } from '../../../src/qualify/publisher.js';

function subjectsOf(wildcards: readonly string[], length = 100): string[] {
  const load = { subjects: ['s.a'], wildcards, rate: 20, sizes: [16] };
  const publisher = new Publisher(null as never, null as never, load, createPrng(1));
  return Array.from({ length }, () => publisher.nextSubject());
}

it('the load has a busy subject, some with one message, and some that fall idle after three', () => {
  const counts = [...countsBy(subjectsOf(['s.*']), (subject) => subject).values()];
  expect(Object.fromEntries(countsBy(counts, (count) => count))).toEqual({ 1: 20, 3: 5, 65: 1 });
});

it('its new subjects differ in more than 48 letters at one place', () => {
  const letters = subjectsOf(['s.*'], 400).flatMap((each) => /once(.)/.exec(each)?.[1] ?? []);
  expect(new Set(letters).size).toBeGreaterThan(48);
});

it('without a wildcard it keeps to its subjects', () => {
  expect(new Set(subjectsOf([]))).toEqual(new Set(['s.a']));
});

it('each size has its outcome before the faults begin', async () => {
  const load = { subjects: ['s.a'], wildcards: [], rate: 50, sizes: [16, 16, 100, 4_096] };
  const publisher = new Publisher(null as never, null as never, load, createPrng(1));
  const publish = vi
    .spyOn(publisher, 'publish')
    .mockImplementation((subject, size) =>
      Promise.resolve({ id: 0, subject, size, sentMs: 0, seq: 1 }),
    );
  const started = new AbortController();
  await publisher.run({ ofLoad: [{}] } as unknown as Entrances, started.signal, () =>
    started.abort(),
  );
  expect(publish.mock.calls.map(([, size]) => size)).toEqual([16, 100, 4_096]);
});

it('a response that is no JSON is noted, and refuses nothing', async () => {
  const load = { subjects: ['s.a'], wildcards: [], rate: 20, sizes: [16] };
  const json = (): unknown => JSON.parse('{"stream":"S","se');
  const admin = { connection: { request: () => Promise.resolve({ json }) } };
  const publisher = new Publisher(admin as never, new Ledger(0), load, createPrng(1));
  await publisher.publish('s.a', 16);
  expect(publisher).toMatchObject({ hadMalformed: true, refused: [] });
});

it('only a message with an id can be in process', async () => {
  const load = { subjects: ['s.a'], wildcards: [], rate: 20, sizes: [16] };
  const json = (): unknown => ({ error: { code: 409, err_code: API_ERROR.messageIdInFlight } });
  const admin = { connection: { request: () => Promise.resolve({ json }) } };
  const publisher = new Publisher(admin as never, new Ledger(0), load, createPrng(1));
  const message = await publisher.publish('s.a', 16);
  await publisher.send('s.a', { 'Nats-Msg-Id': 'a' });
  expect(publisher.refused).toMatchObject([{ message }]);
});

it.each([
  ['as a duplicate', { stream: 'S', seq: 1, duplicate: true }, []],
  ['with a new sequence', { stream: 'S', seq: 2 }, []],
  ['with the old sequence, as new', { stream: 'S', seq: 1 }, ['flags']],
  ['with an empty stream', { stream: '', seq: 2 }, ['names']],
  ['by another stream', { stream: 'T', seq: 1, duplicate: true }, ['names']],
])('a repeated id is acknowledged %s', async (_, second, parts) => {
  const load = { subjects: ['s.a'], wildcards: [], rate: 20, sizes: [16] };
  const answers = [{ stream: 'S', seq: 1 }, second];
  const admin = { connection: { request: () => Promise.resolve({ json: () => answers.shift() }) } };
  const ledger = new Ledger(0);
  const publisher = new Publisher(admin as never, ledger, load, createPrng(1));
  while (answers.length > 0) await publisher.send('s.a', { 'Nats-Msg-Id': 'a' });
  expect(wrongAcknowledgements(publisher, 'S').flatMap((each) => each.parts)).toEqual(parts);
  expect(ledger.messages.filter(({ seq }) => seq === 1)).toHaveLength(1);
});

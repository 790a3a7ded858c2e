import { expect, it, vi } from 'vitest';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import {
  actsAsDurable,
  identityOf,
  isNearlyDurable,
  isReliedOn,
  uncheckedConsumers,
  withoutReplaced,
} from '../../../../../src/kit/service/search/consumers.js';

it('an ephemeral consumer is replaced by a later one with its filter', () => {
  const consumers = [
    ['Kx7fQ2mB', 3, {}],
    ['QbertXyz', 1, {}],
    ['Zz9wE4rT', 1, { filter_subject: 'in.paid' }],
    ['books', 0, { durable_name: 'books' }],
  ] as const;
  const listed = consumers.map(([name, second, config]) => {
    return {
      stream: 'IN',
      name,
      info: { config, created: `2026-01-01T00:00:0${second}.123456789Z` },
    };
  });
  expect(
    withoutReplaced(listed, null)
      .map(({ name }) => name)
      .sort(),
  ).toEqual(['Kx7fQ2mB', 'Zz9wE4rT', 'books']);
});

it.each([
  ['EKYOWWN8', '>'],
  ['payments', 'payments'],
  ['books', 'books'],
])('after a trial with the consumer payments, %s is known as %s', (name, identity) => {
  expect(identityOf(name, {}, new Set(['payments']))).toBe(identity);
});

it.each([
  ['books', { durable_name: 'books', inactive_threshold: 5e9 }, true],
  ['books', { inactive_threshold: 30e9 }, true],
  ['books', { inactive_threshold: 5e9 }, false],
  ['books', { inactive_threshold: 300e9, ack_policy: 'none' }, false],
  ['Kx7fQ2mB', { inactive_threshold: 300e9 }, false],
  ['qbertxyz', { inactive_threshold: 300e9 }, false],
])('whether %s with %j acts as a durable: %s', (name, config, expected) => {
  const consumer = { stream: 'IN', name, info: { config } };
  expect(actsAsDurable(consumer, new Set(['books']))).toBe(expected);
});

it.each([
  ...['s3-uploader', 'orders-v2-worker', 'worker_001', 'OrdersV2', 'Payments'].map(
    (name) => [name, true] as const,
  ),
  ...['Kx7fQ2mB', 'worker-31040', 'worker-a8k2', 'QbertXyzAbcDEFghijklmn'].map(
    (name) => [name, false] as const,
  ),
])('in each trial, the name %s lasts: %s', (name, expected) => {
  const consumer = { stream: 'IN', name, info: { config: { inactive_threshold: 300e9 } } };
  expect(actsAsDurable(consumer, null)).toBe(expected);
  expect(actsAsDurable(consumer, new Set([name]))).toBe(expected);
  expect(identityOf(name, consumer.info.config, new Set([name]))).toBe(expected ? name : '>');
});

it.each([
  ['books', 10, true],
  ['userSync', 300, true],
  ['books', 300, false],
  ['Kx7fQ2mB', 5, false],
])('a pass names the consumer %s, which expires after %i s: %s', (name, seconds, expected) => {
  const info = { config: { inactive_threshold: seconds * 1e9 } };
  expect(isNearlyDurable({ stream: 'IN', name, info })).toBe(expected);
});

it.each<[string, uses: string, isEnded: boolean, isGone: boolean, boolean]>([
  ['nobody has read yet', '', false, false, true],
  ['rests beside an unnamed one', 'api:own api:Kx7fQ2mB api:own - - - - -', false, false, true],
  ['is followed by an unnamed one', 'api:own api:Kx7fQ2mB', true, false, true],
  ['an ended process has read', 'api:own', true, false, true],
  ['is read beside another', 'api:own api:other api:own', true, false, true],
  ['a process has just read before another', 'api:own api:other', false, false, true],
  ['a process has left for another', 'api:own - - - - - api:other', false, false, false],
  ['rests beside another', 'api:own api:other api:own - - - - -', false, false, true],
  ['got a last pull beside a new name', 'api:own api:own-2 api:own - - - - -', false, false, false],
  ['is followed by a replay', 'api:own api:replay', true, false, true],
  ['a process polls seldom', 'api:own api:other - - - - - api:own - - - - -', false, false, true],
  ['the next process has replaced by a longer name', 'api:own api:own-4f9k2m', true, false, false],
  ['is drawn, and replaced by any name', 'api:drawn api:cache-4f9k2m', true, false, false],
  ['the next process has replaced', 'api:own api:other', true, false, false],
  ['a process has deleted and replaced', 'api:own api:other', false, true, false],
  ['is followed by one with another filter', 'api:own api:paid', true, false, true],
  ['is followed by a look at the stream', 'api:own api:look', true, false, true],
  ['is followed by that of another service', 'api:own mail:other', true, false, true],
])('whether a named consumer that %s is relied on', (_, uses, isEnded, isGone, expected) => {
  const traffic = Object.assign(new Traffic(), { earlierConsumers: new Set(['own', 'other']) });
  const infoOf = (name: string) => ({
    config: {
      inactive_threshold: name === 'replay' ? 5e9 : 300e9,
      ...(name === 'paid' && { filter_subject: 'in.paid' }),
      ...(name === 'look' && { ack_policy: 'none' }),
    },
  });
  using clock = vi.spyOn(Date, 'now');
  for (const [second, use] of uses.split(' ').entries()) {
    clock.mockReturnValue(1e12 + 1_000 * second);
    const [instance = '', name] = use.split(':');
    if (name === undefined) continue;
    traffic.stream('IN').addConsumer(name, infoOf(name), true);
    traffic.stream('IN').consumer(name).addUse(instance, { isEnded });
  }
  const name = /:(\S+)/.exec(uses)?.[1] ?? 'own';
  const own = { stream: 'IN', name, info: infoOf(name) };
  expect(isReliedOn(own, traffic, isGone)).toBe(expected);
});

it.each([
  [['in.a'], ['whether messages were left in books when its filter changed']],
  [['in.b', 'in.a', 'in.c'], []],
  [['>'], []],
])('a consumer of two subjects gets the filters %j', (filters, lines) => {
  const traffic = Object.assign(new Traffic(), { earlierConsumers: new Set(['books']) });
  traffic.steps.push({ stream: 'IN' } as never);
  for (const own of [['in.a', 'in.b'], filters])
    traffic.stream('IN').addConsumer('books', { config: { filter_subjects: own } }, true);
  expect(uncheckedConsumers(traffic)).toEqual(lines);
});

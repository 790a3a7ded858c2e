import { expect, it } from 'vitest';
import type { Exchange } from '../../../../../src/kit/service/outside/exchanges.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import {
  mayOweWork,
  wasInterrupted,
} from '../../../../../src/kit/service/search/effects/dependency.js';

it.each([
  ['asks only in handlers, and has given its message back', ['seq 1'], 'nak', false],
  ['has acknowledged a message during the outage', ['seq 1'], 'ack', true],
  ['also asks outside its handlers', ['seq 1', null], 'nak', true],
  ['has not asked yet', [], 'nak', true],
] as const)('whether a retry is awaited from a service that %s', (_, labels, kind, isAwaited) => {
  const traffic = new Traffic();
  for (const label of labels) traffic.exchanges.add({ service: 'a', atMs: 1, label } as Exchange);
  traffic.pass({ service: 'a', kind, label: 'seq 2', subject: 'jobs' }, true);
  expect(mayOweWork('a', traffic, 2)).toBe(isAwaited);
});

it('an outage has no proof unless the port was seen to refuse', () => {
  const outage = { endedMs: 0, names: ['db'], lengthMs: 5_000, messages: 1, closed: 1, asking: 0 };
  const misses = [true, false].map(
    (isRefusing) =>
      wasInterrupted({ ...outage, isRefusing }, { point: { fault: 'dependencyOutage' } }).miss,
  );
  expect(misses).toEqual([null, 'noEffect']);
});

it.each([
  [0, true],
  [1, false],
])('an outage before any work, which %i messages met, is named: %s', (messages, isNamed) => {
  const outage = {
    endedMs: 0,
    names: ['db'],
    lengthMs: 5_000,
    closed: 0,
    asking: 0,
    isRefusing: true,
  };
  const point = { fault: 'dependencyOutage', service: 'shop', at: 'ready', hold: 2 } as const;
  const { notTested } = wasInterrupted({ ...outage, messages }, { point });
  expect(notTested.includes('an outage of db at the first message of shop')).toBe(isNamed);
});

it.each([
  [0, false],
  [1, true],
])('an outage closes a connection while %i await a response', (asking, isNamed) => {
  const outage = { endedMs: 0, names: ['db'], lengthMs: 5_000, messages: 1, closed: 1, asking };
  const point = { fault: 'dependencyOutage', service: 'shop', at: 'idle' } as const;
  const { notTested } = wasInterrupted({ ...outage, isRefusing: true }, { point });
  expect(notTested.includes('an outage of db that closes an idle connection of shop')).toBe(
    isNamed,
  );
});

it.each([0, 1])('an idle outage that %i messages have met', (messages) => {
  const outage = { endedMs: 0, names: ['db'], lengthMs: 5_000, messages, closed: 1, asking: 0 };
  const point = { fault: 'dependencyOutage', at: 'idle' } as const;
  const { notTested } = wasInterrupted({ ...outage, isRefusing: true }, { point });
  expect(notTested.includes('a message during each idle outage of db')).toBe(messages === 0);
});

import { afterEach, expect, it, vi } from 'vitest';
import { awaitWork } from '../../../../../src/kit/service/search/await-work.js';
import { Gate } from '../../../../../src/kit/service/search/gate.js';
import type { Injection } from '../../../../../src/kit/service/search/injection.js';
import type { Service } from '../../../../../src/kit/service/service.js';

afterEach(() => void vi.useRealTimers());

it.each([
  ['that its filter excludes', 'IN', 0],
  ['that another service may pass on', 'OTHER', 1],
])('a timed wait follows a message %s at once or not: %s, %i', async (_, stream, held) => {
  vi.useFakeTimers();
  const gate = new Gate();
  gate.close();
  void gate.pass(true, { stream, subject: 'in.order' });
  void gate.pass(true, { stream: 'IN', subject: 'in.refund' });
  const info = { config: { filter_subject: 'in.refund' } };
  const parts = {
    signal: new AbortController().signal,
    client: { ask: () => Promise.resolve([]) },
    traffic: {
      createdConsumers: [{ stream: 'IN', name: 'refunds', info }],
      earlierConsumers: null,
    },
    patience: { until: (_what: string, _limit: object, look: () => unknown) => look() },
    defaultWithin: () => '1m',
  };
  const services = [{ proxies: { observer: { reads: () => true } } } as unknown as Service];
  const on = { gate, parts, sending: () => gate.waiting } as unknown as Injection;
  await awaitWork({ what: 'work', services, isMet: () => false, onDelay: vi.fn() }, on);
  expect(gate.waiting).toBe(held);
});

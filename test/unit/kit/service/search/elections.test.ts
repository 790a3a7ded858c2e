import { expect, it, vi } from 'vitest';
import { watchElections } from '../../../../../src/kit/service/search/effects/elections.js';
import type { TestParts } from '../../../../../src/kit/service/test-parts.js';

it.each(['streamInfo', 'consumerInfo'] as const)(
  'a crash is over when %s names a leader again',
  async (request) => {
    const replicas = [{ name: 'n2' }, { name: 'n3' }];
    const led = { config: { num_replicas: 3 }, cluster: { leader: 'n1', replicas } };
    const admin = {
      streamNames: () => Promise.resolve(['IN']),
      consumerNames: () => Promise.resolve(['books']),
      streamInfo: vi.fn().mockResolvedValue(led),
      consumerInfo: vi.fn().mockResolvedValue(led),
    };
    const ask = (question: (of: typeof admin) => unknown): unknown => question(admin);
    const client = { ask, requestWithRetries: ask } as unknown as TestParts['client'];
    const untilLed = await watchElections({ client, signal: new AbortController().signal });
    admin[request]
      .mockClear()
      .mockRejectedValueOnce(new Error('no answer'))
      .mockResolvedValueOnce({ cluster: { replicas } });
    expect(await untilLed()).toEqual([]);
    expect(admin[request]).toHaveBeenCalledTimes(3);
  },
);

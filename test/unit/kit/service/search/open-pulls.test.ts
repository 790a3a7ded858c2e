import { expect, it, vi } from 'vitest';
import { untilPulling } from '../../../../../src/kit/service/search/open-pulls.js';
import type { Service } from '../../../../../src/kit/service/service.js';
import type { TestParts } from '../../../../../src/kit/service/test-parts.js';
import { deliveryOf } from '../../../../support/nats/steps.js';

it.each([
  [[false], 0],
  [[true], 3],
  [[true, false], 3],
  [[true, true], 4],
])('instances that pull (%j) are idle after %i looks at their consumer', async (pull, looks) => {
  const ask = vi.fn().mockRejectedValueOnce(new Error('no leader'));
  for (const waiting of [0, 1, 2]) ask.mockResolvedValueOnce({ num_waiting: waiting });
  const instances = pull.map((has) => ({ proxies: { observer: { hasPulled: () => has } } }));
  const traffic = { steps: [deliveryOf(1), deliveryOf(2)] };
  const parts = { client: { ask }, traffic, signal: new AbortController().signal };
  await untilPulling(instances as unknown as Service[], parts as unknown as TestParts);
  expect(ask).toHaveBeenCalledTimes(looks);
});

import { expect, it } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import { API_ERROR } from '../../../src/nats/assumptions.js';
import { listConsumers } from '../../../src/testbed/client.js';

const DENIED = new LockstepError('originRefused', 'gone', { apiError: API_ERROR.consumerNotFound });

/** The consumer `job` is not found, and is in that many lists of names. */
function adminWith(lists: number): never {
  return {
    streamNames: () => Promise.resolve(['IN']),
    consumerNames: () => Promise.resolve(lists-- > 0 ? ['job', 'books'] : ['books']),
    consumerInfo: (_: string, name: string) =>
      name === 'job' ? Promise.reject(DENIED) : Promise.resolve({}),
  } as never;
}

it('leaves out a consumer that is deleted while they are listed', async () => {
  expect(await listConsumers(adminWith(1))).toEqual([{ stream: 'IN', name: 'books', info: {} }]);
});

it('does not leave out one that a server denies, though it exists', async () => {
  await expect(listConsumers(adminWith(Infinity))).rejects.toBe(DENIED);
});

import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { deletes } from '../../../../src/qualify/workloads/deletes.js';

it.each([
  ['works', 2, true, false],
  ['has no message', null, true, true],
  ['gets no answer', 2, false, true],
])('a purge before the faults that %s', async (_, seq, isAnswered, isNamed) => {
  const client = deletes.clientOf({
    configs: () => [{ name: 'S', subjects: ['s.*'] }],
    prng: createPrng(1),
    publisher: { send: () => ({ message: { seq } }) },
    admin: { purge: () => (isAnswered ? Promise.resolve(1) : Promise.reject(new Error('no'))) },
  } as never);
  await client.prepare!(2);
  expect(client.untested!.includes('a purge before the faults')).toBe(isNamed);
});

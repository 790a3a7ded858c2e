import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { deletes, DEPTHS } from '../../../../src/qualify/workloads/deletes.js';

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

it.each([
  [1, true, [DEPTHS.deep]],
  [1, false, [DEPTHS.deep, DEPTHS.spared]],
  [2, true, [DEPTHS.spared]],
])('with seed %i and idle subjects: %s, a pass names %j', async (seed, hasOwnSubjects, topics) => {
  const client = deletes.clientOf({
    configs: () => [{ name: 'S', subjects: ['s.*'] }],
    prng: createPrng(1),
    publisher: { hasOwnSubjects, nextSubject: () => 's', publish: () => ({ seq: 2 }) },
  } as never);
  await client.beforeFill!(seed);
  await client.prepare!(seed);
  expect(client.untested!.filter((each) => Object.values<string>(DEPTHS).includes(each))).toEqual(
    topics,
  );
});

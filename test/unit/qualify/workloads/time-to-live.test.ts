import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { timeToLive } from '../../../../src/qualify/workloads/time-to-live.js';

it.each([
  [{}, 0],
  [{ max_msgs_per_subject: 1 }, 30],
])('with %j, %i of 70 messages have a subject to themselves', async (limits, count) => {
  const subjects: string[] = [];
  const client = timeToLive.clientOf({
    configs: () => [{ name: 'S', subjects: ['s.*'], ...limits }],
    disturbances: { areOn: true },
    prng: createPrng(1),
    publisher: { send: (subject: string) => ({ message: subjects.push(subject), failure: null }) },
  } as never);
  while (subjects.length < 70) await client.load!.step();
  const lone = subjects.filter((each) => subjects.indexOf(each) === subjects.lastIndexOf(each));
  expect(lone).toHaveLength(count);
});

import { setImmediate as nextIteration } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createPrng } from '../../../../../src/base/prng.js';
import { runInLanes, type Job } from '../../../../../src/kit/service/search/lanes.js';

function jobOf(
  result: number,
  turns: number,
  onLane: (lane: number, by: number) => void,
): Job<number> {
  const run = async (lane: number, signal: AbortSignal): Promise<number> => {
    onLane(lane, 1);
    for (let turn = 0; turn < turns && !signal.aborted; turn++) await nextIteration();
    onLane(lane, -1);
    signal.throwIfAborted();
    return result;
  };
  return { isSlow: turns > 10, run };
}

it('drawn jobs have the same results in any number of lanes, and a lane has one at a time', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const results = Array.from({ length: prng.between('jobs', 0, 12) }, (_, at) =>
      prng.chance('fails', 1, 6) ? -1 - at : at,
    );
    const busy = [0, 0, 0, 0];
    const onLane = (lane: number, by: number): void => expect((busy[lane]! += by)).toBeLessThan(2);
    const jobs = results.map((result) => jobOf(result, prng.between('turns', 0, 15), onLane));
    const end = results.findIndex((result) => result < 0) + 1 || results.length;
    const found = await runInLanes(jobs, prng.between('lanes', 1, 4), (result) => result < 0);
    expect([found, busy], `seed ${seed}`).toEqual([results.slice(0, end), [0, 0, 0, 0]]);
  }
});

it('an error ends the other jobs, and is thrown when they are over', async () => {
  let busy = 0;
  const endless = jobOf(0, Infinity, (_, by) => (busy += by));
  const broken = { isSlow: false, run: () => Promise.reject(new Error('no servers')) };
  await expect(runInLanes([endless, broken], 2, () => false)).rejects.toThrow('no servers');
  expect(busy).toBe(0);
});

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Admission } from '../../../src/qualify/admission.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('starts the least number at once, and more only while there is room', async () => {
  let hasRoom = false;
  const admission = new Admission({ least: 2, most: 4 }, () => () => hasRoom);
  const ends: (() => void)[] = [];
  const all = Array.from({ length: 6 }, () =>
    admission.run(() => new Promise<void>((resolve) => ends.push(resolve))),
  );
  const startedAfter = async (ms: number): Promise<number> => {
    await vi.advanceTimersByTimeAsync(ms);
    return ends.length;
  };
  expect(await startedAfter(60_000)).toBe(2);
  hasRoom = true;
  expect([await startedAfter(2_000), await startedAfter(60_000)]).toEqual([3, 4]);
  hasRoom = false;
  for (const end of ends.slice(0, 3)) end();
  expect(await startedAfter(60_000)).toBe(5);
  ends[3]!();
  expect(await startedAfter(0)).toBe(6);
  for (const end of ends) end();
  await Promise.all(all);
  expect(vi.getTimerCount()).toBe(0);
});

it('work that fails leaves its place to the next', async () => {
  const admission = new Admission({ least: 1, most: 1 });
  const results = [admission.run(() => Promise.reject(new Error('no'))), admission.run(() => 7)];
  expect(await Promise.allSettled(results)).toMatchObject([{ status: 'rejected' }, { value: 7 }]);
});

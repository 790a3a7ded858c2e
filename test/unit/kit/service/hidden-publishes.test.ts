import { afterEach, expect, it, vi } from 'vitest';
import { quietStreams } from '../../../../src/kit/service/hidden-publishes.js';

afterEach(() => void vi.useRealTimers());

it.each([
  ['nothing', 0, 300],
  ['the backlog of a relay', 2_000, 2_300],
  ['a heartbeat', Infinity, 10_000],
])('a stream gets %s until %d ms, and is quiet at %d ms', async (_, untilMs, quietMs) => {
  vi.useFakeTimers({ now: 0 });
  const admin = {
    streamNames: () => Promise.resolve(['OUT']),
    streamInfo: () => Promise.resolve({ state: { last_seq: Math.min(Date.now(), untilMs) } }),
  };
  const look = quietStreams(300, 10_000);
  while ('seen' in (await look(admin)) && Date.now() < 60_000) vi.advanceTimersByTime(100);
  expect(Date.now()).toBe(quietMs);
});

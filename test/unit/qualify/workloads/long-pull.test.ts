import { expect, it, onTestFinished, vi } from 'vitest';
import { LongPull, type Probe } from '../../../../src/qualify/workloads/long-pull.js';

it.each([
  [0, false, false],
  [2_000, false, true],
  [3_000, true, false],
])('a pull ends %i ms after a probe that it has missed', async (waitedMs, isMissed, wasLate) => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const pull = new LongPull();
  let sent = 0;
  const endPull = (): boolean => {
    vi.setSystemTime(Date.now() + waitedMs);
    pull.nextMs();
    setImmediate(pull.nextMs);
    return false;
  };
  const probe: Probe = {
    what: 'new message',
    ageMs: 0,
    send: () => Promise.resolve(sent++ === 0 ? endPull : () => true),
  };
  const missed = pull.firstMissed([probe], new AbortController().signal);
  pull.nextMs();
  expect([(await missed) === probe, pull.wasLate]).toEqual([isMissed, wasLate]);
  expect(pull.hasSkipped).toBe(false);
});

it.each([
  [2_000, false],
  [6_000, true],
])('a delivery that comes %i ms late to an open pull is named: %s', async (lateMs, isNamed) => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const pull = new LongPull();
  const dueMs = Date.now();
  const comeLate = (): boolean => Boolean(vi.setSystemTime(dueMs + lateMs));
  const probe: Probe = { what: 'new message', ageMs: 0, send: () => Promise.resolve(comeLate) };
  const missed = pull.firstMissed([probe], new AbortController().signal);
  pull.nextMs();
  expect([await missed, pull.wasLate]).toEqual([null, isNamed]);
});

import { expect, it, vi } from 'vitest';
import { SharedConditions } from '../../../../src/drivers/threads/conditions.js';
import { HostClock } from '../../../../src/drivers/threads/host-clock.js';

it.each([
  ['never before the tick', 0, 106.2, 7],
  ['soon if the tick is overdue', 0, 50, 1],
  ['sooner on a fast clock', 1_000, 110, 5],
  ['no later on a slow clock', -500, 110, 10],
])('a host wakes %s', (_, perMille, dueMs, expected) => {
  const conditions = new SharedConditions(1);
  const clock = new HostClock(conditions, 0);
  vi.spyOn(conditions, 'hurriedBy').mockReturnValue(perMille);
  vi.spyOn(clock, 'now').mockReturnValue(100);
  expect(clock.msUntil(dueMs)).toBe(expected);
});

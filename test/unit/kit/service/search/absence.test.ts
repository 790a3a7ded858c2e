import { afterEach, expect, it, vi } from 'vitest';
import { Absences } from '../../../../../src/kit/service/search/effects/absence.js';
import type { Service } from '../../../../../src/kit/service/service.js';

afterEach(() => void vi.useRealTimers());

it('an absence counts from the first watch on, and goes on through the next', () => {
  vi.useFakeTimers();
  const service = { server: () => null, proxies: {} } as unknown as Service;
  using absences = new Absences([]);
  for (let moves = 0; moves < 3; moves++) {
    vi.advanceTimersByTime(1_000);
    absences.watch([service]);
  }
  expect(absences.longestMsOf(service)).toBe(1_980);
});

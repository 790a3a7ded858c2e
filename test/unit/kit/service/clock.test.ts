import { expect, it, vi } from 'vitest';
import { timestamp } from '../../../../src/kit/service/clock.js';

it('times keep their order within a millisecond, and follow a clock that is set back', () => {
  using clock = vi.spyOn(Date, 'now');
  const timesMs = [5_000, 5_000, 5_001, 2_000, 2_000].map((ms) => {
    clock.mockReturnValue(ms);
    return timestamp();
  });
  expect(timesMs).toEqual([5_000, 5_000.001, 5_001, 2_000, 2_000.001]);
});

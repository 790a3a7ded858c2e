import { expect, it, vi } from 'vitest';
import { until, type Look } from '../../../src/testbed/until.js';

it('a wait whose time stands still outlasts a hold-up at its start', async () => {
  const readings = [0, 50];
  using _clock = vi.spyOn(performance, 'now').mockImplementation(() => readings.shift() ?? 50);
  const looks: Look<string>[] = [{ seen: 'nothing' }, { value: 'done' }];
  const pace = { pausedMs: () => performance.now() };
  expect(await until('it', { within: '1ms' }, () => looks.shift()!, pace)).toBe('done');
});

import { expect, it } from 'vitest';
import type { GroupProgress } from '../../../src/nats/servers/monitor.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { wasSlow } from '../../../src/qualify/slow-commits.js';

const LEADER: GroupProgress = { name: 'C-1', role: 'leader', term: 2, proposed: 10, applied: 5 };

it.each<[string, Partial<GroupProgress>[], number, boolean]>([
  ['has applied what it had proposed', [{ proposed: 20, applied: 10 }], 510, false],
  ['has applied less', [{ applied: 9 }], 510, true],
  ['has a follower that is behind', [{ applied: 10 }, { role: 'follower' }], 510, false],
  ['is replaced', [{ applied: 10 }, { role: 'candidate', term: 3 }], 510, true],
  ['is deleted', [{ role: 'follower' }], 510, false],
  ['is joined by that of a new group', [{ applied: 10 }, { name: 'C-2', term: 3 }], 510, false],
  ['answers late', [{ applied: 10 }], 1_100, true],
])('a leader that %s', (_, changes, untilMs, isSlow) => {
  const before = { fromMs: 0, untilMs: 5, groups: [LEADER] };
  const groups = changes.map((each) => ({ ...LEADER, ...each }));
  expect(wasSlow(before, { fromMs: 505, untilMs, groups })).toBe(isSlow);
});

it('slow commits explain the gaps of their time and the 3 s after it', () => {
  const disturbances = new Disturbances();
  for (const fromMs of [1_000, 1_500, 20_000]) disturbances.slow({ fromMs, untilMs: fromMs + 600 });
  const timesMs = [900, 1_000, 5_100, 5_200, 20_300];
  expect(timesMs.filter((ms) => disturbances.isSlow(ms, ms))).toEqual([1_000, 5_100, 20_300]);
});

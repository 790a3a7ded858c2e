import { expect, it } from 'vitest';
import type { GroupProgress } from '../../../src/nats/servers/monitor.js';
import { ALL_GROUPS, Disturbances } from '../../../src/qualify/disturbances.js';
import { slowGroups } from '../../../src/qualify/slow-commits.js';

const LEADER: GroupProgress = { name: 'C-1', role: 'leader', term: 2, proposed: 10, applied: 5 };

it.each<[string, Partial<GroupProgress>[], number, string[]]>([
  ['has applied what it had proposed', [{ proposed: 20, applied: 10 }], 510, []],
  ['has applied less', [{ applied: 9 }], 510, ['C-1']],
  ['has a follower that is behind', [{ applied: 10 }, { role: 'follower' }], 510, []],
  ['is replaced', [{ applied: 10 }, { role: 'candidate', term: 3 }], 510, ['C-1']],
  ['is deleted', [{ role: 'follower' }], 510, []],
  ['is joined by that of a new group', [{ applied: 10 }, { name: 'C-2', term: 3 }], 510, []],
  ['answers late', [{ applied: 10 }], 1_100, [ALL_GROUPS]],
])('a leader that %s', (_, changes, untilMs, slow) => {
  const before = { fromMs: 0, untilMs: 5, groups: [LEADER] };
  const groups = changes.map((each) => ({ ...LEADER, ...each }));
  expect(slowGroups(before, { fromMs: 505, untilMs, groups })).toEqual(slow);
});

it.each([
  [['C-1'], [1_000, 5_100, 20_300]],
  [['C-2'], [20_300]],
  [[], []],
])('slow commits explain gaps of the groups %j for 3 s more', (groups, explained) => {
  const disturbances = new Disturbances();
  disturbances.slow('C-1', { fromMs: 1_000, untilMs: 1_600 });
  disturbances.slow('C-1', { fromMs: 1_500, untilMs: 2_100 });
  disturbances.slow(ALL_GROUPS, { fromMs: 20_000, untilMs: 21_100 });
  const timesMs = [900, 1_000, 5_100, 5_200, 20_300];
  expect(timesMs.filter((ms) => disturbances.isSlow(new Set(groups), ms, ms))).toEqual(explained);
});

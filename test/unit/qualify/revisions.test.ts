/** When the limits of a replaced configuration end, and which copies lag behind an update. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { appliedFromMs, periodsOn } from '../../../src/qualify/limits.js';
import { Revisions } from '../../../src/qualify/revisions.js';
import type { ClusterMonitor } from '../../../src/testbed/monitor.js';

const OLD = { name: 'S', max_msgs: 10, num_replicas: 3 };
const NEW = { ...OLD, max_msgs: 1_000 };

/** What one poll shows of n3. The other servers have the new limit. */
type Third = Json | 'down' | 'silent';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** One poll a second follows the update. */
function after(polls: readonly Third[], leader = 'n1'): Revisions {
  const revisions = new Revisions(OLD, null);
  revisions.confirm(OLD);
  revisions.send(NEW);
  revisions.confirm(NEW);
  for (const third of polls) {
    vi.advanceTimersByTime(1_000);
    const configs = typeof third === 'string' ? [NEW, NEW] : [NEW, NEW, third];
    revisions.observe({
      furthest: () => ({ last: 0 }),
      leaderOf: () => leader,
      answersEverywhere: configs.length === 3,
      restWasDownMs: third === 'silent' ? null : third === 'down' ? Date.now() : Infinity,
      copiesOf: () => new Map(configs.map((config, at) => [`n${at + 1}`, { config }])),
    } as unknown as ClusterMonitor);
  }
  return revisions;
}

it.each<[string, Third[], number, number[][]]>([
  ['all have the update', [NEW], 1_000, []],
  ['one applies it late', [OLD, OLD, NEW], 3_000, []],
  ['one does not answer', ['silent', 'silent'], Infinity, []],
  ['one is down', ['down', 'down', 'down', 'silent', OLD, NEW], 6_000, [[1_000, 3_000]]],
  [
    'one is down twice',
    ['down', 'down', OLD, 'down', 'down'],
    Infinity,
    [
      [1_000, 2_000],
      [4_000, 5_000],
    ],
  ],
])('%s', (_, polls, untilMs, lapses) => {
  expect(after(polls).periods(Infinity)[0]).toMatchObject({
    untilMs,
    lapses: lapses.map(([fromMs, endMs]) => ({ fromMs, untilMs: endMs })),
  });
});

it('a server that runs without the update keeps the old limits only for itself, unless it leads', () => {
  const lapsesOn = (leader: string): unknown =>
    after([OLD, OLD, 'silent'], leader).periods(Infinity)[0]!.lapsesOn;
  const spans = [{ fromMs: 1_000, untilMs: 3_000 }];
  expect(lapsesOn('n1')).toEqual(new Map(Object.entries({ n1: spans, n2: spans })));
  expect(lapsesOn('n3')).toEqual(new Map());
});

it('the return of a server brings the old limits back only for itself', () => {
  const periods = after(['down', 'down', OLD, NEW]).periods(Infinity);
  expect(appliedFromMs(periodsOn('n2', periods)![0]!, 1_500)).toBe(Infinity);
  expect(periodsOn('n3', periods)).toBeNull();
  expect(appliedFromMs(periods[0]!, 1_500)).toBe(2_000);
});

it.each<[Third, string | null, number]>([
  ['down', 'n1', Infinity],
  ['down', null, Infinity],
  [OLD, null, Infinity],
  ['down', 'n3', 2_000],
])(
  'n2 has the update and is down while n3 returns from %j, and %s leads',
  (third, leader, fromMs) => {
    const revisions = after([third, third]);
    const polls = [
      { n1: NEW, n3: OLD },
      { n1: NEW, n2: NEW, n3: NEW },
    ];
    for (const [at, configs] of polls.entries()) {
      vi.advanceTimersByTime(1_000);
      revisions.observe({
        furthest: () => ({ last: 0 }),
        leaderOf: () => (at === 0 ? leader : 'n1'),
        answersEverywhere: at > 0,
        copiesOf: () =>
          new Map(Object.entries(configs).map(([server, config]) => [server, { config }])),
      } as unknown as ClusterMonitor);
    }
    expect(appliedFromMs(periodsOn('n2', revisions.periods(Infinity))![0]!, 1_500)).toBe(fromMs);
  },
);

it('a mirror may have either mirror_direct, until its next update', () => {
  const origin = new Revisions({ name: 'S' }, null);
  const config = { name: 'M', mirror: { name: 'S' }, mirror_direct: false };
  const mirror = new Revisions(config, origin);
  mirror.confirm(config);
  const direct = origin.send({ allow_direct: true }).config;
  origin.confirm(direct);
  origin.observe({
    answersEverywhere: true,
    furthest: () => ({ last: 0 }),
    leaderOf: () => 'n1',
    copiesOf: () => new Map([['n1', { config: direct }]]),
  } as unknown as ClusterMonitor);
  expect(mirror.outdatedKeys({ config: { ...config, mirror_direct: true } })).toEqual([]);
  vi.advanceTimersByTime(1_000);
  const updated = mirror.send({ description: 'a' }).config;
  mirror.confirm({ ...updated, mirror_direct: true });
  expect(mirror.outdatedKeys({ config: updated })).toEqual(['mirror_direct']);
});

it.each<[Json, Json]>([
  [{ subject_delete_marker_ttl: 2e9 }, { subject_delete_marker_ttl: 0 }],
  [{ max_consumers: 5 }, { max_consumers: -1 }],
  [{ consumer_limits: { max_ack_pending: 1 } }, { consumer_limits: {} }],
  [{ placement: { tags: ['a'] } }, { placement: {} }],
  [{ republish: { src: '>', dest: 'out.>' } }, { republish: null }],
])('%j has to go after %j, whatever the servers confirm', (old, changes) => {
  const revisions = new Revisions({ name: 'S', ...old }, null);
  const { config } = revisions.send(changes);
  revisions.confirm({ ...config, ...old });
  expect(revisions.outdatedKeys({ config: { ...config, ...old } })).toEqual(Object.keys(old));
  expect(revisions.outdatedKeys({ config })).toEqual([]);
});

it('a tag named default is no cleared placement', () => {
  const config = { name: 'S', placement: { tags: ['default'] } };
  const revisions = new Revisions(config, null);
  revisions.confirm(config);
  expect(revisions.outdatedKeys({ config })).toEqual([]);
});

it('notes the polls at which a copy lacks the update, and the end of each row', () => {
  const { lags } = after([OLD, OLD, 'down', 'down', OLD, NEW, NEW]);
  const rows = [...lags].map(([server, own]) => [server, own.map(({ hasFailed }) => hasFailed)]);
  expect(rows).toEqual([['n3', [true, true, false, true, false]]]);
});

it.each<[string, number[], boolean]>([
  ['have caught up', [9, 9, 9], false],
  ['are behind', [9, 0, 0], true],
  ['do not exist', [9], true],
])('a stream scales back when its new replicas %s', (_, lasts, isUnfinished) => {
  const revisions = new Revisions({ name: 'S' }, null);
  for (const own of [lasts, [9]]) {
    const { config } = revisions.send({ num_replicas: own === lasts ? 3 : 1 });
    revisions.confirm(config);
    revisions.observe({
      furthest: () => ({ last: 9 }),
      leaderOf: () => 'n1',
      copiesOf: () => new Map(own.map((last, at) => [`n${at + 1}`, { config, last }])),
    } as unknown as ClusterMonitor);
  }
  expect(revisions.hasUnfinishedScaling).toBe(isUnfinished);
});

it.each([
  [5, 1, [0, 1]],
  [5, 9, [0, 0]],
])(
  'a stream that refuses at %i of a subject, and then at %i, removes beyond %j',
  (first, next, kept) => {
    const configOf = (limit: number) => ({
      ...OLD,
      discard_new_per_subject: true,
      max_msgs_per_subject: limit,
    });
    const revisions = new Revisions(configOf(first), null);
    revisions.confirm(configOf(first));
    revisions.send(configOf(next));
    expect(revisions.periods(0).map(({ facts }) => facts.maxPerSubject)).toEqual(kept);
  },
);

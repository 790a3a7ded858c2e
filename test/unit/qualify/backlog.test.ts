/** What the workers of a queue withhold, and what its followers then have to report. */
import { expect, it } from 'vitest';
import { Backlog, keepsBacklog } from '../../../src/qualify/backlog.js';
import { knownBugOf } from '../../../src/qualify/known.js';
import type { Published } from '../../../src/qualify/ledger.js';
import { planStreams } from '../../../src/qualify/plan.js';

/** Sequences 1 to 10 come before the backlog, 11 to 20 are its sample, and 21 to 24 follow. */
function backlogOf(...filters: ((seq: number) => boolean)[]) {
  const messages: Published[] = [];
  const publishUpTo = (last: number): void => {
    while (messages.length < last) messages.push({ seq: messages.length + 1 } as Published);
  };
  const lists: (() => readonly Published[])[] = [];
  const consumers = filters.map((filter, at) => ({
    confirmed: 0,
    settings: { selects: ({ seq }: Published) => filter(seq!) },
    worker: { withhold: (list: () => readonly Published[]) => void (lists[at] = list) },
  }));
  publishUpTo(10);
  const backlog = new Backlog({ ledger: { messages }, consumers });
  publishUpTo(20);
  backlog.endSample();
  publishUpTo(24);
  return { backlog, consumers, withheld: () => lists.map((list) => list().map(({ seq }) => seq)) };
}

it('workers withhold different messages of their own, until the release', () => {
  const { backlog, withheld } = backlogOf(
    () => true,
    () => true,
    (seq) => seq % 2 === 0,
  );
  expect(withheld()).toEqual([
    [11, 13, 17, 21, 22, 23],
    [12, 15, 18, 21, 22, 23],
    [14, 16, 20, 22, 24],
  ]);
  backlog.release();
  expect(withheld()).toEqual([[], [], []]);
});

it.each([
  [{ first: 11, last: 24, messages: 3 }, []],
  [{ first: 11, last: 20, messages: 2 }, []],
  [{ first: 11, last: 24, messages: 2 }, [1]],
  [{ first: 21, last: 24, messages: 4 }, [2]],
])('11, 12 and 21 have to stay, and a follower reports %j', (before, amounts) => {
  const removedMs = (seq: number): number => ([11, 12, 21].includes(seq) ? Infinity : 0);
  const found = backlogOf().backlog.missingOn({ server: 'n2', before }, removedMs);
  expect(found.map(({ amount }) => amount)).toEqual(amounts);
});

it('a backlog has lasted only if a message of its sample had to stay', () => {
  const { backlog } = backlogOf(() => true);
  const lastsWith = (kept: number) => backlog.wasTested((seq) => (seq === kept ? Infinity : 0));
  expect([13, 14, 21].map(lastsWith)).toEqual([true, false, false]);
});

it.each([
  [{}, [], 1, true],
  [{}, [], 2, false],
  [{ retention: 'limits' }, [], 1, false],
  [{ max_msgs: 5 }, [], 1, true],
  [{ discard: 'new', max_msgs: 25 }, [], 1, true],
  [{ discard: 'new', max_msgs: 24 }, [], 1, false],
  [{}, [{ discard: 'new' }, { max_msgs: 5 }], 1, false],
])(
  'a queue with %j, the updates %j and seed %i keeps a backlog: %s',
  (own, updates, seed, keeps) => {
    const raw = {
      version: 1,
      name: 'a',
      streams: [{ config: { name: 'Q', retention: 'workqueue', ...own } }],
    };
    const plan = planStreams({ raw, where: () => 'a' }, { readFile: () => '', canUpgrade: false });
    expect(keepsBacklog(plan.streams[0]!, updates, seed)).toBe(keeps);
  },
);

it.each([
  ['interest stream, replicated', true, true],
  ['interest stream, replicated', false, false],
  ['work queue, replicated', true, false],
])(
  'a follower (%s, erased: %s) without its backlog is a known bug: %s',
  (traits, wasErased, is) => {
    const copy = { server: 'n2', before: { first: 25, last: 24, messages: 0 } };
    const [found] = backlogOf().backlog.missingOn(copy, () => Infinity, wasErased);
    expect(knownBugOf({ ...found!, traits, consumer: null }, '2.15.2') !== null).toBe(is);
  },
);

const FOLLOWER = { before: { first: 11, last: 24, messages: 3 } };

it('the followers are counted when the worker has finished all else, and only then', async () => {
  const { backlog, consumers } = backlogOf(() => true);
  const worker = consumers[0]!;
  await backlog.untilStill(() => {
    worker.confirmed = Math.min(3, worker.confirmed + 1);
    return Promise.resolve(true);
  });
  expect([worker.confirmed, backlog.isHiddenOn(FOLLOWER, () => Infinity)]).toEqual([3, false]);
  worker.confirmed++;
  expect(backlog.isHiddenOn(FOLLOWER, () => Infinity)).toBe(true);
});

it('a worker that never ends gets a minute, and leaves the followers untested', async () => {
  const { backlog, consumers } = backlogOf(() => true);
  const wait = { ms: 0, seen: '' };
  await backlog.untilStill((ms, seen) => {
    consumers[0]!.confirmed++;
    Object.assign(wait, { ms: wait.ms + ms, seen });
    return Promise.resolve(true);
  });
  expect(wait).toEqual({
    ms: 60_000,
    seen: 'its workers have finished 19 messages, and may have more',
  });
  expect(backlog.isHiddenOn(FOLLOWER, () => Infinity)).toBe(true);
});

it.each([
  [3, false],
  [4, true],
])('three messages have to stay, and a count of %i can hide a loss: %s', (messages, hides) => {
  const removedMs = (seq: number): number => ([11, 12, 21].includes(seq) ? Infinity : 0);
  const before = { first: 11, last: 24, messages };
  expect(backlogOf().backlog.isHiddenOn({ before }, removedMs)).toBe(hides);
});

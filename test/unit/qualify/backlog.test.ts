/** What the workers of a queue withhold, and what its followers then have to report. */
import { expect, it } from 'vitest';
import { Backlog } from '../../../src/qualify/backlog.js';
import type { Published } from '../../../src/qualify/ledger.js';

/** Sequences 1 to 10 come before the backlog, 11 to 20 are its sample, and 21 to 24 follow. */
function backlogOf(...filters: ((seq: number) => boolean)[]) {
  const messages: Published[] = [];
  const publishUpTo = (last: number): void => {
    while (messages.length < last) messages.push({ seq: messages.length + 1 } as Published);
  };
  const lists: (() => readonly Published[])[] = [];
  const consumers = filters.map((filter, at) => ({
    selects: ({ seq }: Published) => filter(seq!),
    withhold: (list: () => readonly Published[]) => void (lists[at] = list),
  }));
  publishUpTo(10);
  const backlog = new Backlog({ ledger: { messages }, consumers });
  publishUpTo(20);
  backlog.endSample();
  publishUpTo(24);
  return { backlog, withheld: () => lists.map((list) => list().map(({ seq }) => seq)) };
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

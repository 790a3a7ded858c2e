/** Which batches of a run's skips the HTML report lists. */
import { expect, it } from 'vitest';
import { batch, MID_SKIP, reportOf, type Event } from '../../../support/html-report.js';

/** Batch number `nth` starts at sequence `nth` times 10,000, plus 1. */
function batches(count: number, refusedAt = -1): Event[] {
  return Array.from({ length: count }, (_, nth) =>
    batch(nth, 1, nth * 10_000 + 1, nth === refusedAt ? 'overrun' : undefined),
  );
}

function listedOf(events: readonly Event[]): number[] {
  return reportOf(events).skipList.listed.map(({ first }) => (first - 1) / 10_000);
}

it('lists the batches in the order of the terms, with the rollback of the refused one', () => {
  expect(reportOf(MID_SKIP).skipList).toMatchObject({
    accepted: 2,
    refused: 1,
    sequences: 20_000,
    largest: 10_000,
    listed: [
      { slot: 'r1', first: 25_001, refused: null },
      { slot: 'r1', first: 35_001, refused: 'transferring', rolledBackTo: 25_000 },
      { slot: 'r2', first: 35_001, refused: null },
    ],
  });
});

it('without a refusal lists the first batches, and counts all', () => {
  expect(listedOf(batches(1_000))).toEqual([0, 1, 2, 3, 4, 5]);
  expect(reportOf(batches(1_000)).skipList.accepted).toBe(1_000);
});

it.each([
  [0, [0, 1, 2, 3, 4, 5]],
  [100, [98, 99, 100, 101, 102, 103]],
  [700, [698, 699, 700, 701, 702, 703]],
  [999, [994, 995, 996, 997, 998, 999]],
])('lists the batches around a refusal of batch %i of 1,000', (refusedAt, listed) => {
  expect(listedOf(batches(1_000, refusedAt))).toEqual(listed);
});

it('counts a range as one command, as the terminal does', () => {
  const range = { ...batch(0, 1, 1), what: 'range', count: 1 };
  expect(reportOf([range]).skipList).toMatchObject({ sequences: 10_000, largest: 1 });
});

/** A known fault that shows whether a sweep still finds anything. */
import { expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { PLANTED_EVERY, runCanary } from '../../../src/sweep/canary.js';
import { simulateSeed, type SweepSubject } from '../../../src/sweep/seeds.js';

const hasher = await loadHasher();

async function plantedIn(subject: SweepSubject, seed: number): Promise<string | undefined> {
  const report = await simulateSeed(subject, seed, hasher);
  return (await runCanary(subject, report, hasher)).planted;
}

it.each([false, true])('drawn runs, beyond quorum %j: the first seed shows it', async (beyond) => {
  const subject = { kind: 'drawn', beyondQuorum: beyond, plantedFrom: 1 } as const;
  expect(await plantedIn(subject, 1)).toBe('found');
  expect(await plantedIn(subject, 2)).toBeUndefined();
});

it('nothing is planted unless a farm asks for it', async () => {
  expect(await plantedIn({ kind: 'drawn' }, PLANTED_EVERY)).toBeUndefined();
});

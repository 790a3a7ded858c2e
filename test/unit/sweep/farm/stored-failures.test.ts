/** What a farm keeps, and what is left after a full disk. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { KeptReplays } from '../../../../src/sweep/farm/corpus.js';
import { FarmTally } from '../../../../src/sweep/farm/tally.js';
import type { Replayable } from '../../../../src/sweep/replay/replay.js';
import { farmSummary, type FarmResult } from '../../../../src/sweep/farm/summary.js';
import type { SweepSummary } from '../../../../src/sweep/summary.js';
import type { SeedFailure, SeedReport } from '../../../../src/run/seed-report.js';

const STALLED: SeedFailure = { verdict: 'stalled', property: 'catch-up', text: 'late' };

let dir: string;
let warnings: string[];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'lockstep-kept-'));
  warnings = [];
});
afterEach(() => {
  rmSync(dir, { recursive: true });
});

function report(
  seed: number,
  simulatedMs: number,
  failure: SeedFailure | null = STALLED,
): SeedReport {
  return { seed, simulatedMs, failure, cells: {} };
}

/** @param now  what the files of the folder play in this version */
async function opened(now: SeedFailure | null = null, simulatedMs = 0): Promise<KeptReplays> {
  const kept = await KeptReplays.open({
    dir,
    scenario: null,
    onWarning: (text) => warnings.push(text),
    read: () =>
      ({
        seed: 0,
        play: () => Promise.resolve({ failure: now, simulatedMs }),
      }) as unknown as Replayable,
    textOf: (seed) => `seed ${seed}`,
  });
  await kept.check(await loadHasher(), new AbortController().signal, () => undefined);
  return kept;
}

function files(): Record<string, string> {
  const names = readdirSync(dir).filter((name) => !name.startsWith('.'));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(dir, name), 'utf8')]));
}

it('one replay of each property, of the seed that fails fastest', async () => {
  using kept = await opened();
  kept.offer(report(1, 50));
  kept.offer(report(2, 20));
  kept.offer(report(3, 30));
  kept.offer(report(4, 90, { ...STALLED, property: 'mirror: changed' }));
  kept.offer(report(5, 1, { ...STALLED, verdict: 'inconclusive', property: 'time' }));
  kept.offer(report(6, 1, null));
  expect(files()).toEqual({ 'kept-catch-up.yaml': 'seed 2', 'kept-mirror-changed.yaml': 'seed 4' });
});

it('the next farm replaces a replay that fails more slowly, but none that holds', async () => {
  writeFileSync(join(dir, 'kept-catch-up.yaml'), 'old');
  using slow = await opened(STALLED, 40);
  slow.offer(report(1, 41));
  expect(files()).toEqual({ 'kept-catch-up.yaml': 'old' });
  slow.offer(report(2, 39));
  expect(files()).toEqual({ 'kept-catch-up.yaml': 'seed 2' });
  slow[Symbol.dispose]();
  using mended = await opened(null, 5);
  expect(mended.list).toMatchObject([{ failure: null, isNew: false }]);
  mended.offer(report(3, 90));
  expect(files()).toEqual({ 'kept-catch-up.yaml': 'seed 2', 'kept-catch-up.2.yaml': 'seed 3' });
});

it('a replay that cannot be written: one warning, the old one stays, and it is tried again', async () => {
  writeFileSync(join(dir, 'kept-catch-up.yaml'), 'old');
  using kept = await opened(STALLED, 40);
  const inTheWay = join(dir, 'kept-catch-up.yaml.part');
  mkdirSync(inTheWay);
  writeFileSync(join(inTheWay, 'x'), '');
  kept.offer(report(1, 30));
  kept.offer(report(2, 20));
  expect(readFileSync(join(dir, 'kept-catch-up.yaml'), 'utf8')).toBe('old');
  expect(warnings).toEqual([
    expect.stringMatching(/^--keep: .+kept-catch-up\.yaml: not written \(/),
  ]);
  rmSync(inTheWay, { recursive: true });
  kept[Symbol.dispose]();
  expect(files()).toEqual({ 'kept-catch-up.yaml': 'seed 2' });
});

it('a folder belongs to one farm at a time', async () => {
  using _ = await opened();
  await expect(opened()).rejects.toMatchObject({
    code: 'usage',
    message: expect.stringContaining(`--keep: ${dir}: another part of this command`),
  });
});

it('seeds that fail on one property are counted, and the first is listed', () => {
  const offered: number[] = [];
  const tally = new FarmTally(String, ({ seed }) => offered.push(seed));
  for (const seed of [1, 2, 3]) tally.add(report(seed, 1));
  tally.add({ ...report(4, 1, null), planted: 'found' });
  tally.add({ ...report(5, 1, null), planted: 'missed' });
  expect(tally.failed.map(({ seed }) => seed)).toEqual([1]);
  expect(tally).toMatchObject({ seeds: 5, failures: { 'catch-up': 3 } });
  expect(tally.planted).toEqual({ found: 1, missed: [5] });
  expect(offered).toEqual([1, 2, 3]);
});

it.each<[string, Partial<FarmResult>, SweepSummary['verdict']]>([
  ['the planted fault was found', {}, 'held'],
  ['it was not found once', { planted: { found: 9, missed: [7] } }, 'harness'],
  ['none was planted', { planted: { found: 0, missed: [] } }, 'inconclusive'],
  [
    'a kept replay still fails',
    { kept: [{ file: 'a', seed: 1, failure: STALLED, isNew: false }] },
    'stalled',
  ],
  ['a kept replay holds', { kept: [{ file: 'a', seed: 1, failure: null, isNew: false }] }, 'held'],
])('the verdict of a farm: %s', (_, result, verdict) => {
  const farm = { kept: [], planted: { found: 1, missed: [] }, failures: {}, ...result };
  expect(farmSummary({ verdict: 'held' } as SweepSummary, farm).verdict).toBe(verdict);
});

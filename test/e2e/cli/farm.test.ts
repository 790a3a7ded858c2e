/** `lockstep sweep --for … --keep …`, in this process. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { FarmSummary } from '../../../src/sweep/farm/summary.js';
import { FROZEN_LEADER } from '../../support/sweep/frozen-job.js';
import { lockstepHere } from '../../support/cli.js';

let dir: string;
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'lockstep-farm-'));
  writeFileSync(join(dir, 'frozen.yaml'), FROZEN_LEADER);
});
afterAll(() => rmSync(dir, { recursive: true }));

async function farm(seeds: number): Promise<{ code: number | null; summary: FarmSummary }> {
  const words = ['sweep', join(dir, 'frozen.yaml'), '--for', '1h', '--keep', join(dir, 'kept')];
  const ends = ['--seed', '1', '--seeds', String(seeds), '--cores', '1', '--json', '--quiet'];
  const { code, stdout } = await lockstepHere([...words, ...ends]);
  return { code, summary: JSON.parse(stdout) as FarmSummary };
}

it('finds its planted fault, keeps the failures, and replays them first the next time', async () => {
  const file = join(dir, 'kept', 'kept-a-leader-that-freezes-stalled.yaml');
  const planted = { found: 1, missed: [] };
  const stalled = { verdict: 'stalled', property: 'stalled' };
  const first = await farm(2);
  expect(first).toMatchObject({ code: 3, summary: { seeds: 2, failed: [{ seed: 2 }] } });
  expect(first.summary.farm).toMatchObject({
    planted,
    failures: { stalled: 1 },
    kept: [{ file, seed: 2, isNew: true, failure: stalled }],
  });
  const next = await farm(1);
  expect(next).toMatchObject({ code: 3, summary: { seeds: 1, failed: [] } });
  expect(next.summary.farm.kept).toMatchObject([{ file, isNew: false, failure: stalled }]);
  // As a later version would play it.
  writeFileSync(file, readFileSync(file, 'utf8').replace('285ms', '10s'));
  const mended = await farm(1);
  expect(mended).toMatchObject({ code: 0, summary: { verdict: 'held', farm: { planted } } });
  expect(mended.summary.farm.kept).toMatchObject([{ file, seed: 2, failure: null }]);
});

it.each([
  [['--for', '8h'], '--for: give --keep DIR, the folder for failed runs'],
  [['--keep', 'x'], '--keep: give --for, the time to spend on new seeds'],
  [['--for', 'x', '--keep', 'x'], /^--for: "x" is not /],
  [
    ['--for', '8h', '--keep', 'x', '--shard', '1/2'],
    '--shard: not with --keep: each farm chooses its own seeds',
  ],
])('%j: one line says what is wrong', async (words, line) => {
  const { code, stderr } = await lockstepHere(['sweep', ...words]);
  expect(code).toBe(64);
  expect(stderr.replace('lockstep: ', '').trimEnd()).toEqual(
    typeof line === 'string' ? line : expect.stringMatching(line),
  );
});

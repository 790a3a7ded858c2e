import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { playOnThreads } from '../../support/threads/runs.js';

it('the main job loses nothing through a step-down, a freeze and a kill', async () => {
  const scenario = parse(readFileSync('scenarios/main-job.yaml', 'utf8')) as Record<
    string,
    unknown
  >;

  const { summary, reasons } = await playOnThreads(scenario);

  expect(reasons).toEqual([]);
  expect(summary.verdict).toBe('held');
  expect(summary.faults).toMatchObject(
    ['stepDown', 'freeze', 'kill'].map((kind) => ({ kind, status: 'installed' })),
  );
  const copy = { first: 1, last: 125_001, messages: 100_001, deleted: 25_000 };
  expect(summary.replicas).toMatchObject([copy, copy]);
});

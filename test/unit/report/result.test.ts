/** A run in about ten lines. */
import { expect, it } from 'vitest';
import { renderResult } from '../../../src/report/result.js';
import type { Difference, FaultSummary, Reason, RunSummary } from '../../../src/run/types.js';
import { extras, summary } from '../../support/run/sample-result.js';

const shown = (run: Partial<RunSummary>, more: Partial<typeof extras> = {}): string[] =>
  renderResult(
    { ...summary, ...run },
    { ...extras, ...more, skips: [], look: 'out/report.html' },
  ).split('\n');

it('the verdict comes first, the replay last, and missed faults before installed ones', () => {
  expect(shown({})).toEqual([
    'held: nothing lost, no stall; 1 of 2 faults did not happen',
    '  scenario  step-down in the middle of a skip, on threads, seed 1, 2.8 s',
    '  faults    kill leader not triggered: waited 30 s for skipped >= 90000; last seen 25,000',
    '            stepDown r1 at 210 ms, new leader after 4 ms',
    '  messages  100,001 ok, compared in 61 ms on r1, r2 and r3',
    '  progress  longest pause 12.3 ms (limit 2 s), starting at 210 ms',
    '  details   out/report.html',
    'replay: lockstep replay run.json',
    '',
  ]);
});

it('many reasons, faults and differences are counted after the first three', () => {
  const reasons = Array.from({ length: 5 }, (_, at): Reason => ({
    verdict: 'violated',
    text: `reason ${at}\u001b[2J`,
  }));
  const fault: FaultSummary = { ...summary.faults[0]!, newLeaderMs: null };
  const differences = Array.from({ length: 9 }, (_, at): Difference => ({
    kind: 'lost',
    replica: 'r1',
    seq: 1_000 + at,
    text: 'is gone',
  }));
  const lines = shown(
    { verdict: 'violated', reasons, faults: Array.from({ length: 6 }, () => fault) },
    { reasons, differences },
  );
  expect(lines.slice(0, 5)).toEqual([
    'violated: safety was broken',
    ...[0, 1, 2].map((at) => `  violated: reason ${at}\\x1b[2J`),
    '  and 2 more reasons',
  ]);
  expect(lines).toContain('  faults    stepDown r1 at 210 ms, caught up after 80 ms');
  expect(lines).toContain('            and 3 more faults');
  expect(lines).toContain('  differ    r1 lost at 1,000: is gone');
  expect(lines).toContain('            and 6 more differences');
  expect(lines.length).toBeLessThanOrEqual(20);
});

it('reports that no replica was compared', () => {
  expect(shown({ replicas: [] }, { comparedInMs: null })).toContain(
    '  messages  100,001 ok, not compared; no replica was compared',
  );
});

it('a run that held before the end of the origin reports its position', () => {
  const [first, ...others] = summary.replicas;
  const [line] = shown({ faults: [], replicas: [{ ...first!, last: 99 }, ...others] });
  expect(line).toBe('held: nothing lost, no stall; r1 ended at 99 of 125,001');
});

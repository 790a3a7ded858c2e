import { describe, expect, it } from 'vitest';
import { chartHead, chartOf } from '../../../src/bench/chart.js';
import { costOf, type LoadedRun } from '../../../src/bench/fault-cost.js';
import type { Mark } from '../../../src/bench/measured-run.js';
import { reportOf } from '../../../src/bench/through-faults.js';
import type { Strike } from '../../../src/bench/types.js';

const ZERO_MS = 10_000;
const MESSAGES = 100;

/** One message every 10 ms from 10 s on, each held 1 ms later, but by nobody in the pause. */
function marksOf(slot: Mark['slot'], { fromMs, toMs }: Record<'fromMs' | 'toMs', number>): Mark[] {
  return Array.from({ length: MESSAGES }, (_, at) => {
    const atMs = ZERO_MS + 10 * at + 1;
    const isHeld = atMs > fromMs && atMs < toMs;
    return { slot, atMs: isHeld ? toMs : atMs, messages: at + 1 };
  });
}

function run(more: Partial<LoadedRun> = {}): LoadedRun {
  const pause = { fromMs: 10_205, toMs: 10_300 };
  const marks = [...marksOf('r1', pause), ...marksOf('r2', { ...pause, toMs: 10_350 })];
  return {
    zeroMs: ZERO_MS,
    rate: 100,
    messages: MESSAGES,
    marks,
    survivors: ['r1', 'r2'],
    faultMs: 10_205,
    wentOnMs: 10_300,
    warmUpMs: 0,
    graceMs: 0,
    ...more,
  };
}

describe('bench: the cost of a fault', () => {
  it('latency counts from the moment a message is created', () => {
    const { stoppedMs, caughtUpMs, latencies } = costOf(run(), 10);
    expect([stoppedMs, caughtUpMs]).toEqual([95, 145]);
    expect(latencies.before.summary()).toMatchObject({ count: 21, p50: 1, most: 1 });
    // Those of 10,210 to 10,340, of which nine waited for the end of the pause.
    expect(latencies.during.summary()).toMatchObject({ count: 14, most: 90.047 });
    expect(latencies.after.summary()).toMatchObject({ count: 65, most: 1 });
  });

  it('a message that is under way at the fault counts as during it', () => {
    const marks = marksOf('r1', { fromMs: 10_200.5, toMs: 10_300 });
    const { latencies } = costOf(run({ marks, survivors: ['r1'], faultMs: 10_200.5 }), 10);
    expect(latencies.before.summary()).toMatchObject({ count: 20, most: 1 });
    expect(latencies.during.percentile(100)).toBeCloseTo(100, 0);
  });

  it('one message that a new leader finds in its log does not end the pause', () => {
    const found = { slot: 'r1', atMs: 10_240, messages: 22 } as const;
    const marks = [...marksOf('r1', { fromMs: 10_205, toMs: 10_300 }), found];
    expect(costOf(run({ marks, wentOnMs: 10_239.9 }), 10).stoppedMs).toBe(95);
  });

  it('a cold start is not counted', () => {
    const { latencies, timeline } = costOf(run({ warmUpMs: 100 }), 9);
    expect(latencies.before.count).toBe(11);
    expect(timeline).toMatchObject({ fromMs: -105, stepMs: 100 });
    expect(chartOf(timeline)).toBe('▁▆▁▁▁▁▁▁▁');
  });

  it('a later pause is not the work of the fault', () => {
    const marks = marksOf('r1', { fromMs: 10_700, toMs: 10_900 });
    const found = costOf(run({ marks, survivors: ['r1'], wentOnMs: 10_211 }), 10);
    expect(found.stoppedMs).toBe(10);
    const late = run({ marks, survivors: ['r1'], wentOnMs: 10_211, graceMs: 500 });
    expect(costOf(late, 10).stoppedMs).toBe(209);
  });

  it('a cluster that never recovers: all pending messages wait until the end', () => {
    const marks = marksOf('r1', { fromMs: 0, toMs: 0 }).slice(0, 21);
    const last = { slot: 'r1', atMs: 12_000, messages: 21 } as const;
    const found = costOf(run({ marks: [...marks, last] }), 10);
    expect(found.caughtUpMs).toBeNull();
    expect(found.latencies.during.summary()).toMatchObject({ count: 79 });
    expect(found.latencies.during.percentile(100)! / 1_790).toBeCloseTo(1, 2);
  });

  it('the chart is high where messages were slow', () => {
    const { timeline } = costOf(run(), 10);
    expect(timeline).toMatchObject({ fromMs: -205, stepMs: 100 });
    expect(chartOf(timeline)).toBe('▁▁▆▁▁▁▁▁▁▁');
    expect(chartHead({ fromMs: -400, stepMs: 50, slowestMs: [] })).toBe('  fault ↓  ▁ 1 ms  █ 1 s');
    expect(chartOf({ ...timeline, slowestMs: [null, 0.1, 1, 30, 1_000, 60_000] })).toBe(' ▁▁▄██');
  });

  it('runs add up; the chart is that of the run in the middle', () => {
    const strike = (toMs: number, lost: number | null): Strike => {
      const marks = marksOf('r1', { fromMs: 10_205, toMs });
      const cost = costOf(run({ marks, survivors: ['r1'], wentOnMs: toMs }), 10);
      return { ...cost, kind: 'kill', newLeaderMs: 5, lost };
    };
    const strikes = [strike(10_400, 0), strike(10_250, 2), strike(10_300, 0)];
    const report = reportOf({ name: 'kill', on: 'threads' }, strikes)!;
    expect(report).toMatchObject({ name: 'kill', lost: 2, timeline: strikes[2]!.timeline });
    expect(report.latencies.before.count).toBe(63);
    expect(
      reportOf({ name: 'kill', on: 'threads' }, [strike(10_400, 0), strike(10_250, null)])!.lost,
    ).toBeNull();
    expect(reportOf({ name: 'kill', on: 'threads' }, [])).toBeNull();
  });
});

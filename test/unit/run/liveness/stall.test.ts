import { describe, expect, it } from 'vitest';
import { coveredMs } from '../../../../src/run/liveness/spans.js';
import { StallClock } from '../../../../src/run/liveness/stall.js';

function clockOf(...marks: [string, number, number][]): StallClock {
  const clock = new StallClock();
  clock.start(0);
  for (const [who, at, last] of marks) clock.progress(who, at, last);
  return clock;
}

describe('verdict: stall clock', () => {
  it('finds the early stalls of a long run, also behind an excused one', () => {
    const clock = clockOf(['r1', 500, 1], ['r3', 510, 2], ['r1', 540, 3]);
    for (let last = 4; last <= 20_000; last++) {
      clock.progress('r1', 540 + last, last);
      clock.progress('r2', 541 + last, last);
    }
    expect(clock.longest(30_000, 20_000, 0)).toEqual({ ms: 500, fromMs: 0, toMs: 500 });
    const excused = [{ fromMs: 0, toMs: 500 }];
    expect(clock.longest(30_000, 20_000, 0, excused)).toEqual({ ms: 30, fromMs: 510, toMs: 540 });
    expect(clock.longest(30_000, 20_001, 0).fromMs).toBe(20_540);
  });

  it('nothing was served: no stall', () => {
    expect(new StallClock().longest(1_000, 10, 0)).toEqual({ ms: 0, fromMs: null, toMs: null });
    expect(new StallClock().lastProgressMs()).toBeNull();
  });

  it('from the start to the first progress counts', () => {
    expect(clockOf(['r1', 40, 10]).longest(50, 10, 0)).toEqual({ ms: 40, fromMs: 0, toMs: 40 });
  });

  it('the longest pause of the highest last sequence, over all replicas', () => {
    const clock = clockOf(['r1', 10, 1], ['r2', 30, 2], ['r1', 90, 2], ['r3', 100, 3]);
    expect(clock.longest(100, 3, 0)).toEqual({ ms: 70, fromMs: 30, toMs: 100 });
    expect(clock.lastProgressMs()).toBe(100);
  });

  it('marks of several replicas are merged by time, not by arrival', () => {
    const clock = clockOf(['r1', 10, 1], ['r1', 100, 9], ['r2', 50, 5]);
    expect(clock.longest(100, 9, 0)).toEqual({ ms: 50, fromMs: 50, toMs: 100 });
  });

  it('a follower that catches up is not progress', () => {
    const clock = clockOf(['r1', 10, 5], ['r2', 50, 4], ['r1', 90, 6]);
    expect(clock.longest(90, 6, 0)).toEqual({ ms: 80, fromMs: 10, toMs: 90 });
  });

  it('the end counts while more is owed, and not once the target was reached', () => {
    const clock = clockOf(['r1', 10, 5]);
    expect(clock.longest(500, 6, 0)).toEqual({ ms: 490, fromMs: 10, toMs: 500 });
    expect(clock.longest(500, 5, 0)).toEqual({ ms: 10, fromMs: 0, toMs: 10 });
  });

  it('the pace of the origin is not a stall', () => {
    expect(clockOf(['r1', 100, 1], ['r1', 300, 2]).longest(300, 2, 150)).toEqual({
      ms: 50,
      fromMs: 100,
      toMs: 300,
    });
  });
});

describe('stall: silences of the origin', () => {
  it('are not stalls; overlaps count once', () => {
    const silences = [
      { fromMs: 50, toMs: 200 },
      { fromMs: 100, toMs: 300 },
      { fromMs: 900, toMs: 2_000 },
    ];
    expect(coveredMs({ fromMs: 0, toMs: 40 }, silences)).toBe(0);
    expect(coveredMs({ fromMs: 0, toMs: 1_000 }, silences)).toBe(350);
    expect(coveredMs({ fromMs: 120, toMs: 150 }, silences)).toBe(30);
  });

  it('only the part within the stall is subtracted', () => {
    const clock = new StallClock();
    clock.start(0);
    clock.progress('r1', 100, 5);
    clock.progress('r1', 1_100, 9);
    const silences = [{ fromMs: 50, toMs: 400 }];
    expect(clock.longest(1_200, 9, 0, silences)).toEqual({ ms: 700, fromMs: 100, toMs: 1_100 });
    expect(clock.longest(1_200, 9, 0)).toEqual({ ms: 1_000, fromMs: 100, toMs: 1_100 });
  });
});

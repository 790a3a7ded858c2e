import { describe, expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import { chanceOfRanks, compareResults, runsNeeded } from '../../../src/bench/compare.js';
import { comparisonLines } from '../../../src/bench/compare-text.js';
import { checkSame, readEarlier } from '../../../src/bench/baseline.js';
import { median } from '../../../src/bench/statistics.js';
import type { BenchResult, Change, Figure, Unit, Work } from '../../../src/bench/types.js';

const MACHINE = { node: 'v20', cores: 2, speed: [10, 11, 12] };
const WORK: Work = {
  replicas: 3,
  size: 128,
  messages: 1_000,
  rate: 200,
  gap: 10,
  skip: ['range'],
};

function figure(samples: readonly number[], unit: Unit = 'ms', name = 'gap'): Figure {
  return { name, on: 'threads', unit, what: '', median: median(samples), samples };
}

function result(...figures: readonly Figure[]): Pick<BenchResult, 'figures' | 'machine'> {
  return { figures, machine: MACHINE };
}

function changeOf(before: Figure, now: Figure): Change {
  return compareResults(result(before), result(now)).figures[0]!.change;
}

describe('bench: compared with an earlier result', () => {
  const calm = [100, 101, 102, 103, 104];
  const slow = [120, 121, 122, 123, 124];

  it.each<[string, Unit, readonly number[], readonly number[], Change]>([
    ['a time that rose', 'ms', calm, slow, 'slower'],
    ['a time that fell', 'ms', slow, calm, 'faster'],
    ['a rate that rose', 'msgs/s', calm, slow, 'faster'],
    ['a rate that fell', 'msgs/s', slow, calm, 'slower'],
    ['the same again', 'ms', calm, calm, 'none'],
    ['certain, and too small to matter', 'ms', calm, [105, 105, 105, 106, 106], 'none'],
    [
      'a wide spread on both sides',
      'ms',
      [80, 100, 150, 90, 200],
      [110, 95, 190, 140, 160],
      'none',
    ],
    ['one disturbed run', 'ms', calm, [100, 101, 102, 103, 900], 'none'],
  ])('%s (%s)', (_, unit, before, now, expected) => {
    expect(changeOf(figure(before, unit), figure(now, unit))).toBe(expected);
  });

  it('equal programs: hardly ever a difference, in any of nine figures', () => {
    const prng = createPrng(7);
    const noisy = (): Figure[] =>
      Array.from({ length: 9 }, (_, at) => {
        const samples = Array.from({ length: 5 }, () => prng.between('sample', 100, 300));
        return figure(samples, 'ms', `f${at}`);
      });
    const verdicts = Array.from({ length: 400 }, () => {
      return compareResults(result(...noisy()), result(...noisy())).verdict;
    });
    expect(verdicts.filter((verdict) => verdict === 'slower').length).toBeLessThan(0.05 * 400);
  });

  it('the chance of an order is exact, equal values share their rank', () => {
    expect(chanceOfRanks([4, 5, 6], [1, 2, 3])).toBeCloseTo(1 / 20, 12);
    expect(chanceOfRanks([1, 2, 3], [4, 5, 6])).toBe(1);
    expect(chanceOfRanks([3, 5, 6], [1, 2, 4])).toBeCloseTo(2 / 20, 12);
    expect(chanceOfRanks([1, 1], [1, 1])).toBe(1);
  });

  it('runs that a verdict needs grow with the figures', () => {
    expect(runsNeeded(3, 1, 10)).toBe(3);
    expect(runsNeeded(5, 9, 10)).toBe(5);
    expect(runsNeeded(3, 9, 10)).toBe(9);
    expect(runsNeeded(1, 9, 10)).toBeNull();
  });

  it('a machine that was faster then: nothing is concluded', () => {
    const now = { ...result(figure(slow)), machine: { ...MACHINE, speed: [20, 21, 22] } };
    const found = compareResults(result(figure(calm)), now);
    expect(found.verdict).toBe('unclear');
    expect(comparisonLines(found, 'a.json').at(-1)).toBe(
      'unclear: the machine itself was 1.91 times slower than for a.json',
    );
  });

  it.each([
    ['slower on a faster machine', slow, 5, 'slower', 'slower than a.json: gap'],
    ['the same on a slower machine', calm, 20, 'notSlower', 'not slower than a.json'],
    ['the same on a faster machine', calm, 5, 'unclear', 'unclear: the machine itself'],
  ])('%s', (_, samples, speed, verdict, line) => {
    const now = { ...result(figure(samples)), machine: { ...MACHINE, speed: [speed] } };
    const found = compareResults(result(figure(calm)), now);
    expect(found.verdict).toBe(verdict);
    expect(comparisonLines(found, 'a.json').at(-1)).toContain(line);
  });

  it('a large difference that the ranks do not confirm is unclear', () => {
    const nine = (samples: readonly number[]): Figure[] =>
      Array.from({ length: 9 }, (_, at) => figure(at === 0 ? samples : calm, 'ms', `f${at}`));
    const found = compareResults(
      result(...nine([10, 10, 11, 11, 31])),
      result(...nine([30, 32, 33, 34, 35])),
    );
    expect(found.verdict).toBe('unclear');
    expect(comparisonLines(found, 'a.json').at(-1)).toMatch(/^unclear: f0 may be slower/);
  });

  it('both figures, the ratio and the verdict', () => {
    const before = result(figure(calm), figure([5, 6, 7, 8, 9], 'msgs/s', 'mirror'));
    const now = result(figure(slow), figure([5, 6, 7, 8, 9], 'msgs/s', 'mirror'));
    expect(comparisonLines(compareResults(before, now), 'a.json')).toEqual([
      '          before       now    ratio',
      'gap       102 ms    122 ms  0.836 x  slower',
      'mirror  7 msgs/s  7 msgs/s      1 x',
      'slower than a.json: gap',
    ]);
  });
});

describe('bench: an earlier result', () => {
  const text = JSON.stringify({
    schema: 1,
    scenario: null,
    work: WORK,
    ...result(figure([1, 2, 3])),
    later: 'a field of a later version',
  });

  it('is read, whatever else it holds', () => {
    expect(readEarlier('a.json', () => text)).toMatchObject({ figures: [{ samples: [1, 2, 3] }] });
  });

  it.each([
    ['{', '--compare: a.json: '],
    [
      '{}',
      '--compare: a.json: not a result of lockstep bench; lockstep bench --out-dir DIR writes',
    ],
    [text.replace('"schema":1', '"schema":2'), 'not a result of lockstep bench'],
  ])('is refused: %s', (wrong, line) => {
    expect(() => readEarlier('a.json', () => wrong)).toThrow(line);
  });

  it('of the same scenario is taken, however its path is spelled', () => {
    const of = (scenario: string) => ({ work: null, scenario });
    expect(() => checkSame('a.json', of('b.yaml'), of('./b.yaml'))).not.toThrow();
  });

  it('of another workload is refused, with the differences', () => {
    const earlier = readEarlier('a.json', () => text);
    const now = { work: WORK, scenario: null };
    expect(() => checkSame('a.json', earlier, now)).not.toThrow();
    const smaller = { ...now, work: { ...WORK, size: 64 } };
    expect(() => checkSame('a.json', earlier, smaller)).toThrow(
      '--compare: a.json: it measured with size 128, and this is 64; use the same options',
    );
    expect(() => checkSame('a.json', earlier, { work: null, scenario: 'b.yaml' })).toThrow(
      '--compare: a.json: it measured the work that comes with lockstep',
    );
  });
});

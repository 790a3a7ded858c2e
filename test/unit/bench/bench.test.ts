import { decodeFromCompressedBase64 } from 'hdr-histogram-js';
import { describe, expect, it } from 'vitest';
import { measureGroups } from '../../../src/bench/bench.js';
import { Latencies } from '../../../src/bench/latencies.js';
import { BenchPrinter } from '../../../src/bench/printer.js';
import { median, ratiosOf } from '../../../src/bench/statistics.js';
import { figureLine, headLine, ratioLines, short, valueText } from '../../../src/bench/text.js';
import type { Figure, Measurement, Sample, Unit } from '../../../src/bench/types.js';

const NEVER = new AbortController().signal;

/** A measurement with one figure, whose runs give what is asked for. */
function giving(name: string, take: (run: number) => Sample): Measurement {
  const figures = [{ name, unit: 'ms', what: 'nothing' }] as const;
  return { name, on: 'threads', figures, take: (run) => Promise.resolve(take(run)) };
}

describe('bench: runs', () => {
  const twice = (name: string): Measurement =>
    giving(name, (run) => ({ values: [run], problem: null }));

  it('groups run in order; within a group the first case comes last in the next run', async () => {
    const seen: string[] = [];
    await measureGroups([[twice('a'), twice('b')], [twice('c')]], {
      runs: 2,
      signal: NEVER,
      onRun: ({ name }, run) => Promise.resolve(void seen.push(`${name}${run}`)),
      onMeasured: ({ name, figures }) => seen.push(`${name} = ${figures[0]!.median}`),
    });
    const groups = ['a1 b1 b2 a2 a = 1.5 b = 1.5', 'c1 c2 c = 1.5'];
    expect(seen.join(' ')).toBe(groups.join(' '));
  });

  it('where different measurements take turns, each run is reported at once', async () => {
    const seen: string[] = [];
    await measureGroups([[twice('a'), twice('b')], [twice('c')]], {
      runs: 2,
      signal: NEVER,
      onInterim: ({ name, median }) => seen.push(`${name}${median}`),
      onMeasured: ({ name }) => seen.push(name),
    });
    expect(seen.join(' ')).toBe('a1 b1 b2 a2 a b c');
  });

  it('a run with a problem has no figure, the others have', async () => {
    const problem = { verdict: 'violated', text: 'one was lost' } as const;
    const flaky = giving('a', (run) =>
      run === 2 ? { values: null, problem } : { values: [run], problem: null },
    );
    const [found] = await measureGroups([[flaky]], {
      runs: 3,
      signal: NEVER,
    });
    expect(found!.figures).toMatchObject([{ samples: [1, 3], median: 2 }]);
    expect(found!.problems).toEqual([problem]);
  });

  it('a warm-up gives no sample, but its failure counts', async () => {
    const problem = { verdict: 'violated', text: 'one was lost' } as const;
    const warmed = (first: Sample): Measurement => {
      const samples = [first, { values: [1], problem: null }, { values: [3], problem: null }];
      return { ...giving('a', () => samples.shift()!), needsWarmUp: true };
    };
    const group = [warmed({ values: [99], problem: null }), warmed({ values: null, problem })];
    const figures = [
      { samples: [1, 3], mean: 2, marginOfError: expect.closeTo(12.7, 1) as number },
    ];
    expect(await measureGroups([group], { runs: 2, signal: NEVER })).toMatchObject([
      { figures, problems: [] },
      { figures, problems: [problem] },
    ]);
  });

  it('a signal ends it: results so far are kept, and the interrupted run is not a problem', async () => {
    const signals = new AbortController();
    const cut = giving('a', (run) => {
      if (run === 1) return { values: [7], problem: null };
      signals.abort();
      return { values: null, problem: { verdict: 'inconclusive', text: 'ended by a signal' } };
    });
    const found = await measureGroups([[cut], [twice('b')]], {
      runs: 3,
      signal: signals.signal,
    });
    expect(found).toMatchObject([{ name: 'a', figures: [{ samples: [7] }], problems: [] }]);
  });
});

describe('bench: numbers', () => {
  it.each([
    [[3, 1, 2], 2],
    [[4, 1, 2, 3], 2.5],
    [[5], 5],
    [[-3, -1, 2], -1],
    [[], NaN],
    [[1, NaN], NaN],
  ])('the median of %j is %d', (values, expected) => {
    expect(median(values)).toBe(expected);
  });

  it('latencies: percentiles keep three digits', () => {
    const latencies = new Latencies();
    for (let ms = 1; ms <= 1_000; ms++) latencies.add(ms);
    expect(latencies.count).toBe(1_000);
    expect(latencies.percentile(50)).toBeCloseTo(500, -1);
    expect(latencies.percentile(99)! / 990).toBeCloseTo(1, 2);
    expect(new Latencies().percentile(50)).toBeNull();
    const { histogram, ...times } = latencies.summary();
    const read = decodeFromCompressedBase64(histogram);
    expect(read.totalCount).toBe(times.count);
    expect(read.getValueAtPercentile(50) / 1_000).toBe(times.p50);
  });

  it.each([
    [4_668_000, '4.67M'],
    [134_200, '134k'],
    [1_396, '1,396'],
    [83.24, '83.2'],
    [5.5, '5.5'],
    [0.1234, '0.123'],
  ])('%d reads %s', (value, text) => {
    expect(short(value)).toBe(text);
  });

  it.each<[number, Unit, string]>([
    [355, 'us', '355 µs'],
    [2_260, 'us', '2.26 ms'],
    [999, 'ms', '999 ms'],
    [2_183, 'ms', '2.18 s'],
    [134_000, 'msgs/s', '134k msgs/s'],
  ])('%d %s reads %s', (value, unit, text) => {
    expect(valueText(value, unit)).toBe(text);
  });

  const what = '1,000,000 sequences, an entry for each';
  const gap = { name: 'gap', on: 'threads', unit: 'ms', what, median: 83, samples: [81, 83, 90] };

  it('a figure is one line that fits a terminal', () => {
    const figure = gap as Figure;
    expect(figureLine(figure)).toBe(`gap           83 ms         81 to 90          ${what}`);
    expect(figureLine({ ...figure, samples: [83] })).toBe(`gap           83 ms         ${what}`);
    expect(headLine('threads', 1)).toBe('threads; one run of each');
  });

  it('the range of a figure has the unit of its median', () => {
    const figure = { name: 'commit', on: 'threads', unit: 'us', what: '' } as const;
    const line = figureLine({ ...figure, median: 2_150, samples: [900, 2_150, 2_880] });
    expect(line).toMatch(/2.15 ms +0.9 to 2.88/);
  });

  it('the figures of two drivers are printed in pairs', () => {
    const labels: string[] = [];
    const printer = new BenchPrinter(['threads', 'nats'], (line) =>
      labels.push(line.slice(0, 12).trim()),
    );
    for (const on of ['threads', 'nats'] as const) {
      const figures = [
        { ...gap, on },
        { ...gap, on, name: 'p99', isDetail: true },
      ] as Figure[];
      printer.measured({ name: 'gap', on, figures, fault: null, problems: [] });
    }
    expect(labels).toEqual(['gap', 'on nats', 'p99', 'on nats']);
  });

  it('ratios: the mirror on disk is set against the mirror of the servers', () => {
    const rate = { ...gap, unit: 'msgs/s' };
    const figures = [
      { ...rate, name: 'mirror, disk', median: 6 },
      { ...rate, name: 'mirror', median: 2, on: 'nats' },
    ] as Figure[];
    expect(ratiosOf(figures)).toMatchObject([{ name: 'mirror, disk', ratio: 3 }]);
  });

  it('ratios: how many times better threads are, whatever the unit', () => {
    const figures = [
      gap,
      { ...gap, on: 'nats', median: 830 },
      { ...gap, name: 'mirror', unit: 'msgs/s', median: 3_000_000 },
      { ...gap, name: 'mirror', unit: 'msgs/s', median: 100_000, on: 'nats' },
      { ...gap, name: 'gap as range' },
      { ...gap, name: 'freeze' },
      { ...gap, name: 'freeze, leader' },
      { ...gap, name: 'freeze', on: 'nats' },
      { ...gap, name: 'commit' },
      { ...gap, name: 'commit', on: 'nats' },
    ] as Figure[];
    const ratios = ratiosOf(figures);
    expect(ratios.map(({ name, ratio }) => [name, ratio])).toEqual([
      ['gap', 10],
      ['mirror', 30],
    ]);
    expect(ratioLines(ratios)).toEqual([
      '          threads  nats-server  ratio',
      'gap         83 ms       830 ms   10 x',
      'mirror  3M msgs/s  100k msgs/s   30 x',
    ]);
  });
});

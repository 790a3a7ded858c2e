/** Comparisons of simulated versions: their results, their error rate and their cost. */
import { describe, expect, it } from 'vitest';
import { sumOf } from '../../../src/base/collections.js';
import { createPrng, type Prng } from '../../../src/base/prng.js';
import type { Cell, CellRun } from '../../../src/qualify/cells.js';
import {
  assessRow,
  compare,
  outcomeOf,
  rowsOf,
  type CompareOptions,
} from '../../../src/qualify/compare.js';
import type { Finding } from '../../../src/qualify/findings.js';
import { planExplicit } from '../../../src/qualify/plan.js';
import { comparisonJunit, comparisonOf } from '../../../src/qualify/report/compare.js';
import { renderComparison, type Comparison } from '../../../src/qualify/report/compare.js';
import { comparisonPage } from '../../../src/qualify/report/pages.js';
import { gapOf, type StreamsSummary } from '../../../src/qualify/run.js';
import { assess, type Outcome, type Pair } from '../../../src/qualify/significance.js';
import { UNJUDGED } from '../../../src/qualify/stream-result.js';
import {
  CALM_WORK,
  INCIDENTS,
  MIXED_WORK,
  OLD_CONNECTIONS,
} from '../../../src/qualify/untested.js';

/** The amounts of one run by symptom and the topics that it names, or the reason why it decided nothing. */
type Version = (
  prng: Prng,
  seed: number,
) => (Partial<Record<Finding['symptom'], number>> & { readonly names?: string[] }) | string;

interface Setup {
  readonly old: Version;
  readonly next: Version;
  /** A run through the upgrade or the rollback. With it, each scenario has three rows. */
  readonly mixed?: Version;
  readonly scenarios?: number;
  readonly runsBoth?: boolean;
  readonly runs?: number;
  /** The scenarios after the first one never fail. */
  readonly areOthersHealthy?: true;
}

const PLAN = planExplicit(
  { version: 1, name: 'a', streams: [{ config: { name: 'A' } }], faults: [] },
  false,
);

const healthy: Version = () => ({});
const loses =
  (percent: number, amount = 1): Version =>
  (prng) =>
    prng.chance('loses', percent, 100) ? { lost: amount } : {};

function runOf(outcome: ReturnType<Version>, seed: number): CellRun {
  const { names = [], ...amounts } = typeof outcome === 'string' ? {} : outcome;
  const untested = new Map([['A', ['consumers', ...names]]]);
  if (typeof outcome === 'string')
    return { seed, findings: [], gap: outcome, decided: [], untested };
  const findings = Object.entries(amounts).map(([symptom, amount]) => {
    return { symptom, amount, stream: 'A', consumer: null, text: symptom } as Finding;
  });
  return { seed, findings, gap: null, decided: ['A'], untested };
}

async function simulate(setup: Setup, trial = 1): Promise<Comparison> {
  const { old, next, mixed, scenarios: length = 1, areOthersHealthy, runsBoth = true } = setup;
  const { runs = 3 } = setup;
  const rules = { runs, maxRuns: Math.max(20, 2 * runs), seed: 1 };
  const prng = createPrng(trial);
  const scenarios = Array.from({ length }, (_, at) => {
    return { name: `s${at}`, planOf: () => PLAN, runsBoth, isUpgraded: mixed !== undefined };
  });
  const rows = rowsOf(scenarios, { binary: 'old', upgradeTo: 'new' });
  const versionOf = (cell: Cell): Version => {
    const { binary, upgradeTo = binary } = cell.setup;
    if (areOthersHealthy && !rows[0]!.cells.includes(cell)) return healthy;
    return upgradeTo === binary ? (binary === 'old' ? old : next) : mixed!;
  };
  const add: CompareOptions['runner']['add'] = (planned) => {
    for (const { cell, seed } of planned) cell.runs.push(runOf(versionOf(cell)(prng, seed), seed));
    return Promise.resolve();
  };
  const { signal } = new AbortController();
  await compare(rows, {
    ...rules,
    seeds: Array.from({ length: runs }, (_, at) => at + 1),
    runner: { add },
    signal,
    onFailure: () => null,
  });
  return comparisonOf(rows, { ...rules, old: 'old', new: 'new', config: null, elapsedMs: 0 });
}

/** The share of each result. */
async function sharesOf(
  setup: Setup,
  trials: number,
): Promise<Record<Comparison['result'], number>> {
  const shares = { 'no worse': 0, worse: 0, inconclusive: 0 };
  for (let trial = 1; trial <= trials; trial++)
    shares[(await simulate(setup, trial)).result] += 1 / trials;
  return shares;
}

it('a default that the new version has changed stands in each report, and decides nothing', () => {
  const scenario = { name: 's', planOf: () => PLAN, runsBoth: false, isUpgraded: true };
  const rows = rowsOf([scenario], { binary: 'old', upgradeTo: 'new' });
  for (const { runs, created, setup } of rows.map(({ cells }) => cells[1])) {
    runs.push(runOf({}, 1));
    const answer = { discard: setup.binary };
    created.push({ stream: 'A', consumer: null, request: 'A', answer });
  }
  const about = { runs: 1, maxRuns: 1, seed: 1, old: '1', new: '2', config: null, elapsedMs: 0 };
  const comparison = comparisonOf(rows, about);
  expect(comparison.result).toBe('no worse');
  const reports = [
    renderComparison(comparison, null, false),
    comparisonJunit(comparison),
    JSON.stringify(comparisonPage(comparison)),
  ];
  for (const report of reports)
    expect(report).toContain('changed default: discard from old to new, in A');
});

function runsOf({ rows }: Comparison): number[] {
  return rows.map(({ cells, restarts }) =>
    sumOf([...cells, ...(restarts ? [restarts] : [])], ({ outcomes }) => outcomes.length),
  );
}

describe('versions that fail alike are called worse at most once in 20', () => {
  const noisy: Version = (prng) => ({
    ...(prng.chance('lost', 1, 2) && { lost: prng.pick('amount', [1, 2, 30, 500]) }),
    ...(prng.chance('changed', 1, 3) && { changed: prng.between('amount', 1, 9) }),
    ...(prng.chance('stuck', 2, 3) && { stuck: 1 }),
    ...(prng.chance('behind', 1, 10) && { behind: 1 }),
  });
  const versions: [string, Version][] = [
    ...[10, 33, 50, 90].map((rate): [string, Version] => [`a loss in ${rate} %`, loses(rate)]),
    ['four symptoms with random amounts', noisy],
  ];

  it.each(versions)('with %s', async (_, version) => {
    const alike = { old: version, next: version };
    expect((await sharesOf(alike, 600)).worse).toBeLessThanOrEqual(0.05);
    expect((await sharesOf({ ...alike, mixed: version }, 600)).worse).toBeLessThanOrEqual(0.05);
    expect(
      (await sharesOf({ ...alike, scenarios: 10, runsBoth: false }, 300)).worse,
    ).toBeLessThanOrEqual(0.05);
    expect((await sharesOf({ ...alike, scenarios: 10 }, 100)).worse).toBeLessThanOrEqual(0.05);
  });

  it.each([true, false])(
    'with good and bad spells of the machine (both run: %s)',
    async (runsBoth) => {
      let isBad = false;
      const moody: Version = (prng) => {
        if (prng.chance('turn', 1, 20)) isBad = !isBad;
        return isBad ? { behind: 1 } : {};
      };
      const shares = await sharesOf({ old: moody, next: moody, runsBoth, runs: 15 }, 400);
      expect(shares.worse).toBeLessThanOrEqual(0.05);
    },
  );

  it('and a bug in a third of the runs of both mostly passes', async () => {
    const shares = await sharesOf({ old: loses(33), next: loses(33) }, 300);
    expect(shares['no worse']).toBeGreaterThan(0.7);
  });
});

describe('a regression', () => {
  it.each<[string, Version, Version, number]>([
    ['from a third of the runs to all', loses(33), loses(100), 0.97],
    ['from one message to everything', loses(100), loses(100, 60), 0.999],
    ['from one in a third to everything in all', loses(33), loses(100, 60), 0.999],
    ['from no run to two thirds', healthy, loses(67), 0.9],
  ])('%s is found', async (_, old, next, least) => {
    for (const scenarios of [1, 10]) {
      const shares = await sharesOf({ old, next, scenarios, areOthersHealthy: true }, 200);
      expect(shares.worse).toBeGreaterThan(least);
    }
  });

  it.each([
    [1, 5],
    [3, 7],
    [10, 9],
  ])('that is certain takes, among %i rows, %i runs of its own row', async (scenarios, runs) => {
    const setup = { old: healthy, next: loses(100), scenarios, areOthersHealthy: true } as const;
    const comparison = await simulate(setup);
    expect(comparison.result).toBe('worse');
    expect(runsOf(comparison)).toEqual([2 * runs, ...Array<number>(scenarios - 1).fill(6)]);
  });

  it('that needs the faults of one seed is repeated with that seed', async () => {
    const { rows } = await simulate({
      old: healthy,
      next: (_, seed) => (seed === 2 ? { lost: 4 } : {}),
    });
    const reasons = ['lost on A in 5 of 7 runs (amount up to 4, seed 2); on old in 0 of 7 runs'];
    expect(rows).toMatchObject([{ result: 'worse', reasons }]);
  });

  it.each([
    ['larger but rarer', (at: number) => [100, at < 3 ? 900 : 0]],
    ['smaller but more frequent', (at: number) => [at % 2 === 0 ? 1_500 : 0, 1_000]],
  ])('of %s losses does not pass', (_, lossesOf) => {
    const outcome = (lost: number): Outcome => ({
      seed: 1,
      amounts: new Map(lost === 0 ? [] : [['lost', lost]]),
      hasGap: false,
    });
    const pairs = Array.from(
      { length: 10 },
      (_, at) => lossesOf(at).map(outcome) as unknown as Pair,
    );
    expect(['worse', 'undecided']).toContain(assess(pairs, { rows: 1, maxRuns: 10 }).result);
  });

  it('of rare large losses does not pass because small ones were fixed', async () => {
    const next: Version = (_, seed) => (seed === 1 ? { lost: 500 } : {});
    expect((await simulate({ old: loses(100), next })).result).toBe('worse');
  });
});

it.each<[string, Version, Version, string]>([
  ['no failure', healthy, healthy, 'holds on both'],
  ['a fixed bug', loses(100), healthy, 'better'],
  ['one failure of the old version', onlyOnce({ lost: 1 }), healthy, 'no worse'],
  ['one failure of the new version', healthy, onlyOnce({ lost: 1 }), 'undecided'],
  ['the same bug', loses(100), loses(100), 'fails on both'],
  ['a second symptom', loses(100), () => ({ lost: 1, changed: 1 }), 'worse'],
  [
    'one of two symptoms fixed',
    () => ({ lost: 1, changed: 1 }),
    () => ({ changed: 1 }),
    'fails on both',
  ],
  ['one symptom for another', loses(100), () => ({ changed: 1 }), 'worse'],
  ['an undecided run of the new version', healthy, onlyOnce('late'), 'undecided'],
  ['the same beside a known bug', loses(100), onlyOnce('late', { lost: 1 }), 'undecided'],
  ['only undecided runs of the old version', () => 'late', healthy, 'undecided'],
  ['a loss where the old version decided nothing', () => 'late', loses(100), 'undecided'],
  [
    'the same with one seed, beside a bug of the old version with another',
    (_, seed) => (seed === 2 ? 'late' : { lost: seed }),
    (_, seed) => (seed === 2 ? { lost: 5_000 } : {}),
    'undecided',
  ],
])('%s', async (_, old, next, result) => {
  expect((await simulate({ old, next })).rows).toMatchObject([{ result }]);
});

it.each<[Version, Version, string, number]>([
  [loses(100), healthy, 'holds', 3],
  [healthy, loses(100), 'worse', 16],
  [loses(100), loses(100), 'fails on both', 16],
  [healthy, () => 'late', 'undecided', 3],
])(
  'the old version runs only after a failure of the new one: %#',
  async (old, next, result, runs) => {
    const comparison = await simulate({ old, next, runsBoth: false });
    expect([comparison.rows[0]!.result, runsOf(comparison)]).toEqual([result, [runs]]);
  },
);

describe('a bug of the old version does not hide', () => {
  const rules = { rows: 1, maxRuns: 20 };
  const outcome = (seed: number, isLost: boolean, hasGap = false): Outcome => {
    return { seed, amounts: new Map(isLost ? [['lost on A', 1]] : []), hasGap };
  };

  it('what both versions left undecided', () => {
    const pairs = Array<Pair>(5).fill([outcome(1, true, true), outcome(1, true, true)]);
    expect(assess(pairs, rules)).toMatchObject({ result: 'undecided', more: [] });
  });

  it('a size that the same stream never took', () => {
    const stream = { name: 'A', origin: null, verdict: 'violated', doubts: ['refused'] };
    const summary = { reasons: [], streams: [stream] } as unknown as StreamsSummary;
    expect(gapOf(summary)).toBe('A: refused');
  });

  it('the streams of a run that a crash has ended', () => {
    const summary = { reasons: [{ verdict: 'violated' }], streams: [] };
    expect(gapOf(summary as unknown as StreamsSummary)).toMatch(/before its streams were checked/);
  });

  it.each([
    [`${UNJUDGED} A did not pass`, null],
    ['unread', 'M: unread'],
  ])('a mirror of its stream that says "%s"', (doubt, gap) => {
    const streams = [
      { name: 'A', origin: null, verdict: 'stalled', doubts: [] },
      { name: 'M', origin: 'A', verdict: 'inconclusive', doubts: [doubt] },
    ];
    expect(gapOf({ reasons: [], streams } as unknown as StreamsSummary)).toBe(gap);
  });

  it.each<[string, Partial<Finding>, Partial<Finding>]>([
    ['the same symptom on another client', { workload: 'lifecycle' }, {}],
    ['a consumer with the name of a workload', { workload: 'deletes' }, { consumer: 'deletes' }],
    [
      'another kind of crash',
      { parts: ['crashed while it stopped'] },
      { parts: ['does not start'] },
    ],
    [
      'a part that has grown',
      { parts: ['every replica'], amounts: { 'every replica': 3 } },
      { parts: ['every replica'], amounts: { 'every replica': 60 } },
    ],
  ])('%s', (_, ...versions) => {
    const run = runOf({ lost: 60 }, 1);
    const pair = versions.map((own) =>
      outcomeOf({ ...run, findings: [{ ...run.findings[0]!, ...own }] }),
    );
    expect(assess(Array<Pair>(7).fill(pair as unknown as Pair), rules).result).toBe('worse');
  });

  it('every run knows both versions, so that neither gets a check that the other lacks', () => {
    const scenario = { name: 'a', planOf: () => PLAN, runsBoth: true, isUpgraded: true };
    const cells = rowsOf([scenario], { binary: 'old', upgradeTo: 'new' }).flatMap(
      (row) => row.cells,
    );
    expect(cells.map(({ compared }) => compared)).toEqual(Array(6).fill(['old', 'new']));
  });

  it('a regression that needs another seed', () => {
    const pairOf = (seed: number): Pair => [outcome(seed, seed < 7), outcome(seed, seed === 9)];
    const pairs = Array.from({ length: 10 }, (_, seed) => pairOf(seed));
    expect(assess(pairs, rules)).toEqual({
      result: 'undecided',
      suspect: 'lost on A',
      more: [9, 9],
    });
    const healed: Pair = [outcome(9, false), outcome(9, false)];
    expect(assess([...pairs, ...Array<Pair>(7).fill(healed)], rules).result).toBe('undecided');
    expect(assess([...pairs, ...Array<Pair>(8).fill(healed)], rules).result).toBe('fails on both');
  });

  it('a regression, because the old version failed in runs that were apart in time', () => {
    const [better, worse] = [true, false].map((is): Pair => [outcome(1, is), outcome(1, !is)]);
    const level = Array<Pair>(7).fill([outcome(1, false), outcome(1, false)]);
    const pairs = [better!, better!, worse!, ...level];
    expect(assess(pairs, rules).result).toBe('fails on both');
    expect(assess(pairs, { ...rules, apart: 2 }).result).toBe('undecided');
  });

  it('a regression whose seed cannot be repeated', () => {
    const pairOf = (seed: number): Pair => [outcome(seed, seed < 5), outcome(seed, seed >= 5)];
    const pairs = Array.from({ length: 10 }, (_, seed) => pairOf(seed));
    expect(assess(pairs, { rows: 1, maxRuns: 10 })).toEqual({
      result: 'undecided',
      suspect: 'lost on A',
      more: [],
    });
  });
});

function onlyOnce(first: ReturnType<Version>, later: ReturnType<Version> = {}): Version {
  let runs = 0;
  return () => (runs++ === 0 ? first : later);
}

describe('an incident', () => {
  const names =
    (percent: number, ...topics: string[]): Version =>
    (prng) => ({ names: topics.filter(() => prng.chance('incident', percent, 100)) });
  const drops = names(100, OLD_CONNECTIONS);

  it.each([...INCIDENTS])('of the new version alone prevents a pass: %s', async (topic, what) => {
    const { result, rows } = await simulate({ old: healthy, next: names(100, topic) });
    const reasons = [`on A ${what} in 10 of 10 runs; on old in 0 of 10 runs`];
    expect([result, rows]).toMatchObject(['inconclusive', [{ result: 'undecided', reasons }]]);
  });

  it.each<[string, Setup, string[], number[]]>([
    ['of both versions costs no run', { old: drops, next: drops }, ['holds on both'], [6]],
    [
      'of the old version alone prevents nothing',
      { old: drops, next: healthy },
      ['holds on both'],
      [6],
    ],
    ['lets the old version run', { old: drops, next: drops, runsBoth: false }, ['holds'], [6]],
    [
      'is compared in pairs where the old version had not run',
      { old: healthy, next: drops, runsBoth: false },
      ['undecided'],
      [26],
    ],
    [
      'of the upgrade is compared with restarts',
      { old: healthy, next: healthy, mixed: drops },
      ['holds on both', 'undecided', 'undecided'],
      [6, 26, 26],
    ],
    [
      'is not compared with a stream that failed',
      { old: () => ({ stuck: 1 }), next: drops },
      ['better'],
      [10],
    ],
    [
      'does not soften a regression',
      { old: healthy, next: () => ({ lost: 1, names: [CALM_WORK] }) },
      ['worse'],
      [10],
    ],
    [
      'prevents nothing if it came once',
      { old: healthy, next: drops, runs: 1 },
      ['holds on both'],
      [2],
    ],
    [
      'does not include a redelivery that a fault explains',
      { old: healthy, next: names(100, 'redeliveries') },
      ['holds on both'],
      [6],
    ],
  ])('%s', async (_, setup, results, runs) => {
    const comparison = await simulate(setup);
    expect(comparison.rows.map(({ result }) => result)).toEqual(results);
    expect(runsOf(comparison)).toEqual(runs);
  });

  const failsWithOneSeed: Version = (_, seed) => (seed === 1 ? { stuck: 1 } : {});

  it.each<[string, Setup]>([
    ['a seed with which the old version fails', { old: failsWithOneSeed, next: drops }],
    ['undecided runs of the old version', { old: () => 'late', next: drops, runsBoth: false }],
  ])('is not cleared by %s', async (_, setup) => {
    expect((await simulate(setup)).rows).toMatchObject([{ result: 'undecided' }]);
  });

  it.each([10, 33, 50, 90])('in %i in 100 runs of both rarely prevents a pass', async (rate) => {
    const version = names(rate, ...INCIDENTS.keys());
    for (const runsBoth of [true, false]) {
      const shares = await sharesOf({ old: version, next: version, runsBoth }, 500);
      expect(shares.worse).toBe(0);
      expect(shares.inconclusive).toBeLessThanOrEqual(0.05);
    }
  });

  it('that goes from one run in ten to all mostly does', async () => {
    const shares = await sharesOf({ old: names(10, CALM_WORK), next: names(100, CALM_WORK) }, 300);
    expect(shares.inconclusive).toBeGreaterThan(0.9);
  });
});

describe('the upgrade and the rollback', () => {
  it.each<[string, Version, Version, string, number]>([
    ['hold without further runs', healthy, healthy, 'holds', 3],
    ['fail if restarts of the old version do not', healthy, loses(100), 'fails', 20],
    ['are not to blame for what restarts also show', loses(100), loses(100), 'fails on both', 16],
    ['do not hold without a decision', healthy, () => 'late', 'undecided', 3],
  ])('%s', async (_, old, mixed, result, runs) => {
    const comparison = await simulate({ old, next: old, mixed });
    expect(comparison.rows.slice(1)).toMatchObject([{ result }, { result }]);
    expect(runsOf(comparison).slice(1)).toEqual([runs, runs]);
  });

  it('are left out if no stream can survive a restart', () => {
    const streams = [{ config: { name: 'A', storage: 'memory' } }];
    const plan = planExplicit({ version: 1, name: 'a', streams, faults: [] }, false);
    const scenario = { name: 'a', planOf: () => plan, runsBoth: true, isUpgraded: true };
    expect(rowsOf([scenario], { binary: '1', upgradeTo: '2' })).toHaveLength(1);
  });

  it.each([
    ['the checks after the stall', ' of A in a: upgrade'],
    ['the info', ' of A in a: upgrade (it gave no steady state of a replica that was read)'],
    ['redeliveries', ' (acknowledged messages came again, which a fault can explain)'],
    [MIXED_WORK, ' (it was not tried, or failed or fell behind without making a stall)'],
  ])('name %s if only they left that out', (topic, rest) => {
    const scenario = { name: 'a', planOf: () => PLAN, runsBoth: true, isUpgraded: true };
    const rows = rowsOf([scenario], { binary: '1', upgradeTo: '2' });
    for (const { way, cells } of rows) {
      const untested = new Map([['A', way === 'upgrade' ? [topic] : []]]);
      for (const cell of cells) cell.runs.push({ ...runOf({}, 1), untested });
    }
    const about = { old: '1', new: '2', config: null, runs: 1, maxRuns: 1, seed: 1, elapsedMs: 0 };
    expect(comparisonOf(rows, about).notTested).toEqual([
      `${topic}${rest}`,
      "what no run tests (lockstep's docs/stream-checks.md#what-is-not-tested)",
    ]);
  });

  it('take one server after the other', () => {
    const scenario = { name: 'a', planOf: () => PLAN, runsBoth: true, isUpgraded: true };
    const [, upgrade] = rowsOf([scenario], { binary: '1', upgradeTo: '2' });
    const targets = upgrade!.planOf(1).faults.map(({ action, target }) => [action.kind, target]);
    expect(targets).toEqual(['r1', 'r2', 'r3'].map((slot) => ['upgrade', { kind: 'slot', slot }]));
  });
});

it.each([
  ['once', 5, 'undecided'],
  ['once', 6, 'fails on both'],
  ['always', 6, 'undecided'],
])(
  'a mirror that both versions leave stuck, and that the old one %s left unchecked in %i pairs: %s',
  (how, pairs, result) => {
    const [row] = rowsOf([{ name: 'a', planOf: () => PLAN, runsBoth: true, isUpgraded: false }], {
      binary: '1',
      upgradeTo: '2',
    });
    for (let seed = 1; seed <= pairs; seed++) {
      const stuck = runOf({ stuck: 1 }, seed);
      const isUnchecked = how === 'always' || seed === 1;
      row!.cells[0].runs.push(isUnchecked ? { ...stuck, findings: [], decided: [] } : stuck);
      row!.cells[1].runs.push(stuck);
    }
    expect(assessRow(row!, { rows: 1, runs: 3, maxRuns: 20 }).result).toBe(result);
  },
);

describe('a finding that the other run could not have had', () => {
  const crash = (kind: string, decided: string[]): CellRun => {
    const finding = { symptom: 'crashed', stream: null, consumer: null, amount: 1, parts: [kind] };
    const gap = decided.length === 0 ? 'it ended early' : null;
    return { ...runOf({}, 1), findings: [finding as unknown as Finding], decided, gap };
  };
  const unchecked = (seed: number): CellRun => ({ ...runOf({}, seed), decided: [] });
  const times = <T>(count: number, each: T): T[] => Array<T>(count).fill(each);

  it.each<[string, [old: CellRun, next: CellRun][]]>([
    [
      'is not excused by clean repeats',
      [
        [unchecked(1), runOf({ lost: 5_000 }, 1)],
        ...times<[CellRun, CellRun]>(4, [runOf({}, 1), runOf({}, 1)]),
      ],
    ],
    [
      'is not excused by a bug with another seed, if its own seed was clean',
      [
        [runOf({ lost: 50 }, 1), runOf({}, 1)],
        [runOf({}, 2), runOf({ lost: 50 }, 2)],
        ...times<[CellRun, CellRun]>(8, [unchecked(2), runOf({ lost: 50 }, 2)]),
      ],
    ],
    [
      'is not excused by a bug with another seed that was fixed',
      [
        [runOf({ lost: 50 }, 1), runOf({}, 1)],
        ...times<[CellRun, CellRun]>(9, [unchecked(2), runOf({ lost: 50 }, 2)]),
      ],
    ],
    [
      'is not excused by runs that lack a fault, which decide only when they fail',
      [
        ...times<[CellRun, CellRun]>(5, [
          { ...runOf({ lost: 10 }, 1), gap: 'no kill' },
          runOf({ lost: 10 }, 1),
        ]),
        ...times<[CellRun, CellRun]>(10, [runOf('no kill', 1), runOf({ lost: 10 }, 1)]),
      ],
    ],
    [
      'is no regression, if both have that crash',
      times(9, [crash('ends by itself', ['A']), crash('ends by itself', [])]),
    ],
    [
      'is no regression, if it is a crash and the old version did not come as far',
      times(9, [crash('ends by itself', []), crash('crashed while it stopped', ['A'])]),
    ],
  ])('%s', (_, pairs) => {
    const scenario = { name: 'a', planOf: () => PLAN, runsBoth: true, isUpgraded: false };
    const [row] = rowsOf([scenario], { binary: '1', upgradeTo: '2' });
    for (const pair of pairs)
      for (const [at, run] of pair.entries()) row!.cells[at]!.runs.push(run);
    expect(assessRow(row!, { rows: 1, runs: 3, maxRuns: 20 }).result).toBe('undecided');
  });
});

it('runs that were apart in time do not make a row pass, however many there are', async () => {
  let runs = 0;
  const old: Version = () => (runs++ < 20 ? { behind: 1 } : {});
  const next: Version = () => ({ behind: 1 });
  expect((await simulate({ old, next, runsBoth: false, runs: 20 })).result).toBe('worse');
});

it('a crash that both versions have is named, because it can hide another', async () => {
  const crashes: Version = () => ({ crashed: 1 });
  const { result, notTested } = await simulate({ old: crashes, next: crashes });
  expect([result, notTested[0]]).toEqual(['no worse', expect.stringContaining('a further crash')]);
});

it('a pass names its seeds, and ends with what was not tested', async () => {
  const comparison = await simulate({ old: healthy, next: healthy });
  const texts = [
    'consumers',
    "what no run tests (lockstep's docs/stream-checks.md#what-is-not-tested)",
  ];
  const line = `not tested: ${texts.join('; ')}`;
  expect(runsOf(comparison)).toEqual([6]);
  expect(comparison.notTested).toEqual(texts);
  const lines = renderComparison(comparison, null, false).split('\n');
  expect(lines.slice(-3)).toEqual(['seeds: 1 to 3', line, '']);
  expect(comparisonJunit(comparison)).toContain(line);
  expect(comparisonPage(comparison).index.notes).toEqual([line]);
});

it('a row that fails on both shows the amounts that have grown a little', async () => {
  const [row] = (await simulate({ old: () => ({ lost: 100 }), next: () => ({ lost: 140 }) })).rows;
  expect(row).toMatchObject({
    result: 'fails on both',
    reasons: [expect.stringMatching(/up to 140.*up to 100.*not the worse one/)],
  });
});

it('symptoms with the same rates share a line', async () => {
  const failsWith =
    (amount: number): Version =>
    () => ({ lost: amount, duplicated: amount, changed: amount + 1 });
  const [row] = (await simulate({ old: failsWith(100), next: failsWith(140) })).rows;
  expect(row!.reasons).toEqual([
    expect.stringMatching(/^lost on A and duplicated on A in .*up to 140/),
    expect.stringMatching(/^changed on A in .*up to 141/),
  ]);
});

it.each([
  ['2.15.2', /failed on 2\.14\.1 +failed on 2\.15\.2\n/],
  ['2.14.1', /failed on the old 2\.14\.1 +failed on the new 2\.14\.1\n/],
])('the headings tell 2.14.1 from a build that reports %s', async (version, headings) => {
  const comparison = await simulate({ old: healthy, next: healthy });
  expect(renderComparison({ ...comparison, old: '2.14.1', new: version }, null, false)).toMatch(
    headings,
  );
});

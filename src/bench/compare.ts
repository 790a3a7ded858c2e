/**
 * Whether something became slower since an earlier result, or whether the difference is noise. The
 * runs of both are ranked together: if nothing changed, each order is as likely as any other, and
 * an order in which almost all new runs are the slower ones is rare. Medians alone would call every
 * second comparison of equal programs slower.
 */
import { isRate, median } from './statistics.js';
import type { BenchResult, Change, ComparedFigure, Comparison, Figure } from './types.js';

/** How often a comparison of equal programs may call any of its figures slower. */
const CHANCE_MOST = 0.05;
/** A smaller difference is not reported, however certain it is. */
const RATIO_LEAST = 1.05;
/** A median that is this much worse never passes as noise. */
const RATIO_LARGE = 1.5;
/** Beyond this the machine itself was another one, or had other things to do. */
const SPEED_RATIO_MOST = 1.2;

/** The part of an earlier result that is compared. */
export interface Earlier {
  readonly figures: readonly Pick<Figure, 'name' | 'on' | 'unit' | 'samples'>[];
  readonly machine: Pick<BenchResult['machine'], 'speed'>;
}

export function compareResults(
  before: Earlier,
  now: Pick<BenchResult, 'figures' | 'machine'>,
): Comparison {
  const pairs = now.figures.flatMap((figure) => {
    const earlier = before.figures.find(({ name, on }) => name === figure.name && on === figure.on);
    return earlier === undefined || figure.isDetail === true ? [] : [{ figure, earlier }];
  });
  const chance = CHANCE_MOST / pairs.length;
  const figures = pairs.map(({ figure: { name, on, unit, samples }, earlier }): ComparedFigure => {
    const [was, is] = [median(earlier.samples), median(samples)];
    const ratio = isRate(unit) ? is / was : was / is;
    const [slow, fast] = isRate(unit) ? [earlier.samples, samples] : [samples, earlier.samples];
    const change = changeOf({ ratio, chance, slow, fast });
    return { name, on, unit, ratio, change, before: was, now: is };
  });
  const machineRatio = median(before.machine.speed) / median(now.machine.speed);
  const verdict = verdictOf(figures);
  // A slower machine cannot explain good figures, nor a faster one bad figures.
  const isDespite = verdict === (machineRatio < 1 ? 'notSlower' : 'slower');
  return {
    verdict: isSteady(machineRatio) || isDespite ? verdict : 'unclear',
    machineRatio,
    figures,
  };
}

export function isSteady(machineRatio: number): boolean {
  return Math.max(machineRatio, 1 / machineRatio) <= SPEED_RATIO_MOST;
}

function verdictOf(figures: readonly ComparedFigure[]): Comparison['verdict'] {
  const changes = figures.map(({ change }) => change);
  if (changes.includes('slower')) return 'slower';
  return changes.includes('unclear') ? 'unclear' : 'notSlower';
}

interface Difference {
  readonly ratio: number;
  readonly chance: number;
  /** High where the program is slow now, and those to compare them with. */
  readonly slow: readonly number[];
  readonly fast: readonly number[];
}

function changeOf({ ratio, chance, slow, fast }: Difference): Change {
  if (ratio < 1 / RATIO_LEAST && chanceOfRanks(slow, fast) <= chance) return 'slower';
  if (ratio > RATIO_LEAST && chanceOfRanks(fast, slow) <= chance) return 'faster';
  return ratio <= 1 / RATIO_LARGE ? 'unclear' : 'none';
}

/**
 * How likely the first values rank at least this high among all by chance alone: the exact rank-sum
 * test of Wilcoxon, one-sided.
 */
export function chanceOfRanks(high: readonly number[], low: readonly number[]): number {
  const all = [...high, ...low].sort((one, other) => one - other);
  // Twice the rank: equal values share the mean of theirs.
  const rankOf = (value: number): number => all.indexOf(value) + all.lastIndexOf(value) + 2;
  const found = high.reduce((sum, value) => sum + rankOf(value), 0);
  // By how many values are chosen, and the sum of their ranks: in how many ways.
  const ways = Array.from({ length: high.length + 1 }, () => new Map<number, number>());
  ways[0]!.set(0, 1);
  for (const value of all) {
    for (let count = high.length; count > 0; count--) {
      for (const [sum, many] of ways[count - 1]!) {
        const next = sum + rankOf(value);
        ways[count]!.set(next, (ways[count]!.get(next) ?? 0) + many);
      }
    }
  }
  let [atLeast, total] = [0, 0];
  for (const [sum, many] of ways[high.length]!) {
    total += many;
    if (sum >= found) atLeast += many;
  }
  return atLeast / total;
}

/** The fewest runs that can show a difference from N earlier ones; null: none can. */
export function runsNeeded(earlier: number, figures: number, most: number): number | null {
  for (let runs = 1, orders = 1; runs <= most; runs++) {
    orders = (orders * (earlier + runs)) / runs;
    if (figures / orders <= CHANCE_MOST) return runs;
  }
  return null;
}

/**
 * Decides whether two versions differ, from pairs of runs with the same seed.
 *
 * The two runs of a pair start one after the other, in random order.
 * If the versions fail alike, either run of a pair is as likely to be the worse one, so each pair
 * is the toss of a fair coin. The evidence is the capital of a gambler who starts with 1 and bets
 * on the same side each time. With a fair coin it ever reaches N with a probability of at most 1/N,
 * however often one looks (Ville's inequality; Shafer, "Testing by betting", 2021).
 */
import { getOrInsert, maxOf, sumOf } from '../base/collections.js';

/** A comparison of versions that fail alike says `worse` at most once in this many. */
const ODDS = 20;
/** An amount is larger from this many times the other one. */
export const LARGER = 1.5;
/** Smaller amounts never make up for those that are this many times as large. */
const STEP = 3;
/** The gambler splits the capital, and bets this share of each part. */
const BETS = [
  { part: 0.5, share: 1 },
  { part: 0.25, share: 0.8 },
  { part: 0.25, share: 0.4 },
];
/** A row with a failure gets this many pairs. They are the fewest that can be significant. */
export const PAIRS_AFTER_FAILURE = 5;
/** From this many pairs on, a row passes if the new version was no more often worse than better. */
export const PAIRS_TO_LEVEL = 10;
export const PAIRS_AT_ONCE = 2;
/** A seed prevents a pass while the new version is worse in more than one of this many pairs. */
const PAIRS_PER_WORSE = 9;

export interface Outcome {
  readonly seed: number;
  /** By symptom of a stream or consumer, such as `lost on ORDERS`. Empty: the run did not fail. */
  readonly amounts: ReadonlyMap<string, number>;
  /** Whether it left a stream or a fault undecided. */
  readonly hasGap: boolean;
  /** Whether it has a further symptom, on a stream that the other run of its pair did not come to. */
  readonly isPartial?: boolean;
}

export type Pair = readonly [old: Outcome, next: Outcome];

export interface Rules {
  /** The rows of the comparison, which share its chance of an error. */
  readonly rows: number;
  readonly maxRuns: number;
  /** The runs of this many first pairs were apart in time. The machine may have changed, so they get no bet, and none speaks for the new version. */
  readonly apart?: number;
}

export interface Assessment {
  readonly result:
    | 'worse'
    | 'better'
    | 'fails on both'
    | 'holds on both'
    | 'no worse'
    | 'undecided';
  /** The symptom that speaks most against the new version; null: none does. */
  readonly suspect: string | null;
  /** The seeds of the pairs to run next. Empty: the result is final. */
  readonly more: readonly number[];
}

export function assess(pairs: readonly Pair[], { rows, maxRuns, apart = 0 }: Rules): Assessment {
  const { evidence, suspect } = betOn(pairs, apart);
  if (evidence >= ODDS * rows) return { result: 'worse', suspect, more: [] };
  const final = (result: Assessment['result']): Assessment => ({ result, suspect, more: [] });
  if (suspect === null && lacksEvidence(pairs)) return final('undecided');
  const failed = pairs.filter((pair) => pair.some(hasFailed));
  if (failed.length === 0) return final('holds on both');
  const worse = pairs.filter((pair) => [...signsOf(pair).values()].some(({ sign }) => sign > 0));
  const needed = worse.length === 0 ? Math.min(maxRuns, PAIRS_AFTER_FAILURE) : PAIRS_TO_LEVEL;
  // Other seeds have other faults, so a bug that was fixed there does not make up for these.
  const open = suspect === null ? oftenWorse(pairs, apart) : [];
  const adjacent = pairs.length - apart;
  const compared = pairs.slice(apart).filter(([, next]) => next.isPartial !== true);
  const isLevel = suspect === null && compared.length >= needed;
  if (isLevel && open.length === 0) {
    if (pairs.some(([, next]) => hasFailed(next))) return final('fails on both');
    const isBetter =
      betOn(
        pairs.map(([old, next]) => [next, old]),
        apart,
      ).evidence >= ODDS;
    return final(isBetter ? 'better' : 'no worse');
  }
  // A seed chooses the faults, so those that showed the difference are repeated.
  const telling = (worse.length > 0 ? worse : failed).map(([{ seed }]) => seed);
  const seeds = isLevel ? open.map(({ seed }) => seed) : [...new Set(telling)];
  const wanted = adjacent < PAIRS_AFTER_FAILURE ? PAIRS_AFTER_FAILURE : adjacent + PAIRS_AT_ONCE;
  const length = Math.min(wanted, maxRuns) - adjacent;
  const more = Array.from({ length }, (_, at) => seeds[(pairs.length + at) % seeds.length]!);
  return { result: 'undecided', suspect: suspect ?? open[0]?.symptom ?? null, more };
}

export function hasFailed({ amounts }: Outcome): boolean {
  return amounts.size > 0;
}

/** An undecided run may hide a symptom of the new version, or leave nothing to compare it with. */
function lacksEvidence(pairs: readonly Pair[]): boolean {
  if (pairs.length === 0 || pairs.some(([, next]) => next.hasGap)) return true;
  return pairs.some(([old]) => old.hasGap) && !pairs.some(([old]) => hasFailed(old));
}

/** The seeds with which the new version was never better in a symptom, and often worse. */
function oftenWorse(pairs: readonly Pair[], apart: number): { seed: number; symptom: string }[] {
  const bySeed = new Map<number, ReturnType<typeof signsOf>[]>();
  for (const [at, pair] of pairs.entries())
    getOrInsert(bySeed, pair[0].seed, () => []).push(signsOf(pair, at < apart));
  return [...bySeed].flatMap(([seed, own]) => {
    const found = own
      .flatMap((signs) => [...signs])
      .find(([measure]) => {
        const signs = own.flatMap((each) => each.get(measure)?.sign ?? []);
        return !signs.includes(-1) && signs.length * PAIRS_PER_WORSE > own.length;
      });
    return found === undefined ? [] : { seed, symptom: found[1].symptom };
  });
}

/**
 * Each pair gets one bet, on the measure in which the new version has most often been worse so far.
 * That choice does not depend on which run of the pair is which, so many symptoms add no error.
 */
function betOn(
  pairs: readonly Pair[],
  apart: number,
): { evidence: number; suspect: string | null } {
  /** By measure: how much more often the new version was worse than better. */
  const leads = new Map<string, { symptom: string; lead: number }>();
  const leadOf = (measure: string): number => leads.get(measure)?.lead ?? 0;
  let capital = BETS;
  let evidence = 1;
  for (const [at, pair] of pairs.entries()) {
    const signs = [...signsOf(pair, at < apart)];
    const highest = maxOf([0, ...signs.map(([measure]) => leadOf(measure))]);
    const chosen = signs.filter(([measure]) => leadOf(measure) === highest);
    const toss = at < apart ? 0 : sumOf(chosen, ([, { sign }]) => sign / chosen.length);
    capital = capital.map(({ part, share }) => ({ part: part * (1 + share * toss), share }));
    evidence = Math.max(
      evidence,
      sumOf(capital, ({ part }) => part),
    );
    for (const [measure, { symptom, sign }] of signs)
      leads.set(measure, { symptom, lead: leadOf(measure) + sign });
  }
  const [first] = [...leads.values()].sort((one, other) => other.lead - one.lead);
  return { evidence, suspect: first !== undefined && first.lead > 0 ? first.symptom : null };
}

/**
 * The measures in which the two runs differ; 1: the new version is worse. A symptom has a measure
 * for each power of `STEP`, so that many small losses do not make up for a few large ones.
 */
function signsOf(
  [old, next]: Pair,
  isApart = false,
): Map<string, { symptom: string; sign: number }> {
  const signs = new Map<string, { symptom: string; sign: number }>();
  for (const symptom of new Set([...old.amounts.keys(), ...next.amounts.keys()])) {
    const [before, after] = [old.amounts.get(symptom) ?? 0, next.amounts.get(symptom) ?? 0];
    const sign = Number(after >= LARGER * before) - Number(before >= LARGER * after);
    if (isApart && sign < 0) continue;
    for (let least = 1; sign !== 0 && least <= Math.max(before, after); least *= STEP)
      signs.set(`${least} ${symptom}`, { symptom, sign });
    // Nor do smaller amounts make up for more failures.
    if (before === 0 || after === 0) signs.set(`any ${symptom}`, { symptom, sign });
  }
  return signs;
}

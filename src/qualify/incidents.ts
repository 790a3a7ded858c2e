/**
 * An incident is what went wrong in a run, although neither a fault nor a limit explains it, and is too slight
 * for a symptom. A busy machine causes some, so a run only names them. One that keeps coming with the new
 * version alone is no chance, and prevents the pass of a comparison.
 */
import { getOrInsert, groupBy, sumOf } from '../base/collections.js';
import type { Cell, CellRun } from './cells.js';
import { PAIRS_AT_ONCE, PAIRS_TO_LEVEL } from './significance.js';
import { INCIDENTS } from './untested.js';

/** A single incident prevents nothing, however few runs there are. */
const LEAD_MIN = 2;

interface Incident {
  readonly stream: string;
  /** As a pass names it. */
  readonly topic: string;
}

export interface SteadyIncident extends Incident {
  /** The seeds of the pairs in which only the new version had it. */
  readonly seeds: readonly number[];
}

/**
 * Those in which the new version leads by more than half of the pairs, or of the seeds, since a failure
 * repeats its own seed.
 */
export function steadyIncidents([old, next]: readonly [Cell, Cell]): SteadyIncident[] {
  const candidates = new Map<string, Incident>();
  for (const [stream, topics] of next.runs.flatMap(({ untested }) => [...untested]))
    for (const topic of topics.filter((each) => INCIDENTS.has(each)))
      getOrInsert(candidates, `${topic} ${stream}`, () => ({ stream, topic }));
  return [...candidates.values()].flatMap((incident) => {
    const pairs = next.runs.flatMap((run, at) => {
      const sign = signOf(incident, old.runs[at], run);
      return sign === null ? [] : { seed: run.seed, sign };
    });
    const leadIn = (own: typeof pairs): number => sumOf(own, ({ sign }) => sign);
    const bySeed = [...groupBy(pairs, ({ seed }) => seed).values()];
    const isSteady =
      2 * leadIn(pairs) > pairs.length ||
      2 * sumOf(bySeed, (own) => leadIn(own) / own.length) > bySeed.length;
    const seeds = pairs.flatMap(({ seed, sign }) => (sign > 0 ? seed : []));
    return leadIn(pairs) >= LEAD_MIN && isSteady ? { ...incident, seeds } : [];
  });
}

/**
 * The seeds of the pairs to run next. Empty: there have been enough.
 *
 * @param pairs  so far, without those whose runs were apart in time
 */
export function seedsToRepeat(
  incidents: readonly SteadyIncident[],
  pairs: number,
  maxRuns: number,
): number[] {
  const seeds = [...new Set(incidents.flatMap((each) => each.seeds))];
  const length = Math.min(PAIRS_AT_ONCE, Math.min(PAIRS_TO_LEVEL, maxRuns) - pairs);
  return Array.from({ length }, (_, at) => seeds[(pairs + at) % seeds.length]!);
}

export function hasIncident({ untested }: CellRun, { stream, topic }: Incident): boolean {
  return untested.get(stream)?.includes(topic) === true;
}

/**
 * 1: only the new version had it. An old run that is missing or undecided does not excuse that.
 * Null: a run without it failed, and may not have come so far.
 */
function signOf(incident: Incident, old: CellRun | undefined, next: CellRun): number | null {
  const { stream } = incident;
  const isCutShort = (run: CellRun): boolean =>
    !hasIncident(run, incident) &&
    (run.decided.includes(stream)
      ? run.findings.some((each) => each.stream === stream)
      : run === next || run.findings.length > 0);
  if (isCutShort(next) || (old !== undefined && isCutShort(old))) return null;
  return (
    Number(hasIncident(next, incident)) - Number(old !== undefined && hasIncident(old, incident))
  );
}

/**
 * An incident is what went wrong in a run, although neither a fault nor a limit explains it, and is too slight
 * for a symptom. A busy machine causes some, so a run only names them. One that keeps coming with the new
 * version alone is no chance, and prevents the pass of a comparison.
 */
import { getOrInsert } from '../base/collections.js';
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

/** Those in which the new version leads by more than half of the pairs. A run that the old one lacks had none. */
export function steadyIncidents([old, next]: readonly [Cell, Cell]): SteadyIncident[] {
  const candidates = new Map<string, Incident>();
  for (const [stream, topics] of next.runs.flatMap(({ untested }) => [...untested]))
    for (const topic of topics.filter((each) => INCIDENTS.has(each)))
      getOrInsert(candidates, `${topic} ${stream}`, () => ({ stream, topic }));
  return [...candidates.values()].flatMap((incident) => {
    const signs = next.runs.map((run, at) => signOf(incident, old.runs[at], run));
    const seeds = next.runs.flatMap(({ seed }, at) => (signs[at]! > 0 ? seed : []));
    const lead = seeds.length - signs.filter((sign) => sign < 0).length;
    return lead >= LEAD_MIN && 2 * lead > signs.length ? { ...incident, seeds } : [];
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

/** 1: only the new version had it. A stream that failed may not have come as far as the incident. */
function signOf(incident: Incident, old: CellRun | undefined, next: CellRun): number {
  const isFree = (run: CellRun | undefined): boolean =>
    run === undefined ||
    (!hasIncident(run, incident) &&
      run.decided.includes(incident.stream) &&
      run.findings.every(({ stream }) => stream !== incident.stream));
  if (hasIncident(next, incident)) return Number(isFree(old));
  return old !== undefined && hasIncident(old, incident) && isFree(next) ? -1 : 0;
}

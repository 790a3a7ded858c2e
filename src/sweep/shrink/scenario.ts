/**
 * Makes a failing scenario small: fewer and weaker events, fewer replicas, less load, a calmer
 * world, and no optional setting that is not needed. The result is a scenario again, as a file
 * would state it. Every candidate is checked like a file before it is run.
 */
import type { Hasher } from '../../base/hasher.js';
import { LockstepError } from '../../base/errors.js';
import { planScenario, type ReadFile } from '../../scenario/parse.js';
import type { Scenario } from '../../scenario/schema.js';
import type { Plan } from '../../scenario/types.js';
import { explicitRun, failsAlike } from './explicit.js';
import { HEALED_REDUCTIONS, REDUCTIONS } from './reductions.js';
import { playPlan } from '../seeds.js';
import { eventsOf, fewestEvents, isHealed, noneOfAKind } from './events.js';
import { tryCalmLinks, reduceLoad } from './reduce-load.js';
import { plainStories } from './simple-faults.js';
import {
  reducing,
  shrinkBy,
  type Pass,
  type ShrinkEnd,
  type ShrinkOptions,
  type Shrunk,
} from './shrinking.js';
import type { WorldObservers } from '../../drivers/sim/observers.js';
import type { SeedFailure, SeedReport } from '../../run/seed-report.js';
import { RunLimits } from '../../run/limits.js';

export interface ShrinkScenarioOptions {
  readonly hasher: Hasher;
  /** Reads the files that an origin is rebuilt from. */
  readonly readFile: ReadFile;
  /** Called before each candidate; true ends early with the smallest scenario so far. */
  readonly isOver?: () => boolean;
  /** Ends early in the same way, even in the middle of a candidate. */
  readonly signal?: AbortSignal | undefined;
}

export interface ShrunkScenario {
  readonly scenario: Scenario;
  /** The failure of the shrunk scenario. */
  readonly failure: SeedFailure;
  /** Faults and message faults, before and after. */
  readonly events: { readonly from: number; readonly to: number };
  readonly candidates: number;
  readonly end: ShrinkEnd;
}

const SHRINK_CANDIDATES_MAX = 5_000;

/**
 * A candidate is run for a quarter longer than the failing run, plus this. If it has not failed
 * by then, it holds.
 */
const LONGER_MS = 100;

/** Run once: they take large steps, and find nothing left to remove after the small steps. */
const LARGE_STEPS: readonly Pass<Scenario>[] = [
  noneOfAKind,
  reduceLoad,
  fewestEvents,
  plainStories,
  tryCalmLinks,
];
const SMALL_STEPS = [fewestEvents, ...REDUCTIONS.map(reducing)];

/** @param failing  a scenario that fails */
export function shrink(
  failing: Scenario,
  options: ShrinkOptions<Scenario>,
): Promise<Shrunk<Scenario>> {
  if (!isHealed(failing)) return shrinkBy([[], SMALL_STEPS], failing, options);
  const small = [...SMALL_STEPS, ...HEALED_REDUCTIONS.map(reducing)];
  return shrinkBy([LARGE_STEPS, small], failing, options);
}

/**
 * The result was run twice and failed in the same way. Null: the scenario does not fail.
 *
 * @param failing  the failing scenario, with its seed
 */
export async function shrinkScenario(
  failing: Scenario,
  { hasher, readFile, isOver, signal }: ShrinkScenarioOptions,
): Promise<ShrunkScenario | null> {
  const limits = new RunLimits({ timeLimitMs: Infinity });
  const play = async (of: Scenario, observer?: WorldObservers, endMs?: number): Promise<Played> => {
    if (limits.shouldYield) await limits.yield();
    const plan = planned(of, readFile);
    if (plan === null) return HELD;
    if (endMs === undefined) return playPlan(plan, hasher, { observer, inSweep: true });
    return playPlan(endingAt(endMs, plan), hasher, { signal, inSweep: true });
  };
  const { failure, simulatedMs } = await play(failing);
  if (failure === null) return null;
  const failureOf = async (of: Scenario, observers?: WorldObservers): Promise<SeedFailure | null> =>
    (await play(of, observers)).failure;
  const stated = isHealed(failing) ? await explicitRun(failing, failure, failureOf) : failing;
  // A candidate that is ended early is inconclusive, which must not look like the failure.
  const endMs = failure.verdict === 'inconclusive' ? undefined : simulatedMs * 1.25 + LONGER_MS;
  const shrunk = await shrink(stated, {
    fails: async (of) => failsAlike((await play(of, undefined, endMs)).failure, failure),
    candidatesMax: SHRINK_CANDIDATES_MAX,
    isOver: () => signal?.aborted === true || isOver?.() === true,
  });
  const last = await failureOf(shrunk.plan);
  // A scenario that failed while it was shrunk and does not fail now would replay nothing.
  const [least, found] = failsAlike(last, failure) ? [shrunk.plan, last!] : [stated, failure];
  const events = { from: eventsOf(stated), to: eventsOf(least) };
  const { candidates, end } = shrunk;
  return { scenario: least, failure: found, events, candidates, end };
}

type Played = Pick<SeedReport, 'failure' | 'simulatedMs'>;

const HELD: Played = { failure: null, simulatedMs: 0 };

/** Ends a healed run at this virtual time. Any other run ends soon after its failure anyway. */
export function endingAt(endMs: number, plan: Plan): Plan {
  const { heal } = plan;
  if (heal === undefined) return plan;
  const { enforced = [] } = heal;
  const timeLimitMs = enforced.includes('timeLimit') ? Math.min(endMs, plan.timeLimitMs) : endMs;
  return { ...plan, timeLimitMs, heal: { ...heal, enforced: [...enforced, 'timeLimit'] } };
}

/** Returns null if the candidate is not a valid scenario. */
function planned(scenario: Scenario, readFile: ReadFile): Plan | null {
  try {
    return planScenario(scenario, 'shrunk', readFile);
  } catch (error) {
    if (error instanceof LockstepError && error.code === 'usage') return null;
    throw error;
  }
}

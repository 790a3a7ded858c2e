/**
 * Makes a failing scenario small: fewer and weaker events, fewer replicas, less load, a calmer
 * world, and no optional setting that is not needed. The result is a scenario again, as a file
 * would state it. Every candidate is checked like a file before it is played.
 */
import type { Hasher } from '../../base/hasher.js';
import { LockstepError } from '../../base/errors.js';
import { loaded } from '../../scenario/origins/module-origin.js';
import { madeOrigin } from '../../scenario/origins/origins.js';
import { planScenario, type ReadFile } from '../../scenario/parse.js';
import type { Scenario } from '../../scenario/schema.js';
import type { Plan } from '../../scenario/types.js';
import type { SeedFailure, SeedReport } from '../summary.js';
import { explicitRun, failsAlike } from './explicit.js';
import { playHealed } from '../../drivers/sim/healed/run.js';
import { HEALED_REDUCTIONS, REDUCTIONS } from './reductions.js';
import { playSeed } from '../seeds.js';
import { eventsOf, fewestEvents, isHealed, noneOfAKind } from './events.js';
import { calmToPlay, lighterToPlay } from './reduce-load.js';
import { plainStories } from './simple-faults.js';
import {
  reducing,
  shrinkBy,
  type Pass,
  type ShrinkEnd,
  type ShrinkOptions,
  type Shrunk,
} from './shrinking.js';
import type { Taps } from '../../drivers/sim/observers.js';

export interface ShrinkScenarioOptions {
  readonly hasher: Hasher;
  /** Reads the files that an origin is rebuilt from. */
  readonly readFile: ReadFile;
  /** Called before each candidate; true ends early with the smallest scenario so far. */
  readonly isOver?: () => boolean;
}

export interface ShrunkScenario {
  readonly scenario: Scenario;
  /** The failure of the shrunk scenario. */
  readonly failure: SeedFailure;
  /** Faults and fates, before and after. */
  readonly events: { readonly from: number; readonly to: number };
  readonly candidates: number;
  readonly end: ShrinkEnd;
}

export const SHRINK_CANDIDATES_MAX = 5_000;

/** Yields this often, so that signals and timers work: all candidates together take minutes. */
const BREATHE_EVERY_MS = 50;
/**
 * A candidate is played for a quarter longer than the failing run, plus this. If it has not failed
 * by then, it holds.
 */
const LONGER_MS = 100;

/** Run once: they take large steps, and find nothing left to remove after the small steps. */
const LARGE_STEPS: readonly Pass<Scenario>[] = [
  noneOfAKind,
  lighterToPlay,
  fewestEvents,
  plainStories,
  calmToPlay,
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
 * The result was played twice and failed in the same way. Null: the scenario does not fail.
 *
 * @param failing  the failing scenario, with its seed
 */
export async function shrinkScenario(
  failing: Scenario,
  { hasher, readFile, isOver }: ShrinkScenarioOptions,
): Promise<ShrunkScenario | null> {
  let breathedMs = performance.now();
  const play = async (of: Scenario, taps?: Taps, endMs?: number): Promise<Played> => {
    if (performance.now() - breathedMs >= BREATHE_EVERY_MS) {
      await new Promise((resolve) => setImmediate(resolve));
      breathedMs = performance.now();
    }
    const plan = planned(of, readFile);
    return plan === null ? HELD : playPlanned(plan, hasher, taps, endMs);
  };
  const { failure, simulatedMs } = await play(failing);
  if (failure === null) return null;
  const failureOf = async (of: Scenario, taps?: Taps): Promise<SeedFailure | null> =>
    (await play(of, taps)).failure;
  const stated = isHealed(failing) ? await explicitRun(failing, failure, failureOf) : failing;
  const endMs = simulatedMs * 1.25 + LONGER_MS;
  const shrunk = await shrink(stated, {
    fails: async (of) => failsAlike((await play(of, undefined, endMs)).failure, failure),
    candidatesMax: SHRINK_CANDIDATES_MAX,
    ...(isOver && { isOver }),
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

/** A run that is healed can end early, and its fates can be seen. */
async function playPlanned(
  plan: Plan,
  hasher: Hasher,
  taps: Taps | undefined,
  endMs: number | undefined,
): Promise<Played> {
  const { heal } = plan;
  if (heal === undefined) return playSeed({ kind: 'scenario', plan }, plan.seed, hasher);
  const healed = { ...plan, heal, origin: madeOrigin('sim', await loaded(plan)) };
  const ending = endMs === undefined ? {} : { endMs };
  return (await playHealed(healed, { hasher, taps, ...ending })).report;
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

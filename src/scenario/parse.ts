/**
 * Turns a scenario's text into a plan, or into one line that says what is wrong, where, and what
 * was expected. Every check comes before anything starts.
 */
import { LockstepError, ruleError, usageError } from '../base/errors.js';
import {
  CUT_BYTES,
  REPLICAS_MAX,
  FAULTS_MAX,
  SCENARIO_BYTES_MAX,
  LATER_FAULTS_MAX,
} from '../base/limits.js';
import { slotsOf } from '../base/member.js';
import { parseCount, parseSize, parseDuration, parsePositiveDuration } from '../base/units.js';
import { meantNumber, refuseTwoReadings } from '../base/parse-number.js';
import {
  checkBudget,
  checkContent,
  checkHealed,
  checkLive,
  checkReferences,
  checkTimes,
  type Written,
} from './checks.js';
import { planFault } from './faults/parse.js';
import { withGuessedModel, type OnNote } from './guessed-model.js';
import { issueError } from './schema-errors.js';
import { isObject } from '../base/json.js';
import { takesWhole } from './json-schema.js';
import { planOrigin } from './origins/origins.js';
import { withOwnPaths } from './relative-paths.js';
import { planHeal, type HealPlan, type OptInKey } from './sim-block.js';
import { addedFaultSchema, scenarioSchema, type Scenario } from './schema.js';
import {
  parseSource,
  readText,
  shownPath,
  type ReadFile,
  type ScenarioSource,
  type Where,
} from '../io/source.js';
import type { StreamState } from '../core/stream/types.js';
import type { DriverName, FaultPlan, Plan } from './types.js';
import { defined, maxOf } from '../base/collections.js';
import { drawTimes } from './faults/triggers.js';

export type { ReadFile, ScenarioSource, Where } from '../io/source.js';

const ONLY_ON_SERVERS =
  'only real servers have stream configurations; use lockstep run or sweep with --on nats';
const REPLICAS = [1, 3, 5, 7];
const HEALED_REPLICAS_MAX = 9;
const TIME_SCALE_DEFAULT = 0.05;
export const TIME_LIMIT_DEFAULT_MS = 600_000;
const STALL_DEFAULT_MS: Readonly<Record<DriverName, number>> = {
  threads: 2_000,
  sim: 2_000,
  nats: 60_000,
};

/** Turns YAML (or JSON) text into a plan. Errors show `name` with the line. Errors: usage. */
export function parseScenario(text: string, name: string, readFile: ReadFile): Plan {
  const { raw, where } = readSource(text, name);
  return planScenario(raw, where, readFile);
}

/**
 * Reads a scenario file: data of unknown shape, and where its parts were written. Errors: usage.
 *
 * @param onNote  called if the fault model has to be guessed
 */
export function scenarioSource(path: string, readFile: ReadFile, onNote?: OnNote): ScenarioSource {
  const name = shownPath(path);
  const source = readSource(readText('scenario', path, readFile, SCENARIO_BYTES_MAX), name, onNote);
  const { raw } = source;
  if (typeof raw === 'object' && raw !== null && 'format' in raw && 'plan' in raw) {
    throw new LockstepError('usage', `${name}: is a replay file; lockstep replay runs it`);
  }
  return { ...source, raw: withOwnPaths(raw, path) };
}

/** Checks numbers here, since parsing loses their text. Errors: usage. */
function readSource(text: string, name: string, onNote?: OnNote): ScenarioSource {
  const { raw, where, doubtful } = parseSource(text, name);
  for (const { path, text: written } of doubtful) {
    if (!written.includes(',') && !takesWhole(path)) continue;
    placed(where, () => {
      refuseTwoReadings(path, written, '.,');
      if (!written.includes(',')) return;
      throw usageError(path, written, `a value: a comma ends it${meantNumber(written)}`);
    });
  }
  return { raw: withGuessedModel(raw, text, (note) => onNote?.(`${name}: ${note}`)), where };
}

/** Facts about a plan that are not in its file. */
export interface PlanOptions {
  /** A further check of the finished plan. Its usage errors get their place like all others. */
  readonly check?: (written: readonly Written[], plan: Plan) => void;
  /** Faults from this position on were typed, so each of them is demanded. Default: none. */
  readonly typedFrom?: number;
}

/**
 * Turns data of unknown shape into a plan. Errors: usage, one line: place, path, value, what was
 * expected.
 *
 * @param where  the place of every part, or one name for all of them
 */
export function planScenario(
  raw: unknown,
  where: string | Where,
  readFile: ReadFile,
  options: PlanOptions = {},
): Plan {
  return placed(where, () => {
    if (hasStreams(raw)) throw ruleError('streams', ONLY_ON_SERVERS);
    const result = scenarioSchema.safeParse(raw);
    if (!result.success) throw issueError(result.error.issues, raw);
    return planOf(result.data, readFile, options);
  });
}

/** Whether a scenario lists streams for real servers in place of an origin (src/qualify). */
export function hasStreams(raw: unknown): boolean {
  return isObject(raw) && 'streams' in raw;
}

/** Puts the place before a call's usage error. */
export function placed<T>(where: string | Where, call: () => T): T {
  try {
    return call();
  } catch (error) {
    if (!(error instanceof LockstepError) || error.code !== 'usage') throw error;
    const path = error.detail?.['where'];
    const place = typeof where === 'string' ? where : where(typeof path === 'string' ? path : '');
    throw new LockstepError('usage', `${place}: ${error.message}`, error.detail);
  }
}

/**
 * Plans one more fault for a run in progress. Without a trigger it strikes at once, or with the
 * first delivery. Errors: usage, one line.
 *
 * @param known  the faults that the run has so far, by position
 */
export function planAdded(raw: unknown, plan: Plan, known: readonly FaultPlan[]): FaultPlan {
  const result = addedFaultSchema.safeParse(raw);
  if (!result.success) throw issueError(result.error.issues, raw, addedFaultSchema);
  const { data: fault } = result;
  const isTriggered = fault.at !== undefined || fault.when !== undefined;
  const text = isTriggered || fault.after !== undefined ? fault : { ...fault, at: '0ms' };
  const where = `faults[${known.length}]`;
  if (known.length >= plan.faults.length + LATER_FAULTS_MAX) {
    throw ruleError(where, `a test adds at most ${LATER_FAULTS_MAX} faults to a run`);
  }
  const hasGrown = known.some(({ action }) => action.kind === 'addReplica');
  const [added] = planFault(where, text, slotsOf(hasGrown ? REPLICAS_MAX : plan.replicas), plan);
  const written = [...known, added!].map((each) => ({ where: each.id, plan: each }));
  checkReferences(written);
  checkTimes(written, plan.origin);
  checkLive(written, plan.origin);
  checkContent(written, plan.origin);
  return added!;
}

function planOf(scenario: Scenario, readFile: ReadFile, options: PlanOptions): Plan {
  const { expect, sim, timeLimit } = scenario;
  const replicas = parseReplicas(scenario.replicas ?? 3, sim?.healAfter !== undefined);
  const grown = grownSize(scenario, replicas);
  const slots = slotsOf(grown ?? replicas);
  const heal = planHeal(scenario, slots);
  const seed = parseCount('seed', scenario.seed ?? 1, { min: 0 });
  const written: Written[] = [];
  const optionalBelow = expect?.covered === undefined ? 0 : (options.typedFrom ?? Infinity);
  for (const [index, fault] of (scenario.faults ?? []).entries()) {
    const where = `faults[${index}]`;
    const isOptional = index < optionalBelow;
    for (const planned of planFault(where, fault, slots, { seed, replicas })) {
      written.push({ where, plan: isOptional ? { ...planned, optional: true } : planned });
    }
    if (written.length <= FAULTS_MAX) continue;
    throw ruleError(where, `a scenario has at most ${FAULTS_MAX} faults, repetitions counted`);
  }
  const faults = written.map(({ plan }) => plan);
  const origin = planOrigin('origin', scenario.origin, readFile);
  const beyondQuorum = scenario.beyondQuorum ?? false;
  checkReferences(written);
  checkLive(written, origin);
  checkContent(written, origin);
  // Until a run is healed it may break any number of members: only its core owes progress, and only
  // after that. Drivers that heal nothing skip the faults that would break too many.
  if (heal === null) {
    checkTimes(written, origin);
    if (!beyondQuorum) checkBudget(faults, replicas);
  } else checkHealed(written);
  const stallAtMostMs = stallLimits('expect.stallAtMost', expect?.stallAtMost);
  const plan: Plan = {
    name: scenario.name,
    seed,
    replicas,
    ...(grown !== null && { slots: grown }),
    ...(scenario.log !== undefined && { log: logOf(scenario.log) }),
    election: scenario.election ?? 'both',
    skip: scenario.mirror?.skip ?? 'entries',
    timeScale: parseTimeScale(scenario.timeScale ?? TIME_SCALE_DEFAULT),
    origin,
    faults,
    ...(scenario.holdBack !== undefined && { holdBack: scenario.holdBack }),
    beyondQuorum,
    ...(sim?.conditions === 'drawn' && { conditions: 'drawn' }),
    ...(sim?.timing !== undefined && { timing: sim.timing }),
    ...(sim?.maxSteps !== undefined && { maxSteps: sim.maxSteps }),
    ...(heal !== null && { heal: { ...heal, ...healedExpectations(scenario, heal) } }),
    ...(sim?.found !== undefined && { found: sim.found }),
    timeLimitMs:
      timeLimit === undefined
        ? TIME_LIMIT_DEFAULT_MS
        : parsePositiveDuration('timeLimit', timeLimit),
    expect: {
      // The simulator with the constants of a server is as slow as the server.
      stallAtMostMs:
        sim?.timing === undefined ? stallAtMostMs : { ...stallAtMostMs, sim: stallAtMostMs.nats },
      covered: expect?.covered ?? [],
      mirror: expect?.mirror ?? 'running',
      state: expect?.state === undefined ? null : stateOf('expect.state', expect.state),
    },
  };
  options.check?.(written, plan);
  return plan;
}

/** The plan of the same scenario with another seed, from which ranges of times are drawn again. */
export function withSeed(plan: Plan, seed: number): Plan {
  return { ...plan, seed, faults: drawTimes(plan.faults, seed) };
}

function healedExpectations(
  { expect: { stallAtMost, mirror, covered, state } = {}, timeLimit }: Scenario,
  { faultModel }: HealPlan,
): Pick<HealPlan, 'enforced' | 'mayBeExempt'> {
  const onSim = typeof stallAtMost === 'object' ? stallAtMost.sim : stallAtMost;
  const enforced = Object.keys(defined({ stallAtMost: onSim, mirror, timeLimit })) as OptInKey[];
  const expectsNothing = covered?.length === 0 && (onSim ?? mirror ?? state) === undefined;
  return {
    ...(enforced.length > 0 && { enforced }),
    ...(expectsNothing && faultModel === 'swarm' && { mayBeExempt: true }),
  };
}

/** How many slots the faults that add replicas may fill; null: no fault adds one. */
function grownSize({ faults = [] }: Scenario, replicas: number): number | null {
  const adding = faults.filter(({ addReplica }) => addReplica !== undefined);
  if (adding.length === 0) return null;
  const named = adding.map(({ addReplica }) => slotsOf(REPLICAS_MAX).indexOf(addReplica!) + 1);
  const counted = adding.reduce(
    (sum, { repeat = 1 }) => sum + (Number(repeat) || REPLICAS_MAX),
    replicas,
  );
  return maxOf([replicas, ...named, Math.min(counted, REPLICAS_MAX)]);
}

function logOf({ keep }: NonNullable<Scenario['log']>): NonNullable<Plan['log']> {
  const keptBytesMax = parseSize('log.keep', keep);
  return { keptBytesMax, cutBytes: Math.max(1, Math.min(keptBytesMax, CUT_BYTES)) };
}

function parseReplicas(value: number | string, isHealed: boolean): number {
  if (isHealed) return parseCount('replicas', value, { min: 1, max: HEALED_REPLICAS_MAX });
  if (REPLICAS.some((count) => String(count) === String(value))) return Number(value);
  throw usageError('replicas', value, `one of ${REPLICAS.join(', ')}`);
}

function parseTimeScale(value: number | 'upstream'): number {
  if (value === 'upstream') return 1;
  if (value >= 0.001 && value <= 10) return value;
  throw usageError('timeScale', value, 'upstream or a number from 0.001 to 10');
}

/** Three of the four numbers give the fourth, so a mismatch is a mistake in the scenario. */
function stateOf(
  where: string,
  raw: NonNullable<NonNullable<Scenario['expect']>['state']>,
): StreamState {
  const first = parseCount(`${where}.first`, raw.first, { min: 1 });
  const last = parseCount(`${where}.last`, raw.last, { min: first });
  const messages = parseCount(`${where}.messages`, raw.messages, { min: 1 });
  const deleted = parseCount(`${where}.deleted`, raw.deleted, { min: 0 });
  const between = last - first + 1;
  if (messages + deleted === between) return { first, last, messages, deleted };
  const found = `${messages} messages and ${deleted} deleted`;
  throw usageError(where, found, `${between} in all, from ${first} to ${last}`);
}

function stallLimits(
  where: string,
  limits: NonNullable<Scenario['expect']>['stallAtMost'],
): Readonly<Record<DriverName, number>> {
  if (limits === undefined) return STALL_DEFAULT_MS;
  if (typeof limits === 'string') {
    const ms = parseDuration(where, limits);
    return { threads: ms, sim: ms, nats: ms };
  }
  const one = (driver: DriverName): number =>
    limits[driver] === undefined
      ? STALL_DEFAULT_MS[driver]
      : parseDuration(`${where}.${driver}`, limits[driver]);
  return { threads: one('threads'), sim: one('sim'), nats: one('nats') };
}

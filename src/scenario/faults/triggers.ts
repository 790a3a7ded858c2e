/** Turns triggers as written into planned ones. Times written as a range are drawn here. */
import { ruleError, usageError } from '../../base/errors.js';
import { createPrng, type Prng } from '../../base/prng.js';
import {
  parseCount,
  parseDuration,
  parseDurations,
  parsePositiveDuration,
} from '../../base/units.js';
import type { Slot } from '../../base/member.js';
import type { FaultText } from '../schema.js';
import type { StateTrigger, Trigger } from '../types.js';

const WITHIN_DEFAULT_MS = 30_000;
const STATES = ['skipped', 'applied', 'term', 'role', 'appended', 'phase', 'moment'] as const;
/** Each strike is a fault of its own in the report. */
const REPEATS_MAX = 1_000;

/** A fault as written, its place, and the slots that it can name. */
export interface FaultSource {
  /** The fault's path, for errors. */
  readonly where: string;
  readonly fault: FaultText;
  readonly slots: readonly Slot[];
  /** How many replicas the run begins with. */
  readonly replicas: number;
}

/**
 * The triggers of a fault: the first one as written, then one for each repetition. The time of a
 * repetition counts from when the strike before it was decided.
 *
 * @param id  the fault's id; its times are drawn with it
 * @param strokeId  the id of a strike, by its number from 0; the next strike waits for it
 */
export function planTriggers(
  source: FaultSource,
  options: {
    readonly id: string;
    readonly seed: number;
    readonly strokeId: (stroke: number) => string;
  },
): Trigger[] {
  const { fault } = source;
  const prng = createPrng(options.seed).fork('faults').fork(options.id);
  const triggers = [firstOf(source, prng)];
  const strokes = strokesOf(source);
  for (let stroke = 1; stroke < strokes; stroke++) {
    const delayMs = drawn(prng, 'every', parseDurations(`${source.where}.every`, fault.every!));
    const before = options.strokeId(stroke - 1);
    triggers.push({ kind: 'after', fault: before, delayMs, settled: true });
  }
  return triggers;
}

function strokesOf({ where, fault }: FaultSource): number {
  if (fault.every === undefined && fault.repeat === undefined) return 1;
  if (fault.every === undefined) {
    throw ruleError(`${where}.repeat`, 'it needs every, the time between two');
  }
  if (fault.repeat === undefined) {
    throw ruleError(`${where}.every`, 'it needs repeat, how many times');
  }
  return parseCount(`${where}.repeat`, fault.repeat, { min: 2, max: REPEATS_MAX });
}

function firstOf({ where, fault, replicas }: FaultSource, prng: Prng): Trigger {
  const given = (['at', 'when', 'after'] as const).filter((known) => fault[known] !== undefined);
  const isFrom = fault.when?.moment !== undefined && given.join() === 'at,when';
  if (given.length !== 1 && !isFrom) {
    const found = given.length === 0 ? 'no trigger' : given.join(' and ');
    throw usageError(where, found, 'exactly one of at, when, after');
  }
  if (fault.within !== undefined && fault.when === undefined) {
    throw ruleError(`${where}.within`, 'it needs when, the state to wait for');
  }
  if (fault.delay !== undefined && fault.after === undefined) {
    throw ruleError(`${where}.delay`, 'it needs after, the fault to follow');
  }
  const atMs =
    fault.at === undefined ? null : drawn(prng, 'at', parseDurations(`${where}.at`, fault.at));
  if (atMs !== null && !isFrom) return { kind: 'time', atMs };
  if (fault.after !== undefined) {
    const delayMs = fault.delay === undefined ? 0 : parseDuration(`${where}.delay`, fault.delay);
    return { kind: 'after', fault: fault.after, delayMs, settled: false };
  }
  const withinMs =
    fault.within === undefined
      ? WITHIN_DEFAULT_MS
      : parsePositiveDuration(`${where}.within`, fault.within);
  const state = stateOf(`${where}.when`, fault.when!, replicas);
  return { kind: 'state', state, withinMs, ...(atMs !== null && { fromMs: atMs }) };
}

/** Draws whole microseconds, so that a plan reads the same everywhere. */
function drawn(
  prng: Prng,
  label: string,
  { minMs, maxMs }: { readonly minMs: number; readonly maxMs: number },
): number {
  if (minMs === maxMs) return minMs;
  return prng.between(label, Math.round(minMs * 1_000), Math.round(maxMs * 1_000)) / 1_000;
}

function stateOf(
  where: string,
  when: NonNullable<FaultText['when']>,
  replicas: number,
): StateTrigger {
  const names = STATES.filter((known) => when[known] !== undefined);
  const [name, ...others] = names;
  if (name === undefined || others.length > 0) {
    const found = name === undefined ? 'no state' : names.join(' and ');
    throw usageError(where, found, `exactly one of ${STATES.join(', ')}`);
  }
  if (name === 'role') return { kind: 'role', role: when.role! };
  if (name === 'phase') return { kind: 'phase', phase: when.phase! };
  if (name === 'moment') return { kind: 'moment', moment: when.moment! };
  if (name === 'appended') {
    const of = parseCount(`${where}.appended.of`, when.appended!.of, { min: 1 });
    if (of !== replicas) throw usageError(`${where}.appended.of`, of, `the ${replicas} replicas`);
    const on = parseCount(`${where}.appended.on`, when.appended!.on, { min: 1, max: of });
    return { kind: 'appended', on, of };
  }
  const count = parseCount(`${where}.${name}`, when[name], { min: 1 });
  return name === 'term' ? { kind: 'term', term: count } : { kind: name, count };
}

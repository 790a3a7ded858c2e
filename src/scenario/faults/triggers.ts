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
import type { StateTrigger, Trigger, FaultPlan, TimeRange } from '../types.js';
import { getOrInsert } from '../../base/collections.js';

const WITHIN_DEFAULT_MS = 30_000;
const STATES = ['skipped', 'applied', 'term', 'role', 'appended', 'phase', 'moment'] as const;
/** Each injection is a fault of its own in the report. */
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
 * repetition counts from when the injection before it was decided.
 *
 * @param id  the fault's id; its times are drawn with it
 * @param repetitionId  the id of an injection, by its number from 0; the next injection waits for
 * it
 */
export function planTriggers(
  source: FaultSource,
  options: {
    readonly id: string;
    readonly seed: number;
    readonly repetitionId: (stroke: number) => string;
  },
): Trigger[] {
  const { fault } = source;
  const triggers = [firstOf(source, options.id)];
  const strokes = repetitionsOf(source);
  for (let stroke = 1; stroke < strokes; stroke++) {
    const { ms: delayMs, ...range } = timeOf(`${source.where}.every`, fault.every!, options.id);
    const before = options.repetitionId(stroke - 1);
    triggers.push({ kind: 'after', fault: before, delayMs, settled: true, ...range });
  }
  return triggers.map(timeDrawer(options.seed));
}

/** The same faults, with the times that this seed draws from their ranges. */
export function drawTimes(faults: readonly FaultPlan[], seed: number): FaultPlan[] {
  const draw = timeDrawer(seed);
  return faults.map((fault) => ({ ...fault, trigger: draw(fault.trigger) }));
}

/** Draws whole microseconds, so that a plan reads the same everywhere. */
function timeDrawer(seed: number): (trigger: Trigger) => Trigger {
  const streams = new Map<string, Prng>();
  return (trigger) => {
    if (trigger.range === undefined) return trigger;
    const { fault, minMs, maxMs } = trigger.range;
    const prng = getOrInsert(streams, fault, () => createPrng(seed).fork('faults').fork(fault));
    const label = trigger.kind === 'after' ? 'every' : 'at';
    const ms = prng.between(label, Math.round(minMs * 1_000), Math.round(maxMs * 1_000)) / 1_000;
    if (trigger.kind === 'after') return { ...trigger, delayMs: ms };
    return trigger.kind === 'time' ? { ...trigger, atMs: ms } : { ...trigger, fromMs: ms };
  };
}

function repetitionsOf({ where, fault }: FaultSource): number {
  if (fault.every === undefined && fault.repeat === undefined) return 1;
  if (fault.every === undefined) {
    throw ruleError(`${where}.repeat`, 'it needs every, the time between repetitions');
  }
  if (fault.repeat === undefined) {
    throw ruleError(`${where}.every`, 'it needs repeat, how many times');
  }
  return parseCount(`${where}.repeat`, fault.repeat, { min: 2, max: REPEATS_MAX });
}

function firstOf({ where, fault, replicas }: FaultSource, id: string): Trigger {
  const given = (['at', 'when', 'after'] as const).filter((known) => fault[known] !== undefined);
  const isFrom = fault.when?.moment !== undefined && given.join() === 'at,when';
  if (given.length === 0) throw ruleError(where, 'it has no trigger: write one, such as at: 2s');
  if (given.length > 1 && !isFrom)
    throw usageError(where, given.join(' and '), 'exactly one of at, when, after');
  if (fault.within !== undefined && fault.when === undefined) {
    throw ruleError(`${where}.within`, 'it needs when, the state to wait for');
  }
  if (fault.delay !== undefined && fault.after === undefined) {
    throw ruleError(`${where}.delay`, 'it needs after, the fault to follow');
  }
  const { ms: atMs, ...range } =
    fault.at === undefined ? { ms: null } : timeOf(`${where}.at`, fault.at, id);
  if (atMs !== null && !isFrom) return { kind: 'time', atMs, ...range };
  if (fault.after !== undefined) {
    const delayMs = fault.delay === undefined ? 0 : parseDuration(`${where}.delay`, fault.delay);
    return { kind: 'after', fault: fault.after, delayMs, settled: false };
  }
  const withinMs =
    fault.within === undefined
      ? WITHIN_DEFAULT_MS
      : parsePositiveDuration(`${where}.within`, fault.within);
  const state = stateOf(`${where}.when`, fault.when!, replicas);
  return { kind: 'state', state, withinMs, ...(atMs !== null && { fromMs: atMs }), ...range };
}

/** A written time. Of a range, it is the earliest one until the seed has drawn another. */
function timeOf(where: string, text: string, fault: string): { ms: number; range?: TimeRange } {
  const { minMs, maxMs } = parseDurations(where, text);
  return minMs === maxMs ? { ms: minMs } : { ms: minMs, range: { minMs, maxMs, fault } };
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

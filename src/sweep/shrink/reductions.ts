/**
 * Reductions of a scenario, each in one respect. A reduction yields candidates, the boldest first.
 * Each candidate is simpler than the scenario that it was made from, so that reducing ends. Some
 * may be no valid scenario: every candidate is checked like a file before it is run.
 */
import { maxOf } from '../../base/collections.js';
import type { LinkConditions } from '../../scenario/sim-block.js';
import {
  formatDuration,
  parseCount,
  parseDuration,
  parseDurations,
  parseSize,
} from '../../base/units.js';
import { FAULT_KINDS, factsOf } from '../../scenario/faults/catalog.js';
import type { FaultText, Scenario } from '../../scenario/schema.js';
import { CALM } from '../../drivers/sim/conditions.js';
import { messageFaultsIn, faultsIn, isHealed, withMessageFaults, withFaults } from './events.js';
import type { Reduction } from './shrinking.js';
import { withoutReplica } from './without-replica.js';

/** The order matters: reductions that make later candidates faster to run come first. */
export const REDUCTIONS: readonly Reduction<Scenario>[] = [
  calmerConditions,
  fewerReplicas,
  fewerGaps,
  fewerMessages,
  earlierHealing,
  eachFault(fewerStrokes),
  eachFault(weakerThan),
  weakerMessageFaults,
  plainer,
];

/** Reductions of runs that are healed. They change what a fault targets, or the whole cluster. */
export const HEALED_REDUCTIONS = [simplerCluster, eachFault(simplerThan)];

/** Drops keys. A `sim` block that is left empty goes, too. */
function withSim(of: Scenario, sim: NonNullable<Scenario['sim']>): Scenario {
  const { sim: _sim, ...rest } = of;
  return Object.keys(sim).length === 0 ? rest : { ...rest, sim };
}

function* calmerConditions(of: Scenario): Generator<Scenario> {
  const { conditions, ...sim } = of.sim ?? {};
  if (conditions === undefined) return;
  yield withSim(of, sim);
  if (typeof conditions !== 'object') return;
  const keys = Object.keys(conditions) as (keyof typeof conditions)[];
  for (const key of keys) {
    const { [key]: _calm, ...rest } = conditions;
    if (keys.length > 1) yield withSim(of, { ...sim, conditions: rest });
  }
  for (const key of ['peers', 'origin', 'control'] as const) {
    const link = conditions[key];
    if (link === undefined) continue;
    for (const part of Object.keys(link) as (keyof LinkConditions)[]) {
      const less = { ...link, [part]: CALM[key][part] };
      if (less[part] === link[part] || less.delayMinUs > less.delayMaxUs) continue;
      yield withSim(of, { ...sim, conditions: { ...conditions, [key]: less } });
    }
  }
}

/** Removes the last member first, so that the others keep their names and with them their draws. */
export function* fewerReplicas(of: Scenario): Generator<Scenario> {
  const replicas = Number(of.replicas ?? 3);
  if (!isHealed(of)) {
    for (const fewer of [1, 3, 5]) if (fewer < replicas) yield { ...of, replicas: fewer };
    return;
  }
  for (let at = replicas - 1; at >= 0; at--) {
    const less = withoutReplica(of, at);
    if (less !== null) yield less;
  }
}

type Synthetic = NonNullable<Scenario['origin']['synthetic']>;

function withOrigin(of: Scenario, synthetic: Synthetic): Scenario {
  return { ...of, origin: { synthetic } };
}

function* fewerGaps(of: Scenario): Generator<Scenario> {
  const { synthetic } = of.origin;
  if (synthetic === undefined) return;
  const { gaps = [], ...rest } = synthetic;
  const withGaps = (left: typeof gaps): Scenario =>
    withOrigin(of, left.length === 0 ? rest : { ...rest, gaps: left });
  if (gaps.length > 1) yield withGaps([]);
  for (const gap of gaps) yield withGaps(gaps.filter((other) => other !== gap));
  for (const [at, gap] of gaps.entries()) {
    for (const count of lower(counted(gap.count), 1)) {
      yield withGaps(gaps.with(at, { ...gap, count }));
    }
    const least = at === 0 ? 0 : counted(gaps[at - 1]!.after) + 1;
    for (const after of lower(counted(gap.after), least)) {
      yield withGaps(gaps.with(at, { ...gap, after }));
    }
  }
}

/** Keeps at least the messages that come before the last gap. */
function* fewerMessages(of: Scenario): Generator<Scenario> {
  const { synthetic } = of.origin;
  if (synthetic === undefined) return;
  for (const messages of lower(counted(synthetic.messages), Math.max(1, lastGapOf(synthetic)))) {
    yield withOrigin(of, { ...synthetic, messages });
  }
  if (synthetic.size === undefined) return;
  for (const size of lower(parseSize('size', synthetic.size), 0)) {
    yield withOrigin(of, { ...synthetic, size });
  }
}

/** How many messages come before the last gap. */
export function lastGapOf({ gaps }: Synthetic): number {
  const last = gaps?.at(-1);
  return last === undefined ? 0 : counted(last.after);
}

/** Keeps all faults before the healing. Removing faults is the job of another pass. */
function* earlierHealing(of: Scenario): Generator<Scenario> {
  const { healAfter } = of.sim ?? {};
  if (healAfter === undefined) return;
  const times = faultsIn(of).map(({ at = '0ms' }) => Math.ceil(parseDurations('at', at).maxMs));
  for (const ms of lower(
    Math.ceil(parseDuration('healAfter', healAfter)),
    maxOf([0, ...times]) + 1,
  )) {
    yield { ...of, sim: { ...of.sim, healAfter: formatDuration(ms) } };
  }
}

function* simplerCluster(of: Scenario): Generator<Scenario> {
  for (const name of ['healedTo', 'tuning', 'load', 'restAfter', 'core'] as const) {
    const { [name]: said, ...sim } = of.sim ?? {};
    if (said !== undefined) yield withSim(of, sim);
  }
  if (of.election !== undefined && of.election !== 'both') return;
  yield { ...of, election: 'timers' };
  yield { ...of, election: 'conductor' };
}

/** Fires once instead of several times. */
function* fewerStrokes({ every, repeat: _repeat, ...once }: FaultText): Generator<FaultText> {
  if (every !== undefined) yield once;
}

/** Reduces one fault at a time. */
function eachFault(reduction: Reduction<FaultText>): Reduction<Scenario> {
  return function* (of) {
    const faults = faultsIn(of);
    for (const [at, fault] of faults.entries()) {
      for (const less of reduction(fault)) yield withFaults(of, faults.with(at, less));
    }
  };
}

/**
 * A time instead of a moment, one member instead of all, one direction instead of both, the leader
 * instead of a slot.
 */
function* simplerThan(fault: FaultText): Generator<FaultText> {
  const { when, killAll, partition, to, ...rest } = fault;
  if (when?.moment !== undefined && fault.at !== undefined) {
    const { when: _when, ...atOnce } = fault;
    yield atOnce;
  }
  if (killAll !== undefined) yield { ...rest, ...(when && { when }), kill: 'leader' };
  if (typeof partition === 'string') {
    if (partition.startsWith('isolate:') && fault.between === undefined) {
      for (const way of ['to', 'from']) {
        yield { ...fault, partition: partition.replace('isolate', way) };
      }
    }
    const [side = ''] = partition.split('/');
    if (side !== partition) {
      for (const slot of side.split('+')) yield { ...fault, partition: `isolate:${slot}` };
    }
  }
  if (to !== undefined) {
    const { to: _to, ...toTheBest } = fault;
    yield toTheBest;
  }
  for (const [key, value] of Object.entries(fault)) {
    const isSlot = typeof value === 'string' && /^(?:(?:isolate|from|to):)?r\d$/.test(value);
    if (isSlot && key !== 'to' && key !== 'id' && key !== 'after') {
      yield { ...fault, [key]: value.replace(/r\d$/, 'leader') };
    }
  }
}

const DURATIONS = ['at', 'delay', 'for', 'by', 'latency', 'every', 'restartAfter'] as const;
const COUNTED_KINDS = FAULT_KINDS.filter((kind) => factsOf(kind).bounds !== undefined);
const COUNTS = ['times', 'repeat', 'entries', ...COUNTED_KINDS] as const;

function* weakerThan(fault: FaultText): Generator<FaultText> {
  for (const name of DURATIONS) {
    const text = fault[name];
    if (text === undefined) continue;
    const { minMs, maxMs } = parseDurations(name, text);
    for (const ms of lower(Math.floor(minMs), name === 'at' || name === 'delay' ? 0 : 1)) {
      yield { ...fault, [name]: formatDuration(ms) };
    }
    if (maxMs > minMs) yield { ...fault, [name]: formatDuration(minMs) };
  }
  for (const name of COUNTS) {
    for (const less of lower(counted(fault[name] ?? 1), 1)) yield { ...fault, [name]: less };
  }
  const { when } = fault;
  for (const name of ['skipped', 'applied', 'term'] as const) {
    for (const less of lower(counted(when?.[name] ?? 1), 1)) {
      yield { ...fault, when: { [name]: less } };
    }
  }
}

function* weakerMessageFaults(of: Scenario): Generator<Scenario> {
  const fates = messageFaultsIn(of);
  for (const [at, fate] of fates.entries()) {
    for (const byUs of lower(fate.byUs, fate.fate === 'overtaken' ? 1 : 0)) {
      yield withMessageFaults(of, fates.with(at, { ...fate, byUs }));
    }
  }
}

/**
 * The faults of a healed run are not required: elsewhere some of them cannot happen. Another
 * reduction chooses who holds elections.
 */
const KEPT_HEALED: ReadonlySet<string> = new Set(['expect', 'election']);
const OPTIONAL = ['election', 'mirror', 'timeScale', 'timeLimit', 'expect', 'faults'] as const;

/** Leaves out one optional setting at a time. */
function* plainer(of: Scenario): Generator<Scenario> {
  for (const name of OPTIONAL) {
    const { [name]: said, ...rest } = of;
    if (said === undefined) continue;
    if (isHealed(of) && KEPT_HEALED.has(name)) continue;
    if (name !== 'faults' || faultsIn(of).length === 0) yield rest;
  }
}

/** Parses a count of a scenario that was planned before, and so is valid. */
export function counted(count: unknown): number {
  return parseCount('count', count, { min: 0 });
}

/** A few whole numbers from `least` to below `value`, the smallest first. */
function lower(value: number, least: number): number[] {
  const span = value - least;
  const parts = [0, 1, 2, 4, 6, 7].map((eighths) => least + Math.floor((span * eighths) / 8));
  return [...new Set(parts)].filter((part) => part < value);
}

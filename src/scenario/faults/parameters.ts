/** The parameters of a fault, besides its target and its trigger: as written, and as planned. */
import { ruleError, usageError } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import type { Slot } from '../../base/member.js';
import {
  parseChance,
  parseCount,
  parseDurations,
  parseFactor,
  parsePositiveDuration,
} from '../../base/units.js';
import type { Parameter, ParameterTexts } from './fault-fields.js';
import { joiningTarget, leavingTarget, linkSelection } from './selections.js';
import type {
  Between,
  Dose,
  LinkSelection,
  LinkTrouble,
  OriginRange,
  Target,
} from './fault-parts.js';
import type { Falsehood } from './corruptions.js';
import { nearest } from '../../io/usage-errors.js';

/** The parameters that a kind takes, each with its default or its possible values. */
export type Takes = Readonly<Partial<Record<Parameter, string>>>;

/** One fault as written. */
export interface Given {
  /** The fault's path, for errors. */
  readonly where: string;
  readonly kind: string;
  /** The value after the kind, if it is not a target. */
  readonly value: unknown;
  readonly fault: ParameterTexts;
  readonly takes: Takes;
  /** Of the value, if it is a count. */
  readonly bounds: { readonly min: number; readonly max?: number } | undefined;
  readonly slots: readonly Slot[];
}

/** The partition counts as over during this time. */
const SYSTEM_DELAY_MS_MAX = 2_000;
const CLOCK_FACTORS = { min: 0.1, max: 10 };

export function successorOf({ where, value, fault, slots }: Given): Slot | 'best' | null {
  const { to = 'best' } = fault;
  if (to === 'best') return 'best';
  if (to === 'none') return null;
  if (to === value) throw ruleError(`${where}.to`, `${to} cannot transfer leadership to itself`);
  if (slots.includes(to)) return to;
  const words = ['best', 'none', ...slots];
  throw usageError(`${where}.to`, to, `one of ${words.join(', ')}${nearest(to, words)}`);
}

export function restartOf({ where, fault }: Given): { readonly restartMs?: number } {
  if (fault.restartAfter === undefined) return {};
  return { restartMs: parsePositiveDuration(`${where}.restartAfter`, fault.restartAfter) };
}

export function lameDuckOf({ fault }: Given): { readonly isLameDuck: boolean } {
  return { isLameDuck: fault.lameDuck === true };
}

export function systemDelayOf({ where, fault }: Given): { readonly systemDelayMs?: number } {
  if (fault.systemDelay === undefined) return {};
  const systemDelayMs = parsePositiveDuration(`${where}.systemDelay`, fault.systemDelay);
  if (systemDelayMs <= SYSTEM_DELAY_MS_MAX) return { systemDelayMs };
  throw usageError(`${where}.systemDelay`, fault.systemDelay, 'a time of up to 2s');
}

export function partOf({ fault }: Given): 'tail' | 'head' {
  return fault.part ?? 'tail';
}

/** The keys of a stream's configuration that an update sets. The server checks their values. */
export function changesOf({ where, kind, value }: Given): Json {
  const changes = objectOf(value);
  if (Object.keys(changes).length > 0) return changes;
  throw ruleError(`${where}.${kind}`, 'it changes nothing; write a key, such as { max_msgs: 5 }');
}

export function byOf({ where, fault, takes }: Given): number {
  return parsePositiveDuration(`${where}.by`, fault.by ?? takes.by);
}

export function forOf({ where, fault, takes }: Given): number {
  return parsePositiveDuration(`${where}.for`, fault.for ?? takes.for);
}

export function factorOf({ where, fault }: Given): number {
  return parseFactor(`${where}.factor`, fault.factor, CLOCK_FACTORS);
}

export function entriesOf({ where, fault, takes }: Given): number {
  return parseCount(`${where}.entries`, fault.entries ?? takes.entries, { min: 0 });
}

export function ignoredOf({ where, fault }: Given): { readonly isIgnored?: true } {
  if (fault.onRefusedSkip !== 'ignore') return {};
  if (fault.rate === undefined) return { isIgnored: true };
  throw ruleError(`${where}.onRefusedSkip`, 'ignore does not work with rate; give times instead');
}

export function codeOf({ fault }: Given): 'overrun' | 'writeFailed' {
  return fault.code ?? 'overrun';
}

export function betweenOf({ fault }: Given): Between {
  return fault.between ?? 'peers';
}

export function wayOf({ fault }: Given): 'both' | 'in' | 'out' {
  return fault.way ?? 'both';
}

export function saysOf({ fault }: Given): Falsehood {
  return fault.says ?? 'leader';
}

/** The schema has checked the type of the value. */
export function joiningOf({ where, kind, value }: Given): { readonly who: Target | 'next' } {
  return { who: joiningTarget(`${where}.${kind}`, value as string) };
}

export function leavingOf({ where, kind, value, slots }: Given): { readonly who: Target | 'down' } {
  return { who: leavingTarget(`${where}.${kind}`, value as string, slots) };
}

export function linksOf({ where, kind, value, slots }: Given): LinkSelection {
  return linkSelection(`${where}.${kind}`, value as string | readonly string[][], slots);
}

export function timesOf({ where, fault, takes }: Given): number {
  return parseCount(`${where}.times`, fault.times ?? takes.times, { min: 1 });
}

export function doseOf(given: Given): Dose {
  const { where, fault } = given;
  if (fault.rate === undefined) {
    if (fault.for === undefined) return { times: timesOf(given) };
    throw ruleError(`${where}.for`, 'it needs rate');
  }
  if (fault.times !== undefined) {
    throw ruleError(`${where}.times`, 'give either times or rate');
  }
  const perMillion = parseChance(`${where}.rate`, fault.rate);
  if (perMillion > 0) return { perMillion, forMs: forOf(given) };
  throw usageError(`${where}.rate`, fault.rate, 'a probability above zero');
}

export function troubleOf({ where, fault }: Given): LinkTrouble {
  const chanceOf = (name: 'loss' | 'duplicate' | 'reorder'): number =>
    fault[name] === undefined ? 0 : parseChance(`${where}.${name}`, fault[name]);
  const delay =
    fault.latency === undefined
      ? { minMs: 0, maxMs: 0 }
      : parseDurations(`${where}.latency`, fault.latency);
  const trouble = {
    delayMinMs: delay.minMs,
    delayMaxMs: delay.maxMs,
    lossPerMillion: chanceOf('loss'),
    duplicatePerMillion: chanceOf('duplicate'),
    reorderPerMillion: chanceOf('reorder'),
  };
  if (Object.values(trouble).some((value) => value > 0)) return trouble;
  throw ruleError(where, 'link needs latency, loss, duplicate or reorder');
}

/** The number after a kind. */
export function valueOf({ where, kind, value, bounds }: Given): number {
  return parseCount(`${where}.${kind}`, value, bounds!);
}

/** `200..300`, `200` alone, or `next:50`. */
export function rangeOf(given: Given): OriginRange {
  const next = nextOf(given);
  if (next !== null) return next;
  const path = `${given.where}.${given.kind}`;
  const written = String(given.value);
  const [from = '', to = from, ...more] = written.split('..');
  if (more.length > 0) throw usageError(path, written, 'sequences such as 200..300, or next:50');
  const first = parseCount(path, from, { min: 1 });
  const last = parseCount(path, to, { min: 1 });
  if (first <= last) return { first, last };
  throw usageError(path, written, `a rising range such as ${last}..${first}`);
}

export function purgeOf(given: Given): number | { readonly next: number } {
  return nextOf(given) ?? valueOf({ ...given, bounds: { min: 2 } });
}

function nextOf({ where, kind, value }: Given): { readonly next: number } | null {
  const written = String(value);
  if (!written.startsWith('next:')) return null;
  return { next: parseCount(`${where}.${kind}`, written.slice('next:'.length), { min: 1 }) };
}

/** A register for each key: what a KV bucket, a row or a cache entry is to its clients. */
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { Budget, LIMITS, type Limits } from './budget.js';
import { checkPartitions } from './linearizable.js';
import {
  aboutKey,
  answerOf,
  argumentOf,
  callsOf,
  isAnswered,
  NOTHING,
  textOf,
  type Call,
  type History,
} from './operation.js';
import { decideHistory, type HistoryReport } from './report.js';
import { isRead, requireChange, requireFinalReads, requireSome } from './requirements.js';
import { valueModel, type Effect } from './values.js';

/** The options of `checkRegister`. */
export interface RegisterOptions extends Limits {
  /** The value of each key before its first write; default nothing: null or undefined. */
  readonly initial?: unknown;
}

/** Whether the history is linearizable: reads, writes, deletes and compare-and-set of each key. */
export function checkRegister(history: History, options: RegisterOptions = {}): HistoryReport {
  checkKeys('checkRegister', options, ['initial', ...LIMITS]);
  const initial = textOf(options.initial, 'checkRegister: initial');
  const model = valueModel(initial, effectOf);
  const all = callsOf('register', history);
  const partitions = Array.from(all.byKey, ([key, calls]) => ({
    about: aboutKey(key),
    calls,
    model,
  }));
  const written = new Map(Array.from(all.byKey, ([key, calls]) => [key, firstWrites(calls)]));
  const { violations, searched } = checkPartitions(partitions, new Budget(options));
  const provesChange = (call: Call): boolean => {
    const effect = effectOf(call);
    return effect.does === 'cas'
      ? effect.isDone === true && effect.to !== initial
      : effect.value !== initial;
  };
  // A compare-and-set that expects an impossible value fails whatever the service has lost.
  const showsValue = (call: Call): boolean => {
    if (!isRead(call)) return false;
    const effect = effectOf(call);
    if (effect.does !== 'cas' || effect.from === initial) return true;
    return (written.get(call.operation.key)!.get(effect.from) ?? Infinity) <= call.returned;
  };
  return decideHistory(all, violations, [
    requireSome(all, 'successful reads', showsValue),
    requireChange(all, options.initial, provesChange),
    searched,
    requireFinalReads(all, showsValue),
  ]);
}

/** For each value: when the first call began that can have written it. */
function firstWrites(calls: readonly Call[]): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const call of calls) {
    if (isRead(call)) continue;
    const effect = effectOf(call);
    const value = effect.does === 'cas' ? effect.to : effect.value;
    times.set(value, Math.min(call.invoked, times.get(value) ?? Infinity));
  }
  return times;
}

function effectOf(call: Call): Effect {
  const { at, operation } = call;
  const { kind, value, answer } = operation;
  if (kind === 'read') return { does: 'read', value: isAnswered(call) ? answerOf(call) : NOTHING };
  if (kind === 'delete') return { does: 'write', value: NOTHING };
  if (kind === 'write') return { does: 'write', value: argumentOf(call) };
  if (!Array.isArray(value) || value.length !== 2) {
    throw refusal(`history[${at}].value`, value, 'the list [expected, new] of a cas');
  }
  if (isAnswered(call) && typeof answer !== 'boolean') {
    throw refusal(`history[${at}].answer`, answer, 'true (exchanged) or false of a cas');
  }
  const [from, to] = value.map((each) => textOf(each, `history[${at}].value`)) as [string, string];
  return { does: 'cas', from, to, isDone: isAnswered(call) ? (answer as boolean) : null };
}

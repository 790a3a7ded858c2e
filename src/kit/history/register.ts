/** A register for each key: what a KV bucket, a row or a cache entry is to its clients. */
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { checkParts, LIMITS, type Limits } from './linearizable.js';
import {
  answerOf,
  argumentOf,
  callsOf,
  isAnswered,
  NOTHING,
  textOf,
  type Call,
  type History,
} from './operation.js';
import { aboutKey, unanswered, unlessUnread, type HistoryReport } from './report.js';
import { valueModel, type Effect } from './values.js';

export interface RegisterOptions extends Limits {
  /** The value of each key before its first write; default nothing: null or undefined. */
  readonly initial?: unknown;
}

/** Whether the history is linearizable: reads, writes, deletes and compare-and-set of each key. */
export function checkRegister(history: History, options: RegisterOptions = {}): HistoryReport {
  checkKeys('checkRegister', options, ['initial', ...LIMITS]);
  const model = valueModel(textOf(options.initial, 'checkRegister: initial'), effectOf);
  const byKey = callsOf('register', history);
  const parts = Array.from(byKey, ([key, calls]) => ({ about: aboutKey(key), calls, model }));
  const calls = parts.flatMap((part) => part.calls);
  const isChecked = calls.some((call) => {
    return isAnswered(call) && (call.operation.kind === 'read' || call.operation.kind === 'cas');
  });
  return isChecked ? unlessUnread(checkParts(parts, options), byKey) : unanswered('read', calls);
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

/** A counter for each key. */
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { checkParts, LIMITS, type Limits, type Model } from './linearizable.js';
import { callsOf, isAnswered, type History } from './operation.js';
import { aboutKey, unlessUnread, type HistoryReport } from './report.js';
import type { Step } from './search.js';

export interface CounterOptions extends Limits {
  /** The initial value of each counter; default 0. */
  readonly initial?: number;
}

/** Whether each answer is the sum of the additions before it. `add` without a value adds 1. */
export function checkCounter(history: History, options: CounterOptions = {}): HistoryReport {
  checkKeys('checkCounter', options, ['initial', ...LIMITS]);
  const model = counterModel(wholeNumber(options.initial ?? 0, 'checkCounter: initial'));
  const byKey = callsOf('counter', history);
  const parts = Array.from(byKey, ([key, calls]) => ({
    about: aboutKey(key),
    calls,
    model,
    isSum: true,
  }));
  return unlessUnread(checkParts(parts, options), byKey);
}

function counterModel(initial: number): Model {
  return (all) => {
    const calls = all.filter((call) => isAnswered(call) || call.operation.kind === 'add');
    const steps = calls.map((call): Step => {
      const { at, operation, invoked, returned } = call;
      const { kind, value = 1, answer } = operation;
      const times = { invoked, returned };
      if (kind === 'read') {
        const read = wholeNumber(answer, `history[${at}].answer`);
        const apply = (state: number): number | null => (state === read ? state : null);
        return { ...times, type: 'read', effect: '', apply };
      }
      const by = wholeNumber(value, `history[${at}].value`);
      return { ...times, type: 'add', effect: `add ${by}`, apply: (state) => state + by };
    });
    return {
      subject: { steps, initial, neededUntil: () => -Infinity },
      stateText: String,
    };
  };
}

function wholeNumber(value: unknown, where: string): number {
  if (Number.isSafeInteger(value)) return value as number;
  throw refusal(where, value, 'a whole number');
}

/** A counter for each key. */
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { Budget, LIMITS, type Limits } from './budget.js';
import { checkPartitions, type Model } from './linearizable.js';
import { aboutKey, callsOf, isAnswered, type History } from './operation.js';
import { decideHistory, type HistoryReport } from './report.js';
import { isRead, requireChange, requireFinalReads, requireSome } from './requirements.js';
import type { Step } from './search.js';

/** The options of `checkCounter`. */
export interface CounterOptions extends Limits {
  /** The initial value of each counter; default 0. */
  readonly initial?: number;
}

/** Whether each read returns the sum of the additions before it. `add` without a value adds 1. */
export function checkCounter(history: History, options: CounterOptions = {}): HistoryReport {
  checkKeys('checkCounter', options, ['initial', ...LIMITS]);
  const initial = wholeNumber(options.initial ?? 0, 'checkCounter: initial');
  const model = counterModel(initial);
  const all = callsOf('counter', history);
  const partitions = Array.from(all.byKey, ([key, calls]) => ({
    about: aboutKey(key),
    calls,
    model,
    isSum: true,
  }));
  const { violations, searched } = checkPartitions(partitions, new Budget(options));
  return decideHistory(all, violations, [
    requireSome(all, 'successful reads', isRead),
    requireChange(all, options.initial, (call) =>
      isRead(call) ? call.operation.answer !== initial : call.operation.value !== 0,
    ),
    searched,
    requireFinalReads(all),
  ]);
}

function counterModel(initial: number): Model {
  return (all) => {
    const calls = all.filter((call) => isAnswered(call) || call.operation.kind === 'add');
    const steps = calls.map((call): Step => {
      const { at, operation, invoked, returned } = call;
      const { kind, value = 1, answer } = operation;
      if (kind === 'read') {
        const read = wholeNumber(answer, `history[${at}].answer`);
        const apply = (state: number): number | null => (state === read ? state : null);
        return { invoked, returned, type: 'read', effect: '', apply };
      }
      const by = wholeNumber(value, `history[${at}].value`);
      return { invoked, returned, type: 'add', effect: `add ${by}`, apply: (state) => state + by };
    });
    return { steps, initial, neededUntil: () => -Infinity, stateText: String };
  };
}

function wholeNumber(value: unknown, where: string): number {
  if (Number.isSafeInteger(value)) return value as number;
  throw refusal(where, value, 'a whole number');
}

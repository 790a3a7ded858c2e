/** Ids that a service gives out. */
import { checkKeys } from '../../io/usage-errors.js';
import { answerOf, callsOf, isAnswered, NOTHING, type Call, type History } from './operation.js';
import {
  aboutKey,
  shortAnswer,
  unanswered,
  unknown,
  violated,
  type HistoryReport,
} from './report.js';
import type { Violation } from './report.js';

/** Whether no id of a key was given out twice. */
export function checkUniqueIds(history: History, options: object = {}): HistoryReport {
  checkKeys('checkUniqueIds', options, []);
  const byKey = callsOf('ids', history);
  const violations: Violation[] = [];
  let answered = 0;
  for (const [key, calls] of byKey) {
    const about = aboutKey(key);
    const first = new Map<string, Call>();
    for (const call of calls.filter(isAnswered)) {
      answered++;
      const id = answerOf(call);
      const other = first.get(id);
      if (id === NOTHING) {
        const text = 'the answer has no id';
        violations.push({ about, explain: () => ({ text, calls: [call], wrong: call }) });
      } else if (other === undefined) {
        first.set(id, call);
      } else {
        const text = `the id ${shortAnswer(call)} was given out before`;
        violations.push({ about, explain: () => ({ text, calls: [other, call], wrong: call }) });
      }
    }
  }
  if (answered === 0) return unanswered('generate', Array.from(byKey.values()).flat());
  return answered === 1 ? unknown('only one id was given out') : violated(violations);
}

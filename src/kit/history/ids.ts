/** Ids that a service issues. */
import { checkKeys } from '../../io/usage-errors.js';
import {
  aboutKey,
  answerOf,
  callsOf,
  isAnswered,
  NOTHING,
  type Call,
  type History,
} from './operation.js';
import { decideHistory, shortAnswer, type HistoryReport, type Violation } from './report.js';
import { failuresIn } from './requirements.js';

/** Whether no id of a key was issued twice. */
export function checkUniqueIds(history: History, options: object = {}): HistoryReport {
  checkKeys('checkUniqueIds', options, []);
  const all = callsOf('ids', history);
  const violations: Violation[] = [];
  let examined = 0;
  for (const [key, calls] of all.byKey) {
    const about = aboutKey(key);
    const first = new Map<string, Call>();
    for (const call of calls.filter(isAnswered)) {
      if (first.size > 0) examined++;
      const id = answerOf(call);
      const other = first.get(id);
      if (id === NOTHING) {
        const text = 'the response has no id';
        violations.push({ about, explain: () => ({ text, calls: [call], wrong: call }) });
      } else if (other === undefined) {
        first.set(id, call);
      } else {
        const text = `the id ${shortAnswer(call)} was issued before`;
        violations.push({ about, explain: () => ({ text, calls: [other, call], wrong: call }) });
      }
    }
  }
  const describe = (): string[] => [`no key has two ids to compare${failuresIn(all)}`];
  return decideHistory(all, violations, [
    { unit: 'compared ids', required: 1, examined, describe },
  ]);
}

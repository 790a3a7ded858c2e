/** Decides on a history, and describes the result. The first lines name the wrong response. */
import { decideOn } from '../../base/decision.js';
import { plain } from '../../base/one-line.js';
import { counted, table } from '../../base/text.js';
import { reportOn, type CheckReport } from '../../base/check-report.js';
import {
  answerOf,
  argumentOf,
  isAnswered,
  type Call,
  type Calls,
  type Operation,
} from './operation.js';
import { requireFinished, type Requirement } from './requirements.js';

/**
 * The result of a history check, with at most 11 lines. It is `violated` if no order of the
 * operations explains every response.
 */
export interface HistoryReport extends CheckReport {
  /** The operation with the wrong response, when it is violated. */
  readonly wrong?: Operation;
  /** The operations that exclude this response. */
  readonly excludedBy?: readonly Operation[];
}

/** A wrong response. It is explained only if it is the first one. */
export interface Violation {
  /** The object, as `aboutKey` names it. */
  readonly about: string;
  readonly explain: () => Explanation;
}

export interface Explanation {
  readonly text: string;
  readonly wrong: Call;
  /** The operations that exclude the response, and `wrong`. */
  readonly calls: readonly Call[];
  /** Other operations on the object, shortly before. */
  readonly around?: readonly Call[];
  /** An answer as text, where the whole of it would hide what matters. */
  readonly answerText?: ((call: Call) => string) | undefined;
}

/** Lines of operations. With the lines around them a report stays within the limit. */
const CALLS_MAX = 8;
const OTHERS_MAX = 5;

const LINES_MAX = 11;

/** @param own  what this check requires; the first requirement that is not met is described */
export function decideHistory(
  calls: Calls,
  violations: readonly Violation[],
  own: readonly Requirement[],
): HistoryReport {
  const finished = requireFinished(calls);
  const requirements = [finished, ...own];
  const decision = decideOn(
    requirements.map((each) => {
      const { unit, required, examined } = each;
      return { unit, required, examined, violations: each === finished ? violations.length : 0 };
    }),
  );
  let operations: Pick<HistoryReport, 'wrong' | 'excludedBy'> = {};
  const report = reportOn(decision, () => {
    const [first, ...others] = violations;
    if (first === undefined)
      return shortened(
        requirements.find(({ required, examined }) => examined < required)!.describe(),
      );
    const explanation = first.explain();
    const { text, wrong } = explanation;
    const excluding = explanation.calls.filter((call) => call !== wrong);
    operations = {
      wrong: wrong.operation,
      excludedBy: excluding.map(({ operation }) => operation),
    };
    return [`${first.about}: ${text}`, ...linesOf(explanation), ...countsOf(others)];
  });
  return { ...report, ...operations };
}

function shortened(lines: readonly string[]): readonly string[] {
  if (lines.length <= LINES_MAX) return lines;
  const shown = lines.slice(0, LINES_MAX - 1);
  return [...shown, `… and ${lines.length - shown.length} more`];
}

function countsOf(others: readonly Violation[]): string[] {
  if (others.length === 0) return [];
  const counts = new Map<string, number>();
  for (const { about } of others) counts.set(about, (counts.get(about) ?? 0) + 1);
  const names = Array.from(counts, ([name, count]) => `${name} (${count})`);
  if (names.length > OTHERS_MAX) names.splice(OTHERS_MAX, Infinity, '…');
  return [`${counted(others.length, 'more wrong response')}: ${names.join(', ')}`];
}

/** Operations in the order of their calls, with the wrong one and those that exclude it marked. */
function linesOf(explanation: Explanation): string[] {
  const { wrong, calls, around = [], answerText = shortAnswer } = explanation;
  const latestFirst = (one: Call, other: Call): number =>
    other.invoked - one.invoked || other.at - one.at;
  const all = [
    ...new Set([wrong, ...calls.toSorted(latestFirst), ...around.toSorted(latestFirst)]),
  ];
  const shown = all.slice(0, CALLS_MAX).sort(latestFirst).reverse();
  const isFine = shown.some(({ invoked }) => !Number.isInteger(invoked));
  const timeOf = (ms: number): string => (ms === Infinity ? '?' : ms.toFixed(isFine ? 3 : 0));
  const markOf = (call: Call): string => {
    if (call === wrong) return '<- wrong';
    return calls.includes(call) && calls.length < all.length ? '<- excludes it' : '';
  };
  const rows = shown.map((call) => [
    `${timeOf(call.invoked)} to ${timeOf(call.returned)} ms`,
    textOfCall(call, answerText),
    markOf(call),
  ]);
  const left = all.length - shown.length;
  return [
    ...(left === 0 ? [] : [`  … ${counted(left, 'operation')} left out`]),
    ...table(rows, new Set([0])).map((line) => `  ${line}`),
  ];
}

/** `read -> 3`, `write 3`, `write 3: no response (socket hang up)`. */
export function textOfCall(call: Call, answerText = shortAnswer): string {
  const { kind, value, answer, error } = call.operation;
  const asked = value === undefined ? kind : `${kind} ${plain(argumentOf(call))}`;
  if (isAnswered(call)) return answer === undefined ? asked : `${asked} -> ${answerText(call)}`;
  return `${asked}: no response${error === undefined ? '' : ` (${plain(error)})`}`;
}

/** `null` is how an answer without a value reads. */
export function shortAnswer(call: Call): string {
  return plain(answerOf(call));
}

/** The readable result of checking a history. The first lines name the wrong answer. */
import { plain } from '../../base/one-line.js';
import { counted, table } from '../../base/text.js';
import { answerOf, argumentOf, isAnswered, type Call, type Operation } from './operation.js';

/**
 * - `ok`: there is an order that explains every answer.
 * - `violated`: there is none.
 * - `unknown`: not decided within the limits, or too little was answered.
 */
export interface HistoryReport {
  readonly verdict: 'ok' | 'violated' | 'unknown';
  /** The violation, or why the verdict is unknown: at most 11 lines. Empty when it is ok. */
  readonly lines: readonly string[];
  /** The operation with the wrong answer, when it is violated. */
  readonly wrong?: Operation;
  /** The operations that exclude this answer. */
  readonly excludedBy?: readonly Operation[];
}

/** A wrong answer. It is explained only if it is the first one. */
export interface Violation {
  /** The object, as `aboutKey` names it. */
  readonly about: string;
  readonly explain: () => Explanation;
}

export interface Explanation {
  readonly text: string;
  readonly wrong: Call;
  /** The operations that exclude the answer, and `wrong`. */
  readonly calls: readonly Call[];
  /** Other operations on the object, shortly before. */
  readonly around?: readonly Call[];
  /** An answer as text, where the whole of it would hide what matters. */
  readonly answerText?: ((call: Call) => string) | undefined;
}

export const OK: HistoryReport = { verdict: 'ok', lines: [] };

/** Lines of operations. With the lines around them a report stays within the limit. */
const CALLS_MAX = 8;
const OTHERS_MAX = 5;

const LINES_MAX = 11;

export function unknown(...lines: readonly string[]): HistoryReport {
  if (lines.length <= LINES_MAX) return { verdict: 'unknown', lines };
  const shown = lines.slice(0, LINES_MAX - 1);
  return { verdict: 'unknown', lines: [...shown, `… and ${lines.length - shown.length} more`] };
}

/** Explains the first violation; the others are counted. */
export function violated(violations: readonly Violation[]): HistoryReport {
  const [first, ...others] = violations;
  if (first === undefined) return OK;
  const { text, ...shown } = first.explain();
  const more = new Map<string, number>();
  for (const { about } of others) more.set(about, (more.get(about) ?? 0) + 1);
  const names = Array.from(more, ([name, count]) => `${name} (${count})`);
  if (names.length > OTHERS_MAX) names.splice(OTHERS_MAX, Infinity, '…');
  const also = `${counted(others.length, 'more wrong answer')}: ${names.join(', ')}`;
  return {
    verdict: 'violated',
    lines: [`${first.about}: ${text}`, ...linesOf(shown), ...(others.length === 0 ? [] : [also])],
    wrong: shown.wrong.operation,
    excludedBy: shown.calls
      .filter((call) => call !== shown.wrong)
      .map(({ operation }) => operation),
  };
}

/** Operations in the order of their calls, with the wrong one and those that exclude it marked. */
function linesOf(explanation: Omit<Explanation, 'text'>): string[] {
  const { wrong, calls, around = [], answerText = shortAnswer } = explanation;
  const all = [...new Set([...calls, ...around])];
  const shown = all.sort((one, other) => one.invoked - other.invoked).slice(-CALLS_MAX);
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
    ...(left === 0 ? [] : [`  … ${counted(left, 'earlier operation')}`]),
    ...table(rows, new Set([0])).map((line) => `  ${line}`),
  ];
}

export function aboutKey(key: string): string {
  return `key "${plain(key)}"`;
}

/** Nothing was answered that could be checked: the first error may say why. */
export function unanswered(what: string, calls: Iterable<Call>): HistoryReport {
  let error: string | undefined;
  for (const { operation } of calls) error ??= operation.error;
  const why = error === undefined ? '' : `; the first error is: ${plain(error)}`;
  return unknown(`no ${what} was answered${why}`);
}

/**
 * Changes that no later read covers. A lost one would not be noticed, so an otherwise good history
 * is unknown.
 */
export function unlessUnread(
  report: HistoryReport,
  byKey: ReadonlyMap<string, readonly Call[]>,
): HistoryReport {
  if (report.verdict !== 'ok') return report;
  const unread = Array.from(byKey, ([key, calls]) => {
    // A compare-and-set that changed nothing has read the value.
    const isRead = ({ operation: { kind, answer } }: Call): boolean =>
      kind === 'read' || (kind === 'cas' && answer === false);
    const answered = calls.filter(isAnswered);
    const last = Math.max(...answered.filter(isRead).map(({ invoked }) => invoked));
    const late = answered.filter((call) => !isRead(call) && call.returned >= last).length;
    return late === 0
      ? []
      : [`${aboutKey(key)}: ${counted(late, 'change')} after the last read began`];
  }).flat();
  return unread.length === 0 ? report : unknown('read once more at the end:', ...unread);
}

/** `read -> 3`, `write 3`, `write 3: no answer (socket hang up)`. */
export function textOfCall(call: Call, answerText = shortAnswer): string {
  const { kind, value, answer, error } = call.operation;
  const asked = value === undefined ? kind : `${kind} ${plain(argumentOf(call))}`;
  if (isAnswered(call)) return answer === undefined ? asked : `${asked} -> ${answerText(call)}`;
  return `${asked}: no answer${error === undefined ? '' : ` (${plain(error)})`}`;
}

/** `null` is how an answer without a value reads. */
export function shortAnswer(call: Call): string {
  return plain(answerOf(call));
}

/** Checks each object of a history by itself, and makes the explanation of a wrong answer small. */
import { plain } from '../../base/one-line.js';
import { Budget } from './budget.js';
import { counted } from '../../base/text.js';
import { isAnswered, type Call } from './operation.js';
import {
  OK,
  shortAnswer,
  unknown,
  violated,
  type Explanation,
  type HistoryReport,
  type Violation,
} from './report.js';
import { search, type Step, type Subject } from './search.js';

export interface Limits {
  /** Orders that may be tried, over all keys. Default 50 million. */
  readonly steps?: number;
  /** The caller's clock: true once its time is over. By default steps alone are a limit. */
  readonly isOver?: () => boolean;
}

export const LIMITS = ['steps', 'isOver'] as const satisfies (keyof Limits)[];

/** A subject of the search, and its states as text. */
export interface Modelled {
  readonly subject: Subject;
  readonly stateText: (state: number) => string;
}

/** Makes a subject of calls on one object, without those that no answer depends on. */
export type Model = (calls: readonly Call[]) => Modelled;

const STEPS = 50_000_000;
/** Steps for making the explanation of a violation smaller. */
const EXPLAINING = 10_000_000;
const STATES_SHOWN = 5;
/** Operations shown before a wrong answer, whether they matter or not. */
const AROUND = 6;

/** One object of a history. */
export interface Part {
  /** For people, as `aboutKey` names it. */
  readonly about: string;
  readonly calls: readonly Call[];
  readonly model: Model;
  /** Every answer depends on all changes before it, so none can be left out of an explanation. */
  readonly isSum?: boolean;
  /** Explains a wrong answer, if the answer and the possible states are not enough. */
  readonly wrongText?: (call: Call) => string;
  readonly answerText?: (call: Call) => string;
}

/** Checks the smallest parts first, so that one that is too hard does not use up the limit. */
export function checkParts(parts: readonly Part[], limits: Limits): HistoryReport {
  const { steps = STEPS, isOver = () => false } = limits;
  const budget = new Budget(steps, isOver);
  const violations: Violation[] = [];
  const undecided: string[] = [];
  for (const part of parts.toSorted((one, other) => one.calls.length - other.calls.length)) {
    const outcome = search(part.model(part.calls).subject, budget);
    if (outcome.verdict === 'unknown') {
      undecided.push(
        `${part.about}: ${outcome.reason} (${counted(part.calls.length, 'operation')})`,
      );
    } else if (outcome.verdict === 'violated') {
      violations.push({ about: part.about, explain: () => explain(part, isOver) });
    }
  }
  if (violations.length > 0) return violated(violations);
  return undecided.length === 0 ? OK : unknown(...undecided);
}

/**
 * The search looks ahead, so it may give up before the wrong answer. The shortest beginning of the
 * history without an order ends with that answer.
 */
function explain(part: Part, isOver: () => boolean): Explanation {
  const budget = new Budget(EXPLAINING, isOver);
  const isWrong = (calls: readonly Call[]): boolean => {
    return search(part.model(calls).subject, budget).verdict === 'violated';
  };
  const answered = part.calls
    .filter(isAnswered)
    .sort((one, other) => one.returned - other.returned || one.invoked - other.invoked);
  const before = (count: number): Call[] => beginning(part.calls, answered.slice(0, count));
  let right = 0;
  let tooLong = answered.length;
  while (tooLong - right > 1) {
    const middle = (right + tooLong) >>> 1;
    if (isWrong(before(middle))) tooLong = middle;
    else right = middle;
  }
  const wrong = answered[tooLong - 1]!;
  const calls = before(tooLong);
  const states = budget.isSpent ? [] : possibleStates(part, calls, wrong, budget);
  const text = part.wrongText?.(wrong) ?? textAgainst(wrong, states);
  return {
    text: budget.isSpent ? 'no order explains the answers until this one' : text,
    wrong,
    calls: part.isSum === true ? [wrong] : smallest(calls, wrong, isWrong),
    around: part.calls
      .filter(({ invoked }) => invoked <= wrong.returned)
      .sort((one, other) => one.invoked - other.invoked)
      .slice(-AROUND),
    answerText: part.answerText,
  };
}

/** The history until the last of these answers. Calls without one of them are still in progress. */
function beginning(calls: readonly Call[], answered: readonly Call[]): Call[] {
  const known = new Set(answered);
  const end = answered.at(-1)?.returned ?? -Infinity;
  return calls.flatMap((call) => {
    if (known.has(call)) return [call];
    return call.invoked <= end ? [{ ...call, returned: Infinity }] : [];
  });
}

/** The states in which the object can have been while this call was in progress, as text. */
function possibleStates(part: Part, calls: readonly Call[], wrong: Call, budget: Budget): string[] {
  const others = calls.filter((call) => call !== wrong);
  const { subject, stateText } = part.model(others);
  const isOk = (accepts: (state: number) => boolean): boolean => {
    const { invoked, returned } = wrong;
    const apply = (state: number): number | null => (accepts(state) ? state : null);
    const read: Step = { invoked, returned, type: 'read', effect: '', apply };
    return search({ ...subject, steps: [...subject.steps, read] }, budget).verdict === 'ok';
  };
  const met = new Set<number>();
  isOk((state) => {
    met.add(state);
    return false;
  });
  // The search met some of them in orders that later answers exclude.
  const possible: string[] = [];
  for (const state of met) {
    if (possible.length > STATES_SHOWN) break;
    if (isOk((other) => other === state)) possible.push(plain(stateText(state)));
  }
  return possible.length > STATES_SHOWN ? [...possible.slice(0, -1), 'others'] : possible;
}

function textAgainst(wrong: Call, possible: readonly string[]): string {
  const instead = possible.length === 0 ? '' : `, possible: ${possible.join(' or ')}`;
  return `this ${wrong.operation.kind} answered ${shortAnswer(wrong)}${instead}`;
}

/**
 * Leaves out what the violation does not need. A read is dropped; of a change only its answer is:
 * it may have happened at any time, or never. The remaining calls contradict each other.
 */
function smallest(
  calls: readonly Call[],
  wrong: Call,
  isWrong: (calls: readonly Call[]) => boolean,
): readonly Call[] {
  // Reads are left out first: changes explain more.
  const isRead = ({ operation }: Call): boolean => operation.kind === 'read';
  const answered = calls.filter(isAnswered);
  let needed = [...answered.filter(isRead), ...answered.filter((call) => !isRead(call))];
  for (let size = needed.length; size > 1;) {
    size = Math.ceil(size / 2);
    for (let from = 0; from < needed.length;) {
      const kept = needed.filter((call, at) => call === wrong || at < from || at >= from + size);
      const strict = new Set(kept);
      const loose = calls.map((call) =>
        strict.has(call) ? call : { ...call, returned: Infinity },
      );
      if (kept.length < needed.length && isWrong(loose)) needed = kept;
      else from += size;
    }
  }
  return needed;
}

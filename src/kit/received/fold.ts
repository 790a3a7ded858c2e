/**
 * Compares a service's state with the state that results from the messages, computed by the user's
 * function. If the two differ, the messages are folded again with some of them left out or
 * repeated. The variant that gives the service's state is the likely reason.
 */
import { isDeepStrictEqual, types } from 'node:util';
import { getOrInsert } from '../../base/collections.js';
import { decideOn } from '../../base/decision.js';
import { ruleError } from '../../base/errors.js';
import { counted, grouped } from '../../base/text.js';
import { rangeText } from '../../core/stream/ranges.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { reportOn, type CheckReport } from '../../base/check-report.js';
import type { StreamMessage } from '../service/messages.js';
import type { Stream } from '../service/stream.js';
import { suspectNear, type FaultMark, type Suspect } from './fault-marks.js';
import {
  isStream,
  publishedIn,
  publishedList,
  reportIfIncomplete,
  type Published,
} from './published.js';
import { hasNaN, privateFieldsError, refusingHiddenContent } from './hidden-content.js';
import { copyState } from './state-copy.js';
import { differencesIn, type Equals } from './state-differences.js';

/**
 * Applies a message to a state. It returns the new state, or changes the state in place and returns
 * `undefined`.
 */
export type Fold<State, Message> = (state: State, message: Message) => State | undefined;

/** The options of `checkFold`. */
export interface FoldOptions {
  /** Decides whether two states are equal. Default: `isDeepStrictEqual` of `node:util`. */
  readonly equals?: Equals;
}

interface Folding<State, Message> extends Published<Message> {
  readonly fold: Fold<State, Message>;
  readonly from: State;
  readonly equals: Equals;
  /** Called with the likely reason of a difference. */
  readonly onSuspect?: (suspect: Suspect) => void;
}

/** How often a service has applied some messages. */
interface Mistake {
  readonly times: number;
  readonly text: string;
}

/** The search covers this many messages before and after each fault. */
const AROUND = 60;
const SEARCH_MS = 1_000;
const LIKELY: readonly Mistake[] = [
  { times: 0, text: 'lost' },
  { times: 2, text: 'counted twice' },
];
/** A service that starts slowly can miss the ack wait of its first redelivery too. */
const AFTER_TWO_REDELIVERIES: readonly Mistake[] = [{ times: 3, text: 'counted three times' }];
/** How V8 reports that a method uses a private field which the copy of its object lacks. */
const LACKS_PRIVATE_FIELD = /private member|^Receiver must be an instance/;

/**
 * Checks that a service's state equals the result of applying each message once, as `reduce` does.
 *
 * @param source  a stream, or a list of the published messages
 * @param from  the state before the first message; it is not modified
 */
export async function checkFold<State, Message = StreamMessage>(
  state: unknown,
  source: Stream | readonly Message[],
  fold: Fold<State, Message>,
  from: State,
  options: FoldOptions = {},
): Promise<CheckReport> {
  checkKeys('checkFold', options, ['equals']);
  if (typeof fold !== 'function') {
    throw refusal('fold', fold, 'a function that applies a message to the state');
  }
  if (!isStream(source) && !Array.isArray(source)) {
    throw refusal('the messages to fold', source, 'a stream or a list of messages');
  }
  const published = isStream(source) ? await publishedIn(source) : publishedList(source);
  const { equals = refusingHiddenContent(isDeepStrictEqual) } = options;
  const suspects: Suspect[] = [];
  const onSuspect = (suspect: Suspect): void => void suspects.push(suspect);
  const folding = { ...(published as Published<Message>), fold, from, equals, onSuspect };
  const report = compareWithFold(state, folding);
  if (isStream(source) && report.verdict !== 'unknown') source.suspect(suspects);
  return report;
}

export function compareWithFold<State, Message>(
  state: unknown,
  folding: Folding<State, Message>,
): CheckReport {
  const incomplete = reportIfIncomplete(folding);
  if (incomplete !== null) return incomplete;
  const { messages, fold, from, equals } = folding;
  let expected = copyState(from);
  // If no message changes the state, a service that lost all of them has the right state too.
  let hasChanged = false;
  for (const message of messages) {
    expected = applyFold(fold, expected, message);
    hasChanged ||= !equals(expected, from);
  }
  const { length } = messages;
  const differs = length > 0 && !equals(state, expected);
  // NaN stays NaN, whichever messages are lost or repeated.
  const isBlind = hasNaN(expected) && !hasNaN(from);
  const decision = decideOn([
    { unit: 'messages', required: length, examined: length, violations: Number(differs) },
    {
      unit: 'changed states',
      required: 1,
      examined: Number(hasChanged && !isBlind),
      violations: 0,
    },
  ]);
  return reportOn(decision, () => {
    if (length === 0) return ['nothing was published'];
    if (!differs && isBlind)
      return [
        'the function gives NaN, which hides a lost message; does it read a field that the messages lack?',
      ];
    if (!differs) return ['no message changes the state; does the function return it?'];
    const differences = differencesIn(state, expected, equals);
    const reason = findReason(state, folding);
    if (reason !== null) folding.onSuspect?.(reason);
    return [
      `the state differs from the result of applying ${counted(length, 'message')} once`,
      ...(reason === null ? [] : [reason.text]),
      ...differences,
    ];
  });
}

/** Errors: usage, and those of the fold. */
function applyFold<State, Message>(
  fold: Fold<State, Message>,
  state: State,
  message: Message,
): State {
  try {
    const next = fold(state, message);
    if (types.isPromise(next)) throw ruleError('fold', 'it returns a promise; remove its `async`');
    // Null is a state like any other.
    if (next === undefined) return state;
    return next;
  } catch (error) {
    if (!(error instanceof TypeError) || !LACKS_PRIVATE_FIELD.test(error.message)) throw error;
    throw privateFieldsError();
  }
}

/** Null: no series of messages near a fault explains the state, or the search took too long. */
function findReason<State, Message>(
  state: unknown,
  { messages, faults, fold, from, equals }: Folding<State, Message>,
): Suspect | null {
  const applyAll = (start: State, some: readonly Message[]): State =>
    some.reduce((before, message) => applyFold(fold, before, message), copyState(start));
  /** States before a message, by its index. Many series start at the same message. */
  const states = new Map<number, State>();
  const gives = (first: number, rest: readonly Message[]): boolean => {
    try {
      const before = getOrInsert(states, first, () => applyAll(from, messages.slice(0, first)));
      return equals(state, applyAll(before, rest));
    } catch {
      // The fold depends on a message that was left out, or rejects one that was repeated.
      return false;
    }
  };
  const seqs = messages.map((message, at) => (message as { seq?: number } | null)?.seq ?? at + 1);
  const search = (runs: readonly Run[], mistakes: readonly Mistake[]): Suspect | null => {
    const deadline = performance.now() + SEARCH_MS;
    for (const { first, count } of runs) {
      if (performance.now() > deadline) return null;
      const [run, after] = [messages.slice(first, first + count), messages.slice(first + count)];
      const mistake = mistakes.find(({ times }) =>
        gives(first, [...Array.from({ length: times }).flatMap(() => run), ...after]),
      );
      if (mistake === undefined) continue;
      const range = { first: seqs[first]!, last: seqs[first + count - 1]! };
      const many = count === 1 ? 'was' : `(${grouped(count)} messages) were`;
      return suspectNear(faults, range, `as if seq ${rangeText(range)} ${many} ${mistake.text}`);
    }
    return null;
  };
  const runs = runsNear(seqs, faults);
  return search(runs, LIKELY) ?? search(runs, AFTER_TWO_REDELIVERIES);
}

interface Run {
  /** The index of its first message. */
  readonly first: number;
  readonly count: number;
}

/**
 * Series of consecutive messages. Short ones near a fault come first. Without a fault, each series
 * is a single message.
 */
function runsNear(seqs: readonly number[], faults: readonly FaultMark[]): Run[] {
  if (faults.length === 0) return seqs.map((_, first) => ({ first, count: 1 }));
  const runs: (Run & { readonly cost: number })[] = [];
  for (const { seq } of faults) {
    const place = seqs.findLastIndex((each) => each <= seq);
    const end = Math.min(seqs.length, place + AROUND);
    for (let first = Math.max(0, place - AROUND); first < end; first++) {
      for (let count = 1; first + count <= end; count++) {
        const away = Math.max(first - place - 1, place - (first + count - 1), 0);
        runs.push({ first, count, cost: count + away });
      }
    }
  }
  return runs.sort((one, other) => one.cost - other.cost);
}

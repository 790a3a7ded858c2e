/**
 * Compares a service's state with the state that results from the messages, computed by the user's
 * function. If the two differ, the messages are folded again with some of them left out or
 * repeated. The variant that gives the service's state is the likely reason.
 */
import { getOrInsert } from '../../base/collections.js';
import { grouped } from '../../base/text.js';
import { faultNear, type FaultMark } from '../received/fault-marks.js';
import { rangeText } from '../../core/stream/ranges.js';
import { differencesIn } from './state-differences.js';

/** Adds a message to the state: returns the new state, or changes it in place. */
export type Fold<State, Message> = (state: State, message: Message) => State | undefined;

export interface FoldRequest<State, Message> {
  readonly messages: readonly Message[];
  readonly fold: Fold<State, Message>;
  /** The state before the first message. It is not modified. */
  readonly from: State;
}

export interface Suspects {
  readonly faults: readonly FaultMark[];
  readonly equals: (one: unknown, other: unknown) => boolean;
}

/** The search covers this many messages before and after each fault. */
const AROUND = 60;
const SEARCH_MS = 1_000;

export function folded<State, Message>(request: FoldRequest<State, Message>): State {
  return foldedOn(structuredClone(request.from), request.messages, request.fold);
}

/** One line per difference, the likely reason first; empty: the states are equal. */
export function stateFaults<State, Message extends { readonly seq: number }>(
  state: unknown,
  request: FoldRequest<State, Message>,
  suspects: Suspects,
): string[] {
  const expected = folded(request);
  if (suspects.equals(state, expected)) return [];
  const reason = reasonFor(state, request, suspects);
  return [...(reason === null ? [] : [reason]), ...differencesIn(state, expected)];
}

/**
 * Whether no message changes the state, for example because the function forgets to return it. Then
 * an empty state would match whatever the service lost.
 */
export function changesNothing<State, Message>(
  { messages, fold, from }: FoldRequest<State, Message>,
  equals: Suspects['equals'],
): boolean {
  let state = structuredClone(from);
  for (const message of messages) {
    state = foldedOn(state, [message], fold);
    if (!equals(state, from)) return false;
  }
  return true;
}

function foldedOn<State, Message>(
  from: State,
  messages: Iterable<Message>,
  fold: Fold<State, Message>,
): State {
  let state = from;
  for (const message of messages) state = fold(state, message) ?? state;
  return state;
}

/** Null: no series of messages near a fault explains the state, or the search took too long. */
function reasonFor<State, Message extends { readonly seq: number }>(
  state: unknown,
  { messages, fold, from }: FoldRequest<State, Message>,
  { faults, equals }: Suspects,
): string | null {
  const until = performance.now() + SEARCH_MS;
  /** States before a message, by its index. Many series start at the same message. */
  const states = new Map<number, State>();
  const stateBefore = (place: number): State =>
    getOrInsert(states, place, () => folded({ messages: messages.slice(0, place), fold, from }));
  const gives = (before: State, rest: readonly Message[]): boolean =>
    equals(state, foldedOn(structuredClone(before), rest, fold));
  for (const { first, count } of runsNear(messages, faults)) {
    if (performance.now() > until) return null;
    const before = stateBefore(first);
    const run = messages.slice(first, first + count);
    const after = messages.slice(first + count);
    const isLost = gives(before, after);
    if (!isLost && !gives(before, [...run, ...run, ...after])) continue;
    const range = { first: run[0]!.seq, last: run.at(-1)!.seq };
    const many = count === 1 ? 'was' : `(${grouped(count)} messages) were`;
    const near = faultNear(faults, range);
    const what = `${many} ${isLost ? 'lost' : 'counted twice'}`;
    return `as if seq ${rangeText(range)} ${what}${near === null ? '' : `, ${near}`}`;
  }
  return null;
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
function runsNear(
  messages: readonly { readonly seq: number }[],
  faults: readonly FaultMark[],
): Run[] {
  if (faults.length === 0) return messages.map((_, first) => ({ first, count: 1 }));
  const runs: (Run & { readonly cost: number })[] = [];
  for (const { seq } of faults) {
    const place = messages.findLastIndex((message) => message.seq <= seq);
    const end = Math.min(messages.length, place + AROUND);
    for (let first = Math.max(0, place - AROUND); first < end; first++) {
      for (let count = 1; first + count <= end; count++) {
        const away = Math.max(first - place - 1, place - (first + count - 1), 0);
        runs.push({ first, count, cost: count + away });
      }
    }
  }
  return runs.sort((one, other) => one.cost - other.cost);
}

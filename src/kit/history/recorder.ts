/** Records the history of operations while a test calls a service. */
import { checkWord, LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { parseCount } from '../../base/units.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import {
  dataOf,
  NONE_REFUSED,
  textOf,
  type Operation,
  type OperationKind,
  type RefusedCalls,
} from './operation.js';

/** The options of `recordHistory`. */
export interface RecorderOptions {
  /**
   * True for an error that proves that the operation did not happen, such as a refused connection
   * or a failed validation. Other errors leave the operation unknown.
   */
  readonly didNotHappen?: (error: unknown) => boolean;
  /** How many operations are recorded; one more is refused. Default 100,000. */
  readonly operationsMax?: number;
  /**
   * `allowed`: a call that is still in progress at a check counts as one without a response. By
   * default the check cannot decide then, because the usual cause is a missing `await`.
   */
  readonly inProgress?: 'allowed';
}

/** Calls a service and returns the answer of the operation. */
export type Action<T> = () => T | PromiseLike<T>;

/** Records the calls of clients on a service, for the history checks and their matchers. */
export interface RecordedHistory {
  /** Operations so far, in the order of their calls. Those in progress have no answer. */
  readonly operations: readonly Operation[];
  /**
   * Calls the service and records the operation. A failed assertion in the action is thrown.
   *
   * @returns the answer; undefined when the action failed, since a test under faults goes on then
   */
  call<T>(kind: OperationKind, key: string, action: Action<T>): Promise<T | undefined>;
  call<T>(
    kind: OperationKind,
    key: string,
    value: unknown,
    action: Action<T>,
  ): Promise<T | undefined>;
}

const OPERATIONS_MAX = 100_000;
/** Characters of all arguments and answers together. */
const TEXT_MAX = 256 * 1024 * 1024;
/** Operations whose answers are compared. The answer to a write may be anything. */
const ANSWERING: ReadonlySet<OperationKind> = new Set(['read', 'cas', 'dequeue', 'generate']);
/** The clock's own resolution: two events of one process are never at the same time. */
const TICK_MS = 0.001;

/** Records the clients of one process, by its clock. */
export function recordHistory(options: RecorderOptions = {}): RecordedHistory {
  return new Recorder(options);
}

type Entry = { -readonly [K in keyof Operation]: Operation[K] };

/** @internal */
export class Recorder implements RecordedHistory {
  refused: RefusedCalls = NONE_REFUSED;
  readonly #allowsInProgress: boolean;
  readonly #didNotHappen: (error: unknown) => boolean;
  readonly #operationsMax: number;
  readonly #entries = new Set<Entry>();
  readonly #startMs: number;
  #lastMs = 0;
  #textSize = 0;

  /** @param startMs  the value of `performance.now()` at which the recorder's clock shows 0 */
  constructor(options: RecorderOptions, startMs = performance.now()) {
    this.#startMs = startMs;
    checkKeys('recordHistory', options, ['didNotHappen', 'operationsMax', 'inProgress']);
    checkWord('recordHistory: inProgress', options.inProgress, 'allowed');
    this.#allowsInProgress = options.inProgress === 'allowed';
    const { didNotHappen = () => false, operationsMax = OPERATIONS_MAX } = options;
    this.#didNotHappen = didNotHappen;
    this.#operationsMax = parseCount('recordHistory: operationsMax', operationsMax, { min: 1 });
  }

  get operations(): readonly Operation[] {
    return Array.from(this.#entries, (entry) => ({ ...entry }));
  }

  async call<T>(
    kind: OperationKind,
    key: string,
    ...rest: [Action<T>] | [unknown, Action<T>]
  ): Promise<T | undefined> {
    const action = rest.at(-1);
    if (typeof action !== 'function') throw refusal('history.call', action, 'a function to call');
    if (this.#entries.size >= this.#operationsMax) {
      throw limitError(`${this.#operationsMax} operations`, 'check them and start another history');
    }
    const entry: Entry = { kind, key, invoked: 0 };
    if (rest.length === 2) entry.value = this.#copyOf(rest[0], 'history.call: value');
    entry.invoked = this.#now();
    if (!this.#allowsInProgress) entry.inProgress = true;
    this.#entries.add(entry);
    let answer: T;
    try {
      answer = await (action as Action<T>)();
    } catch (error) {
      entry.error = plain(error instanceof Error ? error.message : String(error));
      if (isAssertionError(error)) throw error;
      if (this.#didNotHappen(error)) this.#leaveOut(entry, entry.error);
      return undefined;
    } finally {
      delete entry.inProgress;
    }
    if (answer instanceof Response && !answer.ok) {
      // `fetch` does not fail then, but the service did not confirm the operation either.
      entry.error = `HTTP ${answer.status}`;
      return answer;
    }
    const returned = this.#now();
    if (ANSWERING.has(kind)) entry.answer = this.#copyOf(answer, `history.call: answer of ${kind}`);
    entry.returned = returned;
    return answer;
  }

  #leaveOut(entry: Entry, error: string): void {
    this.#entries.delete(entry);
    const { calls, changes, firstError } = this.refused;
    this.refused = {
      calls: calls + 1,
      changes: changes + Number(entry.kind !== 'read'),
      firstError: firstError ?? error,
    };
  }

  #copyOf(value: unknown, where: string): unknown {
    const copy = dataOf(value, where);
    this.#textSize += textOf(copy, where).length;
    if (this.#textSize > TEXT_MAX) throw limitError('256 MiB of values', 'record ids or digests');
    return copy;
  }

  #now(): number {
    const ms = Math.round((performance.now() - this.#startMs) / TICK_MS) * TICK_MS;
    this.#lastMs = Math.max(ms, this.#lastMs + TICK_MS);
    return this.#lastMs;
  }
}

/** The errors of node:assert, chai, jest and vitest, including those of custom matchers. */
function isAssertionError(error: unknown): boolean {
  return /AssertionError$|^JestExtendError$/.test(
    (error as object | null)?.constructor?.name ?? '',
  );
}

function limitError(limit: string, instead: string): LockstepError {
  return new LockstepError('overrun', `history.call: the limit is ${limit}: ${instead}`);
}

/**
 * All errors that lockstep's functions throw, in one table. Errors cross threads as data, so that
 * their codes survive comlink. The throwing side creates a LockstepError from that data again.
 */

import { inOneLine, plain } from './one-line.js';

/** The caller's options after an error, and whether the outcome of the call is known. */
interface ErrorMeaning {
  /** A sentence for the table in docs/errors.md. */
  readonly meaning: string;
  /** Whether trying the same call again can help. */
  readonly retry: 'never' | 'later' | 'elsewhere';
  /** False when the effect of the call is unknown (it may have happened). */
  readonly outcomeKnown: boolean;
}

export const ERRORS = {
  usage: {
    meaning: 'a flag, a file or a value given by the user is wrong',
    retry: 'never',
    outcomeKnown: true,
  },
  notLeader: { meaning: 'this replica is not the leader', retry: 'elsewhere', outcomeKnown: true },
  staleTerm: {
    meaning: 'the proposal was made in another term',
    retry: 'never',
    outcomeKnown: true,
  },
  transferring: {
    meaning: 'the leader rejects proposals during a leadership transfer',
    retry: 'later',
    outcomeKnown: true,
  },
  overrun: {
    meaning: 'a bound on uncommitted bytes or on the log was reached',
    retry: 'later',
    outcomeKnown: true,
  },
  writeFailed: {
    meaning: 'a journal write failed; the replica is down until it restarts',
    retry: 'elsewhere',
    outcomeKnown: true,
  },
  mismatch: {
    meaning: 'a command does not follow the last sequence of the store',
    retry: 'later',
    outcomeKnown: true,
  },
  tooLarge: {
    meaning: 'a message is larger than a mirror can ever store',
    retry: 'never',
    outcomeKnown: true,
  },
  badRecord: {
    meaning: 'the commands of an entry cannot be decoded',
    retry: 'never',
    outcomeKnown: true,
  },
  unsupported: {
    meaning: 'this driver cannot do what was asked',
    retry: 'never',
    outcomeKnown: true,
  },
  overBudget: {
    meaning: 'the fault would break more than the cluster tolerates',
    retry: 'later',
    outcomeKnown: true,
  },
  originRefused: {
    meaning: 'the server of a live origin refused a request',
    retry: 'later',
    outcomeKnown: true,
  },
  checkFailed: {
    meaning: 'a service under test did something wrong',
    retry: 'never',
    outcomeKnown: true,
  },
  undecided: {
    meaning: 'a check of a service lacks the evidence to pass or to fail',
    retry: 'never',
    outcomeKnown: false,
  },
  timeout: {
    meaning: 'no response arrived before the deadline',
    retry: 'later',
    outcomeKnown: false,
  },
  workerExited: {
    meaning: 'the worker thread ended before it answered',
    retry: 'elsewhere',
    outcomeKnown: false,
  },
  interrupted: {
    meaning: 'the run was ended by a signal',
    retry: 'later',
    outcomeKnown: false,
  },
  harness: {
    meaning: 'lockstep itself failed, which says nothing about the cluster',
    retry: 'never',
    outcomeKnown: false,
  },
} as const satisfies Record<string, ErrorMeaning>;

/** The `code` of a `LockstepError`, such as `usage` or `timeout`. */
export type ErrorCode = keyof typeof ERRORS;

export type ErrorDetail = Readonly<Record<string, string | number | boolean | null>>;

/** An error as a value, for messages between threads and for events. */
export interface ErrorData {
  readonly code: ErrorCode;
  readonly message: string;
  readonly detail?: ErrorDetail;
}

/** The error that lockstep throws. Its `code` is stable between releases; its message is not. */
export class LockstepError extends Error {
  override readonly name = 'LockstepError';
  readonly code: ErrorCode;
  readonly detail: ErrorDetail | undefined;

  constructor(code: ErrorCode, message: string, detail?: ErrorDetail) {
    super(message);
    this.code = code;
    this.detail = detail;
  }
}

/**
 * An invalid value from the user, in one line: where it is, what was found and what was expected.
 *
 * @param where  the flag, file or path, as the user wrote it: `--replicas`, `faults[2].for`
 * @param found  the value, as the user wrote it
 * @param expected  what would have been accepted
 */
export function usageError(where: string, found: unknown, expected: string): LockstepError {
  const shown = typeof found === 'string' ? `"${plain(found)}"` : printable(found);
  const said =
    found === undefined ? `missing, expected ${expected}` : `${shown} is not ${expected}`;
  const text = `${inOneLine(where)}: ${said}`;
  return new LockstepError('usage', text, { where, expected });
}

/**
 * An input that breaks a rule. The sentence says what is wrong and what to write instead. The
 * caller shortens the user's text.
 */
export function ruleError(where: string, rule: string): LockstepError {
  const text = inOneLine(rule);
  return new LockstepError('usage', `${inOneLine(where)}: ${text}`, { where, expected: text });
}

/** For an option that has a single value. Errors: usage. */
export function checkWord(where: string, value: unknown, word: string): void {
  if (value === undefined || value === word) return;
  throw ruleError(where, `write '${word}', or leave it out`);
}

export function toErrorData(error: unknown): ErrorData {
  if (error instanceof LockstepError) {
    return error.detail === undefined
      ? { code: error.code, message: error.message }
      : { code: error.code, message: error.message, detail: error.detail };
  }
  return { code: 'harness', message: error instanceof Error ? error.message : printable(error) };
}

/** The result of a step whose failure needs no explanation; null: it threw. */
export function attempt<T>(step: () => T): T | null {
  try {
    return step();
  } catch {
    return null;
  }
}

/** The answer to a call that crosses threads: a value or an error, never a rejection. */
export type Reply<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: ErrorData };

/**
 * Asserts what the code itself guarantees. A failure is always a bug in lockstep, never an error of
 * its user.
 */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new LockstepError('harness', `broken assumption: ${message}`);
}

function printable(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (typeof value === 'bigint') return value.toString();
  if (typeof value === 'number') return String(value);
  return JSON.stringify(value) ?? typeof value;
}

/** The exit code of a process after a usage error. */
export const EXIT_USAGE = 64;

/** The result of a search. */
import type { Evidence } from '../../../base/decision.js';
import type { ServerSummary } from '../../../base/server-summary.js';
import { framesOf } from '../../cluster/pending-calls.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';

/** One run of the test's function. */
export interface Trial {
  /** Null: the first trial, which has no fault. */
  readonly point: FaultPoint | null;
  /**
   * `undecided`: a wait timed out, a check lacked evidence, or the fault did not make its
   * situation.
   */
  readonly outcome: 'passed' | 'failed' | 'undecided';
  /** Whether the point was reached. */
  readonly reached: boolean;
  /** What shows that the fault made its situation, or why it did not; null: there was none. */
  readonly observed: string | null;
  /** From the end of the fault until the instance that was hit worked again; null: no later work was seen. */
  readonly recoveryMs: number | null;
  /** The streams and subjects that gave a service work before the fault, but none after it. */
  readonly idleSources: readonly string[];
  /** How many messages lockstep had redelivered before the end of their ack wait. */
  readonly earlyRedeliveries: number;
  /** The longest ack wait, `backoff` or delay of a nak that lockstep has cut short. */
  readonly shortenedWaitMs?: number;
  /** Whether the service worked again only after an early redelivery. */
  readonly isHelped: boolean;
  /** Whether a kill after a frame may have come too late, because the machine was busy. */
  readonly isLate: boolean;
  /** How often a service exited by itself and was restarted. */
  readonly exits: number;
  readonly elapsedMs: number;
}

/** A fault that was asked for, but has no point. */
export interface OmittedFault {
  readonly fault: ServiceFault;
  /** `hidden`: it may apply, but TLS hides its trigger. */
  readonly cause: 'notApplicable' | 'hidden';
  readonly reason: string;
}

/** The trial that ended a search. */
export interface SearchFailure {
  /** Null: the test failed without a fault. */
  readonly point: FaultPoint | null;
  /** The line that injects this fault in an ordinary test; null: there was no fault. */
  readonly pin: string | null;
  /** How often the trial was repeated, and how many of those runs did not pass either. */
  readonly repeats: number;
  readonly failedAgain: number;
}

/** The result of a fault search. Only the verdict `ok` is a pass. */
export interface SearchReport {
  /** `ok` only if at least one point applies, each made its situation and passed, and each service met a fault. */
  readonly verdict: 'ok' | 'violated' | 'unknown';
  /** In order, without the repeats of a failure, and without those that were tried another way. */
  readonly trials: readonly Trial[];
  readonly omitted: readonly OmittedFault[];
  /** What a pass says nothing about. */
  readonly notTested: readonly string[];
  readonly failure: SearchFailure | null;
  readonly server: ServerSummary;
  readonly evidence: readonly Evidence[];
  /** The same as text for people. */
  readonly lines: readonly string[];
}

/** A search did not pass. `cause` is the error of the trial that ended it. */
export class SearchError extends Error {
  override readonly name = 'SearchError';
  readonly #report: SearchReport;
  readonly #quotesCause: boolean;

  /** @internal */
  constructor(report: SearchReport, cause: unknown) {
    super(report.lines.join('\n'), cause === undefined ? {} : { cause });
    this.#report = report;
    this.#quotesCause = isQuotedIn(this.message, cause);
    // A test runner shows the line of the test only for the outermost error.
    const frames = cause instanceof Error ? framesOf(cause) : '';
    if (frames !== '') this.stack = `${this.name}: ${this.message}\n${frames}`;
  }

  get report(): SearchReport {
    return this.#report;
  }

  /**
   * What vitest prints. It would fill in a missing `cause`, so `false` stands for one that only
   * repeats the message.
   *
   * @hidden
   */
  toJSON(): object {
    const { name, message, stack, cause } = this;
    return { name, message, stack, cause: this.#quotesCause ? false : cause };
  }
}

/** Whether the text says all that the error does. A comparison has a diff to add. */
function isQuotedIn(text: string, error: unknown): boolean {
  if (!(error instanceof Error) || error.cause !== undefined) return false;
  if ('actual' in error && error.actual !== undefined) return false;
  return error.message.split('\n').every((line) => text.includes(line));
}

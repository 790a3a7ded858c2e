/** The result of a search, as data and as text. */
import { getOrInsert } from '../../../base/collections.js';
import type { Evidence } from '../../../base/decision.js';
import type { ServerSummary } from '../../../base/server-summary.js';
import { counted, duration, printable, table } from '../../../base/text.js';
import { pointText, type FaultPoint, type ServiceFault } from './fault-point.js';

/** One run of the test's function. */
export interface Trial {
  /** Null: the first trial, which has no fault. */
  readonly point: FaultPoint | null;
  /**
   * `undecided`: a wait timed out, a check lacked evidence, the point was not reached, or a source
   * gave no work after an outage.
   */
  readonly outcome: 'passed' | 'failed' | 'undecided';
  /** Whether the point was reached. */
  readonly reached: boolean;
  /** From the end of the fault until the service worked again; null: no later work was seen. */
  readonly recoveryMs: number | null;
  /** The streams and subjects that gave a service work before the fault, but none after it. */
  readonly idleSources: readonly string[];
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
  /** `ok` only if at least one point applies, and every point was reached and passed. */
  readonly verdict: 'ok' | 'violated' | 'unknown';
  /** In order, without the repeats of a failure. */
  readonly trials: readonly Trial[];
  readonly omitted: readonly OmittedFault[];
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

  /** @internal */
  constructor(report: SearchReport, cause: unknown) {
    super(report.lines.join('\n'), cause === undefined ? {} : { cause });
    this.#report = report;
  }

  get report(): SearchReport {
    return this.#report;
  }
}

/** @internal */
export function passLines(trials: readonly Trial[], elapsedMs: number): string[] {
  const rows = trials.flatMap(({ point, reached, recoveryMs, isLate, exits }) => {
    if (point === null || !reached) return [];
    const recovery =
      recoveryMs === null ? 'no later work was seen' : `worked again after ${duration(recoveryMs)}`;
    const exited = exits === 0 ? '' : `, exited ${counted(exits, 'time')}`;
    const late = isLate ? ', but the kill may have come too late' : '';
    return [['', printable(pointText(point)), recovery + exited + late]];
  });
  return [
    `passed at ${counted(rows.length, 'fault point')} in ${duration(elapsedMs)}`,
    ...table(rows),
  ];
}

/**
 * Why a search does not pass although the test threw no error.
 *
 * @internal
 */
export function undecidedLines(trials: readonly Trial[]): string[] {
  const idle = trials.flatMap(({ point, outcome, idleSources }) => {
    if (outcome !== 'undecided' || point === null) return [];
    const from = idleSources.length === 0 ? '' : `, from ${idleSources.join(' or ')}`;
    return `  ${printable(pointText(point) + from)}`;
  });
  if (idle.length === 0) return ['cannot decide: no fault applies to this test'];
  return [
    'cannot decide: the service may have stopped working, because no work was seen after',
    ...idle,
    "send it more work after nats.settled() and settle again, or pass { laterWork: 'optional' }",
  ];
}

/** @internal */
export function omissionLines(
  omitted: readonly OmittedFault[],
  unconnected: readonly string[],
): string[] {
  const byReason = new Map<string, string[]>();
  for (const { fault, cause, reason } of omitted) {
    const head = `${cause === 'hidden' ? 'not tested' : 'not applicable'}, because ${reason}`;
    getOrInsert(byReason, head, () => []).push(fault);
  }
  return [
    ...Array.from(byReason, ([head, faults]) => `${head}: ${faults.join(', ')}`),
    ...unconnected.map((name) => `not tested, because it never connected to its NATS_URL: ${name}`),
  ];
}

/** @internal */
export function failureHead(
  { outcome, reached }: Trial,
  { point, repeats, failedAgain }: SearchFailure,
): string {
  const verb = outcome === 'failed' ? 'failed' : 'did not pass';
  if (point === null) return `${verb} without any fault`;
  const place = `${reached ? 'at' : 'before it reached'} ${printable(pointText(point))}`;
  const again =
    repeats === 0 ? '' : `, and again in ${failedAgain} of ${counted(repeats, 'repeat')}`;
  return `${verb} ${place}${again}`;
}

/** The result that the checks of histories, folds and ledgers return to their callers. */
import { explain, type Decision, type Evidence } from './decision.js';

/** The result of a check. Only the verdict `ok` is a pass. */
export interface CheckReport {
  /**
   * - `ok`: the check examined everything that it had to and found nothing wrong.
   * - `violated`: the check proved a violation.
   * - `unknown`: the check cannot decide, because it had too little data or reached a limit.
   */
  readonly verdict: 'ok' | 'violated' | 'unknown';
  /** Describes the violation, or why the check cannot decide. Empty if the verdict is `ok`. */
  readonly lines: readonly string[];
  /** How much the check had to examine, and how much it did. */
  readonly evidence: readonly Evidence[];
}

const VERDICTS = { passed: 'ok', failed: 'violated', undecided: 'unknown' } as const;

/** @param describe  called only if the check has not passed; it cannot change the verdict */
export function reportOn(decision: Decision, describe: () => readonly string[]): CheckReport {
  const { outcome, evidence } = decision;
  const lines = outcome === 'passed' ? [] : explain(decision, describe);
  return { verdict: VERDICTS[outcome], lines, evidence };
}

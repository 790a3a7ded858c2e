/**
 * The result of a check. Every check decides on its data first, with `decideOn`, and describes the
 * result afterwards, with `explain`. A check that found nothing wrong has not passed until it has
 * examined everything that it had to.
 */

/** What a check had to examine, what it did examine, and what it found. */
export interface Evidence {
  /** What is counted, in the plural: `messages`, `reads`, `replicas`. */
  readonly unit: string;
  /**
   * How many the check has to examine, according to a record outside the system under test. It is
   * 0 only if that record says that there is nothing, and null if the number cannot be known.
   */
  readonly required: number | null;
  /** How many the check examined. */
  readonly examined: number;
  /** How many violations the check proved. */
  readonly violations: number;
}

declare const decided: unique symbol;

/** Plain data that only `decideOn` can create, so that no check passes without evidence. */
export interface Decision {
  readonly outcome: 'passed' | 'failed' | 'undecided';
  readonly evidence: readonly Evidence[];
  readonly [decided]: true;
}

/** One violation fails a check. It passes if there is evidence and all of it is complete. */
export function decideOn(evidence: readonly Evidence[]): Decision {
  return { outcome: outcomeOf(evidence), evidence } as Decision;
}

function outcomeOf(evidence: readonly Evidence[]): Decision['outcome'] {
  if (evidence.some(({ violations }) => violations > 0)) return 'failed';
  return evidence.length > 0 && evidence.every(isComplete) ? 'passed' : 'undecided';
}

function isComplete({ required, examined, violations }: Evidence): boolean {
  return violations === 0 && required !== null && examined >= required;
}

/** The lines that describe a decision. If `describe` throws, the evidence takes their place. */
export function explain(decision: Decision, describe: () => readonly string[]): readonly string[] {
  try {
    return describe();
  } catch (error) {
    const cause = error instanceof Error ? `: ${error.message}` : '';
    return [...decision.evidence.map(evidenceText), `no details are available${cause}`];
  }
}

function evidenceText({ unit, required, examined, violations }: Evidence): string {
  return `examined ${examined} of ${required ?? 'an unknown number of'} ${unit}, ${violations} wrong`;
}

/** Faults that a test injects: how long to wait for each, and why one was not installed. */
import { LockstepError } from '../../base/errors.js';
import { OVER_BUDGET } from '../../run/faults/budget.js';
import type { FaultPlan } from '../../scenario/types.js';
import type { FaultSummary } from '../../run/types.js';

/**
 * How long to wait for a fault after its time or state has come. Up to 10 s of this go to finding
 * its target.
 */
const FALL_MS = 20_000;

export function fallsWithinMs({ trigger }: FaultPlan): number {
  switch (trigger.kind) {
    case 'state':
      return trigger.withinMs + FALL_MS;
    case 'time':
      return trigger.atMs + FALL_MS;
    case 'after':
      return trigger.delayMs + FALL_MS;
  }
}

export function notInstalled(
  what: string,
  { status, reason = status }: FaultSummary,
): LockstepError {
  const code =
    reason === OVER_BUDGET ? 'overBudget' : status === 'skipped' ? 'unsupported' : 'timeout';
  return new LockstepError(code, `${what} was ${status}: ${reason}`);
}

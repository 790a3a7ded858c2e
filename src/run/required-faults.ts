/**
 * The faults that a run has to show, by one rule for all drivers, commands and matchers:
 *
 *   - each typed `--fault`, and each fault that a test injects;
 *   - the kinds in `expect.covered`, each at least once; without that key, every fault of the file.
 *
 * Faults that `on` limits to other drivers are not required. Neither are faults that lockstep
 * draws, since their scenario has `covered: []`. A required fault that did not happen makes the run
 * uncovered. Seeds of a sweep differ, so there each fault of the file has to happen in only one of
 * them.
 */
import type { FaultStatus, Reason } from './types.js';
import { faultsOn } from '../scenario/checks.js';
import type { DriverName, FaultKind, FaultPlan, Plan } from '../scenario/types.js';

/** The outcome of one fault of a run. */
export interface FaultOutcome {
  readonly fault: FaultPlan;
  readonly status: FaultStatus | 'waiting';
  /** Why the fault did not happen, with what was last seen. */
  readonly reason: string | null;
}

/** How many ids one reason names; a fault may be repeated thousands of times. */
const NAMED_MAX = 3;

/** The plan as this driver runs it, without the faults and requirements of other drivers. */
export function planOn(plan: Plan, driver: DriverName): Plan {
  if (plan.faults.every(({ on }) => on === null)) return plan;
  const faults = faultsOn(plan.faults, driver);
  if (faults.length === plan.faults.length) return plan;
  const here = new Set(faults.map(kindOf));
  const written = new Set(plan.faults.map(kindOf));
  // If the file has a kind only for other drivers, only they have to show it.
  const covered = plan.expect.covered.filter((kind) => here.has(kind) || !written.has(kind));
  return { ...plan, faults, expect: { ...plan.expect, covered } };
}

/** The plan without requirements on single faults: a sweep checks all its seeds together. */
export function withOptionalFaults(plan: Plan): Plan {
  return { ...plan, faults: plan.faults.map((fault) => ({ ...fault, optional: true })) };
}

/** The required faults that did not happen, each with what was last seen. */
export function untriggeredFaults(
  { expect: { covered } }: Plan,
  outcomes: readonly FaultOutcome[],
  driver: DriverName,
): Reason[] {
  const happened = new Set(outcomes.filter(hasHappened).map(({ fault }) => kindOf(fault)));
  const missing = new Set(covered.filter((kind) => !happened.has(kind)));
  const absent = [...missing].filter(
    (kind) => !outcomes.some(({ fault }) => kindOf(fault) === kind),
  );
  const unmet = outcomes.filter(
    (outcome) =>
      !hasHappened(outcome) &&
      (outcome.fault.optional !== true || missing.has(kindOf(outcome.fault))),
  );
  return [
    ...absent.map((kind) => `${kind} is required, but the scenario has no such fault on ${driver}`),
    ...alike(unmet).map(unmetText),
  ].map((text) => ({ verdict: 'uncovered', text }));
}

function hasHappened({ status }: FaultOutcome): boolean {
  return status === 'installed';
}

/** Groups faults that did not happen for the same reason. */
function alike(outcomes: readonly FaultOutcome[]): FaultOutcome[][] {
  const groups = new Map<string, FaultOutcome[]>();
  for (const outcome of outcomes) {
    const key = [kindOf(outcome.fault), outcome.status, outcome.reason].join('\n');
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [outcome]);
    else group.push(outcome);
  }
  return [...groups.values()];
}

function unmetText(outcomes: readonly FaultOutcome[]): string {
  const [{ fault, status, reason }] = outcomes as [FaultOutcome];
  const ids = outcomes.slice(0, NAMED_MAX).map((outcome) => outcome.fault.id);
  const more = outcomes.length > ids.length ? ` and ${outcomes.length - ids.length} more` : '';
  const became = status === 'waiting' ? 'uncovered' : status;
  const verb = outcomes.length === 1 ? 'was' : 'were';
  const why = reason ?? 'the run ended first';
  return `${kindOf(fault)} (${ids.join(', ')}${more}) ${verb} ${became}: ${why}`;
}

function kindOf({ action }: FaultPlan): FaultKind {
  return action.kind;
}

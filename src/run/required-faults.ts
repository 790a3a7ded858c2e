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
  fates: readonly FaultOutcome[],
  driver: DriverName,
): Reason[] {
  const happened = new Set(fates.filter(hasHappened).map(({ fault }) => kindOf(fault)));
  const missing = new Set(covered.filter((kind) => !happened.has(kind)));
  const absent = [...missing].filter((kind) => !fates.some(({ fault }) => kindOf(fault) === kind));
  const unmet = fates.filter(
    (fate) =>
      !hasHappened(fate) && (fate.fault.optional !== true || missing.has(kindOf(fate.fault))),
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
function alike(fates: readonly FaultOutcome[]): FaultOutcome[][] {
  const groups = new Map<string, FaultOutcome[]>();
  for (const fate of fates) {
    const key = [kindOf(fate.fault), fate.status, fate.reason].join('\n');
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [fate]);
    else group.push(fate);
  }
  return [...groups.values()];
}

function unmetText(fates: readonly FaultOutcome[]): string {
  const [{ fault, status, reason }] = fates as [FaultOutcome];
  const ids = fates.slice(0, NAMED_MAX).map((fate) => fate.fault.id);
  const more = fates.length > ids.length ? ` and ${fates.length - ids.length} more` : '';
  const became = status === 'waiting' ? 'uncovered' : status;
  const verb = fates.length === 1 ? 'was' : 'were';
  const why = reason ?? 'the run ended first';
  return `${kindOf(fault)} (${ids.join(', ')}${more}) ${verb} ${became}: ${why}`;
}

function kindOf({ action }: FaultPlan): FaultKind {
  return action.kind;
}

/**
 * Runs the seeds of a sweep. A seed is either a run drawn as a whole, or a given scenario whose
 * time-outs, links and disks are drawn. A seed that fails is run again before it is reported.
 */
import type { Hasher } from '../base/hasher.js';
import { planOn, withOptionalFaults } from '../run/required-faults.js';
import { planScenario, withSeed } from '../scenario/parse.js';
import { execute } from '../run/play.js';
import type { Scenario } from '../scenario/schema.js';
import type { Plan, FaultPlan } from '../scenario/types.js';
import { Coverage } from '../drivers/sim/coverage.js';
import { simDriverWith } from '../drivers/sim/driver.js';
import type { HealedPlan } from '../drivers/sim/healed/plan.js';
import { drawSwarm } from '../drivers/sim/swarm/swarm.js';
import type { SwarmFocus } from '../drivers/sim/swarm/focus.js';
import { firstDifference, Trace, type RunObserver } from './trace.js';
import {
  type SeedFailure,
  type SeedReport,
  type SeedFault,
  STEP_BUDGET,
  type Cells,
} from '../run/seed-report.js';
import { defined } from '../base/collections.js';
import type { OnDraw } from '../base/prng.js';
import { resultOf } from '../run/run.js';

/** The work that a sweep runs under each of its seeds, as plain data. */
export type SweepSubject = {
  /** From this seed on, some seeds are run again with a known fault. Default: none. */
  readonly plantedFrom?: number | undefined;
} & (
  | {
      readonly kind: 'drawn';
      readonly beyondQuorum?: boolean;
      /** Default: drawn by each seed. */
      readonly focus?: SwarmFocus | undefined;
    }
  | { readonly kind: 'scenario'; readonly plan: Plan }
);

/**
 * Runs a seed and, if it fails, runs it twice more. A different result is a fault of lockstep.
 */
export async function runSeed(
  subject: SweepSubject,
  seed: number,
  hasher: Hasher,
): Promise<SeedReport> {
  const report = await simulateSeed(subject, seed, hasher);
  // Tracing a seed that did not finish would take long, and a lot of memory.
  if (report.failure === null || report.failure.property === STEP_BUDGET) return report;
  const [again, once] = [new Trace(), new Trace()];
  const second = await simulateSeed(subject, seed, hasher, again);
  const third = await simulateSeed(subject, seed, hasher, once);
  const difference = firstDifference(again.ended(second), once.ended(third));
  if (difference !== null) return { ...report, failure: notTheSame(difference) };
  if (second.failure?.text === report.failure.text) return report;
  const texts = `${report.failure.text}, or ${second.failure?.text ?? 'held'}`;
  return { ...report, failure: notTheSame(texts) };
}

export function notTheSame(difference: string): SeedFailure {
  const text = `not the same twice: ${difference}`;
  return { verdict: 'harness', property: 'determinism', text };
}

/** @param observer  sees every event and draw */
export function simulateSeed(
  subject: SweepSubject,
  seed: number,
  hasher: Hasher,
  observer?: RunObserver,
): Promise<SeedReport> {
  return playPlan(planOfSeed(subject, seed, observer?.onDraw), hasher, { observer, inSweep: true });
}

/** The plan that a sweep runs for this seed. */
export function planOfSeed(subject: SweepSubject, seed: number, onDraw?: OnDraw): Plan {
  if (subject.kind === 'scenario') return withSeed(subject.plan, seed);
  const { beyondQuorum = false, focus } = subject;
  return drawnPlan(drawSwarm(seed, { beyondQuorum, focus, onDraw }));
}

/** The plan of a generated run, which names no file. */
export function drawnPlan(drawn: Scenario): HealedPlan {
  return planScenario(drawn, 'drawn', noFile) as HealedPlan;
}

/** A generated run reads no file. */
export function noFile(path: string): never {
  throw new Error(`a generated run reads ${path}`);
}

export interface SeedOptions {
  readonly observer?: Partial<RunObserver> | undefined;
  readonly signal?: AbortSignal | undefined;
  /** A required fault has to happen in only one seed, so the report lists what became of each. */
  readonly inSweep?: boolean;
  /** Flips a bit of the last message, as a canary. */
  readonly planted?: boolean;
}

/** Runs a plan as `lockstep run --on sim` does, and reports it as a seed. */
export async function playPlan(
  plan: Plan,
  hasher: Hasher,
  { observer, signal, inSweep = false, planted }: SeedOptions = {},
): Promise<SeedReport> {
  const required = inSweep ? requiredFaults(plan) : [];
  const injected: (readonly [cell: string, id: string])[] = [];
  let healedCells: Cells | undefined;
  const driver = simDriverWith({
    hasher,
    planted,
    observers: observer,
    onFault: (cell, id) => injected.push([cell, id]),
    onHealed: (cells) => (healedCells = cells),
  });
  const { record, outcome } = await execute(required.length > 0 ? withOptionalFaults(plan) : plan, {
    driver,
    hasher,
    measures: required.length > 0 || observer?.onResult !== undefined,
    ...defined({ signal, onEvent: observer?.onEvent }),
  });
  observer?.onResult?.(resultOf(record, outcome, ''));
  const faults = required.map(({ id }): SeedFault => {
    const { kind, status, reason = status } = record.fault(id);
    return { id, kind, reason: status === 'installed' ? null : reason };
  });
  // A fault that had no effect by the end of the run did not happen.
  const coverage = new Coverage();
  for (const [cell, id] of injected)
    if (record.fault(id).status === 'installed') coverage.met(cell);
  return {
    seed: plan.seed,
    failure: record.conclude(outcome?.judgement ?? null).failure,
    simulatedMs: record.endedMs ?? 0,
    cells: healedCells ?? coverage.cells,
    ...(faults.length > 0 && { faults }),
  };
}

function requiredFaults(plan: Plan): FaultPlan[] {
  return planOn(plan, 'sim').faults.filter(({ optional }) => optional !== true);
}

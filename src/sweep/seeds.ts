/**
 * Plays the seeds of a sweep. A seed is either a run drawn as a whole, or a given scenario whose
 * time-outs, links and disks are drawn. A seed that fails is played again before it is reported.
 */
import type { Hasher } from '../base/hasher.js';
import type { ClusterEvent } from '../run/driver.js';
import { planOn, withoutDemands } from '../run/required-faults.js';
import { planScenario } from '../scenario/parse.js';
import { play, type PlayResult } from '../run/play.js';
import type { Scenario } from '../scenario/schema.js';
import type { Plan } from '../scenario/types.js';
import type { SeedFailure, SeedReport } from './summary.js';
import type { SeedFault } from './swept-faults.js';
import { Coverage } from '../drivers/sim/coverage.js';
import { simDriverWith } from '../drivers/sim/driver.js';
import type { HealedPlan } from '../drivers/sim/healed/plan.js';
import { playHealed } from '../drivers/sim/healed/run.js';
import { drawSwarm } from '../drivers/sim/swarm/swarm.js';
import type { SwarmFocus } from '../drivers/sim/swarm/focus.js';
import { firstDifference, Trace, type Witness } from './trace.js';

/** The work that a sweep plays under each of its seeds, as plain data. */
export type SweepSubject = {
  /** From this seed on, some seeds are played again with a known fault. Default: none. */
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
 * Plays a seed and, if it fails, plays it twice more. A different result is a fault of lockstep.
 */
export async function runSeed(
  subject: SweepSubject,
  seed: number,
  hasher: Hasher,
): Promise<SeedReport> {
  const report = await playSeed(subject, seed, hasher);
  if (report.failure === null) return report;
  const [again, once] = [new Trace(), new Trace()];
  const second = await playSeed(subject, seed, hasher, again);
  const third = await playSeed(subject, seed, hasher, once);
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

/** @param witness  sees every event and draw */
export async function playSeed(
  subject: SweepSubject,
  seed: number,
  hasher: Hasher,
  witness?: Witness,
): Promise<SeedReport> {
  if (subject.kind === 'scenario') {
    return playScenario({ ...subject.plan, seed }, hasher, witness);
  }
  const { beyondQuorum = false, focus } = subject;
  const drawn = drawSwarm(seed, { beyondQuorum, focus, onDraw: witness?.onDraw });
  const { report } = await playHealed(drawnPlan(drawn), {
    hasher,
    onEvent: witness?.onEvent,
    taps: witness,
  });
  return report;
}

/** The plan of a drawn run, which names no file. */
export function drawnPlan(drawn: Scenario): HealedPlan {
  const noFile = (path: string): never => {
    throw new Error(`a drawn run reads ${path}`);
  };
  return planScenario(drawn, 'drawn', noFile) as HealedPlan;
}

async function playScenario(
  plan: Plan,
  hasher: Hasher,
  witness: Witness | undefined,
): Promise<SeedReport> {
  const fallen: (readonly [cell: string, id: string])[] = [];
  const { result, ...report } = await playPlan(withoutDemands(plan), hasher, witness, (...met) => {
    fallen.push(met);
  });
  // A fault that struck nothing by the end of the run did not happen.
  const happened = new Set(
    planOn(plan, 'sim').faults.flatMap(({ id }, at) =>
      result.summary.faults[at]!.status === 'installed' ? id : [],
    ),
  );
  const coverage = new Coverage();
  for (const [cell, id] of fallen) if (happened.has(id)) coverage.met(cell);
  const faults = demandedIn(plan, result);
  const whole = { ...report, cells: report.cells ?? coverage.cells };
  return faults.length === 0 ? whole : { ...whole, faults };
}

export interface PlayedPlan extends Pick<SeedReport, 'seed' | 'failure' | 'simulatedMs'> {
  readonly result: PlayResult;
  /** Cells of a run that was healed. */
  readonly cells?: SeedReport['cells'];
}

/** Plays a scenario on the simulator and returns its outcome in the words of a sweep. */
export async function playPlan(
  plan: Plan,
  hasher: Hasher,
  witness?: Witness,
  onFault?: (cell: string, id: string) => void,
): Promise<PlayedPlan> {
  let violation: SeedFailure | null = null;
  let simulatedMs = 0;
  const onEvent = (event: ClusterEvent): void => {
    witness?.onEvent(event);
    simulatedMs = event.atMs;
    if (event.kind !== 'violation') return;
    violation ??= { verdict: 'violated', property: event.property, text: event.text };
  };
  let healed: SeedReport | null = null;
  const onHealed = (report: SeedReport): void => void (healed = report);
  const driver = simDriverWith({ hasher, taps: witness, onHealed, ...(onFault && { onFault }) });
  const result = await play(plan, { driver, hasher, replay: '', onEvent });
  witness?.onResult?.(result);
  if (healed !== null) return { ...(healed as SeedReport), result };
  const { verdict } = result.summary;
  const [difference] = result.differences;
  const reason = result.reasons.find((each) => each.verdict === verdict);
  let failure: SeedFailure | null = null;
  if (verdict !== 'held') {
    const property = difference === undefined ? verdict : `mirror: ${difference.kind}`;
    failure = violation ?? { verdict, property, text: reason?.text ?? verdict };
  }
  return { seed: plan.seed, failure, simulatedMs, result };
}

/** The outcome of each fault that a sweep of this plan demands. */
function demandedIn(plan: Plan, { summary }: PlayResult): SeedFault[] {
  return planOn(plan, 'sim').faults.flatMap(({ id, action, optional }, at) => {
    const { status, reason = status } = summary.faults[at]!;
    if (optional === true) return [];
    return [{ id, kind: action.kind, reason: status === 'installed' ? null : reason }];
  });
}

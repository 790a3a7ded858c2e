/**
 * Plays a run that is healed. In the first phase anything may break. Then the core is healed and
 * has to catch up with the origin within a stated virtual time. Invariants are checked throughout.
 * At the end every copy is compared with what the origin handed out, those outside the core as far
 * as they go. The record of the run turns these findings into the verdict.
 */
import type { Conditions } from '../../../scenario/sim-block.js';
import type { Hasher } from '../../../base/hasher.js';
import { createPrng } from '../../../base/prng.js';
import type { ClusterEvent, Healed, HealOptions } from '../../../run/driver.js';
import { copyReport } from '../../../run/check/copy.js';
import { checkCopies, type CheckedCopy, type Judgement } from '../../../run/check/judge.js';
import { CALM } from '../conditions.js';
import type { Exemption } from './liveness-exemption.js';
import { HealedFaults } from './faults.js';
import type { HealedPlan } from './plan.js';
import { HealedOutcome } from './outcome.js';
import type { SimNode } from '../node.js';
import { drawConditions } from '../swarm/swarm.js';
import type { WorldObservers } from '../observers.js';
import { failureOf } from '../exceptions.js';
import { SimWorld } from '../world.js';
import { NOTHING_COMPARED, type SeedFailure, type Cells } from '../../../run/seed-report.js';
import { StepBudget } from '../step-budget.js';

interface HealedOptions extends HealOptions {
  readonly observers?: WorldObservers | undefined;
  /** As in the plan of a world. */
  readonly planted?: boolean | undefined;
}

const STEP_MS = 10;
/**
 * For elections, and for the mirror's longest waits: an unanswered request and the backoff after
 * it, twice.
 */
const CATCH_UP_MS = 3_000;
const CATCH_UP_UPSTREAM_MS = 320_000;
/** For each term that a run allows. */
const TERM_MS = 1_000;

/** Milliseconds that a healed core may take until it holds everything. */
export function catchUpLimitMs({ timeScale, origin, heal }: HealedPlan): number {
  const left = origin.rate === null ? 0 : (origin.messages / origin.rate) * 1_000;
  const elections = (heal.termsAtMost ?? 0) * TERM_MS;
  return (
    elections + CATCH_UP_MS + CATCH_UP_UPSTREAM_MS * timeScale + heal.afterMs + heal.restMs + left
  );
}

export async function playHealed(
  plan: HealedPlan,
  options: HealedOptions,
): Promise<Healed & { readonly cells: Cells }> {
  const { hasher, onEvent, observers, planted } = options;
  const budget = new StepBudget(plan, plan.origin);
  let failure: SeedFailure | null = null;
  let excuse: Exemption | null = null;
  let judgement: Judgement | null = null;
  const told = (event: ClusterEvent): void => {
    onEvent(event);
    outcome.event(event);
    if (event.kind !== 'violation') return;
    failure ??= { verdict: 'violated', property: event.property, text: event.text };
  };
  const { fates } = plan.heal;
  const conditions = conditionsOf(plan, observers);
  const world = new SimWorld({
    plan: { ...plan, ...plan.heal, planted },
    conditions,
    hasher,
    onEvent: told,
    reported: (node, event) => {
      budget.count(event);
      faults.reported(node, event);
    },
    fates,
    observers,
  });
  const faults: HealedFaults = new HealedFaults(world, plan, told);
  const outcome = new HealedOutcome(plan, world, faults);
  const failed = (): SeedFailure | null => failure;
  const step = (): boolean => {
    budget.run(world, STEP_MS);
    const text = options.limits?.exceeded(world.nowMs) ?? null;
    failure ??= budget.exceeded;
    if (text !== null) failure ??= { verdict: 'inconclusive', property: 'inconclusive', text };
    return failure === null;
  };
  try {
    const stall = await runPhases({ plan, world, faults, outcome, step }, options);
    excuse = stall === null ? null : outcome.excuse();
    failure = failed() ?? (excuse === null ? stall : null);
    if (failure === null) {
      if (!plan.beyondQuorum && stall === null) failure = outcome.lagLeft();
      const owes = !plan.beyondQuorum && excuse === null;
      judgement = await checkCoreCopies(plan, world, { outcome, hasher, owes });
    }
  } catch (error) {
    failure = failed() ?? failureOf(error);
  }
  faults.settle();
  count(world, faults, excuse);
  const isEmpty = judgement?.replicas.every(({ messages }) => messages === 0) === true;
  if (isEmpty && plan.heal.mayBeExempt === true) faults.coverage.met(NOTHING_COMPARED);
  const cluster = {
    now: () => world.nowMs,
    leader: () => world.leader()?.slot ?? null,
    origin: world.origin.content,
  };
  return { cluster, ledger: world.origin.ledger, judgement, failure, cells: faults.coverage.cells };
}

/** Conditions that the scenario states, or those that its seed draws, or calm ones. */
function conditionsOf(
  { seed, conditions, heal }: HealedPlan,
  observers: WorldObservers | undefined,
): Conditions {
  if (conditions === undefined) return { ...CALM, ...heal.conditions };
  return drawConditions(createPrng(seed, observers?.onDraw).fork('conditions'));
}

/** Adds the cells that no fault reports: writes torn by a crash, and the excuse of a stall. */
function count({ nodes }: SimWorld, { coverage }: HealedFaults, excuse: Exemption | null): void {
  if (nodes.some(({ disk }) => disk.torn > 0)) coverage.met('torn write dropped');
  if (excuse !== null) coverage.met(`excused: ${excuse}`);
}

interface Phases {
  readonly plan: HealedPlan;
  readonly world: SimWorld;
  readonly faults: HealedFaults;
  readonly outcome: HealedOutcome;
  /** Lets a little time pass. Returns false if a violation or a limit ended the run. */
  readonly step: () => boolean;
}

/** Returns a stall, excused or not, if the core does not catch up in time. */
async function runPhases(
  { plan, world, faults, outcome, step }: Phases,
  { limits, onHealing }: HealOptions,
): Promise<SeedFailure | null> {
  world.origin.serve();
  faults.schedule();
  while (world.nowMs < plan.heal.afterMs) {
    if (!step()) return null;
    if (limits?.shouldYield === true) await limits.yield();
  }
  if (plan.beyondQuorum) {
    faults.end();
    return null;
  }
  faults.heal();
  onHealing?.(
    world.nowMs,
    world.nodes.flatMap(({ slot, isAlive, isSeated }) => (isAlive && isSeated ? slot : [])),
  );
  world.eventQueue.after(plan.heal.restMs * 1_000, () => {
    world.origin.publishAll();
  });
  const limitMs = catchUpLimitMs(plan);
  let untilMs = world.nowMs + limitMs;
  while (!outcome.isDone()) {
    // Poor links and disks promise no speed: there the limit counts from the last progress.
    if (plan.heal.healedTo !== undefined && outcome.hasMoved()) untilMs = world.nowMs + limitMs;
    if (world.nowMs >= untilMs || outcome.isBlocked()) return outcome.stalled(limitMs);
    const livelock = outcome.livelock();
    if (livelock !== null) return livelock;
    if (!step()) return null;
    if (limits?.shouldYield === true) await limits.yield();
  }
  return null;
}

/**
 * Judges the core up to the sequence that it owes, then all living members as far as they are.
 * Returns the first judgement that found a difference, or that of the core.
 */
async function checkCoreCopies(
  { heal: { core } }: HealedPlan,
  { nodes, origin }: SimWorld,
  of: { readonly outcome: HealedOutcome; readonly hasher: Hasher; readonly owes: boolean },
): Promise<Judgement> {
  const { hasher, outcome, owes } = of;
  const { ledger } = origin;
  const living = nodes.filter(({ isAlive }) => isAlive);
  const inCore = living.filter((node) => node.isSeated && core.includes(nodes.indexOf(node)));
  let owed: Judgement | null = null;
  if (owes) {
    const copies = inCore.map((node) => copyOf(node, outcome.owedSeq));
    owed = await checkCopies({ ledger, hasher, copies });
    if (owed.differences.length > 0 || inCore.length === living.length) return owed;
  }
  const all = await checkCopies({ ledger, hasher, copies: living.map((node) => copyOf(node, 0)) });
  return all.differences.length > 0 ? all : (owed ?? all);
}

function copyOf({ slot, replica }: SimNode, upTo: number): CheckedCopy {
  const { store } = replica!;
  return {
    slot,
    upTo,
    reader: {
      report: () => Promise.resolve(copyReport(store)),
      records: (range) => Promise.resolve(store.partDigests(range)),
    },
  };
}

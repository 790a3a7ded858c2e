/**
 * The faults a driver can run. If the file and the flags already show that a required fault cannot
 * happen there, it is refused before anything starts. Other faults are skipped with the same
 * reason.
 */
import { LockstepError } from '../base/errors.js';
import { stateText } from './faults/state-triggers.js';
import { byId, chainOf, type Written } from '../scenario/checks.js';
import { planOn } from './required-faults.js';
import type { Driver } from './driver.js';
import { factsOf } from '../scenario/faults/catalog.js';
import type { FaultPlan, OriginPlan, Plan, Trigger } from '../scenario/types.js';
import { planScenario, type PlanOptions, type ReadFile, type Where } from '../scenario/parse.js';

/** The drivers that are to run a plan. */
export interface DriverSelection {
  readonly drivers: readonly Driver[];
  /** All drivers: the error names those that can run the fault. */
  readonly known: readonly Driver[];
  /** How to choose a driver, such as `use --on`. */
  readonly choose: string;
}

const ALONE = 'a cluster of one has no raft, and no followers';
const SAME_CLOCK = 'a factor of 1 changes nothing';

/** Null: the driver can inject this fault. Otherwise the reason why not. */
export function whyNotInjected(fault: FaultPlan, plan: Plan, driver: Driver): string | null {
  const { action, target, trigger } = fault;
  const isAlone =
    (plan.slots ?? plan.replicas) === 1 && (target?.kind === 'follower' || needsRaft(trigger));
  const isSame = action.kind === 'clockRate' && action.factor === 1;
  const why = isSame ? SAME_CLOCK : isAlone ? ALONE : null;
  return driver.cannot(action, plan) ?? why;
}

/** Null: the driver sees when this fault is due. Otherwise the reason why not. */
export function whyNotSeen({ trigger }: FaultPlan, driver: Driver): string | null {
  return trigger.kind === 'state' ? (driver.cannotSee?.(trigger.state) ?? null) : null;
}

/** How many of the plan's faults for this driver cannot happen there. */
export function countImpossible(plan: Plan, driver: Driver): number {
  const reasons = reasonsOf(planOn(plan, driver.name), driver).values();
  return [...reasons].filter((reason) => reason !== null).length;
}

interface DriverPlanOptions extends Omit<PlanOptions, 'check'> {
  /** Faults that these drivers cannot inject are refused. Without it, the run reports them. */
  readonly players?: DriverSelection;
}

/**
 * Turns data of unknown shape into a plan. Errors: usage, in one line with the place, the value and
 * what was expected.
 *
 * @param where  the place of every part, or one name for all of them
 */
export function planForDrivers(
  raw: unknown,
  where: string | Where,
  readFile: ReadFile,
  { players, ...options }: DriverPlanOptions = {},
): Plan {
  const check: PlanOptions['check'] = (written, plan) => {
    if (players !== undefined) checkPossible(written, plan, players);
  };
  return planScenario(raw, where, readFile, { ...options, check });
}

/** Errors: usage, naming the first required fault that cannot happen, and what to change. */
function checkPossible(written: readonly Written[], plan: Plan, players: DriverSelection): void {
  for (const driver of players.drivers) {
    const onDriver = planOn(plan, driver.name);
    const reasons = reasonsOf(onDriver, driver);
    const here = written.filter(({ plan: fault }) => reasons.has(fault));
    const refuse = ({ where, plan: fault }: Written): void => {
      const reason = reasons.get(fault)!;
      const { kind } = fault.action;
      const advice = adviceOf(fault, { plan, driver, players });
      const text = `${kind} cannot happen on ${driver.name}: ${reason}; ${advice}`;
      throw new LockstepError('usage', `${where}: ${text}`, { where });
    };
    for (const each of here) {
      if (each.plan.optional !== true && reasons.get(each.plan) !== null) refuse(each);
    }
    for (const kind of onDriver.expect.covered) {
      const ofKind = here.filter(({ plan: fault }) => fault.action.kind === kind);
      if (ofKind.length === 0) throw absent(kind);
      if (ofKind.every(({ plan: fault }) => reasons.get(fault) !== null)) refuse(ofKind[0]!);
    }
  }
}

function absent(kind: string): LockstepError {
  const where = 'expect.covered';
  const text = `${kind} is required, but no fault is of that kind; add one, or leave the word out`;
  return new LockstepError('usage', `${where}: ${text}`, { where });
}

/** Why each fault of the plan cannot happen; null: it can, as far as is known. */
function reasonsOf(plan: Plan, driver: Driver): Map<FaultPlan, string | null> {
  const known = byId(plan.faults);
  const reasons = new Map<FaultPlan, string | null>();
  for (const fault of plan.faults) {
    for (const each of chainOf(fault, known, reasons)!.reverse()) {
      const { trigger } = each;
      const before =
        trigger.kind === 'after' && !trigger.settled
          ? reasons.get(known.get(trigger.fault)!)!
          : null;
      reasons.set(
        each,
        whyNotInjected(each, plan, driver) ??
          whyNotSeen(each, driver) ??
          whyNotReached(trigger, plan) ??
          (before === null ? null : `it follows a fault that cannot happen there: ${before}`),
      );
    }
  }
  return reasons;
}

interface Asked {
  readonly plan: Plan;
  readonly driver: Driver;
  readonly players: DriverSelection;
}

function adviceOf(fault: FaultPlan, { plan, driver, players: { known, choose } }: Asked): string {
  // Only threads can read a live stream.
  const others = plan.origin.kind === 'nats' ? [] : known;
  const names = others
    .filter((other) => reasonsOf(planOn(plan, other.name), other).get(fault) === null)
    .map(({ name }) => name);
  if (names.includes(driver.name)) return 'leave --cluster out';
  return names.length === 0
    ? 'change the fault, or leave it out'
    : `${choose} ${names.join(' or ')}`;
}

/** Whether a member can have this state only in a cluster with others. */
function needsRaft(trigger: Trigger): boolean {
  if (trigger.kind !== 'state') return false;
  const { state } = trigger;
  return state.kind === 'phase' || (state.kind === 'role' && state.role !== 'leader');
}

/** Why a state needs more than the origin has; null: it does not, or that is not known. */
function whyNotReached(trigger: Trigger, { origin, faults }: Plan): string | null {
  if (trigger.kind !== 'state') return null;
  const { state } = trigger;
  if (state.kind !== 'skipped' && state.kind !== 'applied') return null;
  const changes = faults.some(({ action }) => factsOf(action.kind).changesContent === true);
  const has = changes ? null : contentOf(origin);
  if (has === null || state.count <= has[state.kind]) return null;
  const most = has[state.kind].toLocaleString('en');
  const ends =
    state.kind === 'skipped'
      ? `the gaps of the origin have ${most} sequences`
      : `the origin has ${most} messages, including its sentinel`;
  return `it waits for ${stateText(state)}, and ${ends}`;
}

/** How much a mirror of this origin skips and applies at most; null: not known beforehand. */
function contentOf(
  origin: OriginPlan,
): { readonly skipped: number; readonly applied: number } | null {
  switch (origin.kind) {
    case 'nats':
    case 'module':
      return null;
    case 'synthetic': {
      const skipped = origin.gaps.reduce((sum, { count }) => sum + count, 0);
      return { skipped, applied: origin.messages + 1 };
    }
    default:
      return { skipped: origin.last - origin.messages, applied: origin.messages + 1 };
  }
}

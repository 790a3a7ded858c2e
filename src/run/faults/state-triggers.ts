/**
 * Faults armed for a state. The host of every member that may reach the state checks for it before
 * each step of a skip. So a fault fires exactly where the scenario says, and no message from the
 * main thread has to arrive in time.
 */
import type { Slot } from '../../base/member.js';
import type { Role } from '../../core/raft/types.js';
import type { ReplicaView } from '../../core/replica/types.js';
import type { FaultBudget } from './budget.js';
import { isMembershipAction } from '../../scenario/faults/catalog.js';
import { isKnownToLeader } from '../../scenario/faults/links.js';
import type { FaultPlan, StateTrigger } from '../../scenario/types.js';

export interface Arm {
  /** The fault's position in its plan; the budget counts claims by it. */
  readonly at: number;
  readonly fault: FaultPlan;
}

/** A fault whose state was reached. */
export interface Due extends Arm {
  /**
   * True if this member claimed the fault and must apply it now. Otherwise, or if the fault has no
   * target right then, the driver picks the target, since it knows all members.
   */
  readonly here: boolean;
}

/** The faults of a plan whose trigger is a state. */
export function armsOf(faults: readonly FaultPlan[]): Arm[] {
  return faults.map((fault, at) => ({ at, fault })).filter(({ fault }) => waitsForState(fault));
}

export function waitsForState({ trigger }: FaultPlan): boolean {
  return trigger.kind === 'state';
}

const STATES_OF_LEADER: readonly StateTrigger['kind'][] = ['skipped', 'appended', 'phase'];

export class StateTriggers {
  readonly #slot: Slot;
  readonly #budget: FaultBudget;
  #waiting: Arm[];
  /** How far this member came towards each fault's state. */
  readonly #seen = new Map<string, number>();

  constructor(arms: readonly Arm[], slot: Slot, budget: FaultBudget) {
    this.#slot = slot;
    this.#budget = budget;
    this.#waiting = arms.filter(({ fault }) => mayMeet(fault, slot));
  }

  /** Arms one more fault. If its state is already reached, it fires at the next check. */
  add(arm: Arm): void {
    if (mayMeet(arm.fault, this.#slot)) this.#waiting = [...this.#waiting, arm];
  }

  /** The next fault whose state is reached here and that no other member has claimed. */
  due(view: ReplicaView): Due | undefined {
    if (this.#waiting.length === 0) return undefined;
    for (const arm of this.#waiting) {
      const { trigger } = arm.fault;
      if (trigger.kind !== 'state' || !watches(arm.fault, this.#slot, view)) continue;
      const progress = progressOf(trigger.state, view);
      if (progress > (this.#seen.get(arm.fault.id) ?? -1)) this.#seen.set(arm.fault.id, progress);
      if (!reached(trigger.state, view)) continue;
      this.#waiting = this.#waiting.filter((other) => other !== arm);
      const here = isAppliedHere(arm.fault, this.#slot, view);
      const isFree = here ? this.#budget.claim(arm.at) : !this.#budget.claimed(arm.at);
      if (isFree) return { ...arm, here };
    }
    return undefined;
  }

  /** How far this member came towards each state that it waits for, by fault id. */
  lastSeen(): ReadonlyMap<string, number> {
    return this.#seen;
  }
}

/** How far the furthest member came towards each fault's state, by fault id. */
export function furthestSeen(
  members: readonly Iterable<readonly [fault: string, value: number]>[],
): Map<string, number> {
  const seen = new Map<string, number>();
  for (const pairs of members) {
    for (const [fault, value] of pairs) seen.set(fault, Math.max(value, seen.get(fault) ?? 0));
  }
  return seen;
}

/** A state as text: `skipped >= 10000`. */
export function stateText(state: StateTrigger): string {
  switch (state.kind) {
    case 'skipped':
    case 'applied':
      return `${state.kind} >= ${state.count}`;
    case 'term':
      return `term >= ${state.term}`;
    case 'role':
      return `role = ${state.role}`;
    case 'appended':
      return `appended on ${state.on} of ${state.of}`;
    case 'phase':
      return `phase = ${state.phase}`;
    case 'moment':
      return `moment = ${state.moment}`;
  }
}

/**
 * Whether the leader watches for this fault, whatever its target is. Only the leader counts skips
 * and knows who holds a batch. It also watches for its own phases and for faults without a target.
 */
function isLeaders({ target, trigger }: FaultPlan): boolean {
  const isOfLeader = trigger.kind === 'state' && STATES_OF_LEADER.includes(trigger.state.kind);
  return isOfLeader || target === null || target.kind === 'leader';
}

function mayMeet(fault: FaultPlan, slot: Slot): boolean {
  const { target, trigger } = fault;
  if (trigger.kind === 'state' && trigger.state.kind === 'moment') return false;
  return isLeaders(fault) || target?.kind !== 'slot' || target.slot === slot;
}

function watches(fault: FaultPlan, slot: Slot, view: ReplicaView): boolean {
  const { trigger } = fault;
  if (trigger.kind === 'state' && trigger.state.kind === 'phase') {
    return trigger.state.phase === 'noop' ? isInNoop(view) : view.log.isSendingChunks;
  }
  if (isLeaders(fault)) return view.serving;
  switch (fault.target!.kind) {
    case 'follower':
      return view.log.role === 'follower';
    case 'slot':
      return fault.target!.slot === slot;
    default:
      return true;
  }
}

function isAppliedHere({ action, target }: FaultPlan, slot: Slot, view: ReplicaView): boolean {
  switch (target?.kind) {
    case 'leader':
      return true;
    case 'slot':
      return target.slot === slot;
    case 'follower':
      return target.which === 'first' && view.log.role === 'follower';
    case 'any':
      return false;
    case undefined:
      if (isMembershipAction(action)) return false;
      return !('links' in action) || isKnownToLeader(action);
  }
}

function progressOf(state: StateTrigger, view: ReplicaView): number {
  switch (state.kind) {
    case 'skipped':
      return view.skipsAccepted;
    case 'applied':
      return view.stored;
    case 'term':
      return view.log.term;
    case 'role':
      return roleMet(state.role, view.log.role) ? 1 : 0;
    case 'appended':
      return view.log.appendedOn(state.on) ? 1 : 0;
    case 'phase':
      return 1;
    // No view shows a moment: the simulator reports it.
    case 'moment':
      return 0;
  }
}

function reached(state: StateTrigger, view: ReplicaView): boolean {
  const progress = progressOf(state, view);
  switch (state.kind) {
    case 'skipped':
    case 'applied':
      return progress >= state.count;
    case 'term':
      return progress >= state.term;
    case 'role':
    case 'appended':
    case 'phase':
    case 'moment':
      return progress === 1;
  }
}

/** The member was elected with messages to lose, and its mirror is not open yet. */
function isInNoop({ log, serving, stored }: ReplicaView): boolean {
  return log.role === 'leader' && !serving && stored > 0;
}

function roleMet(wanted: 'leader' | 'candidate' | 'follower', role: Role): boolean {
  return wanted === role || (wanted === 'candidate' && role === 'preCandidate');
}

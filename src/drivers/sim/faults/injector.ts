/**
 * Decides when and whom the faults of a scenario strike, within its budget. Timed faults strike
 * between turns. Faults armed for a state strike in the middle of the turn that reaches it.
 */
import { positionOf, type Slot } from '../../../base/member.js';
import type { ReplicaEvent, ReplicaView } from '../../../core/replica/types.js';
import {
  StateTriggers,
  armsOf,
  furthestSeen,
  waitsForState,
  type Arm,
} from '../../../run/faults/state-triggers.js';
import { FaultBudget, OVER_BUDGET, refusedStrike } from '../../../run/faults/budget.js';
import type { ClusterEvent, FaultMore } from '../../../run/driver.js';
import {
  breaksMember,
  endsMember,
  factsOf,
  isLinkAction,
  isMemberAction,
  isMembershipAction,
} from '../../../scenario/faults/catalog.js';
import { resolveStruck, resolveTarget } from '../../../run/faults/target.js';
import type { FaultPlan, Plan, Target } from '../../../scenario/types.js';
import { faultCells } from '../coverage.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import { Awaited } from './failpoint-triggers.js';
import {
  AT_NEXT_TURN,
  FaultExecutor,
  type MemberStrike,
  type Rules,
  type Strike,
} from './executor.js';

export interface SimInjectorOptions {
  readonly plan: Plan;
  readonly world: SimWorld;
  readonly onEvent: (event: ClusterEvent) => void;
  /** Receives the coverage cell and the id of each fault as it strikes. */
  readonly onFault: ((cell: string, id: string) => void) | undefined;
}

export class SimInjector {
  readonly #options: SimInjectorOptions;
  readonly #faults: FaultPlan[];
  readonly #budget: FaultBudget;
  readonly #arms: ReadonlyMap<Slot, StateTriggers>;
  readonly #striker: FaultExecutor;
  /** Slots whose member was ended by a fault and is not back yet. */
  readonly ended = new Set<Slot>();
  /** Faults that make disks refuse writes. The first refusal ends the member. */
  readonly #failing = new Map<SimNode, MemberStrike>();
  /** A member's position, once for each armed fault that ends it. The budget counts each. */
  #endings: number[] = [];
  readonly #awaited = new Awaited<FaultPlan>((fault, node, give) => {
    this.#fire(fault, node, give);
  });

  constructor(options: SimInjectorOptions) {
    this.#options = options;
    const { plan, world } = options;
    this.#faults = [...plan.faults];
    this.#budget = FaultBudget.ofPlan(plan);
    const arms = armsOf(plan.faults);
    for (const arm of arms) this.#await(arm);
    this.#arms = new Map(
      world.nodes.map(({ slot }) => [slot, new StateTriggers(arms, slot, this.#budget)]),
    );
    this.#striker = new FaultExecutor(world, plan.seed, options.onEvent, this.#rules());
  }

  /** Whether a fault that lasted touched anything; null: nobody counts that. */
  touched(fault: string): boolean | null {
    return this.#striker.touches.of(fault);
  }

  disarm(at: number): boolean {
    return this.#budget.claim(at);
  }

  lastSeen(): ReadonlyMap<string, number> {
    const living = [...this.#arms].filter(([slot]) => !this.ended.has(slot));
    return furthestSeen(living.map(([, arms]) => arms.lastSeen()));
  }

  /** Adds a fault at the next position. */
  add(fault: FaultPlan): void {
    const at = this.#faults.push(fault) - 1;
    if (!waitsForState(fault)) return;
    for (const arms of this.#arms.values()) arms.add({ at, fault });
    this.#await({ at, fault });
  }

  /** Returns false if there is nothing to strike at this moment. */
  inject(at: number): boolean {
    const fell = this.#strike(this.#faults[at]!, null, AT_NEXT_TURN);
    if (fell) this.#budget.claim(at);
    return fell;
  }

  /** Fires all faults that are due in this turn of the member. */
  fireDue(node: SimNode, view: ReplicaView): void {
    const arms = this.#arms.get(node.slot)!;
    for (let due = arms.due(view); due !== undefined; due = arms.due(view)) {
      if (due.here) {
        node.settle();
        this.#fire(due.fault, node, (struck, input) => struck.input(input));
      } else this.#due(due.fault);
    }
  }

  /** A member ends once a write has failed. */
  reported(node: SimNode, event: ReplicaEvent): void {
    this.#striker.reported(node, event);
    if (event.kind !== 'role' || event.cause !== 'writeFailed') return;
    const strike = this.#failing.get(node);
    if (strike !== undefined) this.#striker.later(0, () => this.#striker.end(strike));
  }

  /**
   * Registers a fault that waits for a moment. Only a simulation sees moments, so the fault strikes
   * at once.
   */
  #await({ at, fault }: Arm): void {
    const { trigger, target } = fault;
    if (trigger.kind !== 'state' || trigger.state.kind !== 'moment') return;
    this.#options.world.reached = this.#awaited.reached;
    const { fromMs = 0 } = trigger;
    const { origin } = this.#options.world;
    const isTime = (): boolean =>
      this.#nowMs - (origin.service.firstDeliveryMs ?? this.#nowMs) >= fromMs;
    const fits = (node: SimNode): boolean =>
      isMeant(target, node) && isTime() && this.#budget.claim(at);
    this.#awaited.add({ moment: trigger.state.moment, what: fault, fits });
  }

  /**
   * Strikes this member in its turn. If that is not possible, reports the fault as due, and the run
   * injects it.
   */
  #fire(fault: FaultPlan, node: SimNode, give: Give): void {
    if (!this.#strike(fault, node, give)) this.#due(fault);
  }

  #due({ id }: FaultPlan): void {
    this.#options.onEvent({ kind: 'due', id, atMs: this.#nowMs });
  }

  get #nowMs(): number {
    return this.#options.world.nowMs;
  }

  /** @param self  the member that reached the fault's state; null if the run injects the fault */
  #strike(fault: FaultPlan, self: SimNode | null, give: Give): boolean {
    const { world, onFault } = this.#options;
    const { action, id } = fault;
    const strike = this.#aim(fault, self);
    if (strike === null) return false;
    const struck = isMemberAction(action) ? strike.node : null;
    const reason = strike.refusal === undefined ? this.#book(strike) : strike.refusal;
    if (reason !== null) {
      this.#striker.tell({ fault, node: struck }, 'skipped', { reason, ...linksOf(strike) });
      return true;
    }
    return this.#striker.strike(strike, give, () => {
      if (factsOf(action.kind).strikes === 'origin') world.origin.wake();
      const cells = faultCells({ kind: action.kind, struck, leader: world.leader() });
      for (const cell of cells) onFault?.(cell, id);
    });
  }

  /** Null: there is nothing to strike at this moment. */
  #aim(fault: FaultPlan, self: SimNode | null): (Strike & { refusal?: string | null }) | null {
    const { action, target } = fault;
    // For faults that it triggers, an elected member is the leader even before its mirror is open.
    const leader = self?.replica?.log.role === 'leader' ? self : undefined;
    const members = this.#striker.members(fault, leader);
    if (isMembershipAction(action)) {
      const aimed = this.#striker.roster.aim(action, members);
      return aimed && { fault, node: this.#options.world.node(aimed.slot), refusal: aimed.refusal };
    }
    if (isLinkAction(action)) {
      const touched = this.#striker.links(action, (who) => resolveTarget(who, members));
      return touched && { fault, node: null, touched };
    }
    if (factsOf(action.kind).strikes === 'origin') return { fault, node: null };
    // If all are struck, the member in its turn comes last, because its end unwinds the turn.
    const node = isMemberAction(action)
      ? resolveStruck(action, self ? { kind: 'slot', slot: self.slot } : target, members)
      : (self ?? members.living.at(-1));
    return node ? { fault, node } : null;
  }

  /** Counts the fault in the budget, or returns why it must not strike. */
  #book({ fault: { action }, node, touched }: Strike): string | null {
    const { world, plan } = this.#options;
    if (touched) return plan.beyondQuorum || this.#budget.break(touched.apart) ? null : OVER_BUDGET;
    if (node === null) return null;
    const struck = isMemberAction(action) ? [node] : world.nodes.filter(({ isAlive }) => isAlive);
    const positions = struck.map((each) => world.nodes.indexOf(each));
    if (isMemberAction(action)) {
      const reason = refusedStrike(action, this.#budget, { slot: node.slot, at: positions[0]! });
      if (reason !== null) return reason;
    } else if (!this.#budget.break(positions)) return OVER_BUDGET;
    if (endsMember(action.kind)) this.#endings.push(...positions);
    return null;
  }

  /** A restarted member remembers its vote and all that it acknowledged, so it is healthy again. */
  #release({ fault: { action }, node, touched }: Strike): void {
    const { plan } = this.#options;
    if (touched && !plan.beyondQuorum) this.#budget.mend(touched.apart);
    if (node === null || !breaksMember(action)) return;
    if (endsMember(action.kind)) this.#forgetEndings(node);
    else this.#budget.mend([positionOf(node.slot)]);
  }

  #forgetEndings(node: SimNode): void {
    const position = positionOf(node.slot);
    this.#budget.mend(this.#endings.filter((at) => at === position));
    this.#endings = this.#endings.filter((at) => at !== position);
    this.ended.delete(node.slot);
  }

  #rules(): Rules {
    return {
      budget: this.#budget,
      sparesRemoved: false,
      retired: (node) => this.#forgetEndings(node),
      mayEnd: ({ node }) => {
        if (this.ended.has(node.slot)) return false;
        this.ended.add(node.slot);
        this.#failing.delete(node);
        this.#options.world.ended(node);
        return true;
      },
      // If several faults strike one disk, the first one ends its member.
      failDisk: (strike, failure) => {
        if (this.#failing.has(strike.node)) return;
        this.#failing.set(strike.node, strike);
        strike.node.disk.failure = failure;
      },
      slowDisk: ({ disk }, byUs) => {
        disk.slowUs += byUs;
        return () => (disk.slowUs -= byUs);
      },
      heals: (strike) => {
        this.#release(strike);
        return linksOf(strike);
      },
    };
  }
}

function linksOf({ touched }: Strike): FaultMore {
  return touched ? { links: touched.parted } : {};
}

/** Whether the fault is meant for the member that reached the moment. */
function isMeant(target: Target | null, { slot, replica }: SimNode): boolean {
  switch (target?.kind) {
    case 'slot':
      return target.slot === slot;
    case 'leader':
    case 'follower':
      return replica?.log.role === target.kind;
    default:
      return true;
  }
}

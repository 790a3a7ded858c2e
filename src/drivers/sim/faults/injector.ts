/**
 * Fires the faults of a scenario. Timed faults are injected between turns. Faults armed for a state
 * fire in the middle of the turn that reaches it.
 */
import type { Slot } from '../../../base/member.js';
import type { ReplicaEvent, ReplicaView } from '../../../core/replica/types.js';
import {
  StateTriggers,
  armsOf,
  furthestSeen,
  waitsForState,
  type Arm,
} from '../../../run/faults/state-triggers.js';
import type { ClusterEvent } from '../../../run/driver.js';
import type { FaultPlan, Plan } from '../../../scenario/types.js';
import { faultCells } from '../coverage.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import { FailpointTriggers } from './failpoint-triggers.js';
import { FaultExecutor } from './executor.js';

export interface SimInjectorOptions {
  readonly plan: Plan;
  readonly world: SimWorld;
  readonly onEvent: (event: ClusterEvent) => void;
  /** Receives the coverage cell and the id of each fault as it fires. */
  readonly onFault: ((cell: string, id: string) => void) | undefined;
}

export class SimInjector {
  readonly #options: SimInjectorOptions;
  readonly #faults: FaultPlan[];
  readonly #arms: ReadonlyMap<Slot, StateTriggers>;
  readonly #executor: FaultExecutor;
  readonly #failpoints = new FailpointTriggers<FaultPlan>((fault, node, give) => {
    this.#fire(fault, node, give);
  });

  constructor(options: SimInjectorOptions) {
    this.#options = options;
    const { plan, world, onEvent, onFault } = options;
    this.#faults = [...plan.faults];
    this.#executor = new FaultExecutor({
      world,
      plan,
      hasSafetyPhase: false,
      onEvent,
      onInject: ({ id, action: { kind } }, struck) => {
        for (const cell of faultCells({ kind, struck, leader: world.leader() }))
          onFault?.(cell, id);
      },
    });
    const arms = armsOf(plan.faults);
    for (const arm of arms) this.#await(arm);
    this.#arms = new Map(
      world.nodes.map(({ slot }) => [slot, new StateTriggers(arms, slot, this.#executor.budget)]),
    );
  }

  /** Replicas that a fault crashed and that are not back yet. */
  get ended(): ReadonlySet<Slot> {
    return this.#executor.crashed;
  }

  /** Whether a fault that lasted touched anything; null: nobody counts that. */
  touched(fault: string): boolean | null {
    return this.#executor.lifecycle.hasHit(fault);
  }

  disarm(at: number): boolean {
    return this.#executor.budget.claim(at);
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

  /** Returns false if there is nothing to act on at this moment. */
  inject(at: number): boolean {
    const isDecided = this.#executor.inject(this.#faults[at]!);
    if (isDecided) this.#executor.budget.claim(at);
    return isDecided;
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

  reported(node: SimNode, event: ReplicaEvent): void {
    this.#executor.reported(node, event);
  }

  /**
   * Registers a fault that waits for a moment. Only a simulation sees moments, so the fault fires
   * at once.
   */
  #await({ at, fault }: Arm): void {
    const { trigger } = fault;
    if (trigger.kind !== 'state' || trigger.state.kind !== 'moment') return;
    this.#options.world.reached = this.#failpoints.reached;
    const { fromMs = 0 } = trigger;
    const { origin } = this.#options.world;
    const isTime = (): boolean =>
      this.#nowMs - (origin.service.firstDeliveryMs ?? this.#nowMs) >= fromMs;
    const fits = (node: SimNode): boolean =>
      this.#executor.model.waitsFor(fault, node) && isTime() && this.#executor.budget.claim(at);
    this.#failpoints.add({ moment: trigger.state.moment, what: fault, fits });
  }

  /**
   * Injects a fault in a replica's turn. If that is not possible, reports the fault as due, and the run
   * injects it.
   */
  #fire(fault: FaultPlan, node: SimNode, give: Give): void {
    if (!this.#executor.inject(fault, node, give)) this.#due(fault);
  }

  #due({ id }: FaultPlan): void {
    this.#options.onEvent({ kind: 'due', id, atMs: this.#nowMs });
  }

  get #nowMs(): number {
    return this.#options.world.nowMs;
  }
}

/**
 * The faults of a safety phase. Each is injected at its time or, from then on, at the failpoint that
 * it waits for. They may take down any number of replicas, and they all end with the phase.
 */
import type { ReplicaEvent } from '../../../core/replica/types.js';
import { cannotAlone, type ClusterEvent } from '../../../run/driver.js';
import type { Moment } from '../../../scenario/faults/failpoints.js';
import type { Roster } from '../../../run/faults/roster.js';
import { NO_TARGET } from '../../../run/faults/target.js';
import type { FaultPlan, Trigger } from '../../../scenario/types.js';
import { HEALED } from '../conditions.js';
import { Coverage, faultCells } from '../coverage.js';
import { FailpointTriggers } from '../faults/failpoint-triggers.js';
import { FaultExecutor } from '../faults/executor.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import type { HealedPlan } from './plan.js';

/** How often the first delivery, or a fault's missing target, is looked for. */
const POLL_MS = 5;
const NOTHING = 'it had nothing to act on';

export class HealedFaults {
  readonly #world: SimWorld;
  readonly #plan: HealedPlan;
  readonly #executor: FaultExecutor;
  /** Where faults fired, and at which moments. */
  readonly coverage = new Coverage();
  /** The cells that each installed fault meets if it hits something. */
  readonly #cells = new Map<string, readonly string[]>();
  /** Faults that are due and wait for their target. */
  readonly #untargeted = new Set<FaultPlan>();
  readonly #failpoints = new FailpointTriggers<FaultPlan>((fault, node, give) => {
    this.#inject(fault, node, give);
  });

  constructor(world: SimWorld, plan: HealedPlan, onEvent: (event: ClusterEvent) => void) {
    this.#world = world;
    this.#plan = plan;
    this.#executor = new FaultExecutor({
      world,
      plan,
      hasSafetyPhase: true,
      onEvent: (event) => {
        onEvent(event);
        if (event.kind === 'fault' && event.state === 'skipped') this.#follow(event.id, true);
      },
      onInject: (fault, victim) => this.#injected(fault, victim),
    });
  }

  /** Replicas that lost their disk. They forgot their vote and do not come back. */
  get wiped(): ReadonlySet<SimNode> {
    return this.#executor.wiped;
  }

  get roster(): Roster {
    return this.#executor.roster;
  }

  reported(node: SimNode, event: ReplicaEvent): void {
    this.#executor.reported(node, event);
  }

  /** The run is over. Counts the faults that hit something. */
  settle(): void {
    for (const [id, cells] of this.#cells) {
      if (this.#executor.lifecycle.hasHit(id) !== false)
        for (const cell of cells) this.coverage.met(cell);
    }
  }

  schedule(): void {
    const { faults } = this.#plan;
    const { model, lifecycle } = this.#executor;
    const at = (ms: number, happen: () => void): void => {
      const sinceMs = model.zeroMs(this.#world);
      if (sinceMs === null) lifecycle.later(POLL_MS, () => at(ms, happen));
      else lifecycle.later(Math.max(0, sinceMs + ms - this.#world.nowMs), happen);
    };
    if (faults.some(({ trigger }) => trigger.kind === 'state')) {
      this.#world.reached = this.#failpoints.reached;
    }
    for (const fault of faults) {
      const { trigger } = fault;
      if (trigger.kind === 'time') at(trigger.atMs, () => this.#inject(fault));
      if (trigger.kind !== 'state') continue;
      const { fromMs = 0 } = trigger;
      if (fromMs === 0) lifecycle.later(0, () => this.#await(fault));
      else at(fromMs, () => this.#await(fault));
    }
  }

  /** Reports the faults whose failpoint or target never came. None is injected after this. */
  end(): void {
    this.#executor.lifecycle.stop();
    for (const fault of this.#untargeted) this.#skip(fault, NOTHING);
    this.#untargeted.clear();
    this.#world.reached = null;
    for (const { what, moment } of this.#failpoints.end()) {
      this.#skip(what, `${moment} did not come`);
    }
  }

  /**
   * Mends the whole world and restarts its members. Wiped members stay down, and members outside
   * the core stay cut off.
   */
  heal(): void {
    this.end();
    const world = this.#world;
    const conditions = { ...HEALED, ...this.#plan.heal.healedTo };
    world.mend(conditions);
    world.origin.service.faults.refuseNoMore();
    world.nodes.forEach((node, at) => {
      if (node.disk.failure !== null && node.isAlive) node.crash();
      node.disk.mend(conditions);
      node.disk.tearNext(null);
      node.slowUs = 0;
      node.hurry(-node.hurriedBy);
      node.thaw();
      if (!this.wiped.has(node)) world.restart(node);
      node.order({ type: 'failNoMore' });
      node.order({ type: 'configure', mirror: true });
      if (!this.#plan.heal.core.includes(at)) this.#leaveOut(node, at);
    });
    const { lifecycle } = this.#executor;
    for (const { fault, target } of lifecycle.active) lifecycle.report(fault, target, 'healed');
  }

  /**
   * Cuts off a member outside the core. At an even position it can still send: its messages must
   * not keep the core from making progress.
   */
  #leaveOut(node: SimNode, position: number): void {
    const mayBeHeard = position % 2 === 0;
    for (const other of this.#world.nodes) {
      this.#world.cut(other, node, true);
      if (!mayBeHeard) this.#world.cut(node, other, true);
    }
    this.#world.cutOrigin(node, true);
  }

  #await(fault: FaultPlan): void {
    const moment = momentOf(fault.trigger);
    const fits = (node: SimNode): boolean => this.#executor.model.waitsFor(fault, node);
    if (moment) this.#failpoints.add({ moment, what: fault, fits });
  }

  #inject(fault: FaultPlan, self?: SimNode, give?: Give): void {
    const { model, lifecycle } = this.#executor;
    const cannot = cannotAlone(fault.action, this.#plan);
    if (cannot !== null) return this.#skip(fault, cannot);
    this.#untargeted.delete(fault);
    if (this.#executor.inject(fault, self, give)) return;
    if (!model.waitsForTarget) return this.#skip(fault, NOTHING);
    this.#untargeted.add(fault);
    lifecycle.later(POLL_MS, () => this.#inject(fault));
  }

  #injected({ id, action: { kind }, trigger }: FaultPlan, struck: SimNode | null): void {
    const leader = this.#world.leader();
    this.#cells.set(id, faultCells({ kind, struck, leader, moment: momentOf(trigger) }));
    this.#follow(id, false);
    this.#follow(id, true);
  }

  #skip(fault: FaultPlan, reason: string): void {
    this.#executor.lifecycle.report(fault, NO_TARGET, 'skipped', { reason });
  }

  /** Schedules the faults that follow this one. */
  #follow(id: string, settled: boolean): void {
    for (const fault of this.#plan.faults) {
      const { trigger } = fault;
      if (trigger.kind !== 'after' || trigger.fault !== id || trigger.settled !== settled) continue;
      this.#executor.lifecycle.later(trigger.delayMs, () => this.#inject(fault));
    }
  }
}

function momentOf(trigger: Trigger): Moment | undefined {
  return trigger.kind === 'state' && trigger.state.kind === 'moment'
    ? trigger.state.moment
    : undefined;
}

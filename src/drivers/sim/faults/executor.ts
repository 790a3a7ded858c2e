/**
 * Injects faults into a simulated world, and crashes and restarts its replicas. When a fault is due
 * is decided by injector.ts, or by healed/faults.ts in a run with a safety phase.
 */
import { positionOf, type Slot } from '../../../base/member.js';
import { createPrng, type Prng } from '../../../base/prng.js';
import type { ReplicaEvent } from '../../../core/replica/types.js';
import type { ClusterEvent } from '../../../run/driver.js';
import { FaultBudget, OVER_BUDGET } from '../../../run/faults/budget.js';
import { FaultLifecycle, type Injection } from '../../../run/faults/lifecycle.js';
import type { Roster } from '../../../run/faults/roster.js';
import { replicaTarget, type ClusterView } from '../../../run/faults/target.js';
import { factsOf, restartMsOf } from '../../../scenario/faults/catalog.js';
import type { FaultKind, FaultPlan, Plan } from '../../../scenario/types.js';
import type { DiskFailure } from '../disk.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import { effectOf, usOf, type EffectContext } from './effects.js';
import { FAULT_MODELS, type FaultModel } from './fault-models.js';
import { SimMemberHost } from './membership.js';
import { LinkFaults } from './link-faults.js';

export interface ExecutorOptions {
  readonly world: SimWorld;
  readonly plan: Plan;
  /** All replicas come back at the end of such a phase, so the budget counts only lost disks. */
  readonly hasSafetyPhase: boolean;
  readonly onEvent: (event: ClusterEvent) => void;
  /** Called once a fault is sure to be injected, before it changes its replica, if it has one. */
  readonly onInject: (fault: FaultPlan, victim: SimNode | null) => void;
}

/** Gives a replica its input at its next turn. */
const AT_NEXT_TURN: Give = (node, input) => node.order(input);

export class FaultExecutor {
  readonly lifecycle: FaultLifecycle;
  readonly budget: FaultBudget;
  readonly model: FaultModel;
  /** Replicas that a fault crashed and that are not back yet. */
  readonly crashed = new Set<Slot>();
  /** Replicas that lost their disk in a safety phase. They forgot their vote and stay down. */
  readonly wiped = new Set<SimNode>();
  readonly #options: ExecutorOptions;
  readonly #world: SimWorld;
  readonly #draws: Prng;
  readonly #linkFaults: LinkFaults;
  readonly #memberHost: SimMemberHost;
  readonly #dosed = new Map<FaultKind, number>();
  /** Events that faults wait for in order to count. */
  readonly #expected = new Set<(node: SimNode, event: ReplicaEvent) => boolean>();
  /** The fault that crashes a replica at its first failed write. */
  readonly #failing = new Map<SimNode, FaultPlan>();

  constructor(options: ExecutorOptions) {
    const { world, plan, hasSafetyPhase, onEvent } = options;
    this.#options = options;
    this.#world = world;
    this.#draws = createPrng(plan.seed).fork('targets');
    this.#linkFaults = new LinkFaults(world);
    this.model = FAULT_MODELS[hasSafetyPhase ? plan.heal!.faultModel : 'standard'];
    this.budget = FaultBudget.ofPlan(plan);
    this.lifecycle = new FaultLifecycle({
      clock: {
        now: () => world.nowMs,
        later: (afterMs, happen) => world.eventQueue.after(usOf(afterMs), happen),
      },
      budget: hasSafetyPhase ? null : this.budget,
      onEvent,
    });
    this.#memberHost = new SimMemberHost(world, onEvent, {
      budget: this.budget,
      sparesRemoved: this.model.sparesRemoved,
      retired: (node) => this.#retired(node),
    });
  }

  get roster(): Roster {
    return this.#memberHost.roster;
  }

  /**
   * Returns false if the fault has nothing to act on at this moment.
   *
   * @param self  the replica that has just reached the fault's state, in the middle of its turn
   */
  inject(fault: FaultPlan, self: SimNode | null = null, give = AT_NEXT_TURN): boolean {
    const { action } = fault;
    const resolved = this.model.resolve(fault, self, this.#view(fault), this.#world);
    if (resolved === null) return false;
    const { target, node, victim } = resolved;
    const refusal = this.#losesTooManyDisks(action.kind) ? OVER_BUDGET : target.refusal;
    return this.lifecycle.inject(fault, { ...target, refusal }, (injection) => {
      const context = this.#context(injection, node!, give);
      const effect = effectOf(action);
      // Only the origin knows whether it has anything to act on. Any other effect may not return.
      const isOfOrigin = factsOf(action.kind).strikes === 'origin';
      if (isOfOrigin && effect(action, context) === false) return false;
      if (isOfOrigin && this.model.wakesOrigin) this.#world.origin.wake();
      if ('dose' in action && 'times' in action.dose) {
        this.#dosed.set(action.kind, context.dosed + action.dose.times);
      }
      this.#options.onInject(fault, victim);
      injection.confirm();
      if (!isOfOrigin) effect(action, context);
      return true;
    });
  }

  reported(node: SimNode, event: ReplicaEvent): void {
    this.#memberHost.reported(event);
    for (const isMeant of this.#expected) if (isMeant(node, event)) this.#expected.delete(isMeant);
    if (event.kind !== 'role' || event.cause !== 'writeFailed') return;
    const fault = this.#failing.get(node);
    if (fault !== undefined) this.lifecycle.later(0, () => this.#crash(fault, node));
  }

  #view({ id }: FaultPlan): ClusterView<SimNode> {
    const { nodes } = this.#world;
    const seated = nodes.filter(({ isSeated }) => isSeated);
    return {
      slots: nodes.map(({ slot }) => slot),
      seated: seated.map(({ slot }) => slot),
      roster: this.roster,
      living: seated.filter(({ isAlive }) => isAlive),
      leader: this.#world.leader(),
      isFrozen: (node) => node.isFrozen,
      lastOf: (node) => node.replica!.store.lastSeq,
      draw: (bound) => this.#draws.below(id, bound),
    };
  }

  #losesTooManyDisks(kind: FaultKind): boolean {
    if (!this.#options.hasSafetyPhase || factsOf(kind).losesDisk !== true) return false;
    return Math.max(this.wiped.size, this.budget.broken) >= this.budget.tolerated;
  }

  /** Crashes a replica and schedules its restart. In the replica's own turn this throws. */
  #crash(fault: FaultPlan, node: SimNode): void {
    const { slot } = node;
    const { losesDisk = false } = factsOf(fault.action.kind);
    if (!node.isSeated || this.crashed.has(slot)) return;
    this.crashed.add(slot);
    this.#failing.delete(node);
    if (losesDisk || this.model.announcesCrashes) this.#world.ended(node);
    if (losesDisk) this.#wipe(fault, node);
    else {
      this.lifecycle.restartLater(fault, slot, (done) => {
        // A replica that was removed in the meantime does not come back.
        if (!node.isSeated) return;
        this.crashed.delete(slot);
        this.#world.restart(node);
        done();
      });
    }
    this.#exit(fault, node);
  }

  /** The end of a safety phase does not cancel the replacement of a wiped replica. */
  #wipe(fault: FaultPlan, node: SimNode): void {
    if (this.#options.hasSafetyPhase) {
      this.wiped.add(node);
      this.budget.hold(positionOf(node.slot));
    }
    const restartMs = restartMsOf(fault.action);
    if (restartMs === null) return;
    const done = (): void => this.lifecycle.report(fault, replicaTarget(node.slot), 'healed');
    this.#world.eventQueue.after(usOf(restartMs), () => {
      if (node.isSeated) this.roster.rejoin(node.slot, { by: fault.id, done });
    });
  }

  #exit({ id: by, action }: FaultPlan, node: SimNode): void {
    const [reason, atMs] = [factsOf(action.kind).ends!, this.#world.nowMs];
    this.#options.onEvent({ kind: 'exit', slot: node.slot, atMs, fault: true, by, reason });
    node.crash();
  }

  #retired(node: SimNode): void {
    this.lifecycle.takeCrashes(node.slot)();
    this.crashed.delete(node.slot);
    if (this.wiped.delete(node)) this.budget.mend([positionOf(node.slot)]);
  }

  /** If several faults fail one disk, the first one crashes its replica. */
  #failDisk({ fault, heal }: Injection, node: SimNode, failure: DiskFailure): void {
    if (this.#failing.has(node)) return;
    node.disk.failure = failure;
    const [restartMs, life] = [restartMsOf(fault.action), node.life];
    if (this.model.crashesAtFailedWrite) this.#failing.set(node, fault);
    else if (restartMs !== null) {
      this.lifecycle.later(restartMs, () => {
        if (node.life !== life || !node.isAlive || !node.isSeated) return;
        this.#exit(fault, node);
        this.#world.restart(node);
        heal();
      });
    }
  }

  #context(injection: Injection, node: SimNode, give: Give): EffectContext {
    const { fault, target, onUndo, countsIf, heal } = injection;
    return {
      world: this.#world,
      node,
      links: target.links?.links ?? [],
      linkFaults: this.#linkFaults,
      dosed: this.#dosed.get(fault.action.kind) ?? 0,
      give,
      undo: onUndo,
      crash: (victim) => this.#crash(fault, victim),
      changeMembers: (kind) => this.roster.begin(kind, node.slot, { by: fault.id, done: heal }),
      failDisk: (failure) => this.#failDisk(injection, node, failure),
      slowDisk: (byUs) => this.model.slowDisk(node, byUs),
      counts: countsIf,
      countsAt: (isMeant) => {
        const expected = (by: SimNode, event: ReplicaEvent): boolean =>
          by === node && isMeant(event);
        this.#expected.add(expected);
        countsIf(() => !this.#expected.has(expected));
      },
    };
  }
}

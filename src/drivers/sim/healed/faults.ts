/**
 * Decides when and whom the faults of a healed run strike: each at its time or, from then on, at
 * the moment that it waits for. No budget limits them. All faults end when the core is healed.
 */
import { positionOf } from '../../../base/member.js';
import type { ReplicaEvent } from '../../../core/replica/types.js';
import { FaultBudget } from '../../../run/faults/budget.js';
import { cannotAlone, type ClusterEvent } from '../../../run/driver.js';
import {
  factsOf,
  isLinkAction,
  isMemberAction,
  isMembershipAction,
  restartMsOf,
} from '../../../scenario/faults/catalog.js';
import type { TouchedLinks } from '../../../scenario/faults/links.js';
import type { Moment } from '../../../scenario/faults/failpoints.js';
import type { Roster } from '../../../run/faults/roster.js';
import { resolveTarget } from '../../../run/faults/target.js';
import type {
  FaultAction,
  FaultKind,
  FaultPlan,
  Target,
  Trigger,
} from '../../../scenario/types.js';
import { HEALED } from '../conditions.js';
import { Coverage, faultCells } from '../coverage.js';
import { Awaited } from '../faults/failpoint-triggers.js';
import { AT_NEXT_TURN, FaultExecutor, type Rules } from '../faults/executor.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import type { HealedPlan } from './plan.js';

const NOTHING = 'nothing to strike at this moment';

export class HealedFaults {
  readonly #world: SimWorld;
  readonly #plan: HealedPlan;
  readonly #striker: FaultExecutor;
  /** Counts only the members that lost their disk: all others come back when the run is healed. */
  readonly #lost: FaultBudget;
  /** Faults that struck, by kind. A fault that found no target is not counted. */
  readonly installed = new Map<FaultKind, number>();
  /** Where faults struck, and at which moments. */
  readonly coverage = new Coverage();
  /** The cells that each installed fault meets if it strikes something. */
  readonly #cells = new Map<string, readonly string[]>();
  /** Members that lost their disk. They forgot their vote and do not come back. */
  readonly wiped = new Set<SimNode>();
  readonly #awaited = new Awaited<FaultPlan>((fault, node, give) => {
    this.#strike(fault, node, give);
  });

  constructor(world: SimWorld, plan: HealedPlan, onEvent: (event: ClusterEvent) => void) {
    this.#world = world;
    this.#plan = plan;
    this.#lost = FaultBudget.ofPlan(plan);
    this.#striker = new FaultExecutor(world, plan.seed, onEvent, this.#rules());
  }

  get roster(): Roster {
    return this.#striker.roster;
  }

  reported(node: SimNode, event: ReplicaEvent): void {
    this.#striker.reported(node, event);
  }

  /** The run is over. Counts the faults that struck something. */
  settle(): void {
    for (const [id, cells] of this.#cells) {
      if (this.#striker.touches.of(id) !== false) for (const cell of cells) this.coverage.met(cell);
    }
  }

  schedule(): void {
    const { faults } = this.#plan;
    if (faults.some(({ trigger }) => trigger.kind === 'state')) {
      this.#world.reached = this.#awaited.reached;
    }
    for (const fault of faults) {
      const { trigger } = fault;
      if (trigger.kind === 'time') this.#striker.later(trigger.atMs, () => this.#atOnce(fault));
      if (trigger.kind !== 'state') continue;
      this.#striker.later(trigger.fromMs ?? 0, () => this.#await(fault));
    }
  }

  /** Reports the faults whose moment never came. No fault strikes after this. */
  end(): void {
    this.#striker.stop();
    this.#world.reached = null;
    for (const { what, moment } of this.#awaited.end()) {
      this.#skipped(what, `${moment} did not come`);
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
      if (!this.#plan.heal.core.includes(at)) this.#leaveOut(node, at);
    });
    for (const lasting of this.#striker.stop()) this.#striker.tell(lasting, 'healed');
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
    if (moment) this.#awaited.add({ moment, what: fault, fits: (node) => fits(fault, node) });
  }

  #atOnce(fault: FaultPlan): void {
    const target = targetOf(fault);
    const node = this.#resolve(target, fault);
    if (target !== null && node === null) this.#skipped(fault, 'its target does not exist');
    else this.#strike(fault, node, AT_NEXT_TURN);
  }

  /** A slot is found even while its member is down: its links can still be cut. */
  #resolve(target: Target | null, fault: FaultPlan): SimNode | null {
    if (target?.kind === 'slot') return this.#world.node(target.slot);
    return resolveTarget(target, this.#striker.members(fault));
  }

  /** @param self  the target or, of a fault without one, the member that reached its moment */
  #strike(fault: FaultPlan, self: SimNode | null, give: Give): void {
    const { id, action, trigger } = fault;
    const { kind } = action;
    const struck = targetOf(fault) && self;
    const resolve = (who: Target): SimNode | null =>
      struck !== null && who.kind !== 'slot' ? struck : this.#resolve(who, fault);
    const touched = isLinkAction(action) ? this.#striker.links(action, resolve) : null;
    const cannot = cannotAlone(action, this.#plan);
    if (cannot !== null || !this.#canStrike(action, struck, touched)) {
      return this.#skipped(fault, cannot ?? NOTHING);
    }
    const leader = this.#world.leader();
    let node = factsOf(kind).strikes === 'all' ? (self ?? leader ?? this.#world.nodes[0]!) : self;
    if (isMembershipAction(action)) {
      const aimed = this.roster.aim(action, this.#striker.members(fault));
      if (aimed?.refusal !== null) return this.#skipped(fault, aimed?.refusal ?? NOTHING);
      node = this.#world.node(aimed.slot);
    }
    const hasStruck = this.#striker.strike({ fault, node, touched }, give, () => {
      this.installed.set(kind, (this.installed.get(kind) ?? 0) + 1);
      this.#cells.set(id, faultCells({ kind, struck, leader, moment: momentOf(trigger) }));
      this.#follow(id, false);
      this.#follow(id, true);
    });
    if (!hasStruck) this.#skipped(fault, NOTHING);
  }

  #canStrike(action: FaultAction, node: SimNode | null, touched: TouchedLinks | null): boolean {
    if (isLinkAction(action)) return touched !== null && touched.links.length > 0;
    if (!isMemberAction(action)) return true;
    if (!node!.isSeated) return false;
    const lost = Math.max(this.wiped.size, this.#lost.broken);
    if (factsOf(action.kind).losesDisk && lost >= this.#lost.tolerated) return false;
    if (factsOf(action.kind).deposes === 'returns') return node!.replica?.log.role === 'leader';
    return node!.isAlive || factsOf(action.kind).whileDown === true;
  }

  #rules(): Rules {
    return {
      budget: this.#lost,
      sparesRemoved: true,
      retired: (node) => this.wiped.delete(node) && this.#lost.mend([positionOf(node.slot)]),
      // The conductor learns only of a member that is gone permanently.
      mayEnd: ({ fault, node }) => {
        if (!factsOf(fault.action.kind).losesDisk) return true;
        this.wiped.add(node);
        this.#lost.hold(positionOf(node.slot));
        this.#world.ended(node);
        return true;
      },
      // The member notices at its next write and idles. Its restart is timed from the strike.
      failDisk: (strike, failure) => {
        const { fault, node } = strike;
        const [restartMs, life] = [restartMsOf(fault.action), node.life];
        node.disk.failure = failure;
        if (restartMs === null) return;
        this.#striker.later(restartMs, () => {
          if (node.life !== life || !node.isAlive || !node.isSeated) return;
          this.#striker.crash(strike);
          this.#world.restart(node);
          this.#striker.tell(strike, 'healed');
        });
      },
      // A write takes `by` to twice that, whatever the disk's own speed.
      slowDisk: ({ disk }, byUs) => disk.slowDown({ writeMinUs: byUs, writeMaxUs: 2 * byUs }),
    };
  }

  #skipped(fault: FaultPlan, reason: string): void {
    this.#striker.tell({ fault, node: null }, 'skipped', { reason });
    this.#follow(fault.id, true);
  }

  /** Schedules the faults that follow this one. */
  #follow(id: string, settled: boolean): void {
    for (const fault of this.#plan.faults) {
      const { trigger } = fault;
      if (trigger.kind !== 'after' || trigger.fault !== id || trigger.settled !== settled) continue;
      this.#striker.later(trigger.delayMs, () => this.#atOnce(fault));
    }
  }
}

function momentOf(trigger: Trigger): Moment | undefined {
  return trigger.kind === 'state' && trigger.state.kind === 'moment'
    ? trigger.state.moment
    : undefined;
}

/** The member that a fault strikes. A fault of links has one if it isolates a member. */
function targetOf({ target, action }: FaultPlan): Target | null {
  if (!isLinkAction(action)) return target;
  return action.links.kind === 'isolate' ? action.links.who : null;
}

/** Whether the fault waits for this member. `leader` is any member that reaches the moment. */
function fits(fault: FaultPlan, { slot, replica }: SimNode): boolean {
  const target = targetOf(fault);
  if (target?.kind === 'slot') return target.slot === slot;
  return target?.kind !== 'follower' || replica?.log.role === 'follower';
}

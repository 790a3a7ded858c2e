/**
 * Applies the faults of a run that is healed: each at its time or, from then on, at the moment that
 * it waits for. No budget limits them. All faults end when the core is healed.
 */
import { toleratedOf } from '../../scenario/budget.js';
import { cannotAlone, type ClusterEvent, type FaultMore } from '../../scenario/driver.js';
import {
  durationMs,
  factsOf,
  isLinkAction,
  isMemberAction,
  restartMsOf,
} from '../../scenario/kinds.js';
import type { TouchedLinks } from '../../scenario/links.js';
import type { Moment } from '../../scenario/moments.js';
import { flapInputs, transferTarget } from '../../scenario/target.js';
import type {
  ActionOf,
  FaultAction,
  FaultKind,
  FaultPlan,
  MemberAction,
  OriginAction,
  SimOriginAction,
  Trigger,
} from '../../scenario/types.js';
import { ArmedFaults, type HasStruck } from '../armed-faults.js';
import { Awaited } from '../awaited.js';
import { HEALED } from '../conditions.js';
import { Coverage, faultCells } from '../coverage.js';
import type { DiskFailure } from '../disk.js';
import type { HealedPlan } from './plan.js';
import { fits, HealedTargets, targetOf } from './targets.js';
import { failProposals, holdUp } from '../member-faults.js';
import type { Give, SimNode } from '../node.js';
import { strikeOnlyHere } from '../only-here.js';
import { LinkTroubles } from '../troubles.js';
import type { SimWorld } from '../world.js';

/** A fault that has struck and is not over. */
interface Lasting {
  readonly fault: FaultPlan;
  readonly node: SimNode | null;
}

/** What a fault strikes, as found when it struck. */
interface Struck {
  readonly fault: FaultPlan;
  /** The target or, of a fault without one, the member that reached its moment. */
  readonly node: SimNode | null;
  readonly touched: TouchedLinks | null;
  readonly give: Give;
}

export class HealedFaults {
  readonly #world: SimWorld;
  readonly #plan: HealedPlan;
  readonly #troubles: LinkTroubles;
  readonly #targets: HealedTargets;
  readonly #onEvent: (event: ClusterEvent) => void;
  /** Faults that struck, by kind. A fault that found no target is not counted. */
  readonly installed = new Map<FaultKind, number>();
  /** Where faults struck, and at which moments. */
  readonly coverage = new Coverage();
  readonly #armed: ArmedFaults;
  /** Installed faults that may still strike, and the cells that they meet if they do. */
  readonly #open: { readonly cells: readonly string[]; readonly hasStruck: HasStruck }[] = [];
  /** Members that lost their disk. They forgot their vote and do not come back. */
  readonly wiped = new Set<SimNode>();
  readonly #lasting = new Set<Lasting>();
  readonly #awaited = new Awaited<FaultPlan>((fault, node, give) => {
    this.#strike(fault, node, give);
  });
  #healed = false;

  constructor(world: SimWorld, plan: HealedPlan, onEvent: (event: ClusterEvent) => void) {
    this.#world = world;
    this.#plan = plan;
    this.#onEvent = onEvent;
    this.#troubles = new LinkTroubles(world);
    this.#armed = new ArmedFaults(world.origin, this.#troubles);
    this.#targets = new HealedTargets(world, plan.seed);
  }

  event(event: ClusterEvent): void {
    this.#armed.event(event);
  }

  /** The run is over: of the armed faults, those that struck something are counted. */
  settle(): void {
    for (const { cells, hasStruck } of this.#open.splice(0)) if (hasStruck()) this.#met(cells);
  }

  schedule(): void {
    const { faults } = this.#plan;
    if (faults.some(({ trigger }) => trigger.kind === 'state')) {
      this.#world.reached = this.#awaited.reached;
    }
    for (const fault of faults) {
      const { trigger } = fault;
      if (trigger.kind === 'time') this.#later(trigger.atMs, () => this.#atOnce(fault));
      if (trigger.kind === 'state') this.#later(trigger.fromMs ?? 0, () => this.#await(fault));
    }
  }

  /** Reports the faults whose moment never came. No fault strikes after this. */
  end(): void {
    this.#healed = true;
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
    world.mend(HEALED);
    world.origin.service.faults.refuseNoMore();
    world.nodes.forEach((node, at) => {
      if (node.disk.failure !== null && node.isAlive) node.crash();
      node.disk.mend(HEALED);
      node.disk.tearNext(null);
      node.slowUs = 0;
      node.hurry(-node.hurriedBy);
      node.thaw();
      if (!this.wiped.has(node)) world.restart(node);
      node.order({ type: 'failNoMore' });
      if (!this.#plan.heal.core.includes(at)) this.#leaveOut(node, at);
    });
    for (const lasting of this.#lasting) this.#over(lasting);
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

  // Finding what a fault strikes.

  #await(fault: FaultPlan): void {
    const { trigger } = fault;
    if (trigger.kind !== 'state' || trigger.state.kind !== 'moment') return;
    const { moment } = trigger.state;
    this.#awaited.add({ moment, what: fault, fits: (node) => fits(fault, node) });
  }

  #atOnce(fault: FaultPlan): void {
    const target = targetOf(fault);
    const node = this.#targets.resolve(target, fault.id);
    if (target !== null && node === null) this.#skipped(fault, 'its target does not exist');
    else this.#strike(fault, node, (struck, order) => struck.order(order));
  }

  #strike(fault: FaultPlan, node: SimNode | null, give: Give): void {
    const { action, trigger } = fault;
    const struck = targetOf(fault) === null ? null : node;
    const touched = isLinkAction(action) ? this.#targets.links(action, struck, fault.id) : null;
    const cannot = cannotAlone(action, this.#plan);
    if (cannot !== null || !this.#canStrike(action, struck, touched)) {
      return this.#skipped(fault, cannot ?? NOTHING);
    }
    const cells = faultCells({
      kind: action.kind,
      struck,
      leader: this.#world.leader(),
      moment: momentOf(trigger),
    });
    const hasStruck = this.#armed.of(action, struck, touched);
    // The origin alone knows whether it has anything to strike.
    if (isOriginAction(action) && !this.#world.origin.strike(action)) {
      return this.#skipped(fault, NOTHING);
    }
    this.installed.set(action.kind, (this.installed.get(action.kind) ?? 0) + 1);
    if (hasStruck === null) this.#met(cells);
    else this.#open.push({ cells, hasStruck });
    this.#installed(fault, struck, touched === null ? {} : { links: touched.parted });
    this.#enact({ fault, node, touched, give });
  }

  #canStrike(action: FaultAction, node: SimNode | null, touched: TouchedLinks | null): boolean {
    if (isLinkAction(action)) return touched !== null && touched.links.length > 0;
    if (!isMemberAction(action)) return true;
    if (action.kind === 'wipe') {
      const { replicas, beyondQuorum } = this.#plan;
      const most = beyondQuorum ? replicas : toleratedOf(replicas);
      if (this.wiped.size >= most) return false;
    }
    if (action.kind === 'flap') return node!.replica?.log.role === 'leader';
    return node!.isAlive || WITHOUT_MEMBER.has(action.kind);
  }

  // What a fault does.

  /** A member that dies in its own turn throws to unwind it, so its end comes last. */
  #enact({ fault, node, touched, give }: Struck): void {
    const { action } = fault;
    if (isLinkAction(action)) {
      const trouble = action.kind === 'link' ? action.trouble : null;
      return this.#lasts({ fault, node: null }, this.#troubles.install(touched!.links, trouble));
    }
    if (action.kind === 'killAll') return this.#killAll(fault, node);
    if (isMemberAction(action)) return this.#strikeMember({ fault, node: node! }, action, give);
    this.#lasts({ fault, node: null });
  }

  #strikeMember(struck: Lasting & { node: SimNode }, action: MemberAction, give: Give): void {
    const { node } = struck;
    switch (action.kind) {
      case 'stepDown': {
        const to = transferTarget(action, (slot) => this.#world.node(slot).member);
        return give(node, { type: 'stepDown', to });
      }
      case 'flap':
        for (const input of flapInputs(node.replica!.log.term)) give(node, input);
        return;
      case 'overrun':
        return give(node, { type: 'overrun', entries: action.entries });
      case 'failPropose':
        return this.#lasts(struck, failProposals(action, node, give));
      case 'kill':
      case 'outOfMemory':
        return this.#end(struck);
      case 'wipe':
        this.wiped.add(node);
        this.#world.ended(node);
        return this.#end(struck);
      case 'failWrites':
        return this.#fail(struck, 'write');
      case 'failWriteOnce':
        return this.#fail(struck, 'once');
      case 'failSync':
        return this.#fail(struck, 'sync');
      case 'tornTail':
        return node.disk.tearNext(() => this.#end(struck));
      case 'slowDisk':
        return this.#lasts(struck, slowDisk(action, node));
      case 'freeze':
      case 'slow':
      case 'diskFull':
      case 'clockRate':
        return this.#lasts(struck, holdUp(action, node));
      case 'clog':
      case 'clogOrigin':
      case 'echo':
      case 'falsify':
      case 'misorder':
        strikeOnlyHere(this.#world, node, action, give);
        return this.#lasts(struck);
      case 'reload':
        throw new Error('only real servers read their configuration again');
    }
  }

  #killAll(fault: FaultPlan, self: SimNode | null): void {
    const { nodes } = this.#world;
    const last = self ?? this.#world.leader() ?? nodes[0]!;
    for (const node of [...nodes.filter((each) => each !== last), last]) {
      if (node.isAlive) this.#end({ fault, node });
    }
  }

  /** `crash()` may throw to unwind the member's turn, so it comes last. */
  #end(struck: Lasting & { node: SimNode }): void {
    const { fault, node } = struck;
    const restartMs = restartMsOf(fault.action);
    if (restartMs !== null) this.#lasts(struck, () => this.#world.restart(node), restartMs);
    this.#exited(struck);
    node.crash();
  }

  /**
   * The member notices at its next write, and is out until it is restarted, this long after the
   * fault struck.
   */
  #fail(struck: Lasting & { node: SimNode }, failure: DiskFailure): void {
    const { fault, node } = struck;
    node.disk.failure = failure;
    const restartMs = restartMsOf(fault.action);
    if (restartMs === null) return;
    const { life } = node;
    this.#later(restartMs, () => {
      if (node.life !== life || !node.isAlive) return;
      this.#exited(struck);
      node.crash();
      this.#world.restart(node);
      this.#over(struck);
    });
  }

  /** @param forMs  default: as long as the fault's parameters say */
  #lasts(struck: Lasting, takeBack?: () => void, forMs = durationMs(struck.fault.action)): void {
    if (forMs === 0) return;
    this.#lasting.add(struck);
    this.#later(forMs, () => {
      takeBack?.();
      this.#over(struck);
    });
  }

  /** Runs `happen` later, unless the world was healed by then. */
  #later(forMs: number, happen: () => void): void {
    this.#world.agenda.after(forMs * 1_000, () => {
      if (!this.#healed) happen();
    });
  }

  // What is reported.

  #met(cells: readonly string[]): void {
    for (const cell of cells) this.coverage.met(cell);
  }

  #installed({ id }: FaultPlan, node: SimNode | null, more: FaultMore): void {
    const slot = more.links === undefined ? (node?.slot ?? null) : null;
    const atMs = this.#world.nowMs;
    this.#onEvent({ kind: 'fault', id, slot, state: 'installed', atMs, ...more });
    this.#follow(id, false);
    this.#follow(id, true);
  }

  #skipped({ id }: FaultPlan, reason: string): void {
    const atMs = this.#world.nowMs;
    this.#onEvent({ kind: 'fault', id, slot: null, state: 'skipped', atMs, reason });
    this.#follow(id, true);
  }

  /** Schedules the faults that follow this one. */
  #follow(id: string, settled: boolean): void {
    for (const fault of this.#plan.faults) {
      const { trigger } = fault;
      if (trigger.kind !== 'after' || trigger.fault !== id || trigger.settled !== settled) continue;
      this.#later(trigger.delayMs, () => this.#atOnce(fault));
    }
  }

  #exited({ fault, node }: Lasting & { node: SimNode }): void {
    const reason = factsOf(fault.action.kind).ends!;
    const { nowMs: atMs } = this.#world;
    this.#onEvent({ kind: 'exit', slot: node.slot, atMs, fault: true, by: fault.id, reason });
  }

  #over(lasting: Lasting): void {
    const { fault, node } = lasting;
    this.#lasting.delete(lasting);
    const { nowMs: atMs } = this.#world;
    this.#onEvent({ kind: 'fault', id: fault.id, slot: node?.slot ?? null, state: 'healed', atMs });
  }
}

const NOTHING = 'nothing to strike at this moment';
/** These strike links or views of a member, so they strike while it is down, too. */
const WITHOUT_MEMBER: ReadonlySet<FaultKind> = new Set(['clog', 'clogOrigin', 'echo', 'falsify']);

function momentOf(trigger: Trigger): Moment | undefined {
  return trigger.kind === 'state' && trigger.state.kind === 'moment'
    ? trigger.state.moment
    : undefined;
}

function isOriginAction(action: FaultAction): action is OriginAction | SimOriginAction {
  return factsOf(action.kind).strikes === 'origin';
}

/** A write takes `by` to twice that, whatever the disk's own speed. */
function slowDisk({ byMs }: ActionOf<'slowDisk'>, { disk }: SimNode): () => void {
  const byUs = Math.round(byMs * 1_000);
  return disk.slowDown({ writeMinUs: byUs, writeMaxUs: 2 * byUs });
}

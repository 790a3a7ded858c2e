/**
 * Carries out the faults of a simulated world: applies their effects, undoes them in time, ends and
 * restarts members, and knows which faults struck something. When and whom a fault strikes is
 * decided by injector.ts for a scenario, and by healed/faults.ts for a healed run.
 */
import { createPrng, type Prng } from '../../../base/prng.js';
import type { ReplicaEvent } from '../../../core/replica/types.js';
import type { ClusterEvent, FaultMore, FaultState } from '../../../run/driver.js';
import {
  durationMs,
  factsOf,
  isMemberAction,
  isMembershipAction,
  restartMsOf,
} from '../../../scenario/faults/catalog.js';
import { touchedLinks, type TouchedLinks } from '../../../scenario/faults/links.js';
import type { Roster } from '../../../run/faults/roster.js';
import type { LivingMembers } from '../../../run/faults/target.js';
import { Touches } from '../../../run/faults/touches.js';
import type { FaultKind, FaultPlan, LinkAction, Target } from '../../../scenario/types.js';
import type { DiskFailure } from '../disk.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import { EFFECTS, usOf, type Effect, type Stage } from './effects.js';
import { SimMemberHost, type SeatingRules } from './membership.js';
import { LinkTroubles } from './link-faults.js';

/** A fault and what it strikes. */
export interface Strike {
  readonly fault: FaultPlan;
  readonly node: SimNode | null;
  readonly touched?: TouchedLinks | null;
}

export interface MemberStrike extends Strike {
  readonly node: SimNode;
}

/** Everything in which scenarios and healed runs differ. Stored replays depend on both ways. */
export interface Rules extends SeatingRules {
  /** A fault is about to end this member. False: it is left alone. */
  mayEnd(strike: MemberStrike): boolean;
  /** Makes the disk fail, and ends its member at some later time. */
  failDisk(strike: MemberStrike, failure: DiskFailure): void;
  /** Returns a function that undoes it. */
  slowDisk(node: SimNode, byUs: number): () => void;
  /** The fault is about to be undone. Returns what to add to the event that says so. */
  heals?(strike: Strike): FaultMore;
}

/** Gives a member its input at its next turn. */
export const AT_NEXT_TURN: Give = (node, input) => node.order(input);

export class FaultExecutor {
  readonly touches = new Touches();
  readonly #world: SimWorld;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #rules: Rules;
  readonly #draws: Prng;
  readonly #troubles: LinkTroubles;
  readonly #seating: SimMemberHost;
  readonly #dosed = new Map<FaultKind, number>();
  /** Events that faults wait for in order to count. */
  readonly #expected = new Set<(node: SimNode, event: ReplicaEvent) => boolean>();
  /** Faults that have struck and are not over. */
  readonly #lasting = new Set<Strike>();
  #stopped = false;

  constructor(world: SimWorld, seed: number, onEvent: (event: ClusterEvent) => void, rules: Rules) {
    this.#world = world;
    this.#onEvent = onEvent;
    this.#rules = rules;
    this.#draws = createPrng(seed).fork('targets');
    this.#troubles = new LinkTroubles(world);
    this.#seating = new SimMemberHost(world, onEvent, rules);
  }

  get roster(): Roster {
    return this.#seating.roster;
  }

  /** The members among which the target of this fault is found. */
  members({ id }: FaultPlan, leader = this.#world.leader()): LivingMembers<SimNode> {
    return {
      living: this.#world.nodes.filter(({ isAlive, isSeated }) => isAlive && isSeated),
      leader,
      isFrozen: (node) => node.isFrozen,
      lastOf: (node) => node.replica!.store.lastSeq,
      draw: (bound) => this.#draws.below(id, bound),
    };
  }

  links(action: LinkAction, resolve: (target: Target) => SimNode | null): TouchedLinks | null {
    const { nodes } = this.#world;
    const positionOf = (target: Target): number | null => {
      const node = resolve(target);
      return node?.isSeated === true ? nodes.indexOf(node) : null;
    };
    const leader = positionOf({ kind: 'leader' });
    const seated = nodes.filter(({ isSeated }) => isSeated).map(({ slot }) => slot);
    return touchedLinks(action, {
      seated,
      slots: nodes.map(({ slot }) => slot),
      leader,
      positionOf,
    });
  }

  /**
   * Returns false if the origin has nothing to strike at this moment.
   *
   * @param onStrike  called once the fault is sure to strike, before it changes any member
   */
  strike(strike: Strike, give: Give, onStrike: () => void): boolean {
    const { fault, node, touched } = strike;
    const { action } = fault;
    if (isMembershipAction(action)) {
      onStrike();
      this.tell(strike, 'installed');
      this.roster.begin(action.kind, node!.slot, {
        by: fault.id,
        done: () => this.tell(strike, 'healed'),
      });
      return true;
    }
    let takeBack: (() => void) | undefined;
    const stage = this.#stage(strike as MemberStrike, give, (undo) => (takeBack = undo));
    const effect = EFFECTS[action.kind] as Effect<FaultKind>;
    // Only the origin knows whether it has anything to strike. Any other effect may not return.
    const isOfOrigin = factsOf(action.kind).strikes === 'origin';
    if (isOfOrigin && effect(action, stage) === false) return false;
    if ('dose' in action && 'times' in action.dose) {
      this.#dosed.set(action.kind, stage.dosed + action.dose.times);
    }
    onStrike();
    const told = { ...strike, node: isMemberAction(action) ? node : null };
    this.tell(told, 'installed', touched ? { links: touched.parted } : {});
    if (!isOfOrigin) effect(action, stage);
    if (durationMs(action) > 0) this.#lasts(told, durationMs(action), takeBack);
    return true;
  }

  reported(node: SimNode, event: ReplicaEvent): void {
    this.#seating.reported(event);
    for (const isMeant of this.#expected) if (isMeant(node, event)) this.#expected.delete(isMeant);
  }

  /** Ends a member, and plans its restart if the fault has one. */
  end(strike: MemberStrike): void {
    if (!strike.node.isSeated || !this.#rules.mayEnd(strike)) return;
    const restartMs = restartMsOf(strike.fault.action);
    if (restartMs !== null && factsOf(strike.fault.action.kind).losesDisk)
      this.#rejoin(strike, restartMs);
    else if (restartMs !== null)
      this.#lasts(strike, restartMs, () => this.#world.restart(strike.node));
    this.crash(strike);
  }

  /** The member loses everything that is not on its disk. In its own turn this throws. */
  crash({ fault: { id: by, action }, node }: MemberStrike): void {
    const [reason, atMs] = [factsOf(action.kind).ends!, this.#world.nowMs];
    this.#onEvent({ kind: 'exit', slot: node.slot, atMs, fault: true, by, reason });
    node.crash();
  }

  later(afterMs: number, happen: () => void): void {
    this.#world.agenda.after(usOf(afterMs), () => {
      if (!this.#stopped) happen();
    });
  }

  /** Cancels everything planned with `later`. Returns the faults that are not over. */
  stop(): ReadonlySet<Strike> {
    this.#stopped = true;
    return this.#lasting;
  }

  tell({ fault: { id }, node }: Strike, state: FaultState, more?: FaultMore): void {
    if (state === 'healed') this.touches.over(id);
    const atMs = this.#world.nowMs;
    this.#onEvent({ kind: 'fault', id, slot: node?.slot ?? null, state, atMs, ...more });
  }

  /** Healing a run does not cancel it: only a new member makes up for a wiped one. */
  #rejoin(strike: MemberStrike, afterMs: number): void {
    const { fault, node } = strike;
    this.#world.agenda.after(usOf(afterMs), () => {
      if (node.isSeated)
        this.roster.rejoin(node.slot, { by: fault.id, done: () => this.tell(strike, 'healed') });
    });
  }

  #lasts(strike: Strike, forMs: number, takeBack?: () => void): void {
    this.#lasting.add(strike);
    this.later(forMs, () => {
      this.#lasting.delete(strike);
      // A member that lost its slot does not come back.
      if (strike.node?.isSeated === false && restartMsOf(strike.fault.action) !== null) return;
      const more = this.#rules.heals?.(strike);
      takeBack?.();
      this.tell(strike, 'healed', more);
    });
  }

  #stage({ fault, node, touched }: MemberStrike, give: Give, undo: Stage['undo']): Stage {
    return {
      world: this.#world,
      node,
      links: touched?.links ?? [],
      troubles: this.#troubles,
      dosed: this.#dosed.get(fault.action.kind) ?? 0,
      give,
      undo,
      end: (ended) => this.end({ fault, node: ended }),
      failDisk: (failure) => this.#rules.failDisk({ fault, node }, failure),
      slowDisk: (byUs) => this.#rules.slowDisk(node, byUs),
      counts: (hasStruck) => this.touches.begin(fault.id, hasStruck),
      countsAt: (isMeant) => {
        const expected = (by: SimNode, event: ReplicaEvent): boolean =>
          by === node && isMeant(event);
        this.#expected.add(expected);
        this.touches.begin(fault.id, () => !this.#expected.has(expected));
      },
    };
  }
}

/** Starts and ends simulated members for a roster, and takes its orders to the leaders. */
import type { Member, Slot } from '../../../base/member.js';
import { CONDUCT_EVERY_MS } from '../../../core/election/conductor.js';
import type { ReplicaEvent } from '../../../core/replica/types.js';
import type { FaultBudget } from '../../../run/faults/budget.js';
import type { ClusterEvent } from '../../../run/driver.js';
import {
  foundingState,
  Roster,
  type Retirement,
  type MemberHost,
} from '../../../run/faults/roster.js';
import type { SimNode } from '../node.js';
import type { SimWorld } from '../world.js';

export interface MembershipRules {
  readonly budget: FaultBudget;
  /** A removed member keeps running, so that it can try to disrupt the others. */
  readonly sparesRemoved: boolean;
  /** The member has lost its slot. */
  retired(node: SimNode): void;
}

export class SimMemberHost implements MemberHost {
  readonly roster: Roster;
  readonly onEvent: (event: ClusterEvent) => void;
  readonly #world: SimWorld;
  readonly #rules: MembershipRules;
  #isOrdering = false;

  constructor(world: SimWorld, onEvent: (event: ClusterEvent) => void, rules: MembershipRules) {
    this.#world = world;
    this.#rules = rules;
    this.onEvent = (event) => {
      onEvent(event);
      this.#orderSoon();
    };
    const founders = world.nodes.filter(({ isSeated }) => isSeated);
    this.roster = new Roster(foundingState(founders.length), rules.budget, this);
  }

  now(): number {
    return this.#world.nowMs;
  }

  reported(event: ReplicaEvent): void {
    if (event.kind !== 'membership' || !this.roster.applied(event)) return;
    this.#world.changed(event);
    this.#orderSoon();
  }

  start(member: Member, started: () => void): void {
    this.#afterTurn(() => {
      this.#world.seat(member);
      started();
    });
  }

  retire(slot: Slot, { by, reason }: Retirement, retired: () => void): void {
    this.#afterTurn(() => {
      const node = this.#world.node(slot);
      node.isSeated = false;
      this.#world.ended(node);
      this.#rules.retired(node);
      if (node.isAlive && !(reason === 'removed' && this.#rules.sparesRemoved)) {
        this.onEvent({ kind: 'exit', slot, atMs: this.now(), fault: true, by, reason });
        node.crash();
      }
      retired();
    });
  }

  /** A change may begin in the turn of the very member that it ends. */
  #afterTurn(happen: () => void): void {
    this.#world.eventQueue.after(0, happen);
  }

  /** Deposed leaders and those that were just elected get the order, too: raft has to cope. */
  #orderSoon(): void {
    if (this.#isOrdering) return;
    this.#isOrdering = true;
    this.#world.eventQueue.after(CONDUCT_EVERY_MS * 1_000, () => {
      this.#isOrdering = false;
      const { order } = this.roster;
      if (order === null) return;
      for (const node of this.#world.nodes) {
        if (node.replica?.log.role === 'leader' && !node.isFrozen)
          node.order({ type: 'change', ...order });
      }
      this.#orderSoon();
    });
  }
}

/** Collects the state of each member from the events of a run. */
import { maxOf } from '../../base/collections.js';
import type { Slot } from '../../base/member.js';
import type { Role } from '../../core/raft/types.js';
import type { ClusterEvent } from '../../run/driver.js';

/** The last known state of a member. */
export interface MemberState {
  readonly slot: Slot;
  /** False: a fault ended the member. */
  readonly alive: boolean;
  readonly role: Role;
  readonly term: number;
  /** The last sequence that it holds, and how many messages. */
  readonly last: number;
  readonly messages: number;
}

type Heard = Omit<MemberState, 'alive'>;

const FRESH = { role: 'follower', term: 0, last: 0, messages: 0 } as const;

export class MemberStates {
  readonly #states: Map<Slot, Heard>;

  constructor(slots: readonly Slot[]) {
    this.#states = new Map(slots.map((slot) => [slot, { slot, ...FRESH }]));
  }

  add(event: ClusterEvent): void {
    switch (event.kind) {
      case 'replica':
        if (event.event.kind !== 'role') return;
        return this.#change(event.slot, { role: event.event.role, term: event.event.term });
      case 'member':
        if (event.state === 'removed') this.#states.delete(event.slot);
        if (event.state === 'joined') this.#change(event.slot, FRESH);
        return;
      case 'progress':
        return this.#change(event.slot, { last: event.last, messages: event.messages });
      default:
    }
  }

  /** The last sequence that any member holds. */
  get highest(): number {
    return maxOf([...this.#states.values()].map(({ last }) => last));
  }

  /** By slot. */
  list(living: readonly Slot[]): MemberState[] {
    const states = [...this.#states.values()].sort((one, other) =>
      one.slot.localeCompare(other.slot),
    );
    return states.map((state) => ({
      ...state,
      alive: living.includes(state.slot),
    }));
  }

  #change(slot: Slot, change: Partial<Heard>): void {
    this.#states.set(slot, { slot, ...FRESH, ...this.#states.get(slot), ...change });
  }
}

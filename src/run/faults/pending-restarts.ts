/** The members that faults have yet to bring back or to start. A run waits for them. */
import type { Slot } from '../../base/member.js';
import type { MemberChange } from '../driver.js';
import { changesMembers, isMembershipAction, restartMsOf } from '../../scenario/faults/catalog.js';
import type { FaultPlan } from '../../scenario/types.js';

export class PendingRestarts {
  #awaited: { readonly fault: FaultPlan; readonly slot: Slot }[] = [];
  /** Slots whose member has to leave: it gets no successor if it is wiped. */
  readonly #emptying = new Set<Slot>();

  get awaitsAnyone(): boolean {
    return this.awaitsNewMember || this.#awaited.some(({ fault }) => !changesMembers(fault.action));
  }

  get awaitsNewMember(): boolean {
    return this.#awaited.some(
      ({ fault, slot }) => changesMembers(fault.action) && !this.#emptying.has(slot),
    );
  }

  /** Returns whether the fault is going to start a member in this slot. */
  installed(fault: FaultPlan, slot: Slot | null): boolean {
    const { action } = fault;
    if (slot === null || !isMembershipAction(action)) return restartMsOf(action) !== null;
    if (action.kind === 'removeReplica') this.#emptying.add(slot);
    else this.#awaited.push({ fault, slot });
    return !this.#emptying.has(slot);
  }

  /** The fault ended the member of this slot. */
  ended(fault: FaultPlan, slot: Slot): void {
    if (restartMsOf(fault.action) !== null) this.#awaited.push({ fault, slot });
  }

  /** Returns whether the fault brought back the member of this slot. */
  healed(fault: FaultPlan, slot: Slot): boolean {
    const at = this.#awaited.findIndex((each) => each.fault === fault && each.slot === slot);
    if (at >= 0) this.#awaited.splice(at, 1);
    return at >= 0;
  }

  /** Once a slot is empty or has a new member, its former member does not return. */
  changed({ slot, state }: MemberChange): void {
    if (state !== 'joined' && state !== 'removed') return;
    this.#emptying.delete(slot);
    this.#awaited = this.#awaited.filter((each) => each.slot !== slot);
  }
}

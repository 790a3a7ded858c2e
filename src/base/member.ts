/**
 * Slots and members. A scenario names a slot (r1). A slot holds a member: the slot plus an
 * incarnation that is never reused (r1.2). Messages carry members, so a message to a dead
 * incarnation is dropped.
 */

export type Slot = string;
export type Member = string;

export function memberOf(slot: Slot, incarnation: number): Member {
  return `${slot}.${incarnation}`;
}

/** The slots of a cluster of `count`: r1, r2, … */
export function slotsOf(count: number): Slot[] {
  return Array.from({ length: count }, (_, at) => `r${at + 1}`);
}

export function slotOf(member: Member): Slot {
  return member.slice(0, member.indexOf('.'));
}

/** The position of a slot among all slots: 0 for r1. */
export function positionOf(slot: Slot): number {
  return Number(slot.slice(1)) - 1;
}

/** The members that a cluster of `count` begins with: r1.1, r2.1, … */
export function foundersOf(count: number): Member[] {
  return slotsOf(count).map((slot) => memberOf(slot, 1));
}

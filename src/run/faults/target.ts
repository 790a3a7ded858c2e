/** Finds the member that a fault means when it fires, in the same way on every driver. */
import type { Member, Slot } from '../../base/member.js';
import type { Input } from '../../core/replica/types.js';
import { isOfLeaders } from '../../scenario/faults/catalog.js';
import type { FaultAction, MemberAction, Target } from '../../scenario/types.js';

/** The members that are alive now, as a driver knows them, by slot. */
export interface LivingMembers<T extends { readonly slot: Slot }> {
  readonly living: readonly T[];
  /** The member that serves; null: there is none. */
  readonly leader: T | null;
  readonly isFrozen: (member: T) => boolean;
  /** The last sequence that the member holds. */
  readonly lastOf: (member: T) => number;
  /** A number below the bound, drawn from the seed for this fault. */
  readonly draw: (bound: number) => number;
}

/** The member that a target names now; null: there is none. */
export function resolveTarget<T extends { readonly slot: Slot }>(
  target: Target | null,
  members: LivingMembers<T>,
): T | null {
  const { living, leader, draw } = members;
  switch (target?.kind) {
    case 'leader':
      return leader;
    case 'follower':
      return leader === null ? null : followerOf(target.which, leader, members);
    case 'any':
      return living.length === 0 ? null : living[draw(living.length)]!;
    case 'slot':
      return living.find(({ slot }) => slot === target.slot) ?? null;
    case undefined:
      return null;
  }
}

/**
 * The member that a fault strikes now; null: there is none. A fault that only a leader can suffer
 * does not strike other members, nor a frozen leader, which would suffer it later.
 */
export function resolveStruck<T extends { readonly slot: Slot }>(
  { kind }: MemberAction,
  target: Target | null,
  members: LivingMembers<T>,
): T | null {
  const member = resolveTarget(target, members);
  if (member === null || !isOfLeaders(kind)) return member;
  return member === members.leader && !members.isFrozen(member) ? member : null;
}

/** If two followers hold the same, the first by slot is taken. */
function followerOf<T extends { readonly slot: Slot }>(
  which: 'first' | 'lagging' | 'ahead',
  leader: T,
  { living, isFrozen, lastOf }: LivingMembers<T>,
): T | null {
  const followers = living.filter((member) => member !== leader && !isFrozen(member));
  const [first = null, ...others] = followers;
  if (first === null || which === 'first') return first;
  const sign = which === 'ahead' ? 1 : -1;
  return others.reduce(
    (best, member) => (sign * (lastOf(member) - lastOf(best)) > 0 ? member : best),
    first,
  );
}

/**
 * Deposes the leader of this term and has it elected again. Both happen in one turn, so an observer
 * of roles may see one leadership instead of two.
 */
export function flapInputs(term: number): Input[] {
  return [
    { type: 'stepDown', to: null },
    { type: 'campaign', term, deadLeader: null },
  ];
}

/**
 * The member that a step-down hands over to; null: nobody, or the fault is of another kind. An
 * empty slot stands for itself: it is not a voter, so the leader stays.
 */
export function transferTarget(
  action: FaultAction,
  memberOf: (slot: Slot) => Member | undefined,
): Member | 'best' | null {
  if (action.kind !== 'stepDown') return null;
  const { to } = action;
  return to === null || to === 'best' ? to : (memberOf(to) ?? to);
}

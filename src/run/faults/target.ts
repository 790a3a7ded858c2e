/** Finds the replicas or links that a fault means when it fires, in the same way on every driver. */
import { positionOf, type Member, type Slot } from '../../base/member.js';
import type { Input } from '../../core/replica/types.js';
import {
  breaksMember,
  factsOf,
  isLinkAction,
  isMemberAction,
  isMembershipAction,
  isOfLeaders,
} from '../../scenario/faults/catalog.js';
import { touchedLinks, type TouchedLinks } from '../../scenario/faults/links.js';
import type {
  FaultAction,
  FaultPlan,
  LinkAction,
  MemberAction,
  MembershipAction,
  Target,
} from '../../scenario/types.js';

/** What a fault acts on. It is plain data, so that it crosses threads. */
export interface FaultTarget {
  /** Null: the fault does not act on a single replica. */
  readonly slot: Slot | null;
  readonly links: TouchedLinks | null;
  /** The positions of the replicas that it takes down or cuts off, for the budget. */
  readonly down: readonly number[];
  /** Why the fault has to be skipped; null: only the budget can prevent it. */
  readonly refusal: string | null;
}

export const NO_TARGET: FaultTarget = { slot: null, links: null, down: [], refusal: null };

export function replicaTarget(slot: Slot): FaultTarget {
  return { ...NO_TARGET, slot };
}

/** The members that are alive now, as a driver knows them, by slot. */
export interface LivingMembers<T extends { readonly slot: Slot }> {
  readonly living: readonly T[];
  /** The member that serves; null: there is none. */
  readonly leader: T | null;
  readonly isFrozen: (member: T) => boolean;
  /** Whether the member has a copy of the stream; not given: all do. */
  readonly hasCopy?: (member: T) => boolean;
  /** The last sequence that the member holds. */
  readonly lastOf: (member: T) => number;
  /** A number below the bound, drawn from the seed for this fault. */
  readonly draw: (bound: number) => number;
}

/** The cluster at this moment, as a driver knows it. */
export interface ClusterView<T extends { readonly slot: Slot }> extends LivingMembers<T> {
  /** All slots. The origin's position comes after them. */
  readonly slots: readonly Slot[];
  /** The slots that hold a replica, alive or not. */
  readonly seated: readonly Slot[];
  /** Not given: the membership cannot be changed from here. */
  readonly roster?: {
    aim(
      action: MembershipAction,
      members: LivingMembers<T>,
    ): Pick<FaultTarget, 'slot' | 'refusal'> | null;
  };
}

/**
 * Null: the fault has nothing to act on at this moment.
 *
 * @param self  the replica that has reached the fault's state, and so takes the target's place
 */
export function resolveFault<T extends { readonly slot: Slot }>(
  { action, target }: FaultPlan,
  view: ClusterView<T>,
  self?: Slot,
): FaultTarget | null {
  if (isLinkAction(action)) return resolveLinks(action, view, (who) => resolveTarget(who, view));
  if (isMemberAction(action)) {
    return resolveReplica(action, self === undefined ? target : { kind: 'slot', slot: self }, view);
  }
  if (isMembershipAction(action)) {
    const change = view.roster?.aim(action, view) ?? null;
    return change && { ...NO_TARGET, ...change };
  }
  if (factsOf(action.kind).strikes !== 'all') return NO_TARGET;
  const down = view.living.map(({ slot }) => positionOf(slot));
  return down.length === 0 ? null : { ...NO_TARGET, down };
}

export function resolveLinks<T extends { readonly slot: Slot }>(
  action: LinkAction,
  { slots, seated }: ClusterView<T>,
  find: (who: Target) => T | null,
): FaultTarget | null {
  const locate = (who: Target): number | null => {
    const member = find(who);
    return member && positionOf(member.slot);
  };
  const leader = locate({ kind: 'leader' });
  const links = touchedLinks(action, { slots, seated, leader, positionOf: locate });
  return links && { ...NO_TARGET, links, down: links.apart };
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

/** A fault of leaders waits while its target is frozen, since it would take effect only later. */
function resolveReplica<T extends { readonly slot: Slot }>(
  action: MemberAction,
  target: Target | null,
  members: LivingMembers<T>,
): FaultTarget | null {
  const member = resolveTarget(target, members);
  if (member === null) return null;
  if (isOfLeaders(action.kind) && (member !== members.leader || members.isFrozen(member)))
    return null;
  const { slot } = member;
  const refusal = action.kind === 'stepDown' && action.to === slot ? `${slot} leads already` : null;
  return { slot, links: null, down: breaksMember(action) ? [positionOf(slot)] : [], refusal };
}

/** If two followers hold the same, the first by slot is taken. */
function followerOf<T extends { readonly slot: Slot }>(
  which: 'first' | 'lagging' | 'ahead',
  leader: T,
  { living, isFrozen, hasCopy = () => true, lastOf }: LivingMembers<T>,
): T | null {
  const followers = living.filter(
    (member) => member !== leader && !isFrozen(member) && hasCopy(member),
  );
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

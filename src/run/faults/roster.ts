/**
 * The members that a cluster of lockstep's own should have, and those that it has. Faults change
 * the first; leaders bring the second in line, one committed step after the other. The driver
 * repeats `order` to the leader of the moment, so a change outlives any leader.
 */
import { REPLICAS_MAX } from '../../base/limits.js';
import {
  foundersOf,
  memberOf,
  positionOf,
  slotOf,
  slotsOf,
  type Member,
  type Slot,
} from '../../base/member.js';
import { everyoneIn, founding, type Membership } from '../../base/membership.js';
import type { ChangeOrder } from '../../core/raft/types.js';
import { OVER_BUDGET, type FaultBudget } from './budget.js';
import type { ClusterEvent, MemberChange } from '../driver.js';
import { resolveTarget, type LivingMembers } from './target.js';
import type { MembershipAction } from '../../scenario/types.js';

/** The driver's part of a change. */
export interface MemberHost {
  now(): number;
  onEvent(event: ClusterEvent): void;
  /** Starts a new member with an empty journal in its slot. */
  start(member: Member, started: () => void): void;
  /** Ends the member of a slot permanently, if it runs, and discards its journal. */
  retire(slot: Slot, why: Retirement, retired: () => void): void;
  /** Receives each new state before anything acts on it. */
  save?(state: RosterState): void;
}

export interface Retirement {
  /** The id of the fault. Undefined: it fired before the run was resumed. */
  readonly by: string | undefined;
  readonly reason: 'removed' | 'replaced';
}

/** All that a resumed run needs. */
export interface RosterState {
  /** The latest one that a member applied. */
  readonly membership: Membership;
  /** Every member that there ever was. No name is used twice. */
  readonly named: readonly Member[];
  /** The members that hold a slot, and those of them that have to leave. */
  readonly seated: readonly Member[];
  readonly leaving: readonly Member[];
}

/** Calls back once the change is complete. */
interface Change {
  readonly by: string;
  readonly done: () => void;
}

interface Seat {
  readonly member: Member;
  phase: 'starting' | 'wanted' | 'leaving' | 'retiring';
  change: Change | null;
  /** The member replaces another. The budget counts its slot as broken until it votes itself. */
  standsIn: boolean;
  isWiped?: true;
}

export function foundingState(replicas: number): RosterState {
  const founders = foundersOf(replicas);
  return { membership: founding(founders), named: founders, seated: founders, leaving: [] };
}

export class Roster {
  readonly #host: MemberHost;
  readonly #budget: FaultBudget;
  readonly #seats = new Map<Slot, Seat>();
  readonly #named: Member[];
  #membership: Membership;

  constructor(state: RosterState, budget: FaultBudget, host: MemberHost) {
    this.#host = host;
    this.#budget = budget;
    this.#named = [...state.named];
    this.#membership = state.membership;
    for (const member of state.seated) {
      const phase = state.leaving.includes(member) ? 'leaving' : 'wanted';
      const standsIn = this.#isVoting(slotOf(member)) && !state.membership.voters.includes(member);
      if (standsIn) budget.hold(positionOf(slotOf(member)));
      this.#seats.set(slotOf(member), { member, phase, change: null, standsIn });
    }
    budget.resize(this.#staying().length);
  }

  get membership(): Membership {
    return this.#membership;
  }

  /** The order for the leader; null: the voters are as they should be. */
  get order(): ChangeOrder | null {
    const { version, voters, learners } = this.#membership;
    const wanted = this.#membersThat('wanted');
    const areVoters = wanted.every((member) => voters.includes(member));
    const isMet = areVoters && wanted.length === voters.length + learners.length;
    return isMet ? null : { version, wanted };
  }

  /** Reports how the members of a resumed run differ from the founders. */
  reportChangesSince(founders: readonly Member[]): void {
    const { voters } = this.#membership;
    for (const member of this.#named) {
      const seat = this.#seats.get(slotOf(member));
      const isSeated = seat?.member === member;
      const isFounder = founders.includes(member);
      if (isSeated && !isFounder) this.#report(member, 'joined');
      if (voters.includes(member) && !isFounder) this.#report(member, 'voter');
      if (isSeated ? seat.phase === 'leaving' : voters.includes(member))
        this.#report(member, 'leaving');
      else if (!isSeated && isFounder) this.#report(member, seat ? 'replaced' : 'removed');
    }
  }

  /**
   * The slot that a fault means now, and why it cannot fire there (null: it can). Returns null if
   * there is no such slot, or if a change under way may still make the fault possible.
   */
  aim<T extends { readonly slot: Slot }>(
    action: MembershipAction,
    members: LivingMembers<T>,
  ): { readonly slot: Slot; readonly refusal: string | null } | null {
    const slot = this.#slotFor(action, members);
    if (slot === undefined || (this.#seats.get(slot)?.phase ?? 'wanted') !== 'wanted') return null;
    const refusal = this.#refusal(action.kind, slot);
    const isChanging = this.order !== null || this.#membersThat('starting').length > 0;
    return refusal !== null && isChanging ? null : { slot, refusal };
  }

  /** Begins a change that `aim` allowed. */
  begin(kind: MembershipAction['kind'], slot: Slot, change: Change): void {
    if (kind !== 'removeReplica') return this.#seat(slot, change.by, change);
    const seat = Object.assign(this.#seats.get(slot)!, { phase: 'leaving', change });
    this.#report(seat.member, 'leaving');
    this.#settle();
  }

  /** The member of this slot lost its journal. A resumed run starts a new one in its place. */
  wiped(slot: Slot): void {
    this.#seats.get(slot)!.isWiped = true;
    this.#settle();
  }

  /** Brings a wiped member back as a new one, unless it has to leave. `done`: the new one runs. */
  rejoin(slot: Slot, { by, done }: Change): void {
    const seat = this.#seats.get(slot);
    if (seat?.phase === 'wanted') this.#seat(slot, by, seat.change, done);
  }

  /** A member applied this membership. Returns false if it is not new. */
  applied({ version, voters, learners }: Membership): boolean {
    const before = this.#membership;
    if (version <= before.version) return false;
    this.#membership = { version, voters, learners };
    for (const member of everyoneIn(before)) {
      const isSeated = this.#seats.get(slotOf(member))?.member === member;
      if (!isSeated && !this.#belongs(member)) this.#report(member, 'replaced');
    }
    for (const voter of voters) if (!before.voters.includes(voter)) this.#report(voter, 'voter');
    this.#settle();
    return true;
  }

  #slotFor<T extends { readonly slot: Slot }>(
    { who }: MembershipAction,
    members: LivingMembers<T>,
  ): Slot | undefined {
    const slots = slotsOf(REPLICAS_MAX);
    const stays = (slot: Slot): boolean => this.#seats.get(slot)?.phase === 'wanted';
    const living = members.living.filter(({ slot }) => stays(slot));
    if (who === 'next')
      return (
        slots.find((slot) => !this.#seats.has(slot)) ??
        slots.find((slot) => !stays(slot)) ??
        slots.at(-1)
      );
    if (who === 'down')
      return slots.find((slot) => stays(slot) && !living.some((member) => member.slot === slot));
    return who.kind === 'slot' ? who.slot : resolveTarget(who, { ...members, living })?.slot;
  }

  #refusal(kind: MembershipAction['kind'], slot: Slot): string | null {
    if (kind === 'addReplica' && this.#seats.size === REPLICAS_MAX)
      return `all ${REPLICAS_MAX} slots are taken`;
    if (kind === 'addReplica') return this.#seats.has(slot) ? `${slot} is a member already` : null;
    if (!this.#seats.has(slot)) return `${slot} is not a member`;
    const others = this.#staying().filter((other) => other !== slot).length;
    if (others === 0) return `${slot} is the only voter`;
    const at = positionOf(slot);
    const isAllowed =
      kind === 'replace' ? this.#budget.mayBreak(at) : this.#budget.mayShrink(others, at);
    return isAllowed ? null : OVER_BUDGET;
  }

  #seat(slot: Slot, by: string, change: Change | null, started?: () => void): void {
    const old = this.#seats.get(slot);
    const member = this.#nextIn(slot);
    // A learner counts, too: the entry that promotes it may be in force already.
    const standsIn = old?.standsIn === true || this.#isListed(slot);
    const seat: Seat = { member, phase: 'starting', change, standsIn };
    if (standsIn && old?.standsIn !== true) this.#budget.hold(positionOf(slot));
    this.#named.push(member);
    this.#seats.set(slot, seat);
    this.#settle();
    const start = (): void =>
      this.#host.start(member, () => {
        seat.phase = 'wanted';
        this.#report(member, 'joined');
        started?.();
      });
    if (old === undefined) return start();
    this.#report(old.member, this.#belongs(old.member) ? 'leaving' : 'replaced');
    this.#host.retire(slot, { by, reason: 'replaced' }, start);
  }

  /** Completes the changes that the membership has caught up with. */
  #settle(): void {
    const seats = [...this.#seats.values()];
    const gone = seats.filter(
      ({ member, phase }) => phase === 'leaving' && !this.#isListed(slotOf(member)),
    );
    for (const seat of gone) seat.phase = 'retiring';
    this.#budget.resize(this.#staying().length);
    this.#host.save?.(this.#state());
    for (const seat of seats) {
      const slot = slotOf(seat.member);
      const voting = this.#membership.voters.filter((voter) => slotOf(voter) === slot);
      const votesAlone = voting.length === 1 && voting[0] === seat.member;
      if (seat.phase === 'wanted' && votesAlone) this.#complete(seat);
      if (!gone.includes(seat)) continue;
      this.#host.retire(slot, { by: seat.change?.by, reason: 'removed' }, () => {
        this.#seats.delete(slot);
        this.#report(seat.member, 'removed');
        this.#complete(seat);
      });
    }
  }

  #state(): RosterState {
    const resumed = (member: Member): Member =>
      this.#seats.get(slotOf(member))!.isWiped ? this.#nextIn(slotOf(member)) : member;
    const seated = this.#membersThat('starting', 'wanted', 'leaving').map(resumed);
    const leaving = this.#membersThat('leaving').map(resumed);
    return {
      membership: this.#membership,
      named: [...new Set([...this.#named, ...seated])],
      seated,
      leaving,
    };
  }

  #nextIn(slot: Slot): Member {
    return memberOf(slot, this.#named.filter((name) => slotOf(name) === slot).length + 1);
  }

  #complete(seat: Seat): void {
    const { member, standsIn, change } = seat;
    Object.assign(seat, { standsIn: false, change: null });
    if (standsIn) this.#budget.mend([positionOf(slotOf(member))]);
    change?.done();
  }

  /** The slots by which the budget counts: those that vote and stay, or whose voter is replaced. */
  #staying(): Slot[] {
    const slots = this.#membersThat('starting', 'wanted').map(slotOf);
    return slots.filter((slot) => this.#seats.get(slot)!.standsIn || this.#isVoting(slot));
  }

  #membersThat(...phases: Seat['phase'][]): Member[] {
    const seats = [...this.#seats.values()].filter(({ phase }) => phases.includes(phase));
    return seats.map(({ member }) => member);
  }

  #isVoting(slot: Slot): boolean {
    return this.#membership.voters.some((voter) => slotOf(voter) === slot);
  }

  #isListed(slot: Slot): boolean {
    return everyoneIn(this.#membership).some((member) => slotOf(member) === slot);
  }

  #belongs(member: Member): boolean {
    return everyoneIn(this.#membership).includes(member);
  }

  #report(member: Member, state: MemberChange['state']): void {
    const atMs = this.#host.now();
    this.#host.onEvent({ kind: 'member', slot: slotOf(member), member, state, atMs });
  }
}

/**
 * Tracks which members could do their work, and when. The cluster must make progress and have a
 * leader while a majority takes part: members that have not ended, are not stopped and are not cut
 * off from the others. While members change, it takes a majority of the voters at every step.
 */
import { memberOf, slotOf, type Member, type Slot } from '../../base/member.js';
import { isMajority } from '../../base/membership.js';
import type { MemberChange } from '../driver.js';
import { Spans, type Span } from './spans.js';

/** A fault or an ended process that keeps members from their work. */
export interface Hold {
  readonly slots: readonly Slot[];
  /** Members that cannot be part of a majority. The other `slots` may only be slow or lagging. */
  readonly out: readonly Slot[];
  /** The hold is on the member, not on the links of its slot. */
  readonly isOfMember: boolean;
}

export class Availability {
  readonly #members: Map<Slot, Spans>;
  readonly #seated: Map<Slot, Member>;
  readonly #voters: Set<Member>;
  readonly #wanted: Set<Member>;
  readonly #holds = new Map<string, Hold>();
  readonly #withoutMajority = new Spans();

  constructor(slots: readonly Slot[]) {
    this.#members = new Map(slots.map((slot) => [slot, new Spans()]));
    this.#seated = new Map(slots.map((slot) => [slot, memberOf(slot, 1)]));
    this.#voters = new Set(this.#seated.values());
    this.#wanted = new Set(this.#voters);
  }

  changed({ slot, member, state, atMs }: MemberChange): void {
    if (state === 'joined') {
      if (!this.#members.has(slot)) this.#members.set(slot, new Spans());
      this.#seated.set(slot, member);
      this.#drop(({ slots }) => slots.includes(slot));
      this.#wanted.add(member);
    } else if (state === 'voter') this.#voters.add(member);
    else this.#wanted.delete(member);
    if (state === 'removed' || state === 'replaced') this.#voters.delete(member);
    this.#turn(atMs);
  }

  /** The changes that the cluster still has to commit. None is required for a crashed member. */
  get owedChanges(): string[] {
    const joining = [...this.#wanted].filter(
      (member) => !this.#voters.has(member) && !this.#holds.has(endOf(slotOf(member))),
    );
    const leaving = [...this.#voters].filter((member) => !this.#wanted.has(member));
    return [
      ...joining.map((member) => `${member} was not made a voter`),
      ...leaving.map((member) => `${member} was not removed`),
    ];
  }

  /** @param by  the id of the fault; `released` takes the same one */
  held(by: string, hold: Hold, atMs: number): void {
    this.#holds.set(by, hold);
    this.#turn(atMs);
  }

  released(by: string, atMs: number): void {
    this.#holds.delete(by);
    this.#turn(atMs);
  }

  ended(slot: Slot, atMs: number): void {
    // A slow disk or host is still slow after a restart.
    this.#drop(({ out }) => out.includes(slot));
    this.held(endOf(slot), { slots: [slot], out: [slot], isOfMember: true }, atMs);
  }

  returned(slot: Slot, atMs: number): void {
    this.released(endOf(slot), atMs);
  }

  /** Whether this member cannot be part of a majority now. */
  isOut(slot: Slot): boolean {
    return [...this.#holds.values()].some(({ out }) => out.includes(slot));
  }

  /** Whether a fault that will end by itself keeps members from their work. */
  get isChanging(): boolean {
    return [...this.#holds.values()].some(
      ({ isOfMember, slots }) => !isOfMember || !slots.some((slot) => this.#holds.has(endOf(slot))),
    );
  }

  get hasMajority(): boolean {
    return !this.#withoutMajority.isOpen;
  }

  /** The times in which this member was kept from its work. */
  heldTimes(slot: Slot): readonly Span[] {
    return this.#members.get(slot)?.all ?? [];
  }

  get withoutMajority(): readonly Span[] {
    return this.#withoutMajority.all;
  }

  #drop(isMeant: (hold: Hold) => boolean): void {
    for (const [by, hold] of this.#holds)
      if (hold.isOfMember && isMeant(hold)) this.#holds.delete(by);
  }

  #turn(atMs: number): void {
    const holds = [...this.#holds.values()];
    const out = new Set(holds.flatMap((hold) => hold.out));
    const takesPart = (member: Member): boolean =>
      this.#seated.get(slotOf(member)) === member && !out.has(slotOf(member));
    // The worst step on the way: those that leave are gone, but only if they took part.
    const between = [...this.#voters].filter(
      (voter) => this.#wanted.has(voter) || !takesPart(voter),
    );
    const steps = [[...this.#voters], between, [...this.#wanted]].filter(
      ({ length }) => length > 0,
    );
    const hasMajority = steps.every((voters) => isMajority(voters, takesPart));
    this.#withoutMajority.turn(!hasMajority, atMs);
    const held = new Set(holds.flatMap(({ slots }) => slots));
    for (const [slot, spans] of this.#members) spans.turn(held.has(slot), atMs);
  }
}

/** Ids of faults have no line break, so none begins like this. */
const END = 'end of\n';

function endOf(slot: Slot): string {
  return `${END}${slot}`;
}

/**
 * The known state of a server cluster: which member leads in which term, how far
 * each copy has come, and how often the mirror opened its origin. Changes become events. Looks are
 * some tens of milliseconds apart. A state that a fault waits for is noticed that much later, and a
 * state that comes and goes between two looks is missed.
 */
import { memberOf, type Slot } from '../../base/member.js';
import { StateTriggers, armsOf, furthestSeen, type Arm } from '../../run/faults/state-triggers.js';
import type { FaultBudget } from '../../run/faults/budget.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { FaultPlan } from '../../scenario/types.js';
import type { StreamState } from '../../core/stream/types.js';

export interface ReplicaObservation {
  readonly role: 'leader' | 'candidate' | 'follower';
  /** Null: the server does not report it. Terms are then counted by the leaders that were seen. */
  readonly term: number | null;
  readonly state: StreamState;
}

export interface ObserverOptions {
  readonly slots: readonly Slot[];
  readonly budget: FaultBudget;
  readonly faults: readonly FaultPlan[];
  readonly onEvent: (event: ClusterEvent) => void;
  readonly now: () => number;
}

interface Observed {
  readonly slot: Slot;
  readonly arms: StateTriggers;
  role: ReplicaObservation['role'];
  term: number;
  state: StreamState;
  /** False before the first look, and while the member's server is down. */
  isSeen: boolean;
}

const NOTHING: StreamState = { first: 0, last: 0, messages: 0, deleted: 0 };

export class Observer {
  readonly #options: ObserverOptions;
  readonly #members: readonly Observed[];
  readonly #openings = new Set<string>();
  readonly #leaderWatchers = new Set<() => void>();
  #term = 0;
  #hasBegun = false;

  constructor(options: ObserverOptions) {
    const { slots, budget, faults } = options;
    const arms = armsOf(faults);
    this.#options = options;
    this.#members = slots.map((slot) => ({
      slot,
      arms: new StateTriggers(arms, slot, budget),
      isSeen: false,
      role: 'follower',
      term: 0,
      state: NOTHING,
    }));
  }

  /** The member that reports itself as leader. If several do, the one in the highest term. */
  leader(): Slot | null {
    const leading = this.#members.filter(({ role, isSeen }) => isSeen && role === 'leader');
    const [best] = leading.sort((one, other) => other.term - one.term);
    return best?.slot ?? null;
  }

  /** Until the request settles, calls back just before a change of leadership is reported. */
  async watchingLeader(onChange: () => void, request: Promise<void>): Promise<void> {
    this.#leaderWatchers.add(onChange);
    await request.finally(() => this.#leaderWatchers.delete(onChange));
  }

  lastOf(slot: Slot): number {
    return this.#member(slot).state.last;
  }

  arm(arm: Arm): void {
    for (const { arms } of this.#members) arms.add(arm);
  }

  lastSeen(): ReadonlyMap<string, number> {
    return furthestSeen(this.#members.map(({ arms }) => arms.lastSeen()));
  }

  /**
   * The member's server is down. Until it is seen again, the member leads nothing and holds
   * nothing.
   */
  gone(slot: Slot): void {
    Object.assign(this.#member(slot), { isSeen: false, role: 'follower', state: NOTHING });
  }

  take(slot: Slot, { role, term, state }: ReplicaObservation): void {
    const member = this.#member(slot);
    const { onEvent, now } = this.#options;
    if ((role === 'leader') !== (member.role === 'leader')) {
      for (const onChange of this.#leaderWatchers) onChange();
    }
    const atMs = now();
    const isNew = role === 'leader' && (member.role !== 'leader' || !member.isSeen);
    if (term === null && isNew) this.#term++;
    // A leader that has not heard of its successor continues in its own term.
    const counted = role === 'leader' && !isNew ? member.term : this.#term;
    const known = term ?? counted;
    this.#term = Math.max(this.#term, known);
    const hasTurned =
      !member.isSeen || member.role !== role || (member.term !== known && role === 'leader');
    Object.assign(member, { role, term: known, isSeen: true });
    if (hasTurned) {
      const leader = role === 'leader' ? memberOf(slot, 1) : null;
      const cause = role === 'leader' ? 'won' : 'leaderHeard';
      onEvent({
        kind: 'replica',
        slot,
        atMs,
        event: { kind: 'role', role, term: known, leader, cause },
      });
    }
    this.#progress(member, state, atMs);
    this.#meet(member, atMs);
  }

  /** Takes the consumers that the mirror has at its origin. Each new one is a consumer. */
  openings(slot: Slot | null, consumers: readonly string[]): void {
    // Without a known leader, no member can have opened them yet.
    if (slot === null) return;
    for (const consumer of consumers) {
      if (this.#openings.has(consumer)) continue;
      this.#openings.add(consumer);
      const { now, onEvent } = this.#options;
      const { state, term } = this.#member(slot);
      const opening = { member: memberOf(slot, 1), term, generation: this.#openings.size };
      onEvent({
        kind: 'replica',
        slot,
        atMs: now(),
        event: { kind: 'opening', state: 'opened', opening, startSeq: state.last + 1 },
      });
    }
  }

  get hasOpened(): boolean {
    return this.#openings.size > 0;
  }

  #progress(member: Observed, state: StreamState, atMs: number): void {
    const { onEvent } = this.#options;
    const before = member.state;
    member.state = state;
    if (state.last <= before.last) return;
    if (!this.#hasBegun && state.messages > 0) {
      this.#hasBegun = true;
      onEvent({ kind: 'firstDelivery', atMs });
    }
    const { slot } = member;
    onEvent({ kind: 'progress', slot, atMs, last: state.last, messages: state.messages });
  }

  /** Reports the faults whose state was reached. The injector applies them. */
  #meet({ slot, arms, role, term, state }: Observed, atMs: number): void {
    const view = {
      serving: slot === this.leader(),
      // Sequences without a message were skipped.
      skipsAccepted: state.last - state.messages,
      log: { role, term, isSendingChunks: false, appendedOn: () => false },
      stored: state.messages,
    };
    for (let due = arms.due(view); due !== undefined; due = arms.due(view)) {
      this.#options.onEvent({ kind: 'due', id: due.fault.id, atMs });
    }
  }

  #member(slot: Slot): Observed {
    return this.#members.find((member) => member.slot === slot)!;
  }
}

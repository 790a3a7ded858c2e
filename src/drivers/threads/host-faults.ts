/**
 * The faults of a replica's thread. Some are armed for a state and fire in the middle of the turn
 * that reaches it. The main thread requests the others. Before a fault ends the thread, the thread
 * reports everything.
 */
import { LockstepError } from '../../base/errors.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotOf, slotsOf, type Member, type Slot } from '../../base/member.js';
import { everyoneIn } from '../../base/membership.js';
import type { ReplicaHost } from '../../core/replica/host.js';
import type { Input, ReplicaView } from '../../core/replica/types.js';
import { StateTriggers, type Due } from '../../run/faults/state-triggers.js';
import { FaultBudget } from '../../run/faults/budget.js';
import { reserve } from '../../run/faults/lifecycle.js';
import { resolveFault, transferTarget, type ClusterView } from '../../run/faults/target.js';
import { monotonicMs } from './clock.js';
import type { SharedConditions } from './conditions.js';
import { effectOf } from './effects.js';
import type { MemberJournal } from './member-journal.js';
import type { FaultOrder, ReplicaStart } from './protocol.js';
import type { Reporter } from './reporter.js';
import {
  breaksMember,
  isLinkAction,
  isMemberAction,
  isOfLeaders,
  isOriginAction,
} from '../../scenario/faults/catalog.js';
import { Timers } from '../../io/timers.js';

export interface HostFaultsOptions {
  readonly start: ReplicaStart;
  readonly host: () => ReplicaHost;
  readonly reporter: Reporter;
  /** Called before a fault gives an input to the replica. */
  readonly onInput: (input: Input) => void;
  readonly journal: () => MemberJournal;
  readonly conditions: SharedConditions;
  /** Notifies the origin that a member reached the state of one of its faults. */
  readonly injectAtOrigin: (at: number) => void;
}

export class HostFaults {
  readonly arms: StateTriggers;
  readonly #options: HostFaultsOptions;
  readonly #budget: FaultBudget;
  readonly #position: number;
  readonly #timers = new Timers();
  /** The last period for which this thread was frozen without a break. */
  #frozen = { fromMs: 0, toMs: 0 };

  constructor(options: HostFaultsOptions) {
    this.#options = options;
    const { start } = options;
    this.#budget = new FaultBudget(new Int32Array(start.budget), start.beyondQuorum);
    this.arms = new StateTriggers(start.arms, start.slot, this.#budget);
    this.#position = positionOf(start.slot);
  }

  /** Fires the faults whose state is reached now. */
  fireDue(view: ReplicaView): void {
    for (let due = this.arms.due(view); due !== undefined; due = this.arms.due(view)) {
      this.#fire(due);
    }
  }

  /** Ends a turn: delays a slow host, and ends the thread after a failed write. */
  turnEnded(): void {
    const { conditions, host } = this.#options;
    if (host().replica.failed !== null) this.exit();
    conditions.slowDown(this.#position);
  }

  /**
   * Applies a fault that the main thread requests. Errors: notLeader, if the fault needs a leader
   * and this member does not lead.
   */
  inject(order: FaultOrder): null {
    if (isOfLeaders(order.action.kind) && !this.#leads) {
      throw new LockstepError('notLeader', 'its target had lost leadership');
    }
    this.#options.reporter.fault(order.at, { state: 'confirmed' });
    this.#apply(order);
    return null;
  }

  close(): void {
    this.#timers.clear();
  }

  get #leads(): boolean {
    return this.#options.host().replica.log.role === 'leader';
  }

  /** Applies a fault whose state was reached here, or else leaves it to the main thread. */
  #fire({ at, fault, here }: Due): void {
    const { start, reporter, conditions, injectAtOrigin } = this.#options;
    const { action } = fault;
    if (here && isOriginAction(action)) return injectAtOrigin(at);
    const isLocal = here && (isMemberAction(action) || isLinkAction(action));
    const target = isLocal ? resolveFault(fault, this.#view(), start.slot) : null;
    if (target === null) return reporter.fault(at, { state: 'due' });
    const reason = reserve(target, this.#budget);
    if (reason !== null) return reporter.fault(at, { state: 'skipped', target, reason });
    effectOf(action).shared?.(action, conditions, target, 1);
    reporter.fault(at, { state: 'fired', target });
    if (!isMemberAction(action)) return;
    const to = transferTarget(action, (slot) =>
      this.#members.findLast((member) => slotOf(member) === slot),
    );
    this.#apply({ at, action, to, sentMs: monotonicMs() });
  }

  #apply(order: FaultOrder): void {
    const { host, journal, reporter, onInput } = this.#options;
    const { action, to } = order;
    // The thread may end or stand still.
    if (breaksMember(action)) reporter.flush(host());
    effectOf(action).inside?.(action, {
      host: {
        replica: host().replica,
        input(input) {
          onInput(input);
          host().input(input);
        },
      },
      journal: journal(),
      freeze: (forMs) => this.#freeze(order, forMs),
      to,
      later: this.#timers.later,
    });
  }

  /** Freezes overlap: the time that this one has waited behind another counts towards it. */
  #freeze({ at, sentMs }: FaultOrder, forMs: number): void {
    const { conditions, reporter } = this.#options;
    const fromMs = sentMs < this.#frozen.toMs ? this.#frozen.fromMs : monotonicMs();
    conditions.block(Math.max(0, Math.max(fromMs, sentMs) + forMs - monotonicMs()));
    this.#frozen = { fromMs, toMs: monotonicMs() };
    reporter.fault(at, { state: 'healed' });
  }

  /** A replica knows only the membership and its own role. Other targets never fire here. */
  #view(): ClusterView<{ readonly slot: Slot }> {
    const self = { slot: this.#options.start.slot };
    const seated = this.#members.map(slotOf);
    const peers = seated.filter((slot) => slot !== self.slot).map((slot) => ({ slot }));
    return {
      slots: slotsOf(REPLICAS_MAX),
      seated,
      living: [self, ...peers],
      leader: this.#leads ? self : null,
      isFrozen: () => false,
      lastOf: () => 0,
      draw: () => 0,
    };
  }

  /** Reports everything, then ends the thread. */
  exit(): never {
    this.#options.reporter.flush(this.#options.host());
    process.exit(0);
  }

  get #members(): Member[] {
    return everyoneIn(this.#options.host().replica.log.membership);
  }
}

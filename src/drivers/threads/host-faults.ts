/**
 * The faults of a replica's thread. Some are armed for a state and fire in the middle of the turn
 * that reaches it. The main thread requests the others. Before a fault ends the thread, the thread
 * reports everything.
 */
import { LockstepError } from '../../base/errors.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotOf, slotsOf, type Member } from '../../base/member.js';
import { everyoneIn } from '../../base/membership.js';
import type { ReplicaHost } from '../../core/replica/host.js';
import type { ReplicaView } from '../../core/replica/types.js';
import { StateTriggers, type Due } from '../../run/faults/state-triggers.js';
import { FaultBudget, OVER_BUDGET, refusedStrike } from '../../run/faults/budget.js';
import { touchedLinks } from '../../scenario/faults/links.js';
import { transferTarget } from '../../run/faults/target.js';
import type { LinkAction, MemberAction } from '../../scenario/types.js';
import type { SharedConditions } from './conditions.js';
import { effectOf } from './effects.js';
import type { MemberJournal } from './member-journal.js';
import type { ReplicaStart } from './protocol.js';
import type { Reporter } from './reporter.js';
import {
  breaksMember,
  isLinkAction,
  isMemberAction,
  isOfLeaders,
} from '../../scenario/faults/catalog.js';
import { Timers } from '../../io/timers.js';

export interface HostFaultsOptions {
  readonly start: ReplicaStart;
  readonly host: () => ReplicaHost;
  readonly reporter: Reporter;
  readonly journal: () => MemberJournal;
  readonly conditions: SharedConditions;
  /** Notifies the origin that a member reached the state of one of its faults. */
  readonly strikeOrigin: (at: number) => void;
}

export class HostFaults {
  readonly arms: StateTriggers;
  readonly #options: HostFaultsOptions;
  readonly #budget: FaultBudget;
  readonly #position: number;
  readonly #timers = new Timers();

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
  inject(action: MemberAction, to: Member | 'best' | null): null {
    if (isOfLeaders(action.kind) && !this.#leads) {
      throw new LockstepError('notLeader', 'its target did not lead any more');
    }
    this.enact(action, to);
    return null;
  }

  enact(action: MemberAction, to: Member | 'best' | null): void {
    const { host, journal, conditions, reporter } = this.#options;
    const { inside, shared } = effectOf(action);
    // The thread may end or stand still.
    if (breaksMember(action)) reporter.flush(host());
    shared?.(action, conditions, this.#position, 1);
    inside?.(action, {
      host: host(),
      journal: journal(),
      conditions,
      to,
      later: this.#timers.later,
    });
  }

  close(): void {
    this.#timers.clear();
  }

  get #leads(): boolean {
    return this.#options.host().replica.log.role === 'leader';
  }

  #fire({ at, fault, here }: Due): void {
    const { action } = fault;
    if (!here) {
      this.#options.reporter.fault(at, 'due');
      return;
    }
    if (isLinkAction(action)) this.#trouble(at, action);
    else if (isMemberAction(action)) this.#strikeSelf(at, action);
    else this.#options.strikeOrigin(at);
  }

  #strikeSelf(at: number, action: MemberAction): void {
    const { reporter, start } = this.#options;
    if (isOfLeaders(action.kind) && !this.#leads) {
      reporter.fault(at, 'due');
      return;
    }
    const self = { slot: start.slot, at: this.#position };
    const reason = refusedStrike(action, this.#budget, self);
    if (reason !== null) {
      reporter.skipped(at, reason);
      return;
    }
    reporter.installed(at);
    this.enact(
      action,
      transferTarget(action, (slot) => this.#members.findLast((member) => slotOf(member) === slot)),
    );
    if (action.kind !== 'freeze') return;
    this.#budget.mend([this.#position]);
    reporter.fault(at, 'healed');
  }

  /**
   * Applies a link fault. This member leads, so it can resolve the links alone. The main thread
   * undoes the fault.
   */
  #trouble(at: number, action: LinkAction): void {
    const { start, reporter, conditions } = this.#options;
    const touched = touchedLinks(action, {
      slots: slotsOf(REPLICAS_MAX),
      seated: this.#members.map(slotOf),
      leader: this.#position,
      positionOf: (target) => (target.kind === 'slot' ? positionOf(target.slot) : this.#position),
    });
    if (touched === null) return reporter.fault(at, 'due');
    if (!start.beyondQuorum && !this.#budget.break(touched.apart)) {
      reporter.skipped(at, OVER_BUDGET);
      return;
    }
    conditions.change(touched.links, action, 1);
    reporter.installed(at, touched);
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

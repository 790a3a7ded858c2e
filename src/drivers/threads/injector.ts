/**
 * Faults that the main thread applies: those whose time has come, and those whose state was reached
 * by a member that could not apply the fault itself. The main thread resolves the target at that
 * moment, checks the budget and calls the target's thread. It also undoes lasting faults.
 */
import { invariant, toErrorData } from '../../base/errors.js';
import { positionOf, type Slot } from '../../base/member.js';
import { armsOf, waitsForState, type Arm } from '../../run/faults/state-triggers.js';
import { OVER_BUDGET, refusedStrike, type FaultBudget } from '../../run/faults/budget.js';
import type { ClusterEvent, FaultMore, FaultState } from '../../run/driver.js';
import type { TouchedLinks } from '../../scenario/faults/links.js';
import type { Roster } from '../../run/faults/roster.js';
import { Touches } from '../../run/faults/touches.js';
import type {
  FaultPlan,
  LinkAction,
  MemberAction,
  MembershipAction,
  OriginAction,
  Plan,
} from '../../scenario/types.js';
import { monotonicMs } from './clock.js';
import type { SharedConditions } from './conditions.js';
import { CALL_DEADLINE_MS, type ControlledWorker } from './control.js';
import { effectOf } from './effects.js';
import type { OriginControl, OriginReport, ReplicaReport } from './protocol.js';
import type { ReplicaHandle } from './replica-handle.js';
import { Targets } from './targets.js';
import {
  breaksMember,
  durationMs,
  endsMember,
  factsOf,
  isLinkAction,
  isMemberAction,
  isMembershipAction,
  isOriginAction,
  restartMsOf,
} from '../../scenario/faults/catalog.js';
import { Timers } from '../../io/timers.js';

type ReplicaFaultReport = Extract<ReplicaReport, { kind: 'fault' }>;
type OriginFaultReport = Extract<OriginReport, { kind: 'fault' }>;

export interface InjectorOptions {
  readonly plan: Plan;
  readonly onEvent: (event: ClusterEvent) => void;
  readonly replicas: readonly ReplicaHandle[];
  readonly origin: ControlledWorker<OriginControl>;
  readonly budget: FaultBudget;
  readonly roster: Roster;
  readonly conditions: SharedConditions;
  /** Whether the memory of the replicas' threads is limited, so that a fault can exhaust it. */
  readonly runsOut: boolean;
  /** Whether members can come back from their journals. */
  readonly keepsJournals: boolean;
}

const FORGETFUL = 'journals are in memory: no folder for temporary files can be written to';
const UNLIMITED = 'memory is limited as threads start: it has to be one of the scenario';

export class Injector {
  readonly #options: InjectorOptions;
  readonly #faults: FaultPlan[];
  readonly #targets: Targets;
  readonly #touches = new Touches();
  /** Timers that end faults. */
  readonly #timers = new Timers();
  #closed = false;

  constructor(options: InjectorOptions) {
    this.#options = options;
    this.#faults = [...options.plan.faults];
    this.#targets = new Targets(options.replicas, options.plan.seed);
  }

  /** Adds a fault at the next position. Resolves once the fault is armed. */
  async add(fault: FaultPlan): Promise<void> {
    const at = this.#faults.push(fault) - 1;
    const { origin, runsOut, keepsJournals } = this.#options;
    if (fault.action.kind === 'outOfMemory' && !runsOut) {
      this.#tell(fault, null, 'skipped', { reason: UNLIMITED });
      return;
    }
    if (restartMsOf(fault.action) !== null && !keepsJournals) {
      this.#tell(fault, null, 'skipped', { reason: FORGETFUL });
      return;
    }
    if (!waitsForState(fault)) return;
    // Arm the origin first: a member may reach the state and report it at once.
    await origin.call('arm', [{ at, fault }], { deadlineMs: CALL_DEADLINE_MS });
    await Promise.all(this.#targets.living().map((replica) => this.#arm(replica, { at, fault })));
  }

  /** The faults whose state a newly started member has to watch for. */
  arms(): Arm[] {
    return armsOf(this.#faults);
  }

  /** Arms a fault in a replica's thread. A member that is ending may fail to answer. */
  async #arm(replica: ReplicaHandle, arm: Arm): Promise<void> {
    try {
      await replica.worker.call('arm', [arm], { deadlineMs: CALL_DEADLINE_MS });
    } catch (error) {
      if (replica.ending === null) throw error;
    }
  }

  /** Returns false if the fault has nothing to act on at this moment. */
  async inject(at: number): Promise<boolean> {
    const { budget } = this.#options;
    const fault = this.#faults[at]!;
    const { action } = fault;
    if (isLinkAction(action)) {
      const touched = this.#targets.links(action, fault);
      if (touched === null) return false;
      budget.claim(at);
      this.#trouble(fault, action, touched);
      return true;
    }
    if (isMembershipAction(action)) return this.#change(fault, action, at);
    if (!isMemberAction(action)) {
      invariant(isOriginAction(action), 'what cannot be is not injected');
      return this.#strikeOrigin(fault, action, at);
    }
    const replica = this.#targets.member(action, fault);
    if (replica === null) return false;
    budget.claim(at);
    await this.#strike(fault, action, replica);
    return true;
  }

  /** Handles a replica's report about a fault that is armed in its thread. */
  replicaReported(replica: ReplicaHandle, report: ReplicaFaultReport): void {
    const fault = this.#faults[report.at]!;
    const { action } = fault;
    if (report.state === 'due') {
      this.#options.onEvent({ kind: 'due', id: fault.id, atMs: report.atMs });
      return;
    }
    if (report.state === 'installed' && action.kind === 'freeze') replica.ownFreezes++;
    if (report.state === 'healed') {
      replica.ownFreezes--;
      this.#thawed(replica);
    }
    const slot = isLinkAction(action) ? null : replica.slot;
    this.#tell(fault, slot, report.state, moreOf(report), report.atMs);
    if (report.state !== 'installed') return;
    if (isLinkAction(action)) this.#healLinks(fault, action, report.touched!, report.atMs);
    else if (isMemberAction(action)) this.#installed(fault, action, replica, report.atMs);
  }

  originReported({ at, state, atMs }: OriginFaultReport): void {
    const fault = this.#faults[at]!;
    if (state === 'due') this.#options.onEvent({ kind: 'due', id: fault.id, atMs });
    else this.#originStruck(fault, atMs);
  }

  /** Whether a fault that lasted touched anything; null: nobody counts that. */
  touched(fault: string): boolean | null {
    return this.#touches.of(fault);
  }

  close(): void {
    this.#closed = true;
    this.#timers.clear();
  }

  // Members.

  #change(fault: FaultPlan, action: MembershipAction, at: number): boolean {
    const { roster, budget } = this.#options;
    const aimed = roster.aim(action, this.#targets.members(fault.id));
    if (aimed === null) return false;
    budget.claim(at);
    const { slot, refusal } = aimed;
    if (refusal === null) {
      this.#tell(fault, slot, 'installed');
      roster.begin(action.kind, slot, {
        by: fault.id,
        done: () => this.#tell(fault, slot, 'healed'),
      });
    } else this.#tell(fault, slot, 'skipped', { reason: refusal });
    return true;
  }

  async #strike(fault: FaultPlan, action: MemberAction, replica: ReplicaHandle): Promise<void> {
    const { budget, conditions } = this.#options;
    const position = positionOf(replica.slot);
    const { slot, worker } = replica;
    const reason = refusedStrike(action, budget, { slot, at: position });
    if (reason !== null) {
      this.#tell(fault, slot, 'skipped', { reason });
      return;
    }
    const atMs = monotonicMs();
    this.#tell(fault, slot, 'installed', {}, atMs);
    this.#installed(fault, action, replica, atMs);
    const { ends, shared, inside } = effectOf(action);
    if (ends === 'now') return worker.terminate();
    shared?.(action, conditions, position, 1);
    if (inside === undefined) return;
    if (action.kind === 'freeze') {
      void this.#freeze(fault, action, replica);
      return;
    }
    const to = this.#targets.successor(action);
    try {
      await worker.call('inject', [action, to], { deadlineMs: CALL_DEADLINE_MS });
    } catch (error) {
      // A thread that the fault itself ended does not answer.
      if (endsMember(action.kind)) return;
      const { message } = toErrorData(error);
      this.#tell(fault, slot, 'indeterminate', { reason: message });
    }
  }

  /** Not awaited, since the run may end before the freeze does. */
  async #freeze(
    fault: FaultPlan,
    action: Extract<MemberAction, { kind: 'freeze' }>,
    replica: ReplicaHandle,
  ): Promise<void> {
    const { budget } = this.#options;
    const deadlineMs = action.forMs + CALL_DEADLINE_MS;
    let state: FaultState = 'healed';
    let more: FaultMore = {};
    try {
      await replica.worker.call('inject', [action, null], { deadlineMs });
    } catch (error) {
      state = 'indeterminate';
      more = { reason: toErrorData(error).message };
    }
    budget.mend([positionOf(replica.slot)]);
    this.#thawed(replica);
    // If the member ended while it was frozen, the fault still counts as installed.
    if (!this.#closed && replica.alive) {
      this.#tell(fault, replica.slot, state, more);
    }
  }

  #thawed(replica: ReplicaHandle): void {
    replica.frozen--;
    replica.thawedMs = monotonicMs();
  }

  /** Records a fault that is now in force, and schedules its end. */
  #installed(fault: FaultPlan, action: MemberAction, replica: ReplicaHandle, atMs: number): void {
    const { budget, conditions } = this.#options;
    const position = positionOf(replica.slot);
    const { delays, shared } = effectOf(action);
    if (delays === 'disk') {
      this.#touches.begin(fault.id, () => conditions.wasDiskStruck(position, atMs));
    }
    const reason = factsOf(action.kind).ends;
    if (reason !== undefined) this.#ends(fault, action, replica, reason);
    // A frozen thread reports the end of its freeze itself.
    if (action.kind === 'freeze') {
      replica.frozen++;
      return;
    }
    if (delays === 'host') replica.slowed++;
    if (durationMs(action) === 0) return;
    const heal = (): void => {
      if (!replica.healings.delete(heal)) return;
      shared?.(action, conditions, position, -1);
      if (breaksMember(action)) budget.mend([position]);
      if (delays !== 'host') return;
      replica.slowed--;
      replica.thawedMs = monotonicMs();
    };
    replica.healings.add(heal);
    this.#healLater(fault, replica.slot, durationMs(action), heal);
  }

  /** Records the fault that ends a member. If its next write has to fail, it lives until then. */
  #ends(fault: FaultPlan, action: MemberAction, replica: ReplicaHandle, reason: string): void {
    const { ends } = effectOf(action);
    const ending = {
      by: fault.id,
      reason,
      restartMs: restartMsOf(action),
      isWiped: factsOf(action.kind).losesDisk === true,
    };
    replica.endings++;
    if (ends === 'atWrite') replica.doom ??= ending;
    else replica.ending ??= ending;
    // The member no longer lives or leads, although its thread takes a moment to end.
    if (ends === 'now') Object.assign(replica, { alive: false, serving: false });
  }

  /** Reports the fault as healed after this time. */
  #healLater(fault: FaultPlan, slot: Slot | null, afterMs: number, takeBack?: () => void): void {
    if (afterMs === 0) return;
    this.#timers.later(afterMs, () => {
      takeBack?.();
      this.#touches.over(fault.id);
      this.#tell(fault, slot, 'healed');
    });
  }

  // Links.

  #trouble(fault: FaultPlan, action: LinkAction, touched: TouchedLinks): void {
    const { plan, budget, conditions } = this.#options;
    const links = touched.parted;
    if (!plan.beyondQuorum && !budget.break(touched.apart)) {
      this.#tell(fault, null, 'skipped', { reason: OVER_BUDGET, links });
      return;
    }
    const atMs = monotonicMs();
    conditions.change(touched.links, action, 1);
    this.#tell(fault, null, 'installed', { links });
    this.#healLinks(fault, action, touched, atMs);
  }

  #healLinks(fault: FaultPlan, action: LinkAction, touched: TouchedLinks, atMs: number): void {
    const { plan, budget, conditions } = this.#options;
    // Chances may spare every message; a delay spares none.
    if (action.kind === 'link' && action.trouble.delayMaxMs === 0) {
      this.#touches.begin(fault.id, () =>
        touched.links.some((link) => conditions.wasLinkStruck(link, atMs)),
      );
    }
    this.#timers.later(action.forMs, () => {
      conditions.change(touched.links, action, -1);
      this.#touches.over(fault.id);
      if (!plan.beyondQuorum) budget.mend(touched.apart);
      this.#tell(fault, null, 'healed', { links: touched.parted });
    });
  }

  // Origin.

  async #strikeOrigin(fault: FaultPlan, action: OriginAction, at: number): Promise<boolean> {
    const { origin, budget } = this.#options;
    const struck = await origin.call('strike', [action], { deadlineMs: CALL_DEADLINE_MS });
    if (!struck) return false;
    budget.claim(at);
    this.#originStruck(fault, monotonicMs());
    return true;
  }

  #originStruck(fault: FaultPlan, atMs: number): void {
    this.#tell(fault, null, 'installed', {}, atMs);
    this.#healLater(fault, null, durationMs(fault.action));
  }

  #tell(
    fault: FaultPlan,
    slot: Slot | null,
    state: FaultState,
    more: FaultMore = {},
    atMs = monotonicMs(),
  ): void {
    this.#options.onEvent({ kind: 'fault', id: fault.id, slot, state, atMs, ...more });
  }
}

function moreOf(report: ReplicaFaultReport): FaultMore {
  if (report.state === 'skipped') return { reason: report.reason };
  return report.state === 'installed' && report.touched !== null
    ? { links: report.touched.parted }
    : {};
}

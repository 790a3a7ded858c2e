/**
 * The main thread's part of faults. It injects those whose time has come, and those whose state was
 * reached by a replica that could not apply them itself. It also takes over the faults that fired
 * in a worker, and undoes all of them.
 */
import { LockstepError, toErrorData } from '../../base/errors.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotsOf, type Slot } from '../../base/member.js';
import { createPrng, type Prng } from '../../base/prng.js';
import { Timers } from '../../io/timers.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { FaultBudget } from '../../run/faults/budget.js';
import { FaultLifecycle, type Injection } from '../../run/faults/lifecycle.js';
import type { Roster } from '../../run/faults/roster.js';
import { armsOf, waitsForState, type Arm } from '../../run/faults/state-triggers.js';
import {
  NO_TARGET,
  resolveFault,
  transferTarget,
  type ClusterView,
} from '../../run/faults/target.js';
import { factsOf, restartMsOf } from '../../scenario/faults/catalog.js';
import type { FaultPlan, MemberAction, Plan } from '../../scenario/types.js';
import { monotonicMs } from './clock.js';
import type { SharedConditions } from './conditions.js';
import { CALL_DEADLINE_MS, type ControlledWorker } from './control.js';
import { effectOf } from './effects.js';
import type { OriginControl, OriginReport, ReplicaReport } from './protocol.js';
import { leaderOf, type ReplicaHandle } from './replica-handle.js';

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

/** A fault that was sent to a replica's thread, which has not confirmed it yet. */
interface Order {
  readonly injection: Injection;
  readonly resolve: (hasTakenEffect: boolean) => void;
}

const NO_JOURNALS = 'journals are in memory, because no temporary folder is writable';
const NO_HEAP_LIMIT =
  'heap limits are set when threads start, so the scenario has to list the fault';

export class Injector {
  readonly #options: InjectorOptions;
  readonly #faults: FaultPlan[];
  readonly #draws: Prng;
  readonly #timers = new Timers();
  readonly #lifecycle: FaultLifecycle;
  /** By the fault's position. */
  readonly #orders = new Map<number, Order>();

  constructor(options: InjectorOptions) {
    const { plan, budget, onEvent } = options;
    const clock = { now: monotonicMs, later: this.#timers.later };
    this.#options = options;
    this.#faults = [...plan.faults];
    this.#draws = createPrng(plan.seed).fork('targets');
    this.#lifecycle = new FaultLifecycle({ clock, budget, onEvent });
  }

  /** Adds a fault at the next position. Resolves once the fault is armed. */
  async add(fault: FaultPlan): Promise<void> {
    const at = this.#faults.push(fault) - 1;
    const { origin, runsOut, keepsJournals } = this.#options;
    const lacksLimit = fault.action.kind === 'outOfMemory' && !runsOut;
    if (lacksLimit || (restartMsOf(fault.action) !== null && !keepsJournals)) {
      const reason = lacksLimit ? NO_HEAP_LIMIT : NO_JOURNALS;
      this.#lifecycle.report(fault, NO_TARGET, 'skipped', { reason });
      return;
    }
    if (!waitsForState(fault)) return;
    // Arm the origin first: a member may reach the state and report it at once.
    await origin.call('arm', [{ at, fault }], { deadlineMs: CALL_DEADLINE_MS });
    await Promise.all(this.#living().map((replica) => this.#arm(replica, { at, fault })));
  }

  /** The faults whose state a newly started member has to watch for. */
  arms(): Arm[] {
    return armsOf(this.#faults);
  }

  /** Resolves once the fault has taken effect. False: it has nothing to act on at this moment. */
  async inject(at: number): Promise<boolean> {
    const fault = this.#faults[at]!;
    const target = resolveFault(fault, this.#view(fault));
    if (target === null) return false;
    this.#options.budget.claim(at);
    return this.#lifecycle.injectAsync(fault, target, (injection) => this.#apply(at, injection));
  }

  replicaReported(report: ReplicaFaultReport): void {
    const { at, atMs } = report;
    const fault = this.#faults[at]!;
    switch (report.state) {
      case 'due':
        return this.#options.onEvent({ kind: 'due', id: fault.id, atMs });
      case 'skipped':
        return this.#lifecycle.report(fault, report.target, 'skipped', {
          reason: report.reason,
          atMs,
        });
      case 'fired':
        this.#lifecycle.adopt(fault, report.target, (injection) => this.#track(injection, atMs));
        return;
      case 'confirmed':
        return this.#confirmOrder(at, atMs);
      case 'healed':
        return this.#lifecycle.active.find((each) => each.fault === fault)?.heal(atMs);
    }
  }

  originReported({ at, state, atMs }: OriginFaultReport): void {
    const fault = this.#faults[at]!;
    if (state === 'due') this.#options.onEvent({ kind: 'due', id: fault.id, atMs });
    else this.#lifecycle.adopt(fault, NO_TARGET, ({ confirm }) => confirm(atMs));
  }

  /** A replica's thread has ended, and its last report has arrived. Its freezes end with it. */
  exited(slot: Slot): void {
    for (const [at, { injection }] of this.#orders) {
      if (injection.target.slot === slot) this.#cancelOrder(at);
    }
    for (const { healsItself, undo } of this.#activeOn(slot)) if (healsItself) undo();
  }

  /** A replica is about to restart. Returns a function to call once it runs. */
  restarting(slot: Slot): () => void {
    return this.#lifecycle.takeCrashes(slot);
  }

  /** A replica has left the cluster. Its successor must not inherit its faults. */
  retired(slot: Slot): void {
    this.#lifecycle.takeCrashes(slot)();
    for (const { undo } of this.#activeOn(slot)) undo();
  }

  /** Whether a fault affected any traffic; null: nobody counts that. */
  touched(fault: string): boolean | null {
    return this.#lifecycle.hasHit(fault);
  }

  close(): void {
    this.#lifecycle.stop();
    this.#timers.clear();
    for (const at of this.#orders.keys()) this.#cancelOrder(at);
  }

  /** Arms a fault in a replica's thread. A member that is ending may fail to answer. */
  async #arm(replica: ReplicaHandle, arm: Arm): Promise<void> {
    try {
      await replica.worker.call('arm', [arm], { deadlineMs: CALL_DEADLINE_MS });
    } catch (error) {
      if (replica.ending === null) throw error;
    }
  }

  #apply(at: number, injection: Injection): unknown {
    const { fault, target } = injection;
    const { main, shared, inside, ends } = effectOf(fault.action);
    if (main !== undefined) return main(fault.action, injection, this.#options);
    if (inside !== undefined && ends !== 'now') return this.#order(at, injection);
    const atMs = monotonicMs();
    shared?.(fault.action, this.#options.conditions, target, 1);
    const killed = ends === 'now' ? this.#victims(injection) : [];
    const terminated = Promise.all(killed.map(({ worker }) => worker.terminate()));
    this.#track(injection, atMs);
    return terminated;
  }

  /**
   * Sends a fault to its replica. The confirmation comes over the report port, in order with the
   * replica's other events. The response to the call matters only if it is an error.
   */
  #order(at: number, injection: Injection): Promise<boolean> {
    const action = injection.fault.action as MemberAction;
    const replica = this.#replica(injection.target.slot!)!;
    const to = transferTarget(action, (slot) => this.#replica(slot)?.member);
    return new Promise((resolve, reject) => {
      const order = { injection, resolve };
      this.#orders.set(at, order);
      const deadlineMs = CALL_DEADLINE_MS + this.#freezesMs(replica);
      replica.worker
        .call('inject', [{ at, action, to, sentMs: monotonicMs() }], { deadlineMs })
        .catch((error: unknown) => {
          const { code, message } = toErrorData(error);
          // After an exit the confirmation may still arrive, so `exited` decides.
          if (this.#orders.get(at) !== order || code === 'workerExited') return;
          if (code === 'notLeader') this.#cancelOrder(at);
          else reject(new LockstepError(code, message));
        });
      if (replica.frozen > 0) this.#confirmFreezes(replica.slot, monotonicMs());
    });
  }

  #confirmOrder(at: number, atMs: number): void {
    const order = this.#orders.get(at);
    if (order === undefined) return;
    this.#orders.delete(at);
    this.#track(order.injection, atMs);
    order.resolve(true);
  }

  #cancelOrder(at: number): void {
    const { injection, resolve } = this.#orders.get(at)!;
    this.#orders.delete(at);
    injection.undo();
    resolve(false);
  }

  /** A frozen thread cannot confirm further freezes, but they are in effect already. */
  #confirmFreezes(slot: Slot, atMs: number): void {
    for (const [at, { injection }] of this.#orders) {
      if (freezeMsOf(injection, slot) > 0) this.#confirmOrder(at, atMs);
    }
  }

  /** The sum of a replica's freezes, both active and ordered. */
  #freezesMs({ slot }: ReplicaHandle): number {
    const ordered = [...this.#orders.values()].map(({ injection }) => injection);
    return [...this.#lifecycle.active, ...ordered].reduce(
      (sum, each) => sum + freezeMsOf(each, slot),
      0,
    );
  }

  /** Records a fault that has taken effect, in whichever thread, and how it is undone. */
  #track(injection: Injection, atMs: number): void {
    const { conditions } = this.#options;
    const { fault, target } = injection;
    const { shared, hits, host } = effectOf(fault.action);
    // A frozen thread reports the end of its freeze itself.
    injection.healsItself = host === 'frozen';
    injection.confirm(atMs);
    injection.onUndo(() => shared?.(fault.action, conditions, target, -1));
    const hasHit = hits?.(fault.action, conditions, target, atMs);
    if (hasHit !== undefined) injection.countsIf(hasHit);
    for (const replica of this.#victims(injection)) {
      recordCrash(fault, replica);
      if (host === undefined) continue;
      replica[host]++;
      injection.onUndo(() => {
        replica[host]--;
        replica.thawedMs = monotonicMs();
      });
    }
    if (host === 'frozen') this.#confirmFreezes(target.slot!, atMs);
  }

  #victims({ target }: Injection): ReplicaHandle[] {
    if (target.links !== null) return [];
    return this.#options.replicas.filter(
      ({ slot }) => slot === target.slot || target.down.includes(positionOf(slot)),
    );
  }

  #activeOn(slot: Slot): Injection[] {
    return this.#lifecycle.active.filter(({ target }) => target.slot === slot);
  }

  #replica(slot: Slot): ReplicaHandle | undefined {
    return this.#options.replicas.find((replica) => replica.slot === slot);
  }

  #living(): ReplicaHandle[] {
    return this.#options.replicas.filter(({ alive, ending }) => alive && ending === null);
  }

  #view({ id }: FaultPlan): ClusterView<ReplicaHandle> {
    const { replicas, roster } = this.#options;
    const living = this.#living();
    return {
      slots: slotsOf(REPLICAS_MAX),
      seated: replicas.map(({ slot }) => slot),
      roster,
      living,
      leader: leaderOf(living),
      isFrozen: (replica) => this.#freezesMs(replica) > 0,
      lastOf: ({ last }) => last,
      draw: (bound) => this.#draws.below(id, bound),
    };
  }
}

/** For how long a fault freezes this replica; 0: it does not. */
function freezeMsOf({ fault: { action }, target }: Injection, slot: Slot): number {
  return action.kind === 'freeze' && target.slot === slot ? action.forMs : 0;
}

/** Records that a fault crashes the replica, if it does, so that its exit is expected. */
function recordCrash({ id, action }: FaultPlan, replica: ReplicaHandle): void {
  const { ends: reason, losesDisk = false } = factsOf(action.kind);
  if (reason === undefined) return;
  const { ends } = effectOf(action);
  const ending = { by: id, reason, restartMs: restartMsOf(action), isWiped: losesDisk };
  if (ends === 'atWrite') replica.endingAtWrite ??= ending;
  else replica.ending ??= ending;
  // The replica neither lives nor leads from here on, although its thread takes a moment to end.
  if (ends === 'now') Object.assign(replica, { alive: false, serving: false });
}

/**
 * The lifecycle of a fault, on every driver. Once target.ts has resolved the target, it reserves
 * the budget, applies the driver's effect, reports the fault when it has taken effect, and undoes
 * it after its duration. Each fault undoes only its own share, so overlapping faults never cut each
 * other short. `inject` is synchronous, because a fault may fire in the middle of a replica's turn.
 */
import { toErrorData } from '../../base/errors.js';
import { positionOf, type Slot } from '../../base/member.js';
import { durationMs, endsMember, restartMsOf } from '../../scenario/faults/catalog.js';
import type { FaultPlan } from '../../scenario/types.js';
import type { FaultEvent, FaultState } from '../driver.js';
import { OVER_BUDGET, type FaultBudget } from './budget.js';
import { replicaTarget, type FaultTarget } from './target.js';

/** Real or virtual time, in milliseconds. */
export interface Clock {
  readonly now: () => number;
  readonly later: (afterMs: number, happen: () => void) => void;
}

export interface LifecycleOptions {
  readonly clock: Clock;
  /** Null: faults may take down any number of replicas. */
  readonly budget: FaultBudget | null;
  readonly onEvent: (event: FaultEvent) => void;
}

/** One fault on its target, as its effect sees it. */
export interface Injection {
  readonly fault: FaultPlan;
  readonly target: FaultTarget;
  /** An effect that sets this calls `heal` itself. Otherwise the clock does, after the duration. */
  healsItself: boolean;
  /**
   * Reports that the fault has taken effect. This is implied when the effect returns, so an effect
   * calls it only if other events follow from the fault before then.
   */
  readonly confirm: (atMs?: number) => void;
  readonly onUndo: (undo: () => void) => void;
  /** The fault counts as triggered only if this becomes true before it is healed. */
  readonly countsIf: (hasHit: () => boolean) => void;
  /** Undoes the fault and releases its budget, without a report. A second call has no effect. */
  readonly undo: () => void;
  /** Undoes the fault and reports its end. */
  readonly heal: (atMs?: number) => void;
}

/** Returns false if it finds nothing to act on at this moment. */
export type Effect = (injection: Injection) => unknown;

export class FaultLifecycle {
  readonly #options: LifecycleOptions;
  /** Faults whose end or restart is still to come. */
  readonly #active = new Set<Injection>();
  /** A replica's position, once for each crash that the budget counts until it is back. */
  #crashes: number[] = [];
  /** Faults whose effect got no response in time. They may still be confirmed. */
  readonly #unanswered = new WeakSet<Injection>();
  readonly #hits = new Map<string, () => boolean>();
  #isStopped = false;

  constructor(options: LifecycleOptions) {
    this.#options = options;
  }

  get active(): readonly Injection[] {
    return [...this.#active];
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Returns false if the fault has nothing to act on at this moment, so it may be tried again. */
  inject(fault: FaultPlan, target: FaultTarget, effect: Effect): boolean {
    return !this.#reserve(fault, target) || this.adopt(fault, target, effect);
  }

  /** As `inject`, for a fault whose budget is already reserved, as a replica's thread does. */
  adopt(fault: FaultPlan, target: FaultTarget, effect: Effect): boolean {
    const injection = this.#begin(fault, target);
    return this.#complete(injection, effect(injection));
  }

  /**
   * As `inject`, for an effect that has to wait for a response. If it fails, the outcome is unknown
   * and the budget stays reserved. Errors: harness, so that the run ends.
   */
  async injectAsync(fault: FaultPlan, target: FaultTarget, effect: Effect): Promise<boolean> {
    if (!this.#reserve(fault, target)) return true;
    const injection = this.#begin(fault, target);
    try {
      const result = effect(injection);
      return this.#complete(injection, result instanceof Promise ? await result : result);
    } catch (error) {
      const { code, message } = toErrorData(error);
      this.report(fault, target, 'indeterminate', { reason: message });
      if (code === 'harness') throw error;
      this.#unanswered.add(injection);
      return true;
    }
  }

  /**
   * Schedules the restart of a crashed replica, if its fault has one.
   *
   * @param restart  calls `done` once the replica runs
   */
  restartLater(fault: FaultPlan, slot: Slot, restart: (done: () => void) => void): void {
    const restartMs = restartMsOf(fault.action);
    if (restartMs === null) return;
    const downtime = this.#begin(fault, replicaTarget(slot));
    this.#active.add(downtime);
    this.later(restartMs, () => {
      this.#active.delete(downtime);
      restart(() => {
        this.takeCrashes(slot)();
        downtime.heal();
      });
    });
  }

  /** Returns a function that releases the budget of this replica's crashes so far. */
  takeCrashes(slot: Slot): () => void {
    const position = positionOf(slot);
    const taken = this.#crashes.filter((at) => at === position);
    this.#crashes = this.#crashes.filter((at) => at !== position);
    return () => this.#options.budget?.mend(taken);
  }

  /** Whether a fault affected any traffic; null: its effect does not count that. */
  hasHit(fault: string): boolean | null {
    return this.#hits.get(fault)?.() ?? null;
  }

  later(afterMs: number, happen: () => void): void {
    if (this.#isStopped) return;
    this.#options.clock.later(afterMs, () => {
      if (!this.#isStopped) happen();
    });
  }

  /** Cancels everything that is scheduled. Active faults stay in force. */
  stop(): void {
    this.#isStopped = true;
  }

  report(
    { id }: FaultPlan,
    { slot, links }: FaultTarget,
    state: FaultState,
    details: { readonly reason?: string; readonly atMs?: number | undefined } = {},
  ): void {
    const { clock, onEvent } = this.#options;
    const hasHit = state === 'healed' ? this.hasHit(id) : null;
    if (hasHit !== null) this.#hits.set(id, () => hasHit);
    const atMs = details.atMs ?? clock.now();
    onEvent({
      kind: 'fault',
      id,
      slot,
      state,
      ...details,
      atMs,
      ...(links && { links: links.parted }),
    });
  }

  /** Returns false if the fault is skipped. */
  #reserve(fault: FaultPlan, target: FaultTarget): boolean {
    const reason = reserve(target, this.#options.budget);
    if (reason !== null) this.report(fault, target, 'skipped', { reason });
    return reason === null;
  }

  #begin(fault: FaultPlan, target: FaultTarget): Injection {
    const { budget } = this.#options;
    const reserved = [...budgetedPositions(target, budget)];
    const undos: (() => void)[] = [];
    let isConfirmed = false;
    const injection: Injection = {
      fault,
      target,
      healsItself: false,
      confirm: (atMs) => {
        if (isConfirmed) return;
        isConfirmed = true;
        if (endsMember(fault.action.kind)) this.#crashes = this.#crashes.concat(reserved.splice(0));
        if (durationMs(fault.action) > 0) this.#active.add(injection);
        this.report(fault, target, 'installed', { atMs });
        if (this.#unanswered.has(injection)) this.#healLater(injection);
      },
      onUndo: (undo) => undos.push(undo),
      countsIf: (hasHit) => this.#hits.set(fault.id, hasHit),
      undo: () => {
        this.#active.delete(injection);
        budget?.mend(reserved.splice(0));
        for (const undo of undos.splice(0)) undo();
      },
      heal: (atMs) => {
        injection.undo();
        this.report(fault, target, 'healed', { atMs });
      },
    };
    return injection;
  }

  #complete(injection: Injection, result: unknown): boolean {
    if (result === false) {
      injection.undo();
      return false;
    }
    injection.confirm();
    this.#healLater(injection);
    return true;
  }

  #healLater({ fault, healsItself, heal }: Injection): void {
    const forMs = durationMs(fault.action);
    if (forMs > 0 && !healsItself) this.later(forMs, heal);
  }
}

/** Reserves the budget for a target. Returns why its fault has to be skipped; null: it does not. */
export function reserve(target: FaultTarget, budget: FaultBudget | null): string | null {
  if (target.refusal !== null) return target.refusal;
  return budget?.break(budgetedPositions(target, budget)) === false ? OVER_BUDGET : null;
}

/** Without a limit, partitions are not counted, so that any number of them may overlap. */
function budgetedPositions(
  { links, down }: FaultTarget,
  budget: FaultBudget | null,
): readonly number[] {
  return links !== null && budget?.tolerated === Infinity ? [] : down;
}

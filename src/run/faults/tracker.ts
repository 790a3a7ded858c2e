/** The state of each fault of a run: waiting, due or decided, and how long the recovery took. */
import { tenths } from '../../base/duration-text.js';
import { slotsOf, type Slot } from '../../base/member.js';
import { formatDuration } from '../../base/units.js';
import type { ReplicaEvent } from '../../core/replica/types.js';
import type { Span } from '../liveness/spans.js';
import { RecoveryWatch, type Recovery } from '../liveness/recovery.js';
import type { FaultStatus, FaultSummary, Reason } from '../types.js';
import { dueAfter, startedAt, type Followed } from './after.js';
import { PendingRestarts } from './pending-restarts.js';
import { stateText } from './state-triggers.js';
import { untriggeredFaults } from '../required-faults.js';
import { StepDowns } from './step-downs.js';
import type { Driver, FaultEvent, MemberChange, RunningCluster } from '../driver.js';
import { HoldBack } from './hold-back.js';
import { selectionText, targetWord } from '../../scenario/faults/links.js';
import { hasHit, hitBy, countRefusal, type Counted } from './fault-hits.js';
import { whyNotInjected, whyNotSeen } from '../supported-faults.js';
import type { FaultKind, FaultPlan, Plan, Trigger } from '../../scenario/types.js';
import { durationMs, factsOf, isMembershipAction } from '../../scenario/faults/catalog.js';

interface FaultRecord extends Followed {
  /** When the fault was added to a run in progress; null: it was there from the start. */
  readonly sinceMs: number | null;
  /** Its state was reached, but by a member that could not apply the fault itself. */
  isDue: boolean;
  target: Slot | null;
  /** The members that a fault of links separated. */
  links: string | null;
  reason: string | null;
  recovery: Recovery | null;
  /**
   * How often the fault fired, if it counts only once it has. Hits of the origin's faults are
   * counted by the origin.
   */
  hits: number;
  /** How often it was injected again, because a leader had not stepped down. */
  repeats: number;
}

/** A transfer times out if its successor is starved. This many in a row outlast the stall limit. */
const REPEATS_MAX = 10;
const TOO_LATE = 'the run ended before the fault was due';

export class FaultTracker {
  readonly pendingRestarts = new PendingRestarts();
  readonly #plan: Plan;
  readonly #driver: Driver;
  readonly #recovery: RecoveryWatch;
  readonly #faults: FaultRecord[] = [];
  readonly #byId = new Map<string, FaultRecord>();
  readonly #stepDowns = new StepDowns();
  /**
   * Installed faults after which nothing new was stored. `last`: the last sequence stored by then.
   */
  #idle: { readonly record: FaultRecord; last: number }[] = [];
  readonly #holdBack: HoldBack | null;
  /** Positions of the faults that have to be injected again. */
  readonly #repeats: number[] = [];
  #isOver = false;
  #last = 0;
  #firstDeliveryMs: number | null = null;

  constructor(plan: Plan, driver: Driver) {
    this.#plan = plan;
    this.#driver = driver;
    const { holdBack, faults } = plan;
    this.#holdBack = holdBack === undefined ? null : new HoldBack(holdBack, faults.length);
    this.#recovery = new RecoveryWatch(slotsOf(plan.replicas));
    for (const fault of plan.faults) this.add(fault, null);
  }

  /** In the order of their positions. */
  get plans(): readonly FaultPlan[] {
    return this.#faults.map(({ fault }) => fault);
  }

  // Events of the run.

  /**
   * Returns the fault's position.
   *
   * @param sinceMs  when the fault was added to a run in progress; null: it is one of the plan's
   */
  add(fault: FaultPlan, sinceMs: number | null): number {
    const cannot = whyNotInjected(fault, this.#plan, this.#driver);
    const unseen = cannot === null ? whyNotSeen(fault, this.#driver) : null;
    const reason = cannot ?? unseen;
    const record: FaultRecord = {
      fault,
      sinceMs,
      status: cannot !== null ? 'skipped' : unseen === null ? 'waiting' : 'uncovered',
      isDue: false,
      target: null,
      links: null,
      atMs: null,
      overMs: null,
      decidedMs: reason === null ? null : (sinceMs ?? Number.NEGATIVE_INFINITY),
      reason,
      recovery: null,
      hits: 0,
      repeats: 0,
    };
    this.#byId.set(fault.id, record);
    return this.#faults.push(record) - 1;
  }

  event(event: FaultEvent): void {
    const record = this.#record(event.id);
    if (event.state === 'healed') return this.#healed(record, event);
    record.status = event.state;
    record.target = event.slot;
    record.links = event.links?.text ?? null;
    record.reason = event.reason ?? null;
    record.decidedMs = event.atMs;
    if (event.state !== 'installed') return;
    const { slot, atMs, links } = event;
    const hit = slot === null ? (links?.outvoted ?? []) : [slot];
    const { action } = record.fault;
    const { keepsWorking: isAtWork = false, countedBy, deposes } = factsOf(action.kind);
    const returns = this.pendingRestarts.installed(record.fault, slot);
    record.atMs = atMs;
    record.recovery = this.#recovery.fault(atMs, hit, { isAtWork, returns });
    if (countedBy === 'progress') this.#idle.push({ record, last: this.#last });
    if (slot === null || deposes === undefined) return;
    const failed = (status: FaultStatus, reason: string): void => {
      if (status !== 'uncovered' || !this.#repeat(record)) this.#failed(record, status, reason);
    };
    this.#stepDowns.add({ deposes, slot, atMs, failed });
  }

  /** With `holdBack`, a step-down that did not depose its leader is due again. */
  #repeat(record: FaultRecord): boolean {
    const isEnabled = this.#holdBack !== null && this.#plan.heal === undefined && !this.#isOver;
    if (!isEnabled || record.repeats++ >= REPEATS_MAX) return false;
    Object.assign(record, { status: 'waiting', isDue: true, recovery: null });
    this.#repeats.push(this.#faults.indexOf(record));
    return true;
  }

  takeRepeats(): number[] {
    return this.#repeats.splice(0);
  }

  /** Has the origin publish what no fault needs any more. Null: nothing changes. */
  holdBack(cluster: Pick<RunningCluster, 'holdBack' | 'now'>): Promise<void> | null {
    const holdBack = this.#holdBack;
    if (holdBack === null || cluster.holdBack === undefined) return null;
    const pending = this.#faults.filter((record) => this.#needsTraffic(record));
    const share = holdBack.shareFor(
      pending.length + Number(this.#stepDowns.isUnderWay(cluster.now())),
    );
    if (share === null) return null;
    return cluster
      .holdBack(share)
      .then((limit) => holdBack.published(limit, this.#last, cluster.now()));
  }

  /** A fault that waits for a state holds nothing back, since the state may need those messages. */
  #needsTraffic(record: FaultRecord): boolean {
    if (record.sinceMs !== null || (record.fault.trigger.kind === 'state' && !record.isDue))
      return false;
    let next = record;
    while (next.status === 'waiting') {
      const { trigger } = next.fault;
      if (trigger.kind !== 'after') return true;
      next = this.#record(trigger.fault);
      if (startedAt(next, trigger) !== null) return true;
    }
    return false;
  }

  firstDelivery(atMs: number): void {
    this.#firstDeliveryMs = atMs;
  }

  due(id: string): void {
    this.#record(id).isDue = true;
  }

  /** A report of a member may show that one of its faults has fired. */
  replica(slot: Slot, atMs: number, event: ReplicaEvent): void {
    this.#stepDowns.event(slot, atMs, event);
    if (event.kind === 'propose' && event.refused !== null) {
      this.#refused(slot, atMs, event.refused.code);
    }
    const kind = hitBy(event);
    const recovery = kind === null ? null : this.#hitOnce(slot, atMs, kind);
    if (recovery !== null && event.kind === 'propose')
      this.#recovery.storedByFault(recovery, event.first);
    if (event.kind !== 'role') return;
    if (event.cause === 'overrun') this.#overrun(slot);
    if (event.role === 'leader') this.#recovery.leader(slot, atMs);
  }

  /** The log of this member refused a proposal. */
  #refused(slot: Slot, atMs: number, code: string): void {
    const armed = this.#faults.filter(({ fault: { action }, target, overMs }) => {
      const isOf = action.kind === 'failPropose' && action.code === code && target === slot;
      return isOf && (overMs === null || atMs <= overMs);
    });
    countRefusal(armed, atMs);
  }

  /**
   * One event proves one fault: the first that is still in effect and has not fired. Returns that
   * fault's recovery.
   */
  #hitOnce(slot: Slot, atMs: number, kind: FaultKind): Recovery | null {
    const record = this.#faults.find(({ fault, target, hits, overMs }) => {
      return (
        fault.action.kind === kind && target === slot && hits === 0 && atMs <= (overMs ?? atMs)
      );
    });
    if (record === undefined) return null;
    record.hits = 1;
    return record.recovery;
  }

  /** This leader stepped down because it was overrun. */
  #overrun(slot: Slot): void {
    for (const record of this.#faults) {
      if (record.fault.action.kind === 'overrun' && record.target === slot) record.hits = 1;
    }
  }

  /** An armed fault that hit nothing by the end did not happen. */
  ended(counted: Counted, nowMs: number): void {
    this.#isOver = true;
    this.#stepDowns.ended();
    // If the mirror never reached the end, messages were waiting although none was stored.
    if (this.#last < (counted.originLast ?? 0))
      for (const { record } of this.#idle) record.hits = 1;
    for (const record of this.#faults) {
      if (
        record.status === 'installed' &&
        isMembershipAction(record.fault.action) &&
        record.hits === 0
      ) {
        this.#failed(record, 'indeterminate', 'its member, the majority or the run ended first');
      }
      if (record.status !== 'installed' || hasHit(record, this.#faults, counted)) continue;
      this.#failed(record, 'uncovered', 'armed, but no traffic matched');
      record.decidedMs = nowMs;
    }
  }

  progress(slot: Slot, atMs: number, last: number): void {
    this.#recovery.progress(slot, atMs, last);
    this.#last = Math.max(this.#last, last);
    this.#holdBack?.progress(this.#last, atMs);
    if (this.#idle.length === 0) return;
    this.#idle = this.#idle.filter((idle) => {
      const { record } = idle;
      if (atMs <= record.atMs!) idle.last = Math.max(idle.last, last);
      else if (record.target === slot || last > idle.last) record.hits = 1;
      return record.hits === 0;
    });
  }

  /** @param by  the fault that ended this member; not given: no fault of the run did */
  gone(slot: Slot, by?: string): void {
    this.#recovery.gone(slot);
    this.#stepDowns.gone(slot);
    // Faults that held the member down hold nobody any more, and will not report their end.
    for (const record of this.#faults) if (record.target === slot) record.overMs ??= record.atMs;
    if (by === undefined) return;
    const record = this.#record(by);
    if (isMembershipAction(record.fault.action)) return;
    record.hits = 1;
    this.pendingRestarts.ended(record.fault, slot);
  }

  changed(change: MemberChange): void {
    this.pendingRestarts.changed(change);
    if (change.state === 'removed') this.#recovery.gone(change.slot);
    if (change.state === 'joined') this.#recovery.returned(change.slot);
  }

  /** The target did not exist when the fault was due, nor while the run waited for it. */
  gaveUp(fault: FaultPlan, nowMs: number, reason: string): void {
    this.#decide(fault, 'uncovered', nowMs, reason);
  }

  /**
   * The request to inject the fault failed or was not answered, so nobody knows whether it fired.
   */
  unanswered(fault: FaultPlan, nowMs: number, reason: string): void {
    this.#decide(fault, 'indeterminate', nowMs, reason);
  }

  /** Faults that still wait will not happen: one of them, or all at the end of the run. */
  lastSeen(seen: ReadonlyMap<string, number>, nowMs: number, only?: number): void {
    this.#faults.forEach((record, at) => {
      if (record.status !== 'waiting' || (only !== undefined && only !== at)) return;
      const { id, trigger } = record.fault;
      record.status = 'uncovered';
      record.decidedMs = nowMs;
      const hasBegun =
        trigger.kind === 'after' && startedAt(this.#record(trigger.fault), trigger) !== null;
      record.reason =
        hasBegun || trigger.kind === 'time'
          ? this.#tooLate(nowMs)
          : unmet(trigger, seen.get(id) ?? 0, only !== undefined);
    });
  }

  // Questions about the run.

  /**
   * Whether a fault has to be injected now: its time has come, or its state was reached elsewhere.
   */
  isDue({ id, trigger }: FaultPlan, firstDeliveryMs: number | null, nowMs: number): boolean {
    const { status, isDue } = this.#record(id);
    if (status !== 'waiting') return false;
    switch (trigger.kind) {
      case 'time':
        return firstDeliveryMs !== null && nowMs - firstDeliveryMs >= trigger.atMs;
      case 'state':
        return isDue;
      case 'after': {
        const dueMs = dueAfter(this.#record(trigger.fault), trigger);
        return dueMs !== null && nowMs >= dueMs;
      }
    }
  }

  /**
   * Whether a fault still has to be injected or take effect although everything is mirrored. A
   * fault whose time is still to come is not waited for, since the load is over.
   */
  isUnderWay(begun: ReadonlySet<number>, nowMs: number): boolean {
    const isOpen = this.#faults.some((record, at) => {
      const { fault, status, isDue, atMs, hits } = record;
      if (status === 'waiting') return isDue && !begun.has(at);
      const { endsWithinMs } = factsOf(fault.action.kind);
      if (endsWithinMs === undefined || status !== 'installed') return false;
      return hits === 0 && nowMs - atMs! <= endsWithinMs;
    });
    return isOpen || this.#stepDowns.isUnderWay(nowMs);
  }

  hasWaiting(): boolean {
    return this.#faults.some(({ status }) => status === 'waiting');
  }

  /** Faults that the driver cannot inject or cannot see due, by their position in the plan. */
  impossible(): number[] {
    return this.#faults.flatMap(({ status }, at) => (status === 'waiting' ? [] : [at]));
  }

  /** Faults whose state was not reached in time, by their position in the plan. */
  expired(sinceMs: number, nowMs: number): number[] {
    return this.#faults.flatMap(({ fault: { trigger }, sinceMs: addedMs, status, isDue }, at) =>
      status === 'waiting' &&
      !isDue &&
      trigger.kind === 'state' &&
      nowMs - Math.max(sinceMs, addedMs ?? sinceMs) > trigger.withinMs
        ? [at]
        : [],
    );
  }

  isDecided(id: string): boolean {
    return this.#record(id).status !== 'waiting';
  }

  /** When a fault or `holdBack` kept all messages from the mirror. */
  silences(): Span[] {
    const stalls = this.#faults.flatMap(({ fault: { action }, atMs }) =>
      factsOf(action.kind).silences && atMs !== null
        ? [{ fromMs: atMs, toMs: atMs + durationMs(action) }]
        : [],
    );
    return stalls.concat(this.#holdBack?.idleTimes ?? []);
  }

  planOf(id: string): FaultPlan {
    return this.#record(id).fault;
  }

  /** The required faults that did not happen. */
  unmet(): Reason[] {
    return untriggeredFaults(this.#plan, this.#faults, this.#driver.name);
  }

  /** @param zeroMs  the time that becomes 0 in the summary */
  summaries(zeroMs: number): FaultSummary[] {
    return this.#faults.map((record) => summaryOf(record, zeroMs));
  }

  summary(id: string, zeroMs: number): FaultSummary {
    return summaryOf(this.#record(id), zeroMs);
  }

  #decide({ id }: FaultPlan, status: FaultStatus, decidedMs: number, reason: string): void {
    if (!this.isDecided(id)) Object.assign(this.#record(id), { status, decidedMs, reason });
  }

  #healed(record: FaultRecord, { slot, atMs }: FaultEvent): void {
    record.overMs ??= atMs;
    if (isMembershipAction(record.fault.action)) {
      record.hits = 1;
      record.recovery!.caughtUpMs = atMs - record.atMs!;
    }
    if (record.recovery !== null) this.#recovery.healed(record.recovery);
    if (slot !== null && this.pendingRestarts.healed(record.fault, slot))
      this.#recovery.returned(slot);
  }

  /** The fault was installed but had no effect, so there is nothing to recover from. */
  #failed(record: FaultRecord, status: FaultStatus, reason: string): void {
    Object.assign(record, { status, reason });
    if (status === 'uncovered') record.recovery = null;
  }

  #tooLate(nowMs: number): string {
    const sinceMs = this.#firstDeliveryMs;
    if (sinceMs === null) return TOO_LATE;
    return `${TOO_LATE}, after ${formatDuration(tenths(nowMs - sinceMs))}`;
  }

  #record(id: string): FaultRecord {
    return this.#byId.get(id)!;
  }
}

function summaryOf(record: FaultRecord, zeroMs: number): FaultSummary {
  const { fault, status, target, links, atMs, reason, recovery } = record;
  return {
    kind: fault.action.kind,
    target: target ?? links ?? targetText(fault),
    status: status === 'waiting' ? 'uncovered' : status,
    ...(reason === null ? {} : { reason }),
    atMs: atMs === null ? null : tenths(atMs - zeroMs),
    newLeaderMs: tenthsOrNull(recovery?.newLeaderMs),
    firstMessageMs: tenthsOrNull(recovery?.firstMessageMs),
    caughtUpMs: tenthsOrNull(recovery?.caughtUpMs),
  };
}

function unmet(trigger: Exclude<Trigger, { kind: 'time' }>, seen: number, inTime: boolean): string {
  if (trigger.kind === 'after') return `${trigger.fault} was not injected`;
  const waited = inTime ? `waited ${trigger.withinMs / 1000} s` : 'waited';
  if (trigger.state.kind === 'phase' && trigger.state.phase === 'snapshot') {
    return `${waited} for phase = snapshot; no member lacked more than log.keep`;
  }
  if (trigger.state.kind === 'moment')
    return `${waited} for ${stateText(trigger.state)}, which never came`;
  return `${waited} for ${stateText(trigger.state)}; last seen ${seen.toLocaleString('en')}`;
}

function targetText({ action, target }: FaultPlan): string {
  if (target !== null) return targetWord(target);
  if ('who' in action) return typeof action.who === 'string' ? action.who : targetWord(action.who);
  return 'links' in action ? selectionText(action.links) : factsOf(action.kind).strikes;
}

function tenthsOrNull(ms: number | null | undefined): number | null {
  return ms === null || ms === undefined ? null : tenths(ms);
}

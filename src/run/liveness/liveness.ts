/**
 * Tracks what is required of a cluster during a run, and since when: progress of the mirror, each
 * replica catching up, and a leader. All of it is required within the user's limit, and only while
 * a majority takes part. A run that misses a limit is stalled, or inconclusive on a busy machine.
 */
import { beyondLimit } from '../../base/duration-text.js';
import { slotsOf, type Slot } from '../../base/member.js';
import { Availability } from './availability.js';
import { Busy, type Delay } from './busy.js';
import { ConsumerOutages } from './consumer-outages.js';
import { coveredMs, Spans, type Span } from './spans.js';
import { StallClock, type Stall } from './stall.js';
import { ReplicaProgress, type Lag } from './replica-progress.js';
import type { Reason } from '../types.js';
import type { FaultEvent, MemberChange } from '../driver.js';
import { endsMember, factsOf, isLinkAction, durationMs } from '../../scenario/faults/catalog.js';
import type { FaultAction, FaultPlan, Plan } from '../../scenario/types.js';

/** Time beyond the limit before a run stops waiting for what is required. */
const GRACE_MS = 3_000;
/** A busy machine gets up to this many times as long. */
const BUSY_FACTOR = 4;

/** The origin's last sequence, and its time between two messages. */
export interface Target {
  readonly last: number;
  readonly paceMs: number;
}

export class Liveness {
  readonly #plan: Plan;
  readonly #limitMs: number;
  /** When a fault kept the origin from sending anything. */
  readonly #silences: () => readonly Span[];
  readonly #busy = new Busy();
  readonly #overdue: Delay[] = [];
  readonly #clock = new StallClock();
  readonly #availability: Availability;
  readonly #replicas: ReplicaProgress;
  /** Members that lead according to their own reports. */
  readonly #leading = new Set<Slot>();
  readonly #leaderless = new Spans();
  readonly #openings = new ConsumerOutages();
  /** When the mirror was stopped, as the scenario expects it to be. */
  readonly #stopped = new Spans();
  #isServed = false;
  /** Since when the run waits for nothing but the next step of a change of members. */
  #changeSinceMs: number | null = null;
  #overMs = 0;
  /** The last sequence of the origin. */
  #last = 0;
  #stall: Stall = { ms: 0, fromMs: null, toMs: null };
  #lags: readonly Lag[] = [];
  /** Times in which the mirror had no consumer after everything was mirrored. */
  #closures: readonly (Span & { readonly ms: number })[] = [];

  constructor(plan: Plan, limitMs: number, silences: () => readonly Span[]) {
    const slots = slotsOf(plan.replicas);
    this.#plan = plan;
    this.#limitMs = limitMs;
    this.#silences = silences;
    this.#availability = new Availability(slots);
    this.#replicas = new ReplicaProgress(slots, (slot) => [
      ...this.#availability.heldTimes(slot),
      ...this.#availability.withoutMajority,
    ]);
  }

  // Events of the run.

  late(late: Parameters<Busy['add']>[0]): void {
    this.#busy.add(late);
  }

  /** From now on the origin has something to deliver. */
  served(atMs: number, leader: Slot | null): void {
    this.#isServed = true;
    this.#clock.start(atMs);
    if (leader !== null) this.#leading.add(leader);
    this.#turn(atMs);
  }

  progress(slot: Slot, atMs: number, last: number): void {
    this.#clock.progress(slot, atMs, last);
    this.#replicas.progress(slot, atMs, last);
  }

  role(slot: Slot, atMs: number, isLeader: boolean): void {
    if (isLeader) this.#leading.add(slot);
    else this.#leading.delete(slot);
    this.#turn(atMs);
  }

  elected(term: number, atMs: number): void {
    this.#openings.elected(term, atMs);
  }

  /** The mirror of this member asked for a consumer, closed one, or has an answer. */
  opening(slot: Slot, atMs: number, isAnswered: boolean): void {
    if (isAnswered) this.#openings.answered(atMs);
    else if (this.#leading.has(slot) && this.takesPart(slot)) this.#openings.asked();
  }

  /** The leader's mirror stopped permanently, or continues. */
  stopped(isStopped: boolean, atMs: number): void {
    if (this.#plan.expect.mirror !== 'running') this.#stopped.turn(isStopped, atMs);
  }

  ended(slot: Slot, atMs: number): void {
    this.#availability.ended(slot, atMs);
    this.#replicas.ended(slot, atMs);
    this.role(slot, atMs, false);
  }

  returned(slot: Slot, atMs: number): void {
    this.#availability.returned(slot, atMs);
    this.#replicas.returned(slot, atMs);
    this.#turn(atMs);
  }

  changed(change: MemberChange): void {
    const { slot, state, atMs } = change;
    this.#endWaitForChange(atMs);
    this.#availability.changed(change);

    if (state === 'joined') this.returned(slot, atMs);
    else if (state === 'removed') this.ended(slot, atMs);
  }

  /** Records something that did not come and is no longer waited for. */
  overdue(delay: Delay): void {
    this.#overdue.push(delay);
  }

  /** A fault that lasts keeps members from their work until it is over. */
  fault({ id, action }: FaultPlan, event: FaultEvent): void {
    const { state, slot, atMs } = event;
    if (state === 'healed' && slot !== null && endsMember(action.kind)) {
      return this.returned(slot, atMs);
    }
    if (state === 'installed') {
      this.#cutFromOrigin(action, event);
      this.#hold(action, event);
    } else {
      this.#openings.joined(id, atMs);
      this.#availability.released(id, atMs);
    }
    this.#turn(atMs);
  }

  // Questions during the run.

  /** How much of the span some thread was late. */
  lateMs(span: Span): number {
    return this.#busy.lateMs(span);
  }

  lastOf(slot: Slot): number {
    return this.#replicas.lastOf(slot);
  }

  isReached(last: number): boolean {
    return this.#replicas.isReached(last);
  }

  lastProgressMs(): number | null {
    return this.#clock.lastProgressMs();
  }

  get hasMajority(): boolean {
    return this.#availability.hasMajority;
  }

  /** Whether a member takes part: it has not ended, is not stopped and is not cut off. */
  takesPart(slot: Slot): boolean {
    return !this.#availability.isOut(slot);
  }

  /** A leader that is frozen, or has lost its majority, may not have noticed yet. */
  canLead(leader: Slot | null): boolean {
    return leader !== null && this.hasMajority && this.takesPart(leader);
  }

  /** Whether new messages of the origin can reach the mirror, as far as this driver shows it. */
  get isOpen(): boolean {
    return this.#openings.isOpen;
  }

  /** Whether a majority will come back by itself. */
  get isChanging(): boolean {
    return this.#availability.isChanging;
  }

  get owesChange(): boolean {
    return this.#availability.owedChanges.length > 0;
  }

  /** Whether a run at rest should wait for a change of members. One that is overdue is a stall. */
  awaitsChange(nowMs: number): boolean {
    if (!this.owesChange) return false;
    if (this.isChanging || !this.hasMajority) {
      this.#changeSinceMs = null;
      return this.isChanging;
    }
    this.#changeSinceMs ??= nowMs;
    const span = { fromMs: this.#changeSinceMs, toMs: nowMs };
    if (!this.#isOverdue(nowMs - span.fromMs, span)) return true;
    this.#endWaitForChange(nowMs);
    return false;
  }

  #endWaitForChange(toMs: number): void {
    const fromMs = this.#changeSinceMs ?? toMs;
    const overMs = toMs - fromMs - this.#limitMs;
    const [owed] = this.#availability.owedChanges;
    this.#changeSinceMs = null;
    if (overMs <= 0 || owed === undefined) return;
    this.overdue({
      text: `${owed} in ${beyondLimit(toMs - fromMs, this.#limitMs)}`,
      fromMs,
      toMs,
      overMs,
    });
  }

  /** Whether waiting is pointless: everything that is required has had more time than its limit. */
  isOver(nowMs: number, last: number): boolean {
    const sinceMs = this.#clock.lastProgressMs();
    if (sinceMs === null) return false;
    if (!this.hasMajority) return !this.#availability.isChanging && nowMs - sinceMs > GRACE_MS;
    if (!this.isReached(last) && !this.#stopped.isOpen) {
      const span = { fromMs: sinceMs, toMs: nowMs };
      return this.#isOverdue(this.#progressMs(span), span);
    }
    const lags = this.#replicas.open(nowMs);
    return lags.length > 0 && lags.every((lag) => this.#isOverdue(lag.ms, lag));
  }

  /** Whether a leader or a consumer, due since then, has had more time than its limit. */
  isServiceOverdue(sinceMs: number, nowMs: number): boolean {
    const span = { fromMs: sinceMs, toMs: nowMs };
    const ms = this.isOpen ? this.#leaderMs(span) : this.#progressMs(span);
    return this.#isOverdue(ms, span);
  }

  /**
   * Whether to stop waiting after `ms` of this span. The wait grows by as much as threads were late,
   * or a little lateness would excuse a cluster that hangs permanently.
   */
  #isOverdue(ms: number, span: Span): boolean {
    const mostMs = this.#limitMs + GRACE_MS;
    return ms > mostMs && (ms > mostMs * BUSY_FACTOR || ms - this.lateMs(span) > mostMs);
  }

  // Questions at the end.

  /** Nothing is required after this time. */
  over(atMs: number, { last, paceMs }: Target): void {
    this.#overMs = atMs;
    this.#last = last;
    this.#stall = this.#clock.longest(atMs, last, paceMs, this.#exemptTimes());
    this.#lags = this.#replicas.longest(atMs);
    // While messages were still required, a missing consumer already counts as a lack of progress.
    const restsMs = this.isReached(last) ? (this.lastProgressMs() ?? 0) : Infinity;
    this.#closures = this.#openings.closedTimes.flatMap(({ fromMs, toMs }) => {
      const span = { fromMs, toMs: Math.min(toMs, atMs) };
      return toMs > restsMs ? [{ ms: this.#progressMs(span), ...span }] : [];
    });
  }

  /**
   * The longest time in which something that was required did not come: progress, a replica
   * catching up, or a consumer.
   */
  get stall(): Pick<Stall, 'ms' | 'fromMs'> {
    return [...this.#lags, ...this.#closures].reduce<Pick<Stall, 'ms' | 'fromMs'>>(
      (longest, lag) => (lag.ms > longest.ms ? lag : longest),
      this.#stall,
    );
  }

  /** The longest time without a leader that takes part, whatever the reason. */
  get unledMs(): number {
    const times = this.#leaderless.all.map(
      ({ fromMs, toMs }) => Math.min(toMs, this.#overMs) - fromMs,
    );
    return times.reduce((longest, ms) => Math.max(longest, ms), 0);
  }

  reason(delay: Delay): Reason {
    return this.#busy.reason(delay);
  }

  /**
   * Required progress that came too late, or not at all.
   *
   * @param requiresProgress  false: the mirror was expected to stop
   */
  reasons(requiresProgress: boolean): Reason[] {
    const ofMirror = requiresProgress ? [...this.#stallDelays(), ...this.#openingDelays()] : [];
    const known = [...ofMirror, ...this.#leaderDelays()];
    // A delay that affected all replicas does not count against a single one.
    const lags = this.#lags
      .map((lag) => ({ ...lag, ms: lag.ms - coveredMs(lag, known) }))
      .filter(({ ms }) => ms > this.#limitMs)
      .map((lag) => this.#lagDelay(lag));
    return [...this.#overdue, ...known, ...lags].map((delay) => this.#busy.reason(delay));
  }

  #stallDelays(): Delay[] {
    const { ms, fromMs, toMs } = this.#stall;
    if (fromMs === null || toMs === null || ms <= this.#limitMs) return [];
    const text = `no progress for ${beyondLimit(ms, this.#limitMs)}`;
    return [{ text, fromMs, toMs, overMs: ms - this.#limitMs }];
  }

  #openingDelays(): Delay[] {
    return this.#closures
      .filter(({ ms }) => ms > this.#limitMs)
      .map(({ ms, ...span }) => {
        const took = beyondLimit(ms, this.#limitMs);
        const text = `the mirror did not recreate its consumer for ${took}`;
        return { text, ...span, overMs: ms - this.#limitMs };
      });
  }

  #leaderDelays(): Delay[] {
    return this.#leaderless.all.flatMap(({ fromMs, toMs }) => {
      const span = { fromMs, toMs: Math.min(toMs, this.#overMs) };
      const ms = this.#leaderMs(span);
      if (ms <= this.#limitMs) return [];
      return [
        {
          text: `no leader for ${beyondLimit(ms, this.#limitMs)}`,
          ...span,
          overMs: ms - this.#limitMs,
        },
      ];
    });
  }

  #lagDelay({ slot, last, ms, isOpen, fromMs, toMs }: Lag): Delay {
    const text = isOpen
      ? `${slot} ended at ${last}; the origin ends at ${this.#last}`
      : `${slot} was behind and made no progress for ${beyondLimit(ms, this.#limitMs)}`;
    return { text, fromMs, toMs, overMs: ms - this.#limitMs };
  }

  /** How much of the span progress was required. */
  #progressMs(span: Span): number {
    return span.toMs - span.fromMs - coveredMs(span, this.#exemptTimes());
  }

  /** How much of the span a leader was required. */
  #leaderMs(span: Span): number {
    return span.toMs - span.fromMs - coveredMs(span, this.#availability.withoutMajority);
  }

  #exemptTimes(): readonly Span[] {
    const { withoutMajority } = this.#availability;
    return [...this.#silences(), ...withoutMajority, ...this.#stopped.all];
  }

  #cutFromOrigin({ kind }: FaultAction, { id, links, atMs }: FaultEvent): void {
    if (factsOf(kind).endsOpening === true) this.#openings.taken(atMs);
    const { unfed = [] } = links ?? {};
    const ofLeader = unfed.some((slot) => this.#leading.has(slot));
    if (unfed.length > 0) this.#openings.parted(id, atMs, ofLeader);
  }

  #hold(action: FaultAction, { id, slot, links, atMs }: FaultEvent): void {
    if (!keepsFromWork(action, this.#limitMs)) return;
    const own = slot === null ? [] : [slot];
    const { holds, keepsWorking } = factsOf(action.kind);
    const isDown = holds === true && keepsWorking !== true;
    const hold = isLinkAction(action)
      ? { slots: links?.hindered ?? [], out: links?.outvoted ?? [], isOfMember: false }
      : { slots: own, out: isDown ? own : [], isOfMember: true };
    this.#availability.held(id, hold, atMs);
  }

  #turn(atMs: number): void {
    if (!this.#isServed) return;
    const leads = [...this.#leading].some((slot) => !this.#availability.isOut(slot));
    this.#leaderless.turn(!leads, atMs);
  }
}

/** How many turns, writes and messages one step of a replica may take, each of them delayed. */
const DELAYS_A_STEP = 10;
/** If more than every other message is lost, answers may be missing for any length of time. */
const LOSS_MOST_PER_MILLION = 500_000;

/** @param limitMs  how long a lagging member may take to make progress */
function keepsFromWork(action: FaultAction, limitMs: number): boolean {
  if (durationMs(action) === 0) return false;
  if (factsOf(action.kind).onlySlows !== true) return true;
  if (!('trouble' in action)) return 'byMs' in action && action.byMs * DELAYS_A_STEP > limitMs;
  const { delayMaxMs, lossPerMillion } = action.trouble;
  return delayMaxMs * DELAYS_A_STEP > limitMs || lossPerMillion > LOSS_MOST_PER_MILLION;
}

/** The record of a run, both during it and at its end: events in, reasons and summary out. */
import { stateText } from './driver-diff.js';
import { tenths } from '../base/duration-text.js';
import type { Slot } from '../base/member.js';
import type { MirrorCondition } from '../core/mirror/types.js';
import { reasonOf, VERDICTS } from './blame.js';
import type { Judgement } from './check/judge.js';
import { mismatchText, outvoted, violations } from './reasons.js';
import { Tally } from './tally.js';
import { Timeline, type RunTimeline } from './timeline.js';
import type { FaultSummary, LedgerReport, Reason, RunSummary, Verdict } from './types.js';
import type { ClusterEvent, Driver, FaultEvent, Healed, RunningCluster } from './driver.js';
import { FaultTracker } from './faults/tracker.js';
import { Liveness } from './liveness/liveness.js';
import type { FaultPlan, Plan } from '../scenario/types.js';

/** A property that the driver checks during the run, and where it does not hold. */
export type Violation = Pick<
  Extract<ClusterEvent, { kind: 'violation' }>,
  'property' | 'slot' | 'seq' | 'text'
>;

interface Condition {
  readonly slot: Slot;
  readonly condition: MirrorCondition;
  readonly reason: string;
}

export class RunRecord {
  ledger: LedgerReport | null = null;
  readonly faults: FaultTracker;
  readonly liveness: Liveness;
  readonly #plan: Plan;
  readonly #driver: Driver;
  readonly #tally: Tally;
  readonly #timeline = new Timeline();
  readonly #reasons: Reason[] = [];
  readonly #violations: Violation[] = [];
  #servedMs: number | null = null;
  /** The replicas' content before the run. Null: the origin of a resumed run has not seen it. */
  #held: { readonly last: number; readonly messages: number } | null;
  #firstDeliveryMs: number | null = null;
  #endedMs: number | null = null;
  #originLast = 0;
  #originMessages = 0;
  /** The most that any member has held. */
  readonly #reached = { last: 0, messages: 0 };
  #isCutShort = false;
  #leader: Slot | null = null;
  /** Why the leader's mirror stopped; null: it is running. */
  #condition: Condition | null = null;

  constructor(plan: Plan, driver: Driver, resumes = false) {
    this.#held = resumes ? null : { last: 0, messages: 0 };
    this.#plan = plan;
    this.#driver = driver;
    this.#tally = new Tally(driver.unseen);
    this.faults = new FaultTracker(plan, driver);
    this.liveness = new Liveness(plan, this.stallAtMostMs, () => this.faults.silences());
  }

  get harnessFailed(): boolean {
    return this.#reasons.some(({ verdict }) => verdict === 'harness');
  }

  get stallAtMostMs(): number {
    return this.#plan.expect.stallAtMostMs[this.#driver.name];
  }

  /** A request to the cluster failed, or was not answered in time. */
  failed(error: unknown): void {
    this.#add(reasonOf(error));
  }

  /** The run ends early. Missing progress does not count against the cluster. */
  cutShort(why: string): void {
    this.#isCutShort = true;
    this.#add({ verdict: 'inconclusive', text: why });
  }

  /** The leader when the run was over; null: there was none. */
  get leader(): Slot | null {
    return this.#leader;
  }

  /** The state of that leader's mirror. */
  get mirror(): MirrorCondition {
    return this.#condition?.condition ?? 'running';
  }

  get isCutShort(): boolean {
    return this.#isCutShort;
  }

  add(event: ClusterEvent): void {
    switch (event.kind) {
      case 'replica':
        return this.#replicaEvent(event);
      case 'progress':
        this.#reached.last = Math.max(this.#reached.last, event.last);
        this.#reached.messages = Math.max(this.#reached.messages, event.messages);
        this.liveness.progress(event.slot, event.atMs, event.last);
        return this.faults.progress(event.slot, event.atMs, event.last);
      case 'fault':
        return this.#faultEvent(event);
      case 'member':
        this.#timeline.note(event.atMs, event.slot, `${event.member} ${event.state}`);
        this.liveness.changed(event);
        return this.faults.changed(event);
      case 'due':
        return this.faults.due(event.id);
      case 'firstDelivery':
        this.#firstDeliveryMs = event.atMs;
        return this.faults.firstDelivery(event.atMs);
      case 'late':
        return this.liveness.late(event);
      case 'exit':
        return this.#exited(event);
      case 'violation':
        this.#violations.push(event);
        return this.#add({ verdict: 'violated', text: `${event.property}: ${event.text}` });
      case 'harness':
        return this.#add({ verdict: 'harness', text: event.reason });
      case 'note':
        this.#held = event.held ?? this.#held;
        return this.#timeline.note(event.atMs, 'origin', event.text);
      case 'handedOut':
        return;
    }
  }

  served(atMs: number, leader: Slot | null): void {
    this.#servedMs = atMs;
    this.liveness.served(atMs, leader);
  }

  /** The run is over, and the cluster is in the state that will be judged. */
  ended(cluster: Pick<RunningCluster, 'now' | 'origin' | 'leader'>): void {
    const { rate } = this.#plan.origin;
    const { origin } = cluster;
    const atMs = cluster.now();
    this.#endedMs = atMs;
    this.#leader = cluster.leader();
    this.#originLast = origin.last;
    this.#originMessages = origin.messages;
    const paceMs = rate === null ? 0 : 1000 / rate;
    this.liveness.over(atMs, { last: origin.last, paceMs });
  }

  /** The driver healed the run and judged it. */
  async healed({ cluster, ledger, judgement, failure }: Healed): Promise<void> {
    this.served(0, null);
    this.ended(cluster);
    this.ledger = await ledger.report();
    this.faults.ended({ strikes: this.ledger.strikes }, cluster.now());
    this.faults.lastSeen(new Map(), cluster.now());
    // The copies show their differences themselves.
    if (failure === null || (judgement?.differences.length ?? 0) > 0) return;
    this.#add({ verdict: failure.verdict, text: `${failure.property}: ${failure.text}` });
  }

  isCaughtUp(living: readonly Slot[], last: number): boolean {
    const isReached = living.every((slot) => this.liveness.lastOf(slot) >= last);
    return this.#held !== null && living.length > 0 && isReached;
  }

  get isChangingMembers(): boolean {
    return this.faults.absences.awaitsNewMember || this.liveness.owesChange;
  }

  /** Whether the mirror stopped permanently and nothing is in flight: it will not catch up. */
  hasStopped(living: readonly Slot[]): boolean {
    const lasts = new Set(living.map((slot) => this.liveness.lastOf(slot)));
    return this.#condition !== null && lasts.size === 1;
  }

  isDue(fault: FaultPlan, nowMs: number): boolean {
    return this.faults.isDue(fault, this.#firstDeliveryMs, nowMs);
  }

  /** The outcome of a fault so far. */
  fault(id: string): FaultSummary {
    return this.faults.summary(id, this.#zeroMs);
  }

  /** Faults whose state was not reached in time, by their position in the plan. */
  expired(nowMs: number): number[] {
    return this.faults.expired(this.#servedMs ?? nowMs, nowMs);
  }

  reasons(judgement: Judgement | null): Reason[] {
    const reasons = [...this.#reasons];
    if (judgement !== null) reasons.push(...violations(judgement, this.#tally.mismatches));
    if (judgement?.replicas.length === 0) {
      reasons.push({ verdict: 'inconclusive', text: 'no replica was left to be compared' });
    }
    const isHealed = this.#plan.heal !== undefined && this.#driver.playHealed !== undefined;
    const owesUntilMs = isHealed ? null : this.#endedMs;
    if (owesUntilMs !== null) reasons.push(...this.#livenessReasons(owesUntilMs));
    if (judgement !== null) reasons.push(...this.#stateReasons(judgement, reasons));
    // The budget promises a majority. Without one nothing is owed, and that must not pass as held.
    const isStranded =
      owesUntilMs !== null &&
      !this.liveness.hasMajority &&
      !this.liveness.isReached(this.#originLast);
    if (isStranded && !this.#plan.beyondQuorum && reasons.length === 0)
      reasons.push(outvoted('the mirror did not reach the end'));
    // A run that did not begin, or that lockstep itself broke, does not owe any faults.
    const isPlayed = this.#servedMs !== null && !this.harnessFailed;
    return isPlayed ? [...reasons, ...this.faults.unmet()] : reasons;
  }

  summary(judgement: Judgement | null, verdict: Verdict, replay: string): RunSummary {
    const { skip, replicas, slots = replicas, seed } = this.#plan;
    const ledger = this.ledger;
    const counts = { ok: 0, lost: 0, duplicated: 0, reordered: 0, corrupt: 0, phantom: 0 };
    const elapsedMs = tenths(this.#elapsedMs());
    return {
      schema: 1,
      verdict,
      driver: this.#driver.name,
      seed,
      elapsedMs,
      origin: {
        ...(ledger?.origin ?? { first: 0, last: 0, messages: 0, deleted: 0 }),
        sentinel: ledger?.sentinel ?? null,
        tailGap: ledger?.tailGap ?? null,
      },
      replicas: judgement?.replicas ?? [],
      messages: judgement?.counts ?? { ...counts, unknown: this.#originMessages },
      skip: this.#tally.skip(slots === 1 ? 'direct' : skip),
      leadership: this.#tally.leadership,
      mirror: this.#tally.mirror,
      faults: this.faults.summaries(this.#zeroMs),
      stallMs: tenths(this.liveness.stall.ms),
      reasons: this.reasons(judgement),
      rate: this.#rate(elapsedMs),
      replay,
    };
  }

  /** Properties that were violated during the run. */
  violations(): Violation[] {
    const found = this.#violations.map(({ property, slot, seq, text }) => {
      return { property, slot, seq, text };
    });
    const { mismatches } = this.#tally;
    if (mismatches === 0) return found;
    const text = mismatchText(mismatches);
    return [...found, { property: 'applied in place', slot: null, seq: null, text }];
  }

  /** Times count from the first delivery. */
  timeline(): RunTimeline {
    return this.#timeline.report(this.#zeroMs);
  }

  stallFromMs(): number | null {
    const { fromMs } = this.liveness.stall;
    return fromMs === null ? null : fromMs - this.#zeroMs;
  }

  #add(reason: Reason): void {
    if (!this.#reasons.some(({ text }) => text === reason.text)) this.#reasons.push(reason);
  }

  /**
   * A member that ended without a fault is not compared, so the others alone cannot make the run
   * held.
   */
  #exited({ slot, by, atMs, fault, blame, reason }: Extract<ClusterEvent, { kind: 'exit' }>): void {
    this.liveness.ended(slot, atMs);
    this.faults.gone(slot, by);
    if (this.#condition?.slot === slot) this.#setCondition(null, atMs);
    this.#timeline.exit(slot, atMs, reason);
    if (fault) return;
    const text = `${slot} ended, and no fault did it: ${reason}`;
    this.#add({ verdict: VERDICTS[blame ?? 'lockstep'], text });
    if (slot === 'origin') this.cutShort('the server of the origin ended before the run was over');
  }

  get #zeroMs(): number {
    return this.#firstDeliveryMs ?? this.#servedMs ?? 0;
  }

  #elapsedMs(): number {
    return this.#endedMs === null ? 0 : this.#endedMs - (this.#servedMs ?? this.#endedMs);
  }

  /**
   * The rate of what this run mirrored. Once everything is mirrored, the time that faults take does
   * not count.
   */
  #rate(elapsedMs: number): RunSummary['rate'] {
    const held = this.#held ?? { last: 0, messages: 0 };
    const { last, messages } = this.#reached;
    const isWhole = this.#endedMs !== null && last >= this.#originLast;
    const servedMs = this.#servedMs ?? 0;
    const lastMs = this.liveness.lastProgressMs() ?? servedMs;
    const tookMs = isWhole ? lastMs - servedMs : elapsedMs;
    const perSecond = (count: number): number =>
      tookMs <= 0 ? 0 : Math.round((Math.max(0, count) * 1000) / tookMs);
    return {
      messagesPerSecond: perSecond((isWhole ? this.#originMessages : messages) - held.messages),
      sequencesPerSecond: perSecond((isWhole ? this.#originLast : last) - held.last),
    };
  }

  #replicaEvent({ slot, atMs, event }: Extract<ClusterEvent, { kind: 'replica' }>): void {
    this.#tally.add(event);
    this.#timeline.add(slot, atMs, event);
    this.faults.replica(slot, atMs, event);
    if (event.kind === 'role') this.liveness.role(slot, atMs, event.role === 'leader');
    // The condition that stopped the old leader's mirror may not stop the new leader's.
    if (event.kind === 'role' && event.role === 'leader') this.#setCondition(null, atMs);
    if (event.kind === 'opening') this.liveness.opening(slot, atMs, event.state === 'opened');
    if (event.kind === 'condition') {
      this.liveness.opening(slot, atMs, true);
      const { condition, reason } = event;
      this.#setCondition(condition === 'running' ? null : { slot, condition, reason }, atMs);
    }
  }

  #setCondition(condition: Condition | null, atMs: number): void {
    this.#condition = condition;
    this.liveness.stopped(condition !== null, atMs);
  }

  #faultEvent(event: FaultEvent): void {
    const fault = this.faults.planOf(event.id);
    this.#timeline.note(
      event.atMs,
      event.slot ?? event.links?.text ?? 'origin',
      faultText(fault.action.kind, event),
    );
    this.faults.event(event);
    this.liveness.fault(fault, event);
  }

  /**
   * Reports copies that end in another state than the scenario expects. If the run did not reach
   * its end, a copy that falls short is late, not wrong. Without a majority the result is unknown.
   */
  #stateReasons({ replicas }: Judgement, others: readonly Reason[]): Reason[] {
    const expected = this.#plan.expect.state;
    if (expected === null || this.#isCutShort) return [];
    const isExcused = others.some(({ verdict }) => verdict !== 'violated');
    const wanted = stateText(expected);
    return replicas.flatMap((state) => {
      const found = stateText(state);
      const isShort = state.last < expected.last;
      if (found === wanted || (isShort && isExcused)) return [];
      const text = `${state.id} holds ${found}; expected ${wanted}`;
      return [
        isShort && !this.liveness.hasMajority ? outvoted(text) : { verdict: 'violated', text },
      ];
    });
  }

  #livenessReasons(endedMs: number): Reason[] {
    const mirror = this.#mirrorReasons(endedMs);
    // A mirror that was expected to stop but runs is reported only once.
    const owesProgress = this.#plan.expect.mirror === 'running' || this.#condition !== null;
    return [...mirror, ...this.liveness.reasons(owesProgress)];
  }

  /** Reports a mirror that ends in another state than the scenario expects. */
  #mirrorReasons(endedMs: number): Reason[] {
    const { mirror } = this.#plan.expect;
    const ended = this.mirror;
    if (ended === mirror) return [];
    const why = this.#condition === null ? '' : `: ${this.#condition.reason}`;
    const meant = ended === 'running' ? '' : `; if it is meant: expect: { mirror: ${ended} }`;
    const text = `the mirror is ${ended}, expected ${mirror}${why}${meant}`;
    const verdict = mirror === 'diverged' ? 'violated' : 'stalled';
    if (ended !== 'running') return [{ verdict, text }];
    // A mirror that runs might still have stopped if the run had begun and reached its end.
    const fromMs = this.liveness.lastProgressMs();
    if (fromMs === null || this.#isCutShort || this.harnessFailed) return [];
    if (!this.liveness.hasMajority) return [outvoted(text)];
    if (this.liveness.isReached(this.#originLast)) return [{ verdict, text }];
    const overMs = endedMs - fromMs - this.stallAtMostMs;
    const late = this.liveness.reason({ text, fromMs, toMs: endedMs, overMs });
    return [late.verdict === 'inconclusive' ? late : { verdict, text }];
  }
}

function faultText(kind: string, { state, reason }: { state: string; reason?: string }): string {
  if (state === 'installed') return kind;
  return `${kind} ${state}${reason === undefined ? '' : `: ${reason}`}`;
}

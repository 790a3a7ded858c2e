/**
 * The record of a run: events go in, the verdict and the summary come out. Every command and every
 * matcher takes the verdict of a run from `conclude`.
 */
import type { ServerSummary } from '../base/server-summary.js';
import { stateText } from './driver-diff.js';
import { tenths } from '../base/duration-text.js';
import type { Slot } from '../base/member.js';
import type { MirrorCondition } from '../core/mirror/types.js';
import { reasonOf, VERDICTS } from './blame.js';
import type { Judgement } from './check/judge.js';
import { Tally } from './tally.js';
import { Timeline, type RunTimeline } from './timeline.js';
import type { FaultSummary, LedgerReport, Reason, RunSummary, Verdict } from './types.js';
import type { ClusterEvent, Driver, FaultEvent, Healed, RunningCluster } from './driver.js';
import { FaultTracker } from './faults/tracker.js';
import { Liveness } from './liveness/liveness.js';
import type { FaultPlan, Plan } from '../scenario/types.js';
import { getOrInsert } from '../base/collections.js';
import { decideOn, type Evidence } from '../base/decision.js';
import { decide, examined } from './decide.js';
import type { SeedFailure } from './seed-report.js';
import { type HealPlan, type OptInKey, isEnforced } from '../scenario/sim-block.js';
import { factsOf } from '../scenario/faults/catalog.js';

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

export interface RecordOptions {
  /** The replicas start with the journals of an earlier run. */
  readonly resumes?: boolean | undefined;
  /** The driver follows `sim.healAfter`: a safety phase, then a liveness phase. */
  readonly heals?: boolean;
  /** False: nobody reads the summary, so what cannot affect the verdict is not measured. */
  readonly measures?: boolean | undefined;
}

export interface Conclusion {
  readonly verdict: Verdict;
  readonly reasons: readonly Reason[];
  /** The first reason with that verdict, and the property that it broke; null if the run held. */
  readonly failure: SeedFailure | null;
}

/** Something that a run has to show, and the reason against the run if it does not. */
interface Requirement {
  readonly evidence: Evidence;
  readonly otherwise: string;
}

/** The property that a server violates if it loses a stream or messages that it had stored. */
export const STORED_IS_KEPT = 'what is stored is kept';
/** The same for messages that the origin acknowledged. */
export const ACKNOWLEDGED_IS_KEPT = 'what is acknowledged is kept';
const ELECTION_SAFETY = 'election safety';

export class RunRecord {
  ledger: LedgerReport | null = null;
  /** Undefined: the run uses no servers. */
  serverOf = (): ServerSummary | undefined => undefined;
  readonly faults: FaultTracker;
  readonly liveness: Liveness;
  readonly #plan: Plan;
  readonly #driver: Driver;
  readonly #tally: Tally;
  readonly #timeline = new Timeline();
  readonly #reasons: Reason[] = [];
  readonly #violations: Violation[] = [];
  /** The reasons that name a property. */
  readonly #failures: SeedFailure[] = [];
  readonly #leaderOfTerm = new Map<number, Slot>();
  /** The highest sequence that each replica was seen to store, unless its disk was wiped since. */
  readonly #onDisk = new Map<Slot, number>();
  /** Undefined unless the driver heals the run. */
  readonly #heal: HealPlan | undefined;
  /** Whether pauses, recoveries and the effects of faults are followed. */
  readonly #measures: boolean;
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
  #isAbandoned = false;
  #leader: Slot | null = null;
  /** Why the leader's mirror stopped; null: it is running. */
  #condition: Condition | null = null;

  constructor(plan: Plan, driver: Driver, options: RecordOptions = {}) {
    const { resumes = false, heals = false, measures = true } = options;
    this.#heal = heals ? plan.heal : undefined;
    this.#held = resumes ? null : { last: 0, messages: 0 };
    this.#plan = plan;
    this.#driver = driver;
    this.#tally = new Tally(driver.unseen);
    this.faults = new FaultTracker(plan, driver);
    this.liveness = new Liveness(plan, this.stallAtMostMs, () => this.faults.silences());
    const requiresFaults =
      plan.expect.covered.length > 0 || plan.faults.some(({ optional }) => optional !== true);
    const expects =
      plan.expect.state !== null || this.enforces('stallAtMost') || this.enforces('mirror');
    this.#measures = measures || requiresFaults || expects;
  }

  /** The defaults of these keys do not apply to a healed run, in which anything may break. */
  enforces(key: OptInKey): boolean {
    return isEnforced(key, this.#heal);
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

  /** The driver ended the run, because of a finding or at a limit. */
  stoppedBy(failure: SeedFailure): void {
    this.#isCutShort ||= failure.verdict === 'inconclusive';
    if (failure.verdict !== 'violated') this.#fail(failure);
    else if (!this.#isViolated(failure.property))
      this.#violated({ ...failure, slot: null, seq: null });
  }

  /** The leader when the run was over; null: there was none that a majority could follow. */
  get leader(): Slot | null {
    return this.#leader;
  }

  /** The state of that leader's mirror. */
  get mirror(): MirrorCondition {
    return this.#condition?.condition ?? 'running';
  }

  /** By the driver's clock; null: the run has not ended. */
  get endedMs(): number | null {
    return this.#endedMs;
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
        if (event.last > (this.#onDisk.get(event.slot) ?? 0))
          this.#onDisk.set(event.slot, event.last);
        if (!this.#measures) return;
        this.liveness.progress(event.slot, event.atMs, event.last);
        return this.faults.progress(event.slot, event.atMs, event.last);
      case 'fault':
        return this.#faultEvent(event);
      case 'member':
        if (!this.#measures) return;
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
        return this.#violated(event);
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
    const leader = cluster.leader();
    this.#leader = this.liveness.canLead(leader) ? leader : null;
    this.#originLast = origin.last;
    this.#originMessages = origin.messages;
    const paceMs = rate === null ? 0 : 1000 / rate;
    this.liveness.over(atMs, { last: origin.last, paceMs });
  }

  /** An error ended the run. Its times are reported, but its progress is not judged. */
  abandoned(cluster: Pick<RunningCluster, 'now' | 'origin' | 'leader'>): void {
    this.#isAbandoned = true;
    this.ended(cluster);
  }

  /** The liveness phase of a healed run begins, and replicas that were down have restarted. */
  healing(atMs: number, living: readonly Slot[]): void {
    if (!this.#measures) return;
    this.liveness.served(atMs, null);
    for (const slot of living)
      if (!this.liveness.takesPart(slot)) this.liveness.returned(slot, atMs);
  }

  /** A healed run is over. */
  async healed({ cluster, ledger, failure }: Healed): Promise<void> {
    this.#servedMs = 0;
    this.ended(cluster);
    if (failure !== null) this.stoppedBy(failure);
    if (!this.#measures) return;
    this.ledger = await ledger.report();
    this.faults.ended(
      { strikes: this.ledger.strikes, originLast: cluster.origin.last },
      cluster.now(),
    );
    this.faults.lastSeen(new Map(), cluster.now());
  }

  isCaughtUp(living: readonly Slot[], last: number): boolean {
    const atEnd = living.filter((slot) => this.liveness.lastOf(slot) >= last);
    const required = this.#held === null ? null : Math.max(1, living.length);
    return decideOn([examined('replicas', atEnd.length, required)]).outcome === 'passed';
  }

  get isChangingMembers(): boolean {
    return this.faults.pendingRestarts.awaitsNewMember || this.liveness.owesChange;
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

  /** @param judgement  the comparison of the replicas with the origin; null if there was none */
  conclude(judgement: Judgement | null): Conclusion {
    const found = this.#findings(judgement);
    const requirements = this.#requirements(judgement);
    const unmet = requirements.find(({ evidence }) => decideOn([evidence]).outcome !== 'passed');
    // A finding explains by itself why evidence is missing.
    if (unmet !== undefined && found.length === 0) {
      found.push({ verdict: 'inconclusive', text: unmet.otherwise });
    }
    // A run that did not begin, or that lockstep itself broke, does not have to show any faults.
    const hasRun = this.#servedMs !== null && !this.harnessFailed;
    const reasons = hasRun ? [...found, ...this.faults.unmet()] : found;
    const verdict = decide(
      reasons,
      requirements.map(({ evidence }) => evidence),
    );
    if (verdict === 'held') return { verdict, reasons, failure: null };
    const difference = judgement?.differences[0];
    const failure = this.#failures.find((each) => each.verdict === verdict) ?? {
      verdict,
      property: difference === undefined ? verdict : `mirror: ${difference.kind}`,
      text: reasons.find((each) => each.verdict === verdict)!.text,
    };
    return { verdict, reasons, failure };
  }

  #findings(judgement: Judgement | null): Reason[] {
    const found = [
      ...this.#reasons,
      ...(judgement === null ? [] : contentReasons(judgement, this.#tally.mismatch)),
      ...(this.#endedMs === null ? [] : this.#livenessReasons(this.#endedMs)),
    ];
    return judgement === null ? found : [...found, ...this.#stateReasons(judgement, found)];
  }

  /** The evidence without which the run does not hold, even if nothing was found wrong. */
  #requirements(judgement: Judgement | null): Requirement[] {
    const { ok = 0, unknown = 0 } = judgement?.counts ?? {};
    const compared = {
      evidence: examined('messages', ok, judgement === null ? null : ok + unknown),
      otherwise: 'the replicas were not compared with the origin',
    };
    if (judgement === null || this.#heal?.mayBeExempt === true) return [compared];
    const { replicas } = judgement;
    const reached = replicas.reduce((most, { last }) => Math.max(most, last), 0);
    const kept = [...this.#onDisk.values()].reduce((most, last) => Math.max(most, last), reached);
    const { beyondQuorum } = this.#plan;
    // Within the fault budget, a committed entry survives in the log of a replica that is left.
    const stored = beyondQuorum ? this.#reached.last : 0;
    const end = this.#condition === null ? this.#originLast : 0;
    const short = beyondQuorum ? 'no replica holds a message' : 'the mirror did not reach the end';
    return [
      compared,
      {
        evidence: examined('replicas', replicas.length, 1),
        otherwise: 'no replica was left to be compared',
      },
      {
        evidence: examined('stored sequences', kept, stored),
        otherwise: `sequences ${kept + 1} to ${stored} were stored only by replicas that were wiped`,
      },
      {
        evidence: examined('sequences', reached, beyondQuorum ? Math.min(1, end) : end),
        otherwise: this.liveness.hasMajority ? short : withoutMajority(short).text,
      },
    ];
  }

  summary(
    judgement: Judgement | null,
    { verdict, reasons }: Conclusion,
    replay: string,
  ): RunSummary {
    const { skip, replicas, slots = replicas, seed } = this.#plan;
    const ledger = this.ledger;
    const server = this.serverOf();
    const counts = { ok: 0, lost: 0, duplicated: 0, reordered: 0, corrupt: 0, phantom: 0 };
    const elapsedMs = tenths(this.#elapsedMs());
    return {
      schema: 1,
      verdict,
      driver: this.#driver.name,
      ...(server && { server }),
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
      reasons,
      rate: this.#rate(elapsedMs),
      replay,
    };
  }

  /** Properties that were violated during the run. */
  violations(): Violation[] {
    const found = this.#violations.map(({ property, slot, seq, text }) => {
      return { property, slot, seq, text };
    });
    const text = this.#tally.mismatch;
    if (text === null) return found;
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

  #violated(violation: Violation): void {
    const { property, text } = violation;
    this.#violations.push(violation);
    this.#fail({ verdict: 'violated', property, text });
  }

  #isViolated(property: string): boolean {
    return this.#violations.some((each) => each.property === property);
  }

  #fail(failure: SeedFailure): void {
    const { verdict, property, text } = failure;
    this.#failures.push(failure);
    this.#add({ verdict, text: property === verdict ? text : `${property}: ${text}` });
  }

  /** Checks that a term has one leader. The simulator has reported a second one already. */
  #elected(slot: Slot, term: number, atMs: number): void {
    const first = getOrInsert(this.#leaderOfTerm, term, () => slot);
    if (first !== slot && !this.#isViolated(ELECTION_SAFETY)) {
      const text = `${first} and ${slot} both led in term ${term}`;
      this.#violated({ property: ELECTION_SAFETY, slot, seq: null, text });
    }
    if (this.#measures) this.liveness.elected(term, atMs);
    // As in any other run, pauses count from the first election.
    if (this.#heal !== undefined && this.#measures) this.liveness.served(atMs, slot);
    // The condition that stopped the old leader's mirror may not stop the new leader's.
    this.#setCondition(null, atMs);
  }

  #add(reason: Reason): void {
    if (!this.#reasons.some(({ text }) => text === reason.text)) this.#reasons.push(reason);
  }

  /**
   * A member that ended without a fault is not compared, so the others alone cannot make the run
   * held.
   */
  #exited({ slot, by, atMs, fault, blame, reason }: Extract<ClusterEvent, { kind: 'exit' }>): void {
    if (by !== undefined && factsOf(this.faults.planOf(by).action.kind).losesDisk === true) {
      this.#onDisk.delete(slot);
    }
    if (this.#measures) {
      this.liveness.ended(slot, atMs);
      this.faults.gone(slot, by);
    }
    if (this.#condition?.slot === slot) this.#setCondition(null, atMs);
    this.#timeline.exit(slot, atMs, reason);
    if (fault) return;
    const text = `${slot} crashed without an injected fault: ${reason}`;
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
    if (event.kind === 'role' && event.role === 'leader') this.#elected(slot, event.term, atMs);
    if (event.kind === 'condition') {
      const { condition, reason } = event;
      this.#setCondition(condition === 'running' ? null : { slot, condition, reason }, atMs);
    }
    if (!this.#measures) return;
    this.#timeline.add(slot, atMs, event);
    this.faults.replica(slot, atMs, event);
    if (event.kind === 'role') this.liveness.role(slot, atMs, event.role === 'leader');
    if (event.kind === 'opening') this.liveness.opening(slot, atMs, event.state === 'opened');
    if (event.kind === 'condition')
      this.liveness.opening(slot, atMs, event.condition !== 'running');
  }

  #setCondition(condition: Condition | null, atMs: number): void {
    this.#condition = condition;
    this.liveness.stopped(condition !== null, atMs);
  }

  #faultEvent(event: FaultEvent): void {
    if (!this.#measures) return;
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
    const isExplained = others.some(({ verdict }) => verdict !== 'violated');
    const wanted = stateText(expected);
    return replicas.flatMap((state) => {
      const found = stateText(state);
      const isShort = state.last < expected.last;
      if (found === wanted || (isShort && isExplained)) return [];
      const text = `${state.id} holds ${found}; expected ${wanted}`;
      return [
        isShort && !this.liveness.hasMajority
          ? withoutMajority(text)
          : { verdict: 'violated', text },
      ];
    });
  }

  #livenessReasons(endedMs: number): Reason[] {
    if (this.#isAbandoned) return [];
    const mirror = this.enforces('mirror') ? this.#mirrorReasons(endedMs) : [];
    if (!this.enforces('stallAtMost')) return mirror;
    // A mirror that was expected to stop but runs is reported only once.
    const requiresProgress = this.#plan.expect.mirror === 'running' || this.#condition !== null;
    return [...mirror, ...this.liveness.reasons(requiresProgress)];
  }

  /** Reports a mirror that ends in another state than the scenario expects. */
  #mirrorReasons(endedMs: number): Reason[] {
    const { mirror } = this.#plan.expect;
    const ended = this.mirror;
    if (ended === mirror) return [];
    const why = this.#condition === null ? '' : `: ${this.#condition.reason}`;
    const meant =
      ended === 'running' ? '' : `; if that is intended, write expect: { mirror: ${ended} }`;
    const text = `the mirror is ${ended}, expected ${mirror}${why}${meant}`;
    const verdict = mirror === 'diverged' ? 'violated' : 'stalled';
    if (ended !== 'running') return [{ verdict, text }];
    // A mirror that runs might still have stopped if the run had begun and reached its end.
    const fromMs = this.liveness.lastProgressMs();
    if (this.#servedMs === null || this.#isCutShort || this.harnessFailed) return [];
    if (fromMs === null || !this.liveness.hasMajority) return [withoutMajority(text)];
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

/** An expectation that was not met when no majority was left to meet it. */
function withoutMajority(text: string): Reason {
  return { verdict: 'inconclusive', text: `${text}; no majority was left` };
}

function contentReasons(judgement: Judgement, mismatch: string | null): Reason[] {
  const reasons: Reason[] = judgement.differences.map(({ kind, replica, seq, text }) => ({
    verdict: 'violated',
    text: `${kind} at ${seq} on ${replica}: ${text}`,
  }));
  if (mismatch !== null) reasons.push({ verdict: 'violated', text: mismatch });
  const { unknown } = judgement.counts;
  if (unknown > 0) {
    const text = `${unknown} messages not compared: there is no record of what was delivered there`;
    reasons.push({ verdict: 'inconclusive', text });
  }
  return reasons;
}

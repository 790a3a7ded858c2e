/**
 * One run of a plan on a running cluster, step by step. `play` and tests share these steps: inject
 * faults that are due, give up on states that did not come, end when the plan says so, and have the
 * copies checked.
 */
import { toErrorData } from '../base/errors.js';
import type { Hasher } from '../base/hasher.js';
import type { Slot } from '../base/member.js';
import type { MirrorCondition } from '../core/mirror/types.js';
import type { SeqRange } from '../core/stream/types.js';
import { checkCopies, type Judgement } from './check/judge.js';
import type { RunTimeline } from './timeline.js';
import type { Reason, RunSummary } from './types.js';
import type { RunningCluster } from './driver.js';
import type { RunRecord, Violation } from './record.js';
import type { FaultPlan } from '../scenario/types.js';
import type { RunLimits } from './limits.js';

/** The result of a run: its summary, the reasons for its verdict, and its timeline. */
export interface PlayResult {
  readonly summary: RunSummary;
  readonly reasons: readonly Reason[];
  readonly differences: Judgement['differences'];
  readonly violations: readonly Violation[];
  readonly timeline: RunTimeline;
  readonly stallFromMs: number | null;
  /** The leader when the run was over; null: there was none. */
  readonly leader: Slot | null;
  /** The longest time without a leader that takes part. */
  readonly unledMs: number;
  /** The state of the mirror at the end. */
  readonly mirror: MirrorCondition;
  /** How long the comparison took; null: nothing was compared. */
  readonly comparedInMs: number | null;
  /** Whether everything that replicas hold was compared with what was handed out. */
  readonly complete: boolean;
  /** A signal or the time limit ended the run, so its findings are not final. */
  readonly cutShort: boolean;
}

/** The result of comparing the copies. */
export interface Outcome {
  readonly judgement: Judgement;
  readonly comparedInMs: number;
}

interface Due {
  readonly fault: FaultPlan;
  readonly sinceMs: number;
  /** Null: the target did not exist at the last attempt. */
  attempt: Promise<void> | null;
}

const STEP_MS = 5;
const LEADER_WAIT_MS = 15_000;
/** The limit on a busy machine, where time with late threads does not count. */
const LEADER_WAIT_BUSY_MS = 60_000;
/** How long a fault that is due waits for a target that does not exist. */
const TARGET_WAIT_MS = 10_000;
/** The same once nothing is left to be mirrored. */
const TARGET_WAIT_AT_REST_MS = 500;

export class Run {
  readonly #cluster: RunningCluster;
  readonly #record: RunRecord;
  readonly #limits: RunLimits;
  /** Faults that are due but have not fired yet, by position. */
  readonly #due = new Map<number, Due>();
  readonly #begun = new Set<number>();
  #startedMs = 0;
  /** Since when nothing more could have been mirrored, after everything was; null: it could. */
  #unservedMs: number | null = null;
  #elected: Promise<boolean> | null = null;
  #opened: Promise<boolean> | null = null;

  constructor(cluster: RunningCluster, record: RunRecord, limits: RunLimits) {
    this.#cluster = cluster;
    this.#record = record;
    this.#limits = limits;
    record.serverOf = () => cluster.server;
  }

  /** Waits for the first leader. False: the run was over before it began. */
  elect(): Promise<boolean> {
    this.#elected ??= this.#elect();
    return this.#elected;
  }

  async #elect(): Promise<boolean> {
    const cluster = this.#cluster;
    this.#startedMs = cluster.now();
    for (const at of this.#record.faults.impossible()) cluster.disarm(at);
    while (cluster.leader() === null) {
      if (this.#mustStop()) return false;
      if (this.#isElectionOverdue()) return false;
      await this.#pause();
    }
    return true;
  }

  /** A busy machine gets several times as long, but not more. */
  #isElectionOverdue(): boolean {
    const { liveness } = this.#record;
    const span = { fromMs: this.#startedMs, toMs: this.#cluster.now() };
    const waitedMs = span.toMs - span.fromMs;
    const isLate = waitedMs - liveness.lateMs(span) <= LEADER_WAIT_MS;
    if (waitedMs <= (isLate ? LEADER_WAIT_BUSY_MS : LEADER_WAIT_MS)) return false;
    const text = `no leader within ${LEADER_WAIT_MS} ms of the start`;
    liveness.overdue({ text, ...span, overMs: waitedMs - LEADER_WAIT_MS });
    return true;
  }

  /** Opens the origin once there is a leader. Further calls return the same result. */
  open(): Promise<boolean> {
    this.#opened ??= this.#open();
    return this.#opened;
  }

  async #open(): Promise<boolean> {
    if (!(await this.elect())) return false;
    this.#record.served(this.#cluster.now(), this.#cluster.leader());
    await this.#record.faults.holdBack(this.#cluster);
    await this.#cluster.serve();
    return true;
  }

  /** Adds one more fault. Its outcome is reported like that of a planned one. */
  async add(fault: FaultPlan): Promise<void> {
    const at = this.#record.faults.add(fault, this.#cluster.now());
    // A fault that the driver cannot run is disarmed before any member can reach its state.
    if (this.#record.faults.isDecided(fault.id)) this.#cluster.disarm(at);
    await this.#cluster.add(fault);
    if (this.#record.faults.isDecided(fault.id)) this.#cluster.disarm(at);
  }

  /** Injects faults that are due and lets a little time pass. */
  async step(): Promise<void> {
    await this.#attend();
    await this.#pause();
  }

  async finish(): Promise<void> {
    try {
      if (await this.open()) await this.#playToEnd();
    } catch (error) {
      this.#record.abandoned(this.#cluster);
      throw error;
    }
  }

  async #playToEnd(): Promise<void> {
    while (!this.#isOver()) {
      await this.#attend();
      await this.#pause();
    }
    this.#cluster.release();
    for (const { attempt } of [...this.#due.values()]) await attempt;
    for (const at of [...this.#due.keys()]) this.#giveUp(at);
    if (this.#record.faults.hasWaiting()) {
      this.#record.faults.lastSeen(await this.#cluster.lastSeen(), this.#cluster.now());
    }
  }

  /** Ends the run: halts the cluster and compares every copy with the ledger. */
  async compare(hasher: Hasher): Promise<Outcome> {
    const cluster = this.#cluster;
    this.#record.ended(cluster);
    const startedAt = cluster.now();
    const judgement = await checkAllCopies(cluster, hasher, this.#record);
    return { judgement, comparedInMs: cluster.now() - startedAt };
  }

  async #pause(): Promise<void> {
    await this.#cluster.pause(STEP_MS);
    const { exceededBudget = null } = this.#cluster;
    if (exceededBudget !== null) this.#record.stoppedBy(exceededBudget);
    if (this.#limits.shouldYield) await this.#limits.yield();
  }

  #mustStop(): boolean {
    if (this.#record.harnessFailed || this.#record.isCutShort) return true;
    const why = this.#limits.exceeded(this.#cluster.now() - this.#startedMs);
    if (why !== null) this.#record.cutShort(why);
    return why !== null;
  }

  #isOver(): boolean {
    if (this.#mustStop() || this.#cluster.isStreamLost === true) return true;
    // The member may have to come back, and then its copy counts.
    if (this.#cluster.hasUnreportedExit === true) return false;
    const { faults, liveness } = this.#record;
    if (this.#isAtRest()) {
      if (
        faults.pendingRestarts.awaitsAnyone ||
        faults.isUnderWay(this.#begun, this.#cluster.now())
      ) {
        return false;
      }
      const isSettled = this.#due.size === 0 && this.#canServeAgain();
      return isSettled && !liveness.awaitsChange(this.#cluster.now());
    }
    // Without a majority nothing is required until members come back.
    if (!liveness.hasMajority && faults.pendingRestarts.awaitsAnyone) return false;
    return liveness.isOver(this.#cluster.now(), this.#cluster.origin.last);
  }

  /** Whether the cluster is ready for new messages, or has had its time to become ready. */
  #canServeAgain(): boolean {
    const { liveness } = this.#record;
    const leader = this.#cluster.leader();
    if (leader !== null && liveness.takesPart(leader) && liveness.isOpen) {
      this.#unservedMs = null;
      return true;
    }
    if (!liveness.hasMajority) return !liveness.isChanging;
    const now = this.#cluster.now();
    this.#unservedMs ??= now;
    return liveness.isServiceOverdue(this.#unservedMs, now);
  }

  /** Whether nothing more will come: everything was mirrored, or the mirror stopped permanently. */
  #isAtRest(): boolean {
    const living = this.#cluster.living();
    const caughtUp = this.#record.isCaughtUp(living, this.#cluster.origin.last);
    return caughtUp || this.#record.hasStopped(living);
  }

  /**
   * Injects faults that are due. Gives up on states that were not reached in time, with what was
   * last seen.
   */
  async #attend(): Promise<void> {
    for (const at of this.#record.faults.takeRepeats()) this.#begun.delete(at);
    const publishing = this.#record.faults.holdBack(this.#cluster);
    if (publishing !== null) await publishing;
    this.#injectDue();
    for (const at of this.#record.expired(this.#cluster.now())) {
      if (!this.#begun.has(at) && this.#cluster.disarm(at)) {
        this.#begun.add(at);
        const seen = await this.#cluster.lastSeen();
        this.#record.faults.lastSeen(seen, this.#cluster.now(), at);
      }
    }
  }

  /**
   * Faults that wait for their targets are retried only here, once per step. None of them lets time
   * pass by itself. So the length of a yield to the event loop changes nothing in virtual time.
   */
  #injectDue(): void {
    const now = this.#cluster.now();
    this.#record.faults.plans.forEach((fault, at) => {
      if (!this.#begun.has(at) && this.#record.isDue(fault, now)) {
        this.#begun.add(at);
        this.#due.set(at, { fault, sinceMs: now, attempt: null });
      }
      const due = this.#due.get(at);
      if (due?.attempt !== null) return;
      if (now > due.sinceMs + this.#targetWaitMs()) this.#giveUp(at);
      else due.attempt = this.#attempt(at, due);
    });
  }

  async #attempt(at: number, due: Due): Promise<void> {
    try {
      if (await this.#cluster.inject(at)) this.#due.delete(at);
    } catch (error) {
      this.#due.delete(at);
      this.#record.failed(error);
      const { message } = toErrorData(error);
      this.#record.faults.unanswered(due.fault, this.#cluster.now(), message);
    }
    due.attempt = null;
  }

  #targetWaitMs(): number {
    if (this.#isAtRest() && !this.#record.isChangingMembers) return TARGET_WAIT_AT_REST_MS;
    return this.#cluster.targetWaitMs ?? TARGET_WAIT_MS;
  }

  #giveUp(at: number): void {
    const { fault } = this.#due.get(at)!;
    this.#due.delete(at);
    const why = 'its target did not exist when its time came';
    const leader = this.#cluster.leader();
    const seen = fault.target === null ? '' : `; last seen ${leader ?? 'nobody'} leading`;
    this.#record.faults.gaveUp(fault, this.#cluster.now(), `${why}${seen}`);
  }
}

async function checkAllCopies(
  cluster: RunningCluster,
  hasher: Hasher,
  record: RunRecord,
): Promise<Judgement> {
  // A run that ended early is still moving. Copies are compared at rest.
  await cluster.halt();
  // Copies first: a new message reaches the origin before it reaches a copy. So the origin, read
  // after the copies, has everything that they hold.
  const copies = await Promise.all(
    cluster.living().map(async (slot) => ({ slot, reader: await asked(cluster.copy(slot)) })),
  );
  const ledger = await asked(cluster.ledger);
  record.ledger = ledger.answer;
  const { strikes } = ledger.answer;
  const touched = cluster.touched?.bind(cluster);
  record.faults.ended({ strikes, touched, originLast: cluster.origin.last }, cluster.now());
  // A copy must still hold what it was seen to hold, however far the others came. Sequences that it
  // never reached are not lost: the limits on progress check those.
  const { last } = ledger.answer.origin;
  const judged = copies.map((copy) => ({
    ...copy,
    upTo: Math.min(last, record.liveness.lastOf(copy.slot)),
  }));
  return checkCopies({ ledger, copies: judged, hasher });
}

/**
 * A reader that was asked for its report once: nothing moves any more, so the report stays true.
 */
async function asked<R, S>(reader: {
  report(): Promise<R>;
  records(range: SeqRange): Promise<S>;
}): Promise<{ answer: R; report(): Promise<R>; records(range: SeqRange): Promise<S> }> {
  const answer = await reader.report();
  return {
    answer,
    report: () => Promise.resolve(answer),
    records: (range) => reader.records(range),
  };
}

/** @param outcome  null: the run failed before the comparison */
export function resultOf(record: RunRecord, outcome: Outcome | null, replay: string): PlayResult {
  const judgement = outcome?.judgement ?? null;
  const conclusion = record.conclude(judgement);
  return {
    summary: record.summary(judgement, conclusion, replay),
    reasons: conclusion.reasons,
    differences: judgement?.differences ?? [],
    violations: record.violations(),
    timeline: record.timeline(),
    stallFromMs: record.stallFromMs(),
    leader: record.leader,
    unledMs: record.liveness.unledMs,
    mirror: record.mirror,
    comparedInMs: outcome?.comparedInMs ?? null,
    complete: judgement?.counts.unknown === 0,
    cutShort: record.isCutShort,
  };
}

/**
 * A running cluster of worker threads: one worker for each replica, one for the origin, and a port
 * for each pair. The main thread watches reports, helps elections and injects the faults that are
 * due by time. No data passes through it.
 */

import { MessageChannel, type MessagePort, type WorkerOptions } from 'node:worker_threads';
import { invariant, LockstepError, toErrorData } from '../../base/errors.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { foundersOf, type Member, type Slot } from '../../base/member.js';
import { workerFile } from '../../io/workers.js';
import { furthestSeen } from '../../run/faults/state-triggers.js';
import { FaultBudget } from '../../run/faults/budget.js';
import { revealed } from '../../nats/connect/options.js';
import type { ClusterEvent, KeptJournals, RunningCluster, StartOptions } from '../../run/driver.js';
import { Pauses } from '../../io/pauses.js';
import { foundingState, Roster, type RosterState } from '../../run/faults/roster.js';
import type { FaultPlan, Plan } from '../../scenario/types.js';
import type { CopyReader, LedgerReader } from '../../run/types.js';
import { cannotWrite } from '../../io/output-file.js';
import { ACKNOWLEDGED_FILE, AcknowledgedFile } from './acknowledged-file.js';
import { monotonicMs } from './clock.js';
import { SharedConditions } from './conditions.js';
import { ElectionOrders } from './election-orders.js';
import { CALL_DEADLINE_MS, ControlledWorker } from './control.js';
import { Injector } from './injector.js';
import { Journals } from './journals.js';
import { Supervisor } from './supervisor.js';
import { damageError, prepareFolder, type Damage } from './kept-folder.js';
import { checkMemory } from './memory-guard.js';
import { meshOf, type PeerPort } from './mesh.js';
import { packPlan } from './posted-plan.js';
import type { OriginControl, OriginFacts, OriginReport, ReplicaReport } from './protocol.js';
import { EventLoopLag } from './event-loop-lag.js';
import { readRoster, writeRoster } from './roster-file.js';
import { Starter } from './starter.js';
import {
  haltReplica,
  isLatenessExplained,
  lastSeenBy,
  leaderOf,
  startHandle,
  type ReplicaHandle,
} from './replica-handle.js';

/** Long, because the judge asks for digests of everything a replica holds. */
const REPORT_DEADLINE_MS = 120_000;
/** Heap limits: in a scenario with `outOfMemory`, and in a test that may add that fault later. */
const HEAP_MB = 128;
const HEAP_MAYBE_MB = 512;

export class ThreadCluster implements RunningCluster {
  readonly #plan: Plan;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #replicas: ReplicaHandle[];
  readonly #originWorker: ControlledWorker<OriginControl>;
  readonly #budget: FaultBudget;
  readonly #roster: Roster;
  readonly #conditions = new SharedConditions(REPLICAS_MAX);
  readonly #orders: ElectionOrders;
  readonly #injector: Injector;
  readonly #originReports = new MessageChannel();
  readonly #journals: Journals | null;
  /** Undefined: no journal outlives the run. */
  readonly #acknowledged: AcknowledgedFile | undefined;
  readonly #stateAtStart: RosterState;
  readonly #kept: KeptJournals | undefined;
  readonly #starter: Starter;
  readonly #supervisor: Supervisor;

  readonly #pauses = new Pauses();

  readonly #lag = new EventLoopLag((late) => {
    this.#onEvent({ kind: 'late', who: 'main', ...late });
  });
  #facts: OriginFacts | null = null;
  #diskFailure: LockstepError | null = null;
  #closing = false;

  private constructor(
    plan: Plan,
    onEvent: (event: ClusterEvent) => void,
    { takesMore = false, journals: kept }: StartOptions,
  ) {
    this.#kept = kept;
    const saved = kept?.resume === true ? readRoster(kept.dir) : null;
    checkMemory(plan, kept?.resume === true);
    let state = saved ?? foundingState(plan.replicas);
    if (kept !== undefined) {
      this.#acknowledged = new AcknowledgedFile(kept, (error) =>
        this.#diskFailed(toErrorData(error).message),
      );
      try {
        state = prepareFolder(kept, state, this.#acknowledged);
      } catch (error) {
        throw cannotWrite('--dir', kept.dir, error);
      }
    }
    this.#stateAtStart = state;
    const grows = plan.slots !== undefined || saved !== null;
    const journals = Journals.of(plan, { takesMore, journals: kept }, this.#acknowledged);
    const words = new SharedArrayBuffer(
      FaultBudget.wordsFor(plan.faults.length) * Int32Array.BYTES_PER_ELEMENT,
    );
    const budget = new FaultBudget(new Int32Array(words), plan.beyondQuorum);
    const threads = threadsOf(plan, takesMore);
    const replicas = state.seated.toSorted().map((member) => startHandle(member, threads));
    const origin = new ControlledWorker<OriginControl>('origin', workerFile('origin'));
    const roster = new Roster(state, budget, {
      now: monotonicMs,
      onEvent,
      start: (member, started) => this.#supervisor.join(member, started),
      retire: (slot, why, retired) => this.#supervisor.retire(slot, why, retired),
      save: (next) => kept !== undefined && this.#save(kept.dir, next),
    });
    const parts = { plan, replicas, origin, budget, roster, journals };
    this.#plan = plan;
    this.#onEvent = onEvent;

    this.#journals = journals;
    this.#budget = budget;
    this.#replicas = replicas;
    this.#originWorker = origin;
    this.#roster = roster;
    this.#injector = new Injector({
      ...parts,
      onEvent,
      conditions: this.#conditions,
      runsOut: threads.resourceLimits !== undefined,
      keepsJournals: journals !== null,
    });
    this.#starter = new Starter({
      ...parts,
      shared: { budget: words, grows, conditions: this.#conditions.memory },
      arms: () => this.#injector.arms(),
      onReport: (replica, report) => this.#reported(replica, report),
    });
    this.#orders = new ElectionOrders({
      ...parts,
      elects: plan.election !== 'timers' && (plan.replicas > 1 || grows),
      onFailure: (reason) => this.#harness(reason),
    });
    this.#supervisor = new Supervisor({
      ...parts,
      threads,
      injector: this.#injector,
      starter: this.#starter,
      orders: this.#orders,
      onDiskFailure: (cause) => this.#diskFailed(cause),
      onEvent: (event) => {
        onEvent(event);
        this.#pauses.wake();
      },
    });
  }

  static async start(
    plan: Plan,
    onEvent: (event: ClusterEvent) => void,
    options: StartOptions = {},
  ): Promise<ThreadCluster> {
    const cluster = new ThreadCluster(plan, onEvent, options);
    try {
      await cluster.#start();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Thread ids and files of the replicas' workers. */
  readonly workers: { readonly slot: Slot; readonly threadId: number; readonly file: string }[] =
    [];

  get origin(): { readonly last: number; readonly messages: number } {
    invariant(this.#facts !== null, 'the origin was started');
    return this.#facts;
  }

  readonly ledger: LedgerReader = {
    report: () => this.#originWorker.call('report', [], { deadlineMs: REPORT_DEADLINE_MS }),
    records: (range) =>
      this.#originWorker.call('records', [range], { deadlineMs: REPORT_DEADLINE_MS }),
  };

  copy(slot: Slot): CopyReader {
    const { worker } = this.#replica(slot);
    return {
      report: () => worker.call('report', [], { deadlineMs: REPORT_DEADLINE_MS }),
      records: (range) => worker.call('records', [range], { deadlineMs: REPORT_DEADLINE_MS }),
    };
  }

  now(): number {
    return monotonicMs();
  }

  async serve(): Promise<void> {
    await this.#originWorker.call('serve', [], { deadlineMs: CALL_DEADLINE_MS });
  }

  holdBack(share: number): Promise<number | null> {
    return this.#originWorker.call('holdBack', [share], { deadlineMs: CALL_DEADLINE_MS });
  }

  async halt(): Promise<void> {
    this.#orders.stop();
    this.#lag.stop();
    this.#supervisor.end();
    await this.#originWorker.call('halt', [], { deadlineMs: CALL_DEADLINE_MS });
    const living = this.#replicas.filter(({ alive }) => alive);
    await Promise.all(living.map(haltReplica));
    await this.#supervisor.reported();
  }

  /** Errors: writeFailed, if the real disk has failed. That ends the run. */
  async pause(ms: number): Promise<void> {
    await this.#pauses.pause(ms);
    if (this.#diskFailure !== null) throw this.#diskFailure;
  }

  get hasUnreportedExit(): boolean {
    return this.#supervisor.hasUnreportedExit;
  }

  living(): Slot[] {
    return this.#replicas.filter(({ alive }) => alive).map(({ slot }) => slot);
  }

  leader(): Slot | null {
    return leaderOf(this.#replicas)?.slot ?? null;
  }

  disarm(at: number): boolean {
    return this.#budget.claim(at);
  }

  async lastSeen(): Promise<ReadonlyMap<string, number>> {
    return furthestSeen(await Promise.all(this.#replicas.map(lastSeenBy)));
  }

  touched(fault: string): boolean | null {
    return this.#injector.touched(fault);
  }

  release(): void {
    this.#conditions.release();
  }

  add(fault: FaultPlan): Promise<void> {
    return this.#injector.add(fault);
  }

  inject(at: number): Promise<boolean> {
    return this.#injector.inject(at);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing = true;
    this.#orders.stop();
    this.#lag.stop();
    this.#injector.close();
    this.#pauses.wake();
    await Promise.all([this.#supervisor.close(), this.#originWorker.terminate()]);
    this.#starter[Symbol.dispose]();
    this.#originReports.port1.close();
    this.#journals?.[Symbol.dispose]();
    await this.#acknowledged?.[Symbol.asyncDispose]();
  }

  // Starting.

  get #members(): Member[] {
    return this.#replicas.map(({ member }) => member);
  }

  async #start(): Promise<void> {
    for (const replica of this.#replicas) this.#supervisor.begin(replica);
    this.#roster.reportChangesSince(foundersOf(this.#plan.replicas));
    void this.#originWorker.exited.then(({ code, error }) => {
      this.#harness(`the origin's thread ended: ${error ?? `code ${code}`}`);
    });
    const originPorts = this.#replicas.map(() => new MessageChannel());
    const pairs = meshOf(this.#members);
    const origin = this.#startOrigin(originPorts.map(({ port1 }) => port1));
    // A live origin may prove unusable. Find out before starting any replica.
    if (this.#plan.origin.kind === 'nats') await origin;
    const [, ...damages] = await Promise.all([
      origin,
      ...this.#replicas.map((replica, at) =>
        this.#startReplica(replica, pairs[at]!, originPorts[at]!.port2),
      ),
    ]);
    const found = damages.filter((damage) => damage !== null);
    if (found.length > 0) throw damageError(found, this.#stateAtStart);
    if (this.#kept?.replace !== undefined)
      this.#save(this.#kept.dir, { ...this.#stateAtStart, membership: this.#roster.membership });
    this.#acknowledged?.startSaving();
    this.#lag.start();
    if (this.#electsNewest) await this.#orders.electNewest();
    this.#orders.start();
  }

  get #electsNewest(): boolean {
    return (
      this.#kept?.resume === true && this.#plan.election !== 'timers' && this.#replicas.length > 1
    );
  }

  async #startOrigin(ports: readonly MessagePort[]): Promise<void> {
    const { port1, port2 } = this.#originReports;
    port1.on('message', (report: OriginReport) => {
      if (report.kind === 'fault') this.#injector.originReported(report);
      else if (report.kind === 'late') this.#onEvent({ who: 'origin', ...report });
      else this.#onEvent(report);
      if (report.kind === 'note' && report.held !== undefined) this.#judgeResume(report.held.last);
      this.#pauses.wake();
    });
    const { origin: plan, seed, timeScale, faults } = this.#plan;
    const conditions = this.#conditions.memory;
    const links = ports.map((port, at) => ({ member: this.#members[at]!, port }));
    const secrets = plan.kind === 'nats' ? revealed(plan.connection) : {};
    const run = {
      seed,
      timeScale,
      faults,
      conditions,
      secrets,
      links,
      resumes: this.#kept?.resume ?? false,
    };
    this.#facts = await this.#originWorker.call(
      'start',
      [{ ...run, plan: packPlan(plan), reports: port2 }],
      { deadlineMs: REPORT_DEADLINE_MS, transfer: [port2, ...ports] },
    );
  }

  async #startReplica(
    replica: ReplicaHandle,
    peers: readonly PeerPort[],
    origin: MessagePort,
  ): Promise<Damage | null> {
    try {
      const { threadId, file } = await this.#starter.start(
        replica,
        peers,
        origin,
        this.#electsNewest,
      );
      this.workers.push({ slot: replica.slot, threadId, file });
      return null;
    } catch (error) {
      const { code, message } = toErrorData(error);
      if (code === 'usage') return { member: replica.member, text: message };
      if (code !== 'writeFailed') throw error;
      throw new LockstepError('usage', this.#journals!.describeFailure(message));
    }
  }

  // Watching.

  #reported(replica: ReplicaHandle, report: ReplicaReport): void {
    if (report.kind === 'violation')
      return this.#onEvent({ ...report, slot: replica.slot, seq: null, atMs: this.now() });
    if (report.kind === 'diskFailed') return this.#diskFailed(report.cause);
    if (report.kind === 'journal') {
      this.#acknowledged?.recordJournal(replica.member, report.position);
      return;
    }
    if (report.kind === 'fault') {
      this.#injector.replicaReported(report);
      this.#pauses.wake();
      return;
    }
    const { slot } = replica;
    if (report.view !== null) {
      this.#orders.view(report.view);
      if (report.serving !== replica.serving) this.#pauses.wake();
      replica.serving = report.serving;
      replica.term = report.view.term;
    }
    for (const { atMs, event } of report.events) {
      this.#onEvent({ kind: 'replica', slot, atMs, event });
      if (event.kind === 'membership') this.#roster.applied(event);
    }
    for (const mark of report.marks) {
      replica.last = Math.max(replica.last, mark.last);
      if (report.serving) this.#acknowledged?.recordApplied(mark.last);
      this.#onEvent({ kind: 'progress', slot, ...mark });
    }
    const atMs = monotonicMs();
    if (isLatenessExplained(replica, atMs, report.lateMs)) return;
    const byMs = replica.lateness.add(report.lateMs, atMs);
    if (byMs > 0) this.#onEvent({ kind: 'late', who: slot, atMs, byMs });
  }

  /** A change that cannot be saved must not go on: a resumed run would not know of it. */
  #save(folder: string, state: RosterState): void {
    try {
      writeRoster(folder, state);
    } catch (error) {
      this.#supervisor.end();
      this.#orders.stop();
      this.#diskFailed(toErrorData(error).message);
    }
  }

  /** The mirror would fetch again what the replicas lost, and the comparison would not see it. */
  #judgeResume(last: number): void {
    const acknowledged = this.#acknowledged!;
    const { outcome } = acknowledged.judgeResume(last);
    const atMs = this.now();
    if (outcome === 'undecided') {
      const text = `the earlier run left no ${ACKNOWLEDGED_FILE}, so it is unknown whether it had come further`;
      this.#onEvent({ kind: 'note', atMs, text });
    } else if (outcome === 'failed') {
      const text = `the replicas had acknowledged sequence ${acknowledged.requiredSequence}, and resumed after ${last}`;
      this.#onEvent({
        kind: 'violation',
        property: 'durability',
        slot: null,
        seq: last + 1,
        text,
        atMs,
      });
    }
  }

  #diskFailed(cause: string): void {
    this.#acknowledged?.recordDiskFailure();
    this.#diskFailure ??= new LockstepError('writeFailed', this.#journals!.describeFailure(cause));
    this.#pauses.wake();
  }

  #harness(reason: string): void {
    if (this.#closing) return;
    this.#onEvent({ kind: 'harness', atMs: this.now(), reason });
    this.#pauses.wake();
  }

  #replica(slot: Slot): ReplicaHandle {
    const replica = this.#replicas.find((candidate) => candidate.slot === slot);
    invariant(replica !== undefined, `slot ${slot} exists`);
    return replica;
  }
}

/**
 * Heaps are limited only for `outOfMemory`: in a scenario that has it, and in every cluster of a
 * test, which may add the fault later.
 */
function threadsOf({ faults }: Plan, takesMore: boolean): WorkerOptions {
  const runsOut = faults.some(({ action }) => action.kind === 'outOfMemory');
  if (!runsOut && !takesMore) return {};
  return { resourceLimits: { maxOldGenerationSizeMb: runsOut ? HEAP_MB : HEAP_MAYBE_MB } };
}

/**
 * The lives of the replicas' threads. Reports their exits, restarts members from their journals,
 * and starts and ends those that join and leave.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkerOptions } from 'node:worker_threads';
import { toErrorData } from '../../base/errors.js';
import { positionOf, type Member, type Slot } from '../../base/member.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { Retirement, Roster } from '../../run/faults/roster.js';
import { monotonicMs } from './clock.js';
import type { ElectionOrders } from './election-orders.js';
import type { Injector } from './injector.js';
import type { Journals } from './journals.js';
import {
  endingOf,
  revive,
  startHandle,
  type Ending,
  type ReplicaHandle,
} from './replica-handle.js';
import type { Starter } from './starter.js';
import { Timers } from '../../io/timers.js';

/** How long after a worker's exit its last report may arrive. */
const EXIT_GRACE_MS = 50;

export interface SupervisorOptions {
  /** The members that hold a slot, by slot. Only this class changes the list. */
  readonly replicas: ReplicaHandle[];
  readonly threads: WorkerOptions;
  readonly starter: Starter;
  readonly injector: Injector;
  readonly roster: Roster;
  readonly orders: ElectionOrders;
  readonly journals: Journals | null;
  readonly onDiskFailure: (cause: string) => void;
  readonly onEvent: (event: ClusterEvent) => void;
}

export class Supervisor {
  readonly #options: SupervisorOptions;
  /** For each replica whose exit was not reported yet: resolves once it is. */
  readonly #exits = new Map<ReplicaHandle, Promise<void>>();
  readonly #timers = new Timers();
  /** Members start and retire one at a time, so that each is linked to all that run by then. */
  #last: Promise<void> = Promise.resolve();
  #isOver = false;
  #isClosed = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
  }

  get hasUnreportedExit(): boolean {
    return [...this.#exits.keys()].some(({ alive, ending }) => !alive || ending !== null);
  }

  /** The thread of this member runs. */
  begin(replica: ReplicaHandle): void {
    replica.alive = true;
    this.#options.orders.returned(replica.member);
    this.#exits.set(replica, this.#watchExit(replica));
  }

  join(member: Member, started: () => void): void {
    const { replicas, threads } = this.#options;
    this.#inTurn(`${member} did not start`, async () => {
      const replica = startHandle(member, threads);
      replicas.push(replica);
      replicas.sort((one, other) => positionOf(one.slot) - positionOf(other.slot));
      if (await this.#start(replica)) started();
    });
  }

  retire(slot: Slot, why: Retirement, retired: () => void): void {
    const { replicas, journals } = this.#options;
    const replica = replicas.find((candidate) => candidate.slot === slot)!;
    replica.isRetired = true;
    this.#inTurn(`${replica.member} did not end`, async () => {
      replica.ending ??= { ...why, restartMs: null };
      Object.assign(replica, { alive: false, serving: false });
      await replica.worker.terminate();
      await this.#exits.get(replica);
      replicas.splice(replicas.indexOf(replica), 1);
      this.#options.injector.retired(slot);
      journals?.discard(replica.member);
      retired();
    });
  }

  /** The run is over: no more members start. */
  end(): void {
    this.#isOver = true;
    this.#timers.clear();
  }

  /** Waits until recent exits are reported, so that the verdict takes them into account. */
  async reported(): Promise<void> {
    for (const replica of [...this.#options.replicas]) {
      if (replica.worker.exit !== null) await this.#exits.get(replica);
    }
  }

  /** Ends all threads, and reports none of these exits. */
  async close(): Promise<void> {
    this.end();
    this.#isClosed = true;
    await Promise.all(this.#options.replicas.map(({ worker }) => worker.terminate()));
    await this.#last;
  }

  async #watchExit(replica: ReplicaHandle): Promise<void> {
    const { code, error } = await replica.worker.exited;
    Object.assign(replica, { alive: false, serving: false });
    this.#options.orders.exited(replica.member);
    if (this.#isClosed) return;
    // A worker ended by a fault reports it before it exits. The report may arrive a moment later.
    await sleep(EXIT_GRACE_MS);
    const { slot } = replica;
    this.#options.injector.exited(slot);
    const ending = endingOf(replica, error);
    const reason = ending?.reason ?? error ?? `ended with code ${code}`;
    const who = ending === null ? { blame: 'lockstep' as const } : { by: ending.by };
    if (ending?.isWiped === true && !replica.isRetired && !this.#isClosed) {
      this.#options.roster.wiped(slot);
      this.#options.journals?.discard(replica.member);
    }
    const atMs = monotonicMs();
    this.#exits.delete(replica);
    this.#options.onEvent({ kind: 'exit', slot, atMs, fault: ending !== null, ...who, reason });
    if (ending !== null) this.#returnLater(replica, ending);
  }

  #returnLater(replica: ReplicaHandle, { by, restartMs, isWiped = false }: Ending): void {
    if (by === undefined || restartMs === null || this.#isOver) return;
    const { roster, onEvent } = this.#options;
    const { slot } = replica;
    const done = (): void =>
      onEvent({ kind: 'fault', id: by, slot, state: 'healed', atMs: monotonicMs() });
    this.#timers.later(Math.max(0, restartMs - EXIT_GRACE_MS), () => {
      if (replica.isRetired) return;
      if (isWiped) roster.rejoin(slot, { by, done });
      else this.#inTurn(`${slot} did not come back`, () => this.#restart(replica, done));
    });
  }

  /** The member remembers its vote and all that it acknowledged, so it counts as before. */
  async #restart(replica: ReplicaHandle, done: () => void): Promise<void> {
    const restarted = this.#options.injector.restarting(replica.slot);
    revive(replica, this.#options.threads);
    if (!(await this.#start(replica))) return;
    restarted();
    done();
  }

  /** Returns false if the run ended first. */
  async #start(replica: ReplicaHandle): Promise<boolean> {
    await this.#options.starter.startLater(replica);
    if (this.#isOver) return false;
    replica.thawedMs = monotonicMs();
    this.begin(replica);
    return true;
  }

  #inTurn(failure: string, work: () => Promise<void>): void {
    this.#last = this.#last
      .then(() => (this.#isOver ? undefined : work()))
      .catch((error: unknown) => {
        const { code, message } = toErrorData(error);
        if (code === 'writeFailed') return this.#options.onDiskFailure(message);
        const reason = `${failure}: ${message}`;
        if (!this.#isOver) this.#options.onEvent({ kind: 'harness', atMs: monotonicMs(), reason });
      });
  }
}

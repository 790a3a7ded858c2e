/** Injects the faults of a scenario with `streams` at their times, and records their outcomes. */
import { getOrInsert } from '../base/collections.js';
import { LockstepError, toErrorData } from '../base/errors.js';
import { slotsOf, type Slot } from '../base/member.js';
import { duration } from '../base/text.js';
import { passes } from '../io/waits.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { complaintOf } from '../nats/servers/monitor.js';
import type { ClusterEvent, FaultEvent } from '../run/driver.js';
import { FaultBudget } from '../run/faults/budget.js';
import { durationMs, factsOf } from '../scenario/faults/catalog.js';
import type { FaultKind, FaultPlan } from '../scenario/types.js';
import type { FaultedStreams } from '../testbed/fault-targets.js';
import { ServerInjector } from '../testbed/injector.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import type { OwnServers } from '../testbed/testbed.js';
import { replicasOf } from './config.js';
import type { StreamFaultPlan, StreamsPlan } from './plan.js';
import type { TestedStream } from './stream.js';

/** How long a fault that is due waits for its target, such as a leader or a server that is down. */
const TARGET_WAIT_MS = 90_000;
const RETRY_MS = 250;
const STEP_MS = 5;

export interface FaultOutcome {
  readonly id: string;
  readonly kind: FaultKind;
  status: 'installed' | 'skipped' | 'indeterminate' | 'uncovered';
  /** Milliseconds since every stream had its first message. */
  atMs: number | null;
  server: string | null;
  /** For a partition: the separated replicas. */
  links?: string;
  /** The streams of which that server held a copy, by its role. */
  roles: Record<string, 'leader' | 'follower'>;
  reason: string | null;
  /** An update whose streams had these values already. */
  changedNothing?: boolean;
}

export interface ScheduleOptions {
  readonly plan: StreamsPlan;
  readonly own: OwnServers;
  readonly admin: JetStreamAdmin;
  readonly monitor: ClusterMonitor;
  readonly streams: ReadonlyMap<string, TestedStream>;
  /** Called with a failure that ends the run. */
  readonly onError: (error: LockstepError) => void;
}

interface Progress {
  readonly fault: StreamFaultPlan;
  readonly outcome: FaultOutcome;
  /** The streams on which it has taken effect. */
  readonly done: Set<string>;
  isDecided: boolean;
  isHealed: boolean;
}

export class FaultSchedule {
  readonly #options: ScheduleOptions;
  readonly #injector: ServerInjector;
  readonly #progress = new Map<string, Progress>();
  /** By server: its roles just before the latest attempt to inject a fault. */
  #roles = new Map<string, FaultOutcome['roles']>();
  #startedMs = 0;

  constructor(options: ScheduleOptions) {
    const { plan, own } = options;
    this.#options = options;
    for (const fault of plan.faults) {
      const { id, action } = fault;
      const unknown = { atMs: null, server: null, roles: {}, reason: null };
      const outcome: FaultOutcome = { id, kind: action.kind, status: 'uncovered', ...unknown };
      this.#progress.set(id, {
        fault,
        outcome,
        done: new Set(),
        isDecided: false,
        isHealed: false,
      });
    }
    this.#injector = new ServerInjector({
      plan,
      slots: slotsOf(plan.servers),
      deployment: own,
      streams: this.#faultedStreams(),
      // Progress is required only after the faults, so any number of servers may be down.
      budget: FaultBudget.ofPlan({ ...plan, replicas: plan.servers, beyondQuorum: true }),
      now: () => performance.now() - this.#startedMs,
      onEvent: (event) => this.#record(event),
    });
  }

  get outcomes(): FaultOutcome[] {
    return [...this.#progress.values()].map(({ outcome }) => outcome);
  }

  /** Resolves when every fault is over and every server runs again, or after the signal. */
  async run(signal: AbortSignal): Promise<void> {
    this.#startedMs = performance.now();
    await Promise.all(
      [...this.#progress.values()].map(async (progress, at) => {
        if (await this.#isDue(progress, signal)) await this.#inject(progress, at, signal);
        progress.isDecided = true;
      }),
    );
    await until(() => this.#injector.isIdle, signal);
    this.#injector.release();
    if (signal.aborted) return;
    const down = this.#options.own.servers.servers.filter(({ pid }) => pid === null);
    await Promise.all(down.map((server) => server.restart()));
  }

  /** False: the fault's time will never come. */
  async #isDue({ fault: { trigger }, outcome }: Progress, signal: AbortSignal): Promise<boolean> {
    if (trigger.kind === 'time') return await passes(trigger.atMs, signal);
    if (trigger.kind === 'state') return false;
    const before = this.#progress.get(trigger.fault)!;
    const isInstalled = (): boolean => before.outcome.status === 'installed';
    await until(() => before.isDecided || isInstalled(), signal);
    if (trigger.settled) return await passes(trigger.delayMs, signal);
    if (!isInstalled()) {
      outcome.reason = `it follows ${trigger.fault}, which did not happen`;
      return false;
    }
    const lastsMs = durationMs(before.fault.action);
    if (lastsMs === 0 || trigger.delayMs < lastsMs) return await passes(trigger.delayMs, signal);
    await until(() => before.isHealed, signal);
    return await passes(trigger.delayMs - lastsMs, signal);
  }

  async #inject({ fault, outcome }: Progress, at: number, signal: AbortSignal): Promise<void> {
    const { monitor, onError } = this.#options;
    const deadlineMs = performance.now() + TARGET_WAIT_MS;
    // An update moves no leader, and a fault just after it has to meet the work that it began.
    let isUrgent = this.#followsUpdateAtOnce(fault);
    try {
      do {
        if (!isUrgent) await monitor.refresh();
        isUrgent = false;
        this.#roles = this.#currentRoles();
        if (signal.aborted || (await this.#injector.inject(at))) return;
      } while (performance.now() < deadlineMs && (await passes(RETRY_MS, signal)));
    } catch (error) {
      onError(new LockstepError('harness', `${fault.id}: ${toErrorData(error).message}`));
      return;
    }
    const seen = outcome.reason ?? (await this.#obstacle(fault));
    outcome.reason = `it was not possible within ${duration(TARGET_WAIT_MS)}: ${seen}`;
  }

  #followsUpdateAtOnce({ trigger }: FaultPlan): boolean {
    if (trigger.kind !== 'after' || trigger.delayMs > 0) return false;
    return this.#progress.get(trigger.fault)!.outcome.kind === 'update';
  }

  async #obstacle({ action }: FaultPlan): Promise<string> {
    for (const server of action.kind === 'upgrade' ? this.#options.own.servers.servers : []) {
      const complaint = await complaintOf(server);
      if (complaint !== null) return `/healthz of ${server.name}: ${complaint}`;
    }
    return 'its target did not exist';
  }

  #currentRoles(): Map<string, FaultOutcome['roles']> {
    const { monitor, streams } = this.#options;
    const roles = new Map<string, FaultOutcome['roles']>();
    for (const name of streams.keys()) {
      const leader = monitor.leaderOf(name);
      for (const server of monitor.copiesOf(name).keys())
        getOrInsert(roles, server, () => ({}))[name] = server === leader ? 'leader' : 'follower';
    }
    return roles;
  }

  #record(event: ClusterEvent): void {
    const { own, monitor, onError } = this.#options;
    if (event.kind === 'fault') this.#recordFault(event);
    if (event.kind === 'harness') onError(new LockstepError('harness', event.reason));
    if (event.kind !== 'exit') return;
    const server = own.serverOf(event.slot);
    monitor.erased(server, 'memory');
    const { kind } = this.#progress.get(event.by!)!.outcome;
    if (factsOf(kind).losesDisk === true) monitor.erased(server, 'file');
  }

  #recordFault({ id, state, slot, links, atMs, reason }: FaultEvent): void {
    const progress = this.#progress.get(id)!;
    if (state === 'healed') {
      progress.isHealed = true;
      return;
    }
    const server = slot === null ? null : this.#options.own.serverOf(slot);
    if (links !== undefined) progress.outcome.links = links.text;
    const roles = this.#roles.get(server ?? '') ?? {};
    Object.assign(progress.outcome, {
      status: state,
      atMs: Math.round(atMs),
      server,
      roles,
      reason: reason ?? null,
    });
  }

  #faultedStreams(): FaultedStreams {
    const { plan, own, admin, monitor, streams, onError } = this.#options;
    const namesOf = ({ id }: FaultPlan): readonly string[] => this.#progress.get(id)!.fault.streams;
    const slotOn = (server: string | null): Slot | null =>
      slotsOf(plan.servers).find((slot) => own.serverOf(slot) === server) ?? null;
    return {
      namesOf,
      leader: (fault) => slotOn(monitor.leaderOf(namesOf(fault)[0]!)),
      lastOf: (fault, slot) =>
        monitor.copiesOf(namesOf(fault)[0]!).get(own.serverOf(slot))?.last ?? null,
      gone: (slot) => monitor.gone(own.serverOf(slot)),
      stepDown: ({ fault }, preferred) =>
        this.#onStreams(
          fault,
          ({ config }) => replicasOf(config) > 1,
          ({ name }) =>
            admin.stepDown(name, preferred).then(
              () => null,
              (error: unknown) => toErrorData(error).message,
            ),
        ),
      update: (fault, changes) => {
        const has = (name: string): boolean => streams.get(name)!.has(changes);
        this.#progress.get(fault.id)!.outcome.changedNothing ??= namesOf(fault).every(has);
        return this.#onStreams(
          fault,
          () => true,
          (stream) =>
            stream.update(changes).catch((error: unknown) => {
              const { where } = this.#progress.get(fault.id)!.fault;
              const { message } = toErrorData(error);
              onError(new LockstepError('usage', `${plan.placeOf(where)}: ${where}: ${message}`));
              return message;
            }),
        );
      },
    };
  }

  /**
   * Applies a fault to those of its streams on which it has not taken effect yet. True: it has on
   * all that it applies to, and there was one.
   *
   * @param apply  returns why it did not take effect; null: it did
   */
  async #onStreams(
    { id }: FaultPlan,
    applies: (stream: TestedStream) => boolean,
    apply: (stream: TestedStream) => Promise<string | null>,
  ): Promise<boolean> {
    const { fault, outcome, done } = this.#progress.get(id)!;
    const open = fault.streams
      .filter((name) => !done.has(name))
      .map((name) => this.#options.streams.get(name)!)
      .filter(applies);
    outcome.reason = 'none of its streams has more than one replica';
    await Promise.all(
      open.map(async (stream) => {
        const failure = await apply(stream);
        if (failure === null) done.add(stream.name);
        else outcome.reason = failure;
      }),
    );
    return done.size > 0 && open.every(({ name }) => done.has(name));
  }
}

/** The run's time limit is the deadline. */
async function until(isMet: () => boolean, signal: AbortSignal): Promise<void> {
  while (!isMet() && (await passes(STEP_MS, signal)));
}

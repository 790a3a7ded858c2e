/**
 * A run on real servers. It fills an origin as the plan says, lets the servers mirror it, looks at
 * every member regularly, and finally reads each copy. From outside, only the results of the
 * mirror's work are visible.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { slotsOf, type Slot } from '../../base/member.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { counted } from '../../base/text.js';
import { setOf } from '../../core/stream/ranges.js';
import { Pauses } from '../../io/pauses.js';
import { refuseIfEnded, unlessAborted } from '../../io/waits.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { budgetOf } from '../../nats/budgets.js';
import { apiErrorOf } from '../../nats/jetstream/requests.js';
import type { ClusterEvent, RunningCluster, ServerPlace } from '../../run/driver.js';
import { FaultBudget } from '../../run/faults/budget.js';
import { waitsForState } from '../../run/faults/state-triggers.js';
import { STORED_IS_KEPT } from '../../run/record.js';
import type { CopyReader, CopyReport, LedgerReader } from '../../run/types.js';
import { madeOrigin } from '../../scenario/origins/origins.js';
import type { FaultPlan, Plan } from '../../scenario/types.js';
import type { FaultedStreams } from '../../testbed/fault-targets.js';
import { ServerInjector } from '../../testbed/injector.js';
import { moveLeader } from '../../testbed/step-down.js';
import { ACCOUNT } from '../../testbed/testbed.js';
import { connectTo, createOn, type Deployment, type DeploymentClients } from './deployment.js';
import { MissingStreams } from './missing-streams.js';
import { Observer, type ReplicaObservation } from './observer.js';
import { DrivenOrigin } from './origin.js';
import { StreamCopy } from './stream-copy.js';

const LOOK_EVERY_MS = 25;
/** How often the API is asked whether both streams still exist. */
const EXISTS_EVERY_MS = 1_000;
/** Time for the mirror to get a leader and a consumer at its origin. */
const READY_WITHIN_MS = 60_000;

export interface DrivenClusterOptions {
  readonly plan: Plan;
  readonly deployment: Deployment;
  readonly hasher: Hasher;
  readonly onEvent: (event: ClusterEvent) => void;
  /** Ends the start with the error `interrupted`. */
  readonly signal?: AbortSignal | undefined;
}

export class DrivenCluster implements RunningCluster {
  readonly #deployment: Deployment;
  readonly #hasher: Hasher;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #slots: readonly Slot[];
  readonly #clients: DeploymentClients;
  readonly #budget: FaultBudget;
  readonly #origin: DrivenOrigin;
  readonly #observer: Observer;
  readonly #injector: ServerInjector;
  /** By position. */
  readonly #faults: FaultPlan[];
  readonly #pauses = new Pauses();
  readonly #looking: Promise<void>[] = [];
  /** Names of servers that ended by themselves. */
  readonly #dead = new Set<string>();
  readonly #missingReplicas = new MissingStreams();
  readonly #missingStreams = new MissingStreams();
  readonly #stopped = new AbortController();
  isStreamLost = false;

  private constructor(options: DrivenClusterOptions, clients: DeploymentClients) {
    const { plan, deployment, hasher } = options;
    this.#deployment = deployment;
    this.#hasher = hasher;
    this.#onEvent = (event): void => {
      options.onEvent(event);
      if (event.kind === 'harness' || (event.kind === 'exit' && !event.fault))
        deployment.servers?.keep();
      this.#pauses.wake();
    };
    this.#slots = slotsOf(plan.replicas);
    this.#clients = clients;
    this.#budget = FaultBudget.ofPlan(plan);
    const shared = { ...clients, now: this.now, onEvent: this.#onEvent };
    const members = { ...shared, slots: this.#slots, budget: this.#budget };
    this.#origin = new DrivenOrigin({
      ...shared,
      hasher,
      seed: plan.seed,
      plan: madeOrigin('nats', plan),
      names: deployment.names,
      placing: deployment.placing.origin,
      isShared: deployment.servers === null,
    });
    this.#observer = new Observer({ ...members, faults: plan.faults });
    this.#faults = [...plan.faults];
    const faulted = { deployment, streams: this.#mirror(), seed: plan.seed };
    this.#injector = new ServerInjector({ ...members, ...faulted });
  }

  /** The mirror and its origin, as faults act on them. */
  #mirror(): FaultedStreams {
    const { names, bed } = this.#deployment;
    const { admin } = this.#clients;
    const observer = this.#observer;
    return {
      account: bed === null ? null : ACCOUNT,
      namesOf: () => [names.mirror],
      leader: () => observer.leader(),
      lastOf: (_, slot) => observer.lastOf(slot),
      gone: (slot) => observer.gone(slot),
      stepDown: async ({ confirm, signal }, preferred) => {
        const group = {
          name: names.mirror,
          leader: () => {
            const slot = observer.leader();
            return slot === null ? null : this.#deployment.serverOf(slot);
          },
          // The run must know of the fault before its election, which may overtake the response.
          askToStepDown: async () => {
            await observer.watchingLeader(confirm, admin.stepDown(names.mirror, preferred));
            confirm();
          },
        };
        const times = { withinMs: this.targetWaitMs, everyMs: LOOK_EVERY_MS };
        return (await moveLeader(group, { ...times, signal, processOf: bed?.processOf })) !== null;
      },
      origin: {
        stepDown: () => admin.stepDown(names.origin, null),
        change: (action) => this.#origin.change(action),
      },
    };
  }

  /**
   * Creates both streams and waits until the mirror reads. Closing the cluster closes the deployment.
   *
   * Errors: usage; harness, if our own servers do not get this far; interrupted.
   */
  static async start(options: DrivenClusterOptions): Promise<DrivenCluster> {
    const { deployment } = options;
    let clients: DeploymentClients | null = null;
    let cluster: DrivenCluster | null = null;
    try {
      clients = await connectTo(deployment);
      cluster = new DrivenCluster(options, clients);
      const { signal } = options;
      const starting = cluster.#start(signal);
      // Our own servers end with the run, and so do pending requests. On a user's servers every
      // request is awaited, because any stream that it created has to be deleted.
      await (deployment.servers === null ? starting : unlessAborted(starting, signal));
      return cluster;
    } catch (error) {
      const { code, message } = toErrorData(error);
      if (code !== 'usage' && code !== 'interrupted') deployment.servers?.keep();
      if (cluster !== null) await cluster.#stopLooking();
      const left = await close(deployment, clients).catch((failure: unknown) => failure);
      if (code !== 'originRefused' && code !== 'timeout') throw error;
      // If our own servers do not answer, that is an error of the harness.
      if (deployment.servers !== null) throw new LockstepError('harness', message);
      const more = left === undefined ? '' : `; not deleted: ${toErrorData(left).message}`;
      // The user can fix what a user's cluster refuses: no JetStream, no room, no permission.
      throw new LockstepError(code === 'timeout' ? code : 'usage', `${message}${more}`);
    }
  }

  readonly now = (): number => performance.now();

  get origin(): { readonly last: number; readonly messages: number } {
    return this.#origin.facts;
  }

  get ledger(): LedgerReader {
    return this.#origin.ledger;
  }

  get server(): ServerSummary {
    return this.#deployment.summary;
  }

  get place(): ServerPlace {
    const { names, servers, settings } = this.#deployment;
    const url = servers?.urls[0] ?? settings.servers[0]!;
    return { url, mirror: { name: names.mirror, subject: `${names.prefix}orders.*` } };
  }

  /** Asks the member's own server what it holds, and reads the copy there. */
  copy(slot: Slot): CopyReader {
    const copy = new StreamCopy(this.#hasher);
    const report = async (): Promise<CopyReport> => {
      const observed = await this.#finalLook(slot);
      const replica = this.#deployment.serverOf(slot);
      if (observed === 'missing')
        return copy.report({ first: 0, last: 0, messages: 0, deleted: 0 });
      if (observed === null)
        throw new LockstepError('timeout', `${replica} does not report its state`);
      const { access } = this.#clients;
      const stream = this.#deployment.names.mirror;
      const range = { first: Math.max(1, observed.state.first), last: observed.state.last };
      await copy.read(access, { stream, replica, range });
      const seen = this.#origin.mirrored.shortfall(setOf(copy.held()), range.last);
      if (seen !== null) {
        const held = `${counted(seen.messages, 'message')} up to sequence ${seen.last}`;
        this.#reportLoss(slot, `the mirror held ${held}, and ${replica} has fewer`);
      }
      return copy.report(observed.state);
    };
    return { report, records: (range) => Promise.resolve(copy.records(range)) };
  }

  get firstPublishMs(): number | null {
    return this.#origin.firstPublishMs;
  }

  serve(): Promise<void> {
    this.#origin.serve();
    return Promise.resolve();
  }

  holdBack(share: number): Promise<number | null> {
    return Promise.resolve(this.#origin.holdBack(share));
  }

  pause(ms: number): Promise<void> {
    return this.#pauses.pause(ms);
  }

  add(fault: FaultPlan): Promise<void> {
    const at = this.#faults.push(fault) - 1;
    if (waitsForState(fault)) this.#observer.arm({ at, fault });
    return Promise.resolve();
  }

  inject(at: number): Promise<boolean> {
    return this.#injector.inject(this.#faults[at]!);
  }

  release(): void {
    this.#injector.release();
  }

  async halt(): Promise<void> {
    await this.#origin.stop();
    await this.#stopLooking();
    await this.#lookForDead();
  }

  living(): Slot[] {
    return this.#slots.filter((slot) => !this.#injector.ended.has(slot));
  }

  /** The longest time until a member leads again. */
  get targetWaitMs(): number {
    return budgetOf(this.server.version).firstMessageMs;
  }

  leader(): Slot | null {
    return this.#observer.leader();
  }

  disarm(at: number): boolean {
    return this.#budget.claim(at);
  }

  lastSeen(): Promise<ReadonlyMap<string, number>> {
    return Promise.resolve(this.#observer.lastSeen());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#injector.release();
    await this.#origin.stop();
    await this.#stopLooking();
    await close(this.#deployment, this.#clients);
  }

  async #start(signal: AbortSignal | undefined): Promise<void> {
    const { names, placing, remarks } = this.#deployment;
    for (const text of remarks) this.#onEvent({ kind: 'note', atMs: this.now(), text });
    await createOn(this.#deployment, names.origin, signal, () => this.#origin.create());
    const { filter } = this.#origin;
    await createOn(this.#deployment, names.mirror, signal, () =>
      this.#clients.admin.createStream({
        name: names.mirror,
        storage: 'file',
        ...placing.mirror,
        mirror: { name: names.origin, ...(filter === null ? {} : { filter_subject: filter }) },
      }),
    );
    await this.#deployment.placed?.();
    for (const slot of this.#slots) this.#watch(() => this.#look(slot));
    this.#watch(() => this.#lookAtOrigin());
    this.#watch(() => this.#lookForDead());
    for (const stream of [names.origin, names.mirror]) void this.#watchExistence(stream);
    // A user's cluster may not permit the subscription.
    if (this.#deployment.servers !== null) this.#watchDeletion();
    const until = this.now() + READY_WITHIN_MS;
    while (this.leader() === null || this.#isUnopened) {
      refuseIfEnded(signal);
      if (this.now() > until) throw this.#notReady();
      await this.pause(LOOK_EVERY_MS);
    }
  }

  get #isUnopened(): boolean {
    return this.#deployment.reportsConsumers && !this.#observer.hasOpened;
  }

  #watch(look: () => Promise<void>): void {
    const watch = async (): Promise<void> => {
      while (!this.#stopped.signal.aborted) {
        await look();
        await this.pause(LOOK_EVERY_MS);
      }
    };
    this.#looking.push(watch());
  }

  async #look(slot: Slot): Promise<void> {
    const { ended, wiped } = this.#injector;
    const observed = ended.has(slot) ? null : await this.#deployment.look(slot);
    this.#missingReplicas.saw(slot, observed === 'missing', this.now());
    if (observed === null || observed === 'missing' || ended.has(slot)) return;
    wiped.delete(slot);
    this.#origin.mirrored.saw(observed.state);
    this.#observer.take(slot, observed);
  }

  /** A server that keeps responding without the mirror has lost it, unless a fault wiped it. */
  async #finalLook(slot: Slot): Promise<ReplicaObservation | 'missing' | null> {
    for (;;) {
      const observed = await this.#deployment.look(slot);
      if (observed !== 'missing' || this.isStreamLost) return observed;
      if (this.#injector.wiped.has(slot)) return null;
      this.#missingReplicas.saw(slot, true, this.now());
      if (this.#missingReplicas.isLost(slot)) break;
      await sleep(LOOK_EVERY_MS);
    }
    this.#reportLoss(
      slot,
      `${this.#deployment.serverOf(slot)} responds and has lost ${this.#mirrorText}`,
    );
    return 'missing';
  }

  /** Ends the run once the API keeps responding that a stream does not exist. */
  async #watchExistence(stream: string): Promise<void> {
    const { signal } = this.#stopped;
    const isOrigin = stream === this.#deployment.names.origin;
    while (await sleep(EXISTS_EVERY_MS, true, { signal }).catch(() => false)) {
      const isMissing = await this.#clients.access.api.streamInfo(stream).then(
        () => false,
        (error: unknown) => apiErrorOf(error) === API_ERROR.streamNotFound,
      );
      const isExpected = isOrigin && this.#origin.isRecreating;
      this.#missingStreams.saw(stream, isMissing && !isExpected, this.now());
      if (signal.aborted || !this.#missingStreams.isLost(stream)) continue;
      this.isStreamLost = true;
      this.#reportLoss(
        null,
        `the servers respond and have lost ${isOrigin ? stream : this.#mirrorText}`,
      );
      return;
    }
  }

  /** A mirror that is recreated between two polls fetches everything again and looks intact. */
  #watchDeletion(): void {
    const subject = `$JS.EVENT.ADVISORY.STREAM.DELETED.${this.#deployment.names.mirror}`;
    this.#clients.admin.connection.subscribe(subject, {
      callback: (error) => {
        if (error !== null || this.#stopped.signal.aborted) return;
        this.#reportLoss(null, `the servers deleted ${this.#mirrorText}`);
      },
    });
  }

  get #mirrorText(): string {
    return `${this.#deployment.names.mirror}, which held ${counted(this.#origin.mirrored.messages, 'message')}`;
  }

  #reportLoss(slot: Slot | null, text: string): void {
    const property = STORED_IS_KEPT;
    this.#onEvent({ kind: 'violation', property, slot, seq: null, text, atMs: this.now() });
  }

  async #lookAtOrigin(): Promise<void> {
    const openings = (await this.#deployment.openings?.()) ?? null;
    if (openings !== null) this.#observer.openings(this.leader(), openings);
  }

  /**
   * Reports servers that ended without a fault of the run, because such runs are meant to find
   * crashes.
   */
  #lookForDead(): Promise<void> {
    for (const { server: name, blame, hasDied, text } of this.#deployment.bed?.crashes ?? []) {
      if (!hasDied || this.#dead.has(name)) continue;
      this.#dead.add(name);
      const slot = this.#slots.find((each) => this.#deployment.serverOf(each) === name) ?? 'origin';
      if (slot !== 'origin') this.#injector.lost(slot);
      const reason = `nats-server ${name} ${text}`;
      this.#onEvent({ kind: 'exit', slot, atMs: this.now(), fault: false, blame, reason });
    }
    return Promise.resolve();
  }

  #notReady(): LockstepError {
    const seen = this.leader() === null ? 'no leader' : 'no consumer at its origin';
    return new LockstepError('harness', `the mirror has ${seen} after ${READY_WITHIN_MS} ms`);
  }

  async #stopLooking(): Promise<void> {
    this.#stopped.abort();
    this.#pauses.wake();
    await Promise.all(this.#looking);
  }
}

async function close(deployment: Deployment, clients: DeploymentClients | null): Promise<void> {
  await clients?.[Symbol.asyncDispose]();
  await deployment[Symbol.asyncDispose]();
}

/** The faults that one test injects into the servers. The test bed carries them out. */
import { LockstepError, ruleError } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { slotsOf, type Slot } from '../../base/member.js';
import { listed } from '../../base/text.js';
import { formatDuration, parsePositiveDuration } from '../../base/units.js';
import { checkKeys, nearest, refusal } from '../../io/usage-errors.js';
import { isReplicated } from '../../nats/jetstream/descriptions.js';
import type { ClusterEvent, FaultEvent } from '../../run/driver.js';
import { endsMember, isLinkAction } from '../../scenario/faults/catalog.js';
import type { FaultAction, FaultKind, FaultPlan } from '../../scenario/types.js';
import { listConsumers } from '../../testbed/client.js';
import { ServerInjector, type InjectedFault } from '../../testbed/injector.js';
import { ClusterMonitor } from '../../testbed/monitor.js';
import { StreamFaults } from '../../testbed/stream-faults.js';
import type { Testbed } from '../../testbed/testbed.js';
import { timestamp } from './clock.js';
import { Consumer } from './consumer.js';
import type { Injection } from './fault-log.js';
import type { Lasting } from './healings.js';
import type { Place } from './nats-fixture.js';
import { namesRole, planServerFault, type ServerFaultText } from './server-fault-text.js';
import { Stream } from './stream.js';
import type { TestParts } from './test-parts.js';

/** A server's name, such as `n1`, or the result of `leader()` or a service's `server()`. */
export type ServerName = string | null | Promise<string>;

/** The options for stopping a server gracefully. */
export interface ServerStop extends Lasting {
  /** The server first hands over its leaderships, warns its clients and closes them one by one. */
  readonly lameDuck?: boolean;
}

/** How long a fault waits for its target, and a step-down for another leader. */
const WITHIN_MS = 30_000;

/** An upgrade starts its server by itself, unless `start` comes first. */
const UNTIL_STARTED = '1h';

/** These act on all streams of the test, unless they name some. */
const OF_STREAMS: readonly FaultKind[] = ['consumerStepDown', 'update', 'truncate'];

/** One fault of the test, from its request on. */
interface Requested {
  readonly plan: FaultPlan;
  readonly streams: readonly string[];
  /** Its target in `nats.faults`, if that is not its server. */
  readonly on: string | undefined;
  outcome: FaultEvent | null;
  /** Ends it in the log. */
  healed: () => void;
}

/** @internal */
export class ServerFaults {
  readonly #bed: Testbed;
  readonly #retire: Place['retire'];
  readonly #parts: TestParts;
  readonly #monitor: ClusterMonitor;
  readonly #injector: ServerInjector;
  readonly #requested = new Map<string, Requested>();

  /** @param account  null: the user's configuration determines it */
  constructor(
    { bed, retire }: Pick<Place, 'bed' | 'retire'>,
    account: string | null,
    parts: TestParts,
  ) {
    const { client, faults, servers } = parts;
    this.#bed = bed;
    this.#retire = retire;
    this.#parts = parts;
    this.#monitor = new ClusterMonitor(bed.servers.servers, account);
    const streams = new StreamFaults({
      bed,
      monitor: this.#monitor,
      ask: (request) => client.ask(request),
      withinMs: WITHIN_MS,
      namesOf: ({ id }) => this.#requested.get(id)!.streams,
      isReplicated: (stream) => this.#isReplicated(stream, null),
      consumersOf: (stream) => this.#replicatedConsumers(stream),
      update: ({ id }, changes) => this.#update(this.#requested.get(id)!.streams, changes),
    });
    this.#injector = new ServerInjector({
      seed: 1,
      slots: slotsOf(servers.length),
      deployment: bed,
      streams,
      budget: null,
      now: timestamp,
      onEvent: (event) => this.#record(event),
      onProcess: (event) => faults.process(event),
    });
    for (const slot of servers) faults.process({ slot, what: 'server', state: 'ready' });
  }

  /** Whether every fault with a duration is over. */
  get isIdle(): boolean {
    return this.#injector.isIdle;
  }

  /** Resolves once the fault is in effect, with a function that ends it. */
  async inject(text: ServerFaultText): Promise<() => Promise<void>> {
    const { plan, streams } = this.#plan(text);
    const needsStreams = namesRole(plan) || OF_STREAMS.includes(plan.action.kind);
    return await this.#inject(plan, needsStreams ? await this.#streamsFor(plan, streams) : []);
  }

  async kill(name: ServerName, options: Lasting): Promise<void> {
    const restartAfter = lengthOf('kill', options);
    await this.inject({ kill: this.#running(await this.#find(name)), restartAfter });
  }

  async stop(name: ServerName, options: ServerStop): Promise<void> {
    checkKeys('stop', options, ['for', 'lameDuck']);
    const { lameDuck = false, ...lasting } = options;
    const restartAfter = lengthOf('stop', lasting);
    await this.inject({ stop: this.#running(await this.#find(name)), lameDuck, restartAfter });
  }

  async start(name: ServerName): Promise<void> {
    await this.#injector.restart(await this.#find(name));
  }

  async rollingRestart(): Promise<void> {
    for (const name of this.#parts.servers) {
      await this.stopForRestart(name);
      await this.start(name);
      await this.untilHealthy();
    }
  }

  /** Whether a restarted server comes back as another version. */
  get upgrades(): boolean {
    return this.#bed.upgradeTo !== undefined;
  }

  /** Stops a server as a lame duck. With a second binary, `start` then runs that one. */
  async stopForRestart(name: string): Promise<void> {
    const server = this.#running(await this.#find(name));
    await this.inject(
      this.upgrades
        ? { upgrade: server, restartAfter: UNTIL_STARTED }
        : { stop: server, lameDuck: true },
    );
  }

  async freeze(name: ServerName, options: Lasting): Promise<void> {
    const length = lengthOf('freeze', options);
    await this.#hold({ freeze: this.#running(await this.#find(name)), for: length });
  }

  async thaw(name: ServerName): Promise<void> {
    const slot = await this.#find(name);
    this.#endFreezes(slot);
    // Also those of tests that run at the same time.
    this.#bed.servers.server(this.#bed.serverOf(slot)).thaw();
  }

  async partition(name: ServerName, options: Lasting): Promise<() => Promise<void>> {
    const length = lengthOf('cut', options);
    const slot = await this.#find(name);
    const server = this.#bed.serverOf(slot);
    const others = slotsOf(this.#parts.servers.length).filter((other) => other !== slot);
    if (others.length === 0)
      throw ruleError('partition', `${server} has no other server; partition the service`);
    return await this.#hold({ partition: [[slot], others], for: length }, server);
  }

  async stepDown(of: Stream | Consumer): Promise<void> {
    if (![Stream, Consumer].some((kind) => of instanceof kind)) {
      throw refusal('stepDown', of, 'a stream or a consumer of this test');
    }
    const [stream, consumer] = of instanceof Stream ? [of.name, null] : [of.stream, of.name];
    await of.leader();
    if (!(await this.#isReplicated(stream, consumer)))
      throw ruleError('stepDown', `${of.name} has one replica, so no other server can lead it`);
    const kind = consumer === null ? { stepDown: 'leader' } : { consumerStepDown: consumer };
    await this.#inject(this.#plan(kind).plan, [stream]);
  }

  /** Errors: harness, timeout. */
  untilHealthy(): Promise<void> {
    return this.#bed.untilHealthy();
  }

  /** A server that has crashed is not started again. Errors: harness. */
  async healAll(): Promise<void> {
    if (this.#bed.crashes.length === 0) await this.#injector.healAll();
    else this.#injector.release();
  }

  /** Without `for`, the fault lasts until it is healed. */
  #hold(text: ServerFaultText, on?: string): Promise<() => Promise<void>> {
    const { plan } = this.#plan(text);
    const action = (
      text.for === undefined ? { ...plan.action, forMs: 0 } : plan.action
    ) as FaultAction;
    return this.#inject(
      { ...plan, action, ...(isLinkAction(action) && { evenIfDown: true }) },
      [],
      on,
    );
  }

  #plan(text: ServerFaultText): ReturnType<typeof planServerFault> {
    this.#checkNotOver();
    return planServerFault(text, {
      replicas: this.#parts.servers.length,
      canUpgrade: this.#bed.upgradeTo !== undefined,
      hasOwnAccounts: this.#monitor.account !== null,
    });
  }

  async #inject(
    unnamed: InjectedFault,
    streams: readonly string[],
    on?: string,
  ): Promise<() => Promise<void>> {
    const plan = { ...unnamed, id: String(this.#requested.size + 1) };
    const { kind } = plan.action;
    const requested: Requested = { plan, streams, on, outcome: null, healed: () => undefined };
    this.#requested.set(plan.id, requested);
    if (kind === 'upgrade' || kind === 'wipe' || kind === 'truncate') this.#retire();
    const look = namesRole(plan) ? () => this.#monitor.refresh() : null;
    await this.#injector.injectWhenPossible(plan, { withinMs: WITHIN_MS, look });
    const { outcome } = requested;
    this.#checkNotOver();
    if (outcome?.state !== 'installed') {
      const why = outcome?.reason ?? `it had no target within ${formatDuration(WITHIN_MS)}`;
      throw new LockstepError(
        outcome?.state === 'skipped' ? 'usage' : 'timeout',
        `${kind}: ${why}`,
      );
    }
    return async () => {
      this.#injector.heal(({ fault }) => fault === plan);
      const ended = outcome.slot === null ? this.#injector.ended : [outcome.slot];
      if (endsMember(kind))
        await Promise.all([...ended].map((slot) => this.#injector.restart(slot)));
    };
  }

  /** The named streams, or else all of the test. Errors: usage, if they lack what the fault names. */
  async #streamsFor(
    { action }: FaultPlan,
    named: readonly string[] | null,
  ): Promise<readonly string[]> {
    const all = await this.#parts.client.requestWithRetries((admin) => admin.streamNames());
    const stray = named?.find((name) => !all.includes(name));
    if (stray !== undefined)
      throw refusal('inject.stream', stray, `a stream of this test${nearest(stray, all)}`);
    const streams = named ?? all;
    if (streams.length === 0)
      throw ruleError('inject', `${action.kind} needs a stream; create one first`);
    if (action.kind !== 'consumerStepDown') return streams;
    const known = (
      await Promise.all(streams.map((name) => this.#replicatedConsumers(name)))
    ).flat();
    if (known.some((name) => name === (action.consumer ?? name))) return streams;
    const rule = `${listed(streams)} has no such consumer with several replicas`;
    throw ruleError('inject.consumerStepDown', `${rule}${nearest(action.consumer ?? '', known)}`);
  }

  #record(event: ClusterEvent): void {
    if (event.kind === 'exit') this.#endFreezes(event.slot);
    if (event.kind !== 'fault') return;
    const requested = this.#requested.get(event.id)!;
    if (event.state === 'healed') return requested.healed();
    requested.outcome = event;
    if (event.state !== 'installed') return;
    const injection = this.#labelOf(requested, event);
    requested.healed = this.#parts.faults.add(injection, undefined, event.atMs);
  }

  /** The words of `nats.faults` and of the events. */
  #labelOf({ plan: { action }, streams, on }: Requested, { slot, links }: FaultEvent): Injection {
    const ofLeader = { fault: 'step-down', detail: "'s leader" };
    if (action.kind === 'stepDown') return { ...ofLeader, on: listed(streams) };
    if (action.kind === 'metaStepDown') return { ...ofLeader, on: 'JetStream' };
    if (action.kind === 'consumerStepDown')
      return {
        ...ofLeader,
        on: action.consumer === null ? 'each consumer' : `consumer ${action.consumer}`,
      };
    if (isLinkAction(action))
      return { fault: 'cut', on: on ?? links!.text.replaceAll(/\br(?=\d)/g, 'n') };
    if (action.kind === 'update') return { fault: 'update', on: listed(streams) };
    if (slot === null) return { fault: 'kill', on: 'all servers' };
    const isLameDuck = action.kind === 'stop' && action.isLameDuck;
    return { fault: isLameDuck ? 'lame-duck stop' : action.kind, on: this.#bed.serverOf(slot) };
  }

  #endFreezes(slot: Slot): void {
    this.#injector.heal(
      ({ fault, target }) => fault.action.kind === 'freeze' && target.slot === slot,
    );
  }

  async #isReplicated(stream: string, consumer: string | null): Promise<boolean> {
    const info = await this.#parts.client.requestWithRetries((admin) =>
      consumer === null ? admin.streamInfo(stream) : admin.consumerInfo(stream, consumer),
    );
    return isReplicated(info);
  }

  async #replicatedConsumers(stream: string): Promise<string[]> {
    const all = await this.#parts.client.requestWithRetries(listConsumers);
    return all.flatMap((each) =>
      each.stream === stream && isReplicated(each.info) ? each.name : [],
    );
  }

  async #update(streams: readonly string[], changes: Json): Promise<boolean> {
    for (const name of streams) {
      await this.#parts.client.requestWithRetries(async (admin) => {
        const { config } = await admin.streamInfo(name);
        await admin.updateStream({ ...objectOf(config), ...changes, name });
      });
    }
    return streams.length > 0;
  }

  /** Errors: usage. */
  #running(slot: Slot): Slot {
    const server = this.#bed.servers.server(this.#bed.serverOf(slot));
    if (server.pid === null) throw new LockstepError('usage', `${server.name} is not running`);
    return slot;
  }

  async #find(name: ServerName): Promise<Slot> {
    const { servers } = this.#parts;
    const wanted = await name;
    this.#checkNotOver();
    if (wanted !== null && servers.includes(wanted)) return this.#bed.slotOf(wanted);
    throw refusal('server', wanted, `one of ${servers.join(', ')}`);
  }

  /** A test that timed out may go on, and its faults would hit the next test. */
  #checkNotOver(): void {
    if (this.#parts.signal.aborted) throw ruleError('nats', 'the test is over');
  }
}

/** Errors: usage. */
function lengthOf(where: string, options: Lasting): string | undefined {
  checkKeys(where, options, ['for']);
  if (options.for !== undefined) parsePositiveDuration('for', options.for);
  return options.for;
}

/**
 * One test's share of the servers: an account without streams, its own services, and faults.
 * Closing it ends the services, heals the faults and deletes the streams.
 */
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { getOrInsert } from '../../base/collections.js';
import { LockstepError, ruleError } from '../../base/errors.js';
import type { Redactor } from '../../base/redactor.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { closingOnError, disposeAll } from '../../io/closing.js';
import { refusal } from '../../io/usage-errors.js';
import type { Settings } from '../../nats/connect/settings.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { placed } from '../../nats/jetstream/placement.js';
import { makeFolder } from '../../nats/servers/folder.js';
import { TestbedClient } from '../../testbed/client.js';
import { Waits } from '../cluster/pending-calls.js';
import { keysOf, objectsOf } from './buckets.js';
import { timestamp } from './clock.js';
import type { Consumer } from './consumer.js';
import { FaultLog } from './fault-log.js';
import { HealTimers, type Lasting } from './healings.js';
import { nameOf } from './launch.js';
import type { FrontDoor } from './outside/front-door.js';
import { Outside, type DependencyOptions } from './outside/outside.js';
import { timeWhile, Patience } from './patience.js';
import type { Command, ServiceFunction } from './program.js';
import { ClientObserver } from './proxy/client-observer.js';
import { ClientProxies, type ProxiedServers } from './proxy/client-proxies.js';
import { STEPS_MAX, Traffic } from './proxy/traffic.js';
import { RejectedRequests } from './rejected-requests.js';
import { sendRequest, type Reply, type RequestOptions } from './request.js';
import { checkArmOptions, checkPoint } from './search/arguments.js';
import { ArmedFault, type Expected } from './search/armed-fault.js';
import type { ArmOptions, FaultPoint } from './search/fault-point.js';
import { Pacer } from './search/pacer.js';
import type { ServerFaultText } from './server-fault-text.js';
import { ServerFaults, type ServerName, type ServerStop } from './server-faults.js';
import { checkService, freeName, roleOf, type ServiceOptions } from './service-options.js';
import { Service } from './service.js';
import { settle, type SettleOptions, type Settling } from './settle.js';
import type {
  CheckedStreamConfig,
  GenericStreamConfig,
  StreamConfig,
  StreamWords,
} from './stream-config.js';
import { readHeld } from './stream-contents.js';
import { Stream } from './stream.js';
import { quietAfterTest, type TestParts } from './test-parts.js';

/**
 * The servers and an account on them.
 *
 * @internal
 */
export interface Place extends ProxiedServers {
  readonly settings: Settings;
  /** Knows the credentials of the servers. */
  readonly redactor: Redactor;
  /** Tells apart the trials of a search that run at the same time. */
  readonly index: number;
  /** No test that begins later may use these servers. */
  readonly retire: () => void;
  /** Called when the test is over. */
  readonly release: () => Promise<void>;
}

export interface Log {
  readonly name: string;
  readonly path: string;
  /** The size of the log before this test, in bytes. */
  readonly from: number;
}

/** Real nats-servers for one test, with its own streams, services and faults. */
export class NatsFixture implements AsyncDisposable {
  /** @internal */
  readonly parts: TestParts;
  /** @internal */
  readonly services: Service[] = [];
  /** @internal */
  readonly outside: Outside;
  readonly #place: Place;
  /** For clients in the test's own process. */
  readonly #proxies: ClientProxies;
  readonly #servers: ServerFaults;
  readonly #streams = new Map<string, Stream>();
  /** The names that services have taken. */
  readonly #names = new Set<string>();
  /** By role, the name of its first instance. */
  readonly #groups = new Map<string, string>();
  readonly #serverLogs: readonly Log[];
  readonly #over = new AbortController();
  /** Holds the logs of the services, and `dir`; null: not created yet. */
  #folder: string | null = null;
  #armed: ArmedFault | null = null;
  /** @internal */
  onSettled = (): Promise<void> => Promise.resolve();
  #pacer: Pacer | null = null;
  /** Calls of `request` that are not over. */
  #requesting = 0;
  /** The same for `settled`. */
  #settling = 0;

  private constructor(place: Place, traffic: Traffic, proxies: ClientProxies) {
    const { bed, settings } = place;
    const cluster = bed.servers;
    this.#place = place;
    this.#proxies = proxies;
    this.parts = {
      servers: cluster.servers.map(({ name }) => name),
      client: new TestbedClient(cluster, settings),
      traffic,
      rejected: new RejectedRequests(),
      faults: new FaultLog(),
      healings: new HealTimers(),
      waits: new Waits(),
      patience: new Patience(this.#over.signal),
      signal: this.#over.signal,
      beforeSend: async (position, subject, stream) => {
        if (this.services.length === 0) return 0;
        await this.#pacer?.nextTurn();
        const number = ++traffic.sentByTest;
        if (number <= STEPS_MAX) traffic.sends.push(subject);
        if (position === 'single') traffic.sentSingly++;
        if (position === 'last' && number <= STEPS_MAX) traffic.listEnds.add(number);
        await this.#armed?.beforeSend(position, stream === undefined ? null : { stream, subject });
        traffic.sentMs = Date.now();
        return number;
      },
      requestTimeout: () => {
        const ms = this.#armed?.patienceMs ?? null;
        return ms === null ? '1s' : `${ms}ms`;
      },
      // With its defaults, the Java client needs up to 90 s to pull again.
      defaultWithin: () => (this.#armed?.isSlowToHeal === true ? '2m' : '60s'),
      pausedMsOf: ({ within }) => {
        const lostMs = timeWhile(
          () =>
            this.#armed !== null &&
            this.services.some(({ proxies }) => proxies.observer.process.awaitsLostFrame),
        );
        return () =>
          lostMs() + ((within === undefined ? this.#armed?.lengthMs : this.#armed?.waitedMs) ?? 0);
      },
      isUnderFault: () => this.#armed?.isReached === true,
    };
    this.parts.waits.tell();
    this.outside = new Outside(this.parts);
    this.#servers = new ServerFaults(place, this.account, this.parts);
    this.#serverLogs = cluster.servers.map(({ name, logFile: path }) => {
      return { name, path, from: statSync(path).size };
    });
  }

  /** @internal */
  static async open(place: Place): Promise<NatsFixture> {
    const traffic = new Traffic(place.redactor);
    const proxies = await ClientProxies.open(place, new ClientObserver(traffic, null));
    return new NatsFixture(place, traffic, proxies);
  }

  /** The URLs of all servers, for clients in the test itself. A service gets URLs of its own. */
  get urls(): readonly string[] {
    return this.#proxies.urls;
  }

  /** The names of the servers: n1, n2, … */
  get servers(): readonly string[] {
    return this.parts.servers;
  }

  /** The version of the servers, and the settings of `natsOptions.config` that do not apply. */
  get server(): ServerSummary {
    return this.#place.bed.summary;
  }

  /** A folder for the data of services. It starts empty, and is removed after the test or trial. */
  get dir(): string {
    const dir = this.#pathOf('data');
    mkdirSync(dir, { recursive: true });
    return dir;
  }

  /**
   * From 0 to below the `concurrency` of a search. Trials that run at the same time have different
   * ones, so each can use a database of its own. Outside a search it is 0.
   */
  get index(): number {
    return this.#place.index;
  }

  /**
   * Puts a database or any other TCP server behind lockstep, so that a search can make it fail. Returns
   * the address for the `env` or the command of a service.
   *
   * Errors: usage, also if nothing listens there.
   *
   * @param address  a URL, or `host:port`
   */
  dependency(address: string | URL, options: DependencyOptions = {}): Promise<string> {
    return this.parts.waits.add('dependency', this.outside.addDependency(address, options));
  }

  /**
   * Finds a free port for the HTTP server of a service. Requests through the result are repeated
   * during a fault, and a search injects faults at them and at their responses.
   */
  http(): Promise<FrontDoor> {
    return this.parts.waits.add('http', this.outside.addFrontDoor());
  }

  /**
   * Creates a stream. If only a name is given, it refers to a stream that a service creates. By
   * default a stream is replicated on all servers.
   *
   * Errors: usage; originRefused, if the servers reject the configuration.
   */
  stream<const C extends StreamConfig, V = never, Word extends Lowercase<string> = never>(
    config:
      | (C & (CheckedStreamConfig<C, Word> | GenericStreamConfig<V> | StreamWords<Word>))
      | string,
  ): Promise<Stream>;
  async stream(config: StreamConfig | string): Promise<Stream> {
    const name: unknown = typeof config === 'string' ? config : config.name;
    if (typeof name !== 'string' || !isStreamName(name)) {
      throw refusal('stream: name', name, 'the name of a stream, such as ORDERS');
    }
    if (typeof config === 'string') return this.#stream(name);
    const whole = { num_replicas: this.servers.length, storage: 'file', ...config };
    await placed(() => this.parts.client.ask((admin) => admin.createStream(whole)));
    return this.#stream(name, subjectsIn(config));
  }

  /** The values of a service's KV bucket, by key. */
  async bucket(name: string): Promise<Record<string, string>> {
    const stream = await this.stream(`KV_${name}`);
    return keysOf(name, await readHeld(stream.name, this.parts.client));
  }

  /** The contents of a service's object store, by name. */
  async objects(name: string): Promise<Record<string, Uint8Array>> {
    await this.stream(`OBJ_${name}`);
    return objectsOf(name, (store) => readHeld(`OBJ_${store}`, this.parts.client));
  }

  /**
   * Starts a service and waits until it is ready.
   *
   * Errors: usage; workerExited, if it ends at once; timeout, if it is not ready in time.
   */
  async service(
    program: Command | ServiceFunction,
    options: ServiceOptions = {},
  ): Promise<Service> {
    checkService(options);
    const { parts } = this;
    const name = freeName(options.name ?? nameOf(program), this.#names);
    this.#names.add(name);
    const group = getOrInsert(this.#groups, roleOf(program, options), () => name);
    const logFile = this.#pathOf(`${name}.log`);
    const proxies = await ClientProxies.open(this.#place, new ClientObserver(parts.traffic, name));
    const wiring = await closingOnError(proxies, () => this.outside.wire(name, proxies.observer));
    const service = new Service(program, options, { name, group, proxies, wiring, logFile, parts });
    this.services.push(service);
    // The test ended in the meantime, so nothing else closes it.
    if (parts.signal.aborted) await service[Symbol.asyncDispose]();
    await service.start();
    parts.traffic.readyMs.set(name, timestamp());
    parts.traffic.sentAtReady.set(name, parts.traffic.sentByTest);
    await this.#armed?.onReady(service);
    return service;
  }

  /**
   * Sends a request until a service replies, for 60 s by default. Text and bytes are sent unchanged,
   * any other body as JSON. Errors: usage; timeout.
   */
  request(subject: string, body: unknown = '', options: RequestOptions = {}): Promise<Reply> {
    this.#requesting++;
    const reply = sendRequest(this.parts, { subject, body }, options);
    return quietAfterTest(
      this.parts.signal,
      reply.finally(() => this.#requesting--),
    );
  }

  /**
   * Waits until the faults with a duration are over, the test has sent everything, the services are
   * connected and quiet, and all consumers are drained.
   *
   * Errors: timeout, with what is missing; workerExited; those of a consumer's `drained`.
   */
  settled(options: SettleOptions = {}): Promise<void> {
    const test: Settling = {
      parts: this.parts,
      services: this.services,
      busyWith: () => this.#busyWith(),
      consumer: ({ stream, name }) => this.#stream(stream).consumer(name),
    };
    this.#settling++;
    const settling = settle(test, options).finally(() => this.#settling--);
    return this.parts.waits.add('settled', settling.then(this.onSettled));
  }

  /**
   * Injects one fault of the search when its point is reached, and restarts the service afterwards.
   * Call it at the top of a test. The test fails if the point is never reached. Errors: usage.
   */
  arm(point: FaultPoint, options: ArmOptions = {}): void {
    checkPoint(point);
    checkArmOptions('arm', options);
    this.armForSearch(point, options, null);
  }

  /** @internal */
  armForSearch(point: FaultPoint, options: ArmOptions, expected: Expected | null): ArmedFault {
    if (this.#armed !== null) throw ruleError('arm', 'this test has an armed fault already');
    const target = {
      parts: this.parts,
      services: this.services,
      dependencies: this.outside.dependencies,
      servers: this.#servers,
      stream: (name: string) => this.#stream(name),
      sending: () => this.#sending,
      isSettling: () => this.#settling > 0,
    };
    const armed = new ArmedFault(point, options, target, expected);
    if (armed.needsPacing) this.pace(expected?.sentByTest ?? point.nth ?? 1);
    return (this.#armed = armed);
  }

  /**
   * Until a fault is injected, the services get the test's messages one at a time.
   *
   * @internal
   */
  pace(total: number): void {
    this.#pacer = new Pacer(this, total);
  }

  /**
   * Injects a fault as a scenario with `streams` writes it, and resolves once it is in effect.
   * Returns a function that ends it early.
   *
   * Errors: usage; timeout, if it had no target, or no other server took the lead.
   */
  inject(fault: ServerFaultText): Promise<() => Promise<void>> {
    return this.parts.waits.add('inject', this.#servers.inject(fault));
  }

  /** Crashes a server with SIGKILL. With `for` it starts again after that time. */
  kill(name: ServerName, options: Lasting = {}): Promise<void> {
    return this.#servers.kill(name, options);
  }

  /** Shuts a server down gracefully. With `for` it starts again after that time. */
  stop(name: ServerName, options: ServerStop = {}): Promise<void> {
    return this.#servers.stop(name, options);
  }

  /** Starts a server that was killed or stopped. */
  start(name: ServerName): Promise<void> {
    return this.#servers.start(name);
  }

  /**
   * Restarts one server after the other through lame-duck mode. With `natsOptions.upgradeTo`, each
   * comes back with that version.
   */
  rollingRestart(): Promise<void> {
    return this.#servers.rollingRestart();
  }

  /** Freezes a server. It does not respond, but its connections stay open. */
  freeze(name: ServerName, options: Lasting = {}): Promise<void> {
    return this.#servers.freeze(name, options);
  }

  /** Ends all freezes of a server. Otherwise it continues when the last of them is over. */
  thaw(name: ServerName): Promise<void> {
    return this.#servers.thaw(name);
  }

  /** Cuts a server off from all others. Clients still reach it. Returns a function that ends this. */
  partition(name: ServerName, options: Lasting = {}): Promise<() => Promise<void>> {
    return this.#servers.partition(name, options);
  }

  /** Another name for `partition`. */
  cut(name: ServerName, options: Lasting = {}): Promise<() => Promise<void>> {
    return this.partition(name, options);
  }

  /**
   * Makes the leader of a stream or a consumer step down, and waits until another server leads.
   * Errors: usage, if it has only one replica; timeout.
   */
  stepDown(of: Stream | Consumer): Promise<void> {
    return this.#servers.stepDown(of);
  }

  /** The faults so far: `the kill of n2 at 1.2 s`. */
  get faults(): readonly string[] {
    return this.parts.faults.lines();
  }

  /** The logs of the services, and of the servers since the test began. */
  get logs(): readonly Log[] {
    const own = this.services.map(({ name, logFile: path }) => ({ name, path, from: 0 }));
    return [...own, ...this.#serverLogs];
  }

  /** Services that ended by themselves, unless a failed call of the test has reported it. */
  get died(): readonly string[] {
    return this.services.flatMap(({ diedUnseen }) => diedUnseen ?? []);
  }

  /**
   * Servers that crashed, or did not stop or start. A failure of the test is then not the service's fault.
   *
   * @internal
   */
  get crashed(): string[] {
    return this.#place.bed.crashes.map(({ server, text }) => `nats-server ${server} ${text}`);
  }

  /** @internal */
  get armed(): ArmedFault | null {
    return this.#armed;
  }

  /**
   * The name of the test's account; null: the user's configuration determines it.
   *
   * @internal
   */
  get account(): string | null {
    return this.#place.user?.user ?? null;
  }

  /**
   * What fails a test whose function has returned without an error.
   *
   * @internal
   */
  get problems(): LockstepError[] {
    return [
      this.crashed.map((text) => new LockstepError('harness', text)),
      this.died.map((text) => new LockstepError('workerExited', text)),
      this.parts.waits.forgotten().map((text) => new LockstepError('usage', text)),
      this.#armed?.problem ?? [],
    ].flat();
  }

  /** Errors: harness, if the servers could not be healed. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { client, healings, signal } = this.parts;
    if (signal.aborted) return;
    this.#over.abort();
    let isClean = false;
    try {
      await disposeAll(this.services);
      await this.#armed?.injection;
      const problems = await healings.all();
      await this.#servers.healAll();
      if (problems.length > 0) throw new LockstepError('harness', problems.join('; '));
      if (this.crashed.length > 0) return;
      await this.#place.bed.untilJoined();
      const names = await client.requestWithRetries((admin) => admin.streamNames());
      await Promise.all(
        names.map((name) => client.requestWithRetries((admin) => admin.deleteStream(name))),
      );
      isClean = true;
    } finally {
      if (!isClean) this.#place.retire();
      await disposeAll([this.outside, this.#proxies, client]);
      await this.#place.release();
      if (this.#folder !== null) rmSync(this.#folder, { recursive: true, force: true });
    }
  }

  /** There is one object for each stream, because it numbers the messages of the test. */
  #stream(name: string, subjects: readonly string[] | null = null): Stream {
    return getOrInsert(this.#streams, name, () => new Stream(name, this.parts, subjects));
  }

  /** Errors: usage, if the test is over. */
  #pathOf(name: string): string {
    if (this.parts.signal.aborted) throw ruleError('nats', 'the test is over');
    this.#folder ??= makeFolder();
    return join(this.#folder, name);
  }

  /** Errors: that of an armed fault. */
  #busyWith(): string | null {
    const error = this.#armed?.error ?? null;
    if (error !== null) throw error;
    if (this.parts.healings.isPending || !this.#servers.isIdle) return 'a fault is not over';
    return this.#armed?.busyWith ?? (this.#sending > 0 ? 'the test is still sending' : null);
  }

  get #sending(): number {
    const publishing = [...this.#streams.values()].filter((each) => each.isPublishing);
    return this.#requesting + this.outside.fetching + publishing.length;
  }
}

/** The subjects that a configuration names, or the server's default; null: the server knows. */
function subjectsIn(config: StreamConfig): readonly string[] | null {
  const isCopy = config['mirror'] !== undefined || config['sources'] !== undefined;
  return config.subjects ?? (isCopy ? null : [config.name]);
}

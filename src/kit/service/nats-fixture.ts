/**
 * One test's share of the servers: an account without streams, its own services, and faults.
 * Closing it ends the services, heals the faults and deletes the streams.
 */
import { join } from 'node:path';
import { rmSync, statSync } from 'node:fs';
import { LockstepError } from '../../base/errors.js';
import { closingOnError, disposeAll } from '../../io/closing.js';
import type { Settings } from '../../nats/connect/settings.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { placed } from '../../nats/jetstream/placement.js';
import type { NatsCluster } from '../../nats/servers/cluster.js';
import { makeFolder } from '../../nats/servers/folder.js';
import type { NatsServer } from '../../nats/servers/server.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { refusal } from '../../io/usage-errors.js';
import type { User } from './admission.js';
import { keysOf, objectsOf } from './buckets.js';
import { stateOf } from './consumer.js';
import { FaultLog, type Floors } from './fault-log.js';
import { ClientProxies } from './client-proxies.js';
import { Healings, type Heal, type Lasting } from './healings.js';
import type { Command, ServiceFunction } from './program.js';
import { untilRouted } from './routes.js';
import { nameOf } from './launch.js';
import { checkService, type ServiceOptions } from './service-options.js';
import { Service } from './service.js';
import { Stream, type StreamParts } from './stream.js';

/** With the server's own field names, such as `max_age` and `num_replicas`. */
export type StreamConfig = Readonly<Record<string, unknown>> & {
  readonly name: string;
  readonly subjects?: readonly string[];
};

/** A server's name, such as `n1`, or the result of `leader()` or a service's `server()`. */
export type ServerName = string | null | Promise<string>;

/**
 * The servers and an account on them.
 *
 * @internal
 */
export interface Place {
  readonly cluster: NatsCluster;
  /** The user for clients without credentials; null: clients need their own. */
  readonly user: User | null;
  readonly settings: Settings;
}

export interface Log {
  readonly name: string;
  readonly path: string;
  /** The size of the log before this test, in bytes. */
  readonly from: number;
}

interface StageParts extends StreamParts {
  readonly cluster: NatsCluster;
  readonly user: User | null;
  /** For clients in the test's own process. */
  readonly gates: ClientProxies;
  readonly onClosed: () => void;
}

export class Stage implements AsyncDisposable {
  readonly #parts: StageParts;
  readonly #healings = new Healings();
  readonly #services: Service[] = [];
  readonly #streams = new Map<string, Stream>();
  readonly #serverLogs: readonly Log[];
  /** Functions that start a killed server. */
  readonly #restarts: ReadonlyMap<NatsServer, Heal>;
  /** The folder for the services' logs; null: not created yet. */
  #folder: string | null = null;
  #isOver = false;

  private constructor(parts: StageParts) {
    this.#parts = parts;
    this.#serverLogs = parts.cluster.servers.map(({ name, logFile: path }) => {
      return { name, path, from: statSync(path).size };
    });
    this.#restarts = new Map(
      parts.cluster.servers.map((server) => [server, () => this.#start(server)]),
    );
    for (const server of parts.cluster.servers) this.#record(server, 'ready');
  }

  /**
   * @param onClosed  called once the account has no streams
   *
   * @internal
   */
  static async open({ cluster, user, settings }: Place, onClosed: () => void): Promise<Stage> {
    const gates = await ClientProxies.open(cluster, user);
    const admin = await closingOnError(gates, () => JetStreamAdmin.open(settings));
    const faults = new FaultLog();
    return new Stage({ cluster, user, gates, admin, faults, onClosed });
  }

  /** The URLs of all servers, for clients in the test itself. No credentials are needed. */
  get urls(): readonly string[] {
    return this.#parts.gates.urls;
  }

  /** The names of the servers: n1, n2, … */
  get servers(): readonly string[] {
    return this.#parts.cluster.servers.map(({ name }) => name);
  }

  /**
   * Creates a stream. If only a name is given, it refers to a stream that a service creates. By
   * default a stream is replicated on all servers.
   *
   * Errors: usage; originRefused, if the servers reject the configuration.
   */
  async stream(config: StreamConfig | string): Promise<Stream> {
    const name: unknown = typeof config === 'string' ? config : config.name;
    if (typeof name !== 'string' || !isStreamName(name)) {
      throw refusal('stream: name', name, 'the name of a stream, such as ORDERS');
    }
    const { admin, cluster } = this.#parts;
    if (typeof config !== 'string') {
      const num_replicas = cluster.servers.length;
      await placed(() => admin.createStream({ num_replicas, storage: 'file', ...config }));
    }
    // One object for each stream: it knows what the test published, and numbers the messages.
    const stream = this.#streams.get(name) ?? new Stream(name, this.#parts, subjectsIn(config));
    this.#streams.set(name, stream);
    return stream;
  }

  /** The values of a service's KV bucket, by key. */
  async bucket(name: string): Promise<Record<string, string>> {
    return keysOf(name, await this.stream(`KV_${name}`));
  }

  /** The contents of a service's object store, by name. */
  async objects(name: string): Promise<Record<string, Uint8Array>> {
    return objectsOf(name, await this.stream(`OBJ_${name}`));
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
    this.#refuseOver();
    const { cluster, user, faults } = this.#parts;
    const wanted = options.name ?? nameOf(program);
    const gates = await ClientProxies.open(cluster, user);
    // From here to the list of services without a pause: a name belongs to one service.
    const namesakes = this.#services.filter(({ name }) => name.replace(/-\d+$/, '') === wanted);
    const name = namesakes.length === 0 ? wanted : `${wanted}-${namesakes.length + 1}`;
    this.#folder ??= makeFolder();
    const service = new Service(program, options, {
      name,
      gates,
      log: join(this.#folder, `${name}.log`),
      healings: this.#healings,
      faults,
      onFault: async (strike) => {
        const atMs = Date.now();
        faults.add(strike, await this.#floors(), atMs);
      },
    });
    this.#services.push(service);
    // The test ended in the meantime, so nothing else closes it.
    if (this.#isOver) await service[Symbol.asyncDispose]();
    await service.start();
    return service;
  }

  /** Crashes a server with SIGKILL. With `for` it starts again after that time. */
  async kill(name: ServerName, options: Lasting = {}): Promise<void> {
    const server = await this.#server(name);
    refuseDead(server);
    this.#healings.add('kill', options, this.#restarts.get(server)!);
    await server.kill();
    this.#parts.faults.healed('freeze', server.name);
    this.#parts.faults.add({ fault: 'kill', on: server.name });
    this.#record(server, 'ended');
  }

  /** Starts a server that was killed. */
  async start(name: ServerName): Promise<void> {
    await this.#healings.heal(this.#restarts.get(await this.#server(name))!);
  }

  /** Freezes a server. It does not respond, but its connections stay open. */
  async freeze(name: ServerName, options: Lasting = {}): Promise<void> {
    const server = await this.#server(name);
    refuseDead(server);
    this.#healings.begin('freeze', options, () => {
      const release = server.freeze();
      return () => {
        release();
        if (!server.isFrozen) this.#parts.faults.healed('freeze', server.name);
      };
    });
    this.#parts.faults.add({ fault: 'freeze', on: server.name });
  }

  /** Ends all freezes of a server. Otherwise it continues when the last of them is over. */
  async thaw(name: ServerName): Promise<void> {
    const server = await this.#server(name);
    server.thaw();
    this.#parts.faults.healed('freeze', server.name);
  }

  /**
   * Cuts a server off from all others. Clients still reach it. Returns a function that ends this.
   */
  async partition(name: ServerName, options: Lasting = {}): Promise<() => Promise<void>> {
    const { cluster, faults } = this.#parts;
    const server = await this.#server(name);
    const others = cluster.servers.filter((other) => other !== server);
    if (others.length === 0) {
      throw new LockstepError('usage', `cut: ${server.name} has no other server; cut the service`);
    }
    const heal = this.#healings.begin('cut', options, () => {
      const joins = others.map((other) => cluster.cut(server.name, other.name));
      return () => {
        for (const join of joins) join();
        faults.healed('cut', server.name);
      };
    });
    faults.add({ fault: 'cut', on: server.name });
    return heal;
  }

  /** Another name for `partition`. */
  cut(name: ServerName, options: Lasting = {}): Promise<() => Promise<void>> {
    return this.partition(name, options);
  }

  /** Makes the leader of a stream hand over to another server. */
  async stepDown(stream: Stream): Promise<void> {
    await this.#parts.admin.stepDown(stream.name, null);
    this.#parts.faults.add({ fault: 'step-down', on: stream.name, detail: "'s leader" });
  }

  /** The faults so far: `the kill of n2 at 1.2 s`. */
  get faults(): readonly string[] {
    return this.#parts.faults.lines();
  }

  /**
   * The events so far, for the report of a failed test.
   *
   * @internal
   */
  get course(): FaultLog {
    return this.#parts.faults;
  }

  /** The logs of the services, and of the servers since the test began. */
  get logs(): readonly Log[] {
    const ofServices = this.#services.map(({ name, logFile }) => ({
      name,
      path: logFile,
      from: 0,
    }));
    return [...ofServices, ...this.#serverLogs];
  }

  /**
   * Services that ended by themselves, unless a failed call of the test has already reported it.
   */
  get died(): readonly string[] {
    return this.#services.flatMap(({ diedUnseen }) => diedUnseen ?? []);
  }

  /** Errors: harness, if the servers could not be healed. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { gates, admin, onClosed } = this.#parts;
    this.#isOver = true;
    try {
      await disposeAll(this.#services);
      const problems = await this.#healings.all();
      if (problems.length > 0) throw new LockstepError('harness', problems.join('; '));
      await this.#parts.cluster.ready();
      await untilRouted(this.#parts.cluster.servers);
      await this.#deleteStreams();
      onClosed();
    } finally {
      await disposeAll([gates, admin]);
      if (this.#folder !== null) rmSync(this.#folder, { recursive: true, force: true });
    }
  }

  async #deleteStreams(): Promise<void> {
    const { admin } = this.#parts;
    const names = await withRetries(() => admin.streamNames());
    await Promise.all(names.map((name) => withRetries(() => admin.deleteStream(name))));
  }

  async #start(server: NatsServer): Promise<void> {
    if (server.pid !== null && !server.isInTransition) return;
    this.#record(server, 'starting');
    await server.restart();
    this.#record(server, 'ready');
  }

  #record({ name }: NatsServer, state: 'starting' | 'ready' | 'ended'): void {
    this.#parts.faults.process({ slot: name, what: 'server', state });
  }

  async #server(name: ServerName): Promise<NatsServer> {
    const wanted = await name;
    this.#refuseOver();
    if (wanted !== null && this.servers.includes(wanted)) return this.#parts.cluster.server(wanted);
    throw refusal('server', wanted, `one of ${this.servers.join(', ')}`);
  }

  /** A test that timed out may go on. Its faults would strike the next test. Errors: usage. */
  #refuseOver(): void {
    if (this.#isOver) throw new LockstepError('usage', 'nats: the test is over');
  }

  /** The progress of all consumers, if the servers answer at once. */
  async #floors(): Promise<Floors> {
    const floors = new Map<string, number>();
    try {
      for (const stream of await this.#parts.admin.streamNames()) {
        const consumers = await this.#parts.admin.consumers(stream);
        const acked = consumers.map((info) => stateOf(info).floor);
        if (acked.length > 0) floors.set(stream, Math.max(...acked));
      }
    } catch {
      // Without an answer, the fault is located by the time of the messages.
    }
    return floors;
  }
}

/** The subjects that a configuration names, or the server's default; null: the server knows. */
function subjectsIn(config: StreamConfig | string): readonly string[] | null {
  if (typeof config === 'string') return null;
  const isCopy = config['mirror'] !== undefined || config['sources'] !== undefined;
  return config.subjects ?? (isCopy ? null : [config.name]);
}

/** Errors: usage. */
function refuseDead({ name, pid }: NatsServer): void {
  if (pid === null) throw new LockstepError('usage', `${name} is not running`);
}

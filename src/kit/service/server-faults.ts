/** The faults that one test injects into the servers. */
import { LockstepError, ruleError } from '../../base/errors.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import type { NatsCluster } from '../../nats/servers/cluster.js';
import type { NatsServer } from '../../nats/servers/server.js';
import type { Partitions } from '../../testbed/client.js';
import { untilRouted } from '../../testbed/routes.js';
import { moveLeader } from '../../testbed/step-down.js';
import { MET, seenInError, until, type Look } from '../../testbed/until.js';
import { Consumer } from './consumer.js';
import type { Heal, Lasting } from './healings.js';
import { Stream } from './stream.js';
import type { TestParts } from './test-parts.js';

/** A server's name, such as `n1`, or the result of `leader()` or a service's `server()`. */
export type ServerName = string | null | Promise<string>;

/** The options for stopping a server gracefully. */
export interface ServerStop extends Lasting {
  /** The server first hands over its leaderships, warns its clients and closes them one by one. */
  readonly lameDuck?: boolean;
}

const HEALTH_EVERY_MS = 100;

/** @internal */
export class ServerFaults {
  readonly #cluster: NatsCluster;
  readonly #partitions: Partitions;
  readonly #parts: TestParts;
  /** Functions that start a server that is down. */
  readonly #restarts: ReadonlyMap<NatsServer, Heal>;

  constructor(cluster: NatsCluster, partitions: Partitions, parts: TestParts) {
    this.#cluster = cluster;
    this.#partitions = partitions;
    this.#parts = parts;
    this.#restarts = new Map(cluster.servers.map((each) => [each, () => this.#restart(each)]));
    for (const server of cluster.servers) this.#recordState(server, 'ready');
  }

  kill(name: ServerName, options: Lasting): Promise<void> {
    return this.#takeDown('kill', name, options, (server) => server.kill());
  }

  async stop(name: ServerName, options: ServerStop): Promise<void> {
    checkKeys('stop', options, ['for', 'lameDuck']);
    const { lameDuck = false, ...lasting } = options;
    await (lameDuck
      ? this.#takeDown('lame-duck stop', name, lasting, (server) => server.stopAsLameDuck())
      : this.#takeDown('stop', name, lasting, (server) => server.stop()));
  }

  async start(name: ServerName): Promise<void> {
    await this.#parts.healings.heal(this.#restarts.get(await this.#find(name))!);
  }

  async rollingRestart(): Promise<void> {
    for (const name of this.#parts.servers) {
      await this.stop(name, { lameDuck: true });
      await this.start(name);
      await this.untilHealthy();
    }
  }

  async freeze(name: ServerName, options: Lasting): Promise<void> {
    const { healings, faults } = this.#parts;
    const server = await this.#find(name);
    refuseDead(server);
    healings.beginFreeze(server, options, () => {
      const release = server.freeze();
      return () => {
        release();
        if (!server.isFrozen) faults.healed('freeze', server.name);
      };
    });
    faults.add({ fault: 'freeze', on: server.name });
  }

  async thaw(name: ServerName): Promise<void> {
    const server = await this.#find(name);
    server.thaw();
    this.#parts.healings.endFreezes(server);
    this.#parts.faults.healed('freeze', server.name);
  }

  async partition(name: ServerName, options: Lasting): Promise<() => Promise<void>> {
    const { healings, faults } = this.#parts;
    const server = await this.#find(name);
    const others = this.#cluster.servers.filter((other) => other !== server);
    if (others.length === 0) {
      throw ruleError('partition', `${server.name} has no other server; partition the service`);
    }
    const heal = healings.begin('cut', options, () => {
      const joins = others.map((other) => this.#cluster.cut(server.name, other.name));
      const partition = { server };
      this.#partitions.add(partition);
      return () => {
        for (const join of joins) join();
        this.#partitions.delete(partition);
        faults.healed('cut', server.name);
      };
    });
    faults.add({ fault: 'cut', on: server.name });
    return heal;
  }

  async stepDown(of: Stream | Consumer): Promise<void> {
    if (![Stream, Consumer].some((kind) => of instanceof kind)) {
      throw refusal('stepDown', of, 'a stream or a consumer of this test');
    }
    const { name } = of;
    const isStream = of instanceof Stream;
    const group = isStream
      ? { stream: name, consumer: null }
      : { stream: of.stream, consumer: name };
    const old = await of.leader();
    const atMs = Date.now();
    await moveLeader(this.#parts.client, group, old);
    const on = isStream ? name : `consumer ${name}`;
    this.#parts.faults.add({ fault: 'step-down', on, detail: "'s leader" }, undefined, atMs);
  }

  /** Waits until the servers form one cluster again. Errors: harness. */
  async untilJoined(): Promise<void> {
    await this.#cluster.ready();
    await untilRouted(this.#cluster.servers);
  }

  /** Also waits for the health check of each server, as an operator would. Errors: timeout. */
  async untilHealthy(): Promise<void> {
    await this.untilJoined();
    for (const server of this.#cluster.servers) {
      const look = async (): Promise<Look<void>> => {
        const health = await server.monitor<{ status: string; error?: string }>('healthz');
        return health.status === 'ok' ? MET : { seen: health.error ?? health.status };
      };
      const what = `${server.name} to be healthy`;
      await until(what, { within: '60s' }, () => look().catch(seenInError), HEALTH_EVERY_MS);
    }
  }

  async #takeDown(
    fault: string,
    name: ServerName,
    options: Lasting,
    end: (server: NatsServer) => Promise<void>,
  ): Promise<void> {
    const { healings, faults } = this.#parts;
    const server = await this.#find(name);
    refuseDead(server);
    healings.add(fault, options, this.#restarts.get(server)!);
    faults.add({ fault, on: server.name });
    await end(server);
    healings.endFreezes(server);
    faults.healed('freeze', server.name);
    this.#recordState(server, 'ended');
  }

  async #restart(server: NatsServer): Promise<void> {
    if (server.pid !== null && !server.isInTransition) return;
    this.#recordState(server, 'starting');
    await server.restart();
    this.#recordState(server, 'ready');
  }

  #recordState({ name }: NatsServer, state: 'starting' | 'ready' | 'ended'): void {
    this.#parts.faults.process({ slot: name, what: 'server', state });
  }

  async #find(name: ServerName): Promise<NatsServer> {
    const { servers, signal } = this.#parts;
    const wanted = await name;
    // A test that timed out may go on, and its faults would hit the next test.
    if (signal.aborted) throw ruleError('nats', 'the test is over');
    if (wanted !== null && servers.includes(wanted)) return this.#cluster.server(wanted);
    throw refusal('server', wanted, `one of ${servers.join(', ')}`);
  }
}

/** Errors: usage. */
function refuseDead({ name, pid }: NatsServer): void {
  if (pid === null) throw new LockstepError('usage', `${name} is not running`);
}

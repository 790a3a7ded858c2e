/**
 * Servers that lockstep starts: one for each replica of the mirror, and one more for the origin, in
 * one cluster. The origin has its own server so that a fault on a replica never affects what the
 * mirror copies, as with every other driver. Tags keep the streams apart.
 */
import { SINCE } from '../../nats/assumptions.js';
import { randomUUID } from 'node:crypto';
import type { Slot } from '../../base/member.js';
import type { StartOptions, StreamNames } from '../../run/driver.js';
import { textIn } from '../../io/directory.js';
import { budgetText } from '../../nats/budgets.js';
import { settingsFor, type Settings } from '../../nats/connect/settings.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { NatsCluster } from '../../nats/servers/cluster.js';
import { accountsConfig, SYSTEM_USER } from '../../nats/servers/config.js';
import { groupOn, streamOn } from '../../nats/servers/monitor.js';
import { isAtLeast } from '../../nats/version.js';
import type { RunNames } from './origin.js';
import type { ReplicaObservation } from './observer.js';
import { observationOf } from './replica-state.js';
import type { Deployment } from './deployment.js';

const ACCOUNT = 'LOCKSTEP';
const USER = 'lockstep';

export interface ManagedClusterOptions extends Pick<StartOptions, 'onServerFile'> {
  readonly binary: string;
  /** Number of the mirror's replicas. */
  readonly replicas: number;
  readonly signal?: AbortSignal | undefined;
  readonly streams?: StreamNames | undefined;
}

export class ManagedCluster implements Deployment {
  readonly names: RunNames;
  readonly servers: NatsCluster;
  readonly originServer: string;
  readonly settings: Settings;
  readonly placing: Deployment['placing'];
  readonly reportsConsumers: boolean;
  readonly remarks: readonly string[];
  readonly #reportsGroups: boolean;
  /** By server with a copy of the mirror: the leader that it reported last. */
  readonly #named = new Map<string, string | null>();
  readonly #systemSettings: Settings;
  readonly #handOver: (name: string, path: string) => void;

  private constructor(
    servers: NatsCluster,
    { replicas, streams, onServerFile }: ManagedClusterOptions,
    password: string,
  ) {
    this.servers = servers;
    this.#handOver = (name, path) => onServerFile?.(name, textIn(path).replaceAll(password, '***'));
    const { origin = 'ORIGIN', mirror = 'MIRROR' } = streams ?? {};
    this.names = { origin, mirror, prefix: '' };
    this.originServer = `n${replicas + 1}`;
    const { version } = servers;
    this.reportsConsumers = isAtLeast(version, SINCE.mirrorConsumers);
    this.#reportsGroups = isAtLeast(version, SINCE.groups);
    for (let at = 1; at <= replicas; at++) this.#named.set(`n${at}`, null);
    this.remarks = [
      `nats-server ${version}: ${budgetText(version)}`,
      ...(this.reportsConsumers
        ? []
        : [`nats-server ${version} does not report mirror consumers, so none is counted`]),
    ];
    this.placing = {
      origin: { num_replicas: 1, placement: { tags: ['origin'] } },
      mirror: { num_replicas: replicas, placement: { tags: ['mirror'] } },
    };
    // The origin's server comes first, because no fault on a replica ends it.
    const urls = [...servers.urls].reverse();
    this.settings = settingsFor(urls, { user: USER, password });
    this.#systemSettings = settingsFor(urls, { user: SYSTEM_USER, password });
  }

  /** Errors: harness, interrupted. */
  static async start(options: ManagedClusterOptions): Promise<ManagedCluster> {
    const { binary, replicas, signal } = options;
    const password = randomUUID();
    const originServer = `n${replicas + 1}`;
    const servers = await NatsCluster.start({
      binary,
      signal,
      servers: replicas + 1,
      config: (name) => configOf(name === originServer ? 'origin' : 'mirror', password),
    });
    return new ManagedCluster(servers, options, password);
  }

  get version(): string {
    return this.servers.version;
  }

  async stepDownMeta(): Promise<void> {
    await using admin = await JetStreamAdmin.open(this.#systemSettings);
    await admin.stepDownMeta();
  }

  serverOf(slot: Slot): string {
    return `n${slot.slice(1)}`;
  }

  async look(slot: Slot): Promise<ReplicaObservation | 'missing' | null> {
    const name = this.serverOf(slot);
    const own = this.servers.server(name);
    const stream = await streamOn(own, ACCOUNT, this.names.mirror);
    const isSeen = stream !== null && stream !== 'missing';
    this.#named.set(name, isSeen ? stream.leader : null);
    if (!isSeen) return stream;
    const group = stream.group === null ? null : await groupOn(own, ACCOUNT, stream.group);
    const others = [...this.#named].filter(([server]) => server !== name);
    return observationOf(
      { server: name, stream, group },
      { reportsGroups: this.#reportsGroups, namedByOthers: others.map(([, leader]) => leader) },
    );
  }

  async openings(): Promise<readonly string[] | null> {
    const server = this.servers.server(this.originServer);
    const stream = await streamOn(server, ACCOUNT, this.names.origin);
    return stream === 'missing' ? null : (stream?.hiddenConsumers ?? null);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { name, logFile, configPath } of this.servers.servers) {
      this.#handOver(name, logFile);
      this.#handOver(`${name}-config`, configPath);
    }
    await this.servers[Symbol.asyncDispose]();
  }
}

function configOf(tag: 'origin' | 'mirror', password: string): string {
  return [
    `server_tags: [${tag}]`,
    accountsConfig([[ACCOUNT, USER]], password),
    // Only on loopback, and only during the run: a test's own client needs no password.
    `no_auth_user: ${USER}`,
    '',
  ].join('\n');
}

/** The servers of one run, which lockstep starts, with an account for its streams. */
import { randomUUID } from 'node:crypto';
import type { Slot } from '../../base/member.js';
import { textIn } from '../../io/directory.js';
import { settingsFor, type Settings } from '../../nats/connect/settings.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { NatsCluster } from '../../nats/servers/cluster.js';
import { accountsConfig, SHORT_LAME_DUCK, SYSTEM_USER } from '../../nats/servers/config.js';
import type { StartOptions } from '../../run/driver.js';
import type { FaultedServers } from './fault-targets.js';

export const ACCOUNT = 'LOCKSTEP';
const USER = 'lockstep';

/**
 * Later lines win, so these empty the parts of a user's file that would connect the servers to
 * other machines, open more ports or keep lockstep out.
 */
const ISOLATED = [
  'authorization {}',
  'cluster {}',
  'gateway {}',
  'leaf {}',
  'leafnodes {}',
  'mqtt {}',
  'websocket {}',
  'ws {}',
];

/** The programs of a run's servers, and their configuration. */
export interface ServerSetup {
  readonly binary: string;
  /** The binary with which the fault `upgrade` restarts a server. */
  readonly upgradeTo?: string | undefined;
  /** A user's file that every server includes. */
  readonly configFile?: string | undefined;
}

export interface OwnServersOptions
  extends ServerSetup, Pick<StartOptions, 'signal' | 'onServerFile'> {
  readonly count: number;
  /** The tag by which streams are placed on a server. */
  readonly tagOf?: (name: string) => string;
}

export class OwnServers implements FaultedServers, AsyncDisposable {
  readonly servers: NatsCluster;
  readonly originServer = null;
  readonly upgradeTo: string | undefined;
  readonly settings: Settings;
  readonly #systemSettings: Settings;
  readonly #handOver: (name: string, path: string) => void;

  private constructor(servers: NatsCluster, options: OwnServersOptions, password: string) {
    const { upgradeTo, onServerFile } = options;
    this.servers = servers;
    this.upgradeTo = upgradeTo;
    this.#handOver = (name, path) => onServerFile?.(name, textIn(path).replaceAll(password, '***'));
    // The last server comes first: if it holds an origin, no fault on a replica ends it.
    const urls = servers.urls.toReversed();
    this.settings = settingsFor(urls, { user: USER, password });
    this.#systemSettings = settingsFor(urls, { user: SYSTEM_USER, password });
  }

  /** Errors: usage, if the servers refuse the user's file; harness; interrupted. */
  static async start(options: OwnServersOptions): Promise<OwnServers> {
    const { binary, configFile, count, tagOf, signal } = options;
    const password = randomUUID();
    const config = (name: string): string =>
      [
        ...(configFile === undefined ? [] : ISOLATED),
        ...(tagOf === undefined ? [] : [`server_tags: [${tagOf(name)}]`]),
        accountsConfig([[ACCOUNT, USER]], password),
        // Only on loopback, and only during the run: a test's own client needs no password.
        `no_auth_user: ${USER}`,
        SHORT_LAME_DUCK,
      ].join('\n');
    const servers = await NatsCluster.start({ binary, configFile, signal, servers: count, config });
    return new OwnServers(servers, options, password);
  }

  async stepDownMeta(): Promise<void> {
    await using admin = await JetStreamAdmin.open(this.#systemSettings);
    await admin.stepDownMeta();
  }

  serverOf(slot: Slot): string {
    return `n${slot.slice(1)}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { name, logFile, configPath } of this.servers.servers) {
      this.#handOver(name, logFile);
      this.#handOver(`${name}-config`, configPath);
    }
    await this.servers[Symbol.asyncDispose]();
  }
}

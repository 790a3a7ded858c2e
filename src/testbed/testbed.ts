/** The servers of one run, which lockstep starts, with an account for its streams. */
import { randomUUID } from 'node:crypto';
import type { Slot } from '../base/member.js';
import type { ServerSummary } from '../base/server-summary.js';
import { textIn } from '../io/directory.js';
import { accountsConfig, SYSTEM_USER } from '../nats/config/accounts.js';
import type { SealedConfig } from '../nats/config/seal.js';
import { settingsFor, type Settings } from '../nats/connect/settings.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { versionOf } from '../nats/servers/binary.js';
import { NatsCluster } from '../nats/servers/cluster.js';
import type { StartOptions } from '../run/driver.js';
import type { FaultedServers } from './fault-targets.js';

export const ACCOUNT = 'LOCKSTEP';
const USER = 'lockstep';

/** The programs of a run's servers, and their configuration. */
export interface ServerSetup {
  readonly binary: string;
  /** The binary with which the fault `upgrade` restarts a server. */
  readonly upgradeTo?: string | undefined;
  /** The settings of a user's file. */
  readonly sealed?: SealedConfig | undefined;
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
  #upgradeVersion: string | null = null;
  readonly #systemSettings: Settings;
  readonly #onServerFile: StartOptions['onServerFile'];

  private constructor(servers: NatsCluster, options: OwnServersOptions, password: string) {
    const { upgradeTo, onServerFile } = options;
    this.servers = servers;
    this.upgradeTo = upgradeTo;
    this.#onServerFile = onServerFile;
    // The last server comes first: if it holds an origin, no fault on a replica ends it.
    const urls = servers.urls.toReversed();
    this.settings = settingsFor(urls, { user: USER, password });
    this.#systemSettings = settingsFor(urls, { user: SYSTEM_USER, password });
  }

  /** Errors: usage, if the servers refuse the user's file; harness; interrupted. */
  static async start(options: OwnServersOptions): Promise<OwnServers> {
    const { binary, sealed, count, tagOf, signal } = options;
    const upgradeVersion =
      options.upgradeTo === undefined ? null : await versionOf(options.upgradeTo, signal);
    const password = randomUUID();
    // Only on loopback, and only during the run: a test's own client needs no password.
    const config = `${accountsConfig([[ACCOUNT, USER]], password)}no_auth_user: ${USER}`;
    const given = { binary, sealed, config, tagOf, signal };
    const servers = await NatsCluster.start({ ...given, servers: count });
    const own = new OwnServers(servers, options, password);
    own.#upgradeVersion = upgradeVersion;
    return own;
  }

  get summary(): ServerSummary {
    const { version, servers } = this.servers;
    const upgradeTo = servers.some(({ binary }) => binary === this.upgradeTo)
      ? this.#upgradeVersion
      : null;
    return { version, upgradeTo, config: servers[0]!.configChanges };
  }

  async stepDownMeta(): Promise<void> {
    await using admin = await JetStreamAdmin.open(this.#systemSettings);
    await admin.stepDownMeta();
  }

  serverOf(slot: Slot): string {
    return `n${slot.slice(1)}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.servers.servers) {
      this.#onServerFile?.(server.name, textIn(server.logFile));
      this.#onServerFile?.(`${server.name}-config`, server.shownConfig);
    }
    await this.servers[Symbol.asyncDispose]();
  }
}

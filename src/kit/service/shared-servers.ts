/**
 * Real servers that the tests of a file share. Each test has its own account. The faults of a test
 * are healed before the next test gets the servers.
 */
import { changeLines } from '../../base/config-changes.js';
import { LockstepError, usageError } from '../../base/errors.js';
import { Redactor } from '../../base/redactor.js';
import { printable } from '../../base/text.js';
import { closingOnError } from '../../io/closing.js';
import { checkKeys } from '../../io/usage-errors.js';
import { sealFile, type SealedConfig } from '../../nats/config/seal.js';
import { settingsFor, type Settings } from '../../nats/connect/settings.js';
import { untilPlaceable } from '../../nats/jetstream/placement.js';
import { findServer, lacksServer } from '../../nats/servers/binary.js';
import { CLUSTER_SIZES, NatsCluster } from '../../nats/servers/cluster.js';
import type { Partitions } from '../../testbed/client.js';
import { untilRouted } from '../../testbed/routes.js';
import { Accounts } from './accounts.js';
import { NatsFixture } from './nats-fixture.js';
import type { User } from './proxy/admission.js';

/** The options for the servers of a suite. */
export interface NatsOptions {
  /** 1, 3 or 5; default 3. */
  readonly servers?: number;
  /**
   * The path of a configuration file for every server: accounts, users, TLS, limits. Clients then
   * need credentials from it, and tests use one account in turn. Settings that would reach outside
   * the test are left out, and named.
   */
  readonly config?: string;
  /** The test's own credentials, if `config` requires any. */
  readonly login?: Login;
}

/** A request is repeated after this time, because its server may have been killed. */
const ANSWER_WITHIN_MS = 1_000;

export class SharedServers implements AsyncDisposable {
  readonly #cluster: NatsCluster;
  /** Null: the user's configuration determines who may connect. */
  readonly #accounts: Accounts | null;
  readonly #login: Login;
  /** Those of the user's configuration. */
  readonly #secrets: readonly string[];
  readonly #partitions: Partitions = new Set();
  /** Whether a test is using the single account of the user's configuration. */
  #isTaken = false;

  private constructor(
    cluster: NatsCluster,
    accounts: Accounts | null,
    login: Login,
    sealed: SealedConfig | undefined,
  ) {
    this.#secrets = sealed?.secrets ?? [];
    this.#cluster = cluster;
    this.#accounts = accounts;
    this.#login = login;
  }

  /** Errors: usage, also if there is no nats-server or it rejects the configuration; harness. */
  static async start(options: NatsOptions = {}): Promise<SharedServers> {
    checkKeys('natsOptions', options, ['servers', 'config', 'login']);
    const { servers = 3, config: configFile, login = {} } = options;
    if (!(CLUSTER_SIZES as readonly number[]).includes(servers)) {
      throw usageError('natsOptions.servers', servers, `one of ${CLUSTER_SIZES.join(', ')}`);
    }
    const lack = lacksServer(process.env);
    if (lack !== null) throw new LockstepError('usage', lack);
    const sealed =
      configFile === undefined
        ? undefined
        : sealFile(configFile, { option: 'natsOptions.config', accounts: 'file' });
    const accounts = sealed === undefined ? new Accounts() : null;
    const given = { servers, binary: findServer(process.env)!, sealed, config: accounts?.config };
    const cluster = await NatsCluster.start({ ...given, noAdvertise: true });
    if (sealed !== undefined)
      console.warn(printable(`lockstep: ${changeLines(sealed.changes).join('; ')}`));
    const shared = new SharedServers(cluster, accounts, login, sealed);
    await closingOnError(cluster, async () => {
      await untilRouted(cluster.servers);
      await untilPlaceable(shared.#settingsOf(accounts?.first ?? null), servers);
    });
    return shared;
  }

  /** Opens an account for one test. Closing it heals the servers. */
  async openFixture(): Promise<NatsFixture> {
    const accounts = this.#accounts;
    if (accounts === null && this.#isTaken) {
      const text = 'natsOptions.config: one test at a time can use these servers';
      throw new LockstepError('usage', text);
    }
    const user = accounts?.take() ?? null;
    const settings = this.#settingsOf(user);
    this.#isTaken = true;
    const release = (): void => {
      this.#isTaken = false;
      if (user !== null) accounts?.give(user);
    };
    const redactor = new Redactor(this.#secrets);
    redactor.add(this.#login.password ?? '');
    const place = { cluster: this.#cluster, partitions: this.#partitions, user, settings, release };
    return NatsFixture.open({ ...place, redactor }).catch((error: unknown) => {
      release();
      throw error;
    });
  }

  /** Errors: usage. */
  #settingsOf(user: User | null): Settings {
    const login = user === null ? this.#login : { user: user.user, password: user.pass };
    const known = ['user', 'password', 'creds', 'tlsCa', 'tlsCert', 'tlsKey'];
    checkKeys('natsOptions.login', login, known);
    return settingsFor(this.#cluster.urls, { ...login, timeoutMs: ANSWER_WITHIN_MS });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]();
  }
}

/** Credentials of a user who may manage streams, and TLS files. */
export interface Login {
  readonly user?: string;
  readonly password?: string;
  /** Path of a credentials file. */
  readonly creds?: string;
  /** Paths of PEM files. */
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

/**
 * Real servers that the tests of a file share. Each test has its own account. The faults of a test
 * are healed before the next test gets the servers, and after an upgrade it gets new ones.
 */
import { changeLines } from '../../base/config-changes.js';
import { LockstepError, ruleError, usageError } from '../../base/errors.js';
import { Redactor } from '../../base/redactor.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { printable } from '../../base/text.js';
import { closingOnError, disposeAll } from '../../io/closing.js';
import { isSameFile } from '../../io/output-file.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { handshakeOf } from '../../nats/config/handshake.js';
import { sealFile } from '../../nats/config/seal.js';
import { settingsFor, type Settings } from '../../nats/connect/settings.js';
import { untilPlaceable } from '../../nats/jetstream/placement.js';
import { binaryOf, defaultBinary } from '../../nats/servers/binary.js';
import { CLUSTER_SIZES } from '../../nats/servers/cluster.js';
import { Testbed, type TestbedOptions } from '../../testbed/testbed.js';
import { Accounts } from './accounts.js';
import { checkLogin } from './login-check.js';
import { NatsFixture } from './nats-fixture.js';
import { TlsTerminator } from './proxy/tls-terminator.js';

/** The options for the servers of a suite. */
export interface NatsOptions {
  /** 1, 3 or 5; default 3. */
  readonly servers?: number;
  /**
   * The path of a nats-server, or a version from `lockstep nats install`. Default: that of
   * `LOCKSTEP_NATS_SERVER`, the one on the `PATH`, or the installed one.
   */
  readonly natsServer?: string;
  /** The same for the server that `rollingRestart` and the fault `upgrade` start in its place. */
  readonly upgradeTo?: string;
  /**
   * The path of a configuration file for every server: accounts, users, TLS, limits. Clients then
   * need credentials from it, and tests use one account in turn. Settings that would reach outside
   * the test are left out, and named.
   */
  readonly config?: string;
  /** The test's own credentials, if `config` requires any. */
  readonly login?: Login;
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

const OPTIONS = ['servers', 'natsServer', 'upgradeTo', 'config', 'login'];
const LOGIN = ['user', 'password', 'creds', 'tlsCa', 'tlsCert', 'tlsKey'];
/** A request is repeated after this time, because its server may have been killed. */
const ANSWER_WITHIN_MS = 1_000;

export class SharedServers implements AsyncDisposable {
  readonly #setup: TestbedOptions;
  readonly #login: Login;
  readonly #tls: TlsTerminator | null;
  readonly #index: number;
  /** Null: the user's configuration determines who may connect. */
  readonly #accounts: Accounts | null;
  /** Null: the next test starts new servers. */
  #bed: Promise<Testbed> | null = null;
  /** The servers that are not closed, with the number of tests on each. */
  readonly #tests = new Map<Testbed, number>();
  readonly #spent = new WeakSet<Testbed>();
  #summary: ServerSummary | null = null;

  private constructor(setup: Omit<TestbedOptions, 'accounts'>, login: Login, index: number) {
    this.#index = index;
    this.#accounts = setup.sealed === undefined ? new Accounts() : null;
    this.#setup = { ...setup, accounts: this.#accounts?.all ?? [] };
    this.#login = login;
    this.#tls = setup.sealed === undefined ? null : TlsTerminator.of(setup.sealed.settings, login);
  }

  /** Errors: usage, also if there is no nats-server or it rejects the configuration; harness. */
  static async start(options: NatsOptions = {}): Promise<SharedServers> {
    return (await SharedServers.startSeveral(1, options))[0]!;
  }

  /** Separate clusters, for tests that run at the same time. Errors: those of `start`. */
  static async startSeveral(clusters: number, options: NatsOptions): Promise<SharedServers[]> {
    checkKeys('natsOptions', options, OPTIONS);
    const { servers: count = 3, config, login = {} } = options;
    checkKeys('natsOptions.login', login, LOGIN);
    if (!(CLUSTER_SIZES as readonly number[]).includes(count)) {
      throw usageError('natsOptions.servers', count, `one of ${CLUSTER_SIZES.join(', ')}`);
    }
    const binary = (await binaryIn(options, 'natsServer')) ?? (await defaultBinary());
    const upgradeTo = await binaryIn(options, 'upgradeTo');
    if (upgradeTo !== undefined && isSameFile(binary, upgradeTo))
      throw ruleError(
        'natsOptions.upgradeTo',
        'the servers run it already; name the old one in natsServer',
      );
    const sealed =
      config === undefined
        ? undefined
        : sealFile(config, { option: 'natsOptions.config', accounts: 'file' });
    const all = Array.from(
      { length: clusters },
      (_, index) => new SharedServers({ count, binary, upgradeTo, sealed }, login, index),
    );
    await closingOnError({ [Symbol.asyncDispose]: () => disposeAll(all) }, () =>
      Promise.all(all.map((each) => each.#currentBed())),
    );
    if (sealed !== undefined)
      console.warn(printable(`lockstep: ${changeLines(sealed.changes).join('; ')}`));
    return all;
  }

  /** Its `upgradeTo` is set once a test has ended that upgraded a server. */
  get summary(): ServerSummary {
    return this.#summary!;
  }

  /** Opens an account for one test. Closing it heals the servers. */
  async openFixture(): Promise<NatsFixture> {
    const bed = await this.#currentBed();
    const accounts = this.#accounts;
    const tests = this.#tests.get(bed)!;
    if (accounts === null && tests > 0) {
      const text = 'natsOptions.config: one test at a time can use these servers';
      throw new LockstepError('usage', text);
    }
    const account = accounts?.take() ?? null;
    this.#tests.set(bed, tests + 1);
    const release = async (): Promise<void> => {
      if (account !== null) accounts?.give(account);
      await this.#release(bed);
    };
    const retire = (): void => {
      if (!this.#spent.has(bed)) this.#bed = null;
      this.#spent.add(bed);
    };
    const redactor = new Redactor(this.#setup.sealed?.secrets);
    redactor.add(this.#login.password ?? '');
    const user = account === null ? null : { user: account, pass: bed.password };
    const place = {
      bed,
      user,
      tls: this.#tls,
      settings: this.#settingsOf(bed, account),
      redactor,
      index: this.#index,
      retire,
      release,
    };
    return await NatsFixture.open(place).catch(async (error: unknown) => {
      await release();
      throw error;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#bed?.catch(() => undefined);
    await disposeAll(this.#tests.keys());
  }

  #currentBed(): Promise<Testbed> {
    return (this.#bed ??= this.#startBed());
  }

  async #startBed(): Promise<Testbed> {
    const bed = await Testbed.start(this.#setup);
    await closingOnError(bed, async () => {
      await bed.untilJoined();
      const settings = this.#settingsOf(bed, this.#accounts?.all[0]![0] ?? null);
      if (this.#accounts === null) await checkLogin(settings);
      await untilPlaceable(settings, this.#setup.count);
    });
    this.#summary ??= bed.summary;
    this.#tests.set(bed, 0);
    return bed;
  }

  /** Spent servers end with their last test. */
  async #release(bed: Testbed): Promise<void> {
    if (bed.summary.upgradeTo !== null) this.#summary = bed.summary;
    const tests = this.#tests.get(bed)! - 1;
    this.#tests.set(bed, tests);
    if (tests > 0 || !this.#spent.has(bed)) return;
    this.#tests.delete(bed);
    await bed[Symbol.asyncDispose]();
  }

  #settingsOf({ servers, password }: Testbed, account: string | null): Settings {
    const login = account === null ? this.#login : { user: account, password };
    const { sealed } = this.#setup;
    const tlsFirst = sealed !== undefined && handshakeOf(sealed.settings) === 'first';
    return settingsFor(servers.urls, { ...login, tlsFirst, timeoutMs: ANSWER_WITHIN_MS });
  }
}

/** Errors: usage. */
async function binaryIn(
  options: NatsOptions,
  key: 'natsServer' | 'upgradeTo',
): Promise<string | undefined> {
  const word: unknown = options[key];
  if (word === undefined) return undefined;
  if (typeof word === 'string') return await binaryOf(`natsOptions.${key}`, word);
  throw refusal(`natsOptions.${key}`, word, "a path, or a version such as '2.15.2'");
}

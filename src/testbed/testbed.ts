/**
 * The real servers of a mirror scenario, a scenario with `streams` or a file of service tests. It
 * starts them sealed, and knows their accounts, their health, their crashes and their logs.
 */
import { randomUUID } from 'node:crypto';
import { maxOf } from '../base/collections.js';
import { LockstepError } from '../base/errors.js';
import type { Slot } from '../base/member.js';
import { plain } from '../base/one-line.js';
import type { ServerSummary } from '../base/server-summary.js';
import { textIn } from '../io/directory.js';
import { accountsConfig, SYSTEM_USER, type Account } from '../nats/config/accounts.js';
import type { SealedConfig } from '../nats/config/seal.js';
import { settingsFor, type Settings } from '../nats/connect/settings.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { versionOf } from '../nats/servers/binary.js';
import { NatsCluster } from '../nats/servers/cluster.js';
import { complaintOf, isMetaLeader } from '../nats/servers/monitor.js';
import type { NatsServer } from '../nats/servers/server.js';
import type { StartOptions } from '../run/driver.js';
import type { FaultedServers, StepDownContext } from './fault-targets.js';
import { untilRouted } from './routes.js';
import { moveLeader, type Group, type Patience } from './step-down.js';
import { MET, until, type Look } from './until.js';

/** The account of a run. */
export const ACCOUNT = 'LOCKSTEP';
const USER = 'lockstep';
const HEALTH_EVERY_MS = 100;
const META_STEP_DOWN = { withinMs: 60_000, everyMs: 25 };

/** The programs of the servers, and their configuration. */
export interface ServerSetup {
  readonly binary: string;
  /** The binary with which the fault `upgrade` restarts a server. */
  readonly upgradeTo?: string | undefined;
  /** The settings of a user's file. */
  readonly sealed?: SealedConfig | undefined;
}

export interface TestbedOptions extends ServerSetup, Pick<StartOptions, 'signal' | 'onServerFile'> {
  readonly count: number;
  /** The tag by which streams are placed on a server. */
  readonly tagOf?: (name: string) => string;
  /**
   * For clients that connect through proxies, and so learn of no other server. With an empty list,
   * the user's file has the accounts. Default: `ACCOUNT`, which needs no login.
   */
  readonly accounts?: readonly Account[];
}

/** A server that ended, or did not start or stop, without a fault that explains it. */
export interface Crash {
  readonly server: string;
  /** `machine`: a signal from outside ended it, which says nothing about the servers. */
  readonly blame: 'cluster' | 'machine';
  /** Whether its process ended by itself. Otherwise a start or an orderly stop failed. */
  readonly hasDied: boolean;
  /** What went wrong, without the details of `text`: `does not start`. */
  readonly kind: string;
  readonly text: string;
}

export class Testbed implements FaultedServers, AsyncDisposable {
  readonly servers: NatsCluster;
  readonly originServer = null;
  readonly upgradeTo: string | undefined;
  /** Of all users of lockstep's own accounts. */
  readonly password: string;
  readonly #options: TestbedOptions;
  readonly #upgradeVersion: string | null;
  #isUpgraded = false;

  private constructor(
    servers: NatsCluster,
    options: TestbedOptions,
    password: string,
    upgradeVersion: string | null,
  ) {
    this.servers = servers;
    this.upgradeTo = options.upgradeTo;
    this.password = password;
    this.#options = options;
    this.#upgradeVersion = upgradeVersion;
  }

  /** Errors: usage, if the servers refuse the user's file; harness; interrupted. */
  static async start(options: TestbedOptions): Promise<Testbed> {
    const { binary, upgradeTo, sealed, count, tagOf, accounts, signal } = options;
    const upgradeVersion = upgradeTo === undefined ? null : await versionOf(upgradeTo, signal);
    const password = randomUUID();
    const config = linesFor(accounts, password);
    const given = { binary, sealed, config, tagOf, signal, noAdvertise: accounts !== undefined };
    const servers = await NatsCluster.start({ ...given, servers: count });
    return new Testbed(servers, options, password, upgradeVersion);
  }

  /** For `ACCOUNT`. The last server comes first: if it holds an origin, no replica's fault ends it. */
  get settings(): Settings {
    return this.#settingsOf(USER);
  }

  get summary(): ServerSummary {
    const { version } = this.servers;
    const upgradeTo = this.#isUpgraded ? this.#upgradeVersion : null;
    return { version, upgradeTo, config: this.#options.sealed?.changes ?? null };
  }

  get crashes(): Crash[] {
    return this.servers.servers.flatMap(({ name: server, died, hasCrashed, failures }) => {
      const all = failures.map(({ kind, text }): Crash => {
        return { server, blame: 'cluster', hasDied: false, kind, text };
      });
      if (died === null) return all;
      const blame = hasCrashed ? 'cluster' : 'machine';
      return [...all, { server, blame, hasDied: true, kind: 'ends by itself', text: died }];
    });
  }

  serverOf(slot: Slot): string {
    return `n${slot.slice(1)}`;
  }

  slotOf(server: string): Slot {
    return `r${server.slice(1)}`;
  }

  /** The process id of a server; null: it is down, frozen or cut off. */
  readonly processOf = (name: string): number | null => {
    const { isUp, pid } = this.servers.server(name);
    return isUp && !this.servers.isCutOff(name) ? pid : null;
  };

  /**
   * Confirms the fault once every group has another leader, at the time of the last request that
   * this took. False: none has several replicas. Errors: those of moveLeader.
   */
  async moveLeaders(
    groups: readonly Group[],
    { signal, now, confirm }: StepDownContext,
    times: Pick<Patience, 'withinMs' | 'everyMs'>,
  ): Promise<boolean> {
    const patience = { ...times, signal, processOf: this.processOf };
    const results = await Promise.allSettled(groups.map((group) => moveLeader(group, patience)));
    const requests = results.flatMap((result) => {
      if (result.status === 'rejected') throw result.reason;
      return result.value ?? [];
    });
    if (requests.length > 0) confirm(now() - (performance.now() - maxOf(requests)));
    return requests.length > 0;
  }

  stepDownMeta(context: StepDownContext): Promise<boolean> {
    const reachable = (): NatsServer[] =>
      this.servers.servers.filter(({ name }) => this.processOf(name) !== null);
    const group = {
      name: 'JetStream',
      leader: async () => {
        const servers = reachable();
        const leads = await Promise.all(servers.map(isMetaLeader));
        return servers[leads.indexOf(true)]?.name ?? null;
      },
      askToStepDown: async () => {
        const servers = reachable().map(({ url }) => url);
        await using admin = await JetStreamAdmin.open({
          ...this.#settingsOf(SYSTEM_USER),
          servers,
        });
        await admin.stepDownMeta();
      },
    };
    return this.moveLeaders([group], context, META_STEP_DOWN);
  }

  /** Asks a server that was upgraded for its version. Errors: harness, if it is another one. */
  async checkRestart(server: NatsServer): Promise<void> {
    if (server.binary !== this.upgradeTo) return;
    const { version } = await server.monitor<{ readonly version: string }>('varz');
    if (version !== this.#upgradeVersion) {
      const text = `${server.name} runs ${plain(version)} after its upgrade to ${this.#upgradeVersion!}`;
      throw new LockstepError('harness', text);
    }
    this.#isUpgraded = true;
  }

  /** Waits until the servers form one cluster. Errors: harness. */
  async untilJoined(): Promise<void> {
    await this.servers.ready();
    await untilRouted(this.servers.servers);
  }

  /** Also waits for the health check of each server, as an operator would. Errors: timeout. */
  async untilHealthy(): Promise<void> {
    await this.untilJoined();
    for (const server of this.servers.servers) {
      const look = async (): Promise<Look<void>> => {
        const complaint = await complaintOf(server);
        return complaint === null ? MET : { seen: complaint };
      };
      await until(`${server.name} to be healthy`, { within: '60s' }, look, {
        everyMs: HEALTH_EVERY_MS,
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { onServerFile } = this.#options;
    for (const server of this.servers.servers) {
      onServerFile?.(server.name, textIn(server.logFile));
      onServerFile?.(`${server.name}-config`, server.shownConfig);
    }
    await this.servers[Symbol.asyncDispose]();
  }

  #settingsOf(user: string): Settings {
    return settingsFor(this.servers.urls.toReversed(), { user, password: this.password });
  }
}

function linesFor(accounts: TestbedOptions['accounts'], password: string): string | undefined {
  if (accounts === undefined)
    return `${accountsConfig([[ACCOUNT, USER]], password)}no_auth_user: ${USER}`;
  return accounts.length === 0 ? undefined : accountsConfig(accounts, password);
}

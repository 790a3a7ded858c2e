/**
 * A cluster of nats-servers on loopback, in processes that lockstep starts. Each server reaches
 * every other one through a proxy for that ordered pair, so any two can be cut off from each other,
 * even in one direction only. Closing the cluster ends and removes all of it, whatever a test did.
 */
import { randomUUID } from 'node:crypto';
import { LockstepError, toErrorData } from '../../base/errors.js';
import { disposeAll } from '../../io/closing.js';
import { poll, refuseIfEnded } from '../../io/waits.js';
import type { SealedConfig } from '../config/seal.js';
import { settingsFor } from '../connect/settings.js';
import { untilPlaceable } from '../jetstream/placement.js';
import { versionOf } from './binary.js';
import { hasRivals, isReady, notReady, viewOf, type View } from './readiness.js';
import type { Routes } from './passage.js';
import { RouteProxy } from './route-proxy.js';
import { NatsServer } from './server.js';

export const CLUSTER_SIZES = [1, 3, 5] as const;
export type ClusterSize = (typeof CLUSTER_SIZES)[number];

export interface ClusterOptions {
  /** Number of servers. A cluster for streams of three replicas and one more server has four. */
  readonly servers: number;
  /** Path of nats-server. */
  readonly binary: string;
  /** Lines for every server's configuration: accounts, users, TLS. */
  readonly config?: string | undefined;
  /** The settings of a user's file. */
  readonly sealed?: SealedConfig | undefined;
  /** The tag by which streams are placed on a server. */
  readonly tagOf?: ((name: string) => string) | undefined;
  /** Clients use only the servers that they were given, and learn of no others. */
  readonly noAdvertise?: boolean;
  /** Ends the start with the error `interrupted`, and leaves nothing of the cluster. */
  readonly signal?: AbortSignal | undefined;
}

const READY = { withinMs: 60_000, everyMs: 50 };
/**
 * A server of 2.9 counts votes of earlier terms. So one new cluster in a hundred elects two meta
 * leaders in one term, and neither ever yields. It holds nothing yet, and is started anew.
 */
const STARTS_MAX = 3;

export class NatsCluster implements AsyncDisposable {
  /** n1, n2, …, including killed servers. */
  readonly servers: readonly NatsServer[];
  /** `2.15.2`. */
  readonly version: string;
  /** By `from>to`: the proxy that `from` connects to. */
  readonly #proxies: ReadonlyMap<string, RouteProxy>;

  private constructor(
    servers: readonly NatsServer[],
    version: string,
    proxies: ReadonlyMap<string, RouteProxy>,
  ) {
    this.servers = servers;
    this.version = version;
    this.#proxies = proxies;
  }

  /**
   * Resolves when JetStream is ready on every server. If the servers admit anybody, a stream must
   * also find its replicas. If the lines or the file define accounts, lockstep does not know which
   * of them may create a stream.
   *
   * Errors: harness, with the last state seen, and the servers' folders are kept; usage, if the
   * servers refuse the user's file; interrupted.
   */
  static start(options: ClusterOptions): Promise<NatsCluster> {
    return NatsCluster.#start(options, STARTS_MAX);
  }

  static async #start(options: ClusterOptions, startsLeft: number): Promise<NatsCluster> {
    const { binary, config = '', sealed, tagOf, noAdvertise = false, signal } = options;
    const version = await versionOf(binary, signal);
    const names = Array.from({ length: options.servers }, (_, at) => `n${at + 1}`);
    const running = new Map<string, NatsServer>();
    const proxies = await openProxies(names, (name) => running.get(name)?.routePort ?? null);
    // A unique name: by the time a server tries a port, another cluster of ours may have it.
    const cluster = `lockstep-${randomUUID()}`;
    const started = await Promise.allSettled(
      names.map(async (name) => {
        const routes = names.flatMap((to) => proxies.get(`${name}>${to}`)?.url ?? []);
        // A server without routes is not part of a cluster.
        const place = routes.length > 0 && { membership: { cluster, name, routes, noAdvertise } };
        const tags = tagOf === undefined ? [] : [tagOf(name)];
        const given = { binary, config, sealed, tags, signal, ...place };
        running.set(name, await NatsServer.start(given));
      }),
    );
    const servers = names.flatMap((name) => running.get(name) ?? []);
    const whole = new NatsCluster(servers, version, proxies);
    try {
      for (const each of started) if (each.status === 'rejected') throw each.reason;
      if (await whole.#untilReady(signal, (views) => startsLeft > 1 && hasRivals(views))) {
        const admitsAnybody = options.config === undefined && sealed === undefined;
        if (admitsAnybody && options.servers > 1) {
          await untilPlaceable(settingsFor(whole.urls), options.servers, signal);
        }
        return whole;
      }
    } catch (error) {
      if (toErrorData(error).code === 'harness') whole.keep();
      await whole[Symbol.asyncDispose]();
      throw error;
    }
    await whole[Symbol.asyncDispose]();
    return NatsCluster.#start(options, startsLeft - 1);
  }

  /** Client URLs of all servers. */
  get urls(): string[] {
    return this.servers.map(({ url }) => url);
  }

  /** Errors: harness, if no server has this name. */
  server(name: string): NatsServer {
    const found = this.servers.find((server) => server.name === name);
    if (found !== undefined) return found;
    throw new LockstepError('harness', `no server ${name} in this cluster`);
  }

  /**
   * Waits until all running servers agree on JetStream's meta leader, and that leader reports every
   * one of them as current. Each server's monitor is asked, because log messages change between
   * versions.
   *
   * Errors: harness, with the last answer of each server, or the reason why one ended; interrupted.
   */
  async ready(signal?: AbortSignal): Promise<void> {
    await this.#untilReady(signal, () => false);
  }

  /**
   * Cuts two servers off from each other, whichever of them opened the connection. Returns a
   * function that ends the cut. If cuts overlap, the last one to end restores the connection.
   *
   * @param oneWay  messages from the second server to the first still arrive
   * @param systemDelayMs  the routes of the system account resume this much later
   */
  cut(from: string, to: string, { oneWay = false, systemDelayMs = 0 } = {}): () => void {
    const there = this.#proxy(from, to);
    const back = this.#proxy(to, from);
    const hold = (routes: Routes): (() => void) => {
      const healings = [
        there.hold(oneWay ? ['there'] : ['there', 'back'], routes),
        back.hold(oneWay ? ['back'] : ['there', 'back'], routes),
      ];
      return () => {
        for (const heal of healings) heal();
      };
    };
    const heal = hold('all');
    if (systemDelayMs === 0) return heal;
    const healSystem = hold('system');
    return () => {
      heal();
      setTimeout(healSystem, systemDelayMs).unref();
    };
  }

  /** Whether cuts keep a server from a majority of the servers. */
  isCutOff(name: string): boolean {
    const reached = this.servers.filter(
      (other) => other.name === name || !this.#proxy(name, other.name).isHeld,
    );
    return 2 * reached.length <= this.servers.length;
  }

  /** Keeps the folders of all servers after the cluster is closed. */
  keep(): void {
    for (const server of this.servers) server.keep();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll(this.servers);
    await disposeAll(this.#proxies.values());
  }

  /** False: `givesUp` ended the wait. */
  async #untilReady(
    signal: AbortSignal | undefined,
    givesUp: (views: readonly View[]) => boolean,
  ): Promise<boolean> {
    const look = async (): Promise<View[]> => {
      const up = this.servers.filter(({ isUp }) => isUp);
      const views = await Promise.all(up.map((server) => viewOf(server, signal)));
      refuseIfEnded(signal);
      const dead = this.servers.find(({ died }) => died !== null);
      if (dead === undefined) return views;
      throw new LockstepError('harness', `nats-server ${dead.name} ${dead.died ?? ''}`);
    };
    const size = this.servers.length;
    const views = await poll(READY, look, (seen) => isReady(seen, size) || givesUp(seen));
    if (isReady(views, size)) return true;
    if (givesUp(views)) return false;
    throw notReady(views, this.version, READY.withinMs);
  }

  #proxy(from: string, to: string): RouteProxy {
    const proxy = this.#proxies.get(`${from}>${to}`);
    if (proxy !== undefined) return proxy;
    throw new LockstepError('harness', `no route from ${from} to ${to} in this cluster`);
  }
}

async function openProxies(
  names: readonly string[],
  portOf: (name: string) => number | null,
): Promise<Map<string, RouteProxy>> {
  const proxies = new Map<string, RouteProxy>();
  for (const from of names) {
    for (const to of names) {
      if (from === to) continue;
      const proxy = await RouteProxy.open(() => portOf(to));
      proxies.set(`${from}>${to}`, proxy);
      proxy.opposite = proxies.get(`${to}>${from}`) ?? null;
      if (proxy.opposite !== null) proxy.opposite.opposite = proxy;
    }
  }
  return proxies;
}

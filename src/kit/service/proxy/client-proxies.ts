/**
 * The connection of one client to the servers. Each server has a listener, which admits the client
 * to the account of its test. The client's connections can be counted, cut and reset here.
 */
import { sumOf } from '../../../base/collections.js';
import { disposeAll } from '../../../io/closing.js';
import type { Sockets, Way } from '../../../nats/servers/passage.js';
import { RouteProxy } from '../../../nats/servers/route-proxy.js';
import type { Testbed } from '../../../testbed/testbed.js';
import type { User } from './admission.js';
import type { ClientObserver } from './client-observer.js';
import { Connection } from './connection.js';
import type { TlsTerminator } from './tls-terminator.js';

export interface ProxiedServers {
  readonly bed: Testbed;
  /** The user for clients without credentials; null: clients need their own. */
  readonly user: User | null;
  /** Null: any TLS passes unread. */
  readonly tls: TlsTerminator | null;
}

interface Delay {
  readonly ms: number;
}

export class ClientProxies implements AsyncDisposable {
  readonly observer: ClientObserver;
  /** By the name of the server. */
  readonly #proxies: ReadonlyMap<string, RouteProxy>;
  /** Functions that end the active cuts. */
  readonly #holds = new Set<() => void>();

  readonly #delays: Set<Delay>;
  /** By the name of the server. */
  readonly #notices: ReadonlyMap<string, () => boolean>;

  private constructor(
    proxies: ReadonlyMap<string, RouteProxy>,
    delays: Set<Delay>,
    notices: ReadonlyMap<string, () => boolean>,
    observer: ClientObserver,
  ) {
    this.observer = observer;
    this.#proxies = proxies;
    this.#delays = delays;
    this.#notices = notices;
  }

  static async open(
    { bed, user, tls }: ProxiedServers,
    observer: ClientObserver,
  ): Promise<ClientProxies> {
    const delays = new Set<Delay>();
    const delayMs = (): number => [...delays].reduce((most, { ms }) => Math.max(most, ms), 0);
    const proxies = new Map<string, RouteProxy>();
    const notices = new Map<string, () => boolean>();
    const terminateTls =
      tls && ((tcp: Sockets) => tls.terminate(tcp, () => observer.onLoginRefused('certificate')));
    for (const server of bed.servers.servers) {
      const own = new WeakSet<Connection>();
      let lameDuckPid: number | null = null;
      const portOf = (): number | null =>
        server.pid === null || server.pid === lameDuckPid ? null : server.port;
      const openTap = (): Connection => {
        const connection = new Connection(observer, user, delayMs);
        own.add(connection);
        observer.onOpen(connection);
        return connection;
      };
      proxies.set(server.name, await RouteProxy.open(portOf, { openTap, terminateTls }));
      notices.set(server.name, () => {
        lameDuckPid = server.pid;
        return observer.connections.filter((each) => own.has(each) && each.giveNotice()).length > 0;
      });
    }
    return new ClientProxies(proxies, delays, notices, observer);
  }

  get urls(): string[] {
    return [...this.#proxies.values()].map(({ url }) => url);
  }

  /** The servers to which the client is connected. */
  get connected(): string[] {
    return [...this.#proxies].flatMap(([name, { connected }]) => (connected > 0 ? name : []));
  }

  /** How many of its connections reach a server. A lame duck takes no new one, but its proxy does. */
  get connections(): number {
    return sumOf([...this.#proxies.values()], ({ connected }) => connected);
  }

  /** For each server, how many attempts to connect to it have been refused. */
  get refusals(): Map<string, number> {
    return new Map(Array.from(this.#proxies, ([name, { refusals }]) => [name, refusals]));
  }

  /**
   * Holds all data back without closing the connections. Returns a function that ends this.
   *
   * @param ways  `there` is what the client sends
   */
  hold(ways: readonly Way[]): () => void {
    const heal = this.#each((proxy) => proxy.hold(ways));
    this.#holds.add(heal);
    return () => {
      this.#holds.delete(heal);
      heal();
    };
  }

  /** Delays what the client sends; the longest delay counts. Returns a function that ends this. */
  delay(ms: number): () => void {
    const delay = { ms };
    this.#delays.add(delay);
    return () => void this.#delays.delete(delay);
  }

  /**
   * Announces lame-duck mode in place of that server, which then takes no connection until it has restarted.
   * False: no connection got the notice.
   */
  giveNotice(server: string): boolean {
    return this.#notices.get(server)!();
  }

  /** Drops the data held back for a client that was killed, so that it never arrives. */
  dropHeld(): void {
    if (this.#holds.size > 0) this.reject()();
  }

  /**
   * Resets existing and new connections. Returns a function that ends this.
   *
   * @param server  only those to this one
   */
  reject(server?: string): () => void {
    if (server !== undefined) return this.#proxies.get(server)!.reject();
    return this.#each((proxy) => proxy.reject());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll(this.#proxies.values());
  }

  #each(change: (proxy: RouteProxy) => () => void): () => void {
    const ends = [...this.#proxies.values()].map(change);
    return () => {
      for (const end of ends) end();
    };
  }
}

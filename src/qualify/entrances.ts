/**
 * A connection to each server, which never moves to another. The run's own connection has one
 * server at a time, so it would write on only one side of a partition, and try no other's routes.
 */
import { toErrorData } from '../base/errors.js';
import { disposeAll } from '../io/closing.js';
import { onEachBreak } from '../nats/connect/reconnect.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { reached } from '../nats/jetstream/placement.js';
import type { Testbed } from '../testbed/testbed.js';
import type { Disturbances } from './disturbances.js';

export type Entrance = JetStreamAdmin['connection'];

/** The server and the connection for a message. Neither is set for the run's own connection. */
export interface Route {
  readonly server?: string;
  readonly connection?: Entrance | undefined;
}

type Situation = Pick<
  Disturbances,
  'partitions' | 'absent' | 'isMixed' | 'isHeld' | 'isUpset' | 'exitsBetween'
>;

export class Entrances implements AsyncDisposable {
  readonly #clients = new Map<string, JetStreamAdmin>();
  /** Those from after the faults. What a fault has broken may show only on an old connection, or only on a new one. */
  readonly #fresh = new Map<string, JetStreamAdmin>();
  readonly #disturbances: Situation;
  /** For the servers that have not taken a further connection yet. */
  readonly #dials = new Map<string, () => Promise<JetStreamAdmin>>();
  /** When the connections from before the faults broke. They connect again by themselves. */
  readonly #breaks: { readonly server: string; readonly atMs: number }[] = [];
  /** The same for the connections that move from server to server. */
  readonly #movesMs: number[] = [];
  #dialing: Promise<string | null> | undefined;

  constructor(disturbances: Situation) {
    this.#disturbances = disturbances;
  }

  /** Errors: those of openConnection. */
  async open(bed: Testbed, signal: AbortSignal): Promise<void> {
    const { servers } = bed.servers;
    for (const { name, url } of servers) {
      const dial = (): Promise<JetStreamAdmin> =>
        JetStreamAdmin.open({ ...bed.settings, servers: [url] }, signal);
      this.#dials.set(name, dial);
      const client = await reached(dial, signal);
      this.#clients.set(name, client);
      void onEachBreak(client.connection, () =>
        this.#breaks.push({ server: name, atMs: Date.now() }),
      );
    }
  }

  /** A server can also drop only the connections that do some kind of work, such as pulling. */
  follow(connection: Entrance): void {
    void onEachBreak(connection, () => this.#movesMs.push(Date.now()));
  }

  /** Whether a connection broke outside freezes and partitions. The end of a server explains its last break before the restart. */
  get hadUnexplainedBreak(): boolean {
    const explained = this.#disturbances
      .exitsBetween(0, Infinity)
      .map((exit) =>
        this.#breaks.findLast(({ server, atMs }) => server === exit.server && atMs <= exit.untilMs),
      );
    const timesMs = [
      ...this.#breaks.flatMap((each) => (explained.includes(each) ? [] : each.atMs)),
      ...this.#movesMs.filter((atMs) => !this.#disturbances.isUpset(atMs, atMs)),
    ];
    return timesMs.some((atMs) => !this.#disturbances.isHeld(atMs, atMs));
  }

  /** Why a server takes no new connection; null: each has taken one since the first call. All streams share the attempts. */
  refusal(): Promise<string | null> {
    return (this.#dialing ??= this.#dial().finally(() => (this.#dialing = undefined)));
  }

  async #dial(): Promise<string | null> {
    for (const [server, dial] of this.#dials) {
      try {
        // The first may leave something behind that keeps the next one out.
        await (await dial())[Symbol.asyncDispose]();
        this.#fresh.set(`a new connection to ${server}`, await dial());
      } catch (error) {
        return `${server} takes no new connection (${toErrorData(error).message})`;
      }
      this.#dials.delete(server);
    }
    return null;
  }

  /** By their names in a finding. */
  get clients(): Map<string, JetStreamAdmin> {
    return new Map([...this.#clients, ...this.#fresh]);
  }

  get connections(): Entrance[] {
    return Array.from(this.clients.values(), ({ connection }) => connection);
  }

  /** Those that share the load now. The run's own connection stays, so that a frozen server can get writes. */
  get ofLoad(): Route[] {
    const { partitions, absent, isMixed } = this.#disturbances;
    const all = Array.from(this.#clients, ([server, { connection }]) => ({ server, connection }));
    if (partitions.size > 0) return all;
    const isShared = isMixed || absent.length > 0;
    return [{}, ...all.filter(({ server }) => isShared && !absent.includes(server))];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#dialing;
    await disposeAll(this.clients.values());
  }
}

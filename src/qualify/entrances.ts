/**
 * A connection to each server, which never moves to another. The run's own connection has one
 * server at a time, so it would write on only one side of a partition, and try no other's routes.
 */
import { disposeAll } from '../io/closing.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import type { Testbed } from '../testbed/testbed.js';
import type { Disturbances } from './disturbances.js';

export type Entrance = JetStreamAdmin['connection'];

/** The server and the connection for a message. Neither is set for the run's own connection. */
export interface Route {
  readonly server?: string;
  readonly connection?: Entrance | undefined;
}

export class Entrances implements AsyncDisposable {
  readonly #clients = new Map<string, JetStreamAdmin>();
  readonly #disturbances: Pick<Disturbances, 'partitions' | 'absent'>;

  constructor(disturbances: Pick<Disturbances, 'partitions' | 'absent'>) {
    this.#disturbances = disturbances;
  }

  /** A server alone needs none. Errors: those of openConnection. */
  async open(bed: Testbed, signal: AbortSignal): Promise<void> {
    const { servers } = bed.servers;
    for (const { name, url } of servers.length === 1 ? [] : servers)
      this.#clients.set(
        name,
        await JetStreamAdmin.open({ ...bed.settings, servers: [url] }, signal),
      );
  }

  /** By server. */
  get clients(): Map<string, JetStreamAdmin> {
    return new Map(this.#clients);
  }

  get connections(): Entrance[] {
    return Array.from(this.#clients.values(), ({ connection }) => connection);
  }

  /** Those that share the load now. The run's own connection stays, so that a frozen server can get writes. */
  get ofLoad(): Route[] {
    const { partitions, absent } = this.#disturbances;
    const all = Array.from(this.#clients, ([server, { connection }]) => ({ server, connection }));
    if (partitions.size > 0 && all.length > 0) return all;
    return [{}, ...all.filter(({ server }) => absent.length > 0 && !absent.includes(server))];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return disposeAll(this.#clients.values());
  }
}

/**
 * A connection to each server, which never moves to another. The run's own connection has one
 * server at a time, so it would write on only one side of a partition, and try no other's routes.
 */
import { isDeepStrictEqual } from 'node:util';
import { numberOf, objectOf } from '../base/json.js';
import { grouped } from '../base/text.js';
import { disposeAll } from '../io/closing.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import type { Testbed } from '../testbed/testbed.js';
import type { Disturbances } from './disturbances.js';

export type Entrance = JetStreamAdmin['connection'];

export class Entrances implements AsyncDisposable {
  readonly #clients = new Map<string, JetStreamAdmin>();
  readonly #disturbances: Pick<Disturbances, 'partitions'>;

  constructor(disturbances: Pick<Disturbances, 'partitions'>) {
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

  /** Those that share the load now. Undefined stands for the run's own connection. */
  get ofLoad(): (Entrance | undefined)[] {
    const isShared = this.#disturbances.partitions.size > 0 && this.#clients.size > 0;
    return isShared ? this.connections : [undefined];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return disposeAll(this.#clients.values());
  }
}

/** How an info or a get through another connection differs; null: it does not. Errors: timeout, originRefused. */
export async function otherAnswer(
  stream: string,
  own: JetStreamAdmin,
  other: JetStreamAdmin,
): Promise<string | null> {
  const rangeBy = async (admin: JetStreamAdmin): Promise<[first: number, last: number]> => {
    const state = objectOf((await admin.streamInfo(stream))['state']);
    return [numberOf(state['first_seq']), numberOf(state['last_seq'])];
  };
  const [first, last] = await rangeBy(own);
  const [, otherLast] = await rangeBy(other);
  if (otherLast < last) return `its info ends at ${grouped(otherLast)} of ${grouped(last)}`;
  for (const seq of [first, last].filter((each) => each > 0)) {
    const given = await other.messageAt(stream, seq);
    // Asked second, so that a removal between the two gets is no difference.
    const stored = await own.messageAt(stream, seq);
    if (stored !== null && !isDeepStrictEqual(given, stored))
      return `a get of ${grouped(seq)} finds ${given === null ? 'no' : 'another'} message`;
  }
  return null;
}

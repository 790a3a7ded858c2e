/** The streams and consumers of a trial. A test may delete them before it ends, so they are listed whenever it has settled too. */
import type { Json } from '../../../base/json.js';
import { listConsumers, type ListedConsumer, type TestbedClient } from '../../../testbed/client.js';

/** @internal */
export class Stock {
  /** The latest info of each, by name. */
  readonly streams = new Map<string, Json>();
  readonly #consumers = new Map<string, ListedConsumer>();
  readonly #client: TestbedClient;

  constructor(client: TestbedClient) {
    this.#client = client;
  }

  get consumers(): ListedConsumer[] {
    return [...this.#consumers.values()];
  }

  /** Adds what the servers have now. */
  async update(): Promise<void> {
    const client = this.#client;
    for (const each of await client.requestWithRetries(listConsumers))
      this.#consumers.set(`${each.stream}.${each.name}`, each);
    for (const name of await client.requestWithRetries((admin) => admin.streamNames()))
      this.streams.set(name, await client.requestWithRetries((admin) => admin.streamInfo(name)));
  }
}

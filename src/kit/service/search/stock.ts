/** The streams and consumers of a trial. A test may delete them before it ends, so they are listed whenever it has settled too. */
import { objectOf, type Json } from '../../../base/json.js';
import { listConsumers, type ListedConsumer, type TestbedClient } from '../../../testbed/client.js';

/** @internal */
export class Stock {
  /** By name: the latest info, and all the subjects that it has had. */
  readonly streams = new Map<string, { readonly info: Json; readonly subjects: string[] }>();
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
    for (const name of await client.requestWithRetries((admin) => admin.streamNames())) {
      const info = await client.requestWithRetries((admin) => admin.streamInfo(name));
      const { subjects = [] } = objectOf(info['config']) as { subjects?: string[] };
      const earlier = this.streams.get(name)?.subjects ?? [];
      this.streams.set(name, { info, subjects: [...new Set([...earlier, ...subjects])] });
    }
  }
}

/**
 * Creates buckets that take their first write. A bucket's server confirms it before the client's
 * server has heard of its subjects, and until then a write gets "no responders".
 */
import { headers, type KV, type KvOptions, type NatsConnection, type ObjectStore } from 'nats';
import { vi } from 'vitest';

export async function createBucket(
  client: NatsConnection,
  name: string,
  options: Partial<KvOptions> = {},
): Promise<KV> {
  const bucket = await client.jetstream().views.kv(name, options);
  await untilReached(client, `$KV.${name}.probe`);
  return bucket;
}

export async function createObjectStore(
  client: NatsConnection,
  name: string,
): Promise<ObjectStore> {
  const store = await client.jetstream().views.os(name);
  for (const part of ['C', 'M']) await untilReached(client, `$O.${name}.${part}.probe`);
  return store;
}

/** The stream answers this message with a refusal, and so stores nothing. */
async function untilReached(client: NatsConnection, subject: string): Promise<void> {
  const forAnother = headers();
  forAnother.set('Nats-Expected-Stream', 'another');
  const options = { headers: forAnother, timeout: 30_000 };
  await vi.waitFor(() => client.request(subject, undefined, options), 30_000);
}

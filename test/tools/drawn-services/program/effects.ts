/**
 * The effect of a message. Each one is a single atomic write that is keyed by the message's id, so
 * any number of deliveries to any number of instances take effect once.
 */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JetStreamClient, KV } from 'nats';
import { BUCKET, outputOf, ROWS, type Kind } from '../description.js';
import { dir, has, retry, service } from './settings.js';

/** Returns one attempt at the effect of one delivery. */
export type Effects = (kind: Kind, id: string) => () => Promise<unknown>;

export async function openEffects(js: JetStreamClient): Promise<Effects> {
  const bucket = service.kinds.some(({ effect }) => effect === 'kv')
    ? await retry(() => js.views.kv(BUCKET, { replicas: service.replicas }))
    : null;
  return (kind, id) => {
    const adds = has('notIdempotent', kind) || has('dedupInMemory', kind);
    const key = adds || has('idPerDelivery', kind) ? `${id}.${randomUUID()}` : id;
    switch (kind.effect) {
      case 'publish': {
        const subject = `${outputOf(kind).toLowerCase()}.${kind.name}`;
        return () => js.publish(subject, id, has('noId', kind) ? {} : { msgID: key });
      }
      case 'kv':
        return () => (adds ? increment(bucket!, id) : bucket!.put(id, '1'));
      case 'file':
        return () => Promise.resolve(join(dir, ROWS, key)).then((row) => writeFileSync(row, ''));
    }
  };
}

async function increment(bucket: KV, key: string): Promise<void> {
  const entry = await bucket.get(key);
  await bucket.put(key, String(Number(entry?.string() ?? 0) + 1));
}

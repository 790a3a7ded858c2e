/** Reads the content of a service's KV buckets and object stores from their streams. */
import { createHash } from 'node:crypto';
import { getOrInsert } from '../../base/collections.js';
import { LockstepError } from '../../base/errors.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { apiErrorOf } from '../../nats/jetstream/requests.js';
import type { StreamMessage } from './messages.js';

/**
 * Headers of a message that removes a key. A client sets the first. The server sets the second when
 * the key's time to live ends.
 */
const REMOVES = ['kv-operation', 'nats-marker-reason'];

export function removesKey({ headers }: StreamMessage): boolean {
  return REMOVES.some((name) => headers[name] !== undefined);
}

/** The values of all existing keys, as text. */
export function keysOf(bucket: string, held: readonly StreamMessage[]): Record<string, string> {
  const entries = new Map<string, string>();
  for (const message of held) {
    const key = message.subject.slice(`$KV.${bucket}.`.length);
    if (removesKey(message)) entries.delete(key);
    else entries.set(key, message.text);
  }
  return Object.fromEntries(entries);
}

interface ObjectInfo {
  readonly name: string;
  readonly nuid: string;
  readonly size?: number;
  readonly digest?: string;
  readonly deleted?: boolean;
  /** A link without a name leads to a whole store. */
  readonly options?: { readonly link?: { readonly bucket: string; readonly name?: string } };
}

interface Store {
  /** The existing objects, by name. */
  readonly infos: ReadonlyMap<string, ObjectInfo>;
  /** The chunks, by the `nuid` of their object. */
  readonly parts: ReadonlyMap<string, StreamMessage[]>;
}

/**
 * The contents of all existing objects. A link has the content of its target, and is left out if it
 * leads to no object.
 *
 * Errors: mismatch, if the chunks of an object do not match its description.
 *
 * @param read  returns the messages of a store
 */
export async function objectsOf(
  name: string,
  read: (store: string) => Promise<readonly StreamMessage[]>,
): Promise<Record<string, Uint8Array>> {
  const own = storeOf(name, await read(name));
  const stores = new Map([[name, own]]);
  const contents = new Map<string, Uint8Array>();
  for (const info of own.infos.values()) {
    const { bucket = name, name: target = '' } = info.options?.link ?? { name: info.name };
    const store = stores.get(bucket) ?? storeOf(bucket, await read(bucket).catch(noneIfMissing));
    stores.set(bucket, store);
    const found = store.infos.get(target);
    // Clients refuse to create a link to a link.
    if (found === undefined || found.options?.link !== undefined) continue;
    contents.set(info.name, wholeOf(found, store.parts.get(found.nuid)));
  }
  return Object.fromEntries(contents);
}

function storeOf(name: string, held: readonly StreamMessage[]): Store {
  const infos = new Map<string, ObjectInfo>();
  const parts = new Map<string, StreamMessage[]>();
  for (const message of held) {
    const [kind, id = ''] = message.subject.slice(`$O.${name}.`.length).split('.');
    if (kind === 'M') infos.set(id, message.json() as ObjectInfo);
    else getOrInsert(parts, id, () => []).push(message);
  }
  const live = [...infos.values()].filter(({ deleted }) => deleted !== true);
  return { infos: new Map(live.map((info) => [info.name, info])), parts };
}

function noneIfMissing(error: unknown): StreamMessage[] {
  if (apiErrorOf(error) === API_ERROR.streamNotFound) return [];
  throw error;
}

function wholeOf(
  { name, size = 0, digest }: ObjectInfo,
  parts: readonly StreamMessage[] = [],
): Uint8Array {
  const bytes = Buffer.concat(parts.map(({ body }) => body));
  const found = `SHA-256=${createHash('sha256').update(bytes).digest('base64url')}`;
  const isWhole = digest === undefined || unpadded(digest) === found;
  if (bytes.length === size && isWhole) return bytes;
  const text = `object ${name}: ${bytes.length} of ${size} bytes are there, or others`;
  throw new LockstepError('mismatch', text);
}

/** Some clients write the digest with padding, others without. */
function unpadded(digest: string): string {
  return digest.replace(/=+$/, '');
}

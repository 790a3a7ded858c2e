/** Reads the content of a service's KV buckets and object stores from their streams. */
import { createHash } from 'node:crypto';
import { LockstepError } from '../../base/errors.js';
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
}

/**
 * The contents of all existing objects.
 *
 * Errors: mismatch, if the chunks of an object do not match its description.
 */
export function objectsOf(
  store: string,
  held: readonly StreamMessage[],
): Record<string, Uint8Array> {
  const infos = new Map<string, ObjectInfo>();
  const parts = new Map<string, StreamMessage[]>();
  for (const message of held) {
    const [kind, id = ''] = message.subject.slice(`$O.${store}.`.length).split('.');
    if (kind === 'M') infos.set(id, message.json() as ObjectInfo);
    else parts.set(id, [...(parts.get(id) ?? []), message]);
  }
  const live = [...infos.values()].filter(({ deleted }) => deleted !== true);
  return Object.fromEntries(live.map((info) => [info.name, wholeOf(info, parts.get(info.nuid))]));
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

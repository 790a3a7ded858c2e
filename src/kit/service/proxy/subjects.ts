/** Tells JetStream's own requests from a client's messages, whatever domain or prefix they have. */
import type { MessageFrame } from './protocol.js';

const SYSTEM = /^\$(JS|SYS)\./;
const ADVISORY = /^\$(JS\.EVENT|SYS)\./;
/** An account can import the API under any prefix. Upstream: jetstream_api.go. */
const API = new RegExp(
  String.raw`\.(API\.INFO$|DIRECT\.GET\.|` +
    String.raw`STREAM\.(CREATE|UPDATE|DELETE|INFO|NAMES|LIST|PURGE|MSG\.(GET|DELETE))\b|` +
    String.raw`CONSUMER\.((DURABLE\.)?CREATE|DELETE|INFO|NAMES|LIST|PAUSE|UNPIN|MSG\.NEXT)\.)`,
);
/** With a domain or a prefix, clients write to a bucket through the API. */
const BUCKET = /\.(\$(KV|O)\..*)$/;
const POLL = /\.(MSG\.NEXT|INFO)\./;
const READ = /\.(DIRECT|MSG)\.GET\./;
const PULL = /\.CONSUMER\.MSG\.NEXT\.([^.]+\.[^.]+)$/;
const CREATE = /\.CONSUMER\.(DURABLE\.)?CREATE\./;
const DELETE = /\.CONSUMER\.DELETE\.([^.]+)\.([^.]+)$/;

/** The subject under which a stream would store it; null: it is a request to the servers. */
export function storedSubject(subject: string): string | null {
  if (API.test(subject)) return null;
  return BUCKET.exec(subject)?.[1] ?? (SYSTEM.test(subject) ? null : subject);
}

export function isAdvisory(subject: string): boolean {
  return ADVISORY.test(subject);
}

/** Whether it is a request that an idle client sends, too. */
export function isPoll(subject: string): boolean {
  return POLL.test(subject) && storedSubject(subject) === null;
}

export function readsMessage(subject: string): boolean {
  return READ.test(subject);
}

/** `ORDERS.books` for a pull request; null: it is none. */
export function pulledConsumer(subject: string): string | null {
  return PULL.exec(subject)?.[1] ?? null;
}

export function createsConsumer(subject: string): boolean {
  return CREATE.test(subject);
}

/** Null: it is no request to delete one. */
export function deletedConsumer(subject: string): { stream: string; consumer: string } | null {
  const match = DELETE.exec(subject);
  return match && { stream: match[1]!, consumer: match[2]! };
}

/** Whether it only ends a batch. The stream then confirms the message before it. */
export function endsBatch({ headers, reply }: MessageFrame): boolean {
  return /^Nats-Batch-Commit: *eob\s*$/im.test(headers) || reply?.endsWith('.3.$FI') === true;
}

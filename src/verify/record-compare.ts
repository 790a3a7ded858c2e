/**
 * Compares two messages as records of src/core/stream/layout.ts. A mirror keeps sequence, time, subject,
 * headers and payload. It drops the headers that were conditions for publishing. Upstream:
 * stream.go, processInboundMirrorMsg.
 */
import { headerPairs } from '../nats/jetstream/batches.js';
import { readMessage, recordSize } from '../core/stream/layout.js';
import type { StoredMessage } from '../core/stream/types.js';

export type MessagePart = 'time' | 'subject' | 'headers' | 'payload';

/** A buffer of records, and the position of the current one. */
export interface RecordCursor {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly at: number;
}

const DROPPED = /^Nats-(Expected|Batch)-/i;
const CRLF = '\r\n';

/** Whether two records have the same bytes. It allocates nothing. */
export function sameRecord(one: RecordCursor, other: RecordCursor): boolean {
  const size = recordSize(one.view, one.at);
  if (size !== recordSize(other.view, other.at)) return false;
  const { bytes, at } = other;
  return one.bytes.compare(bytes, at, at + size, one.at, one.at + size) === 0;
}

export function messageAt({ bytes, at }: RecordCursor): StoredMessage {
  return readMessage(bytes, at);
}

/**
 * Returns the parts in which a mirror's message differs from the origin's; empty: no relevant
 * difference.
 *
 * @param subject  the expected subject in the mirror; null: unknown
 */
export function differingParts(
  origin: StoredMessage,
  mirror: StoredMessage,
  subject: Uint8Array | null,
): MessagePart[] {
  const parts: MessagePart[] = [];
  if (origin.timestamp !== mirror.timestamp) parts.push('time');
  if (subject !== null && !sameSubject(subject, mirror.subject)) parts.push('subject');
  if (!sameHeaders(origin.headers, mirror.headers)) parts.push('headers');
  if (Buffer.compare(origin.payload, mirror.payload) !== 0) parts.push('payload');
  return parts;
}

/** Returns only the parts with differences. */
export function partsSeen(
  parts: Readonly<Record<MessagePart, number>>,
): Partial<Record<MessagePart, number>> {
  return Object.fromEntries(Object.entries(parts).filter(([, count]) => count > 0));
}

/** JSON answers contain this character in place of bytes that are not UTF-8. */
const REPLACED = '\u{fffd}';

/** Compares the bytes. If JSON replaced some of them, it compares the text. */
function sameSubject(one: Uint8Array, other: Uint8Array): boolean {
  if (Buffer.compare(one, other) === 0) return true;
  const [text, otherText] = [Buffer.from(one).toString(), Buffer.from(other).toString()];
  const isReplaced = [one, other].some((bytes) => Buffer.from(bytes).includes(REPLACED));
  return isReplaced && text === otherText;
}

/** Whether a request can name this subject: requests are JSON too. */
export function isAskable(subject: string): boolean {
  return !subject.includes(REPLACED);
}

/** Compares headers without those that a mirror drops. */
function sameHeaders(one: Uint8Array, other: Uint8Array): boolean {
  if (Buffer.compare(one, other) === 0) return true;
  return mirroredHeaders(one) === mirroredHeaders(other);
}

/**
 * The header lines that a mirror keeps. Empty if there are none, as for a message without headers.
 */
function mirroredHeaders(headers: Uint8Array): string {
  // Latin-1 keeps one character per byte, so different bytes that are not UTF-8 stay different.
  const [version = '', ...lines] = Buffer.from(headers).toString('latin1').split(CRLF);
  const kept = lines.filter((line) => line !== '' && !DROPPED.test(line));
  return kept.length === 0 && /^NATS\/1\.0\s*$/.test(version) ? '' : [version, ...kept].join(CRLF);
}

/** The first value of a header; null: there is no such header. */
export function headerOf(headers: Uint8Array, name: string): string | null {
  if (headers.length === 0) return null;
  const pairs = headerPairs(Buffer.from(headers).toString('latin1'));
  return pairs.find(([each]) => each.toLowerCase() === name.toLowerCase())?.[1] ?? null;
}

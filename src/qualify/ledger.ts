/** The record of what was published to one stream and what was acknowledged, outside the servers. */
import type { StoredMessage } from '../core/stream/types.js';
import { headerPairs, subjectOf } from '../nats/jetstream/batches.js';
import type { Received } from '../nats/jetstream/consume.js';
import { HEADER_LENGTH_BYTES } from './limits.js';

/** Room for the numbers of the stream and of the message. */
export const SIZE_MIN = 16;
/** Room for a header as well. */
export const HEADER_FROM_SIZE = 64;
/** Names are case-sensitive, and this one changes under each usual way to normalise them. */
export const ID_HEADER = 'lockstep-ID';
const FIRST_HEADER = { Accept: '*/*' };
export const TTL_HEADER = 'Nats-TTL';
/** A server raises a time to live to that of its delete markers. Upstream: stream.go, JSMessageTTL. */
const LONGER_TTL_BYTES = 10;
const ADDED_BY_READINGS = /^Nats-(?!Msg-Id$|Rollup$|Stream-Source$)/;
/** The headers of a stored message have no status. */
const HEADER_BLOCK = /^(NATS\/1\.0\r\n([^:\r\n]+:[^\r\n]*\r\n)*\r\n)?$/;
/** It stands among the headers that were read, if clients could refuse their form. */
const BROKEN_BLOCK = ['header block', 'broken'] as const;

export interface Published {
  /** Its position in the ledger. */
  readonly id: number;
  readonly subject: string;
  /** Of its payload and the headers of the load, as `max_msg_size` counts them. */
  readonly size: number;
  /** Milliseconds since 1970. */
  readonly sentMs: number;
  /** The sequence in its acknowledgement; null: none came, so it may be stored or not. */
  seq: number | null;
  /** The server that it was sent to, if it went out while several shared the load. */
  through?: string;
  acknowledgedMs?: number;
  refusedMs?: number;
  /** A replica, a copy or a consumer has given it back. */
  wasRead?: boolean;
  /** The earliest timestamp with which it came back. */
  storedMs?: number;
  /** It got a permanent error or a conflict, or was called a duplicate. */
  isRejected?: boolean;
  /** It belongs to an atomic batch that was never complete. */
  isAbandoned?: boolean;
  /** Set for the messages of workloads: at least what a store needs for their headers. */
  headerBytes?: number;
  /** Those that its workload gave it. */
  headers?: Readonly<Record<string, string>>;
}

export interface Refused {
  readonly message: Published;
  /** A permanent error, or "duplicate". */
  readonly response: string;
  /** It was called a duplicate, though no earlier message had its id. */
  readonly isOriginal?: boolean;
}

/** The server sets it on the marker that it writes for a subject whose last message expired. */
export const MARKER_HEADER = 'Nats-Marker-Reason';

/** A stream with sources sets it on what it has copied. */
export const SOURCE_HEADER = 'Nats-Stream-Source';

/** A message that a replica or a consumer gave back. */
export interface Found extends Pick<StoredMessage, 'seq' | 'timestamp' | 'payload'> {
  readonly subject: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The one whose replica was read. A consumer or a get does not tell. */
  readonly server?: string;
}

/** Null: such a message was never published to this stream. Undefined: the server wrote it. */
export type Identify = (found: Found) => Published | null | undefined;

export function foundInStore(stored: StoredMessage): Found {
  const text = Buffer.from(stored.headers).toString('latin1');
  const headers = [...headerPairs(text), ...(HEADER_BLOCK.test(text) ? [] : [BROKEN_BLOCK])];
  return { ...stored, subject: subjectOf(stored), headers };
}

export function foundInDelivery({ seq, timestamp, subject, data, headers }: Received): Found {
  const pairs = [...(headers ?? [])].flatMap(([name, values]) =>
    values.map((value) => [name, value] as const),
  );
  return {
    seq,
    timestamp,
    subject,
    payload: data,
    headers: headers?.code ? [...pairs, BROKEN_BLOCK] : pairs,
  };
}

/**
 * Every second message has a header, if there is room for it. So has each one of a workload, behind
 * its own. Half of those have another before them all.
 */
export function sentHeadersOf({ id, size, headers }: Published): Record<string, string> {
  const isOfWorkload = headers !== undefined;
  const hasId = isOfWorkload || (size >= HEADER_FROM_SIZE && id % 2 === 1);
  const hasFirst = isOfWorkload ? id % 2 === 1 : size >= 2 * HEADER_FROM_SIZE && id % 4 === 3;
  return {
    ...(hasFirst && FIRST_HEADER),
    ...headers,
    ...(hasId && { [ID_HEADER]: idValueOf(id) }),
  };
}

/** With both cases, and the signs at which a careless parser splits a value. */
function idValueOf(id: number): string {
  return `a:B, ${id}`;
}

/** The `headerBytes` of a workload's message with these headers. */
export function headerBytesOf(
  message: Published,
  headers: Readonly<Record<string, string>>,
): number {
  const all = Object.entries(sentHeadersOf({ ...message, headers }));
  return encodedSizeOf(all) + HEADER_LENGTH_BYTES + (TTL_HEADER in headers ? LONGER_TTL_BYTES : 0);
}

function encodedSizeOf(headers: Found['headers']): number {
  const lines = headers.map(([name, value]) => `${name}: ${value}\r\n`);
  return lines.length && Buffer.byteLength(`NATS/1.0\r\n${lines.join('')}\r\n`);
}

/** The bytes of its size that its headers take. */
function headerSizeOf(message: Published): number {
  return message.headerBytes === undefined
    ? encodedSizeOf(Object.entries(sentHeadersOf(message)))
    : 0;
}

/** Its headers and payload, as `max_msg_size` counts them. */
export function sizeAsSent(message: Published): number {
  const headers = encodedSizeOf(Object.entries(sentHeadersOf(message)));
  return message.size - headerSizeOf(message) + headers;
}

/** At least the bytes of its subject, headers and payload in a store. */
export function bytesOf(message: Published, subject: string | null): number {
  const beside = message.headerBytes ?? (headerSizeOf(message) && HEADER_LENGTH_BYTES);
  return message.size + beside + Buffer.byteLength(subject ?? '');
}

/** At most the bytes of its headers and payload in a store. A reading may add headers of servers. */
export function sizeAsRead({ payload, headers }: Found): number {
  return payload.length + encodedSizeOf(headers.filter(([name]) => !ADDED_BY_READINGS.test(name)));
}

/** As `bytesOf`, for a message that no ledger has. */
export function bytesAsRead({ subject, payload, headers }: Found): number {
  return Buffer.byteLength(subject) + HEADER_LENGTH_BYTES + encodedSizeOf(headers) + payload.length;
}

export class Ledger {
  readonly messages: Published[] = [];
  /** The sequences that acknowledgements have named. */
  readonly acknowledged = new Set<number>();
  readonly #stream: number;

  /** @param stream  a number that no other ledger of the run has */
  constructor(stream: number) {
    this.#stream = stream;
  }

  add(subject: string, size: number, sentMs: number): Published {
    const message = { id: this.messages.length, subject, size, sentMs, seq: null };
    this.messages.push(message);
    return message;
  }

  acknowledge(message: Published, seq: number): void {
    message.seq = seq;
    message.acknowledgedMs = Date.now();
    this.acknowledged.add(seq);
  }

  /** No two messages of a run have the same payload: `2.17 2.17 2.17…`. */
  payloadOf(message: Published): Buffer {
    return Buffer.alloc(message.size - headerSizeOf(message), `${this.#stream}.${message.id} `);
  }

  /** The message with exactly this payload; null: it was never published. */
  identify(payload: Uint8Array): Published | null {
    const head = Buffer.from(payload.subarray(0, SIZE_MIN)).toString('latin1');
    const message = this.messages[Number(/^\d+\.(\d+) /.exec(head)?.[1])];
    return message !== undefined && this.payloadOf(message).equals(payload) ? message : null;
  }
}

export function hasTtl({ headers }: Published): boolean {
  return headers?.[TTL_HEADER] !== undefined;
}

/** The messages of a push consumer, and the memory for its deliveries. Upstream: consumer.go. */
import { ORIGIN_FRAME_MESSAGES_MAX } from '../../base/limits.js';
import { viewOf } from '../../core/stream/layout.js';

const SEGMENT_BYTES = 8 * 1024 * 1024;
/** Of records that are handed on together. */
export const PIECE_BYTES_MAX = 512 * 1024;
const STATUS_100 = new TextEncoder().encode('NATS/1.0 100');
const DECODER = new TextDecoder();

/** A message as a connection delivers it. Its views are valid only during the call. */
export interface RawMessage {
  readonly subject: Uint8Array;
  readonly reply: Uint8Array;
  readonly headers: Uint8Array;
  readonly payload: Uint8Array;
}

/** The server continues once this subject is published to. */
export interface FlowRequest {
  readonly kind: 'flow';
  readonly subject: string;
}

/** Writes the records of all consumers one after the other. */
export class SegmentWriter {
  bytes: Uint8Array = new Uint8Array(0);
  view = viewOf(this.bytes);
  at = 0;
  readonly #allocate: (size: number) => Uint8Array;
  readonly #segmentBytes: number;

  constructor(allocate: (size: number) => Uint8Array, segmentBytesMax = SEGMENT_BYTES) {
    this.#allocate = allocate;
    this.#segmentBytes = Math.min(SEGMENT_BYTES, segmentBytesMax);
  }

  /** Whether a record can join `count` others that begin at `from`. They share one segment. */
  fits(size: number, from: number, count: number, bytesMax = PIECE_BYTES_MAX): boolean {
    const end = this.at + size;
    return count < ORIGIN_FRAME_MESSAGES_MAX && end - from <= bytesMax && end <= this.bytes.length;
  }

  /** Begins a new segment if this one has no room for this many bytes. */
  reserve(size: number): void {
    if (this.at + size <= this.bytes.length) return;
    this.bytes = this.#allocate(Math.max(this.#segmentBytes, size));
    this.view = viewOf(this.bytes);
    this.at = 0;
  }
}

/** A flow-control request, a heartbeat, or both. */
export interface Control {
  /** The subject on which the server waits for a reply. */
  readonly flow: string | undefined;
  /** The number of the last delivery that was sent; NaN: not reported. */
  readonly last: number;
}

export function isControl({ headers, payload }: RawMessage): boolean {
  return payload.length === 0 && STATUS_100.every((byte, at) => headers[at] === byte);
}

/** A control message with a reply subject is a flow-control request, otherwise a heartbeat. */
export function controlOf({ reply, headers }: RawMessage): Control {
  if (reply.length > 0) return { flow: DECODER.decode(reply), last: Number.NaN };
  const text = DECODER.decode(headers);
  // A waiting server repeats its request, in case the first one was lost.
  const flow = /^Nats-Consumer-Stalled:\s*(\S+)\s*$/m.exec(text)?.[1];
  return { flow, last: Number(/^Nats-Last-Consumer:\s*(\d{1,16})\s*$/m.exec(text)?.[1]) };
}

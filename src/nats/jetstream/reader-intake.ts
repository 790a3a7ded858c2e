/**
 * The deliveries of one consumer on their way to a reader. The intake checks their numbers, copies
 * them once into adjacent records and hands them out as batches. It answers a flow-control request
 * only after the deliveries before it were taken. A reader that takes nothing therefore holds the
 * server back, at 32 MiB at most (upstream: consumer.go). The intake does not know the connection.
 */
import { messageSize, writeMessage } from '../../core/stream/layout.js';
import type { ReadBatch } from './batches.js';
import {
  controlOf,
  isControl,
  PIECE_BYTES_MAX,
  SegmentWriter,
  type Control,
  type FlowRequest,
  type RawMessage,
} from './deliveries.js';
import { isDeliveryReply, ReplySubject } from './reply-subject.js';

const DECODER = new TextDecoder();
/** A segment stays in memory until all of it is taken, so a small buffer needs small segments. */
const SEGMENTS_PER_BUFFER = 8;

interface IntakeOptions {
  /** Limits a batch to what a quarter of a second may deliver. */
  readonly bytesPerSecond?: number | null;
  readonly bufferBytes?: number;
  /** True: a pending count of zero ends nothing. */
  readonly ignoresPending?: boolean;
}

export class ReaderIntake {
  /** Set if deliveries are missing or cannot be read. Later deliveries are then ignored. */
  fault: string | null = null;
  /** The server has nothing more to deliver, or only messages after the end. */
  isAtEnd = false;
  readonly #to: number;
  readonly #ignoresPending: boolean;
  readonly #goOn: (subject: string) => void;
  readonly #reply = new ReplySubject();
  readonly #batchBytesMax: number;
  readonly #writer: SegmentWriter;
  readonly #queue: (ReadBatch | FlowRequest)[] = [];
  #delivered = 0;
  #last = 0;
  #pending = 0;
  /** Whether the last message was a heartbeat. */
  #isIdle = false;
  // The batch that is being filled.
  #from = 0;
  #count = 0;
  #size = 0;

  /** @param goOn  publishes a flow-control reply */
  constructor(
    to: number,
    goOn: (subject: string) => void,
    { bytesPerSecond, bufferBytes = Infinity, ignoresPending = false }: IntakeOptions = {},
  ) {
    const segmentBytes = Math.ceil(bufferBytes / SEGMENTS_PER_BUFFER);
    this.#writer = new SegmentWriter((size) => new Uint8Array(size), segmentBytes);
    this.#batchBytesMax = Math.min(PIECE_BYTES_MAX, (bytesPerSecond ?? Infinity) / 4);
    this.#to = to;
    this.#ignoresPending = ignoresPending;
    this.#goOn = goOn;
  }

  /** Whether nothing was delivered yet. */
  get isUntouched(): boolean {
    return this.#delivered === 0;
  }

  /** Takes the number of messages that the server counted when it created the consumer. */
  counted(pending: number): void {
    this.isAtEnd ||= this.#isLast(pending);
    if (this.#delivered === 0) this.#pending = pending;
  }

  /** Takes a message from the connection. Never throws, whatever the message contains. */
  take(raw: RawMessage): void {
    if (this.fault !== null || this.isAtEnd) return;
    if (isDeliveryReply(raw.reply)) this.#deliver(raw);
    else if (isControl(raw)) this.#control(controlOf(raw));
  }

  /** Returns the next batch; null: none is there yet. */
  shift(): ReadBatch | null {
    this.#close();
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      if (!('subject' in next)) return next;
      this.#goOn(next.subject);
    }
    return null;
  }

  #deliver(raw: RawMessage): void {
    const reply = this.#reply;
    const fault = reply.read(raw.reply);
    if (fault !== null) {
      this.fault = `reply subject ${DECODER.decode(raw.reply)}: ${fault}`;
      return;
    }
    const { seq, deliverySeq } = reply;
    if (deliverySeq !== this.#delivered + 1 || seq <= this.#last) {
      this.fault = `delivery ${deliverySeq} (sequence ${seq}) after ${this.#delivered}`;
      return;
    }
    if (seq > this.#to) {
      this.isAtEnd = true;
      return;
    }
    this.#delivered = deliverySeq;
    this.#isIdle = false;
    this.#write(raw);
    this.isAtEnd = seq === this.#to || this.#isLast(reply.pending);
  }

  #isLast(pending: number): boolean {
    return pending === 0 && !this.#ignoresPending;
  }

  #write({ subject, headers, payload }: RawMessage): void {
    const { seq, timestamp, pending } = this.#reply;
    const writer = this.#writer;
    const size = messageSize(subject.length, headers.length, payload.length);
    if (!writer.fits(size, this.#from, this.#count, this.#batchBytesMax)) this.#close();
    writer.reserve(size);
    if (this.#count === 0) this.#from = writer.at;
    const message = { seq, timestamp, subject, headers, payload };
    writer.at = writeMessage(writer.bytes, writer.view, writer.at, message);
    this.#count++;
    this.#size += subject.length + headers.length + payload.length;
    this.#last = seq;
    this.#pending = pending;
  }

  #close(): void {
    if (this.#count === 0) return;
    const { bytes, at } = this.#writer;
    const batch = { bytes: bytes.subarray(this.#from, at), count: this.#count, size: this.#size };
    this.#queue.push({ ...batch, last: this.#last, pending: this.#pending });
    this.#count = 0;
    this.#size = 0;
  }

  #control({ flow, last }: Control): void {
    if (last > this.#delivered) this.fault = `delivery ${last} was sent and did not come`;
    else if (flow !== undefined) this.#askedToGoOn(flow);
    else if (last === this.#delivered) this.#idle();
  }

  /**
   * The server sends a heartbeat only if it has nothing to deliver or waits for a reply. If it
   * counted more messages than arrived, the heartbeat may have overtaken them, so the next one
   * decides.
   */
  #idle(): void {
    this.isAtEnd = this.#isLast(this.#pending) || this.#isIdle;
    this.#isIdle = true;
  }

  #askedToGoOn(subject: string): void {
    this.#close();
    if (this.#queue.some((queued) => 'subject' in queued && queued.subject === subject)) return;
    this.#queue.push({ kind: 'flow', subject });
  }
}

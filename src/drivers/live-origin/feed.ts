/**
 * The deliveries of one consumer on their way from the server's connection to the mirror. The feed
 * reads and digests them, copies them once into shared segments in their final layout, and groups
 * them into pieces that become frames. Flow-control requests of the server wait in the same queue.
 * Each is answered only after everything before it was handed on, so a full window holds the server
 * back. The feed does not know the connection. Upstream: stream.go, processInboundMirrorMsg;
 * consumer.go, flow control.
 */
import type { OriginFaults } from '../origin/faults.js';
import { messageSize, writeMessage, SUBJECT_BYTES_MAX } from '../../core/stream/layout.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { ContentLedger } from '../../run/check/content-ledger.js';
import {
  controlOf,
  isControl,
  type Control,
  type FlowRequest,
  type RawMessage,
  type SegmentWriter,
} from '../../nats/jetstream/deliveries.js';
import { isDeliveryReply, ReplySubject } from '../../nats/jetstream/reply-subject.js';

/** Deliveries with consecutive numbers, side by side in one segment. */
export interface Piece {
  readonly kind: 'piece';
  readonly bytes: Uint8Array;
  readonly count: number;
  readonly deliverySeq: number;
  /** Runs of sequences that exist, in rising order. */
  readonly runs: readonly SeqRange[];
  readonly pending: number;
  /** How often the piece is sent: twice under a fault. */
  readonly copies: number;
}

export type Queued = Piece | FlowRequest;

const NO_BYTES = new Uint8Array(0);

/**
 * The server sends at most 32 MiB before it waits for a flow-control reply (consumer.go). If a
 * server does not wait, deliveries beyond this limit are dropped. The mirror notices that by their
 * numbers.
 */
const QUEUE_BYTES_MAX = 96 * 1024 * 1024;
const DECODER = new TextDecoder();

class Scratch {
  seq = 0;
  timestamp = 0n;
  subject: Uint8Array = NO_BYTES;
  headers: Uint8Array = NO_BYTES;
  payload: Uint8Array = NO_BYTES;
}

export interface FeedOptions {
  readonly consumer: string;
  readonly writer: SegmentWriter;
  readonly content: ContentLedger;
  readonly faults: OriginFaults;
  /** The clock that the source is pumped by, in milliseconds. */
  readonly now: () => number;
  readonly note: (text: string) => void;
}

export class Feed {
  readonly #options: FeedOptions;
  readonly #reply = new ReplySubject();
  /** The message being written. One object serves for all messages. */
  readonly #message = new Scratch();
  #queue: Queued[] = [];
  #head = 0;
  #queuedBytes = 0;
  /** The last delivery number that a heartbeat reported, until it is taken. */
  #beat: number | null = null;
  #noted = false;

  // The piece that is being filled.
  #from = 0;
  #piece = { count: 0, deliverySeq: 0, pending: 0, copies: 1 };
  #runs: { first: number; last: number }[] = [];

  constructor(options: FeedOptions) {
    this.#options = options;
  }

  /** Takes a message from the connection. Never throws, whatever the message contains. */
  take(raw: RawMessage): void {
    if (isDeliveryReply(raw.reply)) this.#deliver(raw);
    else if (isControl(raw)) this.#control(controlOf(raw));
    else this.#note(`${DECODER.decode(raw.subject)}: neither a delivery nor a control message`);
  }

  /** The next item, which stays in the queue. */
  get first(): Queued | undefined {
    this.#close();
    return this.#queue[this.#head];
  }

  dropFirst(): void {
    const first = this.#queue[this.#head++];
    if (first?.kind === 'piece') this.#queuedBytes -= first.bytes.length;
    if (this.#head < this.#queue.length) return;
    this.#queue = [];
    this.#head = 0;
  }

  /** Returns the delivery number of the last heartbeat once; null: there is no new heartbeat. */
  takeBeat(): number | null {
    const beat = this.#beat;
    this.#beat = null;
    return beat;
  }

  #deliver(raw: RawMessage): void {
    const reply = this.#reply;
    const fault = reply.read(raw.reply);
    if (fault !== null) {
      this.#note(`reply subject ${DECODER.decode(raw.reply)}: ${fault}`);
      return;
    }
    const { subject, headers, payload } = raw;
    const size = messageSize(subject.length, headers.length, payload.length);
    if (subject.length > SUBJECT_BYTES_MAX) {
      this.#note(`a subject of ${subject.length} bytes cannot be stored`);
      return;
    }
    if (this.#queuedBytes + this.#openBytes + size > QUEUE_BYTES_MAX) {
      this.#note(`more than ${QUEUE_BYTES_MAX} bytes wait: the server ignores flow control`);
      return;
    }
    const copies = this.#options.faults.takeCopies(1, this.#options.now());
    const fits = this.#options.writer.fits(size, this.#from, this.#piece.count);
    if (!fits || !this.#continues(copies)) this.#close();
    this.#options.writer.reserve(size);
    if (this.#piece.count === 0) {
      this.#from = this.#options.writer.at;
      this.#piece = { count: 0, deliverySeq: reply.deliverySeq, pending: 0, copies };
    }
    this.#write(raw);
  }

  /** Whether the delivery just read can join the open piece. */
  #continues(copies: number): boolean {
    const { seq, deliverySeq } = this.#reply;
    const piece = this.#piece;
    if (deliverySeq !== piece.deliverySeq + piece.count || copies !== piece.copies) return false;
    return seq > (this.#runs.at(-1)?.last ?? 0);
  }

  get #openBytes(): number {
    return this.#piece.count === 0 ? 0 : this.#options.writer.at - this.#from;
  }

  #write({ subject, headers, payload }: RawMessage): void {
    const { writer, content } = this.#options;
    const { seq, timestamp, pending } = this.#reply;
    const message = this.#message;
    message.seq = seq;
    message.timestamp = timestamp;
    message.subject = subject;
    message.headers = headers;
    message.payload = payload;
    const { at } = writer;
    writer.at = writeMessage(writer.bytes, writer.view, at, message);
    content.take(message, writer.bytes, at, writer.at);
    this.#piece.count++;
    this.#piece.pending = pending;
    const run = this.#runs.at(-1);
    if (run?.last === seq - 1) run.last = seq;
    else this.#runs.push({ first: seq, last: seq });
  }

  /** Settles the digests of the open piece, and puts the piece into the queue. */
  #close(): void {
    if (this.#piece.count === 0) return;
    const { writer, content } = this.#options;
    content.settle();
    const bytes = writer.bytes.subarray(this.#from, writer.at);
    // With 0 copies a fault loses the piece: it uses up its delivery numbers, but is not sent on.
    if (this.#piece.copies > 0) {
      this.#queuedBytes += bytes.length;
      this.#queue.push({ kind: 'piece', ...this.#piece, bytes, runs: this.#runs });
    }
    this.#piece.count = 0;
    this.#runs = [];
  }

  #control({ flow, last }: Control): void {
    if (Number.isSafeInteger(last)) this.#beat = last;
    if (flow === undefined) return;
    this.#close();
    const waits = this.#queue.some(
      (queued, at) => at >= this.#head && queued.kind === 'flow' && queued.subject === flow,
    );
    if (!waits) this.#queue.push({ kind: 'flow', subject: flow });
  }

  /** Notes only the first problem of a consumer: if one message is wrong, often all of them are. */
  #note(text: string): void {
    if (this.#noted) return;
    this.#noted = true;
    this.#options.note(`consumer ${this.#options.consumer}: ${text}`);
  }
}

/** Splits one direction of a NATS client connection into frames, wherever TCP cut the bytes. */
import { attempt as tried } from '../../../base/errors.js';
import { numberOf, objectOf } from '../../../base/json.js';
import { goDurationMs } from '../../../base/units.js';

/** PUB, HPUB, MSG or HMSG. */
export interface MessageFrame {
  readonly kind: 'message';
  readonly bytes: Buffer;
  readonly subject: string;
  /** The subscription that receives it; null: a client sends it. */
  readonly sid: string | null;
  readonly reply: string | null;
  readonly headers: string;
  readonly payload: Buffer;
}

/** An operation of one line, such as CONNECT, SUB or PING. */
export interface ControlFrame {
  readonly kind: 'control';
  readonly bytes: Buffer;
  /** In upper case. */
  readonly operation: string;
  readonly args: readonly string[];
}

/** Bytes that are not the NATS protocol, such as TLS. Nothing after them is parsed. */
interface OpaqueFrame {
  readonly kind: 'opaque';
  readonly bytes: Buffer;
}

export type Frame = MessageFrame | ControlFrame | OpaqueFrame;

/** Both limits are above what a server accepts by default. */
const LINE_MAX = 65_536;
const PAYLOAD_MAX = 64 * 1_048_576;
const LINE_FEED = 0x0a;
const CRLF_LENGTH = 2;

export class FrameReader {
  #chunks: Buffer[] = [];
  #length = 0;
  /** The length below which the next frame cannot be complete. */
  #needed = 1;
  #isOpaque = false;

  /** Returns the frames that this chunk completes. Their bytes, joined, are the input. */
  read(chunk: Buffer): Frame[] {
    if (this.#isOpaque) return [{ kind: 'opaque', bytes: chunk }];
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length < this.#needed) return [];
    let rest = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    const frames: Frame[] = [];
    let next = parseFrame(rest);
    for (; typeof next !== 'number'; next = parseFrame(rest)) {
      frames.push(next);
      this.#isOpaque = next.kind === 'opaque';
      rest = rest.subarray(next.bytes.length);
    }
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#length = rest.length;
    this.#needed = next;
    return frames;
  }
}

/** The first frame, or the number of bytes that it needs at least. */
function parseFrame(bytes: Buffer): Frame | number {
  if (bytes.length === 0) return 1;
  const opaque = { kind: 'opaque', bytes } as const;
  if (!/[a-z+-]/i.test(String.fromCharCode(bytes[0]!))) return opaque;
  const lineEnd = bytes.subarray(0, LINE_MAX).indexOf(LINE_FEED) + 1;
  if (lineEnd === 0) return bytes.length < LINE_MAX ? bytes.length + 1 : opaque;
  const [word = '', ...args] = bytes.toString('utf8', 0, lineEnd).match(/[^ \t\r\n]+/g) ?? [];
  const operation = word.toUpperCase();
  if (!/^H?(PUB|MSG)$/.test(operation)) {
    return { kind: 'control', bytes: bytes.subarray(0, lineEnd), operation, args };
  }
  const size = parseSize(args.pop());
  const headerSize = operation.startsWith('H') ? parseSize(args.pop()) : 0;
  const subject = args.shift();
  const sid = operation.endsWith('MSG') ? args.shift() : null;
  if (subject === undefined || sid === undefined || args.length > 1) return opaque;
  if (!(headerSize <= size && size <= PAYLOAD_MAX)) return opaque;
  const end = lineEnd + size + CRLF_LENGTH;
  if (bytes.length < end) return end;
  return {
    kind: 'message',
    bytes: bytes.subarray(0, end),
    subject,
    sid,
    reply: args[0] ?? null,
    headers: bytes.toString('utf8', lineEnd, lineEnd + headerSize),
    payload: bytes.subarray(lineEnd + headerSize, lineEnd + size),
  };
}

function parseSize(text = ''): number {
  return /^\d+$/.test(text) ? Number(text) : Number.NaN;
}

/** What the reply subject of a JetStream delivery says about it. */
export interface Delivery {
  readonly stream: string;
  readonly consumer: string;
  readonly seq: number;
  /** 1 for the first delivery of the message. */
  readonly attempt: number;
  /** When the stream stored the message, in milliseconds since 1970. */
  readonly storedMs: number;
}

/** Null: it is another subject. Upstream: consumer.go, ackReplyInfo. */
export function parseAckSubject(subject: string | null): Delivery | null {
  if (subject?.startsWith('$JS.ACK.') !== true) return null;
  const tokens = subject.split('.');
  if (tokens.length !== 9 && tokens.length < 11) return null;
  // The longer form has a domain and an account before the stream.
  const [stream = '', consumer = '', ...numbers] = tokens.slice(tokens.length === 9 ? 2 : 4);
  const [attempt = 0, seq = 0, , storedNs = 0] = numbers.map(Number);
  if (!Number.isSafeInteger(seq) || seq < 1) return null;
  return { stream, consumer, seq, attempt, storedMs: Math.floor(storedNs / 1e6) };
}

export type AckKind = 'ack' | 'nak' | 'term';

const NAK_MAX = 256;

/** The delay that a nak asks for, as JSON or as a duration of Go; 0: none. Upstream: consumer.go, processNak. */
export function parseNakDelayMs(payload: Buffer): number {
  const text = payload.toString('utf8', '-NAK'.length, NAK_MAX).trim();
  if (text.startsWith('{'))
    return numberOf(objectOf(tried((): unknown => JSON.parse(text)))['delay']) / 1e6;
  return goDurationMs(text) ?? 0;
}

export function reportsProgress(payload: Buffer): boolean {
  return payload.toString('latin1', 0, 8) === '+WPI';
}

/** Null: it only reports progress, or the server ignores it. Upstream: consumer.go, processAck. */
export function parseAck(payload: Buffer): AckKind | null {
  const text = payload.toString('latin1', 0, 8);
  if (['', '+ACK', '+OK'].includes(text) || text.startsWith('+NXT')) return 'ack';
  if (text.startsWith('-NAK')) return 'nak';
  return text.startsWith('+TERM') ? 'term' : null;
}

/**
 * Messages that are too large to be requested one by one. The answer to such a request holds the
 * message in base64, a third longer. If the answer exceeds the largest payload, a leafnode closes
 * its link for everybody (upstream: leafnode.go, processLeafMsgArgs). A consumer delivers the
 * message as it is. The sizes are therefore found out before anything is requested: from the
 * stream's own limits, or from a consumer that delivers only headers.
 */
import { LockstepError } from '../../base/errors.js';
import { objectOf } from '../../base/json.js';
import { SEQ_MAX } from '../../base/limits.js';
import { plain } from '../../base/one-line.js';
import { readMessage } from '../../core/stream/layout.js';
import type { SeqRange, StoredMessage } from '../../core/stream/types.js';
import type { JetStreamAccess } from './access.js';
import { takesNoReader } from './requests.js';
import { messagesOf } from './batches.js';
import { askOnce } from './retry.js';
import { batchesOf, leaderOf, openConsumerReader, type ReadRequest } from './stream-reader.js';

/** The sizes of a stream's messages, as far as its description reveals them. */
interface Shape {
  /** No message can be too large. */
  readonly isSmall: boolean;
  /** Most messages are too large. */
  readonly isLarge: boolean;
  /** Number of sequences whose sizes are listed together. */
  readonly part: number;
  /** The last sequence whose size can be known. Later messages count as too large. */
  readonly last: number;
}

/** The messages that exist in one part of a stream. */
interface Sizes {
  readonly seqs: readonly number[];
  readonly large: ReadonlySet<number>;
}

/** Bytes of an answer besides the message: names, numbers and times. */
const ANSWER_BESIDE = 2_048;
/** A message this many times larger than the average is rare. */
const ABOVE_AVERAGE = 16;
/** For longer streams, sizes are listed one part at a time. */
const LISTED_MAX = 10_000;
const PART_MAX = 64;
/** Consumers at the same time. Each costs the servers as much as some hundred requests. */
const AT_ONCE = 4;
const SMALL: Shape = { isSmall: true, isLarge: false, part: SEQ_MAX, last: SEQ_MAX };
const DECODER = new TextDecoder();

export class LargeMessages {
  readonly #access: JetStreamAccess;
  readonly #shapes = new Map<string, Promise<Shape>>();
  /** By stream and number of the part. */
  readonly #sizes = new Map<string, Promise<Sizes | null>>();
  readonly #reading = new Set<Promise<unknown>>();

  constructor(access: JetStreamAccess) {
    this.#access = access;
  }

  /** Whether the answer to a request for this message may exceed the largest payload. */
  async includes(stream: string, seq: number): Promise<boolean> {
    const shape = await this.#shapeOf(stream);
    if (shape.isSmall || seq > shape.last) return !shape.isSmall;
    return (await this.#sizesAt(stream, seq, shape))?.large.has(seq) ?? shape.isLarge;
  }

  /** Whether that may be so for any message of the stream. */
  async hasAny(stream: string): Promise<boolean> {
    return !(await this.#shapeOf(stream)).isSmall;
  }

  /** The same for the first message of a subject from a sequence on. */
  async isNext(stream: string, seq: number, subject: string): Promise<boolean> {
    const shape = await this.#shapeOf(stream);
    if (shape.isSmall || seq > shape.last) return !shape.isSmall;
    const sizes = await this.#sizesAt(stream, seq, shape);
    if (sizes === null) return shape.isLarge;
    const next = sizes.seqs.find((each) => each >= seq);
    if (next !== undefined && subject === '>') return sizes.large.has(next);
    // Any of the later messages may be the next one of this subject.
    return shape.part < SEQ_MAX || [...sizes.large].some((large) => large >= seq);
  }

  /** Reads the first message of a subject in the range from the stream's leader; null: none. */
  async read(stream: string, range: SeqRange, subject: string): Promise<StoredMessage | null> {
    const { first: from, last: to } = range;
    const subjects = subject === '>' ? [] : [subject];
    const replica = (): Promise<string | null> => leaderOf(this.#access, stream);
    const request = { stream, from, to, subjects, replica, bytesPerSecond: null, atMost: 1 };
    return await this.#inTurn(() => this.#first(request));
  }

  async #inTurn<T>(read: () => Promise<T>): Promise<T> {
    while (this.#reading.size >= AT_ONCE) await Promise.race(this.#reading);
    const reading = read().finally(() => this.#reading.delete(reading));
    this.#reading.add(reading);
    return await reading;
  }

  async #first(request: ReadRequest): Promise<StoredMessage | null> {
    try {
      const reader = await openConsumerReader(this.#access, request);
      for await (const { bytes } of batchesOf(reader)) return readMessage(bytes, 0);
      return null;
    } catch (error) {
      if (!takesNoReader(error)) throw error;
      const { message, detail } = error as LockstepError;
      const text = `${plain(request.stream)} has messages too large to be asked for: ${message}`;
      throw new LockstepError('originRefused', text, detail);
    }
  }

  #shapeOf(stream: string): Promise<Shape> {
    return askOnce(this.#shapes, stream, () => this.#shape(stream));
  }

  async #shape(stream: string): Promise<Shape> {
    const answer = await this.#access.api.streamInfo(stream);
    const { max_msg_size: limit, retention, consumer_limits } = objectOf(answer['config']);
    const { bytes, messages, last_seq: last } = objectOf(answer['state']);
    const largest = this.#largest;
    if (Number(limit) > 0 && Number(limit) <= largest) return SMALL;
    // Code that requests single messages does not look at messages published later.
    if (Number(bytes) <= largest) return SMALL;
    const average = Number(bytes) / Number(messages);
    const isNear = this.#access.isNear(answer);
    if (retention !== 'limits') {
      // One large answer would close the link of a leafnode, so it must not even be likely.
      return checkAverage(stream, average, isNear ? largest : largest / ABOVE_AVERAGE);
    }
    const { max_ack_pending: atMost } = objectOf(consumer_limits);
    const longest = Math.min(PART_MAX, Number(atMost ?? 0) || PART_MAX);
    const part = Number(messages) <= LISTED_MAX ? SEQ_MAX : longest;
    const isRare = average * ABOVE_AVERAGE <= largest;
    // Without a leafnode no link can close, and hundreds of consumers would be a load of their own.
    if (part < SEQ_MAX && isRare && isNear) return SMALL;
    return { isSmall: false, isLarge: average > largest, part, last: Number(last) };
  }

  get #largest(): number {
    return Math.floor(((this.#access.payloadMax - ANSWER_BESIDE) * 3) / 4);
  }

  /** Null: the stream accepts no consumer. */
  #sizesAt(stream: string, seq: number, { part, last }: Shape): Promise<Sizes | null> {
    const at = Math.floor(seq / part);
    const range = { from: Math.max(1, at * part), to: Math.min(last, (at + 1) * part - 1) };
    return askOnce(this.#sizes, `${stream} ${at}`, () =>
      this.#inTurn(() =>
        this.#list({ stream, ...range, ...(part < SEQ_MAX ? { atMost: part } : {}) }),
      ),
    );
  }

  async #list(
    range: Pick<ReadRequest, 'stream' | 'from' | 'to' | 'atMost'>,
  ): Promise<Sizes | null> {
    const seqs: number[] = [];
    const large = new Set<number>();
    const request = { ...range, replica: null, bytesPerSecond: null, headersOnly: true };
    try {
      const reader = await openConsumerReader(this.#access, request);
      for await (const batch of batchesOf(reader)) {
        for (const { seq, headers } of messagesOf(batch)) {
          seqs.push(seq);
          if (headers.length + payloadSizeIn(headers) > this.#largest) large.add(seq);
        }
      }
    } catch (error) {
      if (!takesNoReader(error)) throw error;
      return null;
    }
    return { seqs, large };
  }
}

/**
 * Decides by the average size, because a consumer would add interest or take messages away. Errors:
 * originRefused.
 */
function checkAverage(stream: string, average: number, largest: number): Shape {
  if (average <= largest) return SMALL;
  const why = 'its messages may be too large to be asked for, and a consumer would change it';
  throw new LockstepError('originRefused', `${plain(stream)} cannot be read: ${why}`);
}

/** A consumer of headers reports the size with each message. Upstream: consumer.go, JSMsgSize. */
export function payloadSizeIn(headers: Uint8Array): number {
  return Number(/^Nats-Msg-Size:\s*(\d+)\s*$/m.exec(DECODER.decode(headers))?.[1] ?? Infinity);
}

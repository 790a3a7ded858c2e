/**
 * JetStream requests as JSON, with the server's errors as ours. They only read, or create and
 * delete consumers of our own. Nothing here can change a stream.
 */
import { randomUUID } from 'node:crypto';
import { pushAll } from '../../base/collections.js';
import { listOf, numberOf, objectOf, type Json } from '../../base/json.js';
import { API_ERROR } from '../assumptions.js';
import type { NatsConnection } from 'nats';
import { SEQ_MAX } from '../../base/limits.js';
import type { SeqRange, StoredMessage } from '../../core/stream/types.js';
import type { Settings } from '../connect/settings.js';
import { refuseIfEnded, unlessAborted } from '../../io/waits.js';
import { apiErrorOf, isTransient, requestJson, unlessApiError } from './requests.js';
import {
  countOf,
  describe,
  placementOf,
  storedFrom,
  type StreamDescription,
} from './descriptions.js';

/** The server's answer to the request for a consumer. */
export interface CreatedConsumer {
  /** The sequence before the first one that will be delivered. */
  readonly startsAfter: number;
  readonly pending: number;
  /** Name of the server that serves it; null outside a cluster. */
  readonly server: string | null;
}

export interface ConsumerRequest {
  readonly name: string;
  readonly deliverSubject: string;
  readonly startSeq: number;
  readonly heartbeatMs: number;
  /** The server deletes the consumer after this long without a listener. */
  readonly inactiveMs: number;
  /** Rate that the server keeps to; omitted: as fast as it can. */
  readonly bytesPerSecond?: number | null;
  /** Only messages of these subjects; omitted or empty: all. */
  readonly subjects?: readonly string[];
  /** Leaves out payloads. A header gives the size of each one. */
  readonly headersOnly?: boolean;
  /** The server sends at most this many messages; omitted: all. */
  readonly atMost?: number;
}

/** Reads messages that are too large to be requested one by one (large-messages.ts). */
export interface LargeReader {
  includes(stream: string, seq: number): Promise<boolean>;
  hasAny(stream: string): Promise<boolean>;
  isNext(stream: string, seq: number, subject: string): Promise<boolean>;
  read(stream: string, range: SeqRange, subject: string): Promise<StoredMessage | null>;
}

const NS_PER_MS = 1_000_000;
/** For a server that does not report its limit. */
export const PAYLOAD_MAX_DEFAULT = 1_048_576;
/** Bytes of a stream's description without its list of deleted sequences. */
const DESCRIPTION_MAX = 32_768;
/** After a signal, a request may still finish if the server answers within this time. */
const ANSWER_AFTER_SIGNAL_MS = 1_000;

export class JetStreamApi {
  /** Called with the result of each get. */
  onMessage?: (stream: string, stored: StoredMessage) => void;
  protected readonly connection: NatsConnection;
  protected readonly settings: Settings;
  readonly #signal: AbortSignal | undefined;
  readonly #large: LargeReader | null;
  /** By stream: the longest time without a listener that it allows a consumer. */
  readonly #inactiveMaxMs = new Map<string, number>();
  #calls = 0;

  /**
   * @param signal  once aborted, no request waits long; the error is `interrupted`
   * @param large  null: no message is requested, or none can be large
   */
  constructor(
    connection: NatsConnection,
    settings: Settings,
    signal?: AbortSignal,
    large: LargeReader | null = null,
  ) {
    this.connection = connection;
    this.settings = settings;
    this.#signal = signal;
    this.#large = large;
  }

  /** Requests made so far. */
  get calls(): number {
    return this.#calls;
  }

  async stream(name: string): Promise<StreamDescription> {
    return describe(await this.streamInfo(name));
  }

  /**
   * The server's own description, unchanged.
   *
   * @param deleted  include every deleted sequence, for streams that have only a few
   */
  streamInfo(name: string, deleted = false): Promise<Json> {
    return this.request(`STREAM.INFO.${name}`, deleted ? { deleted_details: true } : {});
  }

  /**
   * Whether a description with every deleted sequence fits into one message.
   *
   * @param last  the stream's last sequence
   */
  fitsDeleted(deleted: number, last: number): boolean {
    const payloadMax = this.connection.info?.max_payload ?? PAYLOAD_MAX_DEFAULT;
    return DESCRIPTION_MAX + deleted * (String(last).length + 1) <= payloadMax;
  }

  /** Prefix of the subjects of requests. */
  get prefix(): string {
    return this.settings.apiPrefix;
  }

  async streamNames(): Promise<string[]> {
    return (await this.list('STREAM.NAMES', 'streams')).map(String);
  }

  /**
   * The sequence at which a reader of the stream ends: that of the last message, or the stream's
   * last sequence if a newer message has arrived. The search asks for the first message from a
   * sequence on. If the stream ends in a gap, its last message cannot be requested directly.
   */
  async lastReachable(stream: string, { first, last }: SeqRange, subject = '>'): Promise<number> {
    let low = first;
    let high = last;
    // Search backwards from the end in growing steps, because a gap there is usually short.
    for (let step = 1; low < high;) {
      const probe = Math.max(low + 1, high + 1 - step);
      const found = await this.messageFrom(stream, probe, subject);
      if (found === null) {
        high = probe - 1;
        step *= 2;
      } else {
        low = Math.min(found.seq, last);
        step = 1;
      }
    }
    return low;
  }

  /** The message with that sequence, from the stream's leader; null: there is none. */
  async messageAt(stream: string, seq: number): Promise<StoredMessage | null> {
    if ((await this.#large?.includes(stream, seq)) === true) {
      return await this.#large!.read(stream, { first: seq, last: seq }, '>');
    }
    return await this.#message(stream, { seq });
  }

  /** The first message at or above a sequence, from the stream's leader; null: there is none. */
  async messageFrom(stream: string, seq: number, subject = '>'): Promise<StoredMessage | null> {
    if ((await this.#large?.isNext(stream, seq, subject)) === true) {
      return await this.#large!.read(stream, { first: seq, last: SEQ_MAX }, subject);
    }
    return await this.#message(stream, { seq, next_by_subj: subject });
  }

  /** The first of these rising sequences that the stream's leader holds; null: it holds none. */
  async firstStored(stream: string, seqs: readonly number[]): Promise<number | null> {
    let stored = 0;
    for (const seq of seqs) {
      // A store's search by subject is also that of its consumers, and must not excuse what they skip.
      if (seq > stored) {
        const next = (await this.messageAt(stream, seq)) ?? (await this.messageFrom(stream, seq));
        stored = next?.seq ?? Infinity;
      }
      if (seq === stored) return seq;
    }
    return null;
  }

  /** The last message on a subject, from the stream's leader; null: there is none. */
  async lastMessage(stream: string, subject: string): Promise<StoredMessage | null> {
    if ((await this.#large?.hasAny(stream)) !== true) {
      return await this.#message(stream, { last_by_subj: subject });
    }
    const seq = await this.lastReachable(stream, await this.stream(stream), subject);
    return await this.messageFrom(stream, Math.max(1, seq), subject);
  }

  async #message(stream: string, request: Json): Promise<StoredMessage | null> {
    const asked = this.request(`STREAM.MSG.GET.${stream}`, request);
    const answer = await unlessApiError(asked, API_ERROR.noMessage);
    if (answer === null) return null;
    const stored = storedFrom(objectOf(answer['message']));
    this.onMessage?.(stream, stored);
    return stored;
  }

  /**
   * Creates a push consumer that acknowledges nothing. Nothing recreates it automatically, because
   * the caller has to see what happens to it. Upstream: stream.go, setupMirrorConsumer.
   */
  async createConsumer(stream: string, request: ConsumerRequest): Promise<CreatedConsumer> {
    try {
      return await this.#createConsumer(stream, request);
    } catch (error) {
      if (apiErrorOf(error) !== API_ERROR.inactiveTooLong) throw error;
      const { config } = await this.streamInfo(stream);
      const limits = objectOf(objectOf(config)['consumer_limits']);
      const limitMs = Number(limits['inactive_threshold']) / NS_PER_MS;
      // If the limit does not explain the error, the server's own message says more.
      if (!(limitMs > 0 && limitMs < this.#inactiveMs(stream, request))) throw error;
      this.#inactiveMaxMs.set(stream, limitMs);
      return await this.#createConsumer(stream, request);
    }
  }

  #inactiveMs(stream: string, { inactiveMs }: ConsumerRequest): number {
    return Math.min(inactiveMs, this.#inactiveMaxMs.get(stream) ?? Infinity);
  }

  async #createConsumer(stream: string, request: ConsumerRequest): Promise<CreatedConsumer> {
    const { name, deliverSubject, startSeq, heartbeatMs } = request;
    const { bytesPerSecond = null, subjects = [], headersOnly = false, atMost } = request;
    const answer = await this.request(`CONSUMER.CREATE.${stream}.${name}`, {
      stream_name: stream,
      action: 'create',
      config: {
        name,
        deliver_subject: deliverSubject,
        deliver_policy: 'by_start_sequence',
        opt_start_seq: startSeq,
        // Nothing is acknowledged, so the server stops after `atMost` messages.
        ...(atMost === undefined
          ? // Without a value the stream's `consumer_limits` would set one, which this policy forbids.
            { ack_policy: 'none', max_ack_pending: -1 }
          : { ack_policy: 'explicit', max_ack_pending: atMost }),
        replay_policy: 'instant',
        max_deliver: 1,
        flow_control: true,
        idle_heartbeat: heartbeatMs * NS_PER_MS,
        inactive_threshold: this.#inactiveMs(stream, request) * NS_PER_MS,
        mem_storage: true,
        num_replicas: 1,
        ...(headersOnly ? { headers_only: true } : {}),
        // The server expects bits: consumer.go, setRateLimit.
        ...(bytesPerSecond === null ? {} : { rate_limit_bps: bytesPerSecond * 8 }),
        ...filterOf(subjects),
      },
    });
    return {
      startsAfter: countOf(objectOf(answer['delivered'])['stream_seq'], 'delivered.stream_seq'),
      pending: countOf(answer['num_pending'], 'num_pending'),
      server: placementOf(answer).leader,
    };
  }

  /** The server's own description of a consumer, unchanged. */
  consumerInfo(stream: string, name: string): Promise<Json> {
    return this.request(`CONSUMER.INFO.${stream}.${name}`);
  }

  /** The server's descriptions of consumers. */
  async consumers(stream: string): Promise<readonly Json[]> {
    return listOf(await this.list(`CONSUMER.LIST.${stream}`, 'consumers'));
  }

  /** A consumer that is already gone counts as deleted. */
  async deleteConsumer(stream: string, name: string): Promise<void> {
    const asked = this.request(`CONSUMER.DELETE.${stream}.${name}`);
    await unlessApiError(asked, API_ERROR.consumerNotFound, API_ERROR.streamNotFound);
  }

  /** All pages of a list. */
  protected async list(path: string, field: string): Promise<unknown[]> {
    const items: unknown[] = [];
    for (;;) {
      const answer = await this.request(path, items.length === 0 ? {} : { offset: items.length });
      const page: unknown = answer[field];
      if (!Array.isArray(page) || page.length === 0) return items;
      pushAll(items, page);
      if (items.length >= numberOf(answer['total'])) return items;
    }
  }

  protected async request(path: string, body: Json = {}): Promise<Json> {
    this.#calls++;
    const signal = this.#signal;
    const asked = requestJson(this.connection, this.settings, path, body);
    try {
      return await unlessAborted(asked, signal, ANSWER_AFTER_SIGNAL_MS);
    } catch (error) {
      if (isTransient(error)) refuseIfEnded(signal);
      throw error;
    }
  }
}

/** A new name for a consumer of ours. */
export function consumerName(): string {
  return `lockstep-${randomUUID().slice(0, 8)}`;
}

function filterOf(subjects: readonly string[]): Json {
  if (subjects.length === 0) return {};
  // A single subject has its own field, which servers before 2.10 know too.
  return subjects.length === 1 ? { filter_subject: subjects[0] } : { filter_subjects: subjects };
}

/**
 * Shares work between machines through a JetStream work queue, a stream of results and an object
 * store. A request is repeated while a leader moves or a server restarts. Each request may run
 * twice without harm.
 */
import { nanos, NatsError, type Msg, type NatsConnection, type ObjectStore } from 'nats';
import { LockstepError, toErrorData } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { formatSize } from '../../base/units.js';
import { closingOnError } from '../../io/closing.js';
import { passes, refuseIfEnded, settlesWithin, unlessAborted } from '../../io/waits.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { openConnection } from '../../nats/connect/connection.js';
import { whyGivenUp } from '../../nats/connect/reconnect.js';
import type { Settings } from '../../nats/connect/settings.js';
import { JetStreamApi } from '../../nats/jetstream/api.js';
import { storedFrom } from '../../nats/jetstream/descriptions.js';
import { findStream } from '../../nats/jetstream/find-stream.js';
import { publishOnce } from '../../nats/jetstream/publish.js';
import {
  apiErrorOf,
  checked,
  failureOf,
  hasNoResponders,
  isStreamFull,
  isTransient,
  requestJson,
  unlessApiError,
} from '../../nats/jetstream/requests.js';
import { CLOSE_MS, RETRY_MS, withRetries } from '../../nats/jetstream/retry.js';
import { BUCKET, createMissingStreams, findMissingStreams, STREAMS } from './streams.js';

/** A worker that is silent for this long counts as dead, and its work goes to another worker. */
const ACK_WAIT_MS = 15_000;
const SIGN_OF_LIFE_MS = 5_000;
/** Pieces of work that all workers together may hold at once. */
const TAKEN_MAX = 10_000;
/** If servers do not answer for this long, they are given up. */
const OUTAGE_MS = 600_000;
const WARN_EVERY_MS = 60_000;
/** Each build has a consumer, which the server removes after this long without workers. */
const UNUSED_CONSUMER_MS = 300_000;
/** The client's object store has no deadline of its own for a transfer. */
const TRANSFER_MS = 120_000;
/** The status of a pull request that expired without work. */
const EXPIRED = 408;
/** An object is read into memory as a whole. */
const OBJECT_BYTES_MAX = 256 * 1024 * 1024;
const NO_BYTES = new Uint8Array(0);

export type QueueStream = 'work' | 'results';

/** A piece of work that this process holds. If the process is silent, another worker gets it. */
export interface Taken {
  /** Topic without the queue's own prefix: `GROUP.SWEEP.12`. */
  readonly topic: string;
  /** Acknowledges the work, so that no other worker gets it. */
  done(): Promise<void>;
}

export interface QueueOptions {
  readonly signal: AbortSignal;
  /** Whether missing streams are created, at the start and after a server has lost its store. */
  readonly createsStreams: boolean;
  readonly onWarning: (text: string) => void;
}

export class WorkQueue implements AsyncDisposable {
  readonly onWarning: (text: string) => void;
  readonly #connection: NatsConnection;
  readonly #settings: Settings;
  readonly #createsStreams: boolean;
  readonly #closing = new AbortController();
  readonly #signal: AbortSignal;
  /** The reply subjects of the work that this process holds. */
  readonly #held = new Set<string>();
  readonly #keepAlive = setInterval(() => this.#replyToHeld('+WPI'), SIGN_OF_LIFE_MS);
  #bucket: ObjectStore | null = null;
  #creating: Promise<void> | null = null;
  #warnedMs = -Infinity;

  private constructor(connection: NatsConnection, settings: Settings, options: QueueOptions) {
    this.onWarning = options.onWarning;
    this.#connection = connection;
    this.#settings = settings;
    this.#createsStreams = options.createsStreams;
    this.#signal = AbortSignal.any([options.signal, this.#closing.signal]);
  }

  /** Errors: those of openConnection; usage, without JetStream or if it refuses the streams. */
  static async open(settings: Settings, options: QueueOptions): Promise<WorkQueue> {
    const connection = await openConnection(settings, options.signal);
    const queue = new WorkQueue(connection, settings, options);
    await closingOnError(queue, async () => {
      const api = new JetStreamApi(connection, settings);
      await queue.#ask(() => findStream(api, STREAMS.work.name, () => queue.#apiOnce('INFO')));
      if (options.createsStreams) await queue.#ask(() => queue.#createStreams());
    });
    return queue;
  }

  /** Hands unfinished work to other workers. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    clearInterval(this.#keepAlive);
    // Without a delay, a pull request of this very connection could get the work.
    this.#replyToHeld(`-NAK ${JSON.stringify({ delay: nanos(RETRY_MS) })}`);
    if (this.#held.size > 0) await settlesWithin(CLOSE_MS, this.#connection.flush());
    await this.#connection.close();
  }

  async hasStreams(): Promise<boolean> {
    return (await this.#ask(() => findMissingStreams(this.#apiOnce))).length === 0;
  }

  /** Stores a message. Earlier messages of the same topic are kept. */
  async post(stream: QueueStream, topic: string, payload: Uint8Array = NO_BYTES): Promise<void> {
    const subject = `lockstep.${stream}.${topic}`;
    refuseLarger(payload, this.#connection.info?.max_payload ?? Infinity, subject);
    const { timeoutMs } = this.#settings;
    await this.#ask(() => publishOnce(this.#connection, { subject, payload }, timeoutMs));
  }

  /** The last message of a topic; null: there is none. */
  async read(stream: QueueStream, topic: string): Promise<Uint8Array | null> {
    const request = { last_by_subj: `lockstep.${stream}.${topic}` };
    const asked = this.#api(`STREAM.MSG.GET.${STREAMS[stream].name}`, request);
    const answer = await unlessApiError(asked, API_ERROR.noMessage);
    return answer === null ? null : storedFrom(objectOf(answer['message'])).payload;
  }

  /** Topics that have messages and match `below`. */
  async topics(stream: QueueStream, below: string): Promise<string[]> {
    const { name } = STREAMS[stream];
    const prefix = `lockstep.${stream}.`;
    const topics: string[] = [];
    for (;;) {
      const request = { subjects_filter: `${prefix}${below}`, offset: topics.length };
      const { state, total } = await this.#api(`STREAM.INFO.${name}`, request);
      const { subjects = {} } = state as { readonly subjects?: Json };
      const page = Object.keys(subjects);
      for (const subject of page) topics.push(subject.slice(prefix.length));
      if (page.length === 0 || topics.length >= Number(total ?? 0)) return topics;
    }
  }

  async remove(stream: QueueStream, below: string): Promise<void> {
    const filter = `lockstep.${stream}.${below}`;
    await this.#api(`STREAM.PURGE.${STREAMS[stream].name}`, { filter });
  }

  /** Creates the consumer that all workers of a group share. */
  join(group: string): Promise<void> {
    return this.#ask(() => this.#createConsumer(group));
  }

  /** Takes the next piece of work of a group; null: none came within the given time. */
  async take(group: string, withinMs: number): Promise<Taken | null> {
    const { apiPrefix, timeoutMs } = this.#settings;
    const subject = `${apiPrefix}.CONSUMER.MSG.NEXT.${STREAMS.work.name}.${group}`;
    const request = JSON.stringify({ batch: 1, expires: nanos(withinMs) });
    const message = await this.#ask(async (isRetry) => {
      // Nobody answers for a consumer that is gone.
      if (isRetry) await this.#createConsumer(group);
      // Work arrives with its own subject, so a shared inbox could not match it to the request.
      return this.#request(subject, request, { timeoutMs: withinMs + timeoutMs, noMux: true });
    });
    const { reply = '', headers } = message;
    if (reply === '') {
      // A status: no work came, the leader moved, or too many workers wait.
      if (headers?.code !== EXPIRED) await passes(RETRY_MS, this.#signal);
      return null;
    }
    this.#held.add(reply);
    return {
      topic: message.subject.slice('lockstep.work.'.length),
      done: () => this.#acknowledge(reply),
    };
  }

  /** Errors: usage, if the object is too large. */
  async store(name: string, bytes: Uint8Array, description = ''): Promise<void> {
    refuseLarger(bytes, OBJECT_BYTES_MAX, `${BUCKET}/${name}`);
    await this.#askBucket((bucket) => bucket.putBlob({ name, description }, bytes));
  }

  has(name: string): Promise<boolean> {
    return this.#askBucket(async (bucket) => (await bucket.info(name))?.deleted === false);
  }

  /** Null: there is no such object, or it is too large to be from lockstep. */
  load(name: string): Promise<Uint8Array | null> {
    return this.#askBucket(async (bucket) => {
      const info = await bucket.info(name);
      return info === null || info.size > OBJECT_BYTES_MAX ? null : await bucket.getBlob(name);
    });
  }

  /** Names and descriptions of the stored objects. */
  list(): Promise<readonly { readonly name: string; readonly description?: string }[]> {
    return this.#askBucket((bucket) => bucket.list());
  }

  async discard(name: string): Promise<void> {
    await this.#askBucket((bucket) => bucket.delete(name));
  }

  #replyToHeld(word: string): void {
    if (this.#connection.isClosed()) return;
    for (const reply of this.#held) this.#connection.publish(reply, word);
  }

  /** Tries once, because the consumer may be gone. Without the acknowledgement the work repeats. */
  async #acknowledge(reply: string): Promise<void> {
    this.#held.delete(reply);
    try {
      await unlessAborted(this.#request(reply, '+ACK'), this.#signal);
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }

  async #createConsumer(group: string): Promise<void> {
    const { name } = STREAMS.work;
    const create = (limit: Json): Promise<Json> =>
      this.#apiOnce(`CONSUMER.DURABLE.CREATE.${name}.${group}`, {
        stream_name: name,
        config: {
          durable_name: group,
          filter_subject: `lockstep.work.${group}.>`,
          ack_policy: 'explicit',
          ack_wait: nanos(ACK_WAIT_MS),
          inactive_threshold: nanos(UNUSED_CONSUMER_MS),
          ...limit,
        },
      });
    const created = create({ max_ack_pending: TAKEN_MAX });
    // The server's default stays within its own limit and the account's.
    if ((await unlessApiError(created, API_ERROR.tooManyPending)) === null) await create({});
  }

  #createStreams(): Promise<void> {
    this.#creating ??= createMissingStreams(this.#apiOnce, this.#signal, this.onWarning).finally(
      () => (this.#creating = null),
    );
    return this.#creating;
  }

  /** Gives calls of the client's object store a deadline and the errors of other requests. */
  #askBucket<T>(use: (bucket: ObjectStore) => Promise<T>): Promise<T> {
    const { apiPrefix, timeoutMs: timeout } = this.#settings;
    const call = async (): Promise<T> => {
      try {
        this.#bucket ??= await this.#connection.jetstream({ apiPrefix, timeout }).views.os(BUCKET);
        return await use(this.#bucket);
      } catch (error) {
        if (error instanceof NatsError) checked(BUCKET, { error: error.api_error });
        throw failureOf(BUCKET, error);
      }
    };
    return this.#ask(async () => {
      const called = unlessAborted(call(), this.#signal);
      if (await settlesWithin(TRANSFER_MS, called)) return called;
      throw new LockstepError('timeout', `${BUCKET}: a transfer did not finish`);
    }, mayBucketRecover);
  }

  #api(path: string, body?: Json): Promise<Json> {
    return this.#ask(() => this.#apiOnce(path, body));
  }

  readonly #apiOnce = (path: string, body?: Json): Promise<Json> =>
    requestJson(this.#connection, this.#settings, path, body);

  async #request(
    subject: string,
    payload: string,
    { timeoutMs = this.#settings.timeoutMs, noMux = false } = {},
  ): Promise<Msg> {
    try {
      return await this.#connection.request(subject, payload, { timeout: timeoutMs, noMux });
    } catch (error) {
      throw failureOf(subject, error);
    }
  }

  /** Errors: usage, if the server refuses; timeout, after a long outage; interrupted. */
  async #ask<T>(request: (isRetry: boolean) => Promise<T>, mayPass = mayRecover): Promise<T> {
    const startedMs = performance.now();
    const needsStreams = (error: unknown): boolean =>
      this.#createsStreams &&
      (hasNoResponders(error) || apiErrorOf(error) === API_ERROR.streamNotFound);
    let failure: unknown = null;
    const attempt = async (): Promise<T> => {
      refuseIfEnded(this.#signal);
      if (failure !== null) this.#warnOfOutage(failure, startedMs);
      try {
        if (needsStreams(failure)) await this.#createStreams();
        return await request(failure !== null);
      } catch (error) {
        failure = whyGivenUp(this.#connection) ?? fullStreamError(error) ?? error;
        throw failure;
      }
    };
    try {
      const retried = withRetries(
        attempt,
        OUTAGE_MS,
        (error) => mayPass(error) || needsStreams(error),
      );
      return await unlessAborted(retried, this.#signal);
    } catch (error) {
      const { code, message, detail } = toErrorData(error);
      if (code !== 'originRefused') throw error;
      const needs = 'the account needs room for three streams on disk and their consumers';
      throw new LockstepError('usage', `--via: ${message}; ${needs}`, detail);
    }
  }

  #warnOfOutage(failure: unknown, sinceMs: number): void {
    const nowMs = performance.now();
    if (nowMs - sinceMs < this.#settings.timeoutMs || nowMs - this.#warnedMs < WARN_EVERY_MS)
      return;
    this.#warnedMs = nowMs;
    this.onWarning(
      `${toErrorData(failure).message}; retrying for up to ${OUTAGE_MS / 60_000} minutes`,
    );
  }
}

function fullStreamError(error: unknown): LockstepError | null {
  if (!isStreamFull(error)) return null;
  const { message } = toErrorData(error);
  const advice = "raise the stream's limit, cancel other sweeps, or give fewer seeds";
  return new LockstepError('usage', `--via: ${message}; ${advice}`);
}

/** A stream without replicas is offline until its server returns. */
function mayRecover(error: unknown): boolean {
  return isTransient(error) || apiErrorOf(error) === API_ERROR.streamOffline;
}

/** Each read of an object needs a consumer, and those of earlier reads take seconds to expire. */
function mayBucketRecover(error: unknown): boolean {
  return mayRecover(error) || apiErrorOf(error) === API_ERROR.tooManyConsumers;
}

function refuseLarger({ length }: Uint8Array, bytesMax: number, where: string): void {
  if (length <= bytesMax) return;
  const text = `${where}: ${formatSize(length)} do not fit; the limit is ${formatSize(bytesMax)}`;
  throw new LockstepError('usage', text);
}

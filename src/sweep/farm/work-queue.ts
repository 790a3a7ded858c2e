/**
 * Shares work between machines through a JetStream work queue, a stream of results and an object
 * store. A request is repeated while a leader moves or a server restarts. Each request may run
 * twice without harm.
 */
import { nanos, type Msg, type NatsConnection, type ObjectStore } from 'nats';
import { LockstepError } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { formatSize } from '../../base/units.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { closingOnError } from '../../io/closing.js';
import { openConnection } from '../../nats/connect/connection.js';
import type { Settings } from '../../nats/connect/settings.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import {
  failureOf,
  isTransient,
  requestJson,
  unlessApiError,
} from '../../nats/jetstream/requests.js';
import { storedFrom } from '../../nats/jetstream/descriptions.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { placed } from '../../nats/jetstream/placement.js';
import { publishOnce } from '../../nats/jetstream/publish.js';
import { refuseIfEnded, unlessAborted } from '../../io/waits.js';

const BUCKET = 'LOCKSTEP_SWEEPS';
const STREAMS = {
  work: { name: 'LOCKSTEP_WORK', subjects: ['lockstep.work.>'], retention: 'workqueue' },
  results: { name: 'LOCKSTEP_RESULTS', subjects: ['lockstep.results.>'], retention: 'limits' },
  /** Configured like an object store. The client of nats 2.29 cannot create one with replicas. */
  bucket: {
    name: `OBJ_${BUCKET}`,
    subjects: [`$O.${BUCKET}.C.>`, `$O.${BUCKET}.M.>`],
    retention: 'limits',
    discard: 'new',
    allow_direct: true,
    allow_rollup_hdrs: true,
  },
} as const;
/** Messages are removed after this time. */
const KEPT_MS = 30 * 24 * 3_600_000;
/** Replicas in a cluster; a single server has one. */
const REPLICAS = 3;
/** A worker that is silent for this long counts as dead, and its work goes to another worker. */
const ACK_WAIT_MS = 15_000;
const SIGN_OF_LIFE_MS = 5_000;
/** Pieces of work that all workers together may hold at once. */
const TAKEN_MAX = 10_000;
/** If servers do not answer for this long, they are given up. */
const OUTAGE_MS = 600_000;
/** An object is read into memory as a whole. */
const OBJECT_BYTES_MAX = 256 * 1024 * 1024;
const NO_BYTES = new Uint8Array(0);

export type BoardStream = 'work' | 'results';

/** A piece of work that this process holds. If the process is silent, another worker gets it. */
export interface Taken {
  /** Topic without the board's own prefix: `0_1_0.SWEEP.12`. */
  readonly topic: string;
  /** Acknowledges the work, so that no other worker gets it. */
  done(): Promise<void>;
  /** Hands it to another worker at once. */
  giveBack(): void;
}

export class WorkQueue implements AsyncDisposable {
  readonly #connection: NatsConnection;
  readonly #settings: Settings;
  readonly #signal: AbortSignal;
  #bucket: ObjectStore | null = null;

  private constructor(connection: NatsConnection, settings: Settings, signal: AbortSignal) {
    this.#connection = connection;
    this.#settings = settings;
    this.#signal = signal;
  }

  /** Errors: those of openConnection; originRefused, if the streams cannot be created. */
  static async open(settings: Settings, signal: AbortSignal): Promise<WorkQueue> {
    const connection = await openConnection(settings, signal);
    const board = new WorkQueue(connection, settings, signal);
    await closingOnError(board, () => unlessAborted(board.#prepare(), signal));
    return board;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close();
  }

  /** Stores a message. Earlier messages of the same topic are kept. */
  async post(stream: BoardStream, topic: string, payload: Uint8Array = NO_BYTES): Promise<void> {
    const subject = `lockstep.${stream}.${topic}`;
    refuseLarger(payload, this.#connection.info?.max_payload ?? Infinity, subject);
    const { timeoutMs } = this.#settings;
    await this.#ask(() => publishOnce(this.#connection, { subject, payload }, timeoutMs));
  }

  /** The last message of a topic; null: there is none. */
  async read(stream: BoardStream, topic: string): Promise<Uint8Array | null> {
    const request = { last_by_subj: `lockstep.${stream}.${topic}` };
    const asked = this.#api(`STREAM.MSG.GET.${STREAMS[stream].name}`, request);
    const answer = await unlessApiError(asked, API_ERROR.noMessage);
    return answer === null ? null : storedFrom(objectOf(answer['message'])).payload;
  }

  /** Topics that have messages and match `below`. */
  async topics(stream: BoardStream, below: string): Promise<string[]> {
    const { name } = STREAMS[stream];
    const prefix = `lockstep.${stream}.`;
    const topics: string[] = [];
    for (;;) {
      const request = { subjects_filter: `${prefix}${below}`, offset: topics.length };
      const { state, total } = await this.#api(`STREAM.INFO.${name}`, request);
      const { subjects = {} } = state as { readonly subjects?: Json };
      const page = Object.keys(subjects);
      topics.push(...page.map((subject) => subject.slice(prefix.length)));
      if (page.length === 0 || topics.length >= Number(total ?? 0)) return topics;
    }
  }

  async remove(stream: BoardStream, below: string): Promise<void> {
    const filter = `lockstep.${stream}.${below}`;
    await this.#api(`STREAM.PURGE.${STREAMS[stream].name}`, { filter });
  }

  /** Creates the consumer that all workers of a group share. */
  async join(group: string): Promise<void> {
    const { name } = STREAMS.work;
    await this.#api(`CONSUMER.DURABLE.CREATE.${name}.${group}`, {
      stream_name: name,
      config: {
        durable_name: group,
        filter_subject: `lockstep.work.${group}.>`,
        ack_policy: 'explicit',
        ack_wait: nanos(ACK_WAIT_MS),
        max_ack_pending: TAKEN_MAX,
      },
    });
  }

  /** Takes the next piece of work of a group; null: none came within the given time. */
  async take(group: string, withinMs: number): Promise<Taken | null> {
    const path = `CONSUMER.MSG.NEXT.${STREAMS.work.name}.${group}`;
    const request = JSON.stringify({ batch: 1, expires: nanos(withinMs) });
    const { apiPrefix, timeoutMs } = this.#settings;
    const subject = `${apiPrefix}.${path}`;
    const message = await this.#ask(() =>
      // Work arrives with its own subject, so a shared inbox could not match it to the request.
      this.#request(subject, request, { timeoutMs: withinMs + timeoutMs, noMux: true }),
    );
    // A status has no reply subject: no work came, or the leader moved.
    if (message.reply === undefined || message.reply === '') return null;
    return this.#taken(message);
  }

  /** Errors: usage, if the object is too large. */
  async store(name: string, bytes: Uint8Array, description = ''): Promise<void> {
    refuseLarger(bytes, OBJECT_BYTES_MAX, `${BUCKET}/${name}`);
    await this.#ask(async () => (await this.#objects()).putBlob({ name, description }, bytes));
  }

  /** Null: there is no such object, or it is too large to be from lockstep. */
  load(name: string): Promise<Uint8Array | null> {
    return this.#ask(async () => {
      const objects = await this.#objects();
      const info = await objects.info(name);
      return info === null || info.size > OBJECT_BYTES_MAX ? null : await objects.getBlob(name);
    });
  }

  /** Names and descriptions of the stored objects. */
  list(): Promise<readonly { readonly name: string; readonly description?: string }[]> {
    return this.#ask(async () => (await this.#objects()).list());
  }

  async discard(name: string): Promise<void> {
    await this.#ask(async () => {
      const objects = await this.#objects();
      if ((await objects.info(name)) !== null) await objects.delete(name);
    });
  }

  #taken({ subject, reply }: Msg): Taken {
    const say = (word: string): void => {
      if (!this.#connection.isClosed()) this.#connection.publish(reply!, word);
    };
    const alive = setInterval(() => say('+WPI'), SIGN_OF_LIFE_MS);
    return {
      topic: subject.slice('lockstep.work.'.length),
      done: async () => {
        clearInterval(alive);
        await this.#ask(() => this.#request(reply!, '+ACK'));
      },
      giveBack: () => {
        clearInterval(alive);
        say('-NAK');
      },
    };
  }

  async #prepare(): Promise<void> {
    const admin = new JetStreamAdmin(this.#connection, this.#settings);
    const num_replicas = this.#connection.info?.cluster === undefined ? 1 : REPLICAS;
    for (const stream of Object.values(STREAMS)) {
      const asked = this.#api(`STREAM.INFO.${stream.name}`);
      if ((await unlessApiError(asked, API_ERROR.streamNotFound)) !== null) continue;
      const config = { ...stream, storage: 'file', num_replicas, max_age: nanos(KEPT_MS) };
      await placed(() => admin.createStream(config), this.#signal);
    }
  }

  async #objects(): Promise<ObjectStore> {
    const { apiPrefix, timeoutMs: timeout } = this.#settings;
    this.#bucket ??= await this.#connection.jetstream({ apiPrefix, timeout }).views.os(BUCKET);
    return this.#bucket;
  }

  #api(path: string, body: Json = {}): Promise<Json> {
    return this.#ask(() => requestJson(this.#connection, this.#settings, path, body));
  }

  async #request(
    subject: string,
    payload: Uint8Array | string,
    { timeoutMs = this.#settings.timeoutMs, noMux = false } = {},
  ): Promise<Msg> {
    try {
      return await this.#connection.request(subject, payload, { timeout: timeoutMs, noMux });
    } catch (error) {
      throw failureOf(subject, error);
    }
  }

  /** Errors: those of the server; timeout, after a long outage; interrupted. */
  #ask<T>(ask: () => Promise<T>): Promise<T> {
    const again = (): Promise<T> => {
      refuseIfEnded(this.#signal);
      return ask();
    };
    return unlessAborted(withRetries(again, OUTAGE_MS, isTransient), this.#signal);
  }
}

function refuseLarger({ length }: Uint8Array, bytesMax: number, where: string): void {
  if (length <= bytesMax) return;
  const text = `${where}: ${formatSize(length)} do not fit; the limit is ${formatSize(bytesMax)}`;
  throw new LockstepError('usage', text);
}

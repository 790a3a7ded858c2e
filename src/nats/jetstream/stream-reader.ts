/**
 * Reads the messages of one stream in order, from one sequence to another, and leaves nothing on
 * the server. It uses an ephemeral push consumer that acknowledges nothing, has one replica and
 * stays in memory. The answer to its creation names the server that serves it, so a reader can be
 * bound to one replica. Some streams accept no such consumer: a work queue, a stream with too many
 * consumers, or one that stores every subject. Each message is then requested from the leader.
 * Upstream: consumer.go.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LockstepError } from '../../base/errors.js';
import { Pauses } from '../../io/pauses.js';
import { refuseIfEnded, settlesWithin } from '../../io/waits.js';
import type { JetStreamAccess } from './access.js';
import { givenUp, isTransient, takesNoReader } from './requests.js';
import { consumerName, type ConsumerRequest } from './api.js';
import type { Load, ReadBatch } from './batches.js';
import { ByteRate } from './byte-rate.js';
import { placementOf } from './descriptions.js';
import type { Listening } from './raw-subscription.js';
import { CLOSE_MS, PATIENCE_TIMEOUTS, RETRY_MS } from './retry.js';
import { ReaderIntake } from './reader-intake.js';
import { RequestReader } from './request-reader.js';

export interface ReadRequest extends Pick<ConsumerRequest, 'subjects' | 'headersOnly' | 'atMost'> {
  readonly stream: string;
  /** First and last sequence, both included. */
  readonly from: number;
  readonly to: number;
  /**
   * Name of the server whose copy is read. A function is called for each new consumer. Null: any
   * server.
   */
  readonly replica: string | null | (() => Promise<string | null>);
  /** Null: as fast as the server can. */
  readonly bytesPerSecond: number | null;
  /** The reader adds to this count; default: one of its own. */
  readonly load?: Load;
  /** How long to wait for a server that does not answer; default: four times the time-out. */
  readonly patienceMs?: number;
  /**
   * True: no consumer is created, because it would add interest to a stream that keeps by interest.
   */
  readonly byRequests?: boolean;
  /** Applies `subjects` to messages that are requested one by one, which the server does not filter. */
  readonly selects?: (subject: string) => boolean;
  /** How far the server may send ahead of the caller, from 2 MiB up; default: its own 32 MiB. */
  readonly bufferBytes?: number;
  /**
   * True: only a message from `to` on or two heartbeats end the reading, so that a pending count that
   * is too low hides nothing. The stream must have reached `to`, or publishes keep the reading going.
   */
  readonly ignoresPending?: boolean;
}

export interface StreamReader {
  /** `consumer`, or `requests` to the leader if no consumer may be created. */
  readonly way: 'consumer' | 'requests';
  /** All servers that have served this reader. Empty outside a cluster, and for requests. */
  readonly servers: readonly string[];
  /** The amount read so far. */
  readonly load: Readonly<Load>;
  /**
   * Returns the next messages; null: there are no more up to the end. Only one call at a time.
   * Errors: timeout, if no answer comes for `patienceMs`; originRefused, with the subject that
   * needs a permission as detail `forbidden`.
   */
  next(): Promise<ReadBatch | null>;
  /** Deletes the consumer on the server. */
  close(): Promise<void>;
}

/** A consumer's flow-control window doubles with each reply. Upstream: consumer.go. */
const WINDOW_BYTES = { first: 2 * 1024 * 1024, max: 32 * 1024 * 1024 };
/** Where heartbeats end the reading, they are as short as servers allow. */
const HEARTBEAT_MS = { usual: 1_000, shortest: 100 };
const INACTIVE_MS = 30_000;
/** A consumer without any frame for this long counts as lost. */
const SILENCE_MS = 3_000;
/** A server that keeps to a rate sends the first message at once or never. */
const FIRST_MS = 500;
/** Consumers in a row without a message, before the reader gives up. */
const CONSUMERS_MAX = 5;
/**
 * Requests for a consumer on the leader. A server that hangs may get one of them, and never
 * answers.
 */
const UNANSWERED_MAX = 8;
/** Consumers that were placed on another server, and are recreated without a pause. */
const MISPLACED_AT_ONCE = 12;
/** After a signal, the reader ends if no frame comes for this long. */
const AFTER_SIGNAL_MS = 1_000;

/** Errors: those of `next`. */
export async function openReader(
  access: JetStreamAccess,
  request: ReadRequest,
): Promise<StreamReader> {
  const patient = { ...request, patienceMs: patienceOf(access, request) };
  if (request.byRequests === true) return new RequestReader(access, patient);
  try {
    return await openConsumerReader(access, request);
  } catch (error) {
    if (!takesNoReader(error) || typeof request.replica === 'string') throw error;
    return new RequestReader(access, patient);
  }
}

/** Errors: those of `next`; originRefused, if the stream accepts no such consumer. */
export async function openConsumerReader(
  access: JetStreamAccess,
  request: ReadRequest,
): Promise<StreamReader> {
  const reader = new ConsumerReader(access, request);
  try {
    await reader.open();
    return reader;
  } catch (error) {
    await reader.close();
    throw error;
  }
}

/** All batches of a reader. The reader is closed when the loop ends, for whatever reason. */
export async function* batchesOf(reader: StreamReader): AsyncGenerator<ReadBatch> {
  try {
    for (let batch = await reader.next(); batch !== null; batch = await reader.next()) yield batch;
  } finally {
    await reader.close();
  }
}

export async function closeAll(readers: readonly Pick<StreamReader, 'close'>[]): Promise<void> {
  await Promise.all(readers.map((reader) => reader.close()));
}

/** The server that leads a stream; null: there is no cluster. Errors: timeout, originRefused. */
export async function leaderOf({ api }: JetStreamAccess, stream: string): Promise<string | null> {
  return placementOf(await api.streamInfo(stream)).leader;
}

function patienceOf({ settings }: JetStreamAccess, { patienceMs }: ReadRequest): number {
  return patienceMs ?? PATIENCE_TIMEOUTS * settings.timeoutMs;
}

/** One consumer. */
interface Serving {
  readonly name: string;
  readonly listening: Listening;
  readonly intake: ReaderIntake;
  /** Number of the connection that it was created through. */
  readonly connection: number;
  /** Whether the server keeps to the rate. */
  readonly isPaced: boolean;
}

class ConsumerReader implements StreamReader {
  readonly way = 'consumer';
  readonly load: Load;
  readonly servers: string[] = [];
  readonly #access: JetStreamAccess;
  readonly #request: ReadRequest;
  readonly #patienceMs: number;
  readonly #largestMs: number;
  readonly #rate: ByteRate;
  readonly #unwatch: () => void;
  #serving: Serving | null = null;
  #next: number;
  #isAtEnd = false;
  #refusal: LockstepError | null = null;
  #heardMs = performance.now();
  /**
   * False: only the reader keeps to the rate. The server would never send a message that is larger
   * than what it sends at once.
   */
  #isPaced: boolean;
  /** Consumers made since the last message. */
  #fruitless = 0;
  /** The next frame ends a pause. */
  readonly #pauses = new Pauses();

  constructor(access: JetStreamAccess, request: ReadRequest) {
    const { bytesPerSecond } = request;
    this.load = request.load ?? { messages: 0, bytes: 0 };
    this.#access = access;
    this.#request = request;
    this.#next = Math.max(1, request.from);
    this.#patienceMs = patienceOf(access, request);
    this.#largestMs = bytesPerSecond === null ? 0 : (1_000 * access.payloadMax) / bytesPerSecond;
    this.#isPaced = bytesPerSecond !== null;
    this.#rate = new ByteRate(bytesPerSecond, access.signal);
    this.#unwatch = access.onRefusal(this.#refuse);
  }

  async next(): Promise<ReadBatch | null> {
    this.#heardMs = performance.now();
    for (;;) {
      if (this.#refusal !== null) throw this.#refusal;
      const batch = this.#serving?.intake.shift() ?? null;
      if (batch !== null) {
        this.#took(batch);
        await this.#rate.keep(batch.size);
        return batch;
      }
      if (this.#isOver()) return null;
      if (performance.now() - this.#heardMs > AFTER_SIGNAL_MS) refuseIfEnded(this.#access.signal);
      if (this.#serving === null) await this.open();
      else if (this.#isLost(this.#serving)) {
        if (this.#serving.intake.isUntouched) this.#isPaced = false;
        await this.#drop();
      } else await this.#pauses.pause(FIRST_MS);
    }
  }

  async close(): Promise<void> {
    this.#unwatch();
    await this.#drop();
  }

  /** Creates a consumer at the next sequence, and retries while its server may be coming back. */
  async open(): Promise<void> {
    const until = performance.now() + this.#patienceMs;
    if (this.#fruitless++ === CONSUMERS_MAX) throw this.#silent();
    let replica: string | null = null;
    let unanswered = 0;
    for (let misplaced = 0; ;) {
      try {
        // Ask for the leader again from time to time, because it may have changed.
        if (misplaced % MISPLACED_AT_ONCE === 0) replica = await this.#replica();
        if (await this.#create(replica)) return;
        if (performance.now() > until) throw this.#misplaced(replica);
        // Placement is by chance. A server that is down never gets a consumer, so pause from now
        // on.
        if (++misplaced > MISPLACED_AT_ONCE) await sleep(RETRY_MS);
      } catch (error) {
        if (this.#isUnanswered(error)) unanswered++;
        const isChance = unanswered > 0 && unanswered < UNANSWERED_MAX;
        const isOver = performance.now() > until && !isChance;
        if (!isTransient(error) || isOver) throw givenUp(error);
        await sleep(RETRY_MS);
      }
    }
  }

  /** Whether the server that got the request is silent, although the connected one answers. */
  #isUnanswered(error: unknown): boolean {
    const isOfLeader = typeof this.#request.replica === 'function';
    const isSilent = error instanceof LockstepError && error.code === 'timeout';
    return isOfLeader && isSilent && this.#access.disconnectedForMs === 0;
  }

  async #replica(): Promise<string | null> {
    const { replica } = this.#request;
    return typeof replica === 'function' ? await replica() : replica;
  }

  /** Returns false if the consumer was placed on another server than `replica`. */
  async #create(replica: string | null): Promise<boolean> {
    const { stream, bytesPerSecond, to, bufferBytes = Infinity, ignoresPending } = this.#request;
    const { api } = this.#access;
    const name = consumerName();
    let windowBytes = WINDOW_BYTES.first;
    const goOn = (subject: string): void => {
      windowBytes = Math.min(2 * windowBytes, WINDOW_BYTES.max);
      if (windowBytes <= bufferBytes) this.#access.goOn(subject);
      // A window never shrinks, so a new consumer takes over once the buffer is empty.
      else if (!intake.isAtEnd) intake.fault ??= 'the flow-control window is too large';
    };
    const intake = new ReaderIntake(to, goOn, this.#request);
    const listening = this.#listen(intake);
    const isPaced = this.#isPaced;
    this.#serving = { name, listening, intake, connection: this.#access.connections, isPaced };
    try {
      const { server, pending } = await api.createConsumer(stream, {
        ...this.#request,
        name,
        startSeq: this.#next,
        bytesPerSecond: isPaced ? bytesPerSecond : null,
        deliverSubject: listening.subject,
        heartbeatMs: ignoresPending === true ? HEARTBEAT_MS.shortest : HEARTBEAT_MS.usual,
        inactiveMs: INACTIVE_MS,
      });
      intake.counted(pending);
      this.#heardMs = performance.now();
      if (replica !== null && replica !== (server ?? this.#aloneServer(replica))) {
        await this.#drop();
        return false;
      }
      if (server !== null && !this.servers.includes(server)) this.servers.push(server);
      return true;
    } catch (error) {
      await this.#drop();
      throw error;
    }
  }

  /**
   * Outside a cluster, the answer does not name the server. If the leader was asked for, it is that
   * one, because the connection may lead to another server through a leafnode.
   */
  #aloneServer(leader: string): string {
    return typeof this.#request.replica === 'function' ? leader : this.#access.serverName;
  }

  #listen(intake: ReaderIntake): Listening {
    return this.#access.listen((message) => {
      this.#heardMs = performance.now();
      intake.take(message);
      this.#pauses.wake();
    }, this.#refuse);
  }

  #took(batch: ReadBatch): void {
    this.#fruitless = 0;
    this.#next = batch.last + 1;
    this.load.messages += batch.count;
    this.load.bytes += batch.size;
  }

  #isOver(): boolean {
    const intake = this.#serving?.intake;
    // With a fault, messages before the end are missing.
    if (intake?.isAtEnd === true && intake.fault === null) this.#isAtEnd = true;
    return this.#isAtEnd || this.#next > this.#request.to;
  }

  #isLost({ intake, connection, isPaced }: Serving): boolean {
    // Without a connection nothing arrives, however low the rate is.
    if (this.#access.disconnectedForMs > SILENCE_MS) return true;
    if (intake.fault !== null || connection !== this.#access.connections) return true;
    const silentMs = performance.now() - this.#heardMs;
    if (!isPaced) return silentMs > SILENCE_MS;
    return silentMs > (intake.isUntouched ? FIRST_MS : SILENCE_MS + this.#largestMs);
  }

  #misplaced(replica: string | null): LockstepError {
    const { stream } = this.#request;
    const text = `${stream}: the server placed no consumer on ${replica}: is it up?`;
    return new LockstepError('timeout', text);
  }

  #silent(): LockstepError {
    const { stream } = this.#request;
    const text = `${stream}: ${CONSUMERS_MAX} consumers, one after the other, delivered nothing`;
    return new LockstepError('timeout', text);
  }

  readonly #refuse = (error: LockstepError): void => {
    this.#refusal = error;
    this.#pauses.wake();
  };

  /**
   * Deletes the consumer. If that fails, the server deletes it after a while, since nobody listens.
   */
  async #drop(): Promise<void> {
    const serving = this.#serving;
    this.#serving = null;
    if (serving === null) return;
    serving.listening.close();
    if (this.#access.disconnectedForMs > 0) return;
    const deleted = this.#access.api.deleteConsumer(this.#request.stream, serving.name);
    await settlesWithin(CLOSE_MS, deleted);
    this.#heardMs = performance.now();
  }
}

/**
 * Opens one reader for each replica of a stream, each bound to its server. If one fails, the
 * comparison continues. The failed reader reports why it stopped, and where.
 */
import { toErrorData } from '../../base/errors.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import { isTransient } from '../../nats/jetstream/requests.js';
import type { ReadBatch } from '../../nats/jetstream/batches.js';
import {
  closeAll,
  openReader,
  type ReadRequest,
  type StreamReader,
} from '../../nats/jetstream/stream-reader.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { MessageSource } from '../merge.js';

export interface ReplicaReading {
  readonly access: JetStreamAccess;
  readonly stream: string;
  /** For each replica; null: unlimited. */
  readonly bytesPerSecond: number | null;
  /** How long to wait for a server that does not answer; default 20 s. */
  readonly patienceMs?: number;
}

/** Reads one replica. */
class ReplicaSource implements MessageSource {
  /** Why the reading stopped early; null: no failure so far. */
  failure: string | null = null;
  /** Messages still pending after the last batch; null: no batch came, so the number is unknown. */
  #pending: number | null = null;
  /** The last sequence that was read before a failure. */
  #last = 0;
  #reader: StreamReader | null = null;
  #closed: Promise<void> | null = null;

  get load(): StreamReader['load'] {
    return this.#reader?.load ?? { messages: 0, bytes: 0 };
  }

  /** The last sequence covered, whether the replica holds it or not; Infinity: read to the end. */
  get readTo(): number {
    return this.failure === null ? Infinity : this.#last;
  }

  get mayHoldMore(): boolean {
    return this.#pending !== 0;
  }

  /** Errors: those that concern more than this replica. */
  async open(access: JetStreamAccess, request: ReadRequest): Promise<void> {
    this.#last = request.from - 1;
    try {
      this.#reader = await openReader(access, request);
    } catch (error) {
      this.#fail(error);
    }
  }

  async next(): Promise<ReadBatch | null> {
    if (this.#reader === null || this.failure !== null) return null;
    try {
      const batch = await this.#reader.next();
      if (batch === null) return null;
      this.#last = batch.last;
      this.#pending = batch.pending;
      return batch;
    } catch (error) {
      this.#fail(error);
      return null;
    }
  }

  async close(): Promise<void> {
    this.#closed ??= this.#reader?.close() ?? Promise.resolve();
    await this.#closed;
  }

  /**
   * A server that does not answer costs only its own replica. A missing permission affects all
   * replicas, so it is thrown.
   */
  #fail(error: unknown): void {
    const { code, message } = toErrorData(error);
    if (!isTransient(error) && code !== 'interrupted') throw error;
    this.failure = message;
  }
}

/**
 * Opens readers for the replicas on these servers. Errors: originRefused (detail `forbidden`: the
 * subject that needs a permission).
 */
export async function openReplicas(
  servers: readonly string[],
  { access, ...reading }: ReplicaReading,
  { first: from, last: to }: SeqRange,
): Promise<ReplicaSource[]> {
  const sources = servers.map(() => new ReplicaSource());
  const opened = await Promise.allSettled(
    servers.map((replica, at) => sources[at]!.open(access, { ...reading, from, to, replica })),
  );
  const refused = opened.find((each) => each.status === 'rejected');
  if (refused === undefined) return sources;
  await closeAll(sources);
  throw refused.reason;
}

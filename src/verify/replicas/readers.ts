/**
 * Opens one reader for each replica of a stream, each bound to its server. If one fails, the
 * comparison continues. The failed reader reports why it stopped, and where.
 */
import { toErrorData } from '../../base/errors.js';
import type { JetStreamAccess } from '../../nats/access.js';
import { isTransient } from '../../nats/answers.js';
import type { ReadBatch } from '../../nats/reader-intake.js';
import { openReader, type StreamReader } from '../../nats/stream-reader.js';
import type { MessageSource } from '../merge.js';

export interface ReplicaReading {
  readonly access: JetStreamAccess;
  readonly stream: string;
  readonly from: number;
  readonly to: number;
  /** For each replica; null: unlimited. */
  readonly bytesPerSecond: number | null;
  readonly patienceMs?: number;
}

/** Reads one replica. */
export class ReplicaSource implements MessageSource {
  readonly server: string;
  /** Why the reading stopped early; null: no failure so far. */
  failure: string | null = null;
  /** Messages still pending after the last batch; null: no batch came, so the number is unknown. */
  #pending: number | null = null;
  /** The last sequence that was read before a failure. */
  #last: number;
  #reader: StreamReader | null = null;
  #closed: Promise<void> | null = null;

  constructor(server: string, from: number) {
    this.server = server;
    this.#last = from - 1;
  }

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
  async open({ access, stream, from, to, ...rest }: ReplicaReading): Promise<void> {
    const { bytesPerSecond, patienceMs } = rest;
    const patience = patienceMs === undefined ? {} : { patienceMs };
    const request = { stream, from, to, replica: this.server, bytesPerSecond, ...patience };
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
  reading: ReplicaReading,
): Promise<ReplicaSource[]> {
  const sources = servers.map((server) => new ReplicaSource(server, reading.from));
  const opened = await Promise.allSettled(sources.map((source) => source.open(reading)));
  const refused = opened.find((each) => each.status === 'rejected');
  if (refused === undefined) return sources;
  await closeReplicas(sources);
  throw refused.reason;
}

export async function closeReplicas(sources: readonly ReplicaSource[]): Promise<void> {
  await Promise.all(sources.map((source) => source.close()));
}

/**
 * Gives a comparison of replicas what it needs from the servers: the stream's current placement,
 * and a reader for each replica.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { sumOf } from '../../base/collections.js';
import type { Load } from '../../nats/jetstream/batches.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { MessageSource } from '../merge.js';
import { replicatedStream, type ReplicatedStream } from './facts.js';
import { openReplicas, type ReplicaReading } from './readers.js';

/** Reads one replica. */
export interface ReplicaReader extends MessageSource {
  /** The last sequence covered, whether the replica holds it or not; Infinity: read to the end. */
  readonly readTo: number;
  /** Why the reading stopped early; null: no failure so far. */
  readonly failure: string | null;
  /** Whether the replica may hold messages above those that were read. */
  readonly mayHoldMore: boolean;
  readonly load: Readonly<Load>;
  close(): Promise<void>;
}

/** Errors of all methods: timeout, originRefused. */
export interface ReplicaAccess {
  /** The stream as its leader describes it. */
  stream(): Promise<ReplicatedStream>;
  /**
   * The stream, once each follower was current. A lagging follower gets one grace period to catch
   * up. Under load the followers are rarely all current at the same moment, so each one counts once
   * it was current.
   */
  settled(): Promise<ReplicatedStream>;
  /** Opens one reader for each of these servers, in their order. */
  open(servers: readonly string[], range: SeqRange): Promise<readonly ReplicaReader[]>;
  /** Nanoseconds since 1970 by the servers' clock. */
  now(): bigint;
  pauseMs(ms: number): Promise<void>;
  /** Requests made so far. */
  readonly calls: number;
}

/** How long followers may take to catch up before they count as lagging. */
const SETTLE_MS = 10_000;
const POLL_MS = 500;

export class ServerReplicas implements ReplicaAccess {
  readonly #options: ReplicaReading;
  /** How far the servers' clock is ahead of ours. */
  #aheadNs = 0n;
  /** Servers that did not catch up in the grace period. */
  readonly #late = new Set<string>();

  constructor(options: ReplicaReading) {
    this.#options = options;
  }

  get calls(): number {
    return this.#options.access.api.calls;
  }

  async stream(): Promise<ReplicatedStream> {
    const { access, stream, patienceMs } = this.#options;
    const answer = await withRetries(() => access.api.streamInfo(stream), patienceMs);
    const replicated = replicatedStream(answer, access.serverName);
    const { now } = replicated.facts;
    if (now !== null) this.#aheadNs = now - ourNow();
    return replicated;
  }

  async settled(): Promise<ReplicatedStream> {
    const until = performance.now() + SETTLE_MS;
    const current = new Set<string>();
    for (;;) {
      const stream = await this.stream();
      for (const { server, isCurrent } of stream.replicas) if (isCurrent) current.add(server);
      const replicas = stream.replicas.map((replica) => {
        return { ...replica, isCurrent: !replica.isOffline && current.has(replica.server) };
      });
      const late = replicas.filter(({ isCurrent }) => !isCurrent).map(({ server }) => server);
      if (late.every((server) => this.#late.has(server))) return { ...stream, replicas };
      if (performance.now() > until) for (const server of late) this.#late.add(server);
      else await sleep(POLL_MS);
    }
  }

  open(servers: readonly string[], range: SeqRange): Promise<readonly ReplicaReader[]> {
    return openReplicas(servers, this.#options, range);
  }

  now(): bigint {
    return ourNow() + this.#aheadNs;
  }

  async pauseMs(ms: number): Promise<void> {
    await sleep(ms);
  }
}

function ourNow(): bigint {
  return BigInt(Date.now()) * 1_000_000n;
}

export function loadOf(readers: readonly ReplicaReader[]): Load {
  const messages = sumOf(readers, ({ load }) => load.messages);
  return { messages, bytes: sumOf(readers, ({ load }) => load.bytes) };
}

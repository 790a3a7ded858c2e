/**
 * The replicas of a stream as its leader reports them, and which of their differences a limit of
 * the stream explains. Upstream: jetstream_cluster.go, clusterInfo; raft.go, Peers.
 */
import { objectOf, type Json } from '../../base/json.js';
import { placementOf, type Follower } from '../../nats/jetstream/descriptions.js';
import type { StoredMessage } from '../../core/stream/types.js';
import { streamFacts, type StreamFacts } from '../stream-facts.js';
import { expiryOf, roomFor, storedBytes } from '../retention.js';

export interface ReplicaState extends Follower {
  readonly isLeader: boolean;
}

const LEADING = { isLeader: true, isCurrent: true, isOffline: false, lag: 0 };

export interface ReplicatedStream {
  readonly facts: StreamFacts;
  /** By server name. */
  readonly replicas: readonly ReplicaState[];
  /** The configured number of replicas. */
  readonly configured: number;
}

/**
 * Reads a server's answer to `STREAM.INFO`. Without a cluster, the server itself holds the only
 * replica.
 *
 * Errors: originRefused, naming the invalid field.
 */
export function replicatedStream(answer: Json, serverName: string): ReplicatedStream {
  const facts = streamFacts(answer);
  const { replicas } = objectOf(answer['cluster']);
  const leader = facts.leader ?? (replicas === undefined ? serverName : null);
  const followers = placementOf(answer).followers.map((each) => ({ ...each, isLeader: false }));
  const leaders = leader === null ? [] : [{ server: leader, ...LEADING }];
  const all = [...leaders, ...followers].sort((one, other) => (one.server < other.server ? -1 : 1));
  const { num_replicas: configured } = facts.config;
  return { facts, replicas: all, configured: typeof configured === 'number' ? configured : 1 };
}

/** Why replicas may rightly differ for a moment. They all agreed when they were read again. */
export type ReplicaExplanation =
  /** The message arrived late, or was deleted. */
  | 'settled'
  /** max_age had passed. */
  | 'expired'
  /** The message's own time to live had passed. */
  | 'ttl'
  /** max_msgs_per_subject removes the older messages of a subject. */
  | 'per subject'
  /** Below the stream's first sequence, and max_msgs or max_bytes leaves no room for it. */
  | 'head';

/**
 * Returns the limit that may have removed this message from some replicas and not yet from others.
 *
 * @param now  nanoseconds since 1970 by the servers' clock, at the time of the reading
 */
export function explanationOf(
  message: StoredMessage,
  facts: StreamFacts,
  now: bigint,
): Exclude<ReplicaExplanation, 'settled'> | null {
  // A follower may expire messages before its leader does.
  const expiry = expiryOf(message, facts, now, true);
  if (expiry !== null) return expiry;
  if (message.seq < facts.state.first_seq && roomFor(storedBytes(message, facts), facts) === 0)
    return 'head';
  return facts.maxPerSubject > 0 ? 'per subject' : null;
}

/** The leader may name fewer replicas than configured. The others were not compared. */
export function unnamed({ replicas: { length }, configured }: ReplicatedStream): string[] {
  return length >= configured ? [] : [`the leader names ${length} of ${configured} replicas`];
}

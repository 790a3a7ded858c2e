/** Reads the descriptions of streams and messages in a server's answers. */
import { LockstepError } from '../../base/errors.js';
import { listOf, numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { isSeq } from '../../base/seq.js';
import type { StoredMessage, StreamState } from '../../core/stream/types.js';

/** Upstream: stream.go, StreamDefaultDuplicatesWindow. */
export const DEFAULT_DUPLICATE_WINDOW_MS = 120_000;

export interface StreamDescription extends StreamState {
  readonly name: string;
  /** Nanoseconds since 1970. */
  readonly created: bigint;
  readonly retention: string;
  readonly mirrors: string | null;
  readonly isFiltered: boolean;
  readonly bytes: number;
}

export function describe(answer: Json): StreamDescription {
  const config = objectOf(answer['config']);
  const state = objectOf(answer['state']);
  const mirror = config['mirror'] as Json | undefined;
  return {
    name: String(config['name']),
    created: nanosecondsOf(String(answer['created'])),
    retention: String(config['retention']),
    mirrors: mirror === undefined ? null : String(mirror['name']),
    isFiltered:
      typeof mirror?.['filter_subject'] === 'string' ||
      mirror?.['subject_transforms'] !== undefined,
    first: countOf(state['first_seq'], 'state.first_seq'),
    last: countOf(state['last_seq'], 'state.last_seq'),
    messages: countOf(state['messages'], 'state.messages'),
    bytes: countOf(state['bytes'] ?? 0, 'state.bytes'),
    deleted: countOf(state['num_deleted'] ?? 0, 'state.num_deleted'),
  };
}

/** Decodes a message from JSON: its bytes are in base64, and its time is text. */
export function storedFrom(message: Json): StoredMessage {
  const { seq } = message;
  if (!isSeq(seq)) throw malformed('message.seq', seq, 'a sequence');
  return {
    seq,
    timestamp: nanosecondsOf(String(message['time'])),
    subject: Buffer.from(String(message['subject'])),
    headers: Buffer.from(textOf(message['hdrs']), 'base64'),
    payload: Buffer.from(textOf(message['data']), 'base64'),
  };
}

/** `2026-11-30T03:09:33.09095932Z` -> nanoseconds since 1970. */
export function nanosecondsOf(text: string): bigint {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(text);
  const ms = match === null ? Number.NaN : Date.parse(`${match[1]!}${match[3]!}`);
  if (Number.isNaN(ms)) throw malformed('created', text, 'a time');
  return BigInt(ms) * 1_000_000n + BigInt((match![2] ?? '').padEnd(9, '0'));
}

export function countOf(value: unknown, field: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw malformed(field, value, 'a number from 0 to 2^53-1');
}

function malformed(field: string, value: unknown, expected: string): LockstepError {
  const text = `the server's answer: ${field} is ${plain(String(value))}, not ${expected}`;
  return new LockstepError('originRefused', text);
}

/** Which servers hold a stream, by name, as its leader reports them. */
export interface Placement {
  /** Null: there is no leader, or no cluster. */
  readonly leader: string | null;
  readonly followers: readonly Follower[];
}

export interface Follower {
  readonly server: string;
  /** Whether the leader reports it as caught up and recently active. */
  readonly isCurrent: boolean;
  readonly isOffline: boolean;
  /** How many Raft entries it lags, as the leader reports. */
  readonly lag: number;
}

/** Reads the description of a stream or of a consumer. */
export function placementOf({ cluster }: Json): Placement {
  const { leader, replicas } = objectOf(cluster);
  const followers = listOf(replicas).map(({ name, current, offline, lag }) => ({
    server: textOf(name),
    isCurrent: current === true,
    isOffline: offline === true,
    lag: numberOf(lag),
  }));
  return { leader: textOf(leader) || null, followers };
}

export function isReplicated(info: Json): boolean {
  return placementOf(info).followers.length > 0;
}

/** Null: there is no leader. A single server does not always name itself. */
export function leaderIn(info: Json, servers: readonly string[]): string | null {
  return servers.length === 1 ? servers[0]! : placementOf(info).leader;
}

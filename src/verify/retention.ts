/** Which messages a stream's limits can have removed. Mirrors, sources and replicas share this. */
import { goDurationMs } from '../base/units.js';
import type { StoredMessage } from '../core/stream/types.js';
import { contentSize } from '../nats/jetstream/batches.js';
import { headerOf } from './record-compare.js';
import type { MirrorSource, StateFacts, StreamFacts } from './stream-facts.js';

/** Clocks differ, and servers remove expired messages slightly early or late. */
export const CLOCK_SLACK_NS = 2_000_000_000n;
/** Bytes that a store adds to a message. Upstream: fileStoreMsgSize and memStoreMsgSize. */
const RECORD_BYTES = { file: 34, memory: 16 };

/** The most bytes that a message counts towards `max_bytes`. */
export function storedBytes(message: StoredMessage, { config }: StreamFacts): number {
  return contentSize(message) + RECORD_BYTES[config['storage'] === 'memory' ? 'memory' : 'file'];
}

/** Whether `max_msgs` or `max_bytes` makes the stream drop its oldest messages. */
export function discardsOld({ discardsNew, maxMessages, maxBytes }: StreamFacts): boolean {
  return !discardsNew && (maxMessages > 0 || maxBytes > 0);
}

/** How many more messages of this size the stream takes before it drops its oldest one. */
export function roomFor(
  size: number,
  facts: StreamFacts,
  { messages, bytes }: Pick<StateFacts, 'messages' | 'bytes'> = facts.state,
): number {
  if (!discardsOld(facts)) return Infinity;
  const { maxMessages, maxBytes } = facts;
  const byCount = maxMessages > 0 ? maxMessages - messages : Infinity;
  const bySize = maxBytes > 0 ? Math.floor((maxBytes - bytes) / size) : Infinity;
  return Math.max(0, Math.min(byCount, bySize));
}

/**
 * Whether a configured start left out this message.
 *
 * @param isAtHead  false: an earlier message was copied, so the start lies before this one
 */
export function isBeforeStart(
  { seq, timestamp }: StoredMessage,
  source: MirrorSource | null,
  isAtHead: boolean,
): boolean {
  if (source === null) return false;
  const { startSeq, startTime, isStartSparse } = source;
  const isBefore = seq < startSeq || (startTime !== null && timestamp < startTime);
  return isBefore && (isStartSparse || isAtHead);
}

/**
 * The limit on age that may have removed a message by now.
 *
 * @param now  nanoseconds since 1970 by the servers' clock
 * @param isAtHead  false: the stream holds an older message, which `max_age` would remove first
 */
export function expiryOf(
  message: StoredMessage,
  { maxAgeMs, allowsTtl, minTtlMs }: StreamFacts,
  now: bigint,
  isAtHead: boolean,
): 'expired' | 'ttl' | null {
  if (allowsTtl && headerOf(message.headers, 'Nats-TTL')?.toLowerCase() === 'never') return null;
  // With `allowsTtl`, the older message may be one that never expires.
  if (maxAgeMs > 0 && (isAtHead || allowsTtl) && endOf(message, maxAgeMs) <= now + CLOCK_SLACK_NS)
    return 'expired';
  return allowsTtl && isOverdue(message, now + CLOCK_SLACK_NS, minTtlMs) ? 'ttl' : null;
}

/** Whether the message's own time to live has passed. */
export function isOverdue(message: StoredMessage, now: bigint, minTtlMs = 0): boolean {
  const ttl = ttlOf(message);
  return ttl > 0 && endOf(message, Math.max(ttl, minTtlMs)) <= now;
}

/** Whether the stream rightly stored the copy with a longer `Nats-TTL` than its original has. */
export function isTtlRaised(
  original: StoredMessage,
  copy: StoredMessage,
  { minTtlMs }: StreamFacts,
): boolean {
  if (minTtlMs === 0) return false;
  const ttl = ttlOf(original);
  return ttl > 0 && ttl < minTtlMs && ttlOf(copy) === minTtlMs;
}

export function withoutTtl(message: StoredMessage): StoredMessage {
  const text = Buffer.from(message.headers).toString('latin1');
  return { ...message, headers: Buffer.from(text.replace(/^Nats-TTL:.*\r\n/m, ''), 'latin1') };
}

/** Zero: it has none. */
function ttlOf({ headers }: StoredMessage): number {
  return ttlMs(headerOf(headers, 'Nats-TTL')) ?? 0;
}

function endOf({ timestamp }: StoredMessage, lifeMs: number): bigint {
  return timestamp + BigInt(Math.round(lifeMs * 1_000_000));
}

/**
 * Reads `Nats-TTL`: seconds, or a duration in Go's format. Upstream: stream.go, parseMessageTTL.
 * Returns milliseconds; null: `never`, absent or unreadable.
 */
export function ttlMs(text: string | null): number | null {
  if (text === null || text === '') return null;
  if (/^\d+$/.test(text)) return Number(text) * 1_000;
  return goDurationMs(text);
}

/** When messages expire: by the stream's max_age, or by their own time to live. */
import { durationMs } from '../base/units.js';
import type { StoredMessage } from '../core/stream/types.js';
import { headerOf } from './record-compare.js';
import type { StreamFacts } from './stream-facts.js';

/** Clocks differ, and servers remove expired messages slightly early or late. */
const SLACK_NS = 2_000_000_000n;

/**
 * The limit on age that may have removed a message by now.
 *
 * @param now  nanoseconds since 1970 by the servers' clock
 */
export function expiryOf(
  message: StoredMessage,
  { maxAgeMs, allowsTtl }: StreamFacts,
  now: bigint,
): 'expired' | 'ttl' | null {
  if (maxAgeMs > 0 && endOf(message, maxAgeMs) <= now + SLACK_NS) return 'expired';
  return allowsTtl && isOverdue(message, now + SLACK_NS) ? 'ttl' : null;
}

/** Whether the message's own time to live has passed. */
export function isOverdue(message: StoredMessage, now: bigint): boolean {
  const ttl = ttlMs(headerOf(message.headers, 'Nats-TTL'));
  return ttl !== null && endOf(message, ttl) <= now;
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
  return /^[\d.nuµmsh]+$/.test(text) ? durationMs(text) : null;
}

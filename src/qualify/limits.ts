/**
 * Which messages a stream's limits can have removed. It applies the rules of `verify` to each
 * configuration that the stream had during the run.
 */
import { maxOf } from '../base/collections.js';
import { numberOf } from '../base/json.js';
import type { StoredMessage } from '../core/stream/types.js';
import { discardsOld, expiryOf, roomFor, storedBytes } from '../verify/retention.js';
import type { StreamFacts } from '../verify/stream-facts.js';

const NS_PER_MS = 1_000_000n;
const NO_HEADERS = new Uint8Array();

/** A configuration, and the time until which it may have been in force. */
export interface LimitPeriod {
  readonly facts: StreamFacts;
  /** Milliseconds since 1970. */
  readonly untilMs: number;
}

/** A message under its sequence, with the subject that it has in this stream. */
export interface Entry {
  readonly seq: number;
  readonly subject: string;
  readonly size: number;
  readonly sentMs: number;
}

export interface Removable {
  /** Sequences that can have been removed as the oldest of the stream. */
  readonly asOldest: ReadonlySet<number>;
  /** Sequences that can have been removed as the oldest of their subject. */
  readonly fromSubject: ReadonlySet<number>;
}

export function removesMessages({ facts }: LimitPeriod): boolean {
  return discardsOld(facts) || facts.maxPerSubject > 0 || facts.maxAgeMs > 0;
}

export function writesMarkers({ facts }: LimitPeriod): boolean {
  return numberOf(facts.config['subject_delete_marker_ttl']) > 0;
}

/**
 * @param entries  in rising order of sequence
 * @param unknown  sequences of unanswered messages that no copy holds any more, in rising order.
 * Each counts as the largest message, on every subject.
 */
export function removable(
  periods: readonly LimitPeriod[],
  entries: readonly Entry[],
  unknown: readonly number[],
  unknownSize: number,
): Removable {
  const asOldest = new Set<number>();
  const fromSubject = new Set<number>();
  const room = new Uint8Array(maxOf([unknownSize, ...entries.map(({ size }) => size)]));
  const messageOf = ({ seq, subject, size, sentMs }: Entry): StoredMessage => ({
    seq,
    timestamp: BigInt(sentMs) * NS_PER_MS,
    subject: Buffer.from(subject),
    headers: NO_HEADERS,
    payload: room.subarray(0, size),
  });
  for (const { facts, untilMs } of periods.filter(removesMessages)) {
    const until = BigInt(untilMs) * NS_PER_MS;
    const later = { messages: 0, bytes: 0, unknown: 0 };
    const laterOnSubject = new Map<string, number>();
    for (const entry of entries.toReversed()) {
      const message = messageOf(entry);
      if (entry.sentMs > untilMs) continue;
      const bytes = storedBytes(message, facts);
      while ((unknown.at(-1 - later.unknown) ?? 0) > entry.seq) {
        later.unknown++;
        later.messages++;
        later.bytes += bytes - entry.size + unknownSize;
      }
      const isExpired = expiryOf(message, facts, until, true) !== null;
      if (isExpired || roomFor(bytes, facts, later) === 0) asOldest.add(entry.seq);
      const onSubject = laterOnSubject.get(entry.subject) ?? 0;
      if (facts.maxPerSubject > 0 && onSubject + later.unknown >= facts.maxPerSubject)
        fromSubject.add(entry.seq);
      laterOnSubject.set(entry.subject, onSubject + 1);
      later.messages++;
      later.bytes += bytes;
    }
  }
  return { asOldest, fromSubject };
}

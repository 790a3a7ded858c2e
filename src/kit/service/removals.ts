/** Finds the messages that a stream has removed although its configuration does not explain that. */
import { numberOf, objectOf, textOf } from '../../base/json.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { CLOCK_SLACK_NS, discardsOld, ttlMs } from '../../verify/retention.js';
import { Selection } from '../../verify/selection.js';
import type { StreamFacts } from '../../verify/stream-facts.js';
import { removesKey } from './buckets.js';
import type { StreamMessage } from './messages.js';

/** The most that a store and the server's own headers add to a message as its publisher sent it. */
const ADDED_BYTES = 256;
const CLOCK_SLACK_MS = Number(CLOCK_SLACK_NS) / 1e6;

/** What the stream stored after a message. */
interface Later {
  /** Sequences whose messages are not known. Each may have had any subject, size and headers. */
  unknown: number;
  /** Of those that the stream no longer holds. */
  removedBytes: number;
  rollsUpAll: boolean;
  readonly onSubject: Map<string, number>;
  /** Subjects on which a message replaced or deleted the earlier ones. */
  readonly cleared: Set<string>;
}

/**
 * The removed messages that no limit explains. A limit explains a message only if the later
 * sequences fill it, or the message's time is over.
 *
 * @param facts  from after the stream was read
 * @param messages  all known ones, in order
 */
export function beyondLimits(
  facts: StreamFacts,
  messages: readonly StreamMessage[],
  removed: IntervalSet,
  nowMs: number,
): IntervalSet {
  const later: Later = {
    unknown: 0,
    removedBytes: 0,
    rollsUpAll: false,
    onSubject: new Map(),
    cleared: new Set(),
  };
  const subjectsOf = possibleSubjects(facts);
  const unexplained: number[] = [];
  let next = facts.state.last_seq + 1;
  for (const message of messages.toReversed()) {
    const { seq, headers } = message;
    const subjects = subjectsOf(message.subject);
    later.unknown += Math.max(0, next - seq - 1);
    next = seq;
    if (removed.has(seq)) {
      later.removedBytes += bytesAtMost(message);
      const isExplained =
        isPushedOut(seq, facts, later) ||
        subjects.some((subject) => isReplaced(subject, facts, later)) ||
        hasExpired(message, facts, nowMs) ||
        isHousekeeping(message, facts);
      if (!isExplained) unexplained.push(seq);
    }
    const rollup = headers['nats-rollup']?.toLowerCase();
    later.rollsUpAll ||= rollup === 'all';
    for (const subject of subjects) {
      later.onSubject.set(subject, (later.onSubject.get(subject) ?? 0) + 1);
      if (rollup === 'sub' || (isBucket(facts) && removesKey(message))) later.cleared.add(subject);
    }
  }
  const seqs = new IntervalSet();
  for (const seq of unexplained.reverse()) seqs.add(seq, seq);
  return seqs;
}

/** A message is known by its publisher's subject, or by the one that a transform has stored. */
function possibleSubjects({ config }: StreamFacts): (subject: string) => string[] {
  if (config['subject_transform'] === undefined) return (subject) => [subject];
  const { src, dest } = objectOf(config['subject_transform']);
  const stored = { src: textOf(src) || '>', dest: textOf(dest) };
  const transform = new Selection({ filters: [], transforms: [], stored });
  if (!transform.isUnderstood) return () => [''];
  return (subject) => [...new Set([subject, transform.rewritten(subject)!])];
}

/** `max_msgs` and `max_bytes` remove the oldest message. */
function isPushedOut(seq: number, facts: StreamFacts, later: Later): boolean {
  const { maxMessages, maxBytes, state } = facts;
  if (!discardsOld(facts) || seq >= state.first_seq) return false;
  if (maxMessages > 0 && state.last_seq - seq >= maxMessages) return true;
  return maxBytes > 0 && (later.unknown > 0 || state.bytes + later.removedBytes > maxBytes);
}

function isReplaced(subject: string, facts: StreamFacts, later: Later): boolean {
  const { maxPerSubject, allowsRollup } = facts;
  const newer = (later.onSubject.get(subject) ?? 0) + later.unknown;
  if (maxPerSubject > 0 && newer >= maxPerSubject) return true;
  return later.cleared.has(subject) || (allowsRollup && (later.rollsUpAll || later.unknown > 0));
}

function hasExpired({ headers, atMs }: StreamMessage, facts: StreamFacts, nowMs: number): boolean {
  const ttl = facts.allowsTtl ? (headers['nats-ttl'] ?? null) : null;
  if (ttl?.toLowerCase() === 'never') return false;
  const ageMs = nowMs - atMs + CLOCK_SLACK_MS;
  return [facts.maxAgeMs, numberOf(ttlMs(ttl))].some((lifeMs) => lifeMs > 0 && ageMs >= lifeMs);
}

/**
 * Clients purge the chunks of an old object and the markers of deleted keys. The server removes a
 * schedule that has fired or was replaced.
 */
function isHousekeeping(message: StreamMessage, facts: StreamFacts): boolean {
  if (facts.name.startsWith('OBJ_') || (isBucket(facts) && removesKey(message))) return true;
  return facts.config['allow_msg_schedules'] === true && 'nats-schedule' in message.headers;
}

function isBucket({ name }: StreamFacts): boolean {
  return name.startsWith('KV_');
}

function bytesAtMost({ subject, headers, body }: StreamMessage): number {
  return Buffer.byteLength(subject + JSON.stringify(headers)) + body.length + ADDED_BYTES;
}

/** Reads what a stream holds, and joins it with the record of what the stream has removed. */
import { listOf, numberOf, objectOf, type Json } from '../../base/json.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import { describe } from '../../nats/jetstream/descriptions.js';
import { filtersOf, listConsumers, type TestbedClient } from '../../testbed/client.js';
import { matches } from '../../verify/selection.js';
import { streamFacts, type StreamFacts } from '../../verify/stream-facts.js';
import { StreamMessage } from './messages.js';
import { sequencesText, type StreamRecord } from './records.js';
import { beyondLimits } from './removals.js';
import type { TestParts } from './test-parts.js';

export interface StreamContents {
  /** Every known message that the stream has ever stored, in order. */
  readonly messages: StreamMessage[];
  /** Sequences that the stream removed before lockstep saw their messages. */
  readonly unknown: IntervalSet;
  /** The sequences of the known messages that the stream no longer holds. */
  readonly removed: IntervalSet;
  /** Why the stream contradicts the record; null: it does not. */
  readonly conflict: string | null;
}

const READS_AT_A_TIME = 64;
/** A server drops a client for which 64 MiB are waiting, and a response is a third larger than its message. */
const BYTES_AT_A_TIME = 16 * 1_048_576;

export async function readContents(
  name: string,
  { client, traffic }: TestParts,
): Promise<StreamContents> {
  const record = traffic.stream(name);
  const recordedLast = record.last;
  const info = await client.requestWithRetries((admin) => admin.streamInfo(name));
  const state = describe(info);
  const held = await readRange(name, client, state);
  for (const message of held) record.add(message, 'stream');
  const bySeq = new Map([...record.messages, ...held].map((message) => [message.seq, message]));
  const messages = [...bySeq.values()]
    .filter(({ seq }) => seq <= state.last)
    .sort((one, other) => one.seq - other.seq);
  const known = new IntervalSet();
  for (const { seq } of messages) known.add(seq, seq);
  // A filtered mirror skips sequences by design.
  const unknown = state.isFiltered ? new IntervalSet() : assignedSequences(info).without(known);
  const replaced = IntervalSet.span(state.last + 1, recordedLast);
  for (const { first, last } of record.reused) replaced.add(first, last);
  const conflict = `${name} was created again or has lost data: it once stored other messages as ${sequencesText(replaced)}`;
  const present = new IntervalSet();
  for (const { seq } of held) present.add(seq, seq);
  return {
    messages,
    unknown,
    removed: known.without(present),
    conflict: replaced.count === 0 ? null : conflict,
  };
}

/** The messages that a service has removed, and those whose removal no limit, no retention and no request of the test explains. */
export async function findDestroyed(
  name: string,
  { messages, removed }: StreamContents,
  parts: TestParts,
): Promise<IntervalSet> {
  if (removed.count === 0) return removed;
  const { client, traffic } = parts;
  // A message that arrived during the reading may have pushed out another.
  const facts = streamFacts(await client.requestWithRetries((admin) => admin.streamInfo(name)));
  const open = removed.without(givenUp(traffic.stream(name), facts));
  const rest = beyondLimits(facts, messages, removed, Date.now()).without(
    traffic.removals.by('test', name),
  );
  // A limit that would have removed them later does not excuse a service.
  const destroyed = open.intersect(traffic.removals.by('service', name));
  if (rest.count === 0 || (facts.retention === 'workqueue' && (await hasUnseenReader(name, parts))))
    return destroyed;
  const wanted = facts.retention === 'interest' ? await stillWanted(name, messages, parts) : open;
  for (const { first, last } of rest.intersect(wanted)) destroyed.add(first, last);
  return destroyed;
}

/** The messages of a queue that its workers have finished or refused. A service may delete those, as after a dead letter. */
function givenUp({ consumers }: StreamRecord, { retention }: StreamFacts): IntervalSet {
  const seqs = new IntervalSet();
  for (const { acked, refused } of retention === 'limits' ? [] : consumers)
    for (const { first, last } of [...refused, ...(retention === 'workqueue' ? acked : [])])
      seqs.add(first, last);
  return seqs;
}

/** An interest stream drops the others. These have not reached a consumer that was there for them. */
async function stillWanted(
  name: string,
  messages: readonly StreamMessage[],
  { client, traffic }: TestParts,
): Promise<IntervalSet> {
  const wanted = new IntervalSet();
  for (const listed of await client.requestWithRetries(listConsumers)) {
    if (listed.stream !== name || traffic.isOpaque) continue;
    const { creation, delivered } = traffic.stream(name).consumer(listed.name);
    if (creation === null) continue;
    const filters = filtersOf(listed.info);
    for (const { seq, subject, atMs } of messages) {
      const isDue = atMs > creation.sinceMs && seq >= creation.start && !delivered.has(seq);
      if (isDue && filters.some((filter) => matches(filter, subject))) wanted.add(seq, seq);
    }
  }
  return wanted;
}

/** Whether a copy of the stream, or a client that no proxy can read, may have taken messages. */
async function hasUnseenReader(name: string, { client, traffic }: TestParts): Promise<boolean> {
  if (traffic.isOpaque) return true;
  return client.requestWithRetries(async (admin) => {
    for (const other of await admin.streamNames()) {
      const { mirror, sources } = objectOf((await admin.streamInfo(other))['config']);
      if ([objectOf(mirror), ...listOf(sources)].some((from) => from['name'] === name)) return true;
    }
    return (await listConsumers(admin)).some(({ stream, name: consumer, info }) => {
      const hasDelivered = numberOf(objectOf(info['delivered'])['consumer_seq']) > 0;
      return (
        stream === name &&
        hasDelivered &&
        traffic.stream(name).consumer(consumer).delivered.count === 0
      );
    });
  });
}

/** All sequences that the stream has given to messages. */
export function assignedSequences(streamInfo: Json): IntervalSet {
  const { first_seq: first, mirror } = objectOf(streamInfo['config']);
  const start = Math.max(1, numberOf(first), numberOf(objectOf(mirror)['opt_start_seq']));
  return IntervalSet.span(start, describe(streamInfo).last);
}

/** The messages that a stream holds at present. */
export async function readHeld(name: string, client: TestbedClient): Promise<StreamMessage[]> {
  return readRange(name, client, await client.requestWithRetries((admin) => admin.stream(name)));
}

/** Each request skips a gap. The requests at a time double while they find distinct messages. */
async function readRange(
  name: string,
  client: TestbedClient,
  { first, last, bytes }: SeqRange & { readonly bytes: number },
): Promise<StreamMessage[]> {
  const payloadMax = await client.requestWithRetries(({ connection }) =>
    Promise.resolve(connection.info?.max_payload),
  );
  const fitting = Math.floor(BYTES_AT_A_TIME / Math.min(bytes, payloadMax ?? Infinity));
  const widthMax = Math.min(READS_AT_A_TIME, Math.max(1, fitting));
  const messages: StreamMessage[] = [];
  for (let next = Math.max(1, first), width = 1; next <= last;) {
    const seqs = Array.from({ length: Math.min(width, last - next + 1) }, (_, at) => next + at);
    const reads = seqs.map((seq) =>
      client.requestWithRetries((admin) => admin.messageFrom(name, seq)),
    );
    const before = messages.length;
    for (const stored of await Promise.all(reads)) {
      if (stored === null || stored.seq > last) return messages;
      if (stored.seq < next) continue;
      messages.push(StreamMessage.of(stored));
      next = stored.seq + 1;
    }
    width = Math.min(widthMax, 2 * (messages.length - before));
  }
  return messages;
}

/**
 * Checks that clients have acknowledged every message of an idle consumer. The consumer's own
 * counters cannot show that: they are also zero after messages expired or used up `max_deliver`.
 */
import { decideOn, explain, type Decision } from '../../base/decision.js';
import { numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { filtersOf, type ListedConsumer } from '../../testbed/client.js';
import { matches } from '../../verify/selection.js';
import { feedsCopy } from './copies.js';
import type { StreamMessage } from './messages.js';
import { sequencesText, type ConsumerRecord } from './records.js';
import { assignedSequences, readContents } from './stream-contents.js';
import type { TestParts } from './test-parts.js';

export interface Audit {
  readonly outcome: Decision['outcome'];
  /** Why it has not passed. */
  readonly text: string;
}

const SUSPECTS_MAX = 5;
const CREATION_MS = 1_000;

export async function auditConsumer(consumer: ListedConsumer, parts: TestParts): Promise<Audit> {
  if (isUnseen(consumer, parts)) return auditCounters(consumer, parts);
  const { stream, name, info } = consumer;
  const streamInfo = await parts.client.ask((admin) => admin.streamInfo(stream));
  const record = parts.traffic.stream(stream);
  const own = record.consumer(name);
  // On a work queue an earlier consumer may have done the work.
  const isQueue = objectOf(streamInfo['config'])['retention'] === 'workqueue';
  const withoutAck = (seqs: IntervalSet): IntervalSet =>
    (isQueue ? record.consumers : [own]).reduce(
      (rest, each) => rest.without(ackedIn(each, info)),
      seqs,
    );
  const all = assignedSequences(streamInfo);
  const isPlain =
    withoutAck(all).count === 0 && record.reused.count === 0 && record.last <= all.last;
  const { required, unknown, conflict } = isPlain
    ? { required: all, unknown: new IntervalSet(), conflict: null }
    : await requiredOf(consumer, parts);
  const [missing, unseen] = [withoutAck(required), withoutAck(unknown)];
  const decision = decideOn([
    {
      unit: 'messages',
      required: conflict === null ? required.count + unseen.count : null,
      examined: required.count,
      violations: missing.count,
    },
  ]);
  const line = (seqs: IntervalSet, text: string): string[] =>
    seqs.count === 0 ? [] : [`${sequencesText(seqs)}: ${text}`];
  const lines = explain(decision, () => [
    ...line(
      missing.intersect(own.delivered),
      'delivered, but given up without an acknowledgement, by a term, at max_deliver or with a deleted consumer',
    ),
    ...line(missing.without(own.delivered), 'stored, but never delivered'),
    ...line(unseen, 'removed before lockstep saw whether this consumer had to deliver them'),
    ...(conflict === null ? [] : [conflict]),
  ]);
  const text = lines.join('; ');
  const suspects = missing
    .ranges()
    .slice(0, SUSPECTS_MAX)
    .map((range) => ({ range, text, fault: null }));
  parts.faults.suspect({ stream, consumer: name }, suspects);
  return { outcome: decision.outcome, text };
}

/** Whether its acknowledgements pass no proxy, or TLS hides them. */
function isUnseen({ info }: ListedConsumer, { traffic }: TestParts): boolean {
  return traffic.isOpaque || feedsCopy(info);
}

/** The counters prove less than acknowledgements do, and they name no sequence. */
async function auditCounters(consumer: ListedConsumer, parts: TestParts): Promise<Audit> {
  const { config, delivered, num_redelivered: redelivered } = consumer.info;
  const { max_deliver: maxDeliver, ack_policy: policy } = objectOf(config);
  const { required, unknown, conflict } = await requiredOf(consumer, parts);
  const count = required.count + (filtersOf(consumer.info).includes('>') ? unknown.count : 0);
  const undelivered = Math.max(0, count - numberOf(objectOf(delivered)['consumer_seq']));
  // A message that has used up its deliveries stays among the redelivered ones.
  const givenUp = numberOf(maxDeliver) > 1 ? numberOf(redelivered) : 0;
  const isBlind = conflict !== null || (maxDeliver === 1 && policy !== 'none');
  const violations = undelivered + givenUp;
  const { outcome } = decideOn([
    { unit: 'messages', required: isBlind ? null : count, examined: count, violations },
  ]);
  const text =
    violations > 0
      ? `${undelivered} never delivered, ${givenUp} given up`
      : (conflict ??
        'TLS hides the acknowledgements, and with max_deliver 1 no counter shows them');
  return { outcome, text };
}

/** How many messages were acknowledged, up to the first one that is still pending. */
export async function countAcked(consumer: ListedConsumer, parts: TestParts): Promise<number> {
  const { stream, name, info } = consumer;
  const floor = objectOf(info['ack_floor']);
  const floorSeq = numberOf(floor['stream_seq']);
  if (isUnseen(consumer, parts)) {
    const { required, unknown } = await requiredOf(consumer, parts);
    const below = required.countWithin(1, floorSeq) + unknown.countWithin(1, floorSeq);
    return Math.min(below, numberOf(floor['consumer_seq']));
  }
  const record = parts.traffic.stream(stream).consumer(name);
  const acked = ackedIn(record, info);
  const lastSeq = numberOf(objectOf(info['delivered'])['stream_seq']);
  // The floor can stay below a message that the server has given up.
  const hasGivenUp =
    info['num_ack_pending'] === 0 && record.delivered.without(acked).intersects(1, lastSeq);
  return acked.countWithin(1, hasGivenUp ? lastSeq : floorSeq);
}

function ackedIn({ delivered, acked, refused }: ConsumerRecord, { config }: Json): IntervalSet {
  const policy = objectOf(config)['ack_policy'];
  if (policy === 'none') return delivered;
  if (policy !== 'all') return acked;
  // A later ack also makes the server forget a message that the client has refused.
  return delivered.within(1, acked.last).without(refused.without(acked));
}

interface Required {
  /** The messages that the consumer had to deliver. */
  readonly required: IntervalSet;
  /** Those that it may have had to deliver. */
  readonly unknown: IntervalSet;
  readonly conflict: string | null;
}

async function requiredOf(
  { stream, name, info }: ListedConsumer,
  parts: TestParts,
): Promise<Required> {
  const { messages, unknown, conflict } = await readContents(stream, parts);
  const { delivered, creation } = parts.traffic.stream(stream).consumer(name);
  // A consumer that is created again must not skip what its predecessor has left.
  const start = Math.min(startOf(info, messages), creation?.start ?? Infinity);
  const filters = filtersOf(info);
  // In a bucket a new value replaces the old one by design.
  const isBucket = /^(KV|OBJ)_/.test(stream);
  const newest = new Map(messages.map(({ subject, seq }) => [subject, seq]));
  const required = new IntervalSet();
  for (const { seq, subject } of messages) {
    if (seq < start || (isBucket && newest.get(subject) !== seq)) continue;
    if (filters.some((filter) => matches(filter, subject))) required.add(seq, seq);
  }
  for (const { first, last } of delivered) required.add(first, last);
  const possible = isBucket ? new IntervalSet() : unknown.without(IntervalSet.span(1, start - 1));
  return { required, unknown: possible, conflict };
}

/** The sequence from which the consumer has to deliver every message that matches its filters. */
function startOf({ config, created }: Json, messages: readonly StreamMessage[]): number {
  const { deliver_policy: policy, opt_start_seq: seq, opt_start_time: time } = objectOf(config);
  if (policy === 'all') return 1;
  if (policy === 'by_start_sequence') return numberOf(seq);
  const fromMs = Date.parse(textOf(time ?? created));
  // In a cluster a consumer finds its start a moment after the time of its creation.
  const sureMs = time === undefined ? fromMs + CREATION_MS : fromMs;
  return messages.find(({ atMs }) => atMs > sureMs)?.seq ?? Number.MAX_SAFE_INTEGER;
}

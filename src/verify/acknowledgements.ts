/** Whether the consumers of a work queue or an interest stream can have removed a message. */
import { toErrorData } from '../base/errors.js';
import { numberOf, objectOf, textOf } from '../base/json.js';
import type { JetStreamApi } from '../nats/jetstream/api.js';
import { nanosecondsOf } from '../nats/jetstream/descriptions.js';
import { withRetries } from '../nats/jetstream/retry.js';
import { rulesOf } from './feeding-consumer.js';
import { CLOCK_SLACK_NS } from './retention.js';
import { matches } from './selection.js';
import type { StreamFacts } from './stream-facts.js';

/** A full page of consumers may not be all of them. Upstream: jetstream_api.go, JSApiListLimit. */
const PAGE = 256;

/** Adds the consumers of a stream whose retention depends on them. Errors: timeout. */
export async function withConsumers(api: JetStreamApi, facts: StreamFacts): Promise<StreamFacts> {
  if (facts.retention === 'limits') return facts;
  try {
    const all = await withRetries(() => api.consumers(facts.name));
    const consumers = all.map((info) => ({
      filters: rulesOf(info).filters,
      created: nanosecondsOf(textOf(info['created'])),
      delivered: numberOf(objectOf(info['delivered'])['stream_seq']),
    }));
    return all.length < PAGE ? { ...facts, consumers } : facts;
  } catch (error) {
    // Without the permission to list them, absent messages are unknown.
    if (toErrorData(error).code !== 'originRefused') throw error;
    return facts;
  }
}

interface Stored {
  /** Null: unknown. */
  readonly subject: string | null;
  readonly seq: number;
  readonly timestamp: bigint;
}

/** Null: no acknowledgement can have removed the message. */
export function acknowledgementOf(
  { subject, seq, timestamp }: Stored,
  { retention, consumers, created: since }: StreamFacts,
): 'acknowledged' | 'unknown' | null {
  if (retention === 'limits') return null;
  if (consumers === null || subject === null) return 'unknown';
  const interested = consumers.filter(({ filters }) =>
    filters.some((filter) => matches(filter, subject)),
  );
  // A mirror's backlog is older than all its consumers. One created with the queue is its first.
  const wasThere = (created: bigint): boolean =>
    created < timestamp || (retention === 'workqueue' && created < since + CLOCK_SLACK_NS);
  if (interested.some(({ created, delivered }) => wasThere(created) && delivered < seq))
    return null;
  // An interest stream also drops what nobody wants. A work queue may have had another consumer.
  const wasDelivered = interested.some(({ delivered }) => delivered >= seq);
  return wasDelivered || retention === 'interest' ? 'acknowledged' : 'unknown';
}

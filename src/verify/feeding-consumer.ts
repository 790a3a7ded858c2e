/**
 * A mirror may be fed by a durable consumer that was created beforehand. The consumer's
 * configuration, not the mirror's, then holds the filters and the start. Upstream: stream.go,
 * StreamConsumerSource (from 2.14 on).
 */
import { toErrorData } from '../base/errors.js';
import { objectOf, textOf, type Json } from '../base/json.js';
import { SEQ_MAX } from '../base/limits.js';
import type { JetStreamApi } from '../nats/jetstream/api.js';
import { nanosecondsOf } from '../nats/jetstream/descriptions.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { MirrorSource, StreamFacts } from './stream-facts.js';

/** Returns the mirror with the rules of its consumer. Errors: timeout. */
export async function withConsumerRules(
  origin: JetStreamApi,
  mirror: StreamFacts,
): Promise<StreamFacts> {
  const { mirror: source } = mirror;
  const name = source?.consumer?.name;
  if (source === null || name === undefined) return mirror;
  try {
    const info = await withRetries(() => origin.consumerInfo(source.name, name));
    return { ...mirror, mirror: { ...source, ...rulesOf(info) } };
  } catch (error) {
    const { code, message } = toErrorData(error);
    // The consumer was deleted or we may not see it, so the mirror's expected content is unknown.
    if (code !== 'originRefused') throw error;
    return { ...mirror, mirror: { ...source, consumer: { name, problem: message } } };
  }
}

/** Reads the rules from an answer to `CONSUMER.INFO`. */
export function rulesOf(
  info: Json,
): Pick<MirrorSource, 'filters' | 'startSeq' | 'startTime' | 'isStartSparse'> {
  const config = objectOf(info['config']);
  const created = (): bigint => nanosecondsOf(textOf(info['created']));
  const { opt_start_seq: seq, opt_start_time: time, filter_subjects: several } = config;
  const one = textOf(config['filter_subject']) || '>';
  const filters = Array.isArray(several) && several.length > 0 ? several.map(textOf) : [one];
  const rules = { filters, startSeq: 0, startTime: null, isStartSparse: false };
  switch (config['deliver_policy']) {
    case 'by_start_sequence':
      return { ...rules, startSeq: typeof seq === 'number' ? seq : 0 };
    case 'by_start_time':
      return { ...rules, startTime: nanosecondsOf(textOf(time)) };
    case 'new':
      return { ...rules, startTime: created() };
    case 'last':
      // The start is not recorded. It counts as the first message that the mirror took.
      return { ...rules, startSeq: SEQ_MAX };
    case 'last_per_subject':
      return { ...rules, startTime: created(), isStartSparse: true };
    default:
      return rules;
  }
}

/**
 * A consumer's configuration in the server's own keys. lockstep replaces the settings under which
 * it could not tell what the consumer owes, and a pass names them.
 */
import { ruleError, usageError } from '../../base/errors.js';
import { isObject, numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { shownPath, type ReadFile } from '../../io/source.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { nanosecondsAdvice } from '../../nats/jetstream/config-advice.js';
import { matches } from '../../verify/selection.js';
import {
  isQueue,
  isServerMetadata,
  isSet,
  readDescription,
  replicasOf,
  withoutKeys,
} from '../config.js';
import type { ConsumerText } from '../schema.js';

/** A name alone, or a configuration. */
export type ListedConsumer = string | { readonly config: Json };

export interface ConsumerPlan {
  readonly name: string;
  /** As it is sent, but for the subject of a push consumer. */
  readonly config: Json;
  /** Whether the scenario gives only its name, so that it stands for no real consumer. */
  readonly isNamedOnly: boolean;
  /** The keys whose values were replaced, or decide nothing in a run. */
  readonly untested: readonly string[];
}

export const CONSUMERS_MAX = 10;
/** A delivery that a fault has lost is repeated after this time at the latest. */
export const WAIT_NS_MAX = 2e9;
/** With a shorter wait, a redelivery can replace a delivery that a busy group has yet to commit. */
export const STEADY_WAIT_NS = 1e9;
/** Older servers take a backoff only together with a limit. */
export const DELIVERIES_UNREACHED = 1_000_000;
/** No run lets a consumer idle for this long. */
export const INACTIVE_NS_MIN = 3_600e9;
/** By key: the values that are tested. Any other one is left out. */
const TESTED: Readonly<Record<string, readonly unknown[]>> = {
  ack_policy: ['explicit'],
  deliver_policy: ['all', 'new', 'last', 'last_per_subject'],
  replay_policy: ['instant'],
  opt_start_seq: [],
  opt_start_time: [],
  pause_until: [],
  headers_only: [],
  mem_storage: [],
  num_replicas: [],
  max_bytes: [],
  rate_limit_bps: [],
  priority_policy: ['overflow', 'prioritized'],
  priority_timeout: [],
};
/** The values that a server takes. It never sees one that is left out, so it cannot refuse a misspelt one. */
const POLICIES: Readonly<Record<string, readonly string[]>> = {
  ack_policy: ['explicit', 'all', 'none', 'flow_control'],
  deliver_policy: ['all', 'new', 'last', 'last_per_subject', 'by_start_sequence', 'by_start_time'],
  replay_policy: ['instant', 'original'],
  priority_policy: ['overflow', 'prioritized', 'pinned_client', 'none'],
};

/** Errors: usage. */
export function readConsumer(
  where: string,
  text: ConsumerText,
  readFile: ReadFile,
): ListedConsumer {
  if (typeof text === 'string') return text;
  const read = text.info === undefined ? {} : readInfo(`${where}.info`, text.info, readFile);
  checkPolicies(`${where}.config`, text.config ?? {});
  const config = withoutKeys({ ...read, ...text.config }, (_, value) => value === null);
  // No server would refuse these, since they are replaced.
  for (const key of ['ack_wait', 'backoff', 'inactive_threshold']) {
    const wrong = [config[key] ?? []].flat().find((each) => typeof each !== 'number');
    if (wrong !== undefined) throw ruleError(`${where}.config.${key}`, nanosecondsAdvice(wrong));
  }
  return { config };
}

export function consumerNameOf(consumer: ListedConsumer): string {
  if (typeof consumer === 'string') return consumer;
  return textOf(consumer.config['durable_name']) || textOf(consumer.config['name']);
}

/** Errors: usage. */
export function planConsumers(
  where: string,
  consumers: readonly ListedConsumer[],
  stream: Json,
): ConsumerPlan[] {
  if (consumers.length > CONSUMERS_MAX)
    throw ruleError(where, `a stream has at most ${CONSUMERS_MAX} consumers`);
  const names = consumers.map(consumerNameOf);
  if (names.includes('')) throw ruleError(where, 'each one needs a durable_name');
  const wrong = names.find((name, at) => !isStreamName(name) || names.indexOf(name) !== at);
  if (wrong !== undefined)
    throw usageError(where, wrong, 'a name of its own, without dots or spaces');
  return consumers.map((each, at) => planOf(each, names[at]!, stream));
}

/** Empty: it takes all subjects. */
export function filtersOf(consumer: ListedConsumer): string[] {
  const { filter_subject: one, filter_subjects: several } = configOf(consumer);
  return [one, several].flat().flatMap((filter) => textOf(filter) || []);
}

export function selects(consumer: ListedConsumer, subject: string): boolean {
  const filters = filtersOf(consumer);
  return filters.length === 0 || filters.some((filter) => matches(filter, subject));
}

function configOf(consumer: ListedConsumer): Json {
  return typeof consumer === 'string' ? {} : consumer.config;
}

function planOf(consumer: ListedConsumer, name: string, stream: Json): ConsumerPlan {
  const given = configOf(consumer);
  const isLeftOut = (key: string, value: unknown): boolean => {
    // A queue keeps a message whose deliveries are used up, even if its acknowledgement was only lost.
    if (key === 'max_deliver') return numberOf(value) > 0 && isQueue(stream);
    if (key === 'inactive_threshold') return numberOf(value) < INACTIVE_NS_MIN;
    if (key === 'priority_groups') return isLeftOut('priority_policy', given['priority_policy']);
    return TESTED[key]?.includes(value) === false;
  };
  const backoff = Array.isArray(given['backoff']) ? given['backoff'].map(numberOf) : [];
  const waits = { ack_wait: [numberOf(given['ack_wait'])], backoff };
  const config = {
    ...withoutKeys(given, isLeftOut),
    durable_name: name,
    ack_policy: 'explicit',
    ack_wait: Math.min(WAIT_NS_MAX, numberOf(given['ack_wait']) || WAIT_NS_MAX),
    ...(backoff.length > 0 && {
      backoff: backoff.map((wait) => Math.min(WAIT_NS_MAX, wait)),
      ...((isQueue(stream) || numberOf(given['max_deliver']) <= 0) && {
        max_deliver: DELIVERIES_UNREACHED,
      }),
    }),
  };
  const isReplaced = ([key, value]: [string, unknown]): boolean => {
    if (key === 'ack_wait' || key === 'backoff') return waits[key].some((ns) => ns > WAIT_NS_MAX);
    if (key === 'num_replicas' && value === replicasOf(stream)) return false;
    return isLeftOut(key, value) && (key === 'ack_policy' || isSet(value));
  };
  const hasStart = (given['deliver_policy'] ?? 'all') !== 'all';
  const replaced = Object.entries(given).filter(isReplaced);
  return {
    name,
    config,
    isNamedOnly: typeof consumer === 'string',
    // It is created before the first message, so every start is the same.
    untested: [
      ...new Set([...replaced.map(([key]) => key), ...(hasStart ? ['deliver_policy'] : [])]),
    ],
  };
}

/** Only for written values: a saved description may come from a server that knows more of them. */
function checkPolicies(where: string, config: Json): void {
  for (const [key, values] of Object.entries(POLICIES)) {
    const value = config[key] ?? null;
    if (value !== null && !values.includes(textOf(value)))
      throw usageError(`${where}.${key}`, value, `one of ${values.join(', ')}`);
  }
}

function readInfo(where: string, path: string, readFile: ReadFile): Json {
  const save = 'save the output of nats consumer info STREAM NAME --json';
  const { config } = readDescription(where, path, readFile, save);
  if (!('ack_policy' in config || 'durable_name' in config))
    throw ruleError(where, `${shownPath(path)} describes no consumer; ${save}`);
  const { metadata } = config;
  return isObject(metadata)
    ? { ...config, metadata: withoutKeys(objectOf(metadata), isServerMetadata) }
    : config;
}

/**
 * Draws the settings of generated streams and consumers. Most bugs need two ordinary settings
 * together, so each one is drawn by itself. A version gets only the keys that it knows.
 */
import type { Json } from '../base/json.js';
import type { Prng } from '../base/prng.js';
import { isAtLeast } from '../nats/version.js';
import { retentionOf, withoutKeys, type StreamConfig } from './config.js';
import type { ListedConsumer } from './workloads/consumer-config.js';
import { WORKLOADS } from './workloads/list.js';

export const NS_PER_SECOND = 1_000_000_000;

/** The first minor version of 2 that knows a key. */
const SINCE: Readonly<Record<string, number>> = {
  compression: 10,
  consumer_limits: 10,
  filter_subjects: 10,
  first_seq: 10,
  metadata: 10,
  subject_transform: 10,
  allow_msg_ttl: 11,
  priority_groups: 11,
  priority_policy: 11,
  subject_delete_marker_ttl: 11,
  allow_atomic: 12,
  allow_batched: 14,
};

type Draw = (prng: Prng, name: string) => Json;

/** An update may change these on every version that knows them. */
const CHANGEABLE: readonly Draw[] = [
  (prng) => ({ allow_direct: prng.chance('direct', 2, 3) }),
  (prng) => ({ compression: prng.pick('compression', ['s2', 's2', 'none']) }),
  // Below every `max_age` that is drawn.
  (prng) => ({ duplicate_window: prng.between('window', 20, 30) * NS_PER_SECOND }),
  (prng) => ({ metadata: { drawn: String(prng.below('metadata', 1_000)) } }),
];

const consumerLimits: Draw = () => ({ consumer_limits: { max_ack_pending: 1_000 } });

/** Older versions refuse to change these, at least for some streams. */
const CHANGEABLE_SINCE_15: readonly Draw[] = [
  consumerLimits,
  () => ({ allow_atomic: true }),
  () => ({ allow_batched: true }),
  () => ({ allow_msg_ttl: true }),
  (prng) => ({ max_consumers: prng.between('consumers', 50, 60) }),
];

const OF_STREAMS: readonly Draw[] = [
  ...CHANGEABLE,
  consumerLimits,
  () => ({ allow_batched: true }),
  (prng) => ({ [prng.pick('denied', ['deny_delete', 'deny_purge'])]: true }),
  (prng) => ({ first_seq: prng.between('first', 2, 100_000) }),
  () => ({ max_consumers: 20 }),
  (_, name) => ({ republish: { src: `${name}.>`, dest: `out.${name}.>` } }),
];
/** These keep workloads away, or weaken the check of sequences. */
const RARE: readonly Draw[] = [
  () => ({ allow_msg_ttl: true, subject_delete_marker_ttl: 2 * NS_PER_SECOND }),
  (_, name) => ({ subject_transform: { src: `${name}.*`, dest: `${name}.to.{{wildcard(1)}}` } }),
];

const OF_CONSUMERS: readonly Draw[] = [
  (prng) => ({ ack_wait: prng.pick('wait', [0.5, 1]) * NS_PER_SECOND }),
  () => ({ backoff: [NS_PER_SECOND, 2 * NS_PER_SECOND] }),
  () => ({ description: 'drawn', metadata: { drawn: 'yes' } }),
  (prng) => ({ max_ack_pending: prng.pick('pending', [1, 5, 100]) }),
  (prng) => ({ max_deliver: prng.pick('deliveries', [3, 5, 20]) }),
  () => ({ inactive_threshold: 7_200 * NS_PER_SECOND }),
  () => ({ sample_freq: '50%' }),
];
const OF_PULL: readonly Draw[] = [
  (prng) => ({ max_batch: prng.pick('batch', [1, 10]) }),
  () => ({ max_expires: NS_PER_SECOND }),
  () => ({ max_waiting: 4 }),
  () => ({ priority_groups: ['workers'], priority_policy: 'overflow' }),
];
const OF_PUSH: readonly Draw[] = [
  () => ({ deliver_group: 'workers' }),
  (prng) => ({ idle_heartbeat: NS_PER_SECOND, flow_control: prng.chance('flow', 1, 2) }),
];

/** The settings of a stream with clients, apart from its limits and replicas. */
export function drawSettings(prng: Prng, name: string, version: string): Json {
  const needs = Object.values(WORKLOADS).map((workload) => () => workload.needs);
  const settings: Json = {
    retention: prng.pick('retention', ['limits', 'limits', 'workqueue', 'interest']),
    ...someOf(prng, name, needs, 2),
    ...someOf(prng, name, OF_STREAMS, 4),
    ...someOf(prng, name, RARE, 8),
  };
  // A rollup is a purge, and so is a delete marker.
  const purges = 'allow_rollup_hdrs' in settings || 'subject_delete_marker_ttl' in settings;
  return knownTo(
    version,
    withoutKeys(settings, (key) => purges && key === 'deny_purge'),
  );
}

export function drawChanges(prng: Prng, version: string): Json {
  const description = `changed ${prng.below('description', 1_000)}`;
  const later = someOf(prng, '', CHANGEABLE_SINCE_15, 4);
  const changes = { description, ...someOf(prng, '', CHANGEABLE, 2) };
  return knownTo(version, { ...changes, ...(isAtLeast(version, [2, 15]) && later) });
}

/** One or two consumers. Those of a work queue must not share a subject. */
export function drawConsumers(prng: Prng, stream: StreamConfig, version: string): ListedConsumer[] {
  const prefix = `${stream.name}${'subject_transform' in stream ? '.to' : ''}`;
  const [a, b] = [`${prefix}.a`, `${prefix}.b`];
  const isWorkQueue = retentionOf(stream) === 'workqueue';
  const filters: readonly Json[] = prng.pick('filters', [
    [{}],
    [{ filter_subjects: [a, b] }],
    [{ filter_subject: a }, { filter_subject: b }],
    [{ filter_subject: a }, ...(isWorkQueue ? [] : [{}])],
  ]);
  return filters.map((filter, at) => {
    const isPush = prng.chance('push', 1, 3);
    const policy = prng.pick('policy', ['all', 'all', 'new', 'last']);
    const config = {
      durable_name: `c${at + 1}`,
      ...filter,
      ...(isPush && { deliver_subject: 'push' }),
      ...(!isWorkQueue && { deliver_policy: policy }),
      ...someOf(prng, '', [...OF_CONSUMERS, ...(isPush ? OF_PUSH : OF_PULL)], 4),
    };
    return { config: knownTo(version, config) };
  });
}

function someOf(prng: Prng, name: string, draws: readonly Draw[], oneIn: number): Json {
  const drawn = draws.filter(() => prng.chance('setting', 1, oneIn));
  return Object.fromEntries(drawn.flatMap((draw) => Object.entries(draw(prng, name))));
}

function knownTo(version: string, config: Json): Json {
  return withoutKeys(config, (key) => !isAtLeast(version, [2, SINCE[key] ?? 0]));
}

/**
 * Generates scenarios with `streams` from a seed: a configuration for each stream, and faults for
 * their cluster. A seed gives the same scenario for every version of the server, apart from the keys
 * that it does not know. The faults stay within what servers promise: no file is truncated and no store is wiped.
 */
import { maxOf } from '../base/collections.js';
import type { Json } from '../base/json.js';
import { slotsOf } from '../base/member.js';
import { toleratedOf } from '../base/membership.js';
import { createPrng, type Prng } from '../base/prng.js';
import { isAtLeast } from '../nats/version.js';
import {
  isInMemory,
  isQueue,
  originsOf,
  replicasOf,
  survivesRestart,
  writesLate,
  type StreamConfig,
} from './config.js';
import { drawChanges, drawConsumers, drawSettings, NS_PER_SECOND } from './draw.js';
import type { ExplicitScenario, ListedStream } from './plan.js';
import type { StreamFault } from './schema.js';

const ORIGINS = 4;
const MIRRORS = 6;
/** Streams with sources, and streams with consumers and workloads. */
const AGGREGATES = 2;
const USED = 6;
const FAULTS = { min: 2, max: 6 };
/** Faults begin within this time. Those that last take up to `LASTS_MS`, which outlasts an election. */
const BEGINS_MS = { min: 500, max: 20_000 };
const LASTS_MS = { min: 500, max: 15_000 };
const LAST_AT_MS = BEGINS_MS.max + LASTS_MS.max;
/** By then the others have elected a leader. Upstream: raft.go, maxElectionTimeoutDefault. */
const ELECTED_MS = 10_000;
/** From the fault of one server to that of the next, if each gets one. */
const TURN_MS = 4_000;

const AGGREGATE = 'A';
/** With this `max_bytes` a storage block has 32 kB. Upstream: stream.go, autoTuneFileStorageBlockSize. */
const SMALL_BLOCKS = { max_bytes: 120_000 };

const UNLIMITED = {
  max_msgs: -1,
  max_bytes: -1,
  max_msgs_per_subject: -1,
  max_msg_size: -1,
  max_age: 0,
  discard: 'old',
  discard_new_per_subject: false,
};

type Limit = (prng: Prng) => Json;

/** Small enough that a stream reaches them within a run. */
const REMOVING: readonly Limit[] = [
  (prng) => ({ max_msgs: prng.between('messages', 3, 30) }),
  (prng) => ({ max_bytes: prng.between('bytes', 3_000, 15_000) }),
  (prng) => ({ max_msgs_per_subject: prng.between('per subject', 1, 20) }),
  (prng) => ({ max_age: prng.between('age', 30, 60) * NS_PER_SECOND }),
];
const LIMITS: readonly Limit[] = [
  ...REMOVING,
  // One value, because servers refuse a mirror whose limit is below that of its origin.
  () => ({ max_msg_size: 1_000 }),
  (prng) => ({ max_msgs: prng.between('messages', 3, 30), discard: 'new' }),
];

interface Cluster {
  readonly prng: Prng;
  readonly servers: number;
  readonly names: readonly string[];
  /** Streams that have several replicas from start to end. */
  readonly replicated: readonly string[];
  /** Streams whose number of replicas may change. */
  readonly scalable: readonly string[];
}

type Generator = (cluster: Cluster) => StreamFault;

const CRASHES: readonly Generator[] = [
  (cluster) => ({ kill: anyServer(cluster), restartAfter: lasting(cluster) }),
  (cluster) => ({ kill: anyServer(cluster), restartAfter: lasting(cluster) }),
  (cluster) => ({ stop: anyServer(cluster), restartAfter: lasting(cluster) }),
  (cluster) => ({ stop: anyServer(cluster), lameDuck: true, restartAfter: lasting(cluster) }),
  (cluster) => ({ killAll: true, restartAfter: lasting(cluster) }),
];

const freeze: Generator = (cluster) => ({ freeze: anyServer(cluster), for: lasting(cluster) });

const partition: Generator = (cluster) => ({
  partition: `isolate:${anyServer(cluster)}`,
  for: lasting(cluster),
});

/** It outlasts most elections, and ends before a leader that was cut off gives up. */
function unevenPartition(prng: Prng, streams: readonly string[]): StreamFault {
  return {
    partition: 'isolate:leader',
    stream: prng.pick('stream', streams),
    for: `${prng.between('lasts', 7_000, 10_000)}ms`,
    systemDelay: `${prng.between('system', 1_000, 2_000)}ms`,
  };
}

const stepDown: Generator = ({ prng, replicated }) => ({
  stepDown: 'leader',
  stream: someOf(prng, replicated),
});

const changeLimits: Generator = ({ prng, names }) => ({
  update: { ...UNLIMITED, ...limitsOf(prng) },
  // Some limits refuse messages, which a stream with sources must not.
  stream: someOf(
    prng,
    names.filter((name) => !name.startsWith(AGGREGATE)),
    4,
  ),
});

const scale: Generator = ({ prng, scalable }) => ({
  update: { num_replicas: prng.pick('scale', [1, 3, 3]) },
  stream: someOf(prng, scalable),
});

/** @param version  of the server */
export function generateScenario(seed: number, version: string): ExplicitScenario {
  const prng = createPrng(seed).fork('streams');
  const servers = prng.pick('servers', [1, 3, 3, 3, 3, 3, 3, 5]);
  const drafts = Array.from({ length: ORIGINS + MIRRORS + AGGREGATES + USED }, (_, at) =>
    generateConfig(prng.fork(String(at)), at, servers, version),
  );
  const names = drafts.map(({ name }) => name);
  const scalable = servers === 1 ? [] : someOf(prng, names);
  const replicated = replicatedIn(drafts).filter((name) => !scalable.includes(name));
  const used = names.slice(-USED);
  const change = (): StreamFault => ({ update: drawChanges(prng, version), stream: used });
  // Many bugs show only at a restart after a change, so the first fault is one.
  const faults = [
    { ...change(), at: `${BEGINS_MS.min}ms` },
    ...faultsOf({ prng, servers, names, replicated, scalable }, used, change),
  ];
  const written = drafts.flatMap((draft) =>
    used.includes(draft.name) && replicated.includes(draft.name) && !isQueue(draft)
      ? draft.name
      : [],
  );
  // Two leaders at once need servers that are otherwise well, so this comes after the other faults.
  if (written.length > 0 && prng.chance('two leaders', 1, 3) && isAtLeast(version, [2, 10]))
    faults.push({ ...unevenPartition(prng, written), at: `${LAST_AT_MS}ms` });
  // A stream in memory survives only as long as most of its replicas do.
  const crashes = faults.filter((fault) => 'restartAfter' in fault);
  const survives = (name: string): boolean =>
    crashes.length === 0 ||
    (crashes.length === 1 && !('killAll' in crashes[0]!) && replicated.includes(name));
  const streams = drafts.map((draft, at): ListedStream => {
    const isInMemory = prng.chance('memory', 1, 3) && survives(draft.name);
    const config = { ...draft, ...(isInMemory && { storage: 'memory' }) };
    const publish = { rate: prng.pick('rate', [3, 6]), size: [16, 16, 200, 2_000] };
    if (!used.includes(draft.name)) return { config, ...(at < ORIGINS && { publish }) };
    const consumers = drawConsumers(prng.fork(draft.name), config, version);
    const hasSmallBlocks = draft['max_bytes'] === SMALL_BLOCKS.max_bytes;
    const fillBlocks = hasSmallBlocks ? 3 : Number(prng.chance('large block', 1, 6));
    return { config, publish, consumers, workloads: 'all', fillBlocks };
  });
  const name = `generated streams, seed ${seed}`;
  return { version: 1, name, seed, servers, duration: '10s', streams, faults };
}

/**
 * Faults for a user's streams. Any three seeds in a row have every kind that applies. In each run,
 * every stream meets an update that changes no behaviour, and a fault of one of its servers.
 */
export function generateFaults(
  seed: number,
  servers: number,
  streams: ExplicitScenario['streams'],
): StreamFault[] {
  const configs = streams.map(({ config }) => config);
  const prng = createPrng(seed).fork('faults of streams');
  const names = configs.map(({ name }) => name);
  const replicated = replicatedIn(configs);
  const cluster = { prng, servers, names, replicated, scalable: [] };
  const consumed = streams.flatMap(({ config: { name }, consumers = [] }) =>
    consumers.length > 0 && replicated.includes(name) ? name : [],
  );
  const at = (): StreamFault => ({ at: `${prng.between('at', BEGINS_MS.min, BEGINS_MS.max)}ms` });
  // Servers place streams at random, so only a role is sure to meet one.
  const aimed = (): StreamFault => ({ ...at(), stream: prng.pick('stream', names) });
  const crash = (kind: StreamFault): StreamFault => ({
    ...kind,
    ...aimed(),
    restartAfter: lasting(cluster),
  });
  // A stream in memory survives one crash at a time, if it has several replicas.
  const isVolatile = configs.some((config) => isInMemory(config) || writesLate(config));
  // A leader with one follower of five shows a quorum that is too small. Beside kills in turn it would leave no majority.
  const cutOff =
    servers < 5 || configs.some((config) => replicasOf(config) < servers)
      ? 'isolate:leader'
      : 'minority:with-leader';
  const hands: readonly (() => (StreamFault | false)[])[] = [
    () => [
      crash({ stop: 'leader', lameDuck: true }),
      { reload: 'leader', ...aimed() },
      servers > 1 && { metaStepDown: true, ...at() },
      ...scalings(configs, cluster, at()),
    ],
    () => [
      crash({ kill: 'leader' }),
      servers > 1 && { partition: cutOff, ...aimed(), for: lasting(cluster, ELECTED_MS) },
      consumed.length > 0 && { consumerStepDown: true, stream: consumed, ...at() },
    ],
    () => [
      crash({ stop: 'leader' }),
      !isVolatile && { killAll: true, ...at(), restartAfter: lasting(cluster) },
      { freeze: 'leader', ...aimed(), for: lasting(cluster) },
      replicated.length > 0 && { stepDown: 'leader', stream: replicated, ...at() },
    ],
  ];
  const update = { description: `updated by lockstep with seed ${seed}` };
  const faults = [
    { update, at: `${BEGINS_MS.min}ms` },
    ...hands[seed % hands.length]!(),
    !isVolatile && { ...prng.pick('further', [...CRASHES, freeze])(cluster), ...at() },
  ].filter((fault) => fault !== false);
  const survivesNoRestart = !configs.some(survivesRestart);
  const canMiss =
    configs.length > 1 &&
    configs.some((config) => replicasOf(config) < servers) &&
    !faults.some((fault) => 'killAll' in fault);
  return [
    ...faults.filter((fault) => !(survivesNoRestart && 'restartAfter' in fault)),
    ...(canMiss ? eachInTurn(cluster, isVolatile) : []),
    ...(seed % hands.length === 1 && !isVolatile ? lastOutage(configs, prng) : []),
  ];
}

/** The largest minority of a stream's replicas goes after the other faults, until the streams work without it. */
function lastOutage(configs: readonly StreamConfig[], prng: Prng): StreamFault[] {
  const spared = maxOf(configs.map((config) => toleratedOf(replicasOf(config))));
  if (spared === 0) return [];
  const largest = configs.filter((config) => toleratedOf(replicasOf(config)) === spared);
  const { name: stream } = prng.pick('stream', largest);
  const first = { kill: 'leader', stream, at: `${LAST_AT_MS}ms` };
  return spared === 1 ? [first] : [first, { kill: 'follower', stream, at: first.at }];
}

/** Meets every stream, wherever the servers have placed it. */
function eachInTurn({ prng, servers }: Cluster, isVolatile: boolean): StreamFault[] {
  // A server that the last outage has taken would miss its turn.
  const latestMs = Math.min(BEGINS_MS.max, LAST_AT_MS - servers * TURN_MS);
  const firstMs = prng.between('turns', BEGINS_MS.min, latestMs);
  const lasts = `${TURN_MS / 2}ms`;
  return slotsOf(servers).map((slot, turn) => ({
    ...(isVolatile ? { freeze: slot, for: lasts } : { kill: slot, restartAfter: lasts }),
    at: `${firstMs + turn * TURN_MS}ms`,
  }));
}

/** One stream gets another number of replicas. Copies are left to a recipe of their own. */
function scalings(
  configs: readonly StreamConfig[],
  { prng, servers }: Cluster,
  trigger: StreamFault,
): StreamFault[] {
  const scalable = configs.filter(
    (config) => originsOf(config).length === 0 && !isInMemory(config) && !writesLate(config),
  );
  if (servers === 1 || scalable.length === 0) return [];
  const config = prng.pick('scaled', scalable);
  const [stream, replicas] = [config.name, replicasOf(config)];
  const delay = `${prng.between('scaled for', LASTS_MS.min, LASTS_MS.max)}ms`;
  const away = {
    id: 'scale',
    update: { num_replicas: replicas === 1 ? 3 : 1 },
    stream,
    ...trigger,
  };
  // Only replicas that stay are read.
  if (replicas === 1 && prng.chance('stays scaled', 2, 3)) return [away];
  return [away, { update: { num_replicas: replicas }, stream, after: 'scale', delay }];
}

function generateConfig(prng: Prng, at: number, servers: number, version: string): StreamConfig {
  const isUsed = at >= ORIGINS + MIRRORS + AGGREGATES;
  const sizes = isUsed ? [1, 3, 3, 3, 5] : [1, 1, 1, 3, 3, 5];
  const replicas = { num_replicas: Math.min(servers, prng.pick('replicas', sizes)) };
  if (isUsed) {
    const name = `U${at - ORIGINS - MIRRORS - AGGREGATES + 1}`;
    const full = { max_msgs_per_subject: 5, discard: 'new', discard_new_per_subject: true };
    const limits = prng.pick('limits', [
      {},
      {},
      {},
      SMALL_BLOCKS,
      SMALL_BLOCKS,
      limitsOf(prng),
      limitsOf(prng),
      full,
    ]);
    const settings = drawSettings(prng, name, version);
    return { name, subjects: [`${name}.*`], ...replicas, ...limits, ...settings };
  }
  if (at < ORIGINS) {
    const name = `S${at + 1}`;
    // Half of the origins keep everything, so that their mirrors have to hold every message.
    const limits = at < ORIGINS / 2 ? {} : limitsOf(prng);
    return { name, subjects: [`${name}.*`], ...replicas, ...limits };
  }
  if (at >= ORIGINS + MIRRORS) {
    const first = 1 + prng.below('source', ORIGINS - 1);
    const filter = prng.chance('filter', 1, 2) && { filter_subject: `S${first}.a` };
    const sources = [{ name: `S${first}`, ...filter }, { name: `S${first + 1}` }];
    const limits = prng.chance('limited', 1, 3) && prng.pick('limit', REMOVING)(prng);
    return { name: `${AGGREGATE}${at - ORIGINS - MIRRORS + 1}`, sources, ...replicas, ...limits };
  }
  const origin = `S${1 + prng.below('origin', prng.pick('among', [ORIGINS / 2, ORIGINS]))}`;
  const filter = prng.chance('filter', 1, 2) && { filter_subject: `${origin}.a` };
  const mirror = { name: origin, ...filter };
  return { name: `M${at - ORIGINS + 1}`, mirror, ...replicas, ...limitsOf(prng) };
}

function limitsOf(prng: Prng): Json {
  return prng.chance('unlimited', 1, 4) ? {} : prng.pick('limit', LIMITS)(prng);
}

function faultsOf(cluster: Cluster, used: readonly string[], change: Generator): StreamFault[] {
  const { prng, servers, replicated, scalable } = cluster;
  const consumed = replicated.filter((name) => used.includes(name));
  const generators = [
    ...CRASHES,
    freeze,
    ...(servers === 1 ? [] : [partition, (): StreamFault => ({ metaStepDown: true })]),
    ...(replicated.length === 0 ? [] : [stepDown]),
    ...(consumed.length === 0
      ? []
      : [(): StreamFault => ({ consumerStepDown: true, stream: consumed })]),
    change,
    changeLimits,
    changeLimits,
    ...(scalable.length === 0 ? [] : [scale, scale, scale]),
  ];
  const times = Array.from({ length: prng.between('faults', FAULTS.min, FAULTS.max) }, () =>
    prng.between('at', BEGINS_MS.min, BEGINS_MS.max),
  );
  return times
    .sort((one, other) => one - other)
    .flatMap((atMs, at): StreamFault[] => {
      const fault = { ...prng.pick('kind', generators)(cluster), at: `${atMs}ms` };
      if (fault.update === undefined || prng.chance('undisturbed', 1, 3)) return [fault];
      // A crash while the servers still carry out the update.
      const id = `update${at + 1}`;
      return [
        { id, ...fault },
        { ...prng.pick('crash', CRASHES)(cluster), after: id },
      ];
    });
}

function replicatedIn(configs: readonly StreamConfig[]): string[] {
  return configs.filter((config) => replicasOf(config) > 1).map(({ name }) => name);
}

/** About one in `oneIn` of the names, and at least one. */
function someOf(prng: Prng, names: readonly string[], oneIn = 2): string[] {
  const sure = prng.pick('one', names);
  return names.filter((name) => prng.chance('some', 1, oneIn) || name === sure);
}

function anyServer({ prng, servers }: Cluster): string {
  return prng.pick('server', slotsOf(servers));
}

function lasting({ prng }: Cluster, leastMs = LASTS_MS.min): string {
  return `${prng.between('lasts', leastMs, LASTS_MS.max)}ms`;
}

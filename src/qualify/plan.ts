/** Turns a scenario with `streams` into a plan, or into one line that says what is wrong. */
import { ruleError, usageError, type LockstepError } from '../base/errors.js';
import { objectOf, textOf, type Json } from '../base/json.js';
import { FAULTS_MAX } from '../base/limits.js';
import { slotsOf } from '../base/member.js';
import { plain } from '../base/one-line.js';
import { parseCount, parsePositiveDuration, parseSize } from '../base/units.js';
import type { ReadFile, ScenarioSource, Where } from '../io/source.js';
import { nearest } from '../io/usage-errors.js';
import { CLUSTER_SIZES } from '../nats/servers/cluster.js';
import { checkReferences, type Written } from '../scenario/checks.js';
import { planFault } from '../scenario/faults/parse.js';
import { placed, TIME_LIMIT_DEFAULT_MS } from '../scenario/parse.js';
import { issueError } from '../scenario/schema-errors.js';
import type { FaultPlan } from '../scenario/types.js';
import { cannotOnServers } from '../testbed/effects.js';
import { matches } from '../verify/selection.js';
import {
  checkChanges,
  checkConsumerLimits,
  filled,
  hasSources,
  inputsOf,
  isQueue,
  originsOf,
  patternsOf,
  readStream,
  replicasOf,
  selectionOf,
} from './config.js';
import type { Described, StreamConfig } from './config.js';
import { generateFaults } from './generate.js';
import { SIZE_MIN } from './ledger.js';
import { examplesOf, samplesOf, type Samples } from './samples.js';
import { streamsScenarioSchema } from './schema.js';
import type { StreamFault, StreamsScenario, StreamText } from './schema.js';
import type { StallLimits } from './stall-limits.js';
import {
  consumerNameOf,
  filtersOf,
  planConsumers,
  readConsumer,
  selects,
} from './workloads/consumer-config.js';
import type { ConsumerPlan, ListedConsumer } from './workloads/consumer-config.js';
import { planWorkloads, type WorkloadsPlan } from './workloads/plan.js';

export const STREAMS_MAX = 200;
const QUEUE_CONSUMER = 'worker';
const BLOCKS = { min: 0, max: 10 };
const UNDESCRIBED: Described = { consumers: 0, retention: 'limits' };
const RATE = { default: 20, max: 1_000 };
/** The server's default `max_payload` is the upper limit. */
const SIZE = { default: 128, max: 1_048_576 };
const DURATION_DEFAULT = '5s';
/**
 * After an outage a mirror may take 20 s to miss its consumer, 30 s to give up on a request, and
 * 10 s more for each failure before it retries. Upstream: stream.go, calculateRetryBackoff. Other streams
 * wait only for elections. results/server-sweeps.md has the pauses of healthy servers.
 */
const STALL_DEFAULT_MS = { copies: 90_000, others: 40_000 };

export interface Load extends Samples {
  /** Messages a second. */
  readonly rate: number;
  readonly sizes: readonly number[];
}

export interface StreamPlan extends WorkloadsPlan {
  /** Its path in the scenario, for errors. */
  readonly where: string;
  readonly config: StreamConfig;
  /** Null: it copies other streams. */
  readonly load: Load | null;
  readonly consumers: readonly ConsumerPlan[];
  readonly fillBlocks: number;
  /** Whether another stream mirrors it, or has it as a source. */
  readonly isCopied: boolean;
  /** Whether no published subject reaches its transform, or one of the filters with which it copies. */
  readonly hasIdleFilter: boolean;
  readonly described: Described;
}

export interface StreamFaultPlan extends FaultPlan {
  readonly where: string;
  /** The names of the streams that it acts on. */
  readonly streams: readonly string[];
  /** False: they are all streams, by default. */
  readonly namesStreams: boolean;
}

/** A scenario that needs no other file, and lists all its streams and faults. */
export interface ExplicitScenario extends Omit<StreamsScenario, 'streams' | 'faults'> {
  readonly streams: ListedStream[];
  readonly faults: StreamFault[];
}

export interface ListedStream extends Pick<StreamText, 'publish' | 'workloads' | 'fillBlocks'> {
  readonly config: StreamConfig;
  readonly consumers?: ListedConsumer[];
}

export interface StreamsPlan {
  readonly scenario: ExplicitScenario;
  /** The place of a path in the user's file. */
  readonly placeOf: Where;
  /** Whether lockstep chose the streams and faults, so that not each stream has to meet one. */
  readonly isGenerated: boolean;
  readonly seed: number;
  readonly servers: number;
  /** The names of the origins that the scenario did not list. */
  readonly addedOrigins: readonly string[];
  /** Origins come before the streams that copy them. */
  readonly streams: readonly StreamPlan[];
  readonly faults: readonly StreamFaultPlan[];
  readonly durationMs: number;
  readonly stallAtMostMs: StallLimits;
  readonly timeLimitMs: number;
}

export interface PlanOptions {
  readonly readFile: ReadFile;
  /** Whether there is a second binary for the fault `upgrade`. */
  readonly canUpgrade: boolean;
}

/** Errors: usage. */
export function planStreams({ raw, where }: ScenarioSource, options: PlanOptions): StreamsPlan {
  return placed(where, () => {
    const result = streamsScenarioSchema.safeParse(raw);
    if (!result.success) throw issueError(result.error.issues, raw, streamsScenarioSchema);
    return { ...planOf(result.data, options), placeOf: where, isGenerated: false };
  });
}

/** Plans a scenario that lockstep itself generated or shrank. */
export function planExplicit(scenario: ExplicitScenario, canUpgrade: boolean): StreamsPlan {
  const source = { raw: scenario, where: () => scenario.name };
  return { ...planStreams(source, { readFile: () => '', canUpgrade }), isGenerated: true };
}

function planOf(
  scenario: StreamsScenario,
  { readFile, canUpgrade }: PlanOptions,
): Omit<StreamsPlan, 'placeOf' | 'isGenerated'> {
  const { servers: size = 3, duration = DURATION_DEFAULT, timeLimit, expect } = scenario;
  const servers = CLUSTER_SIZES.find((each) => String(each) === String(size));
  if (servers === undefined) throw usageError('servers', size, '1, 3 or 5');
  const seed = parseCount('seed', scenario.seed ?? 1, { min: 0 });
  if (scenario.streams.length > STREAMS_MAX)
    throw ruleError('streams', `a scenario has at most ${STREAMS_MAX} streams`);
  const read = scenario.streams.map((stream, at) => readStream(`streams[${at}]`, stream, readFile));
  const listed = scenario.streams.map((stream, at) =>
    listedOf(`streams[${at}]`, stream, read[at]!.config, readFile),
  );
  const configs = listed.map(({ config }) => config);
  const texts: ListedStream[] = [
    ...listed,
    ...missingOrigins(configs, servers).map((config) => ({ config })),
  ];
  const planned = texts.map((stream, at) => ({
    ...planStream(`streams[${at}]`, stream, texts, servers),
    described: read[at]?.described ?? UNDESCRIBED,
  }));
  const { faults: given = [] } = scenario;
  const faults = given === 'generated' ? generateFaults(seed, servers, listed) : given;
  const faultPlans = planFaults(faults, texts, { seed, replicas: servers, canUpgrade });
  const blocks = parseCount('fillBlocks', scenario.fillBlocks ?? 0, BLOCKS);
  const streams = planned.map((stream, at): StreamPlan => {
    const { where, config } = stream;
    const updated = faultPlans.flatMap(({ action, streams: names }) =>
      action.kind === 'update' && names.includes(config.name)
        ? { ...config, ...action.changes, name: config.name }
        : [],
    );
    const isCopied = configs.some((other) => originsOf(other).includes(config.name));
    const { workloads, fillBlocks = blocks } = texts[at]!;
    return {
      ...stream,
      isCopied,
      fillBlocks: parseCount(`${where}.fillBlocks`, fillBlocks, BLOCKS),
      ...planWorkloads(`${where}.workloads`, workloads, [config, ...updated], isCopied),
    };
  });
  const limitOf = (where: string, text: string | undefined, defaultMs: number): number =>
    text === undefined ? defaultMs : parsePositiveDuration(where, text);
  return {
    scenario: { ...scenario, seed, streams: texts, faults },
    seed,
    servers,
    streams: streams.toSorted((one, other) => Number(!one.load) - Number(!other.load)),
    addedOrigins: texts.slice(listed.length).map(({ config }) => config.name),
    faults: faultPlans,
    durationMs: parsePositiveDuration('duration', duration),
    stallAtMostMs: {
      copies: limitOf('expect.stallAtMost', expect?.stallAtMost, STALL_DEFAULT_MS.copies),
      others: limitOf('expect.stallAtMost', expect?.stallAtMost, STALL_DEFAULT_MS.others),
    },
    timeLimitMs: limitOf('timeLimit', timeLimit, TIME_LIMIT_DEFAULT_MS),
  };
}

/** An origin that the scenario does not list is an unlimited stream on every server. */
function missingOrigins(configs: readonly StreamConfig[], servers: number): StreamConfig[] {
  const named = new Set(configs.flatMap(originsOf));
  for (const { name } of configs) named.delete(name);
  return [...named].map((name) => {
    const selected = filtersOn(name, configs);
    const subjects = new Set([...selected.flatMap(examplesOf), `lockstep.${name}`]);
    return { name, subjects: [...subjects], num_replicas: servers };
  });
}

function planStream(
  where: string,
  stream: ListedStream,
  all: readonly ListedStream[],
  servers: number,
): Omit<StreamPlan, 'described' | 'fillBlocks' | 'isCopied' | keyof WorkloadsPlan> {
  const { config, publish } = stream;
  const consumers = planConsumers(`${where}.consumers`, stream.consumers ?? [], config);
  checkConsumerLimits(`${where}.config`, config, consumers.length);
  const named = (name: string) => all.find((other) => other.config.name === name);
  if (named(config.name) !== stream)
    throw ruleError(`${where}.config.name`, `another stream is named ${plain(config.name)}`);
  checkReplicas(`${where}.config`, replicasOf(config), servers);
  checkRepublish(where, config, all);
  const inputs = inputsOf(config).map((input) => ({ ...input, from: named(input.name)! }));
  const place = `${where}.config.${hasSources(config) ? 'sources' : 'mirror'}`;
  if (inputs.length > 0 && publish !== undefined)
    throw ruleError(`${where}.publish`, 'it copies another stream; move this key there');
  checkOrigins(
    place,
    config,
    inputs.map(({ from }) => from.config),
  );
  const loadIn = (each: ListedStream): Load => loadOf(`streams[${all.indexOf(each)}]`, each, all);
  const storedIn = (each: ListedStream): string[] =>
    loadIn(each).subjects.map((subject) => selectionOf(each.config).rewritten(subject)!);
  const unselected = (at: string, name: string): LockstepError =>
    ruleError(
      at,
      `it selects no published subject; add a matching one to publish.subjects of ${plain(name)}`,
    );
  const copied = inputs.flatMap(({ name, selection, from }) => {
    const selected = storedIn(from).filter((subject) => selection.selects(subject));
    if (selected.length === 0) throw unselected(place, name);
    return selected.map((subject) => selection.rewritten(subject)!);
  });
  const stored = inputs.length === 0 ? storedIn(stream) : copied;
  const idle = consumers.findIndex((each) => !stored.some((subject) => selects(each, subject)));
  if (idle !== -1) throw unselected(`${where}.consumers[${idle}]`, (inputs[0] ?? config).name);
  const isUnused = (filter: string): boolean => !stored.some((subject) => matches(filter, subject));
  const filtered = consumers.map((each) =>
    filtersOf(each).some(isUnused)
      ? { ...each, untested: [...each.untested, 'filter_subjects'] }
      : each,
  );
  const load = inputs.length === 0 ? loadIn(stream) : null;
  const hasIdleFilter = isAnyIdle(config, load, (name) => storedIn(named(name)!));
  return { where, config, consumers: filtered, load, hasIdleFilter };
}

/** Whether its transform, or a filter with which it copies, gets no message. @param storedIn  the subjects of an origin */
function isAnyIdle(config: Json, load: Load | null, storedIn: (name: string) => string[]): boolean {
  const isIdleOn = (subjects: readonly string[]) => (filter: string) =>
    !subjects.some((subject) => matches(filter, subject));
  const inputs = inputsOf({ ...config, subject_transform: undefined });
  const arriving = inputs.flatMap(({ name, selection }) =>
    storedIn(name).flatMap((each) => (selection.selects(each) ? selection.rewritten(each)! : [])),
  );
  return (
    inputs.some(({ name, selection }) => selection.subjects.some(isIdleOn(storedIn(name)))) ||
    transformedBy(config).some(isIdleOn(load?.subjects ?? arriving))
  );
}

function checkOrigins(where: string, config: Json, origins: readonly StreamConfig[]): void {
  if (new Set(origins).size < origins.length)
    throw ruleError(where, 'lockstep tests each source only once; leave out the others');
  for (const origin of origins) {
    const name = plain(origin.name);
    if (originsOf(origin).length > 0)
      throw ruleError(where, `${name} is a copy itself; name a stream that takes messages`);
    if (isQueue(config) || isQueue(origin))
      throw ruleError(where, `lockstep tests a copy only if it and ${name} have retention: limits`);
  }
}

/** The filters with which other streams copy this one. */
function filtersOn(name: string, configs: readonly StreamConfig[]): string[] {
  return configs
    .flatMap(inputsOf)
    .flatMap((each) => (each.name === name ? each.selection.subjects : []));
}

/** A work queue or an interest stream needs a consumer, or it removes nothing. */
function listedOf(
  where: string,
  text: StreamText,
  config: StreamConfig,
  readFile: ReadFile,
): ListedStream {
  const given = (text.consumers ?? []).map((each, at) =>
    readConsumer(`${where}.consumers[${at}]`, each, readFile),
  );
  const consumers = given.length === 0 && isQueue(config) ? [QUEUE_CONSUMER] : given;
  return {
    config,
    ...(text.publish && { publish: text.publish }),
    ...(consumers.length > 0 && { consumers }),
    ...(text.workloads && { workloads: text.workloads }),
    ...(text.fillBlocks !== undefined && { fillBlocks: text.fillBlocks }),
  };
}

/** The `src` of its own transform, if it has one. */
function transformedBy(config: Json): string[] {
  const src = textOf(objectOf(config['subject_transform'])['src']);
  return src === '' ? [] : [src];
}

function loadOf(where: string, stream: ListedStream, all: readonly ListedStream[]): Load {
  const { config, publish = {} } = stream;
  const patterns = patternsOf(config);
  const isTaken = (subject: string): boolean =>
    !/[\s*>]/.test(subject) && patterns.some((pattern) => matches(pattern, subject));
  const stray = publish.subjects?.find((subject) => !isTaken(subject));
  if (stray !== undefined)
    throw usageError(`${where}.publish.subjects`, stray, "one of the stream's subjects");
  const copies = all.filter((other) => originsOf(other.config).includes(config.name));
  const filters = [
    ...filtersOn(
      config.name,
      copies.map((copy) => copy.config),
    ),
    ...[stream, ...copies].flatMap(({ consumers = [] }) => consumers.flatMap(filtersOf)),
    ...[stream, ...copies].flatMap((each) => transformedBy(each.config)),
  ];
  const sizes = [publish.size ?? SIZE.default].flat().map((text) => {
    const bytes = parseSize(`${where}.publish.size`, text);
    if (bytes >= SIZE_MIN && bytes <= SIZE.max) return bytes;
    throw usageError(`${where}.publish.size`, text, `a size from ${SIZE_MIN} bytes to 1MiB`);
  });
  const { rate = RATE.default } = publish;
  return {
    rate: parseCount(`${where}.publish.rate`, rate, { min: 1, max: RATE.max }),
    sizes,
    ...(publish.subjects
      ? { subjects: publish.subjects, wildcards: [] }
      : samplesOf(patterns, filters)),
  };
}

/** Errors: usage, if a stream would pass its messages on to another one of the scenario. */
function checkRepublish(where: string, config: StreamConfig, all: readonly ListedStream[]): void {
  const dest = textOf(objectOf(config['republish'])['dest']).replaceAll(/\{\{.*?\}\}|\$\d+/g, '*');
  const takes = ({ config: other }: ListedStream): boolean =>
    !('mirror' in other) &&
    patternsOf(other).some(
      (pattern) => matches(pattern, filled(dest, 'a')) || matches(dest, filled(pattern, 'a')),
    );
  const taker = dest === '' || dest === '>' ? undefined : all.find(takes);
  if (taker === undefined) return;
  const rule = `${plain(taker.config.name)} would store these messages too; write republish: null`;
  throw ruleError(`${where}.config.republish`, rule);
}

function planFaults(
  faults: readonly StreamFault[],
  streams: readonly ListedStream[],
  run: { readonly seed: number; readonly replicas: number; readonly canUpgrade: boolean },
): StreamFaultPlan[] {
  const names = streams.map(({ config }) => config.name);
  const planned: StreamFaultPlan[] = [];
  for (const [at, fault] of faults.entries()) {
    const where = `faults[${at}]`;
    const own = [fault.stream ?? names].flat();
    const stray = own.find((name) => !names.includes(name));
    if (stray !== undefined)
      throw usageError(
        `${where}.stream`,
        stray,
        `a stream of the scenario${nearest(stray, names)}`,
      );
    for (const plan of planFault(where, fault, slotsOf(run.replicas), run))
      planned.push({ ...plan, where, streams: own, namesStreams: fault.stream !== undefined });
    if (planned.length > FAULTS_MAX)
      throw ruleError(where, `a scenario has at most ${FAULTS_MAX} faults, repetitions counted`);
    const { action } = planned.at(-1)!;
    const why = cannotOnServers(action, { ...run, ownership: 'managed', workload: 'streams' });
    if (why !== null) throw ruleError(where, `${action.kind} cannot happen: ${why}`);
    if (action.kind === 'consumerStepDown') {
      const known = streams.flatMap(({ config, consumers = [] }) =>
        own.includes(config.name) ? consumers.map(consumerNameOf) : [],
      );
      checkStepDown(`${where}.consumerStepDown`, action.consumer, known);
    }
    if (action.kind !== 'update') continue;
    for (const { config, consumers = [] } of streams) {
      if (!own.includes(config.name)) continue;
      checkChanges(`${where}.update`, action.changes, config);
      checkConsumerLimits(`${where}.update`, { ...config, ...action.changes }, consumers.length);
    }
    checkReplicas(`${where}.update`, replicasOf(action.changes), run.replicas);
  }
  checkReferences(planned.map((plan): Written => ({ where: plan.where, plan })));
  return planned;
}

function checkStepDown(where: string, consumer: string | null, known: readonly string[]): void {
  if (known.length === 0)
    throw ruleError(where, 'its streams have no consumer; add consumers: [NAME] to one');
  if (consumer !== null && !known.includes(consumer))
    throw usageError(where, consumer, `a consumer of its streams${nearest(consumer, known)}`);
}

function checkReplicas(where: string, replicas: number, servers: number): void {
  if (replicas <= servers) return;
  const rule = `${replicas} replicas need as many servers, and the scenario has ${servers}`;
  throw ruleError(`${where}.num_replicas`, rule);
}

/** What runs with `streams` did not test, for the last line of a pass. */
import { getOrInsert } from '../base/collections.js';
import type { Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { counted, duration, grouped, listed } from '../base/text.js';
import {
  factsOfConfig,
  FULL,
  hasSources,
  isInMemory,
  isQueue,
  isSet,
  refusingLimits,
  replicasOf,
  retentionOf,
  type StreamConfig,
} from './config.js';
import { UNSETTLED_MS } from './disturbances.js';
import { HEADER_FROM_SIZE } from './ledger.js';
import { removesMessages } from './limits.js';
import type { StreamFaultPlan, StreamPlan, StreamsPlan } from './plan.js';
import { PERMANENT_ERRORS } from './refusals.js';
import type { StreamsSummary } from './run.js';
import {
  CONSUMER_KEY,
  OPEN_AT_FAULTS,
  SINGLE_PUSHES,
  SLOW_COMMITS,
  WAITING_PULL,
} from './workloads/consumer.js';
import { DEPTHS } from './workloads/deletes.js';
import { UNUPDATED } from './workloads/lifecycle.js';
import { WORKLOADS } from './workloads/list.js';
import { IDS_AT_ONCE } from './workloads/message-ids.js';
import { MARKER_EXPIRY } from './workloads/time-to-live.js';

const NAMES_SHOWN = 3;

const FAULTS: readonly string[] = [
  'kill',
  'stop',
  'lame duck',
  'killAll',
  'wipe',
  'freeze',
  'partition',
  'stepDown',
  'metaStepDown',
  'update',
  'scaling',
  'upgrade',
  'reload',
  'truncate',
  'consumerStepDown',
];
const DEPOSING = 'two leaders at once';
const SINGLE_REPLICA = 'step-downs';
const OVERTAKEN = 'missing messages';
const SKIPPED = 'skips by consumers';
const EARLY_LOSS = 'early losses and extra messages';
export const WHEN_FULL = 'the refusals';
const REPEATED = 'redeliveries';
export const SEVERAL_BLOCKS = 'several storage blocks';
const BLOCKS_OF_A_QUEUE = 'a backlog of several storage blocks';
export const CHANGED_BLOCKS = 'changes to the full blocks';
export const LATER_FILES = 'the files written after a restart';
export const LIFTED = 'the later checks within the limits';
export const BLOCKED_COPY = 'stalls of the copying within the limits';
export const DUE_MARKERS = 'the writing of delete markers';
export const DEPARTED = 'the content of former replicas';
export const EMPTIED = 'the counts and the gets';
export const BACKLOG = 'a backlog through a fault';
export const FOLLOWERS_BACKLOG = "the followers' backlog";
export const DRAINING = 'faults without a backlog';
export const EMPTY_RESTART = 'a restart of the empty queue';
export const UNREACHED_LIMITS = 'the limits';
export const INFO = 'the info';
export const TAIL_ORDER = 'the order of ephemeral deliveries';
export const CALM_WORK = 'some work without a fault';
export const SLOW_FAULT = 'some checks during a fault';
export const OLD_CONNECTIONS = 'old connections';
export const RETURNS = 'lasting removals';
export const UNCONFIRMED = 'a difference in one reading';
const IDLE_FILTER = 'a filter or a transform';
export const ACCOUNTING = 'the limits of servers and accounts';
export const MIXED_WORK = 'some work between two upgrades';
export const MIXED_KINDS = 'some kinds of request between two upgrades';
export const NEW_LEADER = 'a leader of the new version between two upgrades';
export const OLD_LEADER = 'a leader of the old version between two upgrades';
export const OUTAGES = {
  none: 'work without one replica',
  leader: 'work without the leader',
  failing: 'some work in an outage',
  scaling: 'an outage soon after a scaling',
} as const;
const FOLLOWERS_CONTENT = 'the content of the followers';
/** A run with one replica names none of these, and does not test them either. */
const OF_REPLICAS = [
  DEPOSING,
  OUTAGES.none,
  OUTAGES.leader,
  FOLLOWERS_CONTENT,
  NEW_LEADER,
  OLD_LEADER,
];
export const UNFINISHED_SCALING = 'finished scaling';
/** The same for a run without the fault. */
const NEED_A_FAULT = new Map([
  [MIXED_KINDS, 'upgrade'],
  [NEW_LEADER, 'upgrade'],
  [OLD_LEADER, 'upgrade'],
  [DEPARTED, 'scaling'],
  [UNFINISHED_SCALING, 'scaling'],
]);
const LEFT_OUT = 'left out of the scenario';
/** These topics go without saying if all the others are open too. */
const IMPLIED_BY = new Map([
  [DEPOSING, ['freeze', 'partition']],
  [OUTAGES.none, ['kill', 'stop', 'lame duck', 'wipe', 'freeze']],
  [OUTAGES.leader, [OUTAGES.none]],
  [LATER_FILES, ['kill', 'stop', 'lame duck', 'killAll', 'wipe', 'upgrade', 'truncate']],
  [EMPTY_RESTART, [DRAINING]],
  [OPEN_AT_FAULTS, [BACKLOG]],
]);
/** These topics get a text of their own, with this remark. */
const REMARKS = new Map([
  [SINGLE_REPLICA, ' (one replica)'],
  [DEPOSING, ' (no leader that was cut off came back after another was elected)'],
  [OVERTAKEN, ' (the origin can have removed them first)'],
  [SKIPPED, ' (the worker missed messages, which were removed or used up)'],
  [WHEN_FULL, ' (no publish was refused as full since the last fault)'],
  [REPEATED, ' (acknowledged messages came again, which a fault can explain)'],
  [SLOW_COMMITS, ' (some were lost without a fault; repeat the run on a quiet machine)'],
  [CALM_WORK, ' (it failed, paused or fell behind for a time, without making a stall)'],
  [
    SLOW_FAULT,
    ` (a step-down or a scaling took more than ${duration(UNSETTLED_MS.after, 0)}, as it can beside another fault, and limits and deliveries were not judged in that time)`,
  ],
  [
    MARKER_EXPIRY,
    ' (the run did not outlast one that it read, or a limit or a client can have removed it)',
  ],
  [OLD_CONNECTIONS, ' (one broke while its server was running)'],
  [PERMANENT_ERRORS, ' (they were permanent, and no limit of the stream explains them)'],
  [IDS_AT_ONCE, ' (the second one failed, or got no response)'],
  [RETURNS, ' (messages came back that every replica had dropped)'],
  [IDLE_FILTER, ' (no published subject reaches it: set publish.subjects)'],
  [ACCOUNTING, ' (a server counts other bytes as used or reserved than its streams explain)'],
  [UNCONFIRMED, ' (the next one did not show it)'],
  [MIXED_WORK, ' (it was not tried, or failed or fell behind without making a stall)'],
  [MIXED_KINDS, ' (a workload did not draw them)'],
  [NEW_LEADER, ' (in the stream or a consumer, none needed old servers to the end of a wait)'],
  [OLD_LEADER, ' (in the stream or a consumer, none needed new servers to the end of a wait)'],
  [LIFTED, ' (lockstep lifts them after the faults, which can repair damage)'],
  [BLOCKED_COPY, ' (they can have refused a message)'],
  [DUE_MARKERS, ' (messages can have expired, but none had to leave one)'],
  [EMPTIED, ' (no message had to stay through a reading)'],
  [BACKLOG, ' (an odd seed keeps one, if the limits allow it)'],
  [FOLLOWERS_BACKLOG, ' (their counts included other messages)'],
  [DRAINING, ' (an even seed keeps none)'],
  [EMPTY_RESTART, ' (an even seed empties it for its first kill and stop)'],
  [OPEN_AT_FAULTS, ' (with an odd seed the workers keep one, if the limits allow it)'],
  [DEPTHS.deep, ' (an even seed has them)'],
  [DEPTHS.spared, ' (they were not read; with a wildcard, an odd seed spares some)'],
  [UNUPDATED, ' (an odd seed updates them first)'],
  [INFO, ' (it gave no steady state of a replica that was read)'],
  [TAIL_ORDER, ' (no two in a row came away from a fault)'],
  [OUTAGES.none, ' (add a kill without restartAfter)'],
  [SEVERAL_BLOCKS, ' (set fillBlocks)'],
  [FOLLOWERS_CONTENT, ' (those of a queue or an empty stream cannot be read)'],
  [LATER_FILES, ' (restart a server twice)'],
  [CHANGED_BLOCKS, ' (a limit, compression, a removal or a failed publish has prevented some)'],
  [
    OUTAGES.scaling,
    ` (work is required from ${duration(UNSETTLED_MS.after, 0)} after the replicas have caught up)`,
  ],
  [OUTAGES.leader, ' (only followers stayed away for long enough)'],
  [
    OUTAGES.failing,
    ' (it failed, paused or fell behind after the election, without making a stall)',
  ],
  [EARLY_LOSS, ' (where a removal or a marker can hide them)'],
]);
/** Checks that the course of a run can prevent. */
export const SKIPPABLE = {
  content: 'the content',
  afterStall: 'the checks after the stall',
  behindSymptoms: 'damage behind the symptoms',
  expiry: 'the expiry of the last messages',
  newestOfOrigin: 'the newest message of an origin',
  emptyInfo: 'the info of an emptied stream',
  writes: 'writes during the faults',
  contentWithinLimits: 'the content within the limits',
  lastValues: 'the last values of the load',
  removalsWithinLimits: 'the removals within the limits',
} as const;
/** The topics that a comparison counts, each with what has happened. */
export const INCIDENTS: ReadonlyMap<string, string> = new Map([
  [CALM_WORK, 'work failed, paused or fell behind without a fault'],
  [OLD_CONNECTIONS, 'a connection broke while its server was running'],
  [PERMANENT_ERRORS, 'a publish got a permanent error that no limit explains'],
  [IDS_AT_ONCE, 'the second of two publishes of an id at once failed'],
  [SKIPPABLE.emptyInfo, 'an emptied stream gave no info'],
  [RETURNS, 'messages came back that every replica had dropped'],
  [ACCOUNTING, 'a server counted other bytes as used or reserved than its streams explain'],
  [UNCONFIRMED, 'one reading showed a difference'],
  [MIXED_WORK, 'work failed, fell behind or was not tried between two upgrades'],
  [OUTAGES.failing, 'work failed, paused or fell behind in an outage'],
]);
/** What went wrong in a run, or can have, with an excuse. No other run makes up for that. */
const EXCUSED = [
  ...INCIDENTS.keys(),
  OVERTAKEN,
  SKIPPED,
  REPEATED,
  EARLY_LOSS,
  SLOW_FAULT,
  SLOW_COMMITS,
  SKIPPABLE.writes,
  SKIPPABLE.expiry,
  SKIPPABLE.newestOfOrigin,
  SKIPPABLE.contentWithinLimits,
  SKIPPABLE.lastValues,
];
/** The checks that one run can make for another. */
const CHECKS: readonly string[] = [
  ...Object.values(SKIPPABLE),
  MARKER_EXPIRY,
  DUE_MARKERS,
  MIXED_KINDS,
  NEW_LEADER,
  OLD_LEADER,
  CHANGED_BLOCKS,
  BACKLOG,
  FOLLOWERS_BACKLOG,
  INFO,
];
/** What clients do with some streams, and no run does. */
const NEVER_TESTED: Readonly<Record<string, (config: StreamConfig) => boolean>> = {
  'direct reads': ({ name }) => name.startsWith('KV_'),
  watchers: ({ name }) => name.startsWith('KV_'),
  'direct publishes': (config) => hasSources(config) && isSet(config['subjects']),
  'reads and writes of objects': ({ name }) => name.startsWith('OBJ_'),
  schedules: (config) => config['allow_msg_schedules'] === true,
  'fast batches': (config) => config['allow_batched'] === true,
  'republished messages': (config) => config['republish'] !== undefined,
};
/** The last text of every pass. */
const ALL_ELSE = "what no run tests (lockstep's docs/stream-checks.md#what-is-not-tested)";

/** By stream: the topics that were not tested. */
export type Untested = ReadonlyMap<string, readonly string[]>;

/** The fields of a summary that say what was not tested. */
export interface NotTested {
  readonly notTested: readonly string[];
  /** The topics of each stream. Those texts shorten a long list of names. */
  readonly notTestedByStream: Readonly<Record<string, readonly string[]>>;
}

/** @param others  texts that come first */
export function notTestedOf(untested: Untested, others: readonly string[] = []): NotTested {
  return {
    notTested: [...others, ...untestedTexts(untested)],
    notTestedByStream: Object.fromEntries(untested),
  };
}

/** @param noted  the topics that only the run itself knows */
export function untestedOf(
  plan: StreamsPlan,
  summary: Pick<StreamsSummary, 'faults' | 'streams' | 'blocks'>,
  noted: Untested,
  hasFollowerStates = true,
): Untested {
  const planned = new Map(plan.faults.map((fault) => [fault.id, fault]));
  const movesConsumers = summary.faults.some(
    ({ kind, met }) => kind === 'consumerStepDown' && met.length > 0,
  );
  const entries = plan.streams.map((stream): [string, string[]] => {
    const { config, consumers } = stream;
    const { name } = config;
    const faults = summary.faults.filter(({ met }) => met.includes(name));
    const whole = faults.filter(({ wasCutShort }) => wasCutShort !== true);
    const met = new Set(whole.flatMap(({ id }) => topicsOf(planned.get(id)!, config)));
    const isMoved = ({ name }: { name: string }): boolean =>
      faults.some(({ kind, consumer = name }) => kind === 'consumerStepDown' && consumer === name);
    if (!consumers.every(isMoved)) met.delete('consumerStepDown');
    else if (consumers.length === 0 && movesConsumers) met.add('consumerStepDown');
    const idle = summary.faults.filter(
      ({ id, changedNothing }) =>
        changedNothing === true && !plan.isGenerated && planned.get(id)!.streams.includes(name),
    );
    const configs: Json[] = [config];
    for (const { action } of faults.map(({ id }) => planned.get(id)!))
      if (action.kind === 'update') configs.push({ ...configs.at(-1), ...action.changes });
    const isReplicated = configs.some((each) => replicasOf(each) > 1);
    const wasDeposed = faults.some(({ deposed }) => deposed?.includes(name));
    const result = summary.streams.find((each) => each.name === name);
    const isAlone = replicasOf(config) === 1 && !met.has('stepDown');
    const hasRemoved = (result?.removedByLimits ?? 0) > 0;
    const hasHeld = result?.verdict === 'held';
    const read = result?.consumers ?? [];
    const topics = [
      ...FAULTS.filter((fault) => !met.has(fault)),
      ...(consumers.some(isMoved) ? consumers.filter((each) => !isMoved(each)) : []).map(
        (each) => `a step-down of the consumer ${each.name}`,
      ),
      ...idle.map(({ id }) => `the update ${id} (it changed nothing)`),
      isAlone && SINGLE_REPLICA,
      isReplicated && !wasDeposed && DEPOSING,
      ...(noted.get(name) ?? []),
      (result?.servers.length ?? 0) === 0 && SKIPPABLE.content,
      (result?.symptoms.length ?? 0) > 0 && SKIPPABLE.behindSymptoms,
      (isQueue(config) || result?.matched === 0) && isReplicated && FOLLOWERS_CONTENT,
      !hasFollowerStates && read.length > 0 && isReplicated && `${CONSUMER_KEY}followers`,
      (result?.removedByOrigin ?? 0) > 0 && OVERTAKEN,
      hasHeld && read.some(({ missed }) => missed > 0) && SKIPPED,
      hasHeld && read.some(({ repeated }) => repeated > 0) && REPEATED,
      !hasRemoved && removesMessages({ facts: factsOfConfig(config) }) && UNREACHED_LIMITS,
      configs.some((each) => refusingLimits(each).has(FULL)) &&
        (result?.refusedAsFull ?? 0) === 0 &&
        WHEN_FULL,
      hasRemoved &&
        (hasSources(config) || configs.some((each) => isSet(each['subject_delete_marker_ttl']))) &&
        EARLY_LOSS,
      !isInMemory(config) &&
        (summary.blocks[name] ?? 0) < 2 &&
        (isQueue(config) ? BLOCKS_OF_A_QUEUE : SEVERAL_BLOCKS),
      ...featuresOf(stream),
    ];
    return [name, [...new Set(topics)].filter((topic) => topic !== false)];
  });
  const { leftOut = [] } = plan.scenario;
  return new Map([
    ...leftOut.map((name): [string, string[]] => [plain(name), [LEFT_OUT]]),
    ...entries,
  ]);
}

/** What none of the runs tested. Streams of the same name count as one. */
export function untestedByAll(runs: Iterable<Untested>): Untested {
  const common = new Map<string, readonly string[]>();
  for (const run of runs) {
    for (const [stream, own] of run) {
      // A run that has not read a stream has not made its later checks either.
      const topics = own.includes(SKIPPABLE.content) ? [...own, SKIPPABLE.afterStall] : own;
      const earlier = common.get(stream) ?? topics;
      const isOpen = (topic: string): boolean =>
        holdsForAll(topic) || (leavesOpen(earlier, topic) && leavesOpen(topics, topic));
      common.set(stream, [...new Set([...earlier, ...topics])].filter(isOpen));
    }
  }
  for (const [stream, topics] of common) {
    const isImplied = (each: string): boolean =>
      each === SKIPPABLE.afterStall && topics.includes(SKIPPABLE.content);
    common.set(
      stream,
      topics.filter((each) => !isImplied(each)),
    );
  }
  return common;
}

function leavesOpen(topics: readonly string[], topic: string): boolean {
  const fault = NEED_A_FAULT.get(topic);
  if (fault !== undefined && topics.includes(fault)) return true;
  return topics.includes(topic) || (topics.includes(SINGLE_REPLICA) && OF_REPLICAS.includes(topic));
}

/** A run that does not name a feature has a stream without it. */
function holdsForAll(topic: string): boolean {
  const isOfConsumer = [CONSUMER_KEY, SINGLE_PUSHES, WAITING_PULL].some((start) =>
    topic.startsWith(start),
  );
  return EXCUSED.includes(topic) || isOfConsumer || topic === IDLE_FILTER || topic in NEVER_TESTED;
}

/** The checks that the runs of this row have all left out, and that other runs have made. */
export function skippedTexts(row: string, some: Untested, all: Untested): string[] {
  const skipped = [...some].map(([stream, topics]): [string, string[]] => [
    stream,
    topics.filter((topic) => CHECKS.includes(topic) && all.get(stream)?.includes(topic) !== true),
  ]);
  return groupsOf(new Map(skipped)).map(
    ({ topics, streams }) =>
      `${topicsText(topics)} of ${namesText(streams)} in ${row}${REMARKS.get(topics[0]!) ?? ''}`,
  );
}

/** What `some` runs did not test, apart from the faults that the rest of `all` had, and what holds for all. */
export function withFaultsOf(some: Untested, all: Untested): Untested {
  return new Map(
    [...all].map(([stream, topics]) => {
      const isOpen = (topic: string): boolean => topics.includes(topic) || !FAULTS.includes(topic);
      return [stream, [...new Set([...(some.get(stream) ?? []).filter(isOpen), ...topics])]];
    }),
  );
}

/**
 * Topics that concern the same streams share a text: `kill and freeze of ORDERS`. Those of all
 * streams come first, and name none.
 */
export function untestedTexts(untested: Untested): string[] {
  const groups = groupsOf(untested);
  const leftOut = groups.find(({ topics }) => topics.includes(LEFT_OUT))?.streams ?? [];
  const ofAll: string[] = [];
  const ofSome: string[] = [];
  for (const { topics, streams } of groups.filter((each) => each.streams !== leftOut)) {
    const remark = REMARKS.get(topics[0]!) ?? '';
    // Their step-downs have a text of their own.
    const areAlone = streams.every((stream) => untested.get(stream)!.includes(SINGLE_REPLICA));
    const named = topics.filter((topic) => topic !== 'stepDown' || !areAlone);
    if (named.length === 0) continue;
    if (streams.length + leftOut.length === untested.size)
      ofAll.push(`${faultsHad(topics) ?? topicsText(named)}${remark}`);
    else ofSome.push(`${topicsText(named)} of ${namesText(streams)}${remark}`);
  }
  const absent = leftOut.length === 0 ? [] : [`${leftOut.join(', ')} (${LEFT_OUT})`];
  return [...absent, ...ofAll, ...ofSome, ALL_ELSE];
}

function groupsOf(untested: Untested): { topics: string[]; streams: string[] }[] {
  const streamsOf = new Map<string, string[]>();
  for (const [stream, topics] of untested) {
    const isImplied = (topic: string): boolean =>
      IMPLIED_BY.get(topic)?.every((each) => topics.includes(each)) === true;
    for (const topic of topics.filter((each) => !isImplied(each)))
      getOrInsert(streamsOf, topic, () => []).push(stream);
  }
  const groups = new Map<string, { topics: string[]; streams: string[] }>();
  for (const [topic, streams] of streamsOf) {
    const key = `${kindOf(topic)} ${streams.join()}`;
    getOrInsert(groups, key, () => ({ topics: [], streams })).topics.push(topic);
  }
  return [...groups.values()];
}

/** Only topics of one kind share a text. */
function kindOf(topic: string): string {
  if (REMARKS.has(topic)) return topic;
  if (topic.startsWith(CONSUMER_KEY)) return CONSUMER_KEY;
  return FAULTS.includes(topic) ? 'fault' : 'feature';
}

/** If the run left out most kinds of fault, names those that it had. */
function faultsHad(topics: readonly string[]): string | null {
  const others = FAULTS.filter((fault) => !topics.includes(fault));
  if (others.length >= FAULTS.length / 2) return null;
  return others.length === 0 ? 'faults' : `faults other than ${listed(others)}`;
}

function topicsText(topics: readonly string[]): string {
  return listed(topics.map((topic, at) => (at === 0 ? topic : topic.replace(CONSUMER_KEY, ''))));
}

function topicsOf({ action, streams }: StreamFaultPlan, config: StreamConfig): string[] {
  const isCut = streams.includes(config.name) && !isInMemory(config);
  if (action.kind === 'truncate' && !isCut) return ['kill'];
  if (action.kind === 'killAll') return ['killAll', 'kill'];
  if (action.kind === 'upgrade') return ['upgrade', 'lame duck'];
  if (action.kind === 'stop' && action.isLameDuck) return ['lame duck'];
  if (
    action.kind === 'update' &&
    replicasOf({ ...config, ...action.changes }) !== replicasOf(config)
  )
    return ['update', 'scaling'];
  return [action.kind];
}

/** What clients do with such a stream, and lockstep does not. */
function featuresOf(stream: StreamPlan): (string | false)[] {
  const { config, load, consumers, described, workloads, unused } = stream;
  const unread = described.consumers - consumers.filter(({ isNamedOnly }) => !isNamedOnly).length;
  const allowed = Object.values(WORKLOADS).filter(({ needs }) =>
    Object.keys(needs).some((key) => config[key] === true),
  );
  const left = new Set([...unused.map((each) => WORKLOADS[each]), ...allowed]);
  for (const each of workloads) left.delete(WORKLOADS[each]);
  return [
    unread > 0 ? counted(unread, 'real consumer') : consumers.length === 0 && 'consumers',
    ...consumers.flatMap(({ untested }) => untested.map((key) => `${CONSUMER_KEY}${key}`)),
    described.retention !== 'limits' &&
      described.retention !== retentionOf(config) &&
      `${described.retention} retention`,
    stream.hasIdleFilter && IDLE_FILTER,
    stream.fillBlocks > 0 &&
      !isInMemory(config) &&
      !isQueue(config) &&
      'requests to unloaded blocks',
    ...[...left].map(({ topic }) => topic),
    load?.sizes.every((size) => size < HEADER_FROM_SIZE) === true && 'headers',
    ...Object.entries(NEVER_TESTED).map(([topic, isUsedBy]) => isUsedBy(config) && topic),
  ];
}

export function namesText(streams: readonly string[]): string {
  if (streams.length <= NAMES_SHOWN) return listed(streams);
  const shown = streams.slice(0, NAMES_SHOWN - 1);
  return listed([...shown, `${grouped(streams.length - shown.length)} more`]);
}

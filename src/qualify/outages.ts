/** A stream that keeps a majority of its replicas has to work while the other servers are away. */
import { getOrInsert, minOf } from '../base/collections.js';
import { poll } from '../io/waits.js';
import { isInMemory, replicasOf, writesLate } from './config.js';
import { UNSETTLED_MS, type Disturbances, type Outage, type Span } from './disturbances.js';
import { DELIVERED_WITHIN_MS, dutiesOf, type Duties, type Duty } from './duties.js';
import { inTurns } from './in-turns.js';
import {
  AFTERMATH_MS,
  hasPaused,
  LAPSES,
  lapsesOf,
  openRowOf,
  partsIn,
  recurringIn,
  removalsIn,
  unexplainedIn,
  type Part,
} from './lapses.js';
import { stallLimitOf, type StallLimits } from './stall-limits.js';
import type { TestedStream } from './stream.js';
import { OUTAGES } from './untested.js';

/** A server that is leaving can still have done earlier work. */
const GONE_AFTER_MS = 1_000;
/** An election, and the time-out of a request that it has lost. */
const ELECTED_WITHIN_MS = 15_000;
/** Servers take a peer for lost after 10 s, and what fails from then on needs time to show. Upstream: raft.go, lostQuorumIntervalDefault. */
const AWAY_MIN_MS = 25_000;
/** The last requests of a row of failures are still under way. */
const STALL_SHOWS_WITHIN_MS = 10_000;
const LOOK_EVERY_MS = 1_000;

interface Group {
  readonly replicas: number;
  readonly servers: readonly string[];
}

/** Those in which the stream and all that it copies have to work. */
export function outagesOf(stream: TestedStream, disturbances: Disturbances): Outage[] {
  const all = [stream, ...stream.origins];
  return disturbances
    .outagesOf(all.map(({ name }) => name))
    .filter((outage) => all.every((each) => keepsMajority(each, outage, disturbances)));
}

/** The servers of its replicas. Null: it was scaled so lately that the new ones, or those of its consumers, need not vote. */
function groupIn({ revisions, watch }: TestedStream, { fromMs, untilMs }: Span): Group | null {
  const replicas = revisions.steadyReplicasIn({ fromMs: fromMs - UNSETTLED_MS.after, untilMs });
  if (replicas === null) return null;
  const seen = [...watch.sightings.keys()];
  if (revisions.configs.every((each) => replicasOf(each) === replicas))
    return { replicas, servers: seen };
  const servers = seen.filter((server) => watch.mayHold(server, fromMs));
  return servers.length === replicas ? { replicas, servers } : null;
}

/** A replica that has lost its data need not vote. */
function keepsMajority(stream: TestedStream, outage: Outage, disturbances: Disturbances): boolean {
  const [{ name, revisions }, { servers, fromMs }] = [stream, outage];
  const group = groupIn(stream, outage);
  if (group === null) return false;
  const { confirmed } = revisions;
  const isVolatile = isInMemory(confirmed) || writesLate(confirmed);
  const erased = disturbances
    .exitsBetween(0, fromMs)
    .flatMap(({ server, isWiped }) => (isWiped || isVolatile ? server : []));
  const lacking = new Set([...servers, ...erased, ...(disturbances.damaged.get(name) ?? [])]);
  return 2 * group.servers.filter((server) => !lacking.has(server)).length > group.replicas;
}

/** In a partition, only the load is sure to reach the majority. New streams and consumers need all their servers. */
export function dutiesIn(outage: Outage, duties: Duties, leadMs: number | null): Duty[] {
  const stored = [...duties.loadIn(outage), ...duties.copying];
  if (outage.isPartition) return stored;
  const workloads = duties.workloads.filter(({ needsAllServers }) => needsAllServers !== true);
  return [...stored, ...workloads, ...duties.consumers(leadMs)];
}

/** What a stream did in one outage. */
interface Work {
  readonly stream: TestedStream;
  readonly outage: Outage;
  /** Without its last moment, in which the servers return, or requests are under way. */
  readonly span: Span;
  readonly duties: Duties;
  readonly parts: readonly Part[];
}

/** Finding the duties takes time on the thread that carries the routes, so all outages share them. */
function workIn(stream: TestedStream, outages: readonly Outage[]): Work[] {
  if (outages.length === 0) return [];
  const duties = dutiesOf(stream, removalsIn(stream));
  const seen = duties.seenCopying();
  return outages.map((outage) => {
    const span = { ...outage, untilMs: outage.untilMs - GONE_AFTER_MS };
    const parts = partsIn([...dutiesIn(outage, duties, null), ...seen], span);
    return { stream, outage, span, duties, parts };
  });
}

/** In a short outage, only a success shows that the election is over. A request can have waited for that. */
function electedMsOf({ attempts }: Part, { fromMs }: Span, earliestMs = 0): number {
  const successes = attempts.filter(
    ({ atMs, hasFailed }) => !hasFailed && atMs >= fromMs + GONE_AFTER_MS,
  );
  const firstMs = minOf(successes.map(({ atMs, answeredMs = atMs }) => answeredMs));
  return Math.min(fromMs + ELECTED_WITHIN_MS, Math.max(firstMs, earliestMs));
}

/** Whether each kind of steady work has succeeded, and nothing is still failing at the end. */
function hasWorked({ stream, span, duties, parts }: Work): boolean {
  const goneMs = span.fromMs + GONE_AFTER_MS;
  const hasBegun = ({ attempts, symptom, isSteady, kind }: Part): boolean =>
    isSteady !== true ||
    // A workload draws its kinds, and a copy or a consumer may have been sent nothing.
    ((kind !== undefined || symptom !== 'unavailable') &&
      attempts.every(({ atMs }) => atMs < goneMs)) ||
    attempts.some(({ atMs, hasFailed }) => !hasFailed && atMs >= goneMs);
  const hasLapses = (part: Part): boolean => {
    const electedMs = electedMsOf(part, span, span.untilMs - LAPSES.apartMs);
    return recurringIn(part, span, stream).some(({ atMs }) => atMs > electedMs);
  };
  const works = (part: Part): boolean =>
    hasBegun(part) && openRowOf(part, span).length === 0 && !hasLapses(part);
  return span.untilMs > goneMs && !duties.wasBehindAt(span.untilMs) && parts.every(works);
}

/** A copy or a consumer that was sent nothing has not failed, and has not shown that it works either. */
function wasUsed({ span, parts }: Work): boolean {
  const goneMs = span.fromMs + GONE_AFTER_MS;
  return parts.every(
    ({ attempts, isSteady, kind }) =>
      isSteady !== true ||
      kind !== undefined ||
      attempts.some(({ atMs, hasFailed }) => !hasFailed && atMs >= goneMs),
  );
}

/** Whether a request has failed so lately that the next of a series may be still to come. */
function hasJustFailed({ stream, span, parts }: Work): boolean {
  const sinceMs = span.untilMs - LAPSES.apartMs;
  return parts.some((part) => unexplainedIn(part, span, stream).some(({ atMs }) => atMs > sinceMs));
}

/** Whether any work has failed or paused after the election, even if it went on. */
function hasLapsed({ stream, span, parts }: Work): boolean {
  return parts.some((part) => {
    const electedMs = electedMsOf(part, span) + AFTERMATH_MS;
    const lapses = lapsesOf(part, span, stream);
    return lapses.some(({ atMs }) => atMs > electedMs) || hasPaused(part, electedMs);
  });
}

/** Other faults, such as step-downs, cut an outage into pieces. Those that are long enough to show any work count together. */
function isLong(outage: Outage, all: readonly Outage[]): boolean {
  const isAlike = ({ servers }: Outage): boolean => servers.join() === outage.servers.join();
  const beganMs = all.reduceRight(
    (fromMs, each) => (each.untilMs === fromMs && isAlike(each) ? each.fromMs : fromMs),
    outage.fromMs,
  );
  const { fromMs, untilMs } = outage;
  return untilMs - beganMs > ELECTED_WITHIN_MS && untilMs - fromMs > DELIVERED_WITHIN_MS;
}

/** An outage before a scaling says nothing about the new group, unless that is too small to have one. */
function takesReplica(outage: Outage, stream: TestedStream): boolean {
  const { confirmed, scaledMs } = stream.revisions;
  if (outage.fromMs < scaledMs && replicasOf(confirmed) > 2) return false;
  return groupIn(stream, outage)!.servers.some((server) => outage.servers.includes(server));
}

/** The topics that its outages leave open. A partition shows too little, because it requires no work of other clients. */
export function untestedInOutages(stream: TestedStream, disturbances: Disturbances): string[] {
  const all = outagesOf(stream, disturbances);
  const works = workIn(stream, all);
  const worked = works.filter(hasWorked);
  const proofs = worked
    .filter(wasUsed)
    .map(({ outage }) => outage)
    .filter((outage) => !outage.isPartition && takesReplica(outage, stream));
  const hasFailed = works.some(
    (each) =>
      isLong(each.outage, all) &&
      (!worked.includes(each) || hasLapsed(each) || each.duties.mayLagAfter(each.span)),
  );
  const hasReplicas = stream.revisions.configs.some((config) => replicasOf(config) > 2);
  const hasLostLeader = proofs.some(({ led }) => led.includes(stream.name));
  const followsScaling = disturbances
    .outagesOf([stream.name])
    .some((outage) => groupIn(stream, outage) === null);
  return [
    hasFailed && OUTAGES.failing,
    hasReplicas && proofs.length === 0 && OUTAGES.none,
    hasReplicas && proofs.length === 0 && followsScaling && OUTAGES.scaling,
    hasReplicas && !hasLostLeader && OUTAGES.leader,
  ].filter((topic) => topic !== false);
}

/** Ends when each stream works in the outage that is going on, or has stalled in it. */
export async function untilWorkingInOutage(
  streams: readonly TestedStream[],
  limits: StallLimits,
  disturbances: Disturbances,
  signal: AbortSignal,
): Promise<void> {
  const failingFromMs = new Map<TestedStream, number>();
  const isAwaited = (stream: TestedStream): boolean => {
    const outage = outagesOf(stream, disturbances).find(({ untilMs }) => untilMs === Infinity);
    const untilMs = Date.now();
    if (outage === undefined) return false;
    if (untilMs < outage.fromMs + AWAY_MIN_MS) return true;
    const soFar = workIn(stream, [{ ...outage, untilMs }])[0]!;
    if (hasWorked(soFar) && !hasJustFailed(soFar)) return false;
    const fromMs = getOrInsert(failingFromMs, stream, () => untilMs);
    return untilMs - fromMs < stallLimitOf(stream, limits) + STALL_SHOWS_WITHIN_MS;
  };
  const withinMs = AWAY_MIN_MS + Math.max(limits.copies, limits.others) + STALL_SHOWS_WITHIN_MS;
  await poll(
    { withinMs, everyMs: LOOK_EVERY_MS },
    async () => signal.aborted || !(await inTurns(streams, isAwaited)).includes(true),
  );
}

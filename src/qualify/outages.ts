/** A stream that keeps a majority of its replicas has to work while the other servers are away. */
import { maxOf } from '../base/collections.js';
import { poll } from '../io/waits.js';
import { isInMemory, replicasOf, writesLate } from './config.js';
import type { Disturbances, Outage } from './disturbances.js';
import { dutiesOf, type Duties, type Duty } from './duties.js';
import { stallLimitOf, type StallLimits } from './stall-limits.js';
import type { TestedStream } from './stream.js';

/** A server that is leaving can still have done earlier work. */
const GONE_AFTER_MS = 1_000;
/** An election, and the time-out of a request that it has lost. */
const ELECTED_WITHIN_MS = 15_000;
/** A row of failures begins after the fault, and its last requests are still under way. */
const STALL_SHOWS_WITHIN_MS = 20_000;
const LOOK_EVERY_MS = 1_000;

/** Those in which the stream and all that it copies have to work. */
export function outagesOf(stream: TestedStream, disturbances: Disturbances): Outage[] {
  const all = [stream, ...stream.origins];
  return disturbances
    .outagesOf(all.map(({ name }) => name))
    .filter((outage) => all.every((each) => keepsMajority(each, outage, disturbances)));
}

/** A replica that is new or has lost its data need not vote. */
function keepsMajority(
  { name, revisions, watch }: TestedStream,
  { servers, fromMs }: Outage,
  disturbances: Disturbances,
): boolean {
  const { confirmed, configs } = revisions;
  const isVolatile = isInMemory(confirmed) || writesLate(confirmed);
  const erased = disturbances
    .exitsBetween(0, fromMs)
    .flatMap(({ server, isWiped }) => (isWiped || isVolatile ? server : []));
  const lacking = new Set([...servers, ...erased, ...(disturbances.damaged.get(name) ?? [])]);
  const replicas = replicasOf(confirmed);
  const left = [...watch.sightings.keys()].filter((server) => !lacking.has(server));
  return configs.every((each) => replicasOf(each) === replicas) && 2 * left.length > replicas;
}

/** In a partition, only the load is sure to reach the majority. New streams and consumers need all their servers. */
export function dutiesIn({ isPartition }: Outage, duties: Duties, leadMs: number | null): Duty[] {
  if (isPartition) return [...duties.load.filter(({ isSteady }) => isSteady), ...duties.copying];
  const workloads = duties.workloads.filter(({ needsAllServers }) => needsAllServers !== true);
  return [...duties.load, ...duties.copying, ...workloads, ...duties.consumers(leadMs)];
}

/** Whether each kind of steady work has succeeded, or none of it is left to do. */
function hasWorked(outage: Outage, duties: Duties): boolean {
  const { fromMs, untilMs } = outage;
  const goneMs = fromMs + GONE_AFTER_MS;
  const steady = dutiesIn(outage, duties, null).filter(({ isSteady }) => isSteady);
  const isDone = ({ attempts, symptom }: Duty): boolean => {
    const own = attempts.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs - GONE_AFTER_MS);
    const doneMs = maxOf(own.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs)));
    // A copy or a consumer may have been sent nothing.
    return (
      doneMs >= goneMs || (symptom !== 'unavailable' && own.every(({ atMs }) => atMs <= doneMs))
    );
  };
  return untilMs > goneMs + GONE_AFTER_MS && steady.every(isDone);
}

/** Whether it has worked without a server that has a copy of it, and in each outage that outlasted an election. */
export function hasWorkedInOutages(stream: TestedStream, disturbances: Disturbances): boolean {
  const duties = dutiesOf(stream, () => 0);
  const own = outagesOf(stream, disturbances).filter(({ servers }) =>
    servers.some((server) => stream.watch.sightings.has(server)),
  );
  const idle = own.filter((outage) => !hasWorked(outage, duties));
  return (
    idle.length < own.length &&
    idle.every(({ fromMs, untilMs }) => untilMs - fromMs <= ELECTED_WITHIN_MS)
  );
}

/** Ends when each stream has worked in the outage that is going on, or has stalled in it. */
export async function untilWorkingInOutage(
  streams: readonly TestedStream[],
  limits: StallLimits,
  disturbances: Disturbances,
  signal: AbortSignal,
): Promise<void> {
  const isAwaited = (stream: TestedStream): boolean => {
    const outage = outagesOf(stream, disturbances).find(({ untilMs }) => untilMs === Infinity);
    if (outage === undefined) return false;
    const untilMs = Date.now();
    const duties = dutiesOf(stream, () => 0);
    return (
      untilMs - outage.fromMs < stallLimitOf(stream, limits) + STALL_SHOWS_WITHIN_MS &&
      !hasWorked({ ...outage, untilMs }, duties)
    );
  };
  const withinMs = Math.max(limits.copies, limits.others) + STALL_SHOWS_WITHIN_MS;
  await poll(
    { withinMs, everyMs: LOOK_EVERY_MS },
    () => signal.aborted || !streams.some(isAwaited),
  );
}

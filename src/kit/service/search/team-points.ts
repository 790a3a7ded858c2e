/** Most trials leave the later work to the instance that was hit. But a fault can also harm the others, or how all share their work. */
import { groupBy } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { HTTP, inputsIn } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { FAULTS, isOutsideHandlers } from './faults.js';
import type { Goal, Point } from './goal.js';
import { inputAt } from './holds.js';
import { sharedWorkRule } from './standby.js';

const STANDBYS_MAX = 3;

/**
 * For each service with siblings, one more goal for a fault that ends a process or a connection, at the first
 * ordinary point that leaves them work. SIGTERM also gets one at an idle point.
 */
export function teamGoals(fault: ServiceFault, goals: readonly Goal[], baseline: Baseline): Goal[] {
  const fields = teamFieldsOf(fault);
  if (fields === null) return [];
  const ordinary = goals.filter(({ points: [where], path }) => {
    const point = { fault, ...where };
    if (path !== undefined || isOutsideHandlers(point) || !hasSiblings(point, baseline))
      return false;
    return fields.othersAlone !== true || canOthersTakeOver(point, baseline);
  });
  const byService = (own: readonly Goal[]): Goal[][] => [
    ...groupBy(own, ({ points }) => points[0]!.service ?? '').values(),
  ];
  // Only an idle instance may tidy up, as by deleting the consumer that all share.
  const idle = goals.filter(({ points: [where] }) => {
    const point = { fault, ...where };
    const isIdle = fault === 'sigterm' && point.at === 'idle' && point.amidMessages !== true;
    const shares = ({ points }: Goal): boolean => points[0]!.service === point.service;
    return isIdle && ordinary.some(shares);
  });
  return [...byService(ordinary), ...byService(idle)].map((own) => {
    const goal =
      own.find(({ points: [where] }) => leavesWork({ fault, ...where }, baseline)) ?? own[0]!;
    return { ...goal, points: [{ ...goal.points[0], ...fields }], isRepeat: true };
  });
}

/**
 * A standby shares no work, and takes over while the active instance is cut off. Both may then work once
 * that one is back. A standby that is cut off itself may take the silence for the end of the other.
 */
export function standbyGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  { services, streams }: Baseline,
): Goal[] {
  if (FAULTS[fault].hits !== 'network') return [];
  return services.flatMap((known) => {
    const { name: service, steps } = known;
    const standbys = standbysOf(known);
    const own = goals.filter(({ points }) => points[0]!.service === service);
    if (own.length === 0 || standbys.length === 0) return [];
    const isShared = sharedWorkRule(steps);
    const meetsActive = ({ points: [where] }: Goal): boolean => {
      const input = inputAt({ fault, ...where }, known, streams);
      return input !== undefined && !isShared(input);
    };
    const goal = own.find(meetsActive) ?? own[0]!;
    const points = [
      goal.points[0],
      ...standbys.map((nth) => ({ service, at: 'ready', nth }) as const),
    ];
    return points.map((point) => ({ points: [{ ...point, together: true }], isRepeat: true }));
  });
}

/** The instances that may stand by, from 1. Their lease can be anywhere, so nothing need show which one leads. */
export function standbysOf({ hasSiblings, standby = 0, steps }: KnownService): number[] {
  if (hasSiblings) return [];
  if (standby > 0) return [standby];
  // One that begins when the first is done, as to rebuild a view, gets no later work.
  const last = steps.findLastIndex(({ service }) => service === steps[0]!.service);
  const { size } = new Set(steps.slice(0, last + 1).map(({ service }) => service));
  return size < 2 ? [] : Array.from({ length: Math.min(size, STANDBYS_MAX) }, (_, at) => at + 1);
}

/** A disconnect can repair another instance, as by clearing its cache. That shows if the test asks the service. */
export function connectedGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  { services }: Baseline,
): Goal[] {
  const { hits, frame } = FAULTS[fault];
  if (hits !== 'process' || frame === null) return [];
  const asked = services.filter(
    (each) => each.hasSiblings && each.steps.some(({ kind }) => kind === 'request'),
  );
  return goals
    .filter(({ points: [where] }) => asked.some(({ name }) => name === where!.service))
    .map((goal) => ({ ...goal, points: [{ ...goal.points[0], alone: false }], isRepeat: true }));
}

export function hasSiblings({ service }: FaultPoint, { services }: Baseline): boolean {
  return services.some((each) => each.hasSiblings && each.name === (service ?? each.name));
}

/** Whether its later work is not that of the instance that was hit. */
export function isForTeam({ othersAlone, together }: FaultPoint): boolean {
  return othersAlone === true || together === true;
}

/** What the further goal of this fault tests for the instances of `group`; null: it has none. */
export function teamSituation(fault: ServiceFault, group: string): string | null {
  const fields = teamFieldsOf(fault);
  if (fields === null) return null;
  return fields.together === true
    ? `work of all instances of ${group} together after ${FAULTS[fault].hits === 'network' ? 'a partition' : 'a reconnect'}`
    : `work of the other instances of ${group} after ${fault === 'sigterm' ? 'a stop' : 'a kill'}`;
}

function teamFieldsOf(fault: ServiceFault): Point | null {
  const { hits, disconnects = false } = FAULTS[fault];
  if (hits === 'process') return { othersAlone: true };
  return hits === 'network' || disconnects ? { together: true } : null;
}

/** Whether several instances took the work of the point in the trial without a fault. An HTTP port belongs to one. */
function canOthersTakeOver(point: FaultPoint, { services, streams }: Baseline): boolean {
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined || struck.subscription === HTTP) return false;
  const alike = inputsIn(service!.steps).filter((step) => sourceKey(step) === sourceKey(struck));
  return new Set(alike.map((step) => step.service)).size > 1;
}

/** The message of a signal is chosen by its time, and may be the last one of its source. */
function leavesWork(point: FaultPoint, { services, streams }: Baseline): boolean {
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined) return true;
  const last = inputsIn(service!.steps).findLast((step) => sourceKey(step) === sourceKey(struck));
  return last?.label !== struck.label;
}

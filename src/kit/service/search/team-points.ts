/** Most trials leave the later work to the instance that was hit. But a fault can also harm the others, or how all share their work. */
import type { Baseline } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { FAULTS, isOutsideHandlers } from './faults.js';
import type { Goal } from './goal.js';
import { groupBy } from './sites.js';

/** For each service with siblings, one more goal at the first ordinary point of a fault that ends a process or a connection. */
export function teamGoals(fault: ServiceFault, goals: readonly Goal[], baseline: Baseline): Goal[] {
  const { hits, disconnects = false } = FAULTS[fault];
  if (hits !== 'process' && hits !== 'network' && !disconnects) return [];
  const fields = hits === 'process' ? { othersAlone: true } : { together: true };
  const ordinary = goals.filter(({ points: [where], path }) => {
    const point = { fault, ...where };
    return path === undefined && !isOutsideHandlers(point) && hasSiblings(point, baseline);
  });
  return Array.from(groupBy(ordinary, ({ points }) => points[0]!.service ?? '').values(), (own) => {
    const goal = own[0]!;
    return { ...goal, points: [{ ...goal.points[0], ...fields }], isRepeat: true };
  });
}

export function hasSiblings({ service }: FaultPoint, { services }: Baseline): boolean {
  return services.some((each) => each.hasSiblings && each.name === (service ?? each.name));
}

/** Whether its later work is not that of the instance that was hit. */
export function isForTeam({ othersAlone, together }: FaultPoint): boolean {
  return othersAlone === true || together === true;
}

/** What a point for several instances of `group` tests. */
export function teamSituation({ fault, together }: FaultPoint, group: string): string {
  return together === true
    ? `work of all instances of ${group} together after ${FAULTS[fault].hits === 'network' ? 'a partition' : 'a reconnect'}`
    : `work of the other instances of ${group} after ${fault === 'sigterm' ? 'a stop' : 'a kill'}`;
}

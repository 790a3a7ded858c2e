/** A redelivery can undo the message that followed it, as "created" does after "deleted". */
import type { Baseline } from './baseline.js';
import type { ServiceFault } from './fault-point.js';
import type { Goal } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { numbersOf } from './sends.js';

/**
 * The messages that a killed service had fetched come again in their order, and only those that were
 * held back overtake them. So these goals hold back all later ones.
 */
export function overtakenGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  if (fault !== 'killBeforeAck') return [];
  const { services, streams, sends, sentByTest } = baseline;
  const numberOf = numbersOf(services, sends);
  return goals.flatMap(({ points: [where], path }) => {
    const point = { fault, ...where };
    const service = services.find(({ name }) => name === point.service)!;
    const struck = inputAt(point, service, streams);
    if (struck === undefined || path !== undefined || point.dueAtStart === true) return [];
    const hold = (numberOf(struck) ?? Infinity) + 1;
    const isNew = hold < (withHold(point, baseline).hold ?? sentByTest);
    return isNew ? { points: [{ ...where, hold }] } : [];
  });
}

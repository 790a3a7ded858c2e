/** A redelivery can undo the message that followed it, as "created" does after "deleted". */
import type { Baseline } from './baseline.js';
import type { ServiceFault } from './fault-point.js';
import type { Goal, Point } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { numbersOf } from './sends.js';
import { groupBy } from './sites.js';

/** A service that skips what it has done shows that only if the fault comes before the effect, as these can. */
const BEFORE_THE_EFFECT: readonly ServiceFault[] = [
  'randomKill',
  'killBeforePublish',
  'loseDependencyRequest',
];

/**
 * The messages that a killed service had fetched come again in their order, and only those that were
 * held back overtake them. So these goals hold back all later ones.
 */
export function overtakenGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  const isEarly = BEFORE_THE_EFFECT.includes(fault);
  if (fault !== 'killBeforeAck' && !isEarly) return [];
  const { services, streams, sends, sentByTest } = baseline;
  const numberOf = numbersOf(services, sends);
  const found = goals.flatMap((goal): Goal | [] => {
    const point = { fault, ...goal.points[0] };
    const service = services.find(({ name }) => name === point.service)!;
    const struck = point.at === 'ready' ? undefined : inputAt(point, service, streams);
    if (struck === undefined || goal.path !== undefined || point.dueAtStart === true) return [];
    // Only a stream brings a message back after later ones.
    if (isEarly && struck.stream === undefined) return [];
    const hold = (numberOf(struck) ?? Infinity) + 1;
    if (hold >= (withHold(point, baseline).hold ?? sentByTest)) return [];
    const held: Point = {
      ...goal.points[0],
      ...(fault === 'randomKill' && { delay: '1ms' }),
      hold,
    };
    return { ...goal, points: [held], hasOtherHold: true };
  });
  const kindOf = ({ points }: Goal): string => {
    const { service, stream, consumer, subject, dependency } = points[0]!;
    return JSON.stringify([service, stream, consumer, subject, dependency]);
  };
  return isEarly ? Array.from(groupBy(found, kindOf).values(), ([first]) => first!) : found;
}

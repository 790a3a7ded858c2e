/** A redelivery can undo the message that followed it, as "created" does after "deleted". */
import { groupBy } from '../../../base/collections.js';
import type { Baseline } from './baseline.js';
import type { ServiceFault } from './fault-point.js';
import type { Goal } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { numbersOf } from './sends.js';
import { causeRule } from './sites.js';

/** A service that skips what it has done shows that only if the fault comes before the effect, as these can. */
const BEFORE_THE_EFFECT: readonly ServiceFault[] = [
  'randomKill',
  'killBeforePublish',
  'loseDependencyRequest',
];
const START = '1ms';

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
  const found = goals.flatMap((goal) => {
    const [where] = goal.points;
    const point = { fault, ...where };
    const service = services.find(({ name }) => name === point.service)!;
    const struck = point.at === 'ready' ? undefined : inputAt(point, service, streams);
    if (struck === undefined || goal.path !== undefined || point.dueAtStart === true) return [];
    // Only a stream brings a message back after later ones.
    if (isEarly && struck.stream === undefined) return [];
    const hold = (numberOf(struck) ?? Infinity) + 1;
    const changes = {
      ...(hold < (withHold(point, baseline).hold ?? sentByTest) && { hold }),
      ...(fault === 'randomKill' && (point.delay ?? START) !== START && { delay: START }),
    };
    // A handler may begin at its delivery or after the one before it, and several may publish on one subject.
    const { service: name, stream, consumer, subject, dependency, at } = point;
    const kind = [
      name,
      stream,
      consumer,
      subject,
      dependency,
      at,
      causeRule(service.steps, streams)(struck),
    ];
    return { goal, changes, kind: JSON.stringify(kind) };
  });
  const firsts = Array.from(groupBy(found, ({ kind }) => kind).values(), ([first]) => first!);
  return (isEarly ? firsts : found)
    .filter(({ changes }) => Object.keys(changes).length > 0)
    .map(({ goal, changes }) => ({
      ...goal,
      points: [{ ...goal.points[0], ...changes }],
      isRepeat: true,
    }));
}

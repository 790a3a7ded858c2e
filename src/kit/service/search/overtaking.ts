/** A redelivery can undo the message that followed it, as "created" does after "deleted". */
import { groupBy, maxOf, minOf } from '../../../base/collections.js';
import { listed } from '../../../base/text.js';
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

/** `settled()` waits for each redelivery, so no later message can overtake one. */
export function overtakingLeftOut({
  services,
  sends,
  settledAfter = new Set(),
}: Baseline): string[] {
  const numberOf = numbersOf(services, sends);
  const streams = services.flatMap(({ steps }) => {
    const acks = steps.filter(({ kind }) => kind === 'ack');
    return [...groupBy(acks, ({ stream }) => stream!)].flatMap(([stream, own]) => {
      const numbers = own.flatMap((step) => numberOf(step) ?? []);
      // lockstep cannot number what another service has passed on.
      const [first, last] =
        numbers.length > 0 ? [minOf(numbers), maxOf(numbers)] : [1, sends.length];
      return [...settledAfter].some((each) => first <= each && each < last) ? stream : [];
    });
  });
  return streams.length === 0
    ? []
    : [
        `a message of ${listed([...new Set(streams)])} that overtakes one from before a settled() (search also without the calls between your messages)`,
      ];
}

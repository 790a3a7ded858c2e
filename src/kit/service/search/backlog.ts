/** A fault can harm the messages that wait in a service behind the one in work, or that it handles beside that. Those that a trial holds back never get there. */
import { groupBy } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { goalsWith, type Goal } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { deliveryKey } from './paths.js';
import { numbersOf } from './sends.js';

/** A service that meets these may drop what it has queued, and a message that was held back can make up for that. */
const NEED_THE_LAST: readonly ServiceFault[] = ['sigterm', 'disconnect'];

/** For each backlog and overlap that no goal of the fault meets: the first goal that would meet it without a hold. */
export function backlogGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  const queued = goals.flatMap((goal) => {
    const point = { fault, ...goal.points[0] };
    const isInHandler = [undefined, 'work'].includes(point.at) && point.exchange === undefined;
    if (!isInHandler || point.hold !== undefined) return [];
    const { hold = baseline.sentByTest } = withHold(point, baseline);
    return inHandWith(point, baseline).map(({ source, number }) => {
      const isQueued = number < hold && !NEED_THE_LAST.includes(fault);
      return { goal, source, isMet: goal.path !== undefined || isQueued };
    });
  });
  const unmet = [...groupBy(queued, ({ source }) => source).values()]
    .filter((own) => !own.some(({ isMet }) => isMet))
    .map(([first]) => first!.goal);
  return goalsWith(
    { hold: 0 },
    [...new Set(unmet)].map((goal) => ({ ...goal, isRepeat: true })),
  );
}

/**
 * What was in hand with the message of the point in the trial without a fault: the next of its own source,
 * and the first of each other one. `number` is the last of the test's messages that this takes.
 */
function inHandWith(
  point: FaultPoint,
  { services, streams, sends }: Baseline,
): { source: string; number: number }[] {
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined) return [];
  const { name, steps } = service!;
  const own = steps.filter((step) => sourceKey(step) === sourceKey(struck));
  const [input, end] = own.filter((step) => deliveryKey(step) === deliveryKey(struck));
  if (end === undefined) return [];
  const numberOf = numbersOf(services, sends);
  const [next] = inputsIn(own.slice(own.indexOf(input!) + 1, own.indexOf(end)));
  const overlaps = ({ service: instance, handling, atMs }: TimedStep): boolean =>
    instance === end.service && atMs > input!.atMs && (handling?.receivedMs ?? Infinity) < end.atMs;
  const ends = steps.filter((step) => overlaps(step) && sourceKey(step) !== sourceKey(struck));
  const beside = Array.from(groupBy(ends, sourceKey).values(), ([first]) =>
    inputsIn(steps).find((step) => deliveryKey(step) === deliveryKey(first!)),
  );
  return [next, ...beside].flatMap((other) => {
    const number = other && numberOf(other);
    if (number === undefined) return [];
    const source = `${name} ${sourceKey(struck)} ${sourceKey(other!)}`;
    return { source, number: Math.max(number, numberOf(input!) ?? 0) };
  });
}

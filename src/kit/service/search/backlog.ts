/** A fault can harm the messages that wait in a service behind the one in work. Those that a trial holds back never get there. */
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { goalsWith, type Goal } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { deliveryKey } from './paths.js';
import { numbersOf } from './sends.js';
import { groupBy } from './sites.js';

/** For each source whose backlog no goal of the fault meets: the first goal that would meet it without a hold. */
export function backlogGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  const queued = goals.flatMap((goal) => {
    const point = { fault, ...goal.points[0] };
    const isInHandler = [undefined, 'work'].includes(point.at) && point.exchange === undefined;
    const next = isInHandler && point.hold === undefined ? nextInQueue(point, baseline) : null;
    if (next === null) return [];
    const { hold = baseline.sentByTest } = withHold(point, baseline);
    return { goal, source: next.source, isMet: goal.path !== undefined || next.number < hold };
  });
  const unmet = [...groupBy(queued, ({ source }) => source).values()]
    .filter((own) => !own.some(({ isMet }) => isMet))
    .map(([first]) => ({ ...first!.goal, hasOtherHold: true }));
  return goalsWith({ hold: 0 }, unmet);
}

/** The test's message that waited behind that of the point, in the trial without a fault; null: none. */
function nextInQueue(
  point: FaultPoint,
  { services, streams, sends }: Baseline,
): { source: string; number: number } | null {
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined) return null;
  const own = service!.steps.filter((step) => sourceKey(step) === sourceKey(struck));
  const [input, end] = own.filter((step) => deliveryKey(step) === deliveryKey(struck));
  const [next] = end ? inputsIn(own.slice(own.indexOf(input!) + 1, own.indexOf(end))) : [];
  const number = next && numbersOf(services, sends)(next);
  return number === undefined ? null : { source: `${service!.name} ${sourceKey(struck)}`, number };
}

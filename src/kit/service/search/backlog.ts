/** A fault can harm the messages that wait in a service behind the one in work, or that it handles beside that. Those that a trial holds back never get there. */
import { groupBy } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { goalsWith, type Goal } from './goal.js';
import { countedBy, inputAt, withHold } from './holds.js';
import { deliveryKey, endsIn, pathSuffix } from './paths.js';
import { numbersOf } from './sends.js';

/** A service that meets these may drop what it has queued, and a message that was held back can make up for that. */
const NEED_THE_LAST: readonly ServiceFault[] = ['sigterm', 'disconnect', 'refusePublish'];
/** So many later frames are looked at for one with a backlog. */
const PLACES_MAX = 25;

/** For each backlog and overlap that no goal of the fault meets: the first goal that would meet it without a hold. */
export function backlogGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  const pointOf = ({ points }: Goal): FaultPoint => ({ fault, ...points[0] });
  const inHandlers = goals.filter((goal) => {
    const { at, exchange, hold } = pointOf(goal);
    return [undefined, 'work'].includes(at) && exchange === undefined && hold === undefined;
  });
  const queued = inHandlers.flatMap((goal) => {
    const { hold = baseline.sentByTest } = withHold(pointOf(goal), baseline);
    return inHandWith(pointOf(goal), baseline).map(({ source, number }) => {
      const isQueued = baseline.sentByTest < 2 || (number < hold && !NEED_THE_LAST.includes(fault));
      return { goal, source, isMet: goal.path !== undefined || isQueued };
    });
  });
  const bySite = groupBy(
    inHandlers.filter(({ path }) => path === undefined),
    ({ points: [point] }) =>
      JSON.stringify([point!.service, point!.stream, point!.consumer, point!.subject]),
  );
  const later = [...bySite.values()].flatMap(([goal]) => {
    const nth = placeAmidBacklog(pointOf(goal!), baseline);
    if (nth === undefined) return [];
    const [moved] = goalsWith({ nth }, [goal!]) as [Goal];
    const others = inHandWith(pointOf(moved), baseline);
    return others.map(({ source }) => ({ goal: moved, source, isMet: false }));
  });
  const unmet = [...groupBy([...queued, ...later], ({ source }) => source).values()]
    .filter((own) => !own.some(({ isMet }) => isMet))
    .map(([first]) => first!.goal);
  return goalsWith(
    { hold: 0 },
    [...new Set(unmet)].map((goal) => ({ ...goal, isRepeat: true })),
  );
}

/** The first count from that of the point on, at which other messages are in hand. A test may send its first ones singly. */
export function placeAmidBacklog(point: FaultPoint, baseline: Baseline): number | undefined {
  const { nth: first = 1 } = point;
  const service = baseline.services.find(({ name }) => name === point.service);
  if (service === undefined) return undefined;
  const [isAmid, ends] = [backlogRule(service.steps), endsIn(service.steps)];
  // The message that begins a backlog has arrived alone.
  const places = countedBy(point, service, baseline.streams).flatMap((step, at) =>
    at + 1 >= first && isAmid(step) ? [Math.max(first, at), at + 1] : [],
  );
  return [...new Set([first, ...places])].slice(0, PLACES_MAX).find((nth) => {
    const struck = inputAt({ ...point, nth }, service, baseline.streams);
    const isUsual = struck && pathSuffix(ends.get(deliveryKey(struck)) ?? struck) === '';
    return isUsual === true && inHandWith({ ...point, nth }, baseline).length > 0;
  });
}

/** Tells whether an instance had several messages in hand at a time. */
export function backlogRule(
  steps: readonly TimedStep[],
): (moment: Pick<TimedStep, 'service' | 'atMs'>) => boolean {
  const ends = steps.filter(({ handling }) => handling !== undefined);
  const spans = [...groupBy(ends, ({ service }) => service).values()].flatMap((own) => {
    let busyUntilMs = -Infinity;
    return own
      .sort((one, other) => one.handling!.receivedMs - other.handling!.receivedMs)
      .flatMap(({ service, handling, atMs }) => {
        const [fromMs, untilMs] = [handling!.receivedMs, Math.min(busyUntilMs, atMs)];
        busyUntilMs = Math.max(busyUntilMs, atMs);
        return fromMs < untilMs ? { service, fromMs, untilMs } : [];
      });
  });
  return ({ service, atMs }) =>
    spans.some((span) => span.service === service && span.fromMs <= atMs && atMs < span.untilMs);
}

/**
 * What was in hand with the message of the point in the trial without a fault: the next of its own source,
 * and the first of each other one. `number` is the last of the test's messages that this is known to take, or 0.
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
    if (other === undefined) return [];
    const source = `${name} ${sourceKey(struck)} ${sourceKey(other)}`;
    return { source, number: Math.max(numberOf(other) ?? 0, numberOf(input!) ?? 0) };
  });
}

/** A fault can harm the messages that wait in a service behind the one in work, or that it handles beside that. Those that a trial holds back never get there. */
import { groupBy, pushAll } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { goalsWith, type Goal } from './goal.js';
import { countedBy, inputAt, withHold } from './holds.js';
import { deliveryKey, endsIn, mayShowNoHarm, pathSuffix } from './paths.js';
import { numbersOf } from './sends.js';

/** A service that meets these may drop what it has queued, and a message that was held back can make up for that. */
const NEED_THE_LAST: readonly ServiceFault[] = ['sigterm', 'disconnect', 'refusePublish'];
/** So many frames on each side of a point are looked at for one with a backlog. */
const PLACES_MAX = 25;

/** For each backlog and overlap that no goal of the fault meets: the first goal that would meet it without a hold. */
export function backlogGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  const pointOf = ({ points }: Goal): FaultPoint => ({ fault, ...points[0] });
  // Those of an unusual path hold no message back, and may run other code.
  const usual = goals.filter((goal) => {
    const { at, exchange, hold } = pointOf(goal);
    const isInHandler = [undefined, 'work'].includes(at) && exchange === undefined;
    return isInHandler && hold === undefined && goal.path === undefined;
  });
  const needsTheLast = NEED_THE_LAST.includes(fault);
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const backlogsOf = (goal: Goal, isPlanned: boolean) => {
    const point = pointOf(goal);
    const { hold = baseline.sentByTest } = withHold(point, baseline);
    const isSent = (step: TimedStep): boolean => (numberOf(step) ?? 0) < hold;
    return inHandWith(point, baseline).map(({ source, both, isWaiting }) => ({
      goal,
      key: fault === 'refusePublish' ? `${source} ${point.subject ?? ''}` : source,
      isWaiting,
      isMet: isPlanned && (baseline.sentByTest < 2 || (!needsTheLast && both.every(isSent))),
    }));
  };
  const bySite = groupBy(usual, ({ points: [point] }) =>
    JSON.stringify([point!.service, point!.stream, point!.consumer, point!.subject]),
  );
  const moved = [...bySite.values()].flatMap(([goal]) =>
    placesAmidBacklog(pointOf(goal!), baseline).flatMap((nth) => goalsWith({ nth }, [goal!])),
  );
  const all = [
    ...usual.flatMap((goal) => backlogsOf(goal, true)),
    ...moved.flatMap((goal) => backlogsOf(goal, false)),
  ];
  const unmet = [...groupBy(all, ({ key }) => key).values()].flatMap((own) => {
    const waiting = own.filter(({ isWaiting }) => isWaiting);
    const best = waiting.length > 0 ? waiting : own;
    return best.some(({ isMet }) => isMet) ? [] : best[0]!.goal;
  });
  return goalsWith(
    { hold: 0 },
    [...new Set(unmet)].map((goal) => ({ ...goal, isRepeat: true })),
  );
}

/** For each source, the count at which its messages are in hand too: that of the point, else a later one, else an earlier one. */
export function placesAmidBacklog(point: FaultPoint, baseline: Baseline): number[] {
  const { nth: planned = 1 } = point;
  const service = baseline.services.find(({ name }) => name === point.service);
  if (service === undefined) return [];
  const [isAmid, ends] = [backlogRule(service.steps), endsIn(service.steps)];
  // A message can arrive alone, and get company before its end.
  const amid = countedBy(point, service, baseline.streams).flatMap((step, at) =>
    isAmid(step, ends.get(deliveryKey(step))?.atMs) ? at + 1 : [],
  );
  const [later, earlier] = [
    amid.filter((nth) => nth > planned),
    amid.filter((nth) => nth < planned),
  ];
  const foundAt = (nth: number) => {
    const struck = inputAt({ ...point, nth }, service, baseline.streams);
    const isUsual = struck && pathSuffix(ends.get(deliveryKey(struck)) ?? struck) === '';
    return isUsual ? inHandWith({ ...point, nth }, baseline).map((each) => ({ ...each, nth })) : [];
  };
  const { size: sources } = new Set(inputsIn(service.steps).map(sourceKey));
  const found: ReturnType<typeof foundAt> = [];
  for (const nth of [planned, ...later.slice(0, PLACES_MAX), ...earlier.slice(-PLACES_MAX)]) {
    pushAll(found, foundAt(nth));
    if (sources === 1 && found.at(-1)?.isWaiting === true) break;
  }
  const bests = Array.from(
    groupBy(found, ({ source }) => source).values(),
    (own) => (own.find(({ isWaiting }) => isWaiting) ?? own[0]!).nth,
  );
  return [...new Set(bests)];
}

/** Tells whether an instance had several messages in hand at a time or up to another, of which a later one would be missed. */
export function backlogRule(
  steps: readonly TimedStep[],
): (moment: Pick<TimedStep, 'service' | 'atMs'>, untilMs?: number) => boolean {
  const ends = steps.filter(({ handling }) => handling !== undefined);
  const spans = [...groupBy(ends, ({ service }) => service).values()].flatMap((own) => {
    let busyUntilMs = -Infinity;
    return own
      .sort((one, other) => one.handling!.receivedMs - other.handling!.receivedMs)
      .flatMap((end) => {
        const { service, handling, atMs } = end;
        const [fromMs, untilMs] = [handling!.receivedMs, Math.min(busyUntilMs, atMs)];
        busyUntilMs = Math.max(busyUntilMs, atMs);
        return fromMs < untilMs && !mayShowNoHarm(end) ? { service, fromMs, untilMs } : [];
      });
  });
  return ({ service, atMs }, untilMs = atMs) =>
    spans.some(
      (span) => span.service === service && span.fromMs <= untilMs && atMs <= span.untilMs,
    );
}

/**
 * What was in hand with the message of the point in the trial without a fault: the next of its own source,
 * and the first of each other one. `isWaiting`: it had come by the frame of the point, or by the middle of its handler.
 */
function inHandWith(
  point: FaultPoint,
  { services, streams }: Baseline,
): { source: string; both: TimedStep[]; isWaiting: boolean }[] {
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined) return [];
  const { name, steps } = service!;
  const own = steps.filter((step) => sourceKey(step) === sourceKey(struck));
  const [input, end] = own.filter((step) => deliveryKey(step) === deliveryKey(struck));
  if (end === undefined) return [];
  const endOf = endsIn(own);
  const next = inputsIn(own.slice(own.indexOf(input!) + 1, own.indexOf(end))).find(
    (step) => !mayShowNoHarm(endOf.get(deliveryKey(step)) ?? step),
  );
  const frame = countedBy(point, service!, streams)[(point.nth ?? 1) - 1]!;
  const workMs = end.handling?.workMs ?? end.atMs - input!.atMs;
  const struckMs = frame === input ? end.atMs - workMs / 2 : frame.atMs;
  const overlaps = ({ service: instance, handling, atMs }: TimedStep): boolean =>
    instance === end.service && atMs > input!.atMs && (handling?.receivedMs ?? Infinity) < end.atMs;
  const ends = steps.filter((step) => overlaps(step) && sourceKey(step) !== sourceKey(struck));
  const beside = Array.from(groupBy(ends, sourceKey).values(), ([first]) =>
    inputsIn(steps).find((step) => deliveryKey(step) === deliveryKey(first!)),
  );
  return [next, ...beside].flatMap((other) => {
    if (other === undefined) return [];
    const source = `${name} ${sourceKey(struck)} ${sourceKey(other)}`;
    return { source, both: [input!, other], isWaiting: other.atMs <= struckMs };
  });
}

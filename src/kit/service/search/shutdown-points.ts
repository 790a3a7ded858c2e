/** The points at which messages arrive while a service or its server shuts down. */
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { Goal, Point, PointFinder } from './goal.js';
import { withHold } from './holds.js';
import { idleBeforeEach, unusualNumbers } from './idle-points.js';
import { deliveryKey } from './paths.js';
import { numbersOf } from './sends.js';
import { isDurableIn, placeOf, sitesIn, siteText, sourcesIn } from './sites.js';

/** A shutdown that waits for a quicker handler meets at most one more message. */
const SLOW_MS = 40;

/** A shutdown that ends in the wrong order harms only the messages that arrive meanwhile. */
export function alsoAmidMessages(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const planned = goals.flatMap(({ points }) => points.filter(({ at }) => at === 'idle'));
    const idle = [
      ...planned,
      ...planned.flatMap((point) => beforeUsual(point, baseline)),
      // A shutdown may forget one consumer or subscription, so each gets the first message of one.
      ...baseline.services.flatMap((each) =>
        idleBeforeEach(sourcesIn(inputsIn(each.steps), baseline.streams), each, planned, baseline),
      ),
    ];
    const busy = baseline.services.flatMap((each) => amidSlowHandlers(each, baseline));
    return [
      ...goals,
      ...idle.map((point) => ({ points: [{ ...point, amidMessages: true }] })),
      ...busy,
    ];
  };
}

/** One more message has to be left for the time in which the server is away, and the last one for afterwards. */
export function amidLameDuck(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    const { baseline } = setting;
    if ('cause' in goals || !baseline.services.every((each) => missesNothing(each, baseline)))
      return goals;
    const amid = (point: Point): Point => {
      const { hold: first = Infinity } = withHold({ fault: 'rollingRestart', ...point }, baseline);
      const hold = usualFrom(first, baseline);
      return hold + 2 <= baseline.sentByTest ? { ...point, hold, amidMessages: true } : point;
    };
    return goals.map((goal) => ({ ...goal, points: goal.points.map(amid) }));
  };
}

/** The same idle point a little later, if the message that follows it would show no harm. */
function beforeUsual(point: Point, baseline: Baseline): Point[] {
  const { services, sends, sentByTest } = baseline;
  const first = point.hold ?? withHold({ fault: 'sigterm', ...point }, baseline).hold ?? Infinity;
  const hold = usualFrom(first, baseline);
  if (hold === first || hold >= sentByTest) return [];
  const { name, steps } = services.find((each) => each.name === point.service)!;
  const numberOf = numbersOf(services, sends);
  const nth = inputsIn(steps).filter((step) => (numberOf(step) ?? Infinity) < hold).length;
  return nth === 0 ? [] : [{ service: name, at: 'idle', nth, hold }];
}

/** The first usual message of the test from this one on. */
function usualFrom(first: number, baseline: Baseline): number {
  const unusual = unusualNumbers(baseline);
  let number = first;
  while (unusual.has(number)) number++;
  return number;
}

/** Whether each of its messages comes again if it is away. So does what each start reads, such as the values of a watch. */
function missesNothing({ steps, readyMs = 0 }: KnownService, { streams }: Baseline): boolean {
  const inputs = inputsIn(steps);
  const isKept = (step: TimedStep): boolean =>
    step.kind === 'request' || isDurableIn(streams, step);
  const startedMs = Math.max(readyMs, inputs.find(isKept)?.atMs ?? 0);
  const isOfStart = ({ kind, atMs, sentAs = 0 }: TimedStep): boolean =>
    kind === 'delivery' && sentAs === 0 && atMs < startedMs;
  const others = inputs.filter((step) => !isKept(step));
  return others.length === 0 || (inputs.some(isKept) && others.every(isOfStart));
}

/** The services with a slow handler in whose shutdown no trial sends a message, in words. */
export function shutdownsLeftOut(baseline: Baseline): string[] {
  return baseline.services
    .filter(({ steps }) => steps.some(({ handling }) => (handling?.workMs ?? 0) >= SLOW_MS))
    .filter((service) => amidSlowHandlers(service, baseline).length === 0)
    .map(({ name }) => `a message that arrives during the shutdown of ${name} in a handler`);
}

/**
 * A shutdown that waits for a handler is longer than that of an idle service, and it may wait only for
 * some kinds. Nothing shows after the signal which consumers it has deleted, so all have to be durable.
 */
function amidSlowHandlers(service: KnownService, baseline: Baseline): Goal[] {
  if (!missesNothing(service, baseline)) return [];
  const { name, steps } = service;
  const { services, sends, streams, sentByTest } = baseline;
  const inputs = inputsIn(steps);
  const numberOf = numbersOf(services, sends);
  const workMs = new Map(
    steps.flatMap((step) =>
      step.handling ? [[deliveryKey(step), step.handling.workMs ?? 0]] : [],
    ),
  );
  const sourceOf = new Map(inputs.map((step) => [numberOf(step), sourceKey(step)]));
  const sites = sitesIn(inputs, streams);
  return sites.flatMap(({ steps: own }) => {
    const source = sourceKey(own[0]!);
    // If one ack covers several messages, work does not begin with each.
    if (!own.every((step) => workMs.has(deliveryKey(step)))) return [];
    // A message from another service has no number in the test, so it counts as 1.
    const numberAt = (step: TimedStep): number => numberOf(step) ?? 1;
    const slow = own.filter(
      (step) => workMs.get(deliveryKey(step))! >= SLOW_MS && numberAt(step) + 1 < sentByTest,
    );
    const step =
      slow.find((each) => (sourceOf.get(numberAt(each) + 1) ?? source) !== source) ?? slow[0];
    if (step === undefined) return [];
    const place = placeOf(step, sites);
    const point = { service: name, ...place, at: 'work', hold: numberAt(step) + 1 } as const;
    const handler = {
      of: siteText(place),
      lengthMs: workMs.get(deliveryKey(step))!,
      isQuick: false,
    };
    return { points: [{ ...point, amidMessages: true }], handler };
  });
}

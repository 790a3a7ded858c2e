/** The points at which a service has finished all that it has received. */
import { maxOf, minOf } from '../../../base/collections.js';
import { inputsIn, type Step } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { longestExpiryMs } from './expiry.js';
import type { ArmOptions } from './fault-point.js';
import type { Point, PointFinder } from './goal.js';
import { pathsOf } from './paths.js';
import { numbersOf } from './sends.js';
import { isDurableIn, sitesIn, sourcesIn } from './sites.js';
import { workPoint } from './work-points.js';

/** @param early  after the service's first few messages */
type Choice = (
  early: Point & { readonly nth: number },
  service: KnownService,
  baseline: Baseline,
  options: ArmOptions,
) => Point[];

export function alsoWhenIdle(find: PointFinder, choose: Choice): PointFinder {
  return (setting) => {
    const { baseline, options } = setting;
    const atWork = find(setting);
    if ('cause' in atWork) return atWork;
    const idle = baseline.services.flatMap((service) =>
      workPoint(service, baseline)
        .filter(({ at }) => at === undefined)
        .flatMap((point) =>
          choose({ ...point, nth: point.nth!, at: 'idle' }, service, baseline, options),
        ),
    );
    return [...atWork, ...idle.map((point) => ({ points: [point] }))];
  };
}

/** Each path of a handler may open something at its first message, which a shutdown then has to close. */
export const earlyAndAfterEachKind: Choice = (early, service, baseline) => {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const paths = sitesIn(inputsIn(service.steps), baseline.streams).flatMap((site) =>
    pathsOf(site, service.steps),
  );
  const firsts = paths.map(({ steps }) => numberOf(steps[0]!) ?? 0);
  // The test's last message has to follow.
  const number = maxOf(firsts.filter((each) => each < baseline.sentByTest));
  return [early, ...(number > early.nth ? [idleBefore(number + 1, service, baseline)] : [])];
};

/** A service may take a message before it has loaded what its kind needs, so each kind is the first after a start. Another instance would get it first. */
export function alsoBeforeEachKind(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const idle = goals.flatMap(({ points }) =>
      points.filter(({ at, amidMessages }) => at === 'idle' && amidMessages !== true),
    );
    const single = baseline.services.filter(({ hasSiblings }) => !hasSiblings);
    const added = single.flatMap((service) => {
      const stored = service.steps.filter(
        (step) => step.kind === 'delivery' && isDurableIn(baseline.streams, step),
      );
      return idleBeforeEach(sitesIn(stored, baseline.streams), service, idle, baseline);
    });
    return [...goals, ...added.map((point) => ({ points: [point] }))];
  };
}

/**
 * A consumer with a pending ack outlasts its threshold, so it expires only if its reader was idle. The
 * test's next message has to be one for that consumer, so that it is stored meanwhile.
 */
export const forAnExpiry: Choice = (early, service, baseline, options) => {
  const expiring = [...service.expiriesMs].flatMap(([key, ms]) =>
    ms <= longestExpiryMs(options) ? key : [],
  );
  if (expiring.length === 0) return [];
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const deliveries = service.steps.filter(({ kind }) => kind === 'delivery');
  const own = deliveries.filter(({ stream, consumer }) =>
    expiring.includes(`${stream!}.${consumer!}`),
  );
  const stored = (own.length > 0 ? own : deliveries).flatMap((step) => numberOf(step) ?? []);
  const spare = stored.filter((number) => number > early.nth && number < baseline.sentByTest);
  // Its first message may be what creates the consumer.
  const later = spare.filter((number) => number > minOf(stored));
  const next = minOf(later.length > 0 ? later : spare);
  return [next > early.nth + 1 && next < Infinity ? idleBefore(next, service, baseline) : early];
};

/** A consumer may be created only by a later message, so one point follows the latest of their first messages. */
export function alsoAfterEachConsumer(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const numberOf = numbersOf(baseline.services, baseline.sends);
    const added = goals.flatMap(({ points: [point] }) => {
      const service = baseline.services.find(({ name }) => name === point?.service);
      if (service === undefined || point?.at !== 'idle') return [];
      const inputs = inputsIn(service.steps);
      const firsts = sourcesIn(inputs, baseline.streams)
        .filter(({ source }) => source.stream === point.stream)
        .map(({ steps }) => numberOf(steps[0]!) ?? 0);
      const number = maxOf(firsts);
      const isLater = firsts.length > 1 && number > point.nth! && number < baseline.sentByTest;
      return isLater ? { ...point, ...idleBefore(number + 1, service, baseline) } : [];
    });
    return [...goals, ...added.map((point) => ({ points: [point] }))];
  };
}

/** If there are several groups of messages: a point before one of each, unless a planned point has that. */
export function idleBeforeEach(
  groups: readonly { readonly steps: readonly Step[] }[],
  service: KnownService,
  planned: readonly Point[],
  baseline: Baseline,
): Point[] {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const next = planned.flatMap(({ service: name, nth = 1, hold = nth + 1 }) =>
    name === service.name ? hold : [],
  );
  return (groups.length > 1 ? groups : [])
    .map(({ steps }) => steps.flatMap((step) => numberOf(step) ?? []))
    .filter((numbers) => !numbers.some((number) => next.includes(number)))
    .flatMap(
      (numbers) => numbers.findLast((number) => number > 1 && number < baseline.sentByTest) ?? [],
    )
    .map((number) => idleBefore(number, service, baseline))
    .filter(({ at }) => at === 'idle');
}

/** When it is done with the test's messages before this number, or else when it is ready. */
export function idleBefore(
  number: number,
  { name, steps, instances }: KnownService,
  { services, sends }: Baseline,
): Point {
  const numberOf = numbersOf(services, sends);
  const { length: nth } = inputsIn(steps).filter((step) => (numberOf(step) ?? Infinity) < number);
  return nth > 0
    ? { service: name, nth, at: 'idle', hold: number }
    : { service: name, nth: instances, at: 'ready', hold: number + 1 };
}

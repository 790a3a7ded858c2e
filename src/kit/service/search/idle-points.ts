/** The points at which a service has finished all that it has received. */
import { maxOf, minOf } from '../../../base/collections.js';
import { inputsIn, type Step } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { longestExpiryMs } from './expiry.js';
import type { ArmOptions } from './fault-point.js';
import type { Goal, Point, PointFinder } from './goal.js';
import { allPathsOf, mayShowNoHarm } from './paths.js';
import { numbersOf } from './sends.js';
import { isDurableIn, sitesIn, sourcesIn } from './sites.js';
import { clientsIn, workPoint } from './work-points.js';

/** @param early  after the service's first few messages */
export type Choice = (
  early: Point & { readonly nth: number },
  service: KnownService,
  baseline: Baseline,
  options: ArmOptions,
) => Point[];

export function alsoWhenIdle(find: PointFinder, ...choices: Choice[]): PointFinder {
  return (setting) => {
    const { baseline, options } = setting;
    const atWork = find(setting);
    if ('cause' in atWork) return atWork;
    const idle = baseline.services.flatMap((service) =>
      workPoint(service, baseline)
        .filter(({ at }) => at === undefined)
        .flatMap((point) =>
          choices.flatMap((choose) =>
            choose({ ...point, nth: point.nth!, at: 'idle' }, service, baseline, options),
          ),
        ),
    );
    return [...atWork, ...idle.map((point) => ({ points: [point] }))];
  };
}

/** Each path of a handler may open something at its first message, which a shutdown then has to close. */
export const earlyAndAfterEachKind: Choice = (early, service, baseline) => {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const firsts = allPathsOf(service, baseline).map(({ steps }) => steps[0]!);
  // The test's last message has to follow.
  const number = maxOf(
    firsts.map((step) => numberOf(step) ?? 0).filter((each) => each < baseline.sentByTest),
  );
  const nth = lastPassedOn(firsts, service, baseline);
  const numbered = number > early.nth ? idleBefore(number + 1, service, baseline) : null;
  const isLater = nth > Math.max(early.nth, numbered?.nth ?? 0) && baseline.sentByTest > 1;
  return [
    early,
    ...(numbered === null ? [] : [numbered]),
    ...(isLater ? [{ ...early, nth, hold: baseline.sentByTest }] : []),
  ];
};

/** A message that another service has passed on has no number, so its place has to do. One more has to follow. */
function lastPassedOn(some: readonly Step[], { steps }: KnownService, baseline: Baseline): number {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const inputs: readonly Step[] = inputsIn(steps);
  const places = some.flatMap((step) =>
    numberOf(step) === undefined ? inputs.indexOf(step) + 1 : [],
  );
  return maxOf(places.filter((each) => each < inputs.length));
}

/**
 * The other idle points come right after a message, when a service may still work or pause. Before its
 * first message, it lacks what that would open or load.
 */
export function alsoAfterQuiet(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { services, streams, sentByTest, quietMs } = setting.baseline;
    const idle = goals.flatMap(({ points }) => points).filter(({ at }) => at === 'idle');
    const latest = services.flatMap(({ name }) =>
      [false, true].flatMap((isAmid) =>
        idle
          .filter(
            ({ service, amidMessages = false }) => service === name && amidMessages === isAmid,
          )
          .sort((one, other) => one.nth! - other.nth!)
          .slice(-1),
      ),
    );
    const unused = services
      .filter(({ name }) => idle.some(({ service }) => service === name))
      .map(({ name: service, instances, steps, sentBefore = 0 }): Point =>
        // Only a message that waits can be stored while the service is down.
        sentByTest > sentBefore + 1 && steps.some((step) => isDurableIn(streams, step))
          ? { service, at: 'test', nth: 1, hold: sentBefore + 1 }
          : { service, at: 'ready', nth: instances },
      );
    return [
      ...goals,
      ...[...latest, ...unused, ...atRestBehindTls(setting.baseline)].map((point) => ({
        points: [{ ...point, quiet: `${quietMs}ms` }],
      })),
    ];
  };
}

/** Without frames, only the test's messages and the servers' counts show that a service is idle. */
function atRestBehindTls(baseline: Baseline): Point[] {
  const { isOpaque, sentByTest } = baseline;
  const clients = isOpaque ? clientsIn(baseline) : [];
  return clients.flatMap(({ name: service, instances, sentBefore = 0 }): Point[] => {
    const unused = { service, at: 'ready', nth: instances } as const;
    const nth = sentByTest - sentBefore;
    return nth > 1 ? [unused, { service, at: 'test', nth, hold: sentByTest }] : [unused];
  });
}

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
  const sources = sourcesIn(own.length > 0 ? own : deliveries, baseline.streams);
  const unusual = unusualNumbers(baseline);
  const holds = sources.map(({ steps }) => {
    const begun = begunWith(steps[0]!, early.nth, service, baseline);
    const numbers = steps
      .flatMap((step) => numberOf(step) ?? [])
      .filter((number) => number < baseline.sentByTest);
    const spare = numbers.filter((number) => number > early.nth);
    // Its first message may be what creates the consumer.
    const later = spare.filter((number) => number > begun);
    const usual = numbers.filter((number) => number > begun && !unusual.has(number));
    const choices = [
      usual.filter((number) => number > early.nth),
      later.length > 0 ? usual : [],
      later,
    ];
    const next = minOf(choices.find(({ length }) => length > 0) ?? spare);
    if (next < Infinity) return next;
    return begun < baseline.sentByTest ? Math.max(begun, early.nth) + 1 : early.nth + 1;
  });
  const points = [...new Set(holds)].map((hold) =>
    hold === early.nth + 1 ? early : idleBefore(hold, service, baseline),
  );
  return points.length > 0 ? points : [early];
};

/**
 * The number of the test's message by which a consumer has made its first delivery. If that delivery is
 * of an early message, that message may have waited for the consumer.
 */
export function begunWith(
  first: Step,
  early: number,
  { steps }: KnownService,
  baseline: Baseline,
): number {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const own = numberOf(first) ?? 0;
  if (own > early) return own;
  const inputs: readonly Step[] = inputsIn(steps);
  return maxOf(inputs.slice(0, inputs.indexOf(first) + 1).map((step) => numberOf(step) ?? 0));
}

/**
 * A consumer may be created or read only after a later message, so one point follows their first deliveries.
 * If all of a stream begin late, the earlier points may find none, and one proof is enough.
 */
export function alsoAfterEachConsumer(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const late = goals.flatMap(({ points: [point] }) => {
      const service = baseline.services.find(({ name }) => name === point?.service);
      if (service === undefined || point?.at !== 'idle') return [];
      const begins = sourcesIn(inputsIn(service.steps), baseline.streams)
        .filter(({ source }) => source.stream === point.stream)
        .map(({ steps }) => steps[0]!);
      const firsts = begins.map((step) => begunWith(step, point.nth!, service, baseline));
      const number = maxOf(firsts.filter((each) => each < baseline.sentByTest));
      if (number <= point.nth!) {
        const nth = lastPassedOn(begins, service, baseline);
        const later = { ...point, nth, hold: baseline.sentByTest };
        return nth > point.nth! ? { later, isOnly: false } : [];
      }
      const later = { ...point, ...idleBefore(number + 1, service, baseline) };
      const isShared = baseline.services.some(
        (each) =>
          each !== service && inputsIn(each.steps).some(({ stream }) => stream === point.stream),
      );
      return { later, isOnly: !isShared && minOf(firsts) > point.nth! };
    });
    const isMerged = ({ points: [point] }: Goal): boolean =>
      late.some(({ later, isOnly }) => isOnly && later.stream === point?.stream);
    const added = late.map(({ later, isOnly }): Goal => {
      const earlier = goals
        .flatMap(({ points }) => points)
        .filter(({ stream }) => stream === later.stream);
      return { points: [...(isOnly ? earlier : []), later] };
    });
    return [...goals.filter((goal) => !isMerged(goal)), ...added];
  };
}

/** The test's messages that follow these idle points. Behind a filter, a count takes more messages than it says. */
export function nextNumbers(
  points: readonly Point[],
  { name, steps }: KnownService,
  baseline: Baseline,
): number[] {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const numbers = inputsIn(steps).map((step) => numberOf(step) ?? 0);
  return points
    .filter(({ service }) => service === name)
    .map(({ nth = 1, hold }) => hold ?? maxOf([nth, ...numbers.slice(0, nth)]) + 1);
}

/** If there are several groups of messages: a point before one of each, unless a planned point has that. */
export function idleBeforeEach(
  groups: readonly { readonly steps: readonly Step[] }[],
  service: KnownService,
  planned: readonly Point[],
  baseline: Baseline,
): Point[] {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const next = nextNumbers(planned, service, baseline);
  const unusual = unusualNumbers(baseline);
  const isInner = (number: number): boolean => number > 1 && number < baseline.sentByTest;
  const isSpare = (number: number): boolean =>
    isInner(number) && baseline.listEnds?.has(number) !== true;
  return (groups.length > 1 ? groups : [])
    .flatMap(({ steps }) => {
      const all = steps.flatMap((step) => numberOf(step) ?? []);
      const usual = all.filter((number) => !unusual.has(number));
      const telling = usual.some(isInner) ? usual : all;
      const numbers = telling.some(isSpare) ? telling.filter(isSpare) : telling;
      return numbers.some((number) => next.includes(number))
        ? []
        : (numbers.findLast(isInner) ?? []);
    })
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
  const { length: nth } = inputsIn(steps).filter(
    (step) => (step.sentAs ?? numberOf(step) ?? Infinity) < number,
  );
  return nth > 0
    ? { service: name, nth, at: 'idle', hold: number }
    : { service: name, nth: instances, at: 'ready', hold: number + 1 };
}

/** The test's messages that have a duplicate, or that a service rejects or gives up. */
export function unusualNumbers({ services, sends }: Baseline): Set<number | undefined> {
  return new Set(
    services.flatMap(({ steps }) => steps.filter(mayShowNoHarm)).map(numbersOf(services, sends)),
  );
}

/** The points of outages: during the work of a service, while it is idle, and before any work. */
import { listed } from '../../../base/text.js';
import { matches } from '../../../verify/selection.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import { servesOnlyHttp, type Baseline, type KnownService } from './baseline.js';
import type { FaultTrigger } from './fault-point.js';
import { isTriggeredBy } from './frame-points.js';
import { absent, placeIn, type Absence, type Goal, type Point, type PointFinder } from './goal.js';
import { allPathsOf, deliveryKey, endsIn, pathsOf, pathSuffix, portSuffix } from './paths.js';
import {
  isDurableIn,
  partsOf,
  siteText,
  sitesIn,
  sourcesIn,
  type KnownStream,
  type Site,
} from './sites.js';

/** Each costs a long outage. */
const SOURCES_MAX = 3;

/**
 * In the work on each consumer and subscription of a service. If it has several kinds of message, or a path
 * that ends early, also before any work, so that each follows the fault.
 */
export const duringEachSource: PointFinder = (setting) => {
  const { baseline } = setting;
  const goals = clientsIn(baseline).flatMap((service): Point[] => {
    const atWork = sourcePoints(service, baseline);
    const ready = { service: service.name, at: 'ready', nth: service.instances } as const;
    const hasKinds = sitesIn(inputsIn(service.steps), baseline.streams).length > 1;
    // One more message passes before the others are held back.
    const endsEarly = allPathsOf(service, baseline).some(
      ({ places }, _, { length }) => length > 1 && places.at(-1)! <= atWork[0]!.nth! + 1,
    );
    return [
      ...(atWork.length > 0 ? atWork.slice(0, SOURCES_MAX) : workPoint(service, baseline)),
      ...(hasKinds || endsEarly ? [ready] : []),
    ];
  });
  return goals.length > 0 ? goals.map((point) => ({ points: [point] })) : noWork(baseline);
};

/** The consumers, subscriptions and kinds of message whose work meets no partition, in words. */
export function sourcesLeftOut(baseline: Baseline): string[] {
  const left = clientsIn(baseline).flatMap((service) => [
    ...sourcePoints(service, baseline).slice(SOURCES_MAX).map(siteText),
    ...otherKinds(service, baseline),
  ]);
  return left.length === 0 ? [] : [`a partition during the work on ${listed(left)}`];
}

/** The point of a source meets only one of its kinds and ports. If several are in hand, it is not known which. */
function otherKinds(service: KnownService, { streams }: Baseline): string[] {
  const { steps } = service;
  const inputs = inputsIn(steps);
  const ends = endsIn(steps);
  const inHand = afterStart(sourcesIn(inputs, streams), service).map(({ steps: own }) => {
    const received = own.slice(0, partitionPlaceIn(own, steps));
    return received.filter(
      (step) => (ends.get(deliveryKey(step))?.atMs ?? Infinity) >= received.at(-1)!.atMs,
    );
  });
  const isMet = (site: Site<TimedStep>): boolean => {
    const usual = pathsOf(site, steps)[0]!.steps;
    return inHand.some(
      (all) => usual.includes(all.at(-1)!) && all.every((step) => site.steps.includes(step)),
    );
  };
  return sitesIn(inputs, streams)
    .flatMap((site) => partsOf(site, portSuffix))
    .filter((site) => !isMet(site))
    .map(({ where, steps: [first] }) => `${siteText(where)}${portSuffix(first!)}`);
}

/** Leaves out what only its start reads, such as a watch, if others remain. A partition would outlast the time for that start. */
function afterStart<Source extends Pick<Site<TimedStep>, 'steps'>>(
  sources: Source[],
  { readyMs = 0 }: KnownService,
): Source[] {
  const later = sources.filter(({ steps }) => steps.some(({ atMs }) => atMs >= readyMs));
  return later.length > 0 ? later : sources;
}

/** Each stream and subscription comes before the second consumer of any stream. */
function sourcePoints(known: KnownService, { streams }: Baseline): Point[] {
  const { name: service, steps } = known;
  const sources = sourcesIn(inputsIn(steps), streams);
  const points = afterStart(sources, known).map(({ where, steps: own }) => ({
    service,
    ...(sources.length > 1 && where),
    ...partitionPointIn(own, steps),
  }));
  const rankOf = (point: Point): number =>
    point.stream === undefined
      ? 0
      : points.filter(({ stream }) => stream === point.stream).findIndex((each) => each === point);
  return points.toSorted((one, other) => rankOf(one) - rankOf(other));
}

/** One point in the work of each service, or of any. */
export function duringWork(of: 'each' | 'any'): PointFinder {
  return ({ baseline }) => {
    const all = of === 'any' ? anyWorkPoint(baseline) : eachWorkPoint(baseline);
    return all.length > 0 ? all.map((point) => ({ points: [point] })) : noWork(baseline);
  };
}

/** During the work of each service, and on each kind of server while it is idle. */
export const onServers: PointFinder = (setting) => {
  const { baseline } = setting;
  const atWork = duringWork('each')(setting);
  if ('cause' in atWork) return atWork;
  const idle = clientsIn(baseline).flatMap((service) => {
    // What it does at its reconnect then finds no leader.
    const readsDurable = service.steps.some((step) => isDurableIn(baseline.streams, step));
    const leading: Point[] = baseline.servers > 1 && readsDurable ? [{ server: 'leading' }] : [];
    return idlePoint(service, baseline).flatMap((point) =>
      [...kindsOfServer(baseline), ...leading].map((kind) => ({ points: [{ ...point, ...kind }] })),
    );
  });
  return [...atWork, ...idle];
};

export function kindsOfServer({ servers, streams }: Baseline): Point[] {
  const hasOther = servers > 1 && streams.length > 0;
  return hasOther ? [{ server: 'own' }, { server: 'other' }] : [{ server: 'own' }];
}

/**
 * After some work, if the test's later messages can be held back, and else before any. The list is
 * empty if it did no work.
 */
export function idlePoint(service: KnownService, baseline: Baseline): Point[] {
  return workPoint(service, baseline).map((point) =>
    point.at === undefined && baseline.sentByTest > 1
      ? { ...point, at: 'idle' }
      : { service: service.name, at: 'ready', nth: service.instances },
  );
}

export function onStreams(replicated: 'stream' | 'consumer'): PointFinder {
  return ({ baseline }) => {
    const points = anyWorkPoint(baseline);
    if (points.length === 0) return noWork(baseline);
    const goals = baseline.streams
      .filter((each) => (replicated === 'stream' ? each.isReplicated : each.hasReplicatedConsumer))
      .flatMap((each) => {
        const own =
          points.length > 1 && comesLate(replicated, each, baseline) ? points.slice(1) : points;
        return own.map((point) => ({ points: [{ stream: each.name, ...point }] }));
      });
    return goals.length > 0 ? goals : absent(`no ${replicated} has several replicas`);
  };
}

/** Whether only services that start late use it, so that it may not exist before. */
function comesLate(
  what: 'stream' | 'consumer',
  { name, subjects }: KnownStream,
  { services }: Baseline,
): boolean {
  const uses = ({ kind, stream, subject }: Step): boolean =>
    kind === 'publish'
      ? what === 'stream' && subjects.some((each) => matches(each, subject))
      : kind === 'delivery' && stream === name;
  const users = services.filter(({ steps }) => steps.some(uses));
  return users.length > 0 && users.every(({ isLate }) => isLate === true);
}

/** Only an idle reader is sure to have a pull request open, which the old leader ends with a status. */
export const onConsumers: PointFinder = (setting) => {
  const { baseline } = setting;
  const atWork = onStreams('consumer')(setting);
  if ('cause' in atWork) return atWork;
  const idle = baseline.streams
    .filter(({ hasReplicatedConsumer }) => hasReplicatedConsumer)
    .flatMap(({ name: stream }) =>
      clientsIn(baseline)
        .filter(({ steps }) => inputsIn(steps).some((step) => step.stream === stream))
        .flatMap((service) => idlePoint(service, baseline))
        .map((point) => ({ points: [{ stream, ...point }] })),
    );
  return [...atWork, ...duringEachConsumer(baseline), ...idle];
};

/** The first few messages of all services need not include one of each consumer. */
function duringEachConsumer(baseline: Baseline): Goal[] {
  const { streams } = baseline;
  const sources = clientsIn(baseline).flatMap(({ name: service, steps }) => {
    const inputs = inputsIn(steps);
    return sourcesIn(inputs, streams).map((source) => ({
      ...source,
      service,
      inputs,
      place: earlyPlaceIn(source.steps, steps),
    }));
  });
  if (sources.length < 2) return [];
  const replicated = streams.flatMap((each) => (each.hasReplicatedConsumer ? each.name : []));
  return sources
    .filter(({ source }) => replicated.includes(source.stream ?? ''))
    .map(({ source, steps, service, inputs, place }) => {
      // The stream of a step-down is its target, and does not narrow its trigger.
      const counted = inputs.filter(({ consumer }) => consumer === (source.consumer ?? consumer));
      const nth = counted.indexOf(steps[place - 1]!) + 1;
      return { points: [{ service, ...source, nth }] };
    });
}

/** The services that an outage of NATS can meet. */
export function clientsIn({ services }: Baseline): KnownService[] {
  return services.filter(({ isUnconnected }) => !isUnconnected);
}

function eachWorkPoint(baseline: Baseline): Point[] {
  return clientsIn(baseline).flatMap((service) => workPoint(service, baseline));
}

/** Such a fault meets all services at once, but not one that starts later. */
function anyWorkPoint(baseline: Baseline): Point[] {
  if (eachWorkPoint(baseline).length === 0) return [];
  const { service: first, ...any } = baseline.services.flatMap((each) =>
    workPoint(each, baseline),
  )[0]!;
  const late = clientsIn(baseline).filter(({ name, isLate }) => isLate === true && name !== first);
  return [any, ...late.flatMap((service) => workPoint(service, baseline))];
}

/** A point at the frames that show best that the service is at work. The list is empty if it did none. */
export function workPoint(
  { name: service, steps, isUnconnected }: KnownService,
  baseline: Baseline,
): Point[] {
  const stepsAt = (at: FaultTrigger): Step[] => steps.filter((step) => isTriggeredBy(at, step));
  const [inputs, publishes] = [stepsAt('receive'), stepsAt('publish')];
  if (inputs.length > 0) return [{ service, nth: earlyPlaceIn(inputs, steps) }];
  if (publishes.length > 0) return [{ service, at: 'publish', nth: placeIn(publishes.length, 0) }];
  const { isOpaque, sentByTest } = baseline;
  return isOpaque && !isUnconnected && sentByTest > 0
    ? [{ service, at: 'test', nth: placeIn(sentByTest, 0) }]
    : [];
}

/** Of the inputs on the usual path. The loss of a duplicate or of a rejected one would not show. */
function usualPlacesIn(inputs: readonly Step[], steps: readonly TimedStep[]): number[] {
  const ends = endsIn(steps);
  return inputs.flatMap((step, at) =>
    pathSuffix(ends.get(deliveryKey(step)) ?? step) === '' ? at + 1 : [],
  );
}

/** Most of the others have to follow. */
function earlyPlaceIn(inputs: readonly Step[], steps: readonly TimedStep[]): number {
  const planned = placeIn(inputs.length, 0);
  const usual = usualPlacesIn(inputs, steps);
  return (
    usual.findLast((place) => place <= planned) ??
    usual.find((place) => place <= inputs.length / 2) ??
    planned
  );
}

/** If possible, another usual one follows, and it is not the first, whose handler may open a connection. */
function partitionPlaceIn(inputs: readonly Step[], steps: readonly TimedStep[]): number {
  const early = earlyPlaceIn(inputs, steps);
  const usual = usualPlacesIn(inputs, steps);
  const inner = usual.slice(1, -1);
  return (
    inner.find((place) => place >= early) ??
    inner.at(-1) ??
    usual.find((place) => place < inputs.length) ??
    early
  );
}

/** If its message waits behind one of another path, the partition has to wait too. */
function partitionPointIn(inputs: readonly TimedStep[], steps: readonly TimedStep[]): Point {
  const nth = partitionPlaceIn(inputs, steps);
  const ends = endsIn(steps);
  const upTo = inputs.slice(0, nth).map((step) => ends.get(deliveryKey(step)));
  const isInTurn = typeof upTo.pop()?.handling!.workMs === 'number';
  const waits = upTo.some(
    (end) => end && end.atMs > inputs[nth - 1]!.atMs && pathSuffix(end) !== '',
  );
  return isInTurn && waits ? { at: 'work', nth } : { nth };
}

export function noWork({ isOpaque, services }: Baseline): Absence {
  if (services.some(servesOnlyHttp)) return absent('no service worked through NATS');
  return absent(
    isOpaque
      ? 'the test sent nothing with publish() or request() after it started a service'
      : 'no service received or sent a message',
  );
}

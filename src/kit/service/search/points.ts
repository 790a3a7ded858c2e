/** The ways in which a fault finds its points in the trial without a fault. */
import { maxOf, minOf } from '../../../base/collections.js';
import type { Prng } from '../../../base/prng.js';
import { listed } from '../../../base/text.js';
import { matches } from '../../../verify/selection.js';
import { INPUTS, inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { Shape } from './exchange-shapes.js';
import { byHandler, offsetsIn } from './publish-sites.js';
import { longestExpiryMs } from './expiry.js';
import type { ArmOptions, FaultPoint, FaultTrigger } from './fault-point.js';
import { groupBy, siteText, sitesIn, sourceOf, type Site, type Source } from './sites.js';

/** Points that test the same situation, so that the proof of one is enough. */
export interface Goal {
  readonly points: readonly Omit<FaultPoint, 'fault'>[];
  /** Of points in a handler: what it handles, and whether it was too quick for a signal at first sight. */
  readonly handler?: { readonly of: string; readonly isQuick: boolean };
  /** Of a point at an exchange: what recognises it. */
  readonly shape?: Shape;
  /** Whether that exchange belongs to no message, so that another trial may not have it. */
  readonly mayNotRecur?: boolean;
}

/** Why a fault has no point. */
export interface Absence {
  readonly cause: 'notApplicable' | 'hidden';
  readonly reason: string;
}

interface Setting {
  readonly baseline: Baseline;
  readonly options: ArmOptions;
  readonly prng: Prng;
}

export type PointFinder = (setting: Setting) => readonly Goal[] | Absence;

/** The delays of the points in a handler that takes this long. Each list is one goal. */
type Spread = (handlerMs: number, prng: Prng) => number[][];

/** A fault comes after some work, but early enough for more work to follow. */
const NTH_MAX = 3;
/** A signal rarely arrives within a handler that is quicker than this. */
const QUICK_MS = 5;
const PARTS_MAX = 4;
/** Each costs a long outage. */
const SOURCES_MAX = 3;
/** For a handler whose end cannot be seen. */
const GUESS_MAX_MS = 250;

const NO_FRAMES: Readonly<Partial<Record<FaultTrigger, string>>> = {
  ack: 'no service acknowledged a message',
  term: 'no service terminated a message',
  publish: 'no service published a message',
  publishAck: 'no service published to a stream and awaited the response',
  reply: 'no service replied to a request',
};

export const EARLY_AND_LATE: Spread = (handlerMs) => [
  [1, handlerMs / 2],
  // A service may pause before it takes the next message.
  ...(handlerMs > 2 * PARTS_MAX * QUICK_MS ? [[0.9 * handlerMs]] : []),
];

export const THROUGHOUT: Spread = (handlerMs, prng) => {
  const parts = Math.min(PARTS_MAX, Math.ceil(handlerMs / QUICK_MS) || 1);
  const offset = prng.between('delay', 25, 75) / 100;
  const delays = Array.from({ length: parts }, (_, part) => ((part + offset) * handlerMs) / parts);
  // The last write is often the only thing between the one before it and the ack.
  const last = handlerMs > 2 * PARTS_MAX * QUICK_MS ? [handlerMs - QUICK_MS] : [];
  return [...delays, ...last].map((ms) => [ms]);
};

export function isTriggeredBy(trigger: FaultTrigger, { kind }: Step): boolean {
  return trigger === 'receive' || trigger === 'idle' ? INPUTS.includes(kind) : trigger === kind;
}

/** @param toStream  counts only the publishes that a stream stores */
export function atFrames(
  trigger: FaultTrigger,
  { tries, toStream = false }: { readonly tries: number; readonly toStream?: boolean },
): PointFinder {
  return ({ baseline }) => {
    const isStored = storedIn(baseline);
    // A core message may be lost by design.
    const counts = (step: Step): boolean =>
      isTriggeredBy(trigger, step) && (!toStream || isStored(step));
    const goals = baseline.services.flatMap(({ name: service, steps }) =>
      sitesIn(steps.filter(counts), baseline.streams)
        .flatMap((site) => byHandler(site, steps, baseline))
        .flatMap((site) =>
          offsetsIn(site, steps, baseline).map((offset) => ({
            points: Array.from({ length: tries }, (_, round) => {
              const at = (placeIn(site.places.length, round) - 1 + offset) % site.places.length;
              return { service, ...site.where, nth: site.places[at]! };
            }),
          })),
        ),
    );
    if (goals.length > 0) return goals;
    if (baseline.isOpaque) return { cause: 'hidden', reason: 'TLS hides the frames' };
    return absent(toStream ? 'no service published to a stream' : NO_FRAMES[trigger]!);
  };
}

/** Points in the handler of each kind of message. */
export function inHandlers(spread: Spread): PointFinder {
  return ({ baseline, prng }) => {
    const goals = baseline.services.flatMap((service) => {
      const inputs = inputsIn(service.steps);
      const sites = sitesIn(inputs, baseline.streams);
      const delays = (ms: number): number[][] => spread(ms, prng);
      if (sites.length > 0) return sites.flatMap((site) => handlerGoals(site, service, delays));
      return workPoint(service, baseline).flatMap((point) => guessedGoals(point, service, delays));
    });
    return goals.length > 0 ? goals : noWork(baseline);
  };
}

/**
 * In the work on each stream and subscription of a service. If it has several kinds of message, also
 * before any work, so that each kind follows the fault.
 */
export const duringEachSource: PointFinder = (setting) => {
  const { baseline } = setting;
  const goals = baseline.services.flatMap((service): Point[] => {
    const inputs = inputsIn(service.steps);
    const atWork = sourcePoints(service, baseline);
    const ready = { service: service.name, at: 'ready', nth: service.instances } as const;
    return [
      ...(atWork.length > 1 ? atWork.slice(0, SOURCES_MAX) : workPoint(service, baseline)),
      ...(sitesIn(inputs, baseline.streams).length > 1 ? [ready] : []),
    ];
  });
  return goals.length > 0 ? goals.map((point) => ({ points: [point] })) : noWork(baseline);
};

/** The streams and subscriptions whose work meets no partition, in words. */
export function sourcesLeftOut(baseline: Baseline): string[] {
  const left = baseline.services.flatMap((each) => sourcePoints(each, baseline).slice(SOURCES_MAX));
  return left.length === 0 ? [] : [`a partition during the work on ${listed(left.map(siteText))}`];
}

function sourcePoints({ name: service, steps }: KnownService, { streams }: Baseline): Point[] {
  const whereOf = (step: Step): Source => {
    const { consumer: _, ...where } = sourceOf(step, streams);
    return where;
  };
  const sources = groupBy(inputsIn(steps), (step) => JSON.stringify(whereOf(step)));
  return Array.from(sources.values(), (own) => ({
    service,
    ...whereOf(own[0]!),
    nth: placeIn(own.length, 0),
  }));
}

/** One point in the work of each service, or of any. */
export function duringWork(of: 'each' | 'any'): PointFinder {
  return ({ baseline }) => {
    const all = of === 'any' ? anyWorkPoint(baseline) : eachWorkPoint(baseline);
    return all.length > 0 ? all.map((point) => ({ points: [point] })) : noWork(baseline);
  };
}

/** Adds a point at which a service has finished all that it has received. */
export function alsoWhenIdle(
  find: PointFinder,
  applies: (service: KnownService, options: ArmOptions) => boolean = () => true,
): PointFinder {
  return (setting) => {
    const atWork = find(setting);
    if ('cause' in atWork) return atWork;
    const idle = setting.baseline.services
      .filter((service) => applies(service, setting.options))
      .flatMap((service) => workPoint(service, setting.baseline))
      .filter(({ at }) => at === undefined)
      .map((point) => ({ points: [{ ...point, at: 'idle' as const }] }));
    return [...atWork, ...idle];
  };
}

/** A consumer with a pending ack outlasts its threshold, so it expires only if its reader was idle. */
export function letsConsumerExpire({ expiriesMs }: KnownService, options: ArmOptions): boolean {
  return minOf(expiriesMs) <= longestExpiryMs(options);
}

/** During the work of each service, and on each kind of server while it is idle. */
export const onServers: PointFinder = (setting) => {
  const { baseline } = setting;
  const atWork = duringWork('each')(setting);
  if ('cause' in atWork) return atWork;
  const hasOther = baseline.servers > 1 && baseline.streams.length > 0;
  const idle = baseline.services
    .flatMap((service) => idlePoint(service, baseline))
    .flatMap((point) =>
      (hasOther ? (['own', 'other'] as const) : (['own'] as const)).map((server) => ({
        points: [{ ...point, server }],
      })),
    );
  return [...atWork, ...idle];
};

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
    const [point] = anyWorkPoint(baseline);
    if (point === undefined) return noWork(baseline);
    const goals = baseline.streams
      .filter((each) => (replicated === 'stream' ? each.isReplicated : each.hasReplicatedConsumer))
      .map(({ name: stream }) => ({ points: [{ stream, ...point }] }));
    return goals.length > 0 ? goals : absent(`no ${replicated} has several replicas`);
  };
}

type Point = Goal['points'][number];

/**
 * A handler that takes one message at a time begins when the one before has ended. One that takes
 * several begins at the delivery. Where the times leave that open, both get their points.
 */
function handlerGoals(
  site: Site<TimedStep>,
  service: KnownService,
  delays: (handlerMs: number) => number[][],
): Goal[] {
  const where = { service: service.name, ...site.where };
  const labels = new Set(site.steps.map(({ label }) => label));
  const ends = service.steps.filter(({ handling }) => handling !== undefined);
  const own = ends.filter(
    (end) => labels.has(end.label) && end.consumer === site.steps[0]!.consumer,
  );
  if (own.length === 0) return guessedGoals({ ...where, nth: nthIn(site, 0) }, service, delays);
  const workMs = medianOf(own.map(({ handling }) => handling!.workMs ?? 0));
  const heldMs = medianOf(own.map(heldMsOf));
  const longestMs = maxOf(ends.map(({ handling }) => handling!.workMs ?? 0));
  const mayOverlap = heldMs > QUICK_MS && 2 * workMs < Math.min(heldMs, longestMs);
  const of = where.subject ?? where.stream ?? '';
  // With one ack for a batch, work begins once for each batch.
  const workNth = (round: number): number =>
    own.length < site.steps.length ? placeIn(own.length, round) : nthIn(site, round);
  const goalsAt = (point: Point, handlerMs: number): Goal[] =>
    delays(handlerMs).map((all) => ({
      points: all.map((ms, round) => ({
        ...point,
        nth: point.nth ?? workNth(round),
        delay: delayText(ms),
      })),
      handler: { of, isQuick: false },
    }));
  // The message that was held for the shortest time has waited least in a queue.
  const quickest = own.reduce((one, other) => (heldMsOf(other) < heldMsOf(one) ? other : one));
  const nth = site.places[site.steps.findIndex(({ label }) => label === quickest.label)]!;
  const overlapping = mayOverlap ? goalsAt({ ...where, nth }, heldMsOf(quickest)) : [];
  if (workMs >= QUICK_MS) return [...goalsAt({ ...where, at: 'work' }, workMs), ...overlapping];
  const point = { ...where, at: 'work', nth: workNth(0) } as const;
  return mayOverlap ? overlapping : [{ points: [point], handler: { of, isQuick: true } }];
}

/** The end of the handler cannot be seen, so the pace of the service has to do. */
function guessedGoals(
  point: Point,
  { steps }: KnownService,
  delays: (handlerMs: number) => number[][],
): Goal[] {
  const paceMs = ((steps.at(-1)?.atMs ?? 0) - (steps[0]?.atMs ?? 0)) / Math.max(1, steps.length);
  const all = new Set(
    delays(Math.min(GUESS_MAX_MS, 2 * paceMs))
      .flat()
      .map(delayText),
  );
  return [{ points: Array.from(all, (delay) => ({ ...point, delay })) }];
}

function eachWorkPoint(baseline: Baseline): Point[] {
  return baseline.services.flatMap((service) => workPoint(service, baseline));
}

function anyWorkPoint(baseline: Baseline): Point[] {
  return eachWorkPoint(baseline)
    .slice(0, 1)
    .map(({ service: _, ...point }) => point);
}

/** A point at the frames that show best that the service is at work. The list is empty if it did none. */
function workPoint(
  { name: service, steps, isUnconnected }: KnownService,
  baseline: Baseline,
): Point[] {
  const count = (at: FaultTrigger): number =>
    steps.filter((step) => isTriggeredBy(at, step)).length;
  const candidates = [
    [{ service }, count('receive')],
    [{ service, at: 'publish' }, count('publish')],
    [{ service, at: 'test' }, baseline.isOpaque && !isUnconnected ? baseline.sentByTest : 0],
  ] as const;
  return candidates
    .filter(([, all]) => all > 0)
    .slice(0, 1)
    .map(([point, all]) => ({ ...point, nth: placeIn(all, 0) }));
}

function nthIn({ places }: Site<Step>, round: number): number {
  return places[placeIn(places.length, round) - 1]!;
}

function placeIn(count: number, round: number): number {
  // The last one leaves no later work, so it is taken only if there is no other.
  const last = Math.max(count - 1, Math.min(count, round + 1));
  return Math.min(last, Math.min(NTH_MAX, Math.ceil(count / 3)) + round);
}

/** A server can map a subject to that of a stream, which only the stream's response shows. */
function storedIn({ streams, services }: Baseline): (step: Step) => boolean {
  const acks = services.flatMap(({ steps }) => steps.filter(({ kind }) => kind === 'publishAck'));
  const confirmed = new Set(acks.map(({ subject }) => subject));
  const patterns = streams.flatMap(({ subjects }) => subjects);
  return ({ subject }) => confirmed.has(subject) || patterns.some((each) => matches(each, subject));
}

function noWork({ isOpaque }: Baseline): Absence {
  return absent(
    isOpaque
      ? 'the test sent nothing with publish() or request() after it started a service'
      : 'no service received or sent a message',
  );
}

export function absent(reason: string): Absence {
  return { cause: 'notApplicable', reason };
}

function heldMsOf({ handling, atMs }: TimedStep): number {
  return atMs - handling!.receivedMs;
}

function delayText(ms: number): string {
  return `${Math.max(1, Math.round(ms))}ms`;
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor((values.length - 1) / 2)]!;
}

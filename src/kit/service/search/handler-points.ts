/** The points at moments within a handler. */
import { groupBy, maxOf, minOf } from '../../../base/collections.js';
import type { Prng } from '../../../base/prng.js';
import { sourceKey } from '../proxy/in-hand.js';
import { HTTP, inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { KnownService } from './baseline.js';
import { endOf, unevenBatches, type Batch } from './batches.js';
import {
  absent,
  HIDDEN,
  placeIn,
  QUICK_MS,
  type Goal,
  type Point,
  type PointFinder,
} from './goal.js';
import { deliveryKey, pathsOf, type Path } from './paths.js';
import { placeOf, sitesIn, withoutIds, type Site } from './sites.js';
import { noWork, workPoint } from './work-points.js';

/** The delays of the points in a handler that takes this long. Each list is one goal. */
type Spread = (handlerMs: number, prng: Prng) => number[][];

/** Other code handles an empty state, and nothing replaces what the last message has written. */
type Edge = 'first' | 'last';

type Delays = (handlerMs: number) => number[][];

const PARTS_MAX = 4;
/** A longer handler gets more points. */
const LONG_MS = 2 * PARTS_MAX * QUICK_MS;
/** Times that differ by up to this factor count as the same. */
const AS_QUICK = 1.1;
/** For a handler whose end cannot be seen. */
const GUESS_MAX_MS = 250;

export const FROM_THE_START: Spread = (handlerMs) => [
  [1, handlerMs / 2],
  // A service may pause before it takes the next message.
  ...(handlerMs > LONG_MS ? [0.25, 0.75, 0.9].map((part) => [part * handlerMs]) : []),
];

export const IN_EACH_HALF: Spread = (handlerMs) => [[handlerMs / 4], [(3 * handlerMs) / 4]];

export const THROUGHOUT: Spread = (handlerMs, prng) => {
  const parts = Math.min(PARTS_MAX, Math.ceil(handlerMs / QUICK_MS) || 1);
  const offset = prng.between('delay', 25, 75) / 100;
  const delays = Array.from({ length: parts }, (_, part) => ((part + offset) * handlerMs) / parts);
  // The last write is often the only thing between the one before it and the ack.
  const last = handlerMs > LONG_MS ? [handlerMs - QUICK_MS] : [];
  return [...delays, ...last].map((ms) => [ms]);
};

/** Points in the handler of each kind of message. */
export function inHandlers(spread: Spread, edges: readonly Edge[] = []): PointFinder {
  return ({ baseline, options, prng }) => {
    const goals = baseline.services.flatMap((service) => {
      const inputs = inputsIn(service.steps);
      const sites = sitesIn(inputs, baseline.streams);
      const delays = (ms: number): number[][] => spread(ms, prng);
      // No new work may follow such a batch.
      const batches = options.recoverWithin === undefined ? batchGoals(sites, service, delays) : [];
      const own = options.recoverWithin === undefined ? edges : [];
      if (sites.length > 0)
        return [...sites.flatMap((site) => siteGoals(site, service, delays, own)), ...batches];
      return workPoint(service, baseline).flatMap((point) =>
        guessedGoals(point, delays(guessedMsOf(service))),
      );
    });
    return goals.length > 0 ? goals : noWork(baseline);
  };
}

/** Only in the handlers of NATS messages whose end can be seen, and that are not too quick. */
export function inLongHandlers(spread: Spread, edges: readonly Edge[]): PointFinder {
  return (setting) => {
    const { baseline } = setting;
    if (baseline.isOpaque) return HIDDEN;
    const services = baseline.services.map((service) => ({
      ...service,
      steps: service.steps.filter(({ subscription }) => subscription !== HTTP),
    }));
    const goals = inHandlers(spread, edges)({ ...setting, baseline: { ...baseline, services } });
    const long = 'cause' in goals ? [] : goals.filter(({ handler }) => handler?.isQuick === false);
    return long.length > 0
      ? long
      : absent(`no handler of a NATS message mostly took ${QUICK_MS} ms until its ack or reply`);
  };
}

/** The first path always gets a signal. Another may only put the work off or give it up, at once. */
function siteGoals(
  site: Site<TimedStep>,
  service: KnownService,
  delays: Delays,
  edges: readonly Edge[],
): Goal[] {
  return pathsOf(site, service.steps).flatMap((path, at) =>
    handlerGoals(path, service, delays)
      .filter(({ handler }) => at === 0 || handler === undefined || handler.lengthMs >= QUICK_MS)
      .map((goal, nth) => {
        // An empty state lasts for the whole of the first handler, so one moment in it is enough.
        const own = edges.filter((edge) => edge === 'last' || (at === 0 && nth === 0));
        return {
          ...goal,
          points: [...goal.points, ...atEdges(goal, path, own, service)],
          ...path.aim,
        };
      }),
  );
}

/** The moments of a goal once more, in these handlers. */
function atEdges(
  { points, handler }: Goal,
  path: Path,
  edges: readonly Edge[],
  service: KnownService,
): Point[] {
  const { places, steps, ends, isUnanswered } = path;
  // With one ack for a batch, the goals of batches cover the last one.
  const isBatched = ends.length > 0 && ends.length < steps.length;
  if (handler?.isQuick === true || isBatched || isUnanswered) return [];
  return edges.flatMap((edge) =>
    edge === 'first'
      ? points.slice(0, 1).map((each) => ({ ...each, nth: places[0]! }))
      : holdsAt(steps.at(-1)!, service).flatMap((hold) =>
          points.map((each) => ({ ...each, nth: places.at(-1)!, ...hold })),
        ),
  );
}

/**
 * A service may collect its messages before it handles any. It would wait for one that is held back, and
 * begin after the signal. So a message that came with others gets a trial in which all come.
 */
function holdsAt(step: TimedStep, { steps }: KnownService): Point[] {
  const inputs = inputsIn(steps);
  const own = inputs.filter((each) => sourceKey(each) === sourceKey(step));
  const isLast = step === inputs.at(-1);
  const at = own.indexOf(step);
  const [earlier, later] = isLast ? [own[at - 1], step] : [step, own[at + 1]];
  const wereTogether = earlier && later && later.atMs < (endOf(earlier, steps)?.atMs ?? 0);
  if (wereTogether !== true) return [{}];
  // After the very last message, a hold would leave no later work either.
  return isLast ? [{ hold: 0 }] : [{}, { hold: 0 }];
}

/**
 * The other points meet the batch that is done soonest after its last message, so these meet the other kind. It
 * may first wait for a timer, so they also come in as long a time before its end as the quicker one takes.
 * With one ack for a batch, the other points meet the first batches, so both kinds get these.
 */
function batchGoals(
  sites: readonly Site<TimedStep>[],
  service: KnownService,
  delays: Delays,
): Goal[] {
  const { name, steps } = service;
  const isCumulative = ({ last }: Batch): boolean => {
    const own = steps.filter((step) => sourceKey(step) === sourceKey(last));
    return own.filter(({ handling }) => handling).length < inputsIn(own).length;
  };
  const goalsIn = ({ last, heldMs }: Batch, size: string, all: number[][]): Goal[] => {
    const point = { service: name, ...placeOf(last, sites), hold: 0 };
    const of = `a ${size} batch of ${point.subject ?? point.stream ?? ''}`;
    return all.map((each) => ({
      points: each.map((ms) => ({ ...point, delay: delayText(ms) })),
      handler: { of, lengthMs: heldMs, isQuick: false },
    }));
  };
  return unevenBatches(steps).flatMap(([full, smaller]) => {
    const [quick, slow] = full.heldMs < smaller.heldMs ? [full, smaller] : [smaller, full];
    const sizeOf = (batch: Batch): string => (batch === full ? 'full' : 'smaller');
    const waitMs = slow.heldMs - quick.heldMs;
    const ofQuick = quick.heldMs >= QUICK_MS ? delays(quick.heldMs) : [];
    const atEnd = waitMs > quick.heldMs ? ofQuick.map((each) => each.map((ms) => waitMs + ms)) : [];
    return [
      ...goalsIn(slow, sizeOf(slow), [...delays(slow.heldMs), ...atEnd]),
      ...(isCumulative(quick) ? goalsIn(quick, sizeOf(quick), ofQuick) : []),
    ];
  });
}

/**
 * A handler that takes one message at a time begins when the one before has ended. One that takes
 * several begins at the delivery. Where the times leave that open, both get their points.
 */
function handlerGoals(path: Path, service: KnownService, delays: Delays): Goal[] {
  const { ends: own, of, isUnanswered, ...site } = path;
  const where = { service: service.name, ...site.where };
  // Nothing shows how long the later ones have waited in a queue.
  if (isUnanswered) return guessedGoals({ ...where, nth: site.places[0]! }, delays(GUESS_MAX_MS));
  if (own.length === 0) {
    const step = site.steps[placeIn(site.steps.length, 0) - 1]!;
    // The ack of another kind may cover it.
    const coveredMs = (endOf(step, service.steps)?.atMs ?? 0) - step.atMs;
    return guessedGoals(
      { ...where, nth: nthIn(site, 0) },
      delays(Math.max(coveredMs, guessedMsOf(service))),
    );
  }
  const timesMs = own.map(workMsOf);
  const [workMs, lengthMs] = [medianOf(timesMs), maxOf(timesMs)];
  const heldMs = medianOf(own.map(heldMsOf));
  // The message that was held for the shortest time has waited least in a queue. An early one is
  // as good, and a trial holds the last ones back, which leaves their batch unfinished.
  const leastMs = minOf(own.map(heldMsOf));
  const quickest = own.find((end) => heldMsOf(end) <= AS_QUICK * leastMs)!;
  const longestMs = maxOf(service.steps.map(({ handling }) => handling?.workMs ?? 0));
  // Handlers that begin at once and then queue for a lock end just like those that take turns.
  const mayQueueInside =
    workMs > LONG_MS &&
    own.length === site.steps.length &&
    leastMs < 2 * workMs &&
    heldMs > 1.5 * leastMs;
  // The start of its handler may lie in the time of an earlier message.
  const mayBeginEarlier = leastMs - minOf(timesMs) > LONG_MS && isSideBySide(own[0]!, service);
  // An overlap makes a handler look shorter than it is for a message that comes alone.
  const mayBeCutShort =
    leastMs - workMs > Math.min(LONG_MS, QUICK_MS + leastMs / (2 * PARTS_MAX)) &&
    !own.every(hasWaited);
  const mayOverlap =
    mayBeCutShort ||
    mayQueueInside ||
    mayBeginEarlier ||
    (heldMsOf(quickest) >= QUICK_MS && 2 * workMs < Math.min(heldMs, longestMs));
  // With one ack for a batch, work begins once for each batch.
  const workNth = (round: number): number =>
    own.length < site.steps.length ? placeIn(own.length, round) : typicalNth(path, workMs, round);
  const goalsAt = (point: Point, handlerMs: number): Goal[] =>
    delays(handlerMs).map((all) => ({
      points: all.map((ms, round) => ({
        ...point,
        nth: point.nth ?? workNth(round),
        delay: delayText(ms),
      })),
      handler: { of, lengthMs: Math.max(handlerMs, lengthMs), isQuick: false },
    }));
  const nth =
    site.places[site.steps.findIndex((step) => deliveryKey(step) === deliveryKey(quickest))]!;
  const overlapping = mayOverlap ? goalsAt({ ...where, nth }, heldMsOf(quickest)) : [];
  if (workMs >= QUICK_MS) return [...goalsAt({ ...where, at: 'work' }, workMs), ...overlapping];
  const point = { ...where, at: 'work', nth: workNth(0) } as const;
  return mayOverlap ? overlapping : [{ points: [point], handler: { of, lengthMs, isQuick: true } }];
}

/** Whether a message of this source has ended too soon after the one before it, for what its subject takes alone. */
function isSideBySide(step: Step, { steps }: KnownService): boolean {
  const ends = steps.filter((each) => each.handling && sourceKey(each) === sourceKey(step));
  return [...groupBy(ends, ({ subject }) => withoutIds(subject)).values()].some((own) => {
    const [alone, behind] = [own.filter((end) => !hasWaited(end)), own.filter(hasWaited)];
    if (alone.length === 0 || behind.length === 0) return false;
    return minOf(alone.map(heldMsOf)) > Math.max(LONG_MS, 2 * medianOf(behind.map(workMsOf)));
  });
}

/** The end of the handler cannot be seen, so the pace of the service has to do. */
function guessedMsOf({ steps }: KnownService): number {
  const paceMs = ((steps.at(-1)?.atMs ?? 0) - (steps[0]?.atMs ?? 0)) / Math.max(1, steps.length);
  return Math.min(GUESS_MAX_MS, 2 * paceMs);
}

function guessedGoals(point: Point, delaysMs: readonly number[][]): Goal[] {
  const all = new Set(delaysMs.flat().map(delayText));
  return [{ points: Array.from(all, (delay) => ({ ...point, delay })) }];
}

function nthIn({ places }: Pick<Path, 'places'>, round: number): number {
  return places[placeIn(places.length, round) - 1]!;
}

/** As `nthIn`, but of a message that the delays fit. A first one may take much longer, because it sets something up. */
function typicalNth({ steps, places, ends }: Path, medianMs: number, round: number): number {
  const timesMs = new Map(ends.map((end) => [deliveryKey(end), end.handling!.workMs ?? 0]));
  const isTypical = (step: Step): boolean =>
    Math.abs((timesMs.get(deliveryKey(step)) ?? 0) - medianMs) <= medianMs / PARTS_MAX + QUICK_MS;
  const typical = places.filter((_, at) => isTypical(steps[at]!));
  const planned = nthIn({ places }, round);
  return typical.find((place) => place >= planned) ?? typical.at(-1) ?? planned;
}

function hasWaited(end: TimedStep): boolean {
  return heldMsOf(end) > AS_QUICK * workMsOf(end);
}

function workMsOf({ handling }: TimedStep): number {
  return handling!.workMs ?? 0;
}

function heldMsOf({ handling, atMs }: TimedStep): number {
  return atMs - handling!.receivedMs;
}

function delayText(ms: number): string {
  return `${Math.max(1, Math.round(ms))}ms`;
}

/** One of the values, so a time that a handler really took. */
function medianOf(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor((values.length - 1) / 2)]!;
}

/** The points at moments within a handler. */
import { maxOf, minOf } from '../../../base/collections.js';
import type { Prng } from '../../../base/prng.js';
import { HTTP, inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { KnownService } from './baseline.js';
import { absent, HIDDEN, placeIn, type Goal, type Point, type PointFinder } from './goal.js';
import { sitesIn, type Site } from './sites.js';
import { noWork, workPoint } from './work-points.js';

/** The delays of the points in a handler that takes this long. Each list is one goal. */
type Spread = (handlerMs: number, prng: Prng) => number[][];

type Delays = (handlerMs: number) => number[][];

interface Handler {
  /** What it handles, in words. */
  readonly of: string;
  /** Its messages, and the steps with which it finished them. */
  readonly site: Site<TimedStep>;
  readonly ends: readonly TimedStep[];
}

/** A signal rarely arrives within a handler that is quicker than this. */
const QUICK_MS = 5;
const PARTS_MAX = 4;
/** Times that differ by up to this factor count as the same. */
const AS_QUICK = 1.1;
/** For a handler whose end cannot be seen. */
const GUESS_MAX_MS = 250;

export const FROM_THE_START: Spread = (handlerMs) => [
  [1, handlerMs / 2],
  // A service may pause before it takes the next message.
  ...(handlerMs > 2 * PARTS_MAX * QUICK_MS
    ? [0.25, 0.75, 0.9].map((part) => [part * handlerMs])
    : []),
];

export const IN_EACH_HALF: Spread = (handlerMs) => [[handlerMs / 4], [(3 * handlerMs) / 4]];

export const THROUGHOUT: Spread = (handlerMs, prng) => {
  const parts = Math.min(PARTS_MAX, Math.ceil(handlerMs / QUICK_MS) || 1);
  const offset = prng.between('delay', 25, 75) / 100;
  const delays = Array.from({ length: parts }, (_, part) => ((part + offset) * handlerMs) / parts);
  // The last write is often the only thing between the one before it and the ack.
  const last = handlerMs > 2 * PARTS_MAX * QUICK_MS ? [handlerMs - QUICK_MS] : [];
  return [...delays, ...last].map((ms) => [ms]);
};

/** Points in the handler of each kind of message. */
export function inHandlers(spread: Spread): PointFinder {
  return ({ baseline, prng }) => {
    const goals = baseline.services.flatMap((service) => {
      const inputs = inputsIn(service.steps);
      const sites = sitesIn(inputs, baseline.streams);
      const delays = (ms: number): number[][] => spread(ms, prng);
      if (sites.length > 0) return sites.flatMap((site) => siteGoals(site, service, delays));
      return workPoint(service, baseline).flatMap((point) => guessedGoals(point, service, delays));
    });
    return goals.length > 0 ? goals : noWork(baseline);
  };
}

/** Only in the handlers of NATS messages whose end can be seen, and that are not too quick. */
export function inLongHandlers(spread: Spread): PointFinder {
  return (setting) => {
    const { baseline } = setting;
    if (baseline.isOpaque) return HIDDEN;
    const services = baseline.services.map((service) => ({
      ...service,
      steps: service.steps.filter(({ subscription }) => subscription !== HTTP),
    }));
    const goals = inHandlers(spread)({ ...setting, baseline: { ...baseline, services } });
    const long = 'cause' in goals ? [] : goals.filter(({ handler }) => handler?.isQuick === false);
    return long.length > 0
      ? long
      : absent(`no handler of a NATS message mostly took ${QUICK_MS} ms until its ack or reply`);
  };
}

/** A delivery that ends in a nak takes another way through the code. It may only put the work off. */
function siteGoals(site: Site<TimedStep>, service: KnownService, delays: Delays): Goal[] {
  const labels = new Set(site.steps.map(({ label }) => label));
  const ends = service.steps.filter(
    ({ handling, label, consumer }) =>
      handling !== undefined && labels.has(label) && consumer === site.steps[0]!.consumer,
  );
  const of = site.where.subject ?? site.where.stream ?? '';
  const naks = ends.filter(({ kind }) => kind === 'nak');
  const others = ends.filter(({ kind }) => kind !== 'nak');
  if (naks.length === 0 || others.length === 0)
    return handlerGoals({ of, site, ends }, service, delays);
  const keyOf = ({ label, attempt }: Step): string => `${label} ${attempt ?? 1}`;
  const refused = new Set(naks.map(keyOf));
  const partOf = (isRefused: boolean): Site<TimedStep> => {
    const fits = (_: unknown, at: number): boolean =>
      refused.has(keyOf(site.steps[at]!)) === isRefused;
    return { ...site, steps: site.steps.filter(fits), places: site.places.filter(fits) };
  };
  const refusing = { of: `${of} before a nak`, site: partOf(true), ends: naks };
  return [
    ...handlerGoals({ of, site: partOf(false), ends: others }, service, delays),
    ...handlerGoals(refusing, service, delays).filter(({ handler }) => !handler!.isQuick),
  ];
}

/**
 * A handler that takes one message at a time begins when the one before has ended. One that takes
 * several begins at the delivery. Where the times leave that open, both get their points.
 */
function handlerGoals(
  { of, site, ends: own }: Handler,
  service: KnownService,
  delays: Delays,
): Goal[] {
  const where = { service: service.name, ...site.where };
  if (own.length === 0) return guessedGoals({ ...where, nth: nthIn(site, 0) }, service, delays);
  const timesMs = own.map(({ handling }) => handling!.workMs ?? 0);
  const [workMs, lengthMs] = [medianOf(timesMs), maxOf(timesMs)];
  const heldMs = medianOf(own.map(heldMsOf));
  // The message that was held for the shortest time has waited least in a queue. An early one is
  // as good, and a trial holds the last ones back, which leaves their batch unfinished.
  const leastMs = minOf(own.map(heldMsOf));
  const quickest = own.find((end) => heldMsOf(end) <= AS_QUICK * leastMs)!;
  const longestMs = maxOf(service.steps.map(({ handling }) => handling?.workMs ?? 0));
  const mayOverlap = heldMsOf(quickest) >= QUICK_MS && 2 * workMs < Math.min(heldMs, longestMs);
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
      handler: { of, lengthMs: Math.max(handlerMs, lengthMs), isQuick: false },
    }));
  const nth = site.places[site.steps.findIndex(({ label }) => label === quickest.label)]!;
  const overlapping = mayOverlap ? goalsAt({ ...where, nth }, heldMsOf(quickest)) : [];
  if (workMs >= QUICK_MS) return [...goalsAt({ ...where, at: 'work' }, workMs), ...overlapping];
  const point = { ...where, at: 'work', nth: workNth(0) } as const;
  return mayOverlap ? overlapping : [{ points: [point], handler: { of, lengthMs, isQuick: true } }];
}

/** The end of the handler cannot be seen, so the pace of the service has to do. */
function guessedGoals(point: Point, { steps }: KnownService, delays: Delays): Goal[] {
  const paceMs = ((steps.at(-1)?.atMs ?? 0) - (steps[0]?.atMs ?? 0)) / Math.max(1, steps.length);
  const all = new Set(
    delays(Math.min(GUESS_MAX_MS, 2 * paceMs))
      .flat()
      .map(delayText),
  );
  return [{ points: Array.from(all, (delay) => ({ ...point, delay })) }];
}

function nthIn({ places }: Site<Step>, round: number): number {
  return places[placeIn(places.length, round) - 1]!;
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

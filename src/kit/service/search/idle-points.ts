/** The points at which a service has finished all that it has received. */
import { maxOf, minOf } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { longestExpiryMs } from './expiry.js';
import type { ArmOptions } from './fault-point.js';
import type { Goal, Point, PointFinder } from './goal.js';
import { deliveryKey } from './paths.js';
import { numbersOf } from './sends.js';
import { groupBy, isDurableIn, sitesIn, siteText, sourcesIn } from './sites.js';
import { workPoint } from './work-points.js';

/** A shutdown that waits for a quicker handler meets at most one more message. */
const SLOW_MS = 40;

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

/** A shutdown that ends in the wrong order harms only the messages that arrive meanwhile. */
export function alsoAmidMessages(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const planned = goals.flatMap(({ points }) => points.filter(({ at }) => at === 'idle'));
    const idle = [
      ...planned,
      ...baseline.services.flatMap((each) => beforeOtherSources(each, planned, baseline)),
    ];
    const busy = baseline.services.flatMap((each) => amidSlowHandlers(each, baseline));
    return [
      ...goals,
      ...idle.map((point) => ({ points: [{ ...point, amidMessages: true }] })),
      ...busy,
    ];
  };
}

/**
 * A shutdown that waits for a handler is longer than that of an idle service. Nothing shows after the signal
 * which consumers it has deleted, so all have to be durable.
 */
function amidSlowHandlers({ name, steps }: KnownService, baseline: Baseline): Goal[] {
  const { services, sends, streams, sentByTest } = baseline;
  const inputs = inputsIn(steps);
  if (!inputs.every((step) => step.kind === 'request' || isDurableIn(streams, step))) return [];
  const numberOf = numbersOf(services, sends);
  const workMs = new Map(
    steps.flatMap((step) =>
      step.handling ? [[deliveryKey(step), step.handling.workMs ?? 0]] : [],
    ),
  );
  const sourceOf = new Map(inputs.map((step) => [numberOf(step), sourceKey(step)]));
  return [...groupBy(inputs, sourceKey)].flatMap(([source, own]) => {
    // If one ack covers several messages, work does not begin with each.
    if (!own.every((step) => workMs.has(deliveryKey(step)))) return [];
    const slow = own.filter(
      (step) =>
        workMs.get(deliveryKey(step))! >= SLOW_MS && (numberOf(step) ?? Infinity) + 1 < sentByTest,
    );
    const step = slow.find((each) => sourceOf.get(numberOf(each)! + 1) !== source) ?? slow[0];
    if (step === undefined) return [];
    const site = sitesIn(inputs, streams).find((each) => each.steps.includes(step))!;
    const nth = site.places[site.steps.indexOf(step)]!;
    const point = {
      service: name,
      ...site.where,
      at: 'work',
      nth,
      hold: numberOf(step)! + 1,
    } as const;
    const handler = {
      of: siteText(site.where),
      lengthMs: workMs.get(deliveryKey(step))!,
      isQuick: false,
    };
    return { points: [{ ...point, amidMessages: true }], handler };
  });
}

/** A shutdown may forget one consumer or subscription, so each gets the first message of one. */
function beforeOtherSources(
  service: KnownService,
  planned: readonly Point[],
  baseline: Baseline,
): Point[] {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const next = planned.flatMap(({ service: name, nth = 1, hold = nth + 1 }) =>
    name === service.name ? hold : [],
  );
  const sources = sourcesIn(inputsIn(service.steps), baseline.streams);
  return (sources.length > 1 ? sources : [])
    .map(({ steps }) => steps.flatMap((step) => numberOf(step) ?? []))
    .filter((numbers) => !numbers.some((number) => next.includes(number)))
    .flatMap(
      (numbers) => numbers.findLast((number) => number > 1 && number < baseline.sentByTest) ?? [],
    )
    .map((number) => idleBefore(number, service, baseline))
    .filter(({ at }) => at === 'idle');
}

/** A handler may open something at its first message, which a shutdown then has to close. */
export const earlyAndAfterEachKind: Choice = (early, service, baseline) => {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const sites = sitesIn(inputsIn(service.steps), baseline.streams);
  const number = maxOf(sites.map(({ steps }) => numberOf(steps[0]!) ?? 0));
  const isLater = number > early.nth && number < baseline.sentByTest;
  return [early, ...(isLater ? [idleBefore(number + 1, service, baseline)] : [])];
};

/**
 * A consumer with a pending ack outlasts its threshold, so it expires only if its reader was idle. The
 * test's next message has to be one for a consumer, so that it is stored meanwhile.
 */
export const forAnExpiry: Choice = (early, service, baseline, options) => {
  if (minOf(service.expiriesMs) > longestExpiryMs(options)) return [];
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const stored = service.steps.flatMap((step) =>
    step.kind === 'delivery' ? (numberOf(step) ?? []) : [],
  );
  const next = minOf(stored.filter((number) => number > Math.max(early.nth, minOf(stored))));
  const isLater = next > early.nth + 1 && next < baseline.sentByTest;
  return [isLater ? idleBefore(next, service, baseline) : early];
};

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

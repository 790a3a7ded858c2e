/**
 * The other points stand for the messages that look alike. But a body or a state can lead one of those to other
 * code, and nothing outside the service need show that. So the quick faults come at each frame too.
 */
import { groupBy } from '../../../base/collections.js';
import { counted } from '../../../base/text.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint, FaultTrigger } from './fault-point.js';
import { isTriggeredBy, storedIn } from './frame-points.js';
import { gapsIn } from './gaps.js';
import type { Goal, Point, PointFinder } from './goal.js';
import { comesAgain, earlyRule, endsAfter } from './publish-sites.js';
import { numbersOf } from './sends.js';
import { sitesIn, type Site } from './sites.js';

/** Makes the test of whether a step of one site gets a point. */
type Rule = (site: Site<TimedStep>) => (step: TimedStep) => boolean;

type Setting = Parameters<PointFinder>[0];

/** At each ack, term or reply. */
export function atEachEnd(trigger: FaultTrigger): PointFinder {
  return atEach(trigger, () => () => () => true);
}

/**
 * The same, and again for each message that it ends while the test's later ones wait, if the service had one of those
 * by then. It may have finished that too, which would hide what it kept of the earlier one only in memory.
 */
export function atEachEndAndGap(trigger: FaultTrigger): PointFinder {
  return ({ baseline }) => {
    const numberOf = numbersOf(baseline.services, baseline.sends);
    return baseline.services.flatMap((service) => {
      const gaps = groupBy(gapsIn(service.steps, numberOf), ({ end }) => end);
      return framesOf(trigger, service, baseline).flatMap(({ step, where }) => {
        const holds = (gaps.get(step) ?? []).flatMap(({ hold }) => hold ?? []);
        return [0, ...holds].map((hold) => extraGoal(where, hold));
      });
    });
  };
}

/**
 * The same points, and again while the test's later messages wait, if the service had one of those by the end of that
 * delivery. Otherwise they come again behind it, and none meets what its handler has left half done.
 */
export function alsoOvertaken(trigger: FaultTrigger, find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const numberOf = numbersOf(baseline.services, baseline.sends);
    const found = new Set(goals.map(({ points }) => JSON.stringify(points[0])));
    const overtaken = baseline.services.flatMap((service) => {
      const holdAt = holdRule(service.steps, numberOf);
      return framesOf(trigger, service, baseline).flatMap(({ step, site, where }) => {
        const hold = found.has(JSON.stringify({ ...where, hold: 0 })) ? holdAt(step, site) : null;
        return hold === null || hold > baseline.sentByTest ? [] : extraGoal(where, hold);
      });
    });
    return [...goals, ...overtaken];
  };
}

/** Returns the first of the test's messages that a frame does not need; null: none of those had come. */
function holdRule(
  steps: readonly TimedStep[],
  numberOf: (step: Step) => number | undefined,
): (frame: TimedStep, site: Site<TimedStep>) => number | null {
  const ends = endsAfter(steps);
  const holds = new Map(gapsIn(steps, numberOf).map(({ end, hold }) => [end, hold]));
  const bySource = groupBy(inputsIn(steps), sourceKey);
  return (frame, site) => {
    const end = frame.handling === undefined ? ends.get(frame)?.[0] : frame;
    const hold = end?.stream === undefined ? null : (holds.get(end) ?? null);
    if (hold === null || end === frame) return hold;
    // Where handlers overlap, a publish can belong to a later message than the one that ends next.
    const inputs = bySource.get(sourceKey(end!)) ?? [];
    const share = Math.min(1, inputs.length / site.steps.length);
    const own = inputs[Math.ceil((site.steps.indexOf(frame) + 1) * share) - 1];
    return Math.max(hold, ((own && numberOf(own)) ?? 0) + 1);
  };
}

/** At each publish of a handler. Only the ends of handlers tell those from a relay's, if a service has any. */
export const atEachPublish: PointFinder = atEach('publish', (steps, { baseline }) => {
  const [isOfHandlers, isStored] = [handlersRule(steps), storedIn(baseline)];
  const inputs = inputsIn(steps);
  const answered = new Set(steps.filter(({ handling }) => handling).map(sourceKey));
  const unanswered = inputs.filter((step) => !answered.has(sourceKey(step)));
  // A relay may need a later message of the test to wake it, and none is held back.
  const endsFew =
    inputs.length === 0 ? baseline.sentByTest === 0 : 2 * unanswered.length > inputs.length;
  return (site) => {
    const isMeant = isOfHandlers(site);
    return (step) => isMeant || (endsFew && isStored(step));
  };
});

/**
 * At each publish to a stream that a service may not drop. A NATS request may get an error as its reply,
 * which a test need not accept at the last one, unless it sends others together with that.
 */
export function atEachOwedPublish(trigger: 'publish' | 'publishAck'): PointFinder {
  return atEach(trigger, (steps, { baseline }) => {
    const [ends, isOfHandlers, isStored] = [
      endsAfter(steps),
      handlersRule(steps),
      storedIn(baseline),
    ];
    return (site) => {
      const [isMeant, final] = [isOfHandlers(site), site.steps.at(-1)!];
      const last = countInHand(steps, final) > 1 ? undefined : ends.get(final)?.[0];
      return (step) =>
        isMeant &&
        isStored(step) &&
        ends.get(step)?.every((end) => comesAgain(end) || end !== last) === true;
    };
  });
}

/** How many NATS requests were open at a step. */
function countInHand(steps: readonly TimedStep[], { atMs }: TimedStep): number {
  return steps.filter(
    (end) =>
      end.handling && !comesAgain(end) && end.handling.receivedMs <= atMs && atMs <= end.atMs,
  ).length;
}

/** Whether no relay or timer publishes at a site. A relay may leave its retry to later work, and none need follow. */
function handlersRule(steps: readonly TimedStep[]): (site: Site<TimedStep>) => boolean {
  const [ends, isEarly] = [endsAfter(steps), earlyRule(steps)];
  return ({ steps: own }) => own.every((step) => ends.has(step) || isEarly(step));
}

/** No message is held back, so that all come in the order of the trial without a fault. */
function atEach(
  trigger: FaultTrigger,
  ruleFor: (steps: readonly TimedStep[], setting: Setting) => Rule,
): PointFinder {
  return (setting) =>
    setting.baseline.services.flatMap((service) =>
      framesOf(trigger, service, setting.baseline, ruleFor(service.steps, setting)).map(
        ({ where }) => extraGoal(where, 0),
      ),
    );
}

export function framesOf(
  trigger: FaultTrigger,
  { name: service, steps }: KnownService,
  { streams }: Baseline,
  rule: Rule = () => () => true,
): { readonly step: TimedStep; readonly site: Site<TimedStep>; readonly where: Point }[] {
  const frames = steps.filter((step) => isTriggeredBy(trigger, step));
  return sitesIn(frames, streams).flatMap((site) => {
    const isMeant = rule(site);
    return site.steps.flatMap((step, at) =>
      isMeant(step) ? { step, site, where: { service, ...site.where, nth: site.places[at]! } } : [],
    );
  });
}

function extraGoal(where: Point, hold: number): Goal {
  return { points: [{ ...where, hold }], isExtra: true };
}

/** Up to `most` for each fault, kind of trial and service. If there are more, they are spread over all. */
export function withinLimit<Trial extends { readonly point: FaultPoint }>(
  trials: readonly Trial[],
  most: number,
): Set<Trial> {
  const groups = groupBy(trials, ({ point: { fault, service, dueAtStart, amidNewer, hold } }) =>
    JSON.stringify([fault, service, dueAtStart, amidNewer === undefined, hold === 0]),
  );
  return new Set(
    [...groups.values()].flatMap((own) => {
      const length = Math.min(most, own.length);
      return Array.from(
        { length },
        (_, at) => own[Math.floor(((at + 0.5) * own.length) / length)]!,
      );
    }),
  );
}

/** Extra points that no trial has proved, in words. */
export function extraPointsText(points: readonly FaultPoint[], why: string): string[] {
  return Array.from(
    groupBy(points, ({ service }) => service!),
    ([service, { length }]) =>
      `${counted(length, 'fault point')} at other messages of ${service} (${why})`,
  );
}

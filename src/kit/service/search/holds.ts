/** Which of the test's messages wait for a fault, so that work follows it. */
import { defined, maxOf, minOf } from '../../../base/collections.js';
import { INPUTS, inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint, FaultTrigger } from './fault-point.js';
import { FAULTS, isOutage, triggerOf } from './faults.js';
import { isTriggeredBy } from './frame-points.js';
import { deliveryKey, pathsOf } from './paths.js';
import { numbersOf } from './sends.js';
import { isAt, isDurableIn, sitesIn, type Source } from './sites.js';

const AT_AN_INPUT: readonly FaultTrigger[] = ['receive', 'work', 'ack', 'term'];

/** Whether as much work as possible follows the fault. */
export function holdsAllWork({ at, nth = 1, hold }: FaultPoint): boolean {
  return at === 'ready' || (nth === 1 && hold === 2);
}

/** Whether the test's first messages are to meet the fault. */
export function isBeforeWork({ at, hold, exchange }: FaultPoint): boolean {
  return at === 'ready' && hold !== undefined && exchange === undefined;
}

/**
 * A crash needs work in flight, and one later message of each kind that can overtake the
 * redeliveries. After an outage each source needs later work, so most messages wait.
 */
export function withHold(point: FaultPoint, baseline: Baseline): FaultPoint {
  const { sentByTest, sentSingly } = baseline;
  const { fault, at, nth = 1 } = point;
  if (at === 'test' || at === 'ready' || sentByTest < 2) return point;
  if (at === 'idle') return { ...point, hold: Math.min(nth + 1, sentByTest) };
  if (isOutage(fault)) return { ...point, hold: Math.min(nth + 2, sentByTest) };
  const hold = Math.min(sentByTest, nextLastOfAKind(point, baseline));
  // The last message of a list waits in any case.
  return sentSingly < 2 && hold === sentByTest ? point : { ...point, hold };
}

/** The first message after that of the point which is the last of its kind; Infinity: not known. */
function nextLastOfAKind(point: FaultPoint, { services, streams, sends }: Baseline): number {
  const service = services.find(({ name }) => name === point.service);
  if (service === undefined) return Infinity;
  const sites = sitesIn(inputsIn(service.steps), streams);
  // The last of a kind may be one that the service rejects.
  const usual = sites.map((site) => pathsOf(site, service.steps)[0]!);
  const numberOf = numbersOf(services, sends);
  const struck = inputAt(point, service, streams);
  const own = (struck && numberOf(struck)) ?? Infinity;
  const lasts = [...sites, ...usual].map(({ steps }) =>
    maxOf(steps.map((step) => numberOf(step) ?? 0)),
  );
  return minOf(lasts.filter((last) => last > own));
}

/**
 * How many messages the service has to receive before its point can come, if the test's message of this
 * number is not among them. Otherwise 0.
 *
 * @param baseline  null: only the point's count tells
 */
export function inputsBefore(
  point: FaultPoint,
  number: number,
  baseline: Pick<Baseline, 'services' | 'streams' | 'sends'> | null,
): number {
  const { nth = 1 } = point;
  if (baseline === null) return nth < number && AT_AN_INPUT.includes(triggerOf(point)) ? nth : 0;
  const { services, streams, sends } = baseline;
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined) return 0;
  const inputs = inputsIn(service!.steps);
  const count = inputs.findIndex((step) => deliveryKey(step) === deliveryKey(struck)) + 1;
  const numberOf = numbersOf(services, sends);
  // Those of another service have no number, and are taken to follow the test's evenly.
  const isSent = (step: TimedStep, at: number): boolean =>
    (step.sentAs ?? numberOf(step) ?? Math.ceil(((at + 1) * sends.length) / inputs.length)) <
    number;
  // Instances can have got them out of order, and a trial counts them as they come.
  return inputs.filter(isSent).length >= count ? count : 0;
}

/**
 * The number of the test's message that an idle point follows. Its count also takes in the values of a watch, the
 * jobs that services make and the copies for other consumers, and so can be reached too soon.
 * Returns 0 if the point waits for no message.
 */
export function sentBeforeIdle(
  point: FaultPoint,
  { services, streams, sends }: Pick<Baseline, 'services' | 'streams' | 'sends'>,
): number {
  const { at, hold = 0 } = point;
  const service = services.find(({ name }) => name === point.service);
  if (at !== 'idle' || service === undefined) return 0;
  const numbers = countedIn(service.steps, point, streams).map(numbersOf(services, sends));
  return maxOf(numbers.map((number = 0) => (number < hold ? number : 0)));
}

/** Whether an outage passes over what a start reads, because the test sends its source a message afterwards. */
export function waitsForReady(
  point: FaultPoint,
  { services, streams, sends }: Pick<Baseline, 'services' | 'streams' | 'sends'>,
): boolean {
  if (
    !isOutage(point.fault) ||
    point.exchange !== undefined ||
    !['receive', 'work'].includes(triggerOf(point))
  )
    return false;
  const numberOf = numbersOf(services, sends);
  return services
    .filter(({ name }) => name === (point.service ?? name))
    .some(({ steps, sentBefore = 0 }) =>
      countedIn(steps, point, streams).some((step) => (numberOf(step) ?? 0) > sentBefore),
    );
}

function countedIn(
  steps: readonly TimedStep[],
  point: FaultPoint,
  streams: Baseline['streams'],
): TimedStep[] {
  const source = countedSource(point);
  return inputsIn(steps).filter((step) => isAt(source, step, isDurableIn(streams, step)));
}

/** What the trigger of a point counts. The stream of a step-down is only its target. */
export function countedSource({ fault, stream, consumer, subject }: FaultPoint): Source {
  return defined({
    stream: FAULTS[fault].hits === 'leader' ? undefined : stream,
    consumer,
    subject,
  });
}

/** The steps that the trigger of a point counts. */
export function countedBy(
  point: FaultPoint,
  { steps }: KnownService,
  streams: Baseline['streams'],
): TimedStep[] {
  const trigger = triggerOf(point);
  return steps.filter(
    (step) =>
      isTriggeredBy(trigger === 'work' ? 'receive' : trigger, step) &&
      isAt(point, step, isDurableIn(streams, step)),
  );
}

/** The message on which the service works at a point. A publish may belong to any that is unfinished. */
export function inputAt(
  point: FaultPoint,
  known: KnownService,
  streams: Baseline['streams'],
): TimedStep | undefined {
  const step = countedBy(point, known, streams)[(point.nth ?? 1) - 1];
  if (step === undefined || INPUTS.includes(step.kind) || step.handling !== undefined) return step;
  const open = known.steps.filter(
    ({ service, handling, atMs }) =>
      service === step.service &&
      atMs > step.atMs &&
      (handling?.receivedMs ?? Infinity) < step.atMs,
  );
  return open.sort((one, other) => one.handling!.receivedMs - other.handling!.receivedMs)[0];
}

/**
 * The points whose message was finished in one batch with a message that their trial holds back. Such a
 * batch ends by its timer, so that the code for a full one would meet no fault.
 */
import { maxOf } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint } from './fault-point.js';
import { QUICK_MS } from './handler-points.js';
import { inputAt } from './holds.js';
import { deliveryKey } from './paths.js';
import { numbersOf } from './sends.js';

/** The messages of a batch end closer together than this part of the silence before it. In a queue they do not. */
const TOGETHER = 1 / 2;

export function holdsPartOfItsBatch(point: FaultPoint, baseline: Baseline): boolean {
  const { services, streams, sends, sentByTest } = baseline;
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  if (struck === undefined) return false;
  const { steps } = service!;
  const numberOf = numbersOf(services, sends);
  const inputs = inputsIn(steps).filter((step) => sourceKey(step) === sourceKey(struck));
  // The test does not send the messages that come from another service.
  const held = inputs.find((step) => (numberOf(step) ?? 0) >= (point.hold ?? sentByTest));
  const last = held ?? inputs.findLast((step) => numberOf(step) === undefined);
  if (last === undefined) return false;
  // If the point is at that very message, the one before it tells whether there is a batch.
  const other =
    deliveryKey(struck) === deliveryKey(last) ? inputs[inputs.indexOf(last) - 1] : struck;
  const [end, lastEnd] = [other && endOf(other, steps), endOf(last, steps)];
  if (end === undefined || lastEnd === undefined || end.atMs < last.atMs) return false;
  const silentMs = silenceBefore(end, steps);
  return silentMs >= QUICK_MS && Math.abs(lastEnd.atMs - end.atMs) <= TOGETHER * silentMs;
}

/** The longest time in which the service had this message, and finished none. */
function silenceBefore(end: TimedStep, steps: readonly TimedStep[]): number {
  const { receivedMs } = end.handling!;
  const endsMs = steps.flatMap(({ handling, atMs }) =>
    handling !== undefined && atMs > receivedMs && atMs <= end.atMs ? atMs : [],
  );
  return maxOf(endsMs.map((atMs, at) => atMs - (endsMs[at - 1] ?? receivedMs)));
}

/** One ack may cover several messages. */
function endOf(step: TimedStep, steps: readonly TimedStep[]): TimedStep | undefined {
  const ends = steps.filter(
    (each) =>
      each.handling !== undefined && each.atMs >= step.atMs && sourceKey(each) === sourceKey(step),
  );
  return (
    ends.find((each) => deliveryKey(each) === deliveryKey(step)) ??
    ends.find(({ seq = 0 }) => seq > (step.seq ?? Infinity))
  );
}

/** Recognises the messages that a service has finished together. A full batch and one that a timer ends may meet other code. */
import { maxOf } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint } from './fault-point.js';
import { QUICK_MS } from './goal.js';
import { inputAt } from './holds.js';
import { deliveryKey } from './paths.js';
import { numbersOf } from './sends.js';

/** The messages of a batch end closer together than this part of the silence before it. In a queue they do not. */
const TOGETHER = 1 / 2;

/** Whether the trial of a point holds back a message of its batch, which then ends by its timer. */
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
  return other !== undefined && endsWith(other, last, steps);
}

/**
 * The last batch, if it is smaller than the first; null: there is none.
 *
 * @param inputs  the messages of one handler
 * @returns the time from its last message to its end, and how much of that the first batch took
 */
export function lastBatchOf(
  inputs: readonly TimedStep[],
  steps: readonly TimedStep[],
): { heldMs: number; flushMs: number } | null {
  const [first, last] = [inputs[0]!, inputs.at(-1)!];
  let [size, most] = [1, inputs.length];
  while (size < most) {
    const middle = (size + most) >>> 1;
    if (endsWith(first, inputs[middle]!, steps)) size = middle + 1;
    else most = middle;
  }
  if (size < 2 || endsWith(inputs.at(-size)!, last, steps)) return null;
  const [heldMs, flushMs] = [last, inputs[size - 1]!].map(
    (step) => (endOf(step, steps)?.atMs ?? 0) - step.atMs,
  ) as [number, number];
  return { heldMs, flushMs: Math.min(heldMs, flushMs) };
}

/** Whether a message was finished in one batch with a later one. */
function endsWith(step: TimedStep, later: TimedStep, steps: readonly TimedStep[]): boolean {
  const [end, laterEnd] = [endOf(step, steps), endOf(later, steps)];
  if (end === undefined || laterEnd === undefined || end.atMs < later.atMs) return false;
  const silentMs = silenceBefore(end, steps);
  return silentMs >= QUICK_MS && Math.abs(laterEnd.atMs - end.atMs) <= TOGETHER * silentMs;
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

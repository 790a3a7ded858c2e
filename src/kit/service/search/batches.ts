/** Recognises the messages that a service has finished together. A full batch and one that a timer ends may meet other code. */
import { groupBy, maxOf } from '../../../base/collections.js';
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
/** Batches are looked for in this many frames of a source, from the first on. */
const STEPS_MAX = 1_000;

export interface Batch {
  readonly size: number;
  readonly last: TimedStep;
  /** From the arrival of that message to its end. */
  readonly heldMs: number;
}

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

/** For each source whose batches differ in size: one of the largest, and the last smaller one. */
export function unevenBatches(steps: readonly TimedStep[]): [full: Batch, smaller: Batch][] {
  return [...groupBy(steps, sourceKey).values()].flatMap((own) => {
    const batches = [...groupBy(own, ({ service }) => service).values()].flatMap(batchesIn);
    const most = maxOf(batches.map(({ size }) => size));
    // On a busy machine, a few messages of a quick handler may also end together.
    const smaller = batches.findLast(({ size, heldMs }) => size < most && heldMs >= QUICK_MS);
    return smaller === undefined ? [] : [[batches.find(({ size }) => size === most)!, smaller]];
  });
}

/**
 * By sequence: for how long a batch has kept each message that ends together with a later one.
 *
 * @param inputs  of one source, in their order
 */
export function waitsInBatches(
  inputs: readonly TimedStep[],
  steps: readonly TimedStep[],
): Map<number | undefined, number> {
  return new Map(
    inputs
      .filter((step, at) => inputs.slice(at + 1).some((later) => endsWith(step, later, steps)))
      .map((step) => [step.seq, silenceBefore(endOf(step, steps)!, steps)]),
  );
}

/** @param all  of one instance and source */
function batchesIn(all: readonly TimedStep[]): Batch[] {
  const steps = all.slice(0, STEPS_MAX);
  const groups: TimedStep[][] = [];
  for (const step of inputsIn(steps)) {
    const open = groups.at(-1);
    if (open !== undefined && endsWith(open[0]!, step, steps)) open.push(step);
    else groups.push([step]);
  }
  const batches = groups.flatMap((group) => {
    const [last, end] = [group.at(-1)!, endOf(group.at(-1)!, steps)];
    return end === undefined ? [] : { size: group.length, last, heldMs: end.atMs - last.atMs };
  });
  // The cut may have split the last one.
  return all.length > STEPS_MAX ? batches.slice(0, -1) : batches;
}

/** Whether a message was finished in one batch with a later one. */
function endsWith(step: TimedStep, later: TimedStep, steps: readonly TimedStep[]): boolean {
  const [end, laterEnd] = [endOf(step, steps), endOf(later, steps)];
  if (end === undefined || laterEnd === undefined || end.atMs < later.atMs) return false;
  const silentMs = silenceBefore(end, steps);
  return silentMs >= QUICK_MS && Math.abs(laterEnd.atMs - end.atMs) <= TOGETHER * silentMs;
}

/** The longest time in which the service had this message, and finished none of its source. */
function silenceBefore(end: TimedStep, steps: readonly TimedStep[]): number {
  const { receivedMs } = end.handling!;
  const endsMs = steps
    .filter(({ handling, atMs }) => handling !== undefined && atMs > receivedMs && atMs <= end.atMs)
    .flatMap((each) => (sourceKey(each) === sourceKey(end) ? each.atMs : []));
  return maxOf(endsMs.map((atMs, at) => atMs - (endsMs[at - 1] ?? receivedMs)));
}

/** One ack may cover several messages. */
export function endOf(step: TimedStep, steps: readonly TimedStep[]): TimedStep | undefined {
  const ends = steps.filter(
    (each) =>
      each.handling !== undefined && each.atMs >= step.atMs && sourceKey(each) === sourceKey(step),
  );
  return (
    ends.find((each) => deliveryKey(each) === deliveryKey(step)) ??
    ends.find(({ seq = 0 }) => seq > (step.seq ?? Infinity))
  );
}

/** The points at which a dependency closes the connections that an idle service keeps. */
import { maxOf } from '../../../base/collections.js';
import type { Exchange } from '../outside/exchanges.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { Point } from './goal.js';
import { numbersOf } from './sends.js';

/** Of more messages, the closes are spread over all. */
const CLOSES_MAX = 12;

/** Any message may open a connection, set its session up or fill a pool, so silence and a close come before the next. */
export function idleCloses(service: KnownService, baseline: Baseline): Point[] {
  const { name, sentBefore = 0 } = service;
  const count = baseline.sentByTest - sentBefore;
  const close = { quiet: `${baseline.quietMs}ms`, idleClose: true };
  if (count === 0) return [{ service: name, at: 'ready', nth: service.instances, ...close }];
  const length = Math.min(count, CLOSES_MAX);
  return Array.from({ length }, (_, at) => {
    const nth = 1 + Math.round((at * (count - 1)) / Math.max(1, length - 1));
    return { service: name, at: 'test', nth, hold: sentBefore + nth, ...close };
  });
}

/** The error of a message can restart a client that has given up. The test's last one waits until an outage is over. */
export function outageWithoutWork(
  { name: service, sentBefore = 0 }: KnownService,
  { sentByTest: hold, quietMs }: Baseline,
): Point[] {
  const nth = hold - sentBefore;
  return nth > 0 ? [{ service, at: 'test', nth, hold, quiet: `${quietMs}ms` }] : [];
}

/** Whether no close comes before some of the test's messages, or the service gets its work in another way. */
export function leavesClosesOut(
  { sentBefore = 0 }: KnownService,
  { sentByTest }: Baseline,
): boolean {
  return sentByTest === sentBefore || sentByTest - sentBefore > CLOSES_MAX;
}

/** The first exchanges of the connections that serve more than one. */
export function keptOpenings(exchanges: readonly Exchange[]): Set<Exchange> {
  const followedMs = new Set(exchanges.map(({ previous }) => previous?.atMs));
  return new Set(
    exchanges.filter(({ previous, atMs }) => previous === null && followedMs.has(atMs)),
  );
}

/**
 * After the last message that opens a connection, which the earlier idle outages do not meet.
 *
 * @param service  in the trial whose messages came one at a time
 */
export function afterLastOpening(
  { name: service, steps }: KnownService,
  opens: (input: TimedStep) => boolean,
  baseline: Baseline,
): Point[] {
  const inputs = inputsIn(steps);
  const openers = inputs.filter(opens);
  const causeOf = causesIn(inputs, baseline);
  const number = maxOf(openers.map(causeOf).filter((each) => each < baseline.sentByTest));
  // If each message opens one, no message stands out.
  if (number < 2 || openers.length === inputs.length) return [];
  const { length: nth } = inputs.filter((input) => causeOf(input) <= number);
  return [{ service, nth, at: 'idle', hold: number + 1 }];
}

/** Returns the number of the test's message that has led to one of these, perhaps through other services; 0: not known. */
export function causesIn(
  inputs: readonly TimedStep[],
  { paced, services, sends, sentByTest }: Baseline,
): (input: TimedStep) => number {
  const all = paced?.services ?? services;
  const numberOf = numbersOf(all, sends);
  const sent = all.flatMap(({ steps }) => inputsIn(steps).filter((step) => numberOf(step)));
  // A subject mapping leaves only the order.
  if (sent.length === 0)
    return (input) => (inputs.length === sentByTest ? inputs.indexOf(input) + 1 : 0);
  return (input) =>
    numberOf(input) ??
    maxOf([0, ...sent.flatMap((step) => (step.atMs <= input.atMs ? numberOf(step)! : []))]);
}

/** The points at which a dependency closes the connections that an idle service keeps. */
import { maxOf } from '../../../base/collections.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { Point } from './goal.js';
import { numbersOf } from './sends.js';

/**
 * After each message that opens a connection, which the idle points before it do not meet.
 *
 * @param service  in the trial whose messages came one at a time
 */
export function afterOpenings(
  { name: service, steps }: KnownService,
  opens: (input: TimedStep) => boolean,
  baseline: Baseline,
): Point[] {
  const inputs = inputsIn(steps);
  const openers = inputs.filter(opens);
  // If each message opens one, none of them is kept.
  if (openers.length === inputs.length) return [];
  const causeOf = causesIn(inputs, baseline);
  const causes = inputs.map(causeOf);
  return [...new Set(openers.map(causeOf))]
    .filter((number) => number > 0 && number < baseline.sentByTest)
    .map((number) => {
      const { length: nth } = causes.filter((each) => each <= number);
      return { service, nth, at: 'idle', hold: number + 1 };
    });
}

/** Returns the number of the test's message that has led to one of these, perhaps through other services; 0: not known. */
function causesIn(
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

/** Finds the test's messages among those that its services have received. */
import { getOrInsert } from '../../../base/collections.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';

/**
 * Returns the number of the test's message to which a step belongs, from 1. Undefined: the test has
 * not sent it, or on another subject.
 *
 * @param sends  the subjects of the test's messages, in order
 */
export function numbersOf(
  services: readonly { readonly steps: readonly TimedStep[] }[],
  sends: readonly string[],
): (step: Step) => number | undefined {
  const unseen = new Map<string, number[]>();
  for (let number = sends.length; number > 0; number--)
    getOrInsert(unseen, sends[number - 1]!, () => []).push(number);
  const inputs = services.flatMap(({ steps }) => inputsIn(steps));
  const numbers = new Map<string, number | undefined>();
  for (const { label, subject } of inputs.sort((one, other) => one.atMs - other.atMs))
    if (!numbers.has(label)) numbers.set(label, unseen.get(subject)?.pop());
  return ({ label }) => numbers.get(label);
}

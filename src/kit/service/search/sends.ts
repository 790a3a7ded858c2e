/** Finds the test's messages among those that its services have received. */
import { getOrInsert, groupBy } from '../../../base/collections.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';

/**
 * Returns the number of the test's message to which a step belongs, from 1. Undefined: the test has
 * not sent it since its first service started.
 *
 * A stream tells where it has stored each one. Requests, core messages and those of a mirror
 * are matched by their subject and their order.
 *
 * @param sends  the subjects of the test's messages, in order
 */
export function numbersOf(
  services: readonly { readonly steps: readonly TimedStep[] }[],
  sends: readonly string[],
): (step: Step) => number | undefined {
  const sent = new Map<string, number[]>();
  for (const [at, subject] of sends.entries()) getOrInsert(sent, subject, () => []).push(at + 1);
  const inputs = services
    .flatMap(({ steps }) => inputsIn(steps))
    .sort((one, other) => one.atMs - other.atMs);
  const numbers = new Map<string, number | undefined>();
  for (const own of groupBy(
    inputs,
    ({ stream = '', subject }) => `${stream} ${subject}`,
  ).values()) {
    const found = own.some(({ sentAs }) => sentAs !== undefined)
      ? own.map(({ sentAs }) => (sentAs === 0 ? undefined : sentAs))
      : inOrder(own, sent.get(own[0]!.subject) ?? []);
    for (const [at, step] of own.entries()) numbers.set(occurrenceKey(step), found[at]);
  }
  return (step) => numbers.get(occurrenceKey(step));
}

/** Equal requests count as one if more arrived than were sent, as when each instance gets a copy. */
function inOrder(inputs: readonly Step[], numbers: readonly number[]): (number | undefined)[] {
  const hasCopies = new Set(inputs.map(occurrenceKey)).size > numbers.length;
  const places = new Map<string, number>();
  return inputs.map(
    (step) =>
      numbers[getOrInsert(places, hasCopies ? step.label : occurrenceKey(step), () => places.size)],
  );
}

function occurrenceKey({ label, occurrence = 1 }: Step): string {
  return `${label} ${occurrence}`;
}

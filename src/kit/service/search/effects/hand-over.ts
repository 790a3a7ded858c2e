/**
 * Which instance gets what a killed one has left. A quick restart may clear what its siblings would stumble over,
 * such as a lock, and only the same instance meets its own files.
 */
import { messageKey } from '../../proxy/in-hand.js';
import { inputsIn, type Step, type TimedStep } from '../../proxy/traffic.js';
import { identityIn } from '../consumers.js';
import { siblingsOf, type Injection, type Proof } from '../injection.js';
import { siteText } from '../sites.js';

/** The unfinished messages of a process, and when it had ended. */
interface Left {
  readonly steps: readonly Step[];
  readonly endedMs: number;
}

/**
 * Whether each of them has come again, to any instance.
 *
 * @internal
 */
export function haveComeAgain(left: Left, on: Injection): boolean {
  const keys = new Set(arrivalsSince(left.endedMs, on).map(messageKey));
  return left.steps.every((step) => keys.has(messageKey(step)));
}

/**
 * Adds to a proof whether the message that was struck, or else the first, went where the point wants it.
 *
 * @internal
 */
export function withReceiver(proof: Proof, { steps, endedMs }: Left, on: Injection): Proof {
  const struck =
    steps.find((each) => on.step && messageKey(each) === messageKey(on.step)) ?? steps[0];
  if (
    proof.miss !== null ||
    struck === undefined ||
    siblingsOf(on.service, on.services).length === 0
  )
    return proof;
  const { name, group } = on.service;
  const isSame = on.point.sameInstance === true;
  const where = isSame ? 'the same instance' : 'another instance, before the restart';
  const situation = `${sourceText(struck, on)} that a killed ${group} has left, at ${where}`;
  const again = arrivalsSince(isSame ? endedMs : on.triggeredMs, on).find(
    (step) => messageKey(step) === messageKey(struck) && (isSame || step.service !== name),
  );
  const isMet = again !== undefined && (isSame ? again.service === name : again.atMs < endedMs);
  return isMet
    ? {
        ...proof,
        text: `${proof.text}, and ${again.service} got it${isSame ? ' again' : ''}`,
        tested: [situation],
      }
    : { ...proof, notTested: [...proof.notTested, situation] };
}

/** Each consumer has its own handler and its own ack wait. */
function sourceText(step: Step, { parts }: Injection): string {
  const { stream, consumer = '' } = step;
  if (stream === undefined) return 'a request';
  const isNamed = identityIn(parts.traffic, step) === consumer;
  return `a message of ${siteText({ stream, ...(isNamed && { consumer }) })}`;
}

/** At any instance of the team. */
function arrivalsSince(fromMs: number, { parts, service, services }: Injection): TimedStep[] {
  const team = [service, ...siblingsOf(service, services)].map(({ name }) => name);
  return inputsIn(parts.traffic.steps).filter(
    (step) => step.atMs > fromMs && !step.isLost && team.includes(step.service),
  );
}

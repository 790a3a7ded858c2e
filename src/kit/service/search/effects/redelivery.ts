/** A lost ack matters only if its message comes again. A later ack may cover it. */
import type { TimedStep } from '../../proxy/traffic.js';
import { identityIn } from '../consumers.js';
import { proved, type Injection, type Proof } from '../injection.js';

/**
 * @param otherwise  the observation, if the message did not come again
 * @internal
 */
export function cameAgain(otherwise: string, { step, triggeredMs, parts }: Injection): Proof {
  const { kind, label, stream } = step!;
  const isAgain = (each: TimedStep): boolean =>
    each.kind === 'delivery' &&
    each.label === label &&
    identityIn(parts.traffic, each) === identityIn(parts.traffic, step!) &&
    each.atMs > triggeredMs + 1 &&
    !each.isLost;
  return parts.traffic.steps.some(isAgain)
    ? proved(`the ${kind} was lost, and the message came again`)
    : proved(otherwise, [`a redelivery from ${stream!} after a lost ${kind}`]);
}

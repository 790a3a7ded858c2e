/**
 * Which instance gets what a killed one has left. A quick restart may clear what its siblings would stumble over,
 * such as a lock, and only the same instance meets its own files.
 */
import { messageKey } from '../../proxy/in-hand.js';
import { inputsIn, type Step } from '../../proxy/traffic.js';
import { siblingsOf, type Injection, type Proof } from '../injection.js';
import { endedAtWork, endProcess, type Ending } from './process.js';

/** @internal */
export function killAndHandOver(on: Injection): Promise<Ending> {
  return endProcess('SIGKILL', on, on.handOver ?? undefined);
}

/** @internal */
export function handedOver(ending: Ending, on: Injection): Proof {
  const { service, services, step, parts, triggeredMs } = on;
  const proof = endedAtWork(ending, on);
  const siblings = siblingsOf(service, services).map(({ name }) => name);
  const isMeant = siblings.length > 0 && on.point.sameInstance !== true;
  if (proof.miss !== null || step === null || !isMeant) return proof;
  const taken = parts.traffic.steps.find(
    (each) =>
      each.label === step.label &&
      each.kind === step.kind &&
      siblings.includes(each.service) &&
      each.atMs > triggeredMs &&
      each.atMs < ending.endedMs,
  );
  const situation = `a message of a killed ${service.group} at another instance, before the restart`;
  return taken === undefined
    ? { ...proof, notTested: [...proof.notTested, situation] }
    : { ...proof, text: `${proof.text}, and ${taken.service} got it`, tested: [situation] };
}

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
  const receivers = receiversSince(left.endedMs, on);
  return left.steps.every((step) => receivers.has(messageKey(step)));
}

/**
 * Adds to a proof whether the instance that was killed got the one that was struck, or else the first.
 *
 * @internal
 */
export function cameBack(proof: Proof, { steps, endedMs }: Left, on: Injection): Proof {
  const struck =
    steps.find((each) => on.step && messageKey(each) === messageKey(on.step)) ?? steps[0];
  if (proof.miss !== null || struck === undefined) return proof;
  const { name, group } = on.service;
  const situation = `a message of a killed ${group} at the same instance`;
  return receiversSince(endedMs, on).get(messageKey(struck)) === name
    ? { ...proof, text: `${proof.text}, and ${name} got it again`, tested: [situation] }
    : { ...proof, notTested: [...proof.notTested, situation] };
}

/** By message: the first instance of the team that received it after that time. */
function receiversSince(
  fromMs: number,
  { parts, service, services }: Injection,
): Map<string, string> {
  const team = [service, ...siblingsOf(service, services)].map(({ name }) => name);
  const later = inputsIn(parts.traffic.steps).filter(
    (step) => step.atMs > fromMs && !step.isLost && team.includes(step.service),
  );
  return new Map(later.toReversed().map((step) => [messageKey(step), step.service]));
}

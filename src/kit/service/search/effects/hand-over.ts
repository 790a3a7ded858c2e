/** Keeps a killed instance down for its siblings. A quick restart may clear what they would stumble over, such as a lock. */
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
  if (proof.miss !== null || step === null || siblings.length === 0) return proof;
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

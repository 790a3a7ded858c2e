/** Runs and proves the trials in which other instances work too. Without a wait, they finish before the one that was hit is back. */
import { passes, poll } from '../../../io/waits.js';
import { INBOX } from '../proxy/client-observer.js';
import type { Service } from '../service.js';
import { untilPulling } from './idleness.js';
import { siblingsOf, type Injection, type Proof } from './injection.js';
import { SPREADS_WITHIN_MS, untilConnected } from './set-aside.js';
import { isForTeam, teamSituation } from './team-points.js';

/** Short, because a subscription may never come back. The trials with `alone` find that bug. */
const FOR_ITS_SUBSCRIPTIONS = { withinMs: 3_000, everyMs: 10 };

/**
 * Call it before the fault. Returns a wait for the return of the instance.
 *
 * @internal
 */
export function returnOf({ service, services, parts }: Injection): () => Promise<void> {
  const { signal } = parts;
  const before = subscriptionsOf(service);
  return async () => {
    await untilConnected([service], signal);
    await poll(FOR_ITS_SUBSCRIPTIONS, () => signal.aborted || subscriptionsOf(service) >= before);
    await untilPulling([service, ...siblingsOf(service, services)], parts);
    await passes(SPREADS_WITHIN_MS, signal);
  };
}

/**
 * Names what a point for several instances has not met.
 *
 * @internal
 */
export function withTeam(proof: Proof, { point, service, recovery }: Injection): Proof {
  const situation = isForTeam(point) ? teamSituation(point.fault, service.group) : null;
  if (situation === null || proof.miss !== null) return proof;
  const isMet =
    point.together === true
      ? recovery.recoveryMsOf(service.name) !== null
      : recovery.workedMs !== null;
  return isMet
    ? { ...proof, tested: [...(proof.tested ?? []), situation] }
    : { ...proof, notTested: [...proof.notTested, situation] };
}

function subscriptionsOf({ proxies }: Service): number {
  return proxies.observer.connections
    .filter(({ isEnded }) => !isEnded)
    .flatMap(({ subscriptions }) => [...subscriptions.values()])
    .filter((subject) => !subject.startsWith(INBOX)).length;
}

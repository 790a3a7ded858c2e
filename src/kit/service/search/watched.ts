/** Says whose work shows the recovery from one fault. */
import { isNamedHeartbeat } from '../heartbeats.js';
import type { Service } from '../service.js';
import type { KnownService } from './baseline.js';
import { configIn, identityIn } from './consumers.js';
import type { FaultPoint } from './fault-point.js';
import { FAULTS } from './faults.js';
import { siblingsOf, type FaultTarget } from './injection.js';
import { GREETING_LAG_MS, type Watched } from './recovery.js';
import { withoutIds } from './sites.js';
import { isUsedUp } from './used-up.js';

/**
 * @param hit  the instance that the fault has met; null: none yet
 * @param earlier  as the trial without a fault has shown them
 * @internal
 */
export function watchedIn(
  target: FaultTarget,
  point: FaultPoint,
  isWatched: (service: Service) => boolean,
  hit: () => Service | null,
  earlier: readonly KnownService[] = [],
): Watched {
  const { alone = false, othersAlone = false, together = false } = point;
  const { traffic } = target.parts;
  const found = (name: string): Service | undefined =>
    target.services.find((each) => each.name === name);
  const named = (name: string): Service => found(name)!;
  const knownAs = ({ group }: Service): KnownService | undefined =>
    earlier.find(({ name }) => name === group);
  const counts = (name: string): boolean => {
    const service = hit();
    if (service === null) return true;
    if (othersAlone) return name !== service.name;
    return !alone || !siblingsOf(service, target.services).includes(named(name));
  };
  return {
    teamOf: (name) => {
      const service = named(name);
      if (!isWatched(service)) return null;
      const team = [service, ...siblingsOf(service, target.services)];
      // A standby may have taken over, and then the other rightly does no more work.
      const mayHandOver =
        together || (FAULTS[point.fault].hits === 'server' && (knownAs(service)?.standby ?? 0) > 0);
      const isInTeam = (each: Service): boolean =>
        team.includes(each) || (mayHandOver && team.length === 1 && each.group === service.group);
      return target.services.find(isInTeam)!.name;
    },
    mayTake: (name, { service, stream, consumer, subscription }) => {
      if (name === service) return true;
      if (consumer !== undefined) return traffic.stream(stream!).consumer(consumer).uses.has(name);
      // One of another trial may not have started in this one.
      const [one, other] = [name, service].map((each) => found(each)?.proxies.observer);
      return one !== undefined && other?.sharesQueueWith(one, subscription ?? '') === true;
    },
    counts,
    isBeside: ({ service, subscription }) =>
      subscription !== undefined &&
      !counts(service) &&
      !target.services.some(
        ({ name, proxies }) => counts(name) && proxies.observer.hasSubscribed(subscription),
      ),
    isHeartbeat: ({ last, isStored }) =>
      isNamedHeartbeat(last.subject, traffic.heartbeats, isStored),
    isGreeting: ({ service, last, isStored }) => {
      const readyMs = traffic.readyMs.get(service) ?? 0;
      return last.atMs <= readyMs + (isStored ? 0 : GREETING_LAG_MS);
    },
    consumerOf: (step) =>
      `${identityIn(traffic, step)} ${configIn(traffic, step)['ack_policy'] === 'none'}`,
    kindOf: (subject) => withoutIds(subject, traffic.kindNames),
    isUsedUp: (step) => {
      const known = knownAs(named(step.service));
      return known !== undefined && isUsedUp(step, traffic, known.steps, point);
    },
    isSubscribed: ({ service, stream, consumer }) =>
      consumer === undefined ||
      named(service).proxies.observer.consuming.some(
        (each) => each.stream === stream && each.consumer === consumer,
      ),
  };
}

/** Says whose work shows the recovery from one fault. */
import { isNamedHeartbeat } from '../heartbeats.js';
import type { Step } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import { configIn, identityIn } from './consumers.js';
import type { FaultPoint } from './fault-point.js';
import { siblingsOf, type FaultTarget } from './injection.js';
import { GREETING_LAG_MS, type Watched } from './recovery.js';
import { withoutIds } from './sites.js';

/**
 * @param hit  the instance that the fault has met; null: none yet
 * @param earlier  the steps without a fault; null: not known
 * @internal
 */
export function watchedIn(
  target: FaultTarget,
  { alone = false, othersAlone = false, together = false }: FaultPoint,
  isWatched: (service: Service) => boolean,
  hit: () => Service | null,
  earlier: readonly Step[] | null = null,
): Watched {
  const found = (name: string): Service | undefined =>
    target.services.find((each) => each.name === name);
  const named = (name: string): Service => found(name)!;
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
      const isInTeam = (each: Service): boolean =>
        team.includes(each) || (together && team.length === 1 && each.group === service.group);
      return target.services.find(isInTeam)!.name;
    },
    areOne: (name, otherName) => {
      if (name === otherName) return true;
      // One of another trial may not have started in this one.
      const [one, other] = [name, otherName].map(found);
      if (one === undefined || other === undefined) return false;
      return one.group === other.group || siblingsOf(one, target.services).includes(other);
    },
    counts,
    isBeside: ({ service, subscription }) =>
      subscription !== undefined &&
      !counts(service) &&
      !target.services.some(
        ({ name, proxies }) => counts(name) && proxies.observer.hasSubscribed(subscription),
      ),
    isHeartbeat: ({ last, isStored }) =>
      isNamedHeartbeat(last.subject, target.parts.traffic.heartbeats, isStored),
    isGreeting: ({ service, last, isStored }) => {
      const readyMs = target.parts.traffic.readyMs.get(service) ?? 0;
      return last.atMs <= readyMs + (isStored ? 0 : GREETING_LAG_MS);
    },
    consumerOf: (step) => {
      const { traffic } = target.parts;
      return `${identityIn(traffic, step)} ${configIn(traffic, step)['ack_policy'] === 'none'}`;
    },
    kindOf: (subject) => withoutIds(subject, target.parts.traffic.kindNames),
    isUsedUp: ({ service, stream, consumer, atMs }) => {
      const { traffic } = target.parts;
      const { steps, earlierDurables, readyMs } = traffic;
      if (earlier === null || consumer === undefined || earlierDurables.has(consumer)) return false;
      const isOfStart = atMs <= (readyMs.get(service) ?? 0);
      if (!isOfStart && !traffic.stream(stream!).consumer(consumer).isDeleted) return false;
      const isAlike = (step: Step): boolean =>
        step.kind === 'delivery' && step.stream === stream && !earlierDurables.has(step.consumer!);
      const seqsIn = (own: readonly Step[]): Set<number | undefined> =>
        new Set(own.filter(isAlike).map(({ seq }) => seq));
      return seqsIn(steps).size >= seqsIn(earlier).size;
    },
    isSubscribed: ({ service, consumer }) =>
      consumer === undefined ||
      named(service).proxies.observer.consuming.some((each) => each.consumer === consumer),
  };
}

/** Says whose work shows the recovery from one fault. */
import type { Service } from '../service.js';
import { identityIn } from './consumers.js';
import { siblingsOf, type FaultTarget } from './injection.js';
import type { Watched } from './recovery.js';

/**
 * @param alone  the instance for whose work that of its siblings must not stand; null: none
 * @internal
 */
export function watchedIn(
  target: FaultTarget,
  isWatched: (service: Service) => boolean,
  alone: () => Service | null,
): Watched {
  const named = (name: string): Service => target.services.find((each) => each.name === name)!;
  return {
    teamOf: (name) => {
      const service = named(name);
      if (!isWatched(service)) return null;
      const team = [service, ...siblingsOf(service, target.services)];
      return target.services.find((each) => team.includes(each))!.name;
    },
    counts: (name) => {
      const hit = alone();
      return hit === null || !siblingsOf(hit, target.services).includes(named(name));
    },
    consumerOf: (step) => identityIn(target.parts.traffic, step),
    isSubscribed: ({ service, consumer }) =>
      consumer === undefined ||
      named(service).proxies.observer.consuming.some((each) => each.consumer === consumer),
  };
}

/** HTTP requests and the rows of an outbox reach a service that is cut off from NATS, and meet the code for a client that knows it. */
import { HTTP, inputsIn, type Step } from '../proxy/traffic.js';
import { atRestBefore, lastForEachSource } from './between-messages.js';
import type { Baseline, KnownService } from './baseline.js';
import type { PointFinder } from './goal.js';
import type { Choice } from './idle-points.js';
import { allPathsOf, mayShowNoHarm, type Path } from './paths.js';
import { numbersOf } from './sends.js';
import { withoutIds } from './sites.js';
import { clientsIn } from './work-points.js';

/** Each costs a long outage. */
const PATHS_MAX = 3;

export const atRequests: Choice = (_early, service, baseline) => {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const end = lastForEachSource(service, baseline);
  return requestPaths(service, baseline)
    .flatMap(
      ({ steps }) =>
        steps.flatMap((step) => numberOf(step) ?? []).findLast((number) => number < end) ?? [],
    )
    .slice(0, PATHS_MAX)
    .map((number) => ({ ...atRestBefore(number, service, baseline), amidMessages: true }));
};

/** A service that only publishes may get its work from another one, through a database. */
export function alsoForRelays(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const number = baseline.sentByTest - 1;
    const relays = clientsIn(baseline).filter(
      ({ steps, sentBefore = 0 }) =>
        steps.length > 0 && inputsIn(steps).length === 0 && number > sentBefore,
    );
    const points = relays.map((relay) => ({
      ...atRestBefore(number, relay, baseline),
      amidMessages: true,
    }));
    return [...goals, ...points.map((point) => ({ points: [point] }))];
  };
}

/**
 * The paths whose requests no partition has met in this way, in words.
 *
 * @param tested  the situations that the trials have made
 */
export function requestsLeftOut(baseline: Baseline, tested: ReadonlySet<string>): string[] {
  const numberOf = numbersOf(baseline.services, baseline.sends);
  return baseline.services.flatMap((service) =>
    requestPaths(service, baseline)
      .filter(({ steps }) => !steps.some((step) => tested.has(whileCutOff(step, numberOf(step)))))
      .map(({ of }) => `a new request to ${of} while ${service.name} is disconnected`),
  );
}

/** @param number  of the test's message */
export function whileCutOff({ subject }: Step, number = 0): string {
  return `request ${number} to ${withoutIds(subject)} during a partition`;
}

/** Those that write come first. */
function requestPaths(service: KnownService, baseline: Baseline): Path[] {
  const rankOf = ({ steps }: Path): number => Number(/^http\.(GET|HEAD)\b/.test(steps[0]!.subject));
  return (service.isUnconnected ? [] : allPathsOf(service, baseline))
    .filter(({ steps, ends }) => steps[0]!.subscription === HTTP && !ends.some(mayShowNoHarm))
    .sort((one, other) => rankOf(one) - rankOf(other));
}

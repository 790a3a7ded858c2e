/** HTTP requests reach a service that is cut off from NATS, and meet the code for a client that knows it. */
import { HTTP, type Step } from '../proxy/traffic.js';
import { atRestBefore, lastForEachSource } from './between-messages.js';
import type { Baseline, KnownService } from './baseline.js';
import type { Choice } from './idle-points.js';
import { allPathsOf, mayShowNoHarm, type Path } from './paths.js';
import { numbersOf } from './sends.js';
import { withoutIds } from './sites.js';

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

export function isRead({ subject }: Step): boolean {
  return /^http\.(GET|HEAD)\b/.test(subject);
}

/** Those that write come first. */
function requestPaths(service: KnownService, baseline: Baseline): Path[] {
  const rankOf = ({ steps }: Path): number => Number(isRead(steps[0]!));
  return (service.isUnconnected ? [] : allPathsOf(service, baseline))
    .filter(({ steps, ends }) => steps[0]!.subscription === HTTP && !ends.some(mayShowNoHarm))
    .sort((one, other) => rankOf(one) - rankOf(other));
}

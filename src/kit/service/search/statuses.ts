/** A request that is answered with 202 has met other code than one that is answered with 200. */
import { countsBy } from '../../../base/collections.js';
import type { TimedStep } from '../proxy/traffic.js';
import { pathSuffix } from './paths.js';
import { partsOf, sitesIn, type KnownStream } from './sites.js';

/** Marks the replies whose status is not the commonest of their path. */
export function withRareStatuses(
  steps: readonly TimedStep[],
  streams: readonly KnownStream[],
): TimedStep[] {
  const replies = steps.filter(({ status, rejection }) => (status ?? rejection) !== undefined);
  const paths = sitesIn(replies, streams).flatMap((site) => partsOf(site, pathSuffix));
  const rare = new Set(
    paths.flatMap(({ steps: own }) => {
      const counts = [...countsBy(own, ({ status }) => status)];
      const [usual] = counts.sort(([, one], [, other]) => other - one)[0]!;
      return own.filter(({ status }) => status !== usual);
    }),
  );
  return steps.map((step) => (rare.has(step) ? { ...step, hasRareStatus: true } : step));
}

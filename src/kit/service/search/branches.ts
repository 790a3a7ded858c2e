/** The handlers of one kind of message may take different branches. What they publish and call tells those apart. */
import { groupBy } from '../../../base/collections.js';
import type { TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { endsAfter, operationRule } from './publish-sites.js';
import { sitesIn, type Site } from './sites.js';

/** For one kind of message, beside those that its other points meet. */
const BRANCHES_MAX = 4;

/**
 * Returns the position of the last end of each branch that none of `ats` is in.
 *
 * @param site  of acks, terms or replies
 */
export function otherBranches(
  site: Site<TimedStep>,
  ats: readonly number[],
  { steps, exchanges }: KnownService,
  { streams }: Baseline,
): number[] {
  const [ends, operationOf] = [endsAfter(steps), operationRule(steps)];
  const publishes = steps.filter(({ kind }) => kind === 'publish');
  const marks = sitesIn(publishes, streams).flatMap(({ steps: own }, nth) =>
    own.map((step) => ({ end: ends.get(step)?.[0], text: `${nth} ${operationOf(step)}` })),
  );
  const marksOf = groupBy(marks, ({ end }) => end);
  const callsOf = groupBy(exchanges, ({ label }) => label);
  const branches = site.steps.map((end) => {
    const published = (marksOf.get(end) ?? []).map(({ text }) => text);
    const called = new Set((callsOf.get(end.label) ?? []).map(({ dependency }) => dependency));
    return JSON.stringify([published.sort(), [...called].sort()]);
  });
  const lasts = new Map(branches.map((branch, at) => [branch, at]));
  for (const at of ats) lasts.delete(branches[at]!);
  return [...lasts.values()].slice(0, BRANCHES_MAX);
}

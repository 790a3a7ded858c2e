/**
 * Skips of sequences that have a message in the origin's plan. They show when a message was lost if
 * the run was checked by its end state alone.
 */
import type { Gaps, Mark, Skips } from './types.js';

/** Returns a mark at the first such skip; null: there is none, or not all gaps are known. */
export function firstUnplanned(skips: readonly Skips[], gaps: Gaps): Mark | null {
  if (gaps.count > gaps.ranges.length) return null;
  const found = skips.find((skip) => skip.sequences > plannedIn(skip, gaps));
  if (found === undefined) return null;
  const { atMs, slot, first, last } = found;
  const which = first === last ? `${first}` : `${first} to ${last}`;
  const text = `skips ${which}, beyond the planned gaps of the origin`;
  return { atMs, kind: 'violation', slot, text, count: 1 };
}

/** How many of its sequences lie in gaps. */
function plannedIn({ first, last }: Skips, { ranges }: Gaps): number {
  return ranges.reduce((sum, gap) => {
    return sum + Math.max(0, Math.min(last, gap.last) - Math.max(first, gap.first) + 1);
  }, 0);
}

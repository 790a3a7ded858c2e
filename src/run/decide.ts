/** The verdict of a run or a sweep, from the reasons against it and the evidence for it. */
import { decideOn, type Evidence } from '../base/decision.js';
import type { Verdict } from './types.js';

const PRECEDENCE: readonly Exclude<Verdict, 'held'>[] = [
  'violated',
  'harness',
  'stalled',
  'inconclusive',
  'uncovered',
];

const VERDICTS = { passed: 'held', failed: 'violated', undecided: 'inconclusive' } as const;

/** The gravest reason decides. The lack of a reason is not enough: `held` takes full evidence. */
export function decide(
  reasons: readonly { readonly verdict: Verdict }[],
  evidence: readonly Evidence[],
): Verdict {
  const found = new Set(reasons.map(({ verdict }) => verdict));
  found.add(VERDICTS[decideOn(evidence).outcome]);
  return PRECEDENCE.find((verdict) => found.has(verdict)) ?? 'held';
}

/** Evidence that consists of a count. What was found wrong is among the reasons. */
export function examined(unit: string, count: number, required: number | null): Evidence {
  return { unit, required, examined: count, violations: 0 };
}

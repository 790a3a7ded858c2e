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
  return gravestOf([...reasons, { verdict: VERDICTS[decideOn(evidence).outcome] }]);
}

/** Only for reasons: without evidence, `held` means no more than that there is none. */
export function gravestOf(reasons: readonly { readonly verdict: Verdict }[]): Verdict {
  return PRECEDENCE.find((verdict) => reasons.some((each) => each.verdict === verdict)) ?? 'held';
}

/** Evidence that consists of a count. What was found wrong is among the reasons. */
export function examined(unit: string, count: number, required: number | null): Evidence {
  return { unit, required, examined: count, violations: 0 };
}

/** Puts the findings of a run into words. */
import type { Judgement } from './check/judge.js';
import type { Reason } from './types.js';

/** An expectation that was not met when no majority was left to meet it. */
export function outvoted(text: string): Reason {
  return { verdict: 'inconclusive', text: `${text}; no majority was left` };
}

export function violations(judgement: Judgement, mismatches: number): Reason[] {
  const reasons: Reason[] = judgement.differences.map(({ kind, replica, seq, text }) => ({
    verdict: 'violated',
    text: `${kind} at ${seq} on ${replica}: ${text}`,
  }));
  if (mismatches > 0) {
    reasons.push({ verdict: 'violated', text: mismatchText(mismatches) });
  }
  const { unknown } = judgement.counts;
  if (unknown > 0) {
    const text = `${unknown} messages not compared: nobody kept what was handed out there`;
    reasons.push({ verdict: 'inconclusive', text });
  }
  return reasons;
}

export function mismatchText(mismatches: number): string {
  return `${mismatches} committed commands did not follow the last sequence`;
}

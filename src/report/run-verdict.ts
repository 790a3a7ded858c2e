/** A verdict in words: what it means, its reasons, and how to replay the run. */
import type { Reason, RunSummary, Verdict } from '../run/types.js';
import { counted, grouped, printable } from '../base/text.js';

const COLORS: Readonly<Record<Verdict, string>> = {
  held: '32',
  violated: '31',
  harness: '31',
  stalled: '31',
  inconclusive: '33',
  uncovered: '33',
};

export const MEANINGS: Readonly<Record<Verdict, string>> = {
  held: 'nothing lost, no stall',
  violated: 'safety was broken',
  harness: 'lockstep failed, which says nothing about the cluster',
  stalled: 'the cluster made no progress for longer than allowed',
  inconclusive: 'the run proves nothing',
  uncovered: 'a required fault was not triggered',
};

/**
 * A run can be held without optional faults, and with replicas that do not reach the origin's end.
 */
function meaningOf({ verdict, faults, replicas, origin }: RunSummary): string {
  if (verdict !== 'held') return MEANINGS[verdict];
  const behind = replicas.find(({ last }) => last < origin.last);
  const absent = faults.filter(({ status }) => status !== 'installed').length;
  const lacks = [
    ...(behind === undefined
      ? []
      : [`${behind.id} ended at ${grouped(behind.last)} of ${grouped(origin.last)}`]),
    ...(absent === 0 ? [] : [`${absent} of ${counted(faults.length, 'fault')} did not happen`]),
  ];
  return [MEANINGS.held, ...lacks].join('; ');
}

export function verdictWord(verdict: Verdict, color: boolean): string {
  return color ? `\x1b[1;${COLORS[verdict]}m${verdict}\x1b[0m` : verdict;
}

/** The verdict, its reasons and the command that replays the run. */
export function verdictLines(
  summary: RunSummary,
  extras: { readonly reasons: readonly Reason[]; readonly color: boolean },
): string[] {
  const { verdict, replay } = summary;
  const word = verdictWord(verdict, extras.color);
  const [only, ...others] = extras.reasons;
  const explained = only !== undefined && others.length === 0;
  return [
    `${word}: ${explained ? printable(only.text) : meaningOf(summary)}`,
    ...(explained ? [] : extras.reasons).map(
      (reason) => `  ${reason.verdict}: ${printable(reason.text)}`,
    ),
    `replay: ${printable(replay)}`,
  ];
}

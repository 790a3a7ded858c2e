/**
 * Each copy that the target removed has left an empty sequence. A source on its own can claim the
 * empty sequences of the others, so the claims of all sources are checked against their number.
 * The count shows that something is wrong, but not in which source.
 */
import { sumOf } from '../../base/collections.js';
import { counted } from '../../base/text.js';
import type { Absences } from './absences.js';
import type { Position, Target } from './target.js';

export function checkSequenceCount(target: Target, all: readonly Absences[], end: Position): void {
  const { name, created } = target.start;
  const empty = end.removed - target.unused;
  // A source with findings of its own is reported anyway, and its claims are in doubt.
  const passing = all.filter(
    ({ check: { comparison } }) =>
      comparison.differences.total + comparison.explained.count('unknown') === 0,
  );
  const excess = sumOf(passing, claimedBy) - empty;
  if (excess > 0) {
    for (const each of passing)
      doubt(each, `${name} never stored ${counted(excess, 'message')} of this source or another`);
  } else if (empty > mostRemovedCopies(target, all)) {
    // Before 2.15, the server waits for a recreated source to reach the old one's last sequence.
    for (const each of passing) {
      const { origin, comparison } = each.check;
      if (each.claims.inferred > 0 && comparison.compared === 0 && origin.created > created)
        doubt(each, `${name} has had more messages than its sources: was this one recreated?`);
    }
  }
}

/** How far a source with pending messages has come shows in the wait for them. */
function claimedBy({ claims, check }: Absences): number {
  return claims.passed + (check.pending.count === 0 ? claims.inferred : 0);
}

/** Infinity: the target also stores messages that come from none of these sources. */
function mostRemovedCopies({ start }: Target, all: readonly Absences[]): number {
  const { config, allowsTtl, sourceStates } = start;
  if (config['subjects'] !== undefined || allowsTtl || all.length < sourceStates.length)
    return Infinity;
  return sumOf(all, ({ check: { origin, held } }) => origin.state.last_seq - held.count);
}

/** Takes back the explanation of the source's last removed copy. */
function doubt(
  { claims: { last }, check: { comparison, notes, pending } }: Absences,
  note: string,
): void {
  if (last === null || pending.has(last.seq)) return;
  comparison.explained.tally(last.explanation, last.seq, last.seq, -1);
  comparison.explained.add('unknown', last.seq);
  notes.push(note);
}

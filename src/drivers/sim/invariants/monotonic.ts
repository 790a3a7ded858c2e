/**
 * The term, and the vote within a term, never go back, not even after a restart. Commit and applied
 * never go back between two restarts, and applied <= commit <= last. Raft paper, figure 2
 * (persistent and volatile state).
 */
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';

export const monotonic = ofLife('monotonic', ({ node: { slot, disk } }, say) => {
  // State that an earlier life never promised to anybody may be gone.
  let { term, vote } = disk;
  let commit = 0;
  let applied = 0;
  const check = (now: Replica): void => {
    const { log } = now;
    if (now.applied > log.commit) say(`${slot} applied ${now.applied} beyond ${log.commit}`);
    if (log.commit > log.lastIndex) say(`${slot} committed ${log.commit} of ${log.lastIndex}`);
    if (log.term < term) say(`${slot} went from term ${term} to ${log.term}`);
    const revoted = log.term === term && vote !== null && log.vote !== vote;
    if (revoted) say(`${slot} voted for ${vote} and ${log.vote} in term ${term}`);
    if (log.commit < commit) say(`${slot} took commit ${commit} to ${log.commit}`);
    if (now.applied < applied) say(`${slot} took applied ${applied} to ${now.applied}`);
    ({ term, vote, commit } = log);
    ({ applied } = now);
  };
  return { turned: check };
});

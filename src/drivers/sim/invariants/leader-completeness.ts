/**
 * Leader Completeness: an entry that was committed in a term is in the log of every leader of a
 * later term. Raft paper, figure 3 and section 5.4. With Log Matching, the last such entry stands
 * for all entries before it. A leader of an earlier term may still come to power late. It need not
 * hold entries of later terms.
 */
import { ofRun } from './invariant.js';

export const leaderCompleteness = ofRun('leader completeness', () => {
  /** By index - 1: the term of the entry, and the term in which it was first committed. */
  const terms: number[] = [];
  const committedIn: number[] = [];
  return ({ node }, say) => ({
    committed({ index, term }, inTerm) {
      if (index !== terms.length + 1) return;
      terms.push(term);
      committedIn.push(inTerm);
    },
    elected(term) {
      const log = node.disk.written;
      const index = committedIn.findLastIndex((inTerm) => inTerm < term) + 1;
      const [owed, found] = [terms[index - 1], log.termAt(index)];
      if (owed === undefined || found === owed) return;
      const instead = found === undefined ? `its log ends at ${log.lastIndex}` : `it has ${found}`;
      say(`the leader of term ${term} lacks entry ${index} of term ${owed}: ${instead}`);
    },
  });
});

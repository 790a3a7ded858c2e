/** Election Safety: at most one leader in a term. Raft paper, figure 3 and section 5.2. */
import type { Member } from '../../../base/member.js';
import { ofRun } from './invariant.js';

export const electionSafety = ofRun('election safety', () => {
  const leaders: Member[] = [];
  return ({ node: { member } }, say) => ({
    elected(term) {
      const first = (leaders[term] ??= member);
      if (first !== member) say(`${first} and ${member} both led term ${term}`);
    },
  });
});

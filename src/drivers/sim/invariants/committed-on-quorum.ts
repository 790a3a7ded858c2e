/**
 * When an entry is first committed, a majority holds it durably. Raft paper, section 5.3. The
 * leader counts only once its own write is done (dissertation, section 10.2.1).
 */
import { isMajority } from '../../../base/membership.js';
import { ofRun } from './invariant.js';

export const committedOnQuorum = ofRun('committed on quorum', (run) => {
  let high = 0;
  return ({ node, configs }, say) => ({
    committed({ index, term }, inTerm) {
      if (index <= high) return;
      high = index;
      const holds = (voter: string): boolean => run.nodeOf(voter).disk.termAt(index) === term;
      const { voters } = configs.of(node.disk.written, index);
      if (isMajority(voters, holds)) return;
      // A leader counts by its last config, also for the entries before it.
      const later = [configs.of(node.disk.written), ...configs.after(index, inTerm)];
      if (later.some((config) => isMajority(config.voters, holds))) return;
      const held = voters.filter(holds).length;
      say(`entry ${index} of term ${term} was committed while ${held} of ${voters.length} held it`);
    },
  });
});

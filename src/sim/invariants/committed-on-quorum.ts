/**
 * When an entry is first committed, a majority holds it durably. Raft paper, section 5.3. The
 * leader counts only once its own write is done (dissertation, section 10.2.1).
 */
import { ofRun } from './invariant.js';

export const committedOnQuorum = ofRun('committed on quorum', (run) => {
  let high = 0;
  return ({ node }, say) => ({
    committed({ index, term }) {
      if (index <= high) return;
      high = index;
      const voters = run.votersOf(node);
      const held = voters.filter(({ disk }) => disk.termAt(index) === term).length;
      if (held * 2 > voters.length) return;
      say(`entry ${index} of term ${term} was committed while ${held} of ${voters.length} held it`);
    },
  });
});

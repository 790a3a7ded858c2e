/**
 * A leader commits by counting only up to an entry of its own term. Earlier entries are committed
 * with it. Raft paper, section 5.4.2 and figure 8; nats-server pull request 7955.
 */
import { ofLife } from './invariant.js';

export const ownTermCommits = ofLife('own term commits', ({ node: { member, disk } }, say) => {
  const led = new Set<number>();
  return {
    elected: (term) => led.add(term),
    commit({ term, index }) {
      const entryTerm = disk.written.termAt(index) ?? 0;
      if (entryTerm === term || !led.has(term)) return;
      say(`${member} leads term ${term} and committed up to entry ${index} of term ${entryTerm}`);
    },
  };
});

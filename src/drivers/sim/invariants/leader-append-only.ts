/**
 * Leader Append-Only: a leader never overwrites or removes entries of its log, it only appends.
 * Raft paper, figure 3 and section 5.3.
 */
import { ofLife } from './invariant.js';

export const leaderAppendOnly = ofLife('leader append-only', (life, say) => ({
  appended(first, last) {
    if (life.leads === null || first === last + 1) return;
    say(`the leader ${life.node.slot} wrote from ${first} on over a log that ends at ${last}`);
  },
}));

/**
 * With check-quorum, a replica that leads, or has heard its leader within the shortest election
 * timeout, grants nobody a vote or a pre-vote, unless the campaign was ordered. Raft dissertation,
 * sections 4.2.3 and 6.2; etcd TestLeaderElectionWithCheckQuorum.
 */
import { earnedGrants } from './vote-requests.js';
import { ofLife } from './invariant.js';

export const leaseKept = ofLife('lease kept', (life, say) => {
  const { slot, member } = life.node;
  if (!life.run.checkQuorum) return {};
  return earnedGrants({
    against({ ordered }, { log }) {
      if (ordered) return null;
      return log.role === 'leader' ? member : life.hears(log.leader);
    },
    unearned: (vote, to, by) => say(`${slot} gave ${to} its ${vote} within the lease of ${by}`),
  });
});

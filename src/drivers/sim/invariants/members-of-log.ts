/**
 * A member goes by the last config entry of its log, committed or not: also after a truncation, a
 * chunk and a restart. Only a voter campaigns. Dissertation, section 4.1; scylladb issue 9551.
 */
import type { Membership } from '../../../base/membership.js';
import { ofLife } from './invariant.js';

export const membersOfLog = ofLife('members of the log', ({ node, configs }, say) => ({
  stands({ log: { membership, role } }) {
    const logged = configs.of(node.disk.written);
    if (role !== 'follower' && !logged.voters.includes(node.member)) {
      say(`${node.member} is a ${role}, and the voters of its log are ${logged.voters.join(' ')}`);
    }
    if (membership.voters === logged.voters || textOf(membership) === textOf(logged)) return;
    say(`${node.member} goes by ${textOf(membership)}, and its log says ${textOf(logged)}`);
  },
}));

function textOf({ voters, learners }: Membership): string {
  return [...voters, ...learners.map((learner) => `(${learner})`)].join(' ');
}

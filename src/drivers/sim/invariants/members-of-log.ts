/**
 * A replica goes by the last config entry of its log, committed or not: also after a truncation, a
 * chunk and a restart. Each checkpoint records the config at its index. Only a voter campaigns.
 * Dissertation, section 4.1; scylladb issue 9551.
 */
import type { Membership } from '../../../base/membership.js';
import { ofLife } from './invariant.js';

export const membersOfLog = ofLife('members of the log', ({ node, configs }, say) => ({
  written({ cuts }) {
    for (const { index, commands, membership } of cuts ?? []) {
      // The written log does not hold a chunk yet. `stands` checks the membership that it brings.
      if (commands !== null) return;
      const { version } = configs.of(node.disk.written, index);
      if ((membership?.version ?? 0) !== version)
        say(`${node.member} checkpoints its log at ${index} with other members than it had there`);
    }
  },
  stands({ log: { membership, role } }) {
    const logged = configs.of(node.disk.written);
    if (role !== 'follower' && !logged.voters.includes(node.member)) {
      say(`${node.member} is a ${role}, and the voters of its log are ${logged.voters.join(' ')}`);
    }
    if (areSame(membership.voters, logged.voters) && areSame(membership.learners, logged.learners))
      return;
    say(`${node.member} goes by ${textOf(membership)}, and its log says ${textOf(logged)}`);
  },
}));

function areSame(members: readonly string[], others: readonly string[]): boolean {
  return (
    members === others ||
    (members.length === others.length && members.every((member, at) => member === others[at]))
  );
}

function textOf({ voters, learners }: Membership): string {
  return [...voters, ...learners.map((learner) => `(${learner})`)].join(' ');
}

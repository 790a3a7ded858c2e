/**
 * The leader of a term has the votes of a majority of the voters in that same term. Each vote
 * counts once, and the leader's own only once it is durable. Raft paper, section 5.2; akka-raft
 * issues 45, 46 and 47.
 */
import { ofRun } from './invariant.js';

export const electedByQuorum = ofRun('elected by a quorum', () => {
  /** Every vote that was sent: voter, candidate and term. Pre-votes do not bind. */
  const given = new Set<string>();
  return ({ node, configs }, say) => ({
    sent(message) {
      if (message.type !== 'voteReply' || !message.granted || message.pre) return;
      given.add(`${message.from} ${message.to} ${message.term}`);
    },
    elected(term) {
      const { member, disk } = node;
      if (disk.term === term && disk.vote === member) given.add(`${member} ${member} ${term}`);
      const { voters } = configs.of(disk);
      const votes = voters.filter((voter) => given.has(`${voter} ${member} ${term}`)).length;
      if (votes * 2 > voters.length) return;
      say(`${member} leads term ${term} with ${votes} of ${voters.length} votes`);
    },
  });
});

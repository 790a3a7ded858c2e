/**
 * A replica campaigns when its leader or the election coordinator rightly tells it to. After a
 * timeout it asks for pre-votes first, and only an ordered campaign may break a lease. A ballot
 * ends when its responses decide it, and not before. Raft dissertation, sections 3.4, 3.10 and 9.6.
 */
import type { Member } from '../../../base/member.js';
import type { VoteReply } from '../../../core/raft/types.js';
import type { LogView } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';
import { isMajority, votesWith } from './voters.js';

export const campaigns = ofLife('campaigns', (life, say) => {
  const { node, run } = life;
  if (!run.hasRaft) return {};
  /** The first answer of each voter in the open ballot. */
  let ballot = { term: 0, pre: false, answers: new Map<Member, boolean>() };
  let campaign = { term: 0, ordered: false };
  let mayLose = false;
  let owedTerm = 0;
  const isOpen = ({ role, term }: LogView): boolean =>
    term === ballot.term && role === (ballot.pre ? 'preCandidate' : 'candidate');
  const isLost = (): boolean => !isMajority(life, (each) => ballot.answers.get(each) !== false);
  const count = ({ from, pre, granted, term }: VoteReply, log: LogView): void => {
    if (log.role !== (pre ? 'preCandidate' : 'candidate')) return;
    if (term !== log.term + (pre && granted ? 1 : 0)) return;
    if (!isOpen(log)) ballot = { term: log.term, pre, answers: new Map() };
    if (!ballot.answers.has(from)) ballot.answers.set(from, granted);
    mayLose ||= isLost();
  };
  return {
    ordered(order, { log: { role, term, leader } }) {
      if (order.type !== 'campaign' || role === 'leader' || order.term !== term) return;
      const isRight = leader === null || leader === order.deadLeader;
      if (isRight && votesWith(life, node.member)) owedTerm = term + 1;
    },
    reads(message, { log }) {
      const { type, term, from } = message;
      if (type === 'voteReply') count(message, log);
      if (type === 'timeoutNow' && term >= log.term && votesWith(life, from)) owedTerm = term + 1;
    },
    role({ role, term, cause }) {
      const ordered = cause === 'ordered' || cause === 'transferOrdered';
      if (role === 'candidate') campaign = { term, ordered };
      if (role === 'preCandidate') ballot.answers.clear();
      if (cause === 'lost' && !mayLose) say(`${node.member} gives up a ballot that it can win`);
      if (cause === 'electionTimeout' && run.preVote !== (role === 'preCandidate')) {
        say(`${node.member} is ${role} after a time-out`);
      }
    },
    sent(message) {
      if (message.type !== 'vote' || message.pre || message.term !== campaign.term) return;
      if (message.ordered === campaign.ordered) return;
      say(`${node.member} misstates whether its campaign in term ${campaign.term} was ordered`);
    },
    worked({ log }) {
      mayLose = false;
      if (log.term < owedTerm) say(`${node.member} ignores an order to campaign`);
      if (!isOpen(log)) return;
      const grants = (member: Member): boolean =>
        member === node.member
          ? ballot.pre || node.disk.isIdle
          : ballot.answers.get(member) === true;
      if (isLost() || isMajority(life, grants)) say(`${node.member} stays in a decided ballot`);
    },
  };
});

/**
 * A replica that has read a voter's message of a later term is in that term, whatever its role and
 * the type of the message, replies included. Requests that do not bind, or that a lease disregards,
 * are left out. Raft paper, section 5.1; dissertation, sections 6.2 and 9.6; akka-raft issue 46.
 */
import type { Message } from '../../../core/raft/types.js';
import { ofLife } from './invariant.js';
import { isInItsTerm } from './messages.js';

export const laterTermFollowed = ofLife('later term followed', ({ node }, say) => {
  /** The latest term that reached the member. */
  let met = { term: 0, by: '' };
  return {
    reads(message, { log }) {
      const { type, from, term } = message;
      if (term > met.term && binds(message) && log.membership.voters.includes(from))
        met = { term, by: `${from}'s ${type}` };
    },
    stands({ log: { term } }) {
      if (met.term <= term || node.peersWait) return;
      say(`${node.slot} is in term ${term} after ${met.by} of term ${met.term}`);
    },
  };
});

/** A lease may disregard a vote request that was not ordered. */
function binds(message: Message): boolean {
  return isInItsTerm(message) && (message.type !== 'vote' || message.ordered);
}

/**
 * A leader is not deposed by a replica that its log has removed. Dissertation, section 4.2.3;
 * nats-server TestNRGRemovedPeerVoteDoesNotElectLeader.
 */
import { everyoneIn } from '../../../base/membership.js';
import { ofLife } from './invariant.js';

export const removedIgnored = ofLife('removed ignored', ({ node }, say) => {
  /** The latest terms that it read: of removed members, and of all others. */
  let removed = { from: '', term: 0 };
  let others = 0;
  return {
    reads(message, { log }) {
      const { from, term } = message;
      if (term <= log.term) return;
      // A candidate whose log ends in a later term may have joined since.
      const isStale =
        message.type === 'vote' ? message.lastTerm <= log.term : message.type.endsWith('Reply');
      if (log.role === 'leader' && isStale && !everyoneIn(log.membership).includes(from))
        removed = { from, term };
      else others = Math.max(others, term);
    },
    role({ cause, term }) {
      if (cause !== 'higherTerm' || term !== removed.term || term <= others) return;
      say(`${node.member} was deposed by term ${term} of ${removed.from}, which it has removed`);
    },
  };
});

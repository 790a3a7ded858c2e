/**
 * A leader that hands over accepts no proposals until the transfer is abandoned. Otherwise the
 * target would never hold the whole log. The leader orders the target to campaign only once the
 * target holds all of it. It gives up after one election timeout, because it accepts nothing for
 * that long. Raft dissertation, section 3.10; docs/mirror.md, rule 8; hashicorp/raft
 * TestRaft_LeadershipTransferLeaderReplicationTimeout.
 */
import { ofLife } from './invariant.js';

export const transferFence = ofLife('transfer fence', (life, say) => {
  const { node, run } = life;
  return {
    propose({ refused }) {
      if (refused !== null || life.transfer === null) return;
      say(
        `${node.member} accepted a proposal while it transfers leadership to ${life.transfer.to}`,
      );
    },
    sent({ type, to, term }) {
      // A sender that stopped leading in the same turn may hold more entries by now.
      if (type !== 'timeoutNow' || life.transfer === null) return;
      const [log, target] = [node.disk.written, run.nodeOf(to).disk];
      const last = log.lastIndex;
      // A member in a later term needs no order.
      if (target.term > term || target.termAt(last) === log.termAt(last)) return;
      say(`${node.member} transfers leadership to ${to}, which lacks its entry ${last}`);
    },
    stands() {
      if (life.transfer === null) return;
      const waited = node.quietTicks - life.transfer.sinceTick;
      if (waited <= run.transferTicks) return;
      const most = `${run.transferTicks} at most`;
      say(
        `${node.member} transfers leadership to ${life.transfer.to} for ${waited} ticks, ${most}`,
      );
    },
  };
});

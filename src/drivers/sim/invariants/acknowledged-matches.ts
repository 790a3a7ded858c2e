/**
 * A follower acknowledges only entries that its leader has. At the acknowledged index both logs
 * hold the same entry and, by Log Matching, the same entries before it. A follower that names its
 * own last entry, or one that replaced the proven entry, lets its leader commit an entry that no
 * majority holds. Raft paper, section 5.3; CCF follower_overcommit_partial_verified.
 */
import type { Member } from '../../../base/member.js';
import { ofRun, type Life } from './invariant.js';

export const acknowledgedMatches = ofRun('acknowledged matches', () => {
  /** The latest life of each member. */
  const lives = new Map<Member, Life>();
  return (life, say) => {
    const { member, disk } = life.node;
    lives.set(member, life);
    return {
      sent(message) {
        // A sender in a later term may have dropped the entry since it acknowledged it.
        if (message.type !== 'appendReply' || !message.accepted || disk.term > message.term) return;
        const { to, term, index } = message;
        const leader = lives.get(to);
        if (leader?.leads !== term || !leader.node.isAlive) return;
        const [held, led] = [disk.termAt(index), leader.node.disk.written.termAt(index)];
        if (held === led) return;
        const holds = held === undefined ? 'nothing' : `one of term ${held}`;
        const leads = led === undefined ? 'ends before it' : `has one of term ${led}`;
        say(`${member} acknowledged entry ${index} and holds ${holds}, the leader ${to} ${leads}`);
      },
    };
  };
});

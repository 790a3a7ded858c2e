/**
 * A leader with an order to step down does so, or hands over. If it may choose, it takes the
 * follower that holds most. It tells the target once, as soon as that holds the whole log, and
 * waits a full election timeout for it. Raft dissertation, section 3.10.
 */
import { maxOf } from '../../../base/collections.js';
import type { Member } from '../../../base/member.js';
import { ofLife } from './invariant.js';
import { votesWith } from './voters.js';

export const handsOver = ofLife('hands over', (life, say) => {
  const { node, run } = life;
  if (!run.hasRaft) return {};
  /** The members to which the last order of this turn lets it hand over. Null: no order. */
  let targets: Member[] | null = null;
  let startedAt = 0;
  let isSent = false;
  const best = (): Member[] => {
    const members = run.votersOf(node).map(({ member }) => member);
    const heard = members
      .map((member) => life.followers.of(member))
      .filter(({ answeredAt }) => node.ticks - answeredAt < run.transferTicks);
    const most = maxOf([0, ...heard.map(({ acknowledged }) => acknowledged)]);
    return members.filter((member) => life.followers.of(member).holds >= most);
  };
  return {
    ordered(order, { log }) {
      if (order.type !== 'stepDown' || log.role !== 'leader') return;
      const { to } = order;
      if (to === null || to === 'best') targets = to === null ? [] : best();
      else if (to !== node.member && votesWith(life, to)) targets = [to];
    },
    transfer({ state, to }) {
      const waited = node.ticks - startedAt;
      if (state === 'sent' && isSent) say(`${node.member} tells ${to} twice to campaign`);
      isSent = state === 'sent';
      if (state === 'started') startedAt = node.ticks;
      if (state !== 'abandoned') return;
      // A second order for the same target does not prolong the wait.
      if (waited >= run.transferTicks) targets = null;
      else if (targets === null && votesWith(life, to)) {
        say(`${node.member} gives up on ${to} after ${waited} ticks`);
      }
    },
    worked({ log }) {
      const to = life.transfer?.to;
      if (life.leads !== null && targets?.some((each) => each === to) === false) {
        say(`${node.member} transfers leadership to ${to ?? 'nobody'}, against its order`);
      }
      targets = null;
      if (to === undefined || isSent || life.followers.of(to).acknowledged < log.lastIndex) return;
      say(`${node.member} does not tell ${to} to campaign, which holds the whole log`);
    },
  };
});

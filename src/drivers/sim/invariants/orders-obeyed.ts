/**
 * A replica obeys an order to campaign only if the order names the replica's own term, and the
 * replica neither leads nor hears a leader other than the one reported dead. Otherwise a late order
 * would cause an election that nobody needs. src/core/raft/raft.ts, campaign.
 */
import { ofLife } from './invariant.js';

export const ordersObeyed = ofLife('orders obeyed', (life, say) => {
  /** The orders read in this turn: how many may still be obeyed, and why no more may. */
  let read: { right: number; against: string } | null = null;
  return {
    ordered(order, { log }) {
      if (order.type !== 'campaign') return;
      read ??= { right: 0, against: 'twice' };
      const hears = life.hears(log.leader);
      if (order.term !== log.term) read.against = `of term ${order.term} in term ${log.term}`;
      else if (log.role === 'leader') read.against = 'while it leads';
      else if (hears === null || hears === order.deadLeader) read.right++;
      else read.against = `against ${order.deadLeader ?? 'nobody'} and hears ${hears}`;
    },
    role({ cause }) {
      if (cause !== 'ordered') return;
      if (read === null) say(`${life.node.slot} campaigns by an order that nobody gave`);
      else if (read.right-- <= 0) say(`${life.node.slot} obeys an order ${read.against}`);
    },
    stands: () => (read = null),
  };
});

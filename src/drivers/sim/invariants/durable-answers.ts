/**
 * A replica's messages claim only what its disk holds: the term that they name, the vote that the
 * replica gives to another or to itself, and the entries that it acknowledges. Raft paper, figure 2
 * ("updated on stable storage before responding"); akka-raft issue 62, nats-server issue 7564.
 */
import { ofLife } from './invariant.js';
import { isInItsTerm } from './messages.js';

export const durableAnswers = ofLife('durable answers', ({ node: { disk } }, say) => ({
  sent(message) {
    const { type, from, to, term } = message;
    if (!isInItsTerm(message)) return;
    if (disk.term < term) say(`${from} told ${to} of term ${term}, its disk is in ${disk.term}`);
    // A vote of an earlier term no longer counts, so it can break nothing.
    if (type === 'vote' && disk.term === term && disk.vote !== from) {
      say(`${from} asked ${to} for a vote, its disk lacks its own`);
    }
    if (type === 'voteReply' && message.granted && disk.term === term && disk.vote !== to) {
      say(`${from} told ${to} of a vote that its disk lacks`);
    }
    if ((type === 'appendReply' && message.accepted) || type === 'installReply') {
      // Entries that were durable when the term ended may be removed before the answer leaves. To
      // the receiver this is the same as an answer that was slow on its way.
      if (message.index <= (disk.term > term ? disk.longest : disk.lastIndex)) return;
      say(`${from} acknowledged ${message.index}, its disk ends at ${disk.lastIndex}`);
    }
  },
}));

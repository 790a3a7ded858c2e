/**
 * A voter that hears no leader and gives no vote campaigns within its longest election timeout.
 * Nothing else delays it, least of all a vote request that it refuses. A replica that hears its
 * leader, gives a vote or has just campaigned waits at least for the shortest timeout. Otherwise
 * there would be no leader for long. Raft paper, section 5.2; nats-server
 * TestNRGUnsuccessfulVoteRequestDoesntResetElectionTimer.
 */
import { ofLife } from './invariant.js';
import { isOfLeader } from './messages.js';

export const timeoutKept = ofLife(
  'time-out kept',
  ({ node, configs, run: { leaseTicks, timeoutTicks } }, say) => {
    /** When it last had a reason to wait, in all ticks: unread messages do not stop time. */
    let waitsFrom = 0;
    /** When its time-out last began, in quiet ticks. */
    let since = 0;
    let leads = false;
    /** The earliest later term in which it is asked for its vote in this turn. */
    let asked: { readonly term: number; readonly tick: number } | null = null;
    return {
      role({ role, cause }) {
        // A later term restarts the time-out only of a member that led.
        if (leads || cause !== 'higherTerm') since = node.quietTicks;
        leads = role === 'leader';
        if (cause !== 'electionTimeout') return;
        const waited = node.ticks - waitsFrom;
        waitsFrom = node.ticks;
        if (waited >= leaseTicks) return;
        const shortest = `its time-out is ${leaseTicks} at least`;
        say(`${node.slot} campaigns ${waited} ticks after it had a reason to wait, ${shortest}`);
      },
      received(message, { log }) {
        const { type, term, from } = message;
        const isVotedFor = type === 'vote' && term === log.term && from === log.vote;
        if (isVotedFor || isOfLeader(message, log.term)) since = node.quietTicks;
        else if (type === 'vote' && !message.pre && term > log.term) {
          asked = { term: Math.min(term, asked?.term ?? term), tick: node.quietTicks };
        }
      },
      heard: () => (waitsFrom = node.ticks),
      voted() {
        since = node.quietTicks;
        waitsFrom = node.ticks;
      },
      stands({ log }) {
        // If the turn met an even later term, a given vote looks like a refused one. It counts.
        if (asked !== null && asked.term < log.term) since = asked.tick;
        asked = null;
        if (!configs.of(node.disk.written).voters.includes(node.member)) since = node.quietTicks;
        const waited = node.quietTicks - since;
        if (waited <= timeoutTicks || leads) return;
        const longest = `its time-out is ${timeoutTicks} at most`;
        say(`${node.slot} waits for a leader for ${waited} ticks, ${longest}`);
      },
    };
  },
);

/**
 * A replica responds to each request as the rules say, at the latest when its disk is idle. The
 * response to a heartbeat waits for no entries: slow disks must not look like dead replicas. A
 * follower takes over its leader's commit index at once. Raft paper, figure 2, receiver
 * implementations.
 */
import type { Member } from '../../../base/member.js';
import type { AppendRequest, Message, VoteRequest } from '../../../core/raft/types.js';
import type { LogView } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';
import { votesWith } from './voters.js';

interface DueResponse {
  readonly to: Member;
  readonly what: string;
  readonly atOnce?: boolean;
  /** Default: any message of the type is the answer. */
  readonly is?: (answer: Message) => boolean;
}

export const requestsAnswered = ofLife('requests answered', (life, say) => {
  const { node, run } = life;
  /** The latest debt for each type of answer. */
  const owed = new Map<Message['type'], DueResponse>();
  let commit = 0;
  /** A vote renews the lease, as a message of the leader does. */
  let leasedAt = -Infinity;
  const asked = (request: VoteRequest, log: LogView): void => {
    const { from: to, pre, term, ordered } = request;
    const hears = log.leader !== null && node.ticks - leasedAt < run.leaseTicks;
    const isLeased = log.role === 'leader' || hears;
    if (!pre) leasedAt = node.ticks;
    if (!votesWith(life, to)) return;
    if (isLeased && run.checkQuorum && !ordered && term >= log.term) return;
    if (pre && term <= log.term) owed.set('heartbeatReply', { to, what: 'its term' });
    else owed.set('voteReply', voteOwed(request, log));
  };
  return {
    reads(message, { log }) {
      const { type, from: to, term } = message;
      if (type === 'vote') asked(message, log);
      if (type !== 'append' && type !== 'install' && type !== 'heartbeat') return;
      if (term < log.term || type === 'heartbeat') {
        const atOnce = node.disk.term === Math.max(term, log.term);
        owed.set('heartbeatReply', { to, what: 'its term', atOnce });
      }
      if (term < log.term) return;
      leasedAt = node.ticks;
      if (type === 'heartbeat') commit = Math.max(commit, Math.min(message.commit, log.lastIndex));
      else if (type === 'install') {
        if (message.chunk === null) owed.set('installReply', { to, what: 'its position' });
      } else if (matches(message, log)) {
        const last = message.prevIndex + message.entries.length;
        commit = Math.max(commit, Math.min(message.commit, last));
        owed.set('appendReply', acknowledgementOwed(to, last));
      } else owed.set('appendReply', refusalOwed(message, log));
    },
    role() {
      owed.delete('appendReply');
      owed.delete('installReply');
    },
    sent(message) {
      const debt = owed.get(message.type);
      if (debt?.to === message.to && debt.is?.(message) !== false) owed.delete(message.type);
    },
    worked({ log }) {
      if (log.commit < commit) say(`${node.member} read commit ${commit} and is at ${log.commit}`);
      if (owed.size === 0) return;
      owed.forEach(({ to, what, atOnce }, type) => {
        if (atOnce !== true && !node.disk.isIdle) return;
        if (votesWith(life, to)) say(`${node.member} does not answer ${to} with ${what}`);
        owed.delete(type);
      });
    },
  };
});

function matches({ prevIndex, prevTerm }: AppendRequest, log: LogView): boolean {
  return prevIndex <= log.commit || log.entry(prevIndex)?.term === prevTerm;
}

function acknowledgementOwed(to: Member, last: number): DueResponse {
  return {
    to,
    what: 'an acknowledgement',
    is: (answer) => answer.type === 'appendReply' && answer.accepted && answer.index >= last,
  };
}

function refusalOwed({ from, prevIndex, prevTerm }: AppendRequest, log: LogView): DueResponse {
  let hint = Math.min(prevIndex, log.lastIndex);
  while ((log.entry(hint)?.term ?? 0) > prevTerm) hint--;
  return {
    to: from,
    what: `a refusal of ${prevIndex} and the hint ${hint}`,
    is: (answer) =>
      answer.type === 'appendReply' && answer.index === prevIndex && answer.hintIndex === hint,
  };
}

function voteOwed(
  { from, pre, term, lastIndex, lastTerm }: VoteRequest,
  log: LogView,
): DueResponse {
  const isNewEnough = (lastTerm - log.status().lastTerm || lastIndex - log.lastIndex) >= 0;
  const isFree = log.vote === from || (log.vote === null && log.leader === null);
  const grants = isNewEnough && (term > log.term || (term === log.term && isFree));
  const named = pre && !grants ? log.term : Math.max(term, log.term);
  return {
    to: from,
    what: `${grants ? 'a vote' : 'a refusal'} in term ${named}`,
    is: (answer) =>
      answer.type === 'voteReply' && answer.granted === grants && answer.term === named,
  };
}

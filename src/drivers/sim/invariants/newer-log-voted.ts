/**
 * A replica votes only for a candidate whose log is at least as new as its own: by last term, then
 * by length. The same holds for pre-votes: otherwise a candidate that can never win would campaign
 * again and again. Raft paper, section 5.4.1; dissertation, section 9.6; openraft a48a3282.
 */
import type { VoteRequest } from '../../../core/raft/types.js';
import type { JournalView } from '../storage/log-model.js';
import { earnedGrants } from './vote-requests.js';
import { ofRun } from './invariant.js';

export const newerLogVoted = ofRun('votes for newer logs', () => {
  /** By candidate and term. The log of a candidate does not change. */
  const requests = new Map<string, VoteRequest>();
  return ({ node: { slot, member } }, say) => ({
    ...earnedGrants({
      against: (request, { log }) => olderThan(request, log.status()),
      unearned: (vote, to, older) => say(`${slot} gave its ${vote} to ${to}, ${older}`),
    }),
    sent(message) {
      if (message.type !== 'vote' || message.pre) return;
      requests.set(`${member} ${message.term}`, message);
    },
    // The vote was given before, among or after the entries of its write.
    voted({ term, vote, entries }, log) {
      const request = requests.get(`${vote} ${term}`);
      if (request === undefined) return;
      const start = entries[0]?.index ?? log.lastIndex + 1;
      const after = endBelow(term, {
        lastIndex: start - 1 + entries.length,
        termAt: (index) => (index < start ? log.termAt(index) : entries[index - start]!.term),
      });
      const older = olderThan(request, after) && olderThan(request, endBelow(term, log));
      if (older !== null) say(`${member} voted for ${vote} in term ${term}, ${older}`);
    },
  });
});

type LogEnd = Pick<VoteRequest, 'lastIndex' | 'lastTerm'>;

/** Says how the candidate's log is older than the voter's; null: it is not. */
function olderThan(asked: LogEnd, own: LogEnd): string | null {
  if ((own.lastTerm - asked.lastTerm || own.lastIndex - asked.lastIndex) <= 0) return null;
  const textOf = (end: LogEnd): string => `ends at ${end.lastIndex} of term ${end.lastTerm}`;
  return `whose log ${textOf(asked)}; its own ${textOf(own)}`;
}

/** The end of a log, ignoring its entries of `term` and later. */
function endBelow(term: number, log: JournalView): LogEnd {
  let { lastIndex } = log;
  while (lastIndex > 0 && log.termAt(lastIndex)! >= term) lastIndex--;
  return { lastIndex, lastTerm: log.termAt(lastIndex) ?? 0 };
}

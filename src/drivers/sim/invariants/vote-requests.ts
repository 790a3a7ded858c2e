/**
 * Requests for votes as each voter has read them, with the reason against granting each. A grant
 * leaves only once it is durable, and requests may come twice, so a grant may answer any of several
 * requests. It is earned if there was no reason against at least one of them.
 */
import type { Member } from '../../../base/member.js';
import type { VoteRequest } from '../../../core/raft/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import type { Hooks } from './invariant.js';

export function earnedGrants(rule: {
  /** The reason against granting a request that is read now, or null. */
  against(request: VoteRequest, replica: Replica): string | null;
  /** @param vote  such as `pre-vote of term 4` */
  unearned(vote: string, to: Member, reason: string): void;
}): Pick<Hooks, 'reads' | 'granted'> {
  const reasons = new Map<string, string | null>();
  return {
    reads(message, replica) {
      if (message.type !== 'vote') return;
      const key = `${message.from} ${message.term} ${message.pre}`;
      if (reasons.get(key) !== null) reasons.set(key, rule.against(message, replica));
    },
    granted({ to, term, pre }) {
      const reason = reasons.get(`${to} ${term} ${pre}`);
      if (reason) rule.unearned(`${pre ? 'pre-vote' : 'vote'} of term ${term}`, to, reason);
    },
  };
}

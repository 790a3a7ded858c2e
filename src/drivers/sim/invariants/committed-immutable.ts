/**
 * Committed entries never change: all replicas commit the same entry at an index, and no journal
 * replaces an entry that its replica has committed. Raft paper, section 5.4; nats-server pull
 * request 6944.
 */
import type { Member } from '../../../base/member.js';
import { ofRun } from './invariant.js';

export const committedImmutable = ofRun('committed immutable', () => {
  /** The terms of committed entries, by index. */
  const terms: number[] = [];
  /** The highest index that each member committed in any of its lives. */
  const high = new Map<Member, number>();
  return ({ node: { member } }, say) => ({
    committed({ index, term }) {
      high.set(member, Math.max(index, high.get(member) ?? 0));
      const first = (terms[index] ??= term);
      if (first === term) return;
      say(`entry ${index} was committed with term ${first} and with term ${term}`);
    },
    logged({ index, term }) {
      const first = terms[index] ?? term;
      if (first === term || index > (high.get(member) ?? 0)) return;
      say(`committed entry ${index} of term ${first} was replaced by one of term ${term}`);
    },
  });
});

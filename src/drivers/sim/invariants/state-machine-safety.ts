/**
 * State Machine Safety: no two replicas apply different commands at an index. Raft paper, figure 3
 * and section 5.4.3. Replicas are compared by running hash, which covers every command so far and
 * its outcome.
 */
import type { Member } from '../../../base/member.js';
import { Hashes } from './hashes.js';
import { ofRun } from './invariant.js';

export const stateMachineSafety = ofRun('state machine safety', () => {
  /** The first member that applied an index. */
  const by: Member[] = [];
  const hashes = new Hashes();
  return ({ node: { member } }, say) => ({
    apply({ index, hash }) {
      if (by[index] === undefined) hashes.set(index, hash);
      const first = (by[index] ??= member);
      if (hashes.get(index) === hash) return;
      say(`${first} and ${member} differ in what they applied up to ${index}`);
    },
  });
});

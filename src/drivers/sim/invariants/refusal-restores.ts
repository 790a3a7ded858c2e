/**
 * After a refused proposal, cursor, delivery number and lag are what they were before the delivery,
 * whatever refused it, and the consumer is closed. If the store refused commands that it already
 * holds, the cursor goes to the store's last sequence. docs/mirror.md, rules 4 and 6; nats-server
 * pull request 8152.
 */
import type { MirrorCursor } from '../../../core/mirror/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';

export const refusalRestores = ofLife('refusal restores', ({ node: { member } }, say) => {
  /** The state of the mirror before its present unit of work. */
  let before: Replica['mirrorStanding'] | null = null;
  /** A refused proposal that was not undone yet, such as `skips 6..15`. */
  let left: string | null = null;
  return {
    advances({ mirrorStanding }) {
      if (left !== null) say(`${member} went on after the refusal of ${left}`);
      left = null;
      before = mirrorStanding;
    },
    propose({ what, first, last, refused }) {
      if (refused !== null && before !== null) left = `${what} ${first}..${last}`;
    },
    rollback({ to, lag, cause }) {
      if (left === null || before === null) return;
      const { cursor, storeLast } = before;
      const seq = cause === 'mismatch' ? Math.max(cursor.seq, storeLast) : cursor.seq;
      const [at, due] = [textOf(to, lag), textOf({ ...cursor, seq }, before.lag)];
      if (at !== due) say(`${member} stands at ${at} after ${left} was refused, not at ${due}`);
      left = null;
    },
  };
});

function textOf({ seq, deliverySeq }: MirrorCursor, lag: number): string {
  return `cursor ${seq}, delivery ${deliverySeq}, lag ${lag}`;
}

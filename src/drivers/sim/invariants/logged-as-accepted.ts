/**
 * A leader logs in its term exactly the batches that its mirror had accepted in that term, in the
 * same order. No batch overtakes another, and no waiting batch is logged after a change of
 * leadership. nats-server issues 5543, 5666 and 7297 (cases A3 and B3).
 */
import { counted } from '../../../base/text.js';
import { expectedOf, viewOf } from '../../../core/stream/layout.js';
import { ofLife } from './invariant.js';

export const loggedAsAccepted = ofLife('logged as accepted', (life, say) => {
  /** Batches that were accepted and are not logged yet. */
  let accepted: BatchSeen[] = [];
  return {
    role: () => (accepted = []),
    propose({ what, first, count, refused }) {
      // For an identity, `first` already is the sequence that it follows.
      const follows = what === 'identity' ? first : first - 1;
      if (refused === null) accepted.push({ count, follows });
    },
    logged({ kind, term, count, bytes }) {
      if (kind !== 'batch' || term !== life.leads) return;
      const follows = expectedOf(viewOf(bytes), 0);
      const next = accepted.shift();
      if (next?.count === count && next.follows === follows) return;
      const logged = textOf({ count, follows });
      say(`${life.node.member} logged ${logged} in term ${term}, but had accepted ${textOf(next)}`);
    },
  };
});

/** The identity of a batch: its number of commands, and the sequence before the first one. */
interface BatchSeen {
  readonly count: number;
  readonly follows: number;
}

function textOf(batch: BatchSeen | undefined): string {
  return batch === undefined
    ? 'nothing'
    : `${counted(batch.count, 'command')} after sequence ${batch.follows}`;
}

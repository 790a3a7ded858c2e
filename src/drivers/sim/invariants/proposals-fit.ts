/**
 * A mirror's batches keep to their bounds and to the run's encoding of skips. The mirror waits for
 * room, so only a fault makes raft refuse them as overrun. Its count of accepted skips is right:
 * triggers of faults wait for it. Without raft, an idle store refuses what it holds already.
 * The gap before the first message is one jump. docs/mirror.md, rules 2 and 6.
 */
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';

export const proposalsFit = ofLife('proposals fit', ({ node, run }, say) => {
  const { batchCountMax, batchBytesMax } = run.limits;
  const unused = run.hasRaft && run.skip === 'entries' ? 'range' : 'skips';
  let mayOverrun = !run.hasRaft;
  /** Null until the member serves. */
  let skips: number | null = null;
  /** The first message that this leadership proposed. */
  let firstProposed = Infinity;
  let replica: Replica;
  return {
    started: (started) => (replica = started),
    ordered: ({ type }) => (mayOverrun ||= type === 'failPropose' || type === 'failByChance'),
    role() {
      skips = null;
      firstProposed = Infinity;
    },
    logged({ kind, count, bytes }) {
      if (kind !== 'batch' || count === 1) return;
      if (count <= batchCountMax && bytes.length <= batchBytesMax) return;
      say(`${node.member} logs a batch of ${count} commands and ${bytes.length} bytes`);
    },
    propose({ what, first, last, refused }) {
      if (what === 'identity') return;
      if (what === unused) say(`${node.member} proposes ${what}, against its encoding`);
      if (refused === null && what !== 'messages' && skips !== null) skips += last - first + 1;
      if (what === 'messages' && refused === null) firstProposed = Math.min(firstProposed, first);
      const { store } = replica;
      if (
        refused === null &&
        (what === 'skips' || what === 'range') &&
        first < (store.messages > 0 ? store.state().first : firstProposed)
      ) {
        say(`${node.member} skips ${first}..${last} before its first message, and does not jump`);
      }
      const isAlone = !run.hasRaft && replica.log.lastIndex === replica.applied + 1;
      if (refused === null && isAlone && first <= replica.store.lastSeq) {
        say(`${node.member} accepts ${what} from ${first}, which its store holds`);
      }
      if (refused?.code !== 'overrun' || mayOverrun) return;
      say(`${node.member} proposes ${what} ${first}..${last} without room`);
    },
    worked({ serving, skipsAccepted, store }) {
      if (!serving || skipsAccepted === (skips ??= store.skippedCount)) return;
      say(`${node.member} counts ${skipsAccepted} of ${skips} accepted skips`);
    },
  };
});

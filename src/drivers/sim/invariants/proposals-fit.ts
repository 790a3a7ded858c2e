/**
 * A mirror's batches keep to their bounds and to the run's encoding of skips. The mirror waits for
 * room, so only a fault makes raft refuse them as overrun. Its count of accepted skips is right:
 * triggers of faults wait for it. Without raft, an idle store refuses what it holds already.
 * An empty mirror jumps to the origin's start. docs/mirror.md, rules 2 and 6.
 */
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';

export const proposalsFit = ofLife('proposals fit', ({ node, run }, say) => {
  const { batchCountMax, batchBytesMax } = run.limits;
  const unused = run.hasRaft && run.skip === 'entries' ? 'range' : 'skips';
  let mayOverrun = !run.hasRaft;
  /** Null until the member serves. */
  let skips: number | null = null;
  let hasMessages = false;
  let startSeq = 0;
  let replica: Replica;
  return {
    started: (started) => (replica = started),
    ordered: ({ type }) => (mayOverrun ||= type === 'failPropose' || type === 'failByChance'),
    opened: (event) => ({ startSeq } = event),
    role: () => (skips = null),
    logged({ kind, count, bytes }) {
      if (kind !== 'batch' || count === 1) return;
      if (count <= batchCountMax && bytes.length <= batchBytesMax) return;
      say(`${node.member} logs a batch of ${count} commands and ${bytes.length} bytes`);
    },
    propose({ what, first, last, refused }) {
      if (what === 'identity') return;
      if (what === unused) say(`${node.member} proposes ${what}, against its encoding`);
      if (refused === null && what !== 'messages' && skips !== null) skips += last - first + 1;
      hasMessages ||= what === 'messages' || replica.store.messages > 0;
      if (!hasMessages && what !== 'reset' && first < startSeq) {
        say(`${node.member} holds no message and does not jump to ${startSeq}`);
      }
      const isAlone = !run.hasRaft && replica.log.lastIndex === replica.applied + 1;
      if (refused === null && isAlone && first <= replica.store.lastSeq) {
        say(`${node.member} accepts ${what} from ${first}, which its store holds`);
      }
      if (refused?.code !== 'overrun' || what === 'reset' || mayOverrun) return;
      say(`${node.member} proposes ${what} ${first}..${last} without room`);
    },
    worked({ serving, skipsAccepted, store }) {
      if (!serving || skipsAccepted === (skips ??= store.skippedCount)) return;
      say(`${node.member} counts ${skipsAccepted} of ${skips} accepted skips`);
    },
  };
});

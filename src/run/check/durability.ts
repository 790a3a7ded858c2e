/**
 * Checks that a restarted replica still has its term, its vote and the entries that it acknowledged
 * or applied. Every sync mode promises that when only a thread crashed. The final comparison cannot
 * see such a loss, because the mirror fetches the messages again.
 *
 * The record is taken from what a replica sends and applies, not from its journal. It lives in
 * shared memory, so it outlives the thread and lacks nothing that a peer has seen.
 */
import { positionOf, slotOf, type Member } from '../../base/member.js';
import type { Message } from '../../core/raft/types.js';
import type { LogView } from '../../core/replica/replica.js';

const TERM = 0;
/** These two belong to that term: the leader of a later one may replace uncommitted entries. */
const VOTE = 1;
const ACKNOWLEDGED = 2;
const APPLIED = 3;
const FIELDS = 4;
const NO_VOTE = 0;

export class DurabilityRecord {
  readonly #fields: Float64Array;

  /** The memory for all lives of one replica. */
  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(FIELDS * Float64Array.BYTES_PER_ELEMENT);
  }

  constructor(memory: SharedArrayBuffer) {
    this.#fields = new Float64Array(memory);
  }

  sent(message: Message): void {
    const fields = this.#fields;
    // A pre-vote names a term that nobody has entered.
    if (('pre' in message && message.pre) || message.term < fields[TERM]!) return;
    if (message.term > fields[TERM]!) {
      // In this order, the record is true even if the thread is killed between two lines.
      fields[VOTE] = NO_VOTE;
      fields[ACKNOWLEDGED] = 0;
      fields[TERM] = message.term;
    }
    if (message.type === 'vote') fields[VOTE] = codeOf(message.from);
    if (message.type === 'voteReply' && message.granted) fields[VOTE] = codeOf(message.to);
    if (message.type === 'appendReply' && message.accepted) {
      fields[ACKNOWLEDGED] = Math.max(fields[ACKNOWLEDGED]!, message.index);
    }
  }

  applied(index: number): void {
    this.#fields[APPLIED] = Math.max(this.#fields[APPLIED]!, index);
  }

  /** Returns what a log that was just recovered has lost, or null if it has everything. */
  lossIn(log: Pick<LogView, 'term' | 'vote' | 'lastIndex'>): string | null {
    const [term = 0, vote = NO_VOTE, acknowledged = 0, applied = 0] = this.#fields;
    const index = Math.max(applied, log.term > term ? 0 : acknowledged);
    if (log.lastIndex < index) return `entries ${log.lastIndex + 1} to ${index} of its log`;
    if (log.term < term) return `its term ${term}`;
    const keepsVote = log.term > term || vote === NO_VOTE || vote === codeOf(log.vote);
    return keepsVote ? null : `its vote of term ${term}`;
  }
}

function codeOf(vote: Member | null): number {
  return vote === null ? NO_VOTE : positionOf(slotOf(vote)) + 1;
}

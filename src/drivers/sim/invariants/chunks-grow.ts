/**
 * A follower that is far behind gains on its leader: each chunk of a row may be twice as large as
 * the one before, so the leader never sends as two chunks what would have fitted into one.
 * docs/journals.md.
 */
import type { Member } from '../../../base/member.js';
import { ofRun } from './invariant.js';

/** In a chunk, an entry takes at most this much more than in the log: a range, the identity. */
const ENTRY_EXTRA_BYTES = 64;

/** Chunks that follow one another, without any other progress of their follower in between. */
interface Row {
  /** The entry at which the last chunk began. Null: it was the first, so that is not known. */
  readonly from: number | null;
  readonly to: number;
  /** The least that the window was for the last chunk, and is for the next one. */
  readonly window: number;
  readonly nextWindow: number;
}

export const chunksGrow = ofRun('chunks grow', ({ limits }) => {
  /** By index: the largest entry that any member logged there. */
  const sizes: number[] = [];
  const fits = (from: number, to: number, window: number): boolean => {
    let bytes = 0;
    for (let index = from + 1; index <= to && bytes <= window; index++) {
      bytes += (sizes[index] ?? Infinity) + ENTRY_EXTRA_BYTES;
    }
    return bytes <= window;
  };
  return ({ node }, say) => {
    const rows = new Map<Member, Row>();
    return {
      role: () => rows.clear(),
      logged: ({ index, bytes }) => (sizes[index] = Math.max(sizes[index] ?? 0, bytes.length)),
      reads(message) {
        const { type, from } = message;
        const isElsewhere = type === 'installReply' && message.index !== rows.get(from)?.to;
        if (isElsewhere || type === 'appendReply') rows.delete(from);
      },
      sent(message) {
        if (message.type === 'append') rows.delete(message.to);
        if (message.type !== 'install' || message.chunk === null) return;
        const { index, commands } = message.chunk;
        const row = rows.get(message.to);
        const from = row?.from ?? null;
        if (from !== null && fits(from, index, row!.window)) {
          const entries = `entries ${from + 1} to ${index}`;
          say(`${node.member} sends ${message.to} two chunks for ${entries}, which fit into one`);
        }
        const window = row?.nextWindow ?? 0;
        const grown = 2 * Math.max(window, commands.bytes.length);
        const nextWindow = Math.min(limits.inflightBytesMax, grown);
        rows.set(message.to, { from: row?.to ?? null, to: index, window, nextWindow });
        // The row ends where the log continues it.
        const { log } = node.replica!;
        if (index === log.lastIndex || log.entry(index + 1) !== undefined) rows.delete(message.to);
      },
    };
  };
});

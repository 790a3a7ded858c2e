/**
 * A chunk ends at the next checkpoint of its sender at the latest, unless it fits into the distance
 * between two checkpoints, or into a window that doubles with each chunk for that follower. It
 * begins where the receiver's store ends, and leaves it where the entries left the others. A replica
 * whose log holds the chunk's last entry keeps its log. docs/journals.md.
 */
import { expectedOf, viewOf } from '../../../core/stream/layout.js';
import { ofRun } from './invariant.js';

/** A chunk may add the identity, and a range for a single skip is larger than the skip. */
const EXTRA_BYTES = 1_024;

export const chunksBounded = ofRun('chunks bounded', ({ limits }) => {
  /** The store's last sequence, by applied index. */
  const lasts: number[] = [];
  /** The most that lies between two cuts: entries below the distance, and one entry or chunk. */
  let largest = 0;
  /** By follower: the most that its window can have grown to. */
  const windows = new Map<string, number>();
  return ({ node }, say) => ({
    written({ cuts = [], entries }) {
      for (const { commands, index, term } of cuts) {
        if (commands === null) continue;
        largest = Math.max(largest, commands.bytes.length);
        if (node.disk.written.termAt(index) === term) {
          say(`${node.member} replaces a log that holds entry ${index} with a chunk`);
        }
        const last = node.replica?.store.lastSeq;
        const after = commands.count === 0 ? last : expectedOf(viewOf(commands.bytes), 0);
        if (after !== last) say(`${node.member} is at ${last} and takes a chunk after ${after}`);
      }
      for (const { bytes } of entries) largest = Math.max(largest, bytes.length);
    },
    sent(message) {
      if (message.type !== 'install' || message.chunk === null) return;
      const bytes = message.chunk.commands.bytes.length;
      const window = windows.get(message.to) ?? 0;
      windows.set(message.to, Math.min(limits.inflightBytesMax, 2 * Math.max(window, bytes)));
      if (bytes <= 2 * Math.max(window, limits.cutBytes) + largest + EXTRA_BYTES) return;
      say(`${node.member} sends ${message.to} a chunk of ${bytes} bytes`);
    },
    apply({ index, last }) {
      if ((lasts[index] ??= last) === last) return;
      say(`${node.member} is at sequence ${last} after entry ${index}, others at ${lasts[index]}`);
    },
  });
});

/**
 * A chunk ends at the next cut of its sender at the latest, unless it fits into the
 * distance between two cuts. It leaves the receiver where the entries left the others. A member
 * whose log holds the chunk's last entry keeps its log. docs/journals.md.
 */
import { ofRun } from './invariant.js';

/** A chunk may add the identity, and a range for a single skip is larger than the skip. */
const EXTRA_BYTES = 1_024;

export const chunksBounded = ofRun('chunks bounded', ({ limits }) => {
  /** The store's last sequence, by applied index. */
  const lasts: number[] = [];
  /** The most that lies between two cuts: entries below the distance, and one entry or chunk. */
  let largest = 0;
  return ({ node }, say) => ({
    written({ cuts = [], entries }) {
      for (const { commands, index, term } of cuts) {
        if (commands === null) continue;
        largest = Math.max(largest, commands.bytes.length);
        if (node.disk.written.termAt(index) === term) {
          say(`${node.member} replaces a log that holds entry ${index} with a chunk`);
        }
      }
      for (const { bytes } of entries) largest = Math.max(largest, bytes.length);
    },
    sent(message) {
      const bytes = message.type === 'install' ? (message.chunk?.commands.bytes.length ?? 0) : 0;
      if (bytes <= 2 * limits.cutBytes + largest + EXTRA_BYTES) return;
      say(`${node.member} sends ${message.to} a chunk of ${bytes} bytes`);
    },
    apply({ index, last }) {
      if ((lasts[index] ??= last) === last) return;
      say(`${node.member} is at sequence ${last} after entry ${index}, others at ${lasts[index]}`);
    },
  });
});

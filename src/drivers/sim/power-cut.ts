/**
 * Cuts the power during unsynced writes. They are laid out as in a real journal, damaged, and
 * read by the real journal's own recovery.
 */
import type { Hasher } from '../../base/hasher.js';
import type { Prng } from '../../base/prng.js';
import { encodeWrite, SEGMENT_HEAD_BYTES, type JournalWrite } from '../../core/journal/format.js';
import { writesIn } from '../../core/journal/recovery.js';
import type { Persist } from '../../core/raft/types.js';

const SALT = 0n;

/**
 * One write ends at a drawn byte, and the rest of it is zeros or garbage. The disk may have
 * reordered the later ones before it, so that they are whole after the hole.
 *
 * @param torn  the position of the write that is torn
 */
export function readAfterCut(
  unsynced: readonly Persist[],
  torn: number,
  prng: Prng,
  hasher: Hasher,
): JournalWrite[] {
  const arrived = prng.chance('reordered', 1, 2) ? unsynced : unsynced.slice(0, torn + 1);
  let at = SEGMENT_HEAD_BYTES;
  const records = arrived.map((write, nth) => {
    const numbered = { ...write, number: nth + 1, synced: 0 };
    const bytes = Buffer.concat(encodeWrite(numbered, { salt: SALT, at }, hasher));
    at += bytes.length;
    if (nth !== torn) return bytes;
    // Zeros at its end would hide the cut.
    const cut = prng.below(
      'cut',
      bytes.findLastIndex((byte) => byte !== 0),
    );
    return bytes.fill(prng.chance('garbage', 1, 2) ? 0xa5 : 0, cut);
  });
  const segment = new Uint8Array(Buffer.concat([new Uint8Array(SEGMENT_HEAD_BYTES), ...records]));
  return [...writesIn(segment, { salt: SALT, after: 0 }, hasher)].map(({ write }) => write);
}

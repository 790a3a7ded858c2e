/**
 * The entries on a simulated disk, from the first one on. The disk keeps them all, so they are
 * packed: an object for each would be larger than most entries. A batch of skips is stored as its
 * first sequence, so a gap of any size fits in memory.
 */
import type { Entry } from '../../core/raft/types.js';
import {
  expectedOf,
  KIND_SKIP,
  recordKind,
  SKIP_BYTES,
  skipsInRow,
  viewOf,
  writeSkips,
} from '../../core/stream/layout.js';

const PIECE_BYTES = 32 * 1024;

export class KeptLog {
  readonly #terms: number[] = [];
  readonly #kinds: Entry['kind'][] = [];
  readonly #counts: number[] = [];
  /** Sizes of contents in bytes. A batch of size 0 consists of skips. */
  readonly #sizes: number[] = [];
  /** Where contents begin: the number of their piece times PIECE_BYTES, plus the place in it. Of a
   * batch of skips, the sequence that the first one follows. */
  readonly #starts: number[] = [];
  /** Contents one after the other. One that is larger than a piece has a piece of its own. */
  readonly #pieces: Uint8Array[] = [];
  /** The used part of the last piece. */
  #used = PIECE_BYTES;

  get length(): number {
    return this.#terms.length;
  }

  termAt(index: number): number | undefined {
    return this.#terms[index - 1];
  }

  terms(): number[] {
    return [...this.#terms];
  }

  /** Removes all entries after the first `length`. */
  truncate(length: number): void {
    if (length >= this.length) return;
    for (const column of [this.#terms, this.#kinds, this.#counts, this.#sizes, this.#starts]) {
      column.length = length;
    }
  }

  /** Adds an entry after the last one, and copies its bytes. */
  push({ term, kind, count, bytes }: Omit<Entry, 'index'>): void {
    const skipped = firstSkipped(bytes, count);
    this.#terms.push(term);
    this.#kinds.push(kind);
    this.#counts.push(count);
    this.#sizes.push(skipped === null ? bytes.length : 0);
    this.#starts.push(skipped ?? this.#store(bytes));
  }

  /** The entries after the first `from`, up to index `to`. Their bytes must not be changed. */
  slice(from: number, to = this.length): Entry[] {
    const entries: Entry[] = [];
    for (let at = from; at < to; at++) {
      const [term, kind, count] = [this.#terms[at]!, this.#kinds[at]!, this.#counts[at]!];
      entries.push({ term, index: at + 1, kind, count, bytes: this.#bytesAt(at) });
    }
    return entries;
  }

  #bytesAt(at: number): Uint8Array {
    const [start, size, count] = [this.#starts[at]!, this.#sizes[at]!, this.#counts[at]!];
    if (size === 0) {
      const bytes = new Uint8Array(count * SKIP_BYTES);
      writeSkips(viewOf(bytes), 0, start, count);
      return bytes;
    }
    const place = start % PIECE_BYTES;
    return this.#pieces[(start - place) / PIECE_BYTES]!.subarray(place, place + size);
  }

  #store(bytes: Uint8Array): number {
    const size = bytes.length;
    if (size === 0) return 0;
    if (this.#used + size > PIECE_BYTES) {
      this.#pieces.push(new Uint8Array(Math.max(size, PIECE_BYTES)));
      this.#used = 0;
    }
    const place = this.#used;
    this.#pieces.at(-1)!.set(bytes, place);
    this.#used += size;
    return (this.#pieces.length - 1) * PIECE_BYTES + place;
  }
}

/** Returns what the first skip expects, or null if the batch is anything but skips in a row. */
function firstSkipped(bytes: Uint8Array, count: number): number | null {
  if (count === 0 || bytes.length !== count * SKIP_BYTES) return null;
  const view = viewOf(bytes);
  if (recordKind(view, 0) !== KIND_SKIP) return null;
  const expected = expectedOf(view, 0);
  return skipsInRow(view, 0, expected, count) === count ? expected : null;
}

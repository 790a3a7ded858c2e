/**
 * The bytes of a simulated file, as the extents that were written to it. Small writes share pages. A
 * large batch of skips is kept as its first sequence, so that a gap of any size fits in memory.
 */
import {
  expectedOf,
  KIND_SKIP,
  recordKind,
  recordSize,
  SKIP_BYTES,
  skipsInRow,
  viewOf,
  writeSkips,
} from '../../../core/stream/layout.js';

const PAGE_BYTES_MIN = 1024;
const PAGE_BYTES_MAX = 64 * 1024;

interface Extent {
  readonly at: number;
  length: number;
  /** A page that begins with the bytes, or the sequence that the first of their skips follows. */
  readonly content: Uint8Array | number;
}

export class FileContent {
  /** Where two overlap, the later one counts. */
  #extents: Extent[] = [];
  /** The last extent, if its page may be filled further. */
  #open: (Extent & { readonly content: Uint8Array }) | null = null;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  write(bytes: Uint8Array, at: number): void {
    const { length } = bytes;
    this.#size = Math.max(this.#size, at + length);
    const open = this.#open;
    if (
      open !== null &&
      open.at + open.length === at &&
      open.length + length <= open.content.length
    ) {
      open.content.set(bytes, open.length);
      open.length += length;
      return;
    }
    const skipsAfter = length < PAGE_BYTES_MIN ? null : firstSkipped(bytes);
    if (skipsAfter !== null) {
      this.#extents.push({ at, length, content: skipsAfter });
      this.#open = null;
      return;
    }
    const grown = Math.min(PAGE_BYTES_MAX, 4 * (open?.length ?? 0));
    this.#open = { at, length, content: new Uint8Array(Math.max(length, grown) + PAGE_BYTES_MIN) };
    this.#open.content.set(bytes);
    this.#extents.push(this.#open);
  }

  truncate(size: number): void {
    this.#extents = this.#extentsBelow(size);
    this.#open = null;
    this.#size = size;
  }

  /** A copy of the whole file. What was never written reads as zeros. */
  read(): Uint8Array {
    const bytes = new Uint8Array(this.#size);
    for (const { at, length, content } of this.#extents) {
      const source = typeof content === 'number' ? skips(content, length) : content;
      bytes.set(source.subarray(0, length), at);
    }
    return bytes;
  }

  clone(): FileContent {
    const clone = new FileContent();
    clone.#extents = this.#extentsBelow(this.#size);
    clone.#size = this.#size;
    return clone;
  }

  #extentsBelow(size: number): Extent[] {
    return this.#extents
      .filter(({ at }) => at < size)
      .map(({ at, length, content }) => ({ at, length: Math.min(length, size - at), content }));
  }
}

/** Returns what the first skip expects, or null if the bytes are anything but skips in a row. */
function firstSkipped(bytes: Uint8Array): number | null {
  const view = viewOf(bytes);
  const count = bytes.length / SKIP_BYTES;
  if (
    !Number.isInteger(count) ||
    recordKind(view, 0) !== KIND_SKIP ||
    recordSize(view, 0) !== SKIP_BYTES
  )
    return null;
  const expected = expectedOf(view, 0);
  return skipsInRow(view, 0, expected, count) === count ? expected : null;
}

function skips(after: number, length: number): Uint8Array {
  const count = Math.ceil(length / SKIP_BYTES);
  const bytes = new Uint8Array(count * SKIP_BYTES);
  writeSkips(viewOf(bytes), 0, after, count);
  return bytes;
}

/**
 * The memory of one member. Everything that arrives there is copied into it, so that no two members
 * share bytes. Copies share larger buffers, because a buffer for each would cost more than its
 * bytes. By default a gap separates two copies, so that they never look like one.
 */
const PIECE_BYTES = 32 * 1024;
const GAP_BYTES = 8;

export class SimMemory {
  #piece = new ArrayBuffer(0);
  #at = 0;
  readonly #gapBytes: number;

  constructor(adjacent = false) {
    this.#gapBytes = adjacent ? 0 : GAP_BYTES;
  }

  /** Returns a copy that starts at a multiple of 8 and never changes. */
  copy(bytes: Uint8Array): Uint8Array {
    const size = bytes.length;
    if (size === 0) return bytes;
    if (size > PIECE_BYTES / 4) return bytes.slice();
    if (this.#at + size > this.#piece.byteLength) {
      this.#piece = new ArrayBuffer(PIECE_BYTES);
      this.#at = 0;
    }
    const copy = new Uint8Array(this.#piece, this.#at, size);
    copy.set(bytes);
    this.#at += Math.ceil(size / 8) * 8 + this.#gapBytes;
    return copy;
  }
}

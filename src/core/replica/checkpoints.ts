/**
 * The cuts of one replica: entries at which it noted how far its store reached, at regular
 * distances. A follower that lacks compacted entries is sent from cut to cut, so that chunks are
 * bounded and each one leaves a state that all replicas had at that entry.
 */
import type { Cut } from '../raft/types.js';

export interface CutLimits {
  /** Bytes of entries between two cuts. */
  readonly cutBytes: number;
  /** Entries between two cuts. */
  readonly cutEntries: number;
}

/** A cut, or the present state. */
export interface Reached extends Cut {
  /** The store's last sequence. */
  readonly last: number;
}

interface Noted extends Reached {
  /** Bytes that a store takes for everything up to here. */
  readonly bytes: number;
}

const START: Noted = { index: 0, term: 0, hash: 0n, last: 0, bytes: 0 };
/** An entry that only skips is sent as one range, however many skips it holds. */
const SKIPS_BYTES = 32;

export class Cuts {
  readonly #limits: CutLimits;
  readonly #noted: Noted[] = [START];
  /** Since the last cut: bytes of entries, and the bytes that a store takes for them. */
  #entryBytes = 0;
  #storeBytes = 0;

  constructor(limits: CutLimits) {
    this.#limits = limits;
  }

  /** The store took commands of this size. */
  took(bytes: number, stored: number): void {
    this.#entryBytes += bytes;
    this.#storeBytes += stored === 0 ? SKIPS_BYTES : bytes;
  }

  /** Whether the last applied entry should become a cut. */
  isDue(index: number): boolean {
    const { cutBytes, cutEntries } = this.#limits;
    return this.#entryBytes >= cutBytes || index - this.#noted.at(-1)!.index >= cutEntries;
  }

  add({ index, term, hash, membership, last }: Reached): void {
    const bytes = this.#noted.at(-1)!.bytes + this.#storeBytes;
    this.#noted.push({ index, term, hash, membership, last, bytes });
    this.#entryBytes = 0;
    this.#storeBytes = 0;
  }

  /**
   * The furthest cut that one chunk reaches from an applied index: the present state, if that is
   * not too far. A chunk takes up to `bytes`, or the distance between two cuts if that is more.
   */
  after(index: number, now: Reached, bytes: number): Reached {
    const next = this.#firstAfter(index);
    const most = this.#noted[next - 1]!.bytes + Math.max(bytes, this.#limits.cutBytes);
    const latest = this.#noted.at(-1)!;
    if (next === this.#noted.length || latest.bytes + this.#storeBytes <= most) return now;
    let furthest = next;
    while (furthest + 1 < this.#noted.length && this.#noted[furthest + 1]!.bytes <= most) {
      furthest++;
    }
    return this.#noted[furthest]!;
  }

  /** Position of the first cut above an index. */
  #firstAfter(index: number): number {
    let low = 0;
    let high = this.#noted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#noted[middle]!.index <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

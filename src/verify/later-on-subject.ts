/**
 * Applies `max_msgs_per_subject` of a mirror: a missing message is explained once that many later
 * ones came on its subject, even if those are gone too. Messages must be reported in order of
 * sequence. Only the missing ones that still wait are kept, by a hash of their subject. Upstream:
 * filestore.go, enforceMsgPerSubjectLimit.
 */
import { getOrInsert } from '../base/collections.js';
import type { Hasher } from '../base/hasher.js';

/** About 200 MB of waiting entries. Beyond this, the limit explains no further messages. */
const WAITING_MAX = 2_000_000;

/** Missing sequences of one subject, rising, and how many of its messages came after each. */
interface Waiting {
  readonly seqs: number[];
  readonly laters: number[];
}

export class LaterOnSubject {
  readonly #limit: number;
  readonly #hasher: Hasher;
  readonly #explained: (seq: number) => void;
  readonly #waiting = new Map<bigint, Waiting>();
  #count = 0;

  /** @param limit  zero or less: there is no limit, and nothing is explained */
  constructor(limit: number, hasher: Hasher, explained: (seq: number) => void) {
    this.#limit = limit;
    this.#hasher = hasher;
    this.#explained = explained;
  }

  /** Reports a message of the origin that the mirror lacks. False: it cannot wait for an explanation. */
  gone(seq: number, subject: Uint8Array): boolean {
    if (this.#limit <= 0 || this.#count >= WAITING_MAX) return false;
    const hash = this.#hasher.hash64(subject);
    const waiting = getOrInsert(this.#waiting, hash, () => ({ seqs: [], laters: [] }));
    waiting.seqs.push(seq);
    waiting.laters.push(0);
    this.#count++;
    return true;
  }

  /** Reports that a message is, or was, on that subject. */
  there(subject: Uint8Array): void {
    if (this.#count === 0) return;
    const hash = this.#hasher.hash64(subject);
    const waiting = this.#waiting.get(hash);
    if (waiting === undefined) return;
    const { seqs, laters } = waiting;
    for (const at of laters.keys()) laters[at]!++;
    // The oldest sequences have the highest counts.
    while (laters.length > 0 && laters[0]! >= this.#limit) {
      this.#explained(seqs.shift()!);
      laters.shift();
      this.#count--;
    }
    if (seqs.length === 0) this.#waiting.delete(hash);
  }

  /** Whether any sequence waits, so that every message of the mirror must be reported. */
  get isWaiting(): boolean {
    return this.#count > 0;
  }

  /** Returns the sequences without an explanation, rising, and clears the waiting ones. */
  unexplained(): number[] {
    const seqs = [...this.#waiting.values()].flatMap((waiting) => waiting.seqs);
    this.#waiting.clear();
    this.#count = 0;
    return seqs.sort((one, other) => one - other);
  }
}

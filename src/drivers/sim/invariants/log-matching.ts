/**
 * Log Matching: two entries of the same index and term are the same, and so are all entries before
 * them. Raft paper, figure 3 and section 5.3. By induction it is enough that the entries just
 * before them have the same term, so each entry is checked once per journal, when it is written.
 */
import { Hashes } from './hashes.js';
import { ofRun } from './invariant.js';

export const logMatching = ofRun('log matching', ({ hasher }) => {
  const entries = new KnownEntries();
  return (_, say) => ({
    logged({ index, term, kind, count, bytes }, termBefore) {
      const hash = hasher.hash64(bytes, BigInt(count * 4 + kind.length));
      const twin = entries.twinOf(index, { term, termBefore, hash });
      if (twin === null || (twin.hash === hash && twin.termBefore === termBefore)) return;
      const where = `two logs hold an entry ${index} of term ${term}`;
      if (twin.hash !== hash) say(`${where} with different commands`);
      else say(`${where} after terms ${twin.termBefore} and ${termBefore}`);
    },
  });
});

interface Known {
  readonly term: number;
  readonly termBefore: number;
  readonly hash: bigint;
}

class KnownEntries {
  /** The first entry that any journal had at an index. Most indices have no other one. */
  readonly #terms: (number | undefined)[] = [];
  readonly #termsBefore: number[] = [];
  readonly #hashes = new Hashes();
  /** By index: one entry for each further term that any journal ever had there. */
  readonly #others = new Map<number, Known[]>();

  /** Returns the known entry of this index and term. Null: this one is the first, and noted. */
  twinOf(index: number, entry: Known): Omit<Known, 'term'> | null {
    const first = this.#terms[index];
    if (first === entry.term) {
      return { termBefore: this.#termsBefore[index]!, hash: this.#hashes.get(index) };
    }
    if (first === undefined) {
      this.#terms[index] = entry.term;
      this.#termsBefore[index] = entry.termBefore;
      this.#hashes.set(index, entry.hash);
      return null;
    }
    const others = this.#others.get(index) ?? [];
    const twin = others.find(({ term }) => term === entry.term);
    if (twin === undefined) this.#others.set(index, [...others, entry]);
    return twin ?? null;
  }
}

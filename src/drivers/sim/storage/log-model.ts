/**
 * What a series of writes adds up to, without their bytes. Invariants read it, and what a journal
 * recovers is compared with it. No replica ever starts from it.
 */
import { invariant } from '../../../base/errors.js';
import type { Member } from '../../../base/member.js';
import type { Cut, Persist, RaftJournal } from '../../../core/raft/types.js';

/** A log by its terms; indices start at 1. */
export interface JournalView {
  readonly lastIndex: number;
  /** Undefined beyond the last entry. */
  termAt(index: number): number | undefined;
}

export class LogModel implements JournalView {
  term = 0;
  vote: Member | null = null;
  /** The greatest length that the log ever had. Conflicts make it shorter. */
  longest = 0;
  #terms: number[] = [];
  #cuts: Cut[] = [];
  readonly #termOf: (index: number) => number;

  /** @param termOf  the term of an applied entry that a chunk stands for */
  constructor(termOf: (index: number) => number) {
    this.#termOf = termOf;
  }

  get lastIndex(): number {
    return this.#terms.length;
  }

  termAt(index: number): number | undefined {
    return index > 0 ? this.#terms[index - 1] : undefined;
  }

  add({ term, vote, cuts, entries }: Persist): void {
    const terms = this.#terms;
    this.term = term;
    this.vote = vote;
    for (const cut of cuts ?? []) {
      const { index, hash, membership } = cut;
      this.#cuts.push({ index, term: cut.term, hash, membership });
      if (cut.commands === null) continue;
      terms.length = cut.from;
      while (terms.length < index - 1) terms.push(this.#termOf(terms.length + 1));
      terms.push(cut.term);
    }
    const kept = (entries[0]?.index ?? terms.length + 1) - 1;
    invariant(kept <= terms.length, 'a write follows the journal');
    if (kept < terms.length) terms.length = kept;
    for (const entry of entries) terms.push(entry.term);
    this.longest = Math.max(this.longest, terms.length);
  }

  /** A copy that has the cuts up to this index. */
  clone(baseIndex = Infinity): LogModel {
    const clone = new LogModel(this.#termOf);
    clone.term = this.term;
    clone.vote = this.vote;
    clone.longest = this.longest;
    clone.#terms = this.#terms.slice();
    clone.#cuts = this.#cuts.filter(({ index }) => index <= baseIndex);
    return clone;
  }

  /** @param delaysCuts  the journal may lack the latest cuts */
  matches(journal: RaftJournal, delaysCuts: boolean): boolean {
    const { term, vote, baseIndex, baseTerm, entries, applied = [] } = journal;
    if (term !== this.term || vote !== this.vote) return false;
    if (baseIndex + entries.length !== this.lastIndex) return false;
    if (baseTerm !== (this.termAt(baseIndex) ?? 0)) return false;
    if (!delaysCuts && applied.length !== this.#cuts.length) return false;
    if (!applied.every((cut, nth) => isSameCut(cut, this.#cuts[nth]))) return false;
    // Array.from shows holes, which `every` would pass over.
    return Array.from<(typeof entries)[number] | undefined>(entries).every(
      (entry, nth) =>
        entry?.index === baseIndex + nth + 1 && entry.term === this.termAt(entry.index),
    );
  }
}

function isSameCut(cut: Cut, other: Cut | undefined): boolean {
  return (
    cut.index === other?.index &&
    cut.term === other.term &&
    cut.hash === other.hash &&
    cut.membership?.version === other.membership?.version
  );
}

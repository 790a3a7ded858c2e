/** The counts of a run's skips, for its summary and for its report. */

/** One proposal of a skip. */
export interface CountedBatch {
  readonly term: number;
  readonly first: number;
  readonly last: number;
  readonly commands: number;
  readonly isRefused: boolean;
}

export class SkipCounts {
  /** Batches. */
  accepted = 0;
  refused = 0;
  /** The sequences of all accepted batches. */
  sequences = 0;
  /** The commands of the largest accepted batch. A range is one command. */
  largest = 0;
  /** The first refused skip that its leader treated as done, such as `6..15 in term 1`. */
  ignored: string | null = null;
  /** A refused skip that no rollback has followed yet. */
  #pending: string | null = null;

  /** Returns false for a leader's claim that a refused batch was accepted, which does not count. */
  add({ term, first, last, commands, isRefused }: CountedBatch): boolean {
    const skip = `${first}..${last} in term ${term}`;
    if (isRefused) {
      this.refused++;
      this.#pending = skip;
      return true;
    }
    if (skip === this.#pending) {
      this.ignored ??= skip;
      this.#pending = null;
      return false;
    }
    this.accepted++;
    this.sequences += last - first + 1;
    this.largest = Math.max(this.largest, commands);
    return true;
  }

  rolledBack(): void {
    this.#pending = null;
  }
}

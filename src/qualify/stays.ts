/** For how long the leader of a stream has reported each message. Before a reading, nothing else shows that no limit has removed it. */
import { getOrInsert } from '../base/collections.js';

interface Look {
  readonly first: number;
  readonly last: number;
  readonly atMs: number;
}

export class Stays {
  readonly #looks: Look[] = [];
  /** By sequence within a range: when it was first reported as deleted. */
  readonly #deletedMs = new Map<number, number>();

  /** @param deleted  all that the range lacks */
  add(look: Look, deleted: readonly number[] = []): void {
    this.#looks.push(look);
    for (const seq of deleted) getOrInsert(this.#deletedMs, seq, () => look.atMs);
  }

  /** When it was last reported; 0: never. */
  untilMs(seq: number): number {
    const deletedMs = this.#deletedMs.get(seq) ?? Infinity;
    const hasIt = ({ first, last, atMs }: Look): boolean =>
      first <= seq && seq <= last && atMs < deletedMs;
    return this.#looks.findLast(hasIt)?.atMs ?? 0;
  }
}

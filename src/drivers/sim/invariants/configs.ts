/** Every config entry that any member wrote. Invariants ask here who votes, not the members. */
import type { Member } from '../../../base/member.js';
import { decodeMembership, founding, type Membership } from '../../../base/membership.js';
import type { Entry } from '../../../core/raft/types.js';
import type { JournalView } from '../storage/log-model.js';

export interface Config extends Membership, Pick<Entry, 'index' | 'term'> {}

export class Configs {
  readonly #founding: Config;
  /** Of those in one log, an earlier one was also written first. */
  readonly #written: Config[] = [];

  constructor(founders: readonly Member[]) {
    this.#founding = { index: 0, term: 0, ...founding(founders) };
  }

  add({ kind, index, term, bytes }: Entry): void {
    if (kind !== 'config' || this.#written.some((one) => one.index === index && one.term === term))
      return;
    this.#written.push({ index, term, ...decodeMembership(bytes) });
  }

  /** The config in force in this log, up to an index. */
  of(log: JournalView, upTo = Infinity): Config {
    if (this.#written.length === 0) return this.#founding;
    return (
      this.#written.findLast(({ index, term }) => index <= upTo && log.termAt(index) === term) ??
      this.#founding
    );
  }

  /** The configs that the leader of this term appended after an index. */
  after(index: number, term: number): Config[] {
    return this.#written.filter((config) => config.index > index && config.term === term);
  }
}

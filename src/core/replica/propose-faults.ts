/**
 * Faults that refuse proposals: a number of the next ones, or each by chance, or by treating the
 * leader as overrun. Faults add up, and none disarms another.
 */
import type { Prng } from '../../base/prng.js';
import type { ProposeFault, Refusal, RefusalCode } from './types.js';

const MILLION = 1_000_000;
const CODES: readonly RefusalCode[] = ['overrun', 'writeFailed'];

export class ProposeFaults {
  readonly #prng: Prng;
  /** In the order in which they were armed. */
  #next: (Refusal & { left: number })[] = [];
  #perMillion: Record<RefusalCode, number> = { overrun: 0, writeFailed: 0 };
  /** How many entries may wait to be applied; null: no limit. */
  #entriesMax: number | null = null;
  /** Whether any fault is armed: the check that most proposals make. */
  #isArmed = false;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  arm(fault: ProposeFault): void {
    switch (fault.type) {
      case 'failPropose':
        if (fault.count > 0)
          this.#next.push({ code: fault.code, isIgnored: fault.isIgnored, left: fault.count });
        break;
      case 'failByChance':
        this.#perMillion[fault.code] += fault.perMillion;
        break;
      case 'overrun':
        this.#entriesMax = Math.min(fault.entries, this.#entriesMax ?? fault.entries);
        break;
      case 'failNoMore':
        this.#next = [];
        this.#perMillion = { overrun: 0, writeFailed: 0 };
        this.#entriesMax = null;
    }
    const byChance = CODES.some((code) => this.#perMillion[code] > 0);
    this.#isArmed = this.#next.length > 0 || byChance;
  }

  /** Whether a leader with this many entries not applied is overrun; true only once. */
  takeOverrun(unapplied: number): boolean {
    if (this.#entriesMax === null || unapplied <= this.#entriesMax) return false;
    this.#entriesMax = null;
    return true;
  }

  /** How the present proposal is refused; null: it is not. */
  take(): Refusal | null {
    if (!this.#isArmed) return null;
    const next = this.#next[0];
    if (next !== undefined) {
      if (--next.left === 0) this.#next.shift();
      return next;
    }
    const code = CODES.find((each) => this.#chance(each));
    return code === undefined ? null : { code };
  }

  #chance(code: RefusalCode): boolean {
    const perMillion = Math.min(MILLION, this.#perMillion[code]);
    return perMillion > 0 && this.#prng.chance('propose', perMillion, MILLION);
  }
}

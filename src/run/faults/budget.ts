/**
 * Tracks what a scenario may still break, and which faults are claimed. All hosts share one
 * Int32Array (or one thread owns it). So a fault that is armed in several hosts fires in only one
 * of them, and never if it would break more than the cluster tolerates. Word 0 counts, in four bits
 * per slot, the faults that hold that slot down. Word 1 is the number of voters. The other words
 * count the claims of each fault.
 */
import { invariant } from '../../base/errors.js';
import { LATER_FAULTS_MAX } from '../../base/limits.js';
import { toleratedOf } from '../../base/membership.js';
import type { Plan } from '../../scenario/types.js';

/** Why a fault was not injected. */
export const OVER_BUDGET = 'it would break more than the cluster tolerates';

const VOTERS = 1;
const CLAIMS = 2;
const BITS = 4;
/** How many faults can hold one slot down at the same time. */
const HOLDS_MAX = (1 << BITS) - 1;

export class FaultBudget {
  readonly #words: Int32Array;
  readonly #beyondQuorum: boolean;

  constructor(words: Int32Array, beyondQuorum: boolean) {
    this.#words = words;
    this.#beyondQuorum = beyondQuorum;
  }

  /** How many words a scenario with this many faults needs, faults added later included. */
  static wordsFor(faults: number): number {
    return CLAIMS + faults + LATER_FAULTS_MAX;
  }

  /** The budget of a plan that one thread runs alone. */
  static ofPlan({
    faults,
    replicas,
    beyondQuorum,
  }: Pick<Plan, 'faults' | 'replicas' | 'beyondQuorum'>): FaultBudget {
    const words = new Int32Array(FaultBudget.wordsFor(faults.length));
    const budget = new FaultBudget(words, beyondQuorum);
    budget.resize(replicas);
    return budget;
  }

  /** How many broken members are allowed: less than half, or any number beyond quorum. */
  get tolerated(): number {
    return this.#beyondQuorum ? Infinity : toleratedOf(Atomics.load(this.#words, VOTERS));
  }

  resize(voters: number): void {
    Atomics.store(this.#words, VOTERS, voters);
  }

  /** Whether this many voters, without this slot, tolerate the others that are broken. */
  mayShrink(voters: number, slot: number): boolean {
    return this.#beyondQuorum || this.broken - Number(this.isBroken(slot)) <= toleratedOf(voters);
  }

  mayBreak(slot: number): boolean {
    return this.broken + Number(!this.isBroken(slot)) <= this.tolerated;
  }

  /** Counts a slot as broken without asking: it is lost already. */
  hold(slot: number): void {
    Atomics.add(this.#words, 0, unit(slot));
  }

  /** Claims a fault that fires once. False: another host claimed it first. */
  claim(fault: number): boolean {
    return Atomics.compareExchange(this.#words, CLAIMS + fault, 0, 1) === 0;
  }

  claimed(fault: number): boolean {
    return Atomics.load(this.#words, CLAIMS + fault) !== 0;
  }

  /**
   * Counts all these slots as broken. Returns false and changes nothing if that would be too many.
   * A slot that is already broken does not count twice.
   */
  break(slots: readonly number[]): boolean {
    for (;;) {
      const holds = Atomics.load(this.#words, 0);
      const next = slots.reduce((sum, slot) => sum + unit(slot), holds);
      const isFull = slots.some((slot) => heldBy(holds, slot) === HOLDS_MAX);
      if (isFull || (slots.length > 0 && broken(next) > this.tolerated)) return false;
      if (Atomics.compareExchange(this.#words, 0, holds, next) === holds) return true;
    }
  }

  mend(slots: readonly number[]): void {
    for (const slot of slots) {
      invariant(this.isBroken(slot), 'a released fault was reserved');
      Atomics.sub(this.#words, 0, unit(slot));
    }
  }

  isBroken(slot: number): boolean {
    return heldBy(Atomics.load(this.#words, 0), slot) > 0;
  }

  get broken(): number {
    return broken(Atomics.load(this.#words, 0));
  }
}

/** One fault in the count of that slot. */
function unit(slot: number): number {
  return 1 << (BITS * slot);
}

function heldBy(holds: number, slot: number): number {
  return (holds >>> (BITS * slot)) & HOLDS_MAX;
}

function broken(holds: number): number {
  let count = 0;
  for (let rest = holds >>> 0; rest !== 0; rest >>>= BITS) {
    if ((rest & HOLDS_MAX) !== 0) count++;
  }
  return count;
}

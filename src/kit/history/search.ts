/**
 * Decides whether operations on one object can be put into an order in which each takes effect
 * between its call and its answer, and each answer is right (linearizability).
 *
 * The algorithm is that of Wing and Gong ("Testing and verifying concurrent objects", 1993) with
 * Lowe's improvements ("Testing for linearizability", 2017): an operation takes effect as late as
 * possible, when an answer needs it, and a situation that was reached before is not searched again.
 * The problem is NP-complete, so there is a budget.
 */
import { Exhausted, type Budget } from './budget.js';

/** An operation as the search sees it. States are numbers, which the object gives out. */
export interface Step {
  readonly invoked: number;
  /** Infinity: no answer came. */
  readonly returned: number;
  /** The state after it; null: its answer is wrong in this state. */
  readonly apply: (state: number) => number | null;
  /** Steps that do the same have the same effect: any of them can stand for another. */
  readonly effect: string;
  /**
   * - `read`: it never changes the state.
   * - `write`: it sets the state whatever that was.
   * - `unseen`: a write whose value no answer depends on. It fits right before any write.
   * - `add`: it changes the state in the same way before and after any other change.
   * - `update`: any other change.
   */
  readonly type: 'read' | 'write' | 'unseen' | 'add' | 'update';
}

/** One object: its operations, and what its states mean to them. */
export interface Subject {
  readonly steps: readonly Step[];
  readonly initial: number;
  /**
   * The last call that is answered with this state, if the state cannot come back once it is left.
   * Else -Infinity.
   */
  readonly neededUntil: (state: number) => number;
}

export type Outcome =
  | { readonly verdict: 'ok' | 'violated' }
  | { readonly verdict: 'unknown'; readonly reason: string };

/** One way in which everything answered so far can have happened. Sets are bits of slots. */
interface Situation {
  readonly state: number;
  /** Changes in progress that took effect already. */
  readonly placed: bigint;
  /** Reads in progress that took effect already. More are better. */
  readonly read: bigint;
  /** Steps without an answer that took effect. Fewer are better. */
  readonly spent: bigint;
}

export function search(subject: Subject, budget: Budget): Outcome {
  try {
    return new Search(subject, budget).run();
  } catch (error) {
    if (error instanceof Exhausted) return { verdict: 'unknown', reason: error.message };
    throw error;
  }
}

interface Begun {
  readonly step: Step;
  readonly bit: bigint;
}

class Search {
  readonly #subject: Subject;
  readonly #budget: Budget;
  readonly #answered = new Slots();
  readonly #unanswered = new Slots();
  /** Reads in progress. */
  readonly #reads = new Map<Step, Begun>();
  /** Changes in progress by their effect, the first one to return in front. */
  readonly #changes = new Map<string, Begun[]>();
  #unseen = 0n;
  #allRead = 0n;
  #situations: Situations;

  constructor(subject: Subject, budget: Budget) {
    this.#subject = subject;
    this.#budget = budget;
    this.#situations = new Situations(budget);
    this.#situations.add({ state: subject.initial, placed: 0n, read: 0n, spent: 0n });
  }

  run(): Outcome {
    const { steps } = this.#subject;
    for (const { at, ms, isReturn } of eventsOf(steps)) {
      const step = steps[at]!;
      if (!isReturn) {
        this.#begin(step);
        continue;
      }
      this.#situations = this.#end(step, ms);
      if (this.#situations.size === 0) return { verdict: 'violated' };
    }
    return { verdict: 'ok' };
  }

  #begin(step: Step): void {
    const bit = (step.returned === Infinity ? this.#unanswered : this.#answered).take();
    const begun = { step, bit };
    if (step.type === 'read') {
      this.#reads.set(step, begun);
      this.#allRead |= bit;
      return;
    }
    if (step.type === 'unseen' && step.returned !== Infinity) this.#unseen |= bit;
    const alike = this.#changes.get(step.effect) ?? [];
    this.#budget.spend(alike.length);
    const later = alike.findIndex((other) => other.step.returned > step.returned);
    alike.splice(later === -1 ? alike.length : later, 0, begun);
    this.#changes.set(step.effect, alike);
  }

  /** All situations in which this step took effect. */
  #end(step: Step, now: number): Situations {
    const { bit } = this.#over(step);
    const kept = new Situations(this.#budget);
    const seen = new Situations(this.#budget);
    // Situations with fewer steps come first: they are the better ones.
    const queue: Situation[] = [];
    const reach = (situation: Situation): void => {
      const complete = this.#withReads(situation);
      if (seen.add(complete)) queue.push(complete);
    };
    for (const situation of this.#situations.all()) reach(situation);
    for (const situation of queue) {
      const { placed, read } = situation;
      if (((placed | read) & bit) !== 0n) {
        kept.add({ ...situation, placed: placed & ~bit, read: read & ~bit });
        continue;
      }
      // Without a read in progress, other additions can wait for the next answer.
      const isAlone = step.type === 'add' && read === this.#allRead;
      for (const next of isAlone ? [{ step, bit }] : this.#next(situation)) {
        const after = this.#after(situation, next, now);
        if (after !== null) reach(after);
      }
    }
    this.#forget(step, bit);
    return kept;
  }

  #over(step: Step): Begun {
    const begun = this.#reads.get(step);
    return begun ?? this.#changes.get(step.effect)!.find((each) => each.step === step)!;
  }

  #forget(step: Step, bit: bigint): void {
    this.#answered.give(bit);
    this.#unseen &= ~bit;
    this.#allRead &= ~bit;
    if (this.#reads.delete(step)) return;
    const alike = this.#changes.get(step.effect)!.filter((each) => each.step !== step);
    this.#budget.spend(alike.length);
    if (alike.length === 0) this.#changes.delete(step.effect);
    else this.#changes.set(step.effect, alike);
  }

  /** The changes that can take effect next, one of each effect. */
  *#next({ placed, spent }: Situation): Iterable<Begun> {
    for (const alike of this.#changes.values()) {
      const at = alike.findIndex(({ step, bit }) => {
        return ((step.returned === Infinity ? spent : placed) & bit) === 0n;
      });
      this.#budget.spend(at === -1 ? alike.length : at + 1);
      if (at !== -1) yield alike[at]!;
    }
  }

  #after(situation: Situation, { step, bit }: Begun, now: number): Situation | null {
    const { state, placed, spent } = situation;
    const after = step.apply(state);
    if (after === null || (after !== state && this.#subject.neededUntil(state) > now)) return null;
    const unseen = step.type === 'write' || step.type === 'unseen' ? this.#unseen : 0n;
    if (step.returned !== Infinity) {
      return { ...situation, state: after, placed: placed | bit | unseen };
    }
    // Without an effect it may as well not have happened.
    if (after === state) return null;
    return { ...situation, state: after, placed: placed | unseen, spent: spent | bit };
  }

  /** A read whose answer is right at this moment takes effect: waiting would gain nothing. */
  #withReads(situation: Situation): Situation {
    let { read } = situation;
    this.#budget.spend(this.#reads.size);
    for (const { step, bit } of this.#reads.values()) {
      if ((read & bit) === 0n && step.apply(situation.state) !== null) read |= bit;
    }
    return read === situation.read ? situation : { ...situation, read };
  }
}

/** Situations of which none is worse than another in every respect. */
class Situations {
  readonly #budget: Budget;
  readonly #alike = new Map<bigint, Map<number, Situation[]>>();
  size = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** False if there is one that is as good. */
  add(situation: Situation): boolean {
    const { placed, state } = situation;
    let states = this.#alike.get(placed);
    if (states === undefined) this.#alike.set(placed, (states = new Map<number, Situation[]>()));
    const others = states.get(state) ?? [];
    this.#budget.spend(others.length + 1);
    if (others.some((other) => isAsGood(other, situation))) return false;
    const left = others.filter((other) => !isAsGood(situation, other));
    left.push(situation);
    states.set(state, left);
    this.size += left.length - others.length;
    this.#budget.hold(this.size);
    return true;
  }

  *all(): Iterable<Situation> {
    for (const states of this.#alike.values()) {
      for (const situations of states.values()) yield* situations;
    }
  }
}

function isAsGood(one: Situation, other: Situation): boolean {
  return (one.spent & ~other.spent) === 0n && (other.read & ~one.read) === 0n;
}

/** Bits for the steps in progress; one that is over gives its bit back. */
class Slots {
  readonly #free: bigint[] = [];
  #count = 0;

  take(): bigint {
    return this.#free.pop() ?? 1n << BigInt(this.#count++);
  }

  give(bit: bigint): void {
    this.#free.push(bit);
  }
}

interface Moment {
  readonly at: number;
  readonly ms: number;
  readonly isReturn: boolean;
}

/** Calls and answers in time. At the same time calls come first: such steps are concurrent. */
function eventsOf(steps: readonly Step[]): Moment[] {
  const events = steps.flatMap(({ invoked, returned }, at): Moment[] => {
    const call = { at, ms: invoked, isReturn: false };
    return returned === Infinity ? [call] : [call, { at, ms: returned, isReturn: true }];
  });
  return events.sort(
    (one, other) => one.ms - other.ms || Number(one.isReturn) - Number(other.isReturn),
  );
}

/**
 * Decides whether operations on one object can be put into an order in which each takes effect
 * between its call and its response, and each response is right (linearizability).
 *
 * The algorithm is that of Wing and Gong ("Testing and verifying concurrent objects", 1993) with
 * Lowe's improvements ("Testing for linearizability", 2017): an operation takes effect as late as
 * possible, when a response needs it, and a configuration that was reached before is not searched again.
 * The problem is NP-complete, so there is a budget.
 */
import { Exhausted, type Budget } from './budget.js';

/** An operation as the search sees it. States are numbers, which the object gives out. */
export interface Step {
  readonly invoked: number;
  /** Infinity: no response came. */
  readonly returned: number;
  /** The state after it; null: its response is wrong in this state. */
  readonly apply: (state: number) => number | null;
  /** Steps that do the same have the same effect: any of them can stand for another. */
  readonly effect: string;
  /**
   * - `read`: it never changes the state.
   * - `write`: it sets the state whatever that was.
   * - `unseen`: a write whose value no response depends on. It fits right before any write.
   * - `add`: it changes the state in the same way before and after any other change.
   * - `update`: any other change.
   */
  readonly type: 'read' | 'write' | 'unseen' | 'add' | 'update';
}

/** One object: its operations, and what its states mean to them. */
export interface Problem {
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
interface Configuration {
  readonly state: number;
  /** Changes in progress that took effect already. */
  readonly placed: bigint;
  /** Reads in progress that took effect already. More are better. */
  readonly read: bigint;
  /** Steps without a response that took effect. Fewer are better. */
  readonly spent: bigint;
}

/** Building a problem costs about this many steps for each call. */
const STEPS_TO_BUILD = 10;

/**
 * @param build  not called if the budget is already exhausted
 * @param calls  how many calls `build` reads, if that is to be charged to the budget
 */
export function search(build: () => Problem, budget: Budget, calls = 0): Outcome {
  const reason = budget.exhaustedBy();
  if (reason !== null) return { verdict: 'unknown', reason };
  try {
    budget.spend(calls * STEPS_TO_BUILD);
    return new Search(build(), budget).run();
  } catch (error) {
    if (error instanceof Exhausted) return { verdict: 'unknown', reason: error.message };
    throw error;
  }
}

interface Pending {
  readonly step: Step;
  readonly bit: bigint;
}

class Search {
  readonly #problem: Problem;
  readonly #budget: Budget;
  readonly #answered = new Slots();
  readonly #unanswered = new Slots();
  /** Reads in progress. */
  readonly #reads = new Map<Step, Pending>();
  /** Changes in progress by their effect, the first one to return in front. */
  readonly #changes = new Map<string, Pending[]>();
  #unseen = 0n;
  #allRead = 0n;
  #configurations: Configurations;

  constructor(problem: Problem, budget: Budget) {
    this.#problem = problem;
    this.#budget = budget;
    this.#configurations = new Configurations(budget);
    this.#configurations.add({ state: problem.initial, placed: 0n, read: 0n, spent: 0n });
  }

  run(): Outcome {
    const { steps } = this.#problem;
    for (const { at, ms, isReturn } of eventsOf(steps)) {
      const step = steps[at]!;
      if (!isReturn) {
        this.#begin(step);
        continue;
      }
      this.#configurations = this.#end(step, ms);
      if (this.#configurations.size === 0) return { verdict: 'violated' };
    }
    return { verdict: 'ok' };
  }

  #begin(step: Step): void {
    const bit = (step.returned === Infinity ? this.#unanswered : this.#answered).take();
    const pending = { step, bit };
    if (step.type === 'read') {
      this.#reads.set(step, pending);
      this.#allRead |= bit;
      return;
    }
    if (step.type === 'unseen' && step.returned !== Infinity) this.#unseen |= bit;
    const alike = this.#changes.get(step.effect) ?? [];
    this.#budget.spend(alike.length);
    const later = alike.findIndex((other) => other.step.returned > step.returned);
    alike.splice(later === -1 ? alike.length : later, 0, pending);
    this.#changes.set(step.effect, alike);
  }

  /** All configurations in which this step took effect. */
  #end(step: Step, now: number): Configurations {
    const { bit } = this.#pendingOf(step);
    const kept = new Configurations(this.#budget);
    const seen = new Configurations(this.#budget);
    // Configurations with fewer steps come first: they are the better ones.
    const queue: Configuration[] = [];
    const reach = (configuration: Configuration): void => {
      const complete = this.#withReads(configuration);
      if (seen.add(complete)) queue.push(complete);
    };
    for (const configuration of this.#configurations.all()) reach(configuration);
    for (const configuration of queue) {
      const { placed, read } = configuration;
      if (((placed | read) & bit) !== 0n) {
        kept.add({ ...configuration, placed: placed & ~bit, read: read & ~bit });
        continue;
      }
      // Without a read in progress, other additions can wait for the next response.
      const isAlone = step.type === 'add' && read === this.#allRead;
      for (const next of isAlone ? [{ step, bit }] : this.#next(configuration)) {
        const after = this.#after(configuration, next, now);
        if (after !== null) reach(after);
      }
    }
    this.#forget(step, bit);
    return kept;
  }

  #pendingOf(step: Step): Pending {
    const pending = this.#reads.get(step);
    return pending ?? this.#changes.get(step.effect)!.find((each) => each.step === step)!;
  }

  #forget(step: Step, bit: bigint): void {
    this.#answered.release(bit);
    this.#unseen &= ~bit;
    this.#allRead &= ~bit;
    if (this.#reads.delete(step)) return;
    const alike = this.#changes.get(step.effect)!.filter((each) => each.step !== step);
    this.#budget.spend(alike.length);
    if (alike.length === 0) this.#changes.delete(step.effect);
    else this.#changes.set(step.effect, alike);
  }

  /** The changes that can take effect next, one of each effect. */
  *#next({ placed, spent }: Configuration): Iterable<Pending> {
    for (const alike of this.#changes.values()) {
      const at = alike.findIndex(({ step, bit }) => {
        return ((step.returned === Infinity ? spent : placed) & bit) === 0n;
      });
      this.#budget.spend(at === -1 ? alike.length : at + 1);
      if (at !== -1) yield alike[at]!;
    }
  }

  #after(configuration: Configuration, { step, bit }: Pending, now: number): Configuration | null {
    const { state, placed, spent } = configuration;
    const after = step.apply(state);
    if (after === null || (after !== state && this.#problem.neededUntil(state) > now)) return null;
    const unseen = step.type === 'write' || step.type === 'unseen' ? this.#unseen : 0n;
    if (step.returned !== Infinity) {
      return { ...configuration, state: after, placed: placed | bit | unseen };
    }
    // Without an effect it may as well not have happened.
    if (after === state) return null;
    return { ...configuration, state: after, placed: placed | unseen, spent: spent | bit };
  }

  /** A read whose response is right at this moment takes effect: waiting would gain nothing. */
  #withReads(configuration: Configuration): Configuration {
    let { read } = configuration;
    this.#budget.spend(this.#reads.size);
    for (const { step, bit } of this.#reads.values()) {
      if ((read & bit) === 0n && step.apply(configuration.state) !== null) read |= bit;
    }
    return read === configuration.read ? configuration : { ...configuration, read };
  }
}

/** Configurations of which none is worse than another in every respect. */
class Configurations {
  readonly #budget: Budget;
  readonly #alike = new Map<bigint, Map<number, Configuration[]>>();
  size = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** False if there is one that is as good. */
  add(configuration: Configuration): boolean {
    const { placed, state } = configuration;
    let states = this.#alike.get(placed);
    if (states === undefined)
      this.#alike.set(placed, (states = new Map<number, Configuration[]>()));
    const others = states.get(state) ?? [];
    this.#budget.spend(others.length + 1);
    if (others.some((other) => dominates(other, configuration))) return false;
    const left = others.filter((other) => !dominates(configuration, other));
    left.push(configuration);
    states.set(state, left);
    this.size += left.length - others.length;
    this.#budget.hold(this.size);
    return true;
  }

  *all(): Iterable<Configuration> {
    for (const states of this.#alike.values()) {
      for (const configurations of states.values()) yield* configurations;
    }
  }
}

function dominates(one: Configuration, other: Configuration): boolean {
  return (one.spent & ~other.spent) === 0n && (other.read & ~one.read) === 0n;
}

/** Bits for the steps in progress; one that is over gives its bit back. */
class Slots {
  readonly #free: bigint[] = [];
  #count = 0;

  take(): bigint {
    return this.#free.pop() ?? 1n << BigInt(this.#count++);
  }

  release(bit: bigint): void {
    this.#free.push(bit);
  }
}

interface StepEvent {
  readonly at: number;
  readonly ms: number;
  readonly isReturn: boolean;
}

/** Calls and responses in time. At the same time calls come first: such steps are concurrent. */
function eventsOf(steps: readonly Step[]): StepEvent[] {
  const events = steps.flatMap(({ invoked, returned }, at): StepEvent[] => {
    const call = { at, ms: invoked, isReturn: false };
    return returned === Infinity ? [call] : [call, { at, ms: returned, isReturn: true }];
  });
  return events.sort(
    (one, other) => one.ms - other.ms || Number(one.isReturn) - Number(other.isReturn),
  );
}

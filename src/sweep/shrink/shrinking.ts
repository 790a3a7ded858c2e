/**
 * Reduces something that fails to something small that fails in the same way, until nothing more
 * can be left out. The module knows neither a clock nor a simulation, nor what it shrinks: passes
 * propose candidates, and it asks whether they fail. The same answers and the same limit of
 * candidates give the same result.
 */

/**
 * `minimal`: no single event can be left out, and no reduction still fails. `candidates` and
 * `time`: a limit was reached first, so the result may be larger than it needs to be.
 */
export type ShrinkEnd = 'minimal' | 'candidates' | 'time';

export interface ShrinkOptions<P> {
  /** Whether a candidate fails with the same verdict and property as the original. */
  readonly fails: (candidate: P) => boolean | Promise<boolean>;
  /** The most candidates that are run. */
  readonly candidatesMax: number;
  /** Called before each candidate; true ends early. */
  readonly isOver?: () => boolean;
}

export interface Shrunk<P> {
  readonly plan: P;
  readonly candidates: number;
  readonly end: ShrinkEnd;
}

/** Runs a candidate. If it fails, it becomes the current plan, and the result is true. */
export type Attempt<P> = (candidate: P) => Promise<boolean>;

/** Tries smaller versions of the current plan. Each one that fails becomes the current plan. */
export type Pass<P> = (current: () => P, attempt: Attempt<P>) => Promise<void>;

/**
 * Yields candidates that are simpler in one respect, the boldest first. Each is simpler than the
 * plan that it was made from, so that reducing ends.
 */
export type Reduction<P> = (plan: P) => Iterable<P>;

/** Runs the first passes once, and repeats the second ones as long as one removes something. */
export async function shrinkBy<P>(
  [once, again]: readonly [readonly Pass<P>[], readonly Pass<P>[]],
  failing: P,
  options: ShrinkOptions<P>,
): Promise<Shrunk<P>> {
  const shrinking = new Shrinking(failing, options);
  const ended = (end: ShrinkEnd): Shrunk<P> => {
    return { plan: shrinking.plan, candidates: shrinking.candidates, end };
  };
  try {
    for (const pass of once) await pass(() => shrinking.plan, shrinking.attempt);
    for (let before: P | null = null; before !== shrinking.plan;) {
      before = shrinking.plan;
      for (const pass of again) await pass(() => shrinking.plan, shrinking.attempt);
    }
  } catch (error) {
    if (!(error instanceof LimitReached)) throw error;
    return ended(error.limit);
  }
  return ended('minimal');
}

/** Takes the boldest candidate that still fails, then asks the reduction again. */
export function reducing<P>(reduction: Reduction<P>): Pass<P> {
  return async (current, attempt) => {
    for (let reduced = true; reduced;) {
      reduced = false;
      for (const candidate of reduction(current())) {
        if (!(await attempt(candidate))) continue;
        reduced = true;
        break;
      }
    }
  };
}

/** Unwinds to the place that returns the best plan so far. */
class LimitReached extends Error {
  readonly limit: 'candidates' | 'time';

  constructor(limit: 'candidates' | 'time') {
    super(limit);
    this.limit = limit;
  }
}

class Shrinking<P> {
  plan: P;
  candidates = 0;
  readonly #options: ShrinkOptions<P>;
  /** Plans that did not fail. The same candidates come up again in every round. */
  readonly #passed = new Set<string>();

  constructor(plan: P, options: ShrinkOptions<P>) {
    this.plan = plan;
    this.#options = options;
  }

  readonly attempt: Attempt<P> = async (candidate) => {
    const { fails, candidatesMax, isOver } = this.#options;
    const text = JSON.stringify(candidate);
    if (this.#passed.has(text) || text === JSON.stringify(this.plan)) return false;
    if (this.candidates >= candidatesMax) throw new LimitReached('candidates');
    if (isOver?.() === true) throw new LimitReached('time');
    this.candidates++;
    if (await fails(candidate)) {
      this.plan = candidate;
      return true;
    }
    this.#passed.add(text);
    return false;
  };
}

/** The limits of a search: steps, time and memory. Several searches can share one budget. */

/** Thrown inside a search only. Its message is the reason of an unknown verdict. */
export class Exhausted extends Error {}

/** Steps between two questions for the time. */
const STEPS_A_LOOK = 10_000;
/** Situations in memory at once: some 100 MB. */
const SITUATIONS_MAX = 500_000;

export class Budget {
  #steps: number;
  #nextLook: number;
  readonly #isOver: () => boolean;

  /** @param isOver  true once the caller's time is over */
  constructor(steps: number, isOver: () => boolean) {
    this.#steps = steps;
    this.#nextLook = steps - STEPS_A_LOOK;
    this.#isOver = isOver;
  }

  get isSpent(): boolean {
    return this.#steps < 0 || this.#isOver();
  }

  spend(steps: number): void {
    this.#steps -= steps;
    if (this.#steps < 0) throw new Exhausted('the limit of steps was reached');
    if (this.#steps > this.#nextLook) return;
    this.#nextLook = this.#steps - STEPS_A_LOOK;
    if (this.#isOver()) throw new Exhausted('the time limit was reached');
  }

  hold(situations: number): void {
    if (situations <= SITUATIONS_MAX) return;
    throw new Exhausted('operations at the same time have too many possible orders');
  }
}

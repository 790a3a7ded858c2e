/** The limits of a search: steps, time and memory. Several searches can share one budget. */

/** The limits of a history check. After one of them the verdict is `unknown`. */
export interface Limits {
  /** Steps of the search, over all keys. Default 50 million. */
  readonly steps?: number;
  /** The caller's clock: true once its time is over. By default only the steps are limited. */
  readonly isOver?: () => boolean;
}

export const LIMITS = ['steps', 'isOver'] as const satisfies (keyof Limits)[];

/** Thrown inside a search only. Its message is the reason of an unknown verdict. */
export class Exhausted extends Error {}

const STEPS = 50_000_000;
const STEPS_BETWEEN_CLOCK_READS = 10_000;
/** Configurations in memory at once: about 100 MB. */
const CONFIGURATIONS_MAX = 500_000;

export class Budget {
  #steps: number;
  #nextClockRead: number;
  #isLate = false;
  readonly #isOver: () => boolean;

  constructor({ steps = STEPS, isOver = () => false }: Limits) {
    this.#steps = steps;
    this.#nextClockRead = STEPS_BETWEEN_CLOCK_READS;
    this.#isOver = isOver;
  }

  /** The limit that was reached; null if there is budget left. */
  exhaustedBy(): string | null {
    this.#isLate ||= this.#isOver();
    if (this.#isLate) return 'the time limit was reached';
    return this.#steps < 0 ? 'the limit of steps was reached' : null;
  }

  /** A budget with its own steps and the same time limit. */
  withSteps(steps: number): Budget {
    return new Budget({ steps, isOver: this.#isOver });
  }

  spend(steps: number): void {
    this.#steps -= steps;
    this.#nextClockRead -= steps;
    if (this.#steps >= 0 && this.#nextClockRead > 0) return;
    const limit = this.exhaustedBy();
    if (limit !== null) throw new Exhausted(limit);
    this.#nextClockRead = STEPS_BETWEEN_CLOCK_READS;
  }

  hold(configurations: number): void {
    if (configurations <= CONFIGURATIONS_MAX) return;
    throw new Exhausted('concurrent operations have too many possible orders');
  }
}

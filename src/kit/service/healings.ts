/** Ends faults after their time or at the end of the test, whichever comes first. */
import { getOrInsert } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { parsePositiveDuration } from '../../base/units.js';
import { checkKeys } from '../../io/usage-errors.js';

/** The duration of a fault. */
export interface Lasting {
  /** The fault ends after this time. Default: it lasts until the test heals it or ends. */
  readonly for?: string;
}

export type Heal = () => void | Promise<void>;

export class HealTimers {
  readonly #open = new Map<Heal, NodeJS.Timeout | null>();
  readonly #freezes = new Map<object, Heal[]>();
  readonly #going = new Set<Promise<void>>();
  readonly #problems: string[] = [];

  /** Ends a fault. A second call has no effect. */
  readonly heal = async (heal: Heal): Promise<void> => {
    const timer = this.#open.get(heal);
    if (timer === undefined) return;
    this.#open.delete(heal);
    if (timer !== null) clearTimeout(timer);
    await heal();
  };

  /** Whether a fault with a duration is not over yet. */
  get isPending(): boolean {
    return this.#going.size > 0 || [...this.#open.values()].some((timer) => timer !== null);
  }

  /** Called before the fault begins, so that wrong options leave no fault. Errors: usage. */
  add(where: string, options: Lasting, heal: Heal): void {
    checkKeys(where, options, ['for']);
    const forMs = options.for === undefined ? null : parsePositiveDuration('for', options.for);
    const timer = forMs === null ? null : setTimeout(() => this.#start(heal), forMs);
    this.#open.set(heal, timer);
  }

  /**
   * Applies a fault that may overlap with others. Returns a function that ends it. Errors: usage.
   *
   * @param apply  starts the fault, and returns a function that undoes this fault alone
   */
  begin(where: string, options: Lasting, apply: () => Heal): () => Promise<void> {
    let undo: Heal | null = null;
    const heal: Heal = () => undo?.();
    this.add(where, options, heal);
    undo = apply();
    return () => this.heal(heal);
  }

  /** As `begin`, for a fault that `endFreezes` ends early. */
  beginFreeze(target: object, options: Lasting, apply: () => Heal): void {
    getOrInsert(this.#freezes, target, () => []).push(this.begin('freeze', options, apply));
  }

  /** The target has thawed or ended, so nothing has to wait for the rest of their durations. */
  endFreezes(target: object): void {
    for (const end of this.#freezes.get(target)?.splice(0) ?? []) void end();
  }

  /** Ends all remaining faults and returns the problems that occurred. */
  async all(): Promise<readonly string[]> {
    for (const heal of this.#open.keys()) this.#start(heal);
    await Promise.all(this.#going);
    return this.#problems;
  }

  #start(heal: Heal): void {
    const going = this.heal(heal).catch((error: unknown) => {
      this.#problems.push(toErrorData(error).message);
    });
    this.#going.add(going);
    void going.then(() => this.#going.delete(going));
  }
}

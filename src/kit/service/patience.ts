/** The waits of one test: it knows what they wait for, and lifts their limits for a debugger. */
import { until, type Look, type Pace, type Within } from '../../testbed/until.js';
import { isDebugging } from '../environment.js';

interface Pending {
  readonly what: string;
  seen: string | null;
}

export class Patience {
  readonly #over: AbortSignal;
  readonly #pending = new Set<Pending>();

  /** @param over  aborted when the test is over */
  constructor(over: AbortSignal) {
    this.#over = over;
  }

  /** The wait that began last, as `for X; last seen: Y`; null: none. */
  get waiting(): string | null {
    const last = [...this.#pending].at(-1);
    if (last === undefined) return null;
    return `for ${last.what}${last.seen === null ? '' : `; last seen: ${last.seen}`}`;
  }

  /**
   * As the function `until`. Errors: timeout, usage.
   *
   * @internal
   */
  async until<T>(
    what: string,
    options: Within,
    look: () => Look<T> | Promise<Look<T>>,
    pace: Pace = {},
  ): Promise<T> {
    const pending: Pending = { what, seen: null };
    const noted = async (): Promise<Look<T>> => {
      const found = await look();
      if ('seen' in found) pending.seen = found.seen;
      return found;
    };
    const allTheTime = (): number => (this.#over.aborted ? 0 : performance.now());
    this.#pending.add(pending);
    try {
      return await until(
        what,
        options,
        noted,
        isDebugging() ? { ...pace, pausedMs: allTheTime } : pace,
      );
    } finally {
      this.#pending.delete(pending);
    }
  }
}

/** Returns the total time so far in which a condition has held. Each call counts it since the one before. */
export function timeWhile(holds: () => boolean): () => number {
  let [totalMs, lastMs] = [0, performance.now()];
  return () => {
    const nowMs = performance.now();
    if (holds()) totalMs += nowMs - lastMs;
    lastMs = nowMs;
    return totalMs;
  };
}

/** A time limit that is not one of a wait. Under a debugger it is a day. */
export function unlessDebugging(limit: string): string {
  return isDebugging() ? '24h' : limit;
}

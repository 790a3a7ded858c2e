/** Holds the test's messages back during a fault, so that work follows it. */
import type { Destination } from '../test-parts.js';

interface Waiter {
  readonly isSpare: boolean;
  /** Null: it is for no stream. */
  readonly destination: Destination | null;
  readonly pass: () => void;
}

export class Gate {
  /** Null: the gate is open. */
  #waiters: Waiter[] | null = null;

  /** How many messages wait. */
  get waiting(): number {
    return this.#waiters?.length ?? 0;
  }

  close(): void {
    this.#waiters ??= [];
  }

  open(): void {
    for (const { pass } of this.#waiters ?? []) pass();
    this.#waiters = null;
  }

  /** @param isSpare  more messages follow, so the fault may use this one */
  pass(isSpare: boolean, destination: Destination | null = null): Promise<void> {
    return new Promise((pass) => {
      if (this.#waiters === null) pass();
      else this.#waiters.push({ isSpare, destination, pass });
    });
  }

  /** Returns that message; null: no spare message that fits is waiting. */
  letOneThrough(
    fits: (destination: Destination | null) => boolean = () => true,
  ): Pick<Waiter, 'destination'> | null {
    const at =
      this.#waiters?.findIndex(({ isSpare, destination }) => isSpare && fits(destination)) ?? -1;
    const [waiter = null] = at < 0 ? [] : this.#waiters!.splice(at, 1);
    waiter?.pass();
    return waiter;
  }
}

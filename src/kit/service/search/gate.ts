/** Holds the test's messages back during a fault, so that work follows it. */

interface Waiter {
  readonly isSpare: boolean;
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
  pass(isSpare: boolean): Promise<void> {
    return new Promise((pass) => {
      if (this.#waiters === null) pass();
      else this.#waiters.push({ isSpare, pass });
    });
  }

  /** False: no spare message waits. */
  letOneThrough(): boolean {
    const at = this.#waiters?.findIndex(({ isSpare }) => isSpare) ?? -1;
    if (at >= 0) this.#waiters!.splice(at, 1)[0]!.pass();
    return at >= 0;
  }
}

/** Waits of one owner. Each ends after its time, or all end at once when something happened. */
export class Pauses {
  readonly #wakes = new Set<() => void>();

  /** Resolves after this time, or earlier if `wake` is called. */
  pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.#wakes.delete(done);
        resolve();
      };
      const timer = setTimeout(done, ms);
      this.#wakes.add(done);
    });
  }

  /** Ends all current pauses. */
  wake(): void {
    for (const wake of this.#wakes) wake();
  }
}

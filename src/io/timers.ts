/** Timers that can be called off together. */
export class Timers {
  readonly #waiting = new Set<NodeJS.Timeout>();

  readonly later = (afterMs: number, happen: () => void): void => {
    const timer = setTimeout(() => {
      this.#waiting.delete(timer);
      happen();
    }, afterMs);
    this.#waiting.add(timer);
  };

  clear(): void {
    for (const timer of this.#waiting) clearTimeout(timer);
  }
}

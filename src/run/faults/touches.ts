/**
 * Tracks whether faults with a duration touched anything. The injector of a fault provides the way
 * to find out. The answer at the end of the fault is kept, whatever comes later.
 */
export class Touches {
  readonly #asked = new Map<string, () => boolean>();

  begin(fault: string, hasTouched: () => boolean): void {
    this.#asked.set(fault, hasTouched);
  }

  over(fault: string): void {
    const touched = this.of(fault);
    if (touched !== null) this.#asked.set(fault, () => touched);
  }

  /** Null: nobody counts what this fault touches. */
  of(fault: string): boolean | null {
    return this.#asked.get(fault)?.() ?? null;
  }
}

/**
 * The rule for faults that overlap on one process: each fault holds the condition for its own time,
 * and the condition ends with the last hold.
 */
export class Holds {
  readonly #open = new Set<() => void>();
  readonly #onReleased: () => void;

  /** @param onReleased  ends the condition */
  constructor(onReleased: () => void) {
    this.#onReleased = onReleased;
  }

  /** Returns a function that releases this hold. Calling it again has no effect. */
  acquire(): () => void {
    const release = (): void => {
      if (this.#open.delete(release) && this.#open.size === 0) this.#onReleased();
    };
    this.#open.add(release);
    return release;
  }

  /** Ends the condition at once. The holds so far neither shorten nor prolong a later one. */
  releaseAll(): void {
    for (const release of this.#open) release();
  }
}

/** Measures how long a frame may have waited for this process, as on a busy machine. */

const TICK_MS = 2;

export class LagMeter implements Disposable {
  #lastMs = performance.now();
  #previousMs = this.#lastMs;
  readonly #timer = setInterval(() => {
    this.#previousMs = this.#lastMs;
    this.#lastMs = performance.now();
  }, TICK_MS).unref();

  /** Sockets are read between any two ticks, so what is read now arrived after the last but one. */
  get lagMs(): number {
    return performance.now() - this.#previousMs;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

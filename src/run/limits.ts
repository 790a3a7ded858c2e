/** What ends a run early, on every driver: a signal, or a limit of virtual or real time. */
import { duration } from '../base/duration-text.js';

/** The simulator can run for hours without returning to the event loop, where signals arrive. */
const YIELD_EVERY_MS = 50;

export interface Limits {
  /** By the driver's clock, which may be virtual. */
  readonly timeLimitMs: number;
  readonly realLimitMs?: number;
  readonly signals?: readonly (AbortSignal | undefined)[];
}

/** Real time counts from the creation of this object. */
export class RunLimits {
  readonly #limits: Limits;
  readonly #startedMs = performance.now();
  #yieldedMs = this.#startedMs;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  /** Returns why the run must end after this time on the driver's clock, or null. */
  exceeded(elapsedMs: number): string | null {
    const { signals, timeLimitMs, realLimitMs = Infinity } = this.#limits;
    if (signals?.some(isAborted) === true) return 'ended by a signal before the run was over';
    if (elapsedMs >= timeLimitMs) return `the time limit of ${duration(timeLimitMs)} was hit`;
    if (performance.now() - this.#startedMs < realLimitMs) return null;
    return `the limit of ${duration(realLimitMs)} of real time was hit`;
  }

  get shouldYield(): boolean {
    return performance.now() - this.#yieldedMs >= YIELD_EVERY_MS;
  }

  /** Lets the event loop deliver signals and timers. */
  async yield(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    this.#yieldedMs = performance.now();
  }
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

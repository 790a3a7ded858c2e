/**
 * Measures how long the services have been quiet. A service that waits for a dependency or for a
 * processor is silent too, and so is every service while this process stalls. That time does not
 * count. It has a limit, because a long poll or a busy loop never ends.
 */

/** The default of `settled()`. */
export const QUIET_MS = 300;

export interface QuietOptions {
  readonly quietMs: number;
  /** The most time that does not count. */
  readonly heldUpMsMax: number;
  /** A longer gap between two looks is a stall of this process. */
  readonly gapMsMax: number;
}

export class Quiet {
  readonly #options: QuietOptions;
  #last = { atMs: Infinity, sinceMs: 0, isHeldUp: false };
  #countedMs = 0;

  constructor(options: QuietOptions) {
    this.#options = options;
  }

  /**
   * Call it at each look.
   *
   * @param sinceMs  the time of the last activity
   */
  hasLasted(look: { atMs: number; sinceMs: number; isHeldUp: boolean }): boolean {
    const { quietMs, heldUpMsMax, gapMsMax } = this.#options;
    const [last, { atMs, sinceMs, isHeldUp }] = [this.#last, look];
    this.#last = look;
    if (sinceMs !== last.sinceMs) this.#countedMs = 0;
    const gapMs = Math.max(0, atMs - Math.max(last.atMs, sinceMs));
    if (!isHeldUp && !last.isHeldUp) this.#countedMs += Math.min(gapMs, gapMsMax);
    return (this.#countedMs >= quietMs && !isHeldUp) || atMs - sinceMs >= quietMs + heldUpMsMax;
  }
}

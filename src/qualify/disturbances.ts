/**
 * What the faults of a run allow the servers to do, for checks that know nothing of faults. Times
 * are milliseconds since 1970.
 */

/** Without a fault that holds it up, only messages that are sent this soon after one can pass it. */
const PASSED_WITHIN_MS = 2_000;
/** A message that a freeze or a partition delayed arrives within this time after its end. */
const DRAINED_WITHIN_MS = 10_000;
/** A server may have ended this long before its last delivery is answered. */
const EXIT_SLACK_MS = 5_000;

export class Disturbances {
  /** Whether the faults have begun and are not over. */
  areOn = false;
  /** When they were over. */
  overMs = 0;
  /** When servers ended. */
  readonly exitsMs: number[] = [];
  /** By fault. */
  readonly #holds = new Map<string, { readonly fromMs: number; untilMs: number }>();

  /** A fault begins to keep what is sent, and delivers it when it ends. */
  hold(id: string, fromMs: number): void {
    this.#holds.set(id, { fromMs, untilMs: Infinity });
  }

  release(id: string, atMs: number): void {
    const hold = this.#holds.get(id);
    if (hold !== undefined) hold.untilMs = atMs + DRAINED_WITHIN_MS;
  }

  hasExit(fromMs: number, untilMs: number): boolean {
    return this.exitsMs.some((atMs) => atMs >= fromMs - EXIT_SLACK_MS && atMs <= untilMs);
  }

  /** What is sent after the returned time reaches a stream later than what was sent at `sentMs`. */
  readonly passedUntilMs = (sentMs: number): number => {
    let untilMs = sentMs + PASSED_WITHIN_MS;
    for (const hold of this.#holds.values())
      if (hold.fromMs <= untilMs) untilMs = Math.max(untilMs, hold.untilMs);
    return untilMs;
  };
}

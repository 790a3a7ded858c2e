/**
 * A worker that acknowledges at once never comes near an ordinary `max_ack_pending`. So during the faults
 * it collects its acknowledgements for a moment every few seconds.
 */
import { passes } from '../../io/waits.js';
import type { Published } from '../ledger.js';

/** The default of the servers. No usual load reaches it in a pause. */
const LIMIT_TOO_HIGH = 1_000;
const BETWEEN_MS = 3_000;

export class AckPauses {
  /** Null: there is no pause now. */
  #waiting: Map<Published, () => void> | null = null;

  /** Calls `ack` now, or at the end of the pause. */
  send(message: Published, ack: () => void): void {
    if (this.#waiting === null) ack();
    else this.#waiting.set(message, ack);
  }

  /** Whether the worker has already decided to acknowledge this message. */
  has(message: Published): boolean {
    return this.#waiting?.has(message) === true;
  }

  /** Resolves after the signal. A pause lasts for half the ack wait, so it causes no redelivery. */
  async repeat(
    { limit, waitMs, isWanted }: { limit: number; waitMs: number; isWanted: () => boolean },
    signal: AbortSignal,
  ): Promise<void> {
    while (limit < LIMIT_TOO_HIGH && !signal.aborted) {
      await passes(BETWEEN_MS, signal);
      if (!isWanted()) continue;
      const waiting = new Map<Published, () => void>();
      this.#waiting = waiting;
      await passes(waitMs / 2, signal);
      this.#waiting = null;
      for (const ack of waiting.values()) ack();
    }
  }
}

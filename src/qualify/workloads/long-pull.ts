/**
 * Each new pull wakes a consumer, and a worker sends several a second. Real clients wait on one for
 * much longer, so for a time the worker does too, and single messages have to arrive on it. The worker
 * of a push consumer always waits, and gives each message the same time.
 */
import type { Json } from '../../base/json.js';
import { passes, poll } from '../../io/waits.js';
import { PULL_MS } from '../../nats/jetstream/consume.js';
import { limitOf } from '../config.js';

const LONG_MS = 8_000;
/** A pull that is full has ended, too. */
const BATCH_MIN = 100;
/** A pull may end early, as in an election. It proves nothing unless a delivery was due for this long. */
const OVERDUE_MS = 3_000;
/** After a shorter wait the probe is repeated, but a pass must not keep silent about this one. */
const SUSPECT_MS = 1_000;
const PULLS_MAX = 3;
const UNTIL_OVER = { withinMs: 2 * LONG_MS, everyMs: 20 };

/** Something that makes a delivery due. */
export interface Probe {
  /** What the pull lacks without it. */
  readonly what: string;
  /** For how long the pull has to have waited before. */
  readonly ageMs?: number;
  /** How long after `send` the delivery is due. */
  readonly dueMs?: number;
  /** Returns whether the delivery has come; null: none is due. */
  readonly send: () => Promise<(() => boolean) | null>;
}

export class LongPull {
  /** Whether a probe has had no pull that lasted, or no message. */
  hasSkipped = false;
  /** Whether one has waited long, and is no proven miss. */
  wasLate = false;
  #isWanted = false;
  /** The long pull that waits; null: none. */
  #open: { readonly sinceMs: number } | null = null;

  /** Whether a consumer with this configuration takes such a pull. */
  static fits(config: Json): boolean {
    return (
      limitOf(config, 'max_batch') >= BATCH_MIN && limitOf(config, 'max_expires') >= LONG_MS * 1e6
    );
  }

  /** The length of the next pull, for a worker whose last one has ended. */
  readonly nextMs = (): number => {
    this.#open = this.#isWanted ? { sinceMs: Date.now() } : null;
    this.#isWanted = false;
    return this.#open === null ? PULL_MS : LONG_MS;
  };

  /** Sends them one after the other. Returns the first that no waiting pull got; null: none. */
  async firstMissed(probes: readonly Probe[], signal: AbortSignal): Promise<Probe | null> {
    for (const probe of probes) {
      let hasCome: boolean | null = null;
      for (let left = PULLS_MAX; left > 0 && hasCome === null; left--)
        hasCome = await this.#try(probe, signal);
      if (hasCome === false) return probe;
      this.hasSkipped ||= hasCome === null;
    }
    return null;
  }

  /** Null: it shows nothing. */
  async #try(
    { ageMs = PULL_MS, dueMs = 0, send }: Probe,
    signal: AbortSignal,
  ): Promise<boolean | null> {
    this.#isWanted = this.#open === null;
    await poll(UNTIL_OVER, () => !this.#isWanted || signal.aborted);
    const pull = this.#open;
    if (pull === null) return null;
    await passes(Math.max(0, pull.sinceMs + ageMs - Date.now()), signal);
    const hasCome = await send();
    this.hasSkipped ||= hasCome === null;
    if (hasCome === null) return null;
    const fromMs = Date.now() + dueMs;
    await poll(UNTIL_OVER, () => hasCome() || this.#open !== pull || signal.aborted);
    const waitedMs = Date.now() - fromMs;
    const isOpen = this.#open === pull;
    if (!isOpen && waitedMs >= OVERDUE_MS) return false;
    // A delivery that came late may have waited for a timer of the server, or only for a busy machine.
    this.wasLate ||= waitedMs >= (isOpen ? OVERDUE_MS : SUSPECT_MS);
    return (isOpen && hasCome()) || null;
  }
}

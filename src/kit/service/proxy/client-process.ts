/** What one process of a client still owes: the messages in its hand, and retries of its own. */
import { InHand } from './in-hand.js';
import { setBounded, type Step } from './traffic.js';

/** NATS clients wait 5 s for a response by default. A retry is expected within this time. */
const RETRY_WITHIN_MS = 7_000;
/** The retry of a stored message without an id makes a duplicate, so it is awaited for longer. */
const DUPLICATE_WITHIN_MS = 32_000;

export class ClientProcess {
  readonly inHand: InHand;
  isEnded = false;
  /** Until when it may retry each message that has no response yet, by its label. */
  readonly #unanswered = new Map<string, number>();
  #hasConnected = false;
  /** When it connected again, unless it has published or acknowledged since. */
  #reconnectedMs = -Infinity;
  #signOfWorkMs = Date.now();

  constructor(onWork: (step: Step) => void) {
    this.inHand = new InHand((step) => {
      if (!this.isEnded) onWork(step);
    });
  }

  /** A message that it may still send again, because no response came; null: none. */
  get awaited(): string | null {
    const nowMs = Date.now();
    return [...this.#unanswered].find(([, untilMs]) => untilMs > nowMs)?.[0] ?? null;
  }

  /** Whether a message got no response and was not sent again, however long ago. */
  get hasUnanswered(): boolean {
    return this.#unanswered.size > 0;
  }

  /** Whether it may still retry a message that it sent into a broken connection, unseen. */
  get mayRetryUnseen(): boolean {
    return Date.now() - this.#reconnectedMs < RETRY_WITHIN_MS;
  }

  /** The time since it connected, finished a message or reported progress. */
  get silentMs(): number {
    return Date.now() - this.#signOfWorkMs;
  }

  onConnected(hasOtherConnection: boolean): void {
    if (this.#hasConnected && !hasOtherConnection) this.#reconnectedMs = Date.now();
    this.#hasConnected = true;
    this.onProgress();
  }

  onProgress(): void {
    this.#signOfWorkMs = Date.now();
  }

  onOutput(): void {
    this.#reconnectedMs = -Infinity;
  }

  onRequest(label: string, sentMs: number): void {
    setBounded(this.#unanswered, label, sentMs + RETRY_WITHIN_MS);
  }

  onResponse(label: string): void {
    this.#unanswered.delete(label);
  }

  /** A stream has stored the message without an id, and the process will not hear of it. */
  onLostConfirmation(label: string, sentMs: number): void {
    setBounded(this.#unanswered, label, sentMs + DUPLICATE_WITHIN_MS);
  }
}

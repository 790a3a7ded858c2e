/** What one process of a client still owes: the messages in its hand, and retries of its own. */
import { setBounded } from '../../../base/collections.js';
import { timestamp } from '../clock.js';
import { isNear } from '../outside/exchanges.js';
import { InHand, type Unfinished } from './in-hand.js';
import type { OpenRequest, Step } from './traffic.js';

/** NATS clients wait 5 s for a response by default. A retry is expected within this time. */
export const RETRY_WITHIN_MS = 7_000;
/** The retry of a stored message may make a duplicate, and after a long refusal a client backs off. */
const LATE_RETRY_WITHIN_MS = 32_000;
/** After a dependency has failed, a handler may pause for this long before it tries again. */
const BACK_OFF_MS = 5_000;
/** A client that goes on pulls again within this time. */
const PULL_WITHIN_MS = 10_000;
const LEADER_CHANGED = '409 Leadership Change';

/** A pull request that a server has ended with a status, such as `503`. */
export interface EndedPull {
  /** As `STREAM.name`. */
  readonly consumer: string;
  readonly status: string;
  readonly atMs: number;
}

/** A response or a confirmation for which a process may wait. */
interface Awaited {
  readonly label: string;
  readonly untilMs: number;
  /** A fault has lost it, and lockstep gives the process this time to notice. */
  readonly isLost?: true;
}

export class ClientProcess {
  readonly inHand: InHand;
  /** Its connections to dependencies on which a request has no response yet. */
  readonly asking = new Set<object>();
  isEnded = false;
  /** An armed fault has sent it SIGKILL, so what still comes from it is lost. */
  isKilled = false;
  /** It has got a message whose end no ack or reply shows. */
  hasUnseenHandlers = false;
  /** How many pull requests it has sent. */
  pulls = 0;
  /** The messages that have no response yet, and until when it may retry them. */
  readonly #unanswered = new Map<string, Awaited>();
  /** The messages that had a response. If it sends one of these again, that is no retry. */
  readonly #answered = new Map<string, true>();
  /** Its lost acks and terms that have asked for a confirmation, by subject, and until when it may wait for that. */
  readonly #unconfirmed = new Map<string, Awaited>();
  readonly #endedPulls = new Map<string, EndedPull>();
  /** By consumer: when the latest such status came. */
  readonly #leaderChanges = new Map<string, number>();
  #hasConnected = false;
  #reconnectedMs = -Infinity;
  /** Whether it has stored or acknowledged a message since it connected again. */
  #hasOutput = false;
  #isBreakHarmless = false;
  #signOfWorkMs = Date.now();
  #lostDependencyMs = -Infinity;
  /** When a dependency failed it outside a handler, unless one has responded there since. */
  #failedIdleMs = -Infinity;
  /** The size of the request that failed then; null: none was seen. */
  #failedBytes: number | null = null;
  #exchanges: { message: Unfinished | null; count: number } = { message: null, count: 0 };

  constructor(onWork: (step: Step) => void) {
    this.inHand = new InHand((step) => {
      if (!this.isEnded) onWork(step);
    });
  }

  /** A message that it may still send again, because no response came; null: none. */
  get awaited(): string | null {
    return this.#stillAwaited[0]?.label ?? null;
  }

  /** Whether it may still wait for what a fault has lost. */
  get awaitsLostFrame(): boolean {
    return !this.isEnded && this.#stillAwaited.some(({ isLost }) => isLost);
  }

  get #stillAwaited(): Awaited[] {
    const nowMs = Date.now();
    return [...this.#unanswered.values(), ...this.#unconfirmed.values()].filter(
      ({ untilMs }) => untilMs > nowMs,
    );
  }

  /** Whether a message got no response and was not sent again, however long ago. */
  get hasUnanswered(): boolean {
    return this.#unanswered.size > 0;
  }

  /** Whether it may still retry a message that it sent into a broken connection, unseen. */
  get mayRetryUnseen(): boolean {
    if (Date.now() - this.#reconnectedMs >= RETRY_WITHIN_MS) return false;
    // The output may be that of another handler, or of a timer.
    return !this.#hasOutput || this.hasUnanswered || this.inHand.hasFrom(this.#reconnectedMs);
  }

  /** Whether it may still repeat work outside its handlers, such as a poll, that a dependency has failed. */
  get mayRetryDependency(): boolean {
    return Date.now() - this.#failedIdleMs < RETRY_WITHIN_MS;
  }

  /** When a dependency last failed it. A handler may then have ended, and left its message unfinished. */
  get lostDependencyMs(): number {
    return this.#lostDependencyMs;
  }

  /** The time since it connected, finished a message or reported progress. */
  get silentMs(): number {
    return Date.now() - this.#signOfWorkMs;
  }

  /** Those after which it has stopped pulling. */
  get lastPulls(): EndedPull[] {
    return [...this.#endedPulls.values()].filter(({ atMs }) => Date.now() - atMs > PULL_WITHIN_MS);
  }

  onPull(consumer: string): void {
    this.pulls++;
    this.#endedPulls.delete(consumer);
  }

  onPullEnded(consumer: string, status: string): void {
    setBounded(this.#endedPulls, consumer, { consumer, status, atMs: Date.now() });
    if (status.startsWith(LEADER_CHANGED)) setBounded(this.#leaderChanges, consumer, Date.now());
  }

  /** Whether the change of its consumer's leader has ended a pull request since then. */
  hasMetLeaderChange(consumer: string, sinceMs: number): boolean {
    return (this.#leaderChanges.get(consumer) ?? 0) >= sinceMs;
  }

  /** Its connections are about to break while it has nothing to send, so it will have nothing to retry. */
  onHarmlessBreak(): void {
    this.#isBreakHarmless = true;
  }

  onConnected(hasOtherConnection: boolean): void {
    if (this.#hasConnected && !hasOtherConnection && !this.#isBreakHarmless) {
      this.#reconnectedMs = timestamp();
      this.#hasOutput = false;
    }
    this.#isBreakHarmless = false;
    this.#hasConnected = true;
    this.onProgress();
  }

  onProgress(): void {
    this.#signOfWorkMs = Math.max(this.#signOfWorkMs, Date.now());
  }

  /** Returns the message to which a new exchange probably belongs, and its place there. */
  onExchange(): { label: string | null; nth: number } {
    const message = this.inHand.current;
    if (message !== this.#exchanges.message) this.#exchanges = { message, count: 0 };
    return { label: message?.step.label ?? null, nth: ++this.#exchanges.count };
  }

  /** The response may be that of a health check, while a handler that lockstep cannot see still pauses. */
  onDependencyResponse(requestBytes: number): void {
    const isRetry = this.#failedBytes !== null && isNear(requestBytes, this.#failedBytes);
    if (!this.inHand.isBusy && (isRetry || !this.hasUnseenHandlers)) this.#failedIdleMs = -Infinity;
  }

  /**
   * @param requestBytes  null: no request was seen
   * @param isOutsideHandlers  whether work outside its handlers may have failed
   */
  onDependencyFailure(requestBytes: number | null, isOutsideHandlers = !this.inHand.isBusy): void {
    this.#lostDependencyMs = Date.now();
    this.#signOfWorkMs = Date.now() + BACK_OFF_MS;
    if (!isOutsideHandlers) return;
    this.#failedIdleMs = Date.now();
    this.#failedBytes = requestBytes;
  }

  onOutput(): void {
    this.#hasOutput = true;
  }

  /**
   * Returns the key of the request, which its retries share.
   *
   * @param identity  what is the same in a retry
   * @param reply  tells it from a repeat that is no retry; null: every repeat is one
   */
  onRequest(label: string, identity: string, reply: string | null): string {
    const key = reply !== null && this.#answered.has(identity) ? reply : identity;
    setBounded(this.#unanswered, key, { label, untilMs: Date.now() + RETRY_WITHIN_MS });
    return key;
  }

  onResponse(key: string): void {
    this.#unanswered.delete(key);
    setBounded(this.#answered, key, true);
  }

  /**
   * Its handler goes on until the request times out, and may then do anything.
   *
   * @param isSilent  the connection is still open, so nothing else can end that wait
   */
  onLostAckRequest(subject: string, label: string, isSilent: boolean): void {
    const untilMs = Date.now() + (isSilent ? LATE_RETRY_WITHIN_MS : RETRY_WITHIN_MS);
    setBounded(this.#unconfirmed, subject, { label, untilMs, isLost: true });
  }

  onAckPassed(subject: string): void {
    this.#unconfirmed.delete(subject);
  }

  /** Waits longer for the retry of this message. */
  expectLateRetry({ key, label, sentMs }: OpenRequest): void {
    setBounded(this.#unanswered, key, {
      label,
      untilMs: sentMs + LATE_RETRY_WITHIN_MS,
      isLost: true,
    });
  }
}

/**
 * Times in which no new message could reach the mirror: a fault closed its consumer at the origin,
 * or cut its leader off from the origin, or a new leader had none yet. If a driver does not report
 * consumers, no time counts.
 */
import { Spans, type Span } from './spans.js';

export class ConsumerOutages {
  readonly #closed = new Spans();
  /** Ids of the faults that cut members off from the origin. */
  readonly #parting = new Set<string>();
  #areShown = false;
  /** Real servers show only the consumers that exist, and not which leader created them. */
  #areRequestsShown = false;
  #term = 0;
  /** The leader has no consumer, as far as the events show. */
  #isAsking = false;

  get isOpen(): boolean {
    return !this.#closed.isOpen;
  }

  get closedTimes(): readonly Span[] {
    return this.#closed.all;
  }

  /** The origin lost the consumer, or was replaced. */
  taken(atMs: number): void {
    this.#isAsking = true;
    this.#closed.turn(this.#areShown, atMs);
  }

  /** Each leader needs a consumer of its own, unless a later term has a leader already. */
  elected(term: number, atMs: number): void {
    if (term > this.#term && this.#areRequestsShown) this.taken(atMs);
    this.#term = Math.max(this.#term, term);
  }

  /** @param ofLeader  whether the leader is cut off from the origin, too */
  parted(by: string, atMs: number, ofLeader: boolean): void {
    this.#parting.add(by);
    if (ofLeader) this.#closed.turn(this.#areShown, atMs);
  }

  /**
   * The old consumer continues, unless the mirror noticed the silence and asked for another one.
   */
  joined(by: string, atMs: number): void {
    if (!this.#parting.delete(by) || this.#parting.size > 0 || this.#isAsking) return;
    this.#closed.turn(false, atMs);
  }

  /** The leader asked for a consumer, or closed one. */
  asked(): void {
    this.#areRequestsShown = true;
    this.#isAsking = true;
  }

  /** The origin answered with a consumer, or with an error that stops the mirror permanently. */
  answered(atMs: number): void {
    this.#areShown = true;
    const sinceMs = this.#closed.all.at(-1)?.fromMs ?? 0;
    if (atMs <= sinceMs) return;
    this.#isAsking = false;
    this.#closed.turn(false, atMs);
  }
}

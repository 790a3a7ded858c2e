/**
 * An update of a consumer must not reset its counts of deliveries, or `max_deliver` ends nothing. So the
 * message that is open at an update is refused once, and its second delivery is ignored.
 */
import { grouped } from '../../base/text.js';
import type { Delivery } from '../../nats/jetstream/consume.js';
import type { Published } from '../ledger.js';
import type { Obstacle } from '../symptoms.js';
import type { Cause } from './redelivery-limits.js';

/** A new leader may count from the start, so one is no proof. */
const RESETS_MIN = 2;

interface Counted {
  message?: Published;
  /** The count of its second delivery. */
  attempt?: number;
}

export class UpdateCounts {
  #counted: Counted | null = null;
  #updates = 0;
  /** At how many of them a count has gone on. */
  #kept = 0;
  /** The sequences whose third delivery had no higher count than the second. */
  readonly #reset: number[] = [];

  /** Whether a message has yet to be ignored. */
  get isDue(): boolean {
    return this.#counted !== null && this.#counted.attempt === undefined;
  }

  /** Whether the count was not seen to go on at each update. */
  get hasDoubt(): boolean {
    return this.#kept < this.#updates;
  }

  /** It takes the next message that comes. */
  begin(): void {
    this.#counted = {};
    this.#updates++;
  }

  /** If none has come, a later one is left to the other checks. */
  end(): void {
    if (this.isDue) this.#counted = null;
  }

  /** Call it with each delivery. Returns the worker's mistake with it, if any. */
  note(
    message: Published,
    { seq, attempt = 1 }: Pick<Delivery, 'seq' | 'attempt'>,
    isFirst: boolean,
  ): Cause | undefined {
    const counted = this.#counted;
    if (counted === null || (counted.message ?? (isFirst && message)) !== message) return undefined;
    counted.message = message;
    if (isFirst) return 'a nak';
    if (counted.attempt === undefined) {
      counted.attempt = attempt;
      return 'the ack wait';
    }
    if (attempt <= counted.attempt) this.#reset.push(seq);
    else this.#kept++;
    this.#counted = null;
    return undefined;
  }

  obstacles(title: string): Obstacle[] {
    const { length: amount } = this.#reset;
    if (amount < RESETS_MIN) return [];
    const text = `${title} forgot how often it had delivered a message at ${grouped(amount)} updates, first for ${grouped(this.#reset[0]!)}`;
    return [{ symptom: 'exceeded', amount, parts: ['counts of deliveries'], isFinal: true, text }];
  }
}

/**
 * A worker that has crashed leaves many messages open, and no new one need follow. Each of them has to come
 * again, also after a redelivery, and a consumer with room has to fill it, whichever message has made it.
 */
import { maxOf } from '../../base/collections.js';
import { poll } from '../../io/waits.js';
import type { Published } from '../ledger.js';
import type { Cause } from './redelivery-limits.js';

/** As long as a stall. */
export const FOR_A_DELIVERY = { withinMs: 40_000, everyMs: 50 };
/** What brings the messages back each time. Each cause follows each one once. */
const ROUNDS: readonly Cause[] = ['the ack wait', 'the ack wait', 'a nak', 'a nak', 'the ack wait'];
/** Only a single message shows that a nak leaves a timer: in a crowd, that of another would do. */
const ROUNDS_ALONE: readonly Cause[] = ['a nak', 'the ack wait'];

/** A delivery that the worker has not answered. */
export interface Unanswered {
  /** The server's count of the deliveries of its message. */
  readonly attempt: number;
  readonly ack: () => void;
  readonly nak: () => void;
}

/** The latest delivery of a message. */
export interface Delayed extends Unanswered {
  readonly atMs: number;
  /** When the first one came. */
  readonly firstMs: number;
}

export interface CrowdRules {
  /** The lowest `max_ack_pending` that the consumer may have. */
  readonly room: number;
  readonly maxDeliver: number;
  /** The ack wait. */
  readonly waitMs: number;
  readonly isStored: (message: Published) => Promise<boolean>;
}

export interface Lack {
  readonly what: 'redeliveries' | 'room';
  readonly messages: number;
}

export class Crowd {
  /** The messages that were sent, less those that the stream was found to lack. */
  readonly #stored: Set<Published>;
  readonly #delayed: ReadonlyMap<Published, Delayed>;
  readonly #rules: CrowdRules;
  readonly #rounds: readonly Cause[];
  #acknowledged = 0;

  /** @param delayed  the worker keeps it up to date */
  constructor(
    sent: readonly Published[],
    delayed: ReadonlyMap<Published, Delayed>,
    rules: CrowdRules,
  ) {
    this.#stored = new Set(sent);
    this.#delayed = delayed;
    this.#rules = rules;
    this.#rounds = (sent.length === 1 ? ROUNDS_ALONE : ROUNDS).slice(0, rules.maxDeliver - 1);
  }

  /** Whether a message has had all the redeliveries that are awaited. */
  get hasReturned(): boolean {
    return [...this.#delayed.values()].some(({ attempt }) => attempt > this.#rounds.length);
  }

  /** Null: all has come that the stream still holds. */
  async firstLack(signal: AbortSignal): Promise<Lack | null> {
    const lack = (await this.#lackOfRoom(signal)) ?? (await this.#lackOfRedeliveries(signal));
    const newest = [...this.#delayed.values()].at(-1);
    if (lack !== null || newest === undefined) return lack;
    newest.ack();
    this.#acknowledged++;
    return await this.#lackOfRoom(signal);
  }

  async #lackOfRedeliveries(signal: AbortSignal): Promise<Lack | null> {
    const open = [...this.#delayed.keys()];
    for (const [at, cause] of this.#rounds.entries()) {
      const owed = (): Published[] =>
        open.filter((each) => this.#delayed.get(each)!.attempt <= at + 1);
      if (cause === 'a nak') for (const message of owed()) this.#delayed.get(message)!.nak();
      const messages = await this.#stillOwed(owed, signal);
      if (messages > 0) return { what: 'redeliveries', messages };
    }
    return null;
  }

  /** Redeliveries go first, so a consumer that never gets to their end owes no new message. */
  async #lackOfRoom(signal: AbortSignal): Promise<Lack | null> {
    const { room, waitMs } = this.#rules;
    let hasRested = false;
    const owed = (): Published[] => {
      const latestMs = maxOf(Array.from(this.#delayed.values(), (each) => each.atMs));
      hasRested ||= Date.now() - latestMs > waitMs / 2;
      const isFull = this.#delayed.size - this.#acknowledged >= room;
      return isFull ? [] : [...this.#stored].filter((each) => !this.#delayed.has(each));
    };
    const messages = await this.#stillOwed(owed, signal);
    return messages > 0 && hasRested ? { what: 'room', messages } : null;
  }

  /** Waits until each of them has come or is gone. Returns how many are left. */
  async #stillOwed(owed: () => readonly Published[], signal: AbortSignal): Promise<number> {
    const left = (): Published[] => owed().filter((each) => this.#stored.has(each));
    const isOver = async (): Promise<boolean> => {
      for (const message of left()) {
        if (await this.#rules.isStored(message)) return signal.aborted;
        this.#stored.delete(message);
      }
      return true;
    };
    return (await poll(FOR_A_DELIVERY, isOver)) ? 0 : left().length;
  }
}

/**
 * A worker that has crashed leaves many messages open, and no new one need follow. Each of them has to come
 * again, also after a redelivery and after the ack of another, and a consumer with room has to fill it, whichever message has made it.
 */
import { maxOf } from '../../base/collections.js';
import { poll } from '../../io/waits.js';
import type { Published } from '../ledger.js';
import type { Cause } from './redelivery-limits.js';

/** As long as a stall. */
export const FOR_A_DELIVERY = { withinMs: 40_000, everyMs: 50 };
/** A busy machine also causes a pause now and then. */
const RESTED_SHARE = 1 / 4;
/** What brings the messages back each time. In a crowd each cause follows each one, and the worker acknowledges one message on the way. */
const ROUNDS = {
  beforeAck: ['the ack wait'],
  afterAck: ['the ack wait', 'a nak', 'a nak', 'the ack wait'],
  // Only this shows that a nak leaves a timer: in a crowd, that of another message would do.
  single: ['a nak', 'the ack wait'],
} as const;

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
  /** Whether the deliveries that these had left can have been lost. */
  readonly mayBeUsedUp: (messages: readonly Published[]) => Promise<boolean>;
  /** How many different messages the worker has got in the whole run. */
  readonly delivered: () => number;
}

export interface Lack {
  readonly what: 'redeliveries' | 'room';
  readonly messages: number;
}

export class Crowd {
  /** Whether a message has had all the redeliveries that are awaited. */
  hasReturned = false;
  /** The messages that were sent, less those that the stream was found to lack, or that can be used up. */
  readonly #stored: Set<Published>;
  readonly #delayed: ReadonlyMap<Published, Delayed>;
  readonly #rules: CrowdRules;
  readonly #isSingle: boolean;
  #acknowledged: Published | null = null;

  /** @param delayed  the worker keeps it up to date */
  constructor(
    sent: readonly Published[],
    delayed: ReadonlyMap<Published, Delayed>,
    rules: CrowdRules,
  ) {
    this.#stored = new Set(sent);
    this.#delayed = delayed;
    this.#rules = rules;
    this.#isSingle = sent.length === 1;
  }

  /** Null: all has come that the stream still holds. */
  async firstLack(signal: AbortSignal): Promise<Lack | null> {
    const lack = await this.#lackOfRoom(signal);
    if (lack !== null) return lack;
    if (this.#isSingle) return await this.#lackOfRedeliveries(ROUNDS.single, signal);
    // The others have to have a delivery left after the ack.
    const before = this.#rules.maxDeliver > 2 ? ROUNDS.beforeAck : [];
    return (
      (await this.#lackOfRedeliveries(before, signal)) ??
      (await this.#lackAfterAck(signal)) ??
      (await this.#lackOfRedeliveries(ROUNDS.afterAck, signal))
    );
  }

  #lackAfterAck(signal: AbortSignal): Promise<Lack | null> {
    const [message = null, newest] = [...this.#delayed].at(-1) ?? [];
    this.#acknowledged = message;
    newest?.ack();
    return this.#lackOfRoom(signal);
  }

  /** Until the ack, the rounds count from the first delivery, because the ack wait may have passed already. */
  async #lackOfRedeliveries(rounds: readonly Cause[], signal: AbortSignal): Promise<Lack | null> {
    const open = [...this.#delayed]
      .filter(([message]) => message !== this.#acknowledged)
      .map(([message, { attempt }]) => ({ message, from: this.#acknowledged ? attempt : 1 }));
    const owedAfter = (count: number): Published[] =>
      open.flatMap(({ message, from }) =>
        this.#delayed.get(message)!.attempt < Math.min(from + count, this.#rules.maxDeliver)
          ? message
          : [],
      );
    for (const [at, cause] of rounds.entries()) {
      if (cause === 'a nak') for (const each of owedAfter(at + 1)) this.#delayed.get(each)!.nak();
      const messages = await this.#stillOwed(() => owedAfter(at + 1), signal);
      if (messages > 0) return { what: 'redeliveries', messages };
    }
    this.hasReturned = owedAfter(rounds.length).length < open.length;
    return null;
  }

  /**
   * Redeliveries go first, so a consumer that never gets to their end owes no new message. So do
   * earlier messages, such as the crowd of another consumer.
   */
  async #lackOfRoom(signal: AbortSignal): Promise<Lack | null> {
    const { room, waitMs, delivered } = this.#rules;
    /** For each ack wait of a look: whether the redeliveries have paused in it. */
    const rests = new Map<number, boolean>();
    const owed = (): Published[] => {
      const latestMs = maxOf(Array.from(this.#delayed.values(), (each) => each.atMs));
      const [nowMs, nth] = [Date.now(), Math.floor(performance.now() / waitMs)];
      rests.set(nth, rests.get(nth) === true || nowMs - latestMs > waitMs / 2);
      const isFull = this.#delayed.size - Number(this.#acknowledged !== null) >= room;
      return isFull ? [] : [...this.#stored].filter((each) => !this.#delayed.has(each));
    };
    for (;;) {
      const before = delivered();
      rests.clear();
      const messages = await this.#stillOwed(owed, signal);
      const rested = [...rests.values()].filter(Boolean).length;
      if (messages === 0 || rested <= RESTED_SHARE * rests.size) return null;
      if (delivered() === before) return { what: 'room', messages };
    }
  }

  /** Waits until each of them has come, is gone or can be used up. Returns how many are left. */
  async #stillOwed(owed: () => readonly Published[], signal: AbortSignal): Promise<number> {
    const left = (): Published[] => owed().filter((each) => this.#stored.has(each));
    const isOver = async (): Promise<boolean> => {
      for (const message of left()) {
        if (await this.#rules.isStored(message)) return signal.aborted;
        this.#stored.delete(message);
      }
      return true;
    };
    if (await poll(FOR_A_DELIVERY, isOver)) return 0;
    const lacking = left();
    if (!(await this.#rules.mayBeUsedUp(lacking))) return lacking.length;
    for (const message of lacking) this.#stored.delete(message);
    return 0;
  }
}

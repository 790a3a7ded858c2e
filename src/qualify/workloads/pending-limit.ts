/**
 * A consumer has no more than `max_ack_pending` messages without an acknowledgement. To reach that
 * limit after the faults, it gets a few more, and the worker delays its acknowledgements.
 */
import { maxOf, pushAll } from '../../base/collections.js';
import { counted, duration, grouped } from '../../base/text.js';
import { poll } from '../../io/waits.js';
import { PULL_MS } from '../../nats/jetstream/consume.js';
import type { Published } from '../ledger.js';
import { THOUSANDTHS, type Obstacle } from '../symptoms.js';

/** A higher limit is not reached. */
const PENDING_MAX = 1_000;
const BEYOND = 5;
const OF_THE_LIMIT = { parts: ['max_ack_pending'], isFinal: true } as const;
const AT_ONCE = 100;
const UNTIL_FULL = { withinMs: 5_000, everyMs: 5 };
/** The pull that waits must not end meanwhile. */
const FOR_THE_OTHERS = { withinMs: 1_000, everyMs: 5 };
/** As long as a stall. */
const FOR_A_REDELIVERY = { withinMs: 40_000, everyMs: 20 };
/** A further delivery would have come by then. */
const WATCHED_MS = 2 * PULL_MS;

export interface Crowd {
  readonly limit: number;
  /** The ack wait. */
  readonly waitMs: number;
  /** How long after its publish a message is sure to stay pending. */
  readonly pendingMs: number;
  /** A message for this consumer. */
  readonly publish: (nth: number) => Promise<Published>;
  readonly isStored: (message: Published) => Promise<boolean>;
}

export interface Excess {
  readonly limit: number;
  readonly pending: number;
}

export class PendingLimit {
  /** Whether the consumer has stopped at the limit while further messages waited. */
  isReached = false;
  /** The worker delays the acknowledgements of the messages that are published from then on. */
  #fromMs = Infinity;
  /** Each with the time of its first delivery, and the acknowledgement of its latest. */
  readonly #delayed = new Map<Published, { readonly atMs: number; readonly ack: () => void }>();
  #excess: Excess | null = null;
  /** How many deliveries of those have followed the first. */
  #redeliveries = 0;
  #isBlocked = false;

  /** True: `ack` is called later. */
  delays(message: Published, isFirst: boolean, ack: () => void): boolean {
    const earlier = this.#delayed.get(message);
    if (earlier === undefined && !(isFirst && message.sentMs >= this.#fromMs)) return false;
    if (earlier !== undefined) this.#redeliveries++;
    this.#delayed.set(message, { atMs: earlier?.atMs ?? Date.now(), ack });
    return true;
  }

  /** Sends one message more than the limit allows, and lets the worker acknowledge once it has the others. */
  fill(limit: number, publish: () => Promise<Published>): Promise<Published[]> {
    return this.#delaying(async () => {
      const sent = await Promise.all(Array.from({ length: limit + 1 }, () => publish()));
      await poll(FOR_THE_OTHERS, () => this.#delayed.size >= limit);
      return sent;
    });
  }

  async reach(
    { limit, waitMs, pendingMs, publish, isStored }: Crowd,
    signal: AbortSignal,
  ): Promise<void> {
    if (limit > PENDING_MAX) return;
    await this.#delaying(async () => {
      const sent: Published[] = [];
      while (sent.length < limit + BEYOND && sent.every(({ seq }) => seq !== null)) {
        const length = Math.min(AT_ONCE, limit + BEYOND - sent.length);
        pushAll(sent, await Promise.all(Array.from({ length }, (_, nth) => publish(nth))));
      }
      const stored: Published[] = [];
      const findStored = async (): Promise<void> => {
        for (const each of stored.length > 0 ? stored.splice(0) : sent)
          if (await isStored(each)) stored.push(each);
      };
      await findStored();
      if (stored.length <= limit) return;
      await poll(UNTIL_FULL, () => this.#delayed.size >= limit);
      // The second look follows the redeliveries, which make no room.
      for (const withinMs of [WATCHED_MS, waitMs]) {
        await poll({ withinMs, everyMs: 5 }, () => this.#delayed.size >= sent.length);
        const delivered = new Map(this.#delayed);
        // A removal makes room, so only a message that is stored after the last delivery counts.
        await findStored();
        const lastMs = maxOf(Array.from(delivered.values(), ({ atMs }) => atMs));
        const { length: pending } = stored.filter(
          (each) => delivered.has(each) && each.sentMs + pendingMs > lastMs,
        );
        this.isReached ||= pending >= limit && stored.length > limit;
        if (pending > limit) this.#excess ??= { limit, pending };
        if (pending !== limit) return;
      }
      // After a crash of its worker, only redeliveries let a full consumer go on.
      if (pendingMs < 2 * FOR_A_REDELIVERY.withinMs) return;
      if (await poll(FOR_A_REDELIVERY, () => this.#redeliveries > 0 || signal.aborted)) return;
      await findStored();
      this.#isBlocked ||= stored.some((each) => this.#delayed.has(each));
    });
  }

  async #delaying<T>(work: () => Promise<T>): Promise<T> {
    this.#fromMs = Date.now();
    this.#redeliveries = 0;
    try {
      return await work();
    } finally {
      this.#fromMs = Infinity;
      for (const { ack } of this.#delayed.values()) ack();
      this.#delayed.clear();
    }
  }

  /** @param other  one that was seen at another time */
  obstacles(title: string, other: Excess | null): Obstacle[] {
    const excess = this.#excess ?? other;
    return [
      ...(excess ? [exceeded(title, excess)] : []),
      ...(this.#isBlocked ? [blocked(title)] : []),
    ];
  }
}

function exceeded(title: string, { limit, pending }: Excess): Obstacle {
  const what = `${counted(pending, 'message')} without an acknowledgement`;
  const text = `${title} delivered ${what}, with a max_ack_pending of ${grouped(limit)}`;
  return { ...OF_THE_LIMIT, symptom: 'exceeded', amount: pending - limit, text };
}

function blocked(title: string): Obstacle {
  const text = `for ${duration(FOR_A_REDELIVERY.withinMs)} at its max_ack_pending ${title} delivered nothing again`;
  return { ...OF_THE_LIMIT, symptom: 'undelivered', amount: THOUSANDTHS, text };
}

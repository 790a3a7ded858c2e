/**
 * A consumer has no more than `max_ack_pending` messages without an acknowledgement. To reach that
 * limit after the faults, it gets a few more, and the worker delays its acknowledgements. Those messages
 * are also its `Crowd`.
 */
import { maxOf, pushAll } from '../../base/collections.js';
import { counted, duration, grouped } from '../../base/text.js';
import { poll } from '../../io/waits.js';
import { PULL_MS } from '../../nats/jetstream/consume.js';
import type { Published } from '../ledger.js';
import { THOUSANDTHS, type Obstacle } from '../symptoms.js';
import { STEADY_WAIT_NS } from './consumer-config.js';
import {
  Crowd,
  FOR_A_DELIVERY,
  type CrowdRules,
  type Delayed,
  type Lack,
  type Unanswered,
} from './crowd.js';

/** A higher limit is not reached. */
const PENDING_MAX = 1_000;
const BEYOND = 5;
/** Under such a limit, this many are left open. */
const BELOW_THE_LIMIT = 200;
const AT_ONCE = 100;
const UNTIL_FULL = { withinMs: 5_000, everyMs: 5 };
/** The pull that waits must not end meanwhile. */
const FOR_THE_OTHERS = { withinMs: 1_000, everyMs: 5 };
/** A further delivery would have come by then. */
const WATCHED_MS = 2 * PULL_MS;

interface CrowdPlan extends CrowdRules {
  /** The highest `max_ack_pending` that the consumer may have. */
  readonly limit: number;
  /** How long after its publish a message is sure to stay pending. */
  readonly pendingMs: number;
  /** A message for this consumer. */
  readonly publish: (nth: number) => Promise<Published>;
}

interface CrowdLack extends Lack {
  /** The size of the crowd. */
  readonly sent: number;
}

export interface Excess {
  readonly limit: number;
  readonly pending: number;
}

export class PendingLimit {
  /** Whether the consumer has stopped at the limit while further messages waited. */
  isReached = false;
  /** Whether a message of its latest crowd has had its redeliveries. */
  hasReturned = false;
  /** The worker delays the acknowledgements of the messages that are published from then on. */
  #fromMs = Infinity;
  readonly #delayed = new Map<Published, Delayed>();
  #excess: Excess | null = null;
  #lack: CrowdLack | null = null;

  /** True: it is answered later. */
  delays(message: Published, isFirst: boolean, delivery: Unanswered): boolean {
    const earlier = this.#delayed.get(message);
    if (earlier === undefined && !(isFirst && message.sentMs >= this.#fromMs)) return false;
    const atMs = Date.now();
    // A worker that is slower than its ack wait acknowledges an earlier delivery.
    const { ack } = message.id % 2 === 1 ? (earlier ?? delivery) : delivery;
    this.#delayed.set(message, { ...delivery, ack, atMs, firstMs: earlier?.firstMs ?? atMs });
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

  async reach(plan: CrowdPlan, signal: AbortSignal): Promise<void> {
    const count = plan.limit > PENDING_MAX ? BELOW_THE_LIMIT : plan.limit + BEYOND;
    for (const each of [1, count]) await this.#delaying(() => this.#leaveOpen(each, plan, signal));
  }

  async #leaveOpen(count: number, plan: CrowdPlan, signal: AbortSignal): Promise<void> {
    const { waitMs, publish } = plan;
    const sent: Published[] = [];
    while (sent.length < count && sent.every(({ seq }) => seq !== null)) {
      const length = Math.min(AT_ONCE, count - sent.length);
      pushAll(sent, await Promise.all(Array.from({ length }, (_, nth) => publish(nth))));
    }
    await this.#lookForExcess(sent, plan);
    if (waitMs < STEADY_WAIT_NS / 1e6) return;
    const crowd = new Crowd(sent, this.#delayed, plan);
    const lack = this.#lack === null ? await crowd.firstLack(signal) : null;
    if (lack !== null) this.#lack = { ...lack, sent: sent.length };
    this.hasReturned = crowd.hasReturned;
    this.#lookForLateExcess(plan.limit);
  }

  /** A message was pending from its first delivery to its latest, whatever can have removed it or used it up. */
  #lookForLateExcess(limit: number): void {
    const all = [...this.#delayed.values()];
    const pendingAt = ({ firstMs: timeMs }: Delayed): number =>
      all.filter(({ firstMs, atMs }) => firstMs <= timeMs && timeMs < atMs).length;
    const pending = maxOf(all.slice(limit).map(pendingAt));
    if (pending > limit) this.#excess ??= { limit, pending };
  }

  async #lookForExcess(
    sent: readonly Published[],
    { limit, waitMs, pendingMs, isStored }: CrowdPlan,
  ): Promise<void> {
    if (sent.length <= limit) return;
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
      const lastMs = maxOf(Array.from(delivered.values(), ({ firstMs }) => firstMs));
      const { length: pending } = stored.filter(
        (each) => delivered.has(each) && each.sentMs + pendingMs > lastMs,
      );
      this.isReached ||= pending >= limit && stored.length > limit;
      if (pending > limit) this.#excess ??= { limit, pending };
      if (pending !== limit) return;
    }
  }

  async #delaying<T>(work: () => Promise<T>): Promise<T> {
    this.#fromMs = Date.now();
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
      ...(this.#lack ? [lacking(title, this.#lack)] : []),
    ];
  }
}

function exceeded(title: string, { limit, pending }: Excess): Obstacle {
  const what = `${counted(pending, 'message')} without an acknowledgement`;
  const text = `${title} delivered ${what}, with a max_ack_pending of ${grouped(limit)}`;
  const parts = ['max_ack_pending'];
  return { symptom: 'exceeded', amount: pending - limit, parts, isFinal: true, text };
}

function lacking(title: string, { what, messages, sent }: CrowdLack): Obstacle {
  const [time, count] = [duration(FOR_A_DELIVERY.withinMs), counted(messages, 'message')];
  const text =
    what === 'room'
      ? `for ${time} ${title} held back ${count}, with room under its max_ack_pending`
      : `for ${time} ${title} did not deliver ${count} again that its worker had left open`;
  const parts = [what === 'room' ? 'max_ack_pending' : 'redeliveries'];
  const amount = Math.ceil((THOUSANDTHS * messages) / sent);
  return { symptom: 'undelivered', amount, parts, isFinal: true, text };
}

/**
 * A consumer delivers a message no more often than `max_deliver`, and not again before its ack wait
 * is over, except after a nak. To reach that limit, the worker gives up three messages after the faults.
 */
import { counted, grouped } from '../../base/text.js';
import { poll } from '../../io/waits.js';
import { PULL_MS, type Delivery } from '../../nats/jetstream/consume.js';
import type { Published } from '../ledger.js';
import { proven, THOUSANDTHS, type Obstacle } from '../symptoms.js';
import { STEADY_WAIT_NS, WAIT_NS_MAX } from './consumer-config.js';

export type Cause = 'the ack wait' | 'a nak';

/** A higher limit is not reached. */
const DELIVERIES_MAX = 100;
/**
 * A new leader may count from the start. So the servers' count is refuted by this many messages in a row that
 * come too often, or by one that comes this many times as often.
 */
const MISCOUNTED = 3;
/** A snapshot of a consumer rounds the times of its deliveries to seconds. Upstream: store.go, encodeConsumerState. */
const EARLY_MS_MAX = 500;
/** A fault can hasten any redelivery, so it takes this many, and this share of all, to show a rule. */
const AS_A_RULE = { count: 10, share: 0.75 };
/** A nak had no effect if its message came again after this share of the ack wait. */
const IDLE_SHARE = 0.75;
/** After the faults, this many idle naks in a row are no chance. */
const IDLE_NAKS_MAX = 5;
/** Two ack waits were cut short if they ended within this many. */
const TWO_WAITS_MIN = 1.25;
const UNTIL_USED_UP = { withinMs: 5_000 + WAIT_NS_MAX / 1e6, everyMs: 5 };
/** A further delivery would have come by then. */
const WATCHED = { withinMs: 2 * PULL_MS + WAIT_NS_MAX / 1e6, everyMs: 5 };

/** What the first and the last delivery of a message get, and where it has an open neighbour. The others get a nak. */
const WAYS = [
  // The neighbour has to outlast it.
  { first: 'a nak', last: 'a nak', neighbour: 'before' },
  { first: 'the ack wait', last: 'the ack wait', neighbour: 'behind' },
  // The ack of the neighbour moves the floor, which must not reset the count.
  { first: 'a nak', last: 'the ack wait', neighbour: 'before' },
] as const;
type Way = (typeof WAYS)[number];

interface GivenUp {
  readonly way: Way;
  message?: Published;
  seq?: number;
  deliveries: number;
  isUsedUp: boolean;
}

/** Those for this consumer. */
interface Messages {
  readonly publish: () => Promise<Published>;
  /** One that the worker acknowledges. */
  readonly publishOther: () => Promise<unknown>;
  /** One whose first delivery it ignores. Resolves in the first half of that ack wait. */
  readonly publishOpen: () => Promise<unknown>;
  readonly isStored: (message: Published) => Promise<boolean>;
}

interface Refusal {
  readonly atMs: number;
  /** A redelivery that takes this long may be that of the ack wait. */
  readonly idleMs: number;
  readonly isCalm: boolean;
}

type Numbers = Pick<Delivery, 'seq' | 'attempt'> & Partial<Pick<Delivery, 'deliverySeq'>>;

export class RedeliveryLimits {
  /** Whether all those messages were used up, and stayed in the stream while they were watched. */
  isReached = false;
  readonly #maxDeliver: number;
  readonly #givenUp: GivenUp[] = [];
  /** The messages from after the faults of which only the first delivery has come, and got no nak. */
  readonly #fresh = new Map<Published, Required<Numbers> & { readonly untilMs: number }>();
  /** Those that came again too soon under a later number, and with the same count. A new leader can do that to a few. */
  readonly #doubled: number[] = [];
  /** Those whose latest delivery got a nak. */
  readonly #refused = new Map<Published, Refusal>();
  /** The redeliveries after a nak. Only the calm ones decide; the others can raise a doubt. */
  #naks: { readonly isLate: boolean; readonly isCalm: boolean }[] = [];
  /** The messages of which the worker has ignored each delivery, while those are one or two. */
  readonly #neglected = new Map<Published, { readonly attempt: number; readonly waitMs: number }>();
  /** The third deliveries of those. */
  readonly #thirds: { readonly seq: number; readonly isEarly: boolean }[] = [];
  readonly #tooOften = new Set<number>();
  readonly #tooSoon = new Set<number>();

  constructor(maxDeliver: number) {
    this.#maxDeliver = maxDeliver;
  }

  /** Call it with each delivery. Returns the worker's mistake if it gives this message up, and else undefined. */
  note(message: Published, numbers: Numbers, isFirst: boolean): Cause | undefined {
    const { seq, attempt = 1 } = numbers;
    this.#noteReturn(message, numbers);
    const own = this.#givenUp.find((each) => (each.message ?? (isFirst && message)) === message);
    if (own !== undefined) Object.assign(own, { message, seq, deliveries: own.deliveries + 1 });
    if (attempt > this.#maxDeliver || (own?.deliveries ?? 0) > MISCOUNTED * this.#maxDeliver)
      this.#tooOften.add(seq);
    if (own === undefined || this.#tooOften.has(seq)) return undefined;
    own.isUsedUp ||= attempt === this.#maxDeliver;
    if (isFirst) return own.way.first;
    return attempt < this.#maxDeliver ? 'a nak' : own.way.last;
  }

  #noteReturn(message: Published, { seq, attempt = 1, deliverySeq = 0 }: Numbers): void {
    const [fresh, refused] = [this.#fresh.get(message), this.#refused.get(message)];
    this.#fresh.delete(message);
    this.#refused.delete(message);
    if (fresh?.seq === seq && Date.now() < fresh.untilMs) {
      if (attempt > fresh.attempt) this.#tooSoon.add(seq);
      else if (deliverySeq > fresh.deliverySeq) this.#doubled.push(seq);
    }
    if (refused) this.#noteNak(message, refused);
    const neglected = this.#neglected.get(message);
    if (neglected?.attempt === 1 && attempt === 2) return;
    this.#neglected.delete(message);
    // Only the publish is sure to precede a delivery: the worker may get one late.
    if (neglected?.attempt === 2 && attempt === 3)
      this.#thirds.push({
        seq,
        isEarly: Date.now() < message.sentMs + TWO_WAITS_MIN * neglected.waitMs,
      });
  }

  /** The worker may have got its delivery late, so only the time since the publish shows that a nak has worked. */
  #noteNak({ sentMs }: Published, { atMs, idleMs, isCalm }: Refusal): void {
    const isLate = Date.now() >= atMs + idleMs;
    const isUnclear = isCalm && !isLate && Date.now() >= sentMs + idleMs;
    this.#naks.push({ isLate: isLate || isUnclear, isCalm: isCalm && !isUnclear });
  }

  /** Call it after `note`, with the first delivery of a message from after the faults. */
  noteFresh(
    message: Published,
    { seq, attempt = 1, deliverySeq = 0 }: Numbers,
    waitMs: number,
  ): void {
    const untilMs = message.sentMs + Math.min(EARLY_MS_MAX, waitMs / 2);
    this.#fresh.set(message, { seq, attempt, deliverySeq, untilMs });
  }

  /** @param isCalm  it is the first delivery of a message from after the faults */
  noteRefused(message: Published, waitMs: number, isCalm: boolean): void {
    this.#fresh.delete(message);
    if (waitMs >= STEADY_WAIT_NS / 1e6)
      this.#refused.set(message, { atMs: Date.now(), idleMs: IDLE_SHARE * waitMs, isCalm });
  }

  noteIgnored(message: Published, { attempt = 1 }: Numbers, waitMs: number): void {
    if (waitMs >= STEADY_WAIT_NS / 1e6 && (attempt === 1 || this.#neglected.has(message)))
      this.#neglected.set(message, { attempt, waitMs });
  }

  isGivenUp(message: Published): boolean {
    return this.#givenUp.some((each) => each.message === message);
  }

  async reach(messages: Messages): Promise<void> {
    if (this.#maxDeliver > DELIVERIES_MAX) return;
    for (const way of WAYS) {
      let own = await this.#giveUp(way, messages);
      for (let inRow = 1; own.deliveries > this.#maxDeliver && this.#tooOften.size === 0; inRow++) {
        if (inRow === MISCOUNTED) this.#tooOften.add(own.seq!);
        else own = await this.#giveUp(way, messages);
      }
      if (!own.isUsedUp || !(await messages.isStored(own.message!))) return;
    }
    this.isReached = true;
  }

  /** Whether a nak was idle, and none has been shown to work since the faults. */
  get doubtsNaks(): boolean {
    return this.#naks.some(({ isLate }) => isLate) && this.#calmNaks.every(({ isLate }) => isLate);
  }

  /** An update can break what has worked. */
  forgetGoodNaks(): void {
    if (!this.doubtsNaks) this.#naks = [];
  }

  /** @param refuse  publishes a message that the worker refuses once */
  async tryNaks(refuse: () => Promise<unknown>): Promise<void> {
    for (let left = 2 * IDLE_NAKS_MAX; left > 0; left--) {
      if (!this.doubtsNaks || this.#calmNaks.length >= IDLE_NAKS_MAX) return;
      const { length } = this.#naks;
      await refuse();
      if (!(await poll(UNTIL_USED_UP, () => this.#naks.length > length))) return;
    }
  }

  get #calmNaks(): { readonly isLate: boolean }[] {
    return this.#naks.filter(({ isCalm }) => isCalm);
  }

  async #giveUp(way: Way, { publish, publishOther, publishOpen }: Messages): Promise<GivenUp> {
    if (way.neighbour === 'before') await publishOpen();
    const isRefuted = (): boolean => this.#tooOften.size > 0;
    const own: GivenUp = { way, deliveries: 0, isUsedUp: false };
    this.#givenUp.push(own);
    const { seq } = await publish();
    await poll(UNTIL_USED_UP, () => seq === null || own.isUsedUp || isRefuted());
    if (own.message === undefined) {
      this.#givenUp.pop();
      return own;
    }
    // The ack of another message must not make the consumer forget its count.
    await publishOther();
    if (way.neighbour === 'behind') await publishOpen();
    await poll(WATCHED, isRefuted);
    return own;
  }

  obstacles(title: string): Obstacle[] {
    const textOf = (how: string) => (seq: number, amount: number) =>
      `${title} delivered ${counted(amount, 'message')} ${how}, the first is ${grouped(seq)}`;
    const often = `more than ${counted(this.#maxDeliver, 'time')}`;
    const early = this.#thirds.flatMap(({ seq, isEarly }) => (isEarly ? seq : []));
    const isRule = early.length >= Math.max(AS_A_RULE.count, AS_A_RULE.share * this.#thirds.length);
    const doubled = this.#doubled.length >= AS_A_RULE.count ? this.#doubled : [];
    const tooSoon = [...this.#tooSoon, ...doubled, ...(isRule ? early : [])];
    return [
      ...proven('exceeded', 'max_deliver', [...this.#tooOften], textOf(often)),
      ...proven('exceeded', 'ack_wait', tooSoon, textOf('again within its ack wait')),
      ...this.#idleNaks(title),
    ];
  }

  #idleNaks(title: string): Obstacle[] {
    const { length } = this.#calmNaks;
    if (!this.doubtsNaks || length < IDLE_NAKS_MAX) return [];
    const text = `${title} answered each of ${grouped(length)} naks after the faults only after its ack wait`;
    return [{ symptom: 'undelivered', amount: THOUSANDTHS, parts: ['naks'], isFinal: true, text }];
  }
}

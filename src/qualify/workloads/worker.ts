/** The worker of a tested consumer. It acknowledges, refuses and ignores its messages, and keeps a record of them. */
import { minOf, sumOf } from '../../base/collections.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { consumeUntil, type Delivery } from '../../nats/jetstream/consume.js';
import { hasSources, limitOf, originsOf } from '../config.js';
import { foundInDelivery, type Published } from '../ledger.js';
import { mayHaveOverflowed, periodsUntil } from '../reach.js';
import { AckPauses } from './ack-pauses.js';
import { selects, STEADY_WAIT_NS, WAIT_NS_MAX } from './consumer-config.js';
import type { ConsumerSettings } from './consumer-settings.js';
import { Deliveries } from './deliveries.js';
import { FlowControl } from './flow-control.js';
import { LongPull } from './long-pull.js';
import { OpenMessages } from './open-messages.js';
import { Passes } from './passes.js';
import { PendingLimit, type Excess } from './pending-limit.js';
import { RedeliveryLimits, type Cause } from './redelivery-limits.js';
import { UpdateCounts } from './update-counts.js';
import type { Attempt, Context } from './workload.js';

/** Of this many deliveries during the faults, one is ignored and one is refused. */
const CARELESS_ONE_IN = { first: 20, again: 4 };
/** Under a lower `max_ack_pending`, a worker that always has an open message would hardly get on. */
const KEEPS_ONE_FROM = 10;
const MISTAKES: readonly Cause[] = ['the ack wait', 'a nak'];

export class Worker {
  readonly settings: ConsumerSettings;
  readonly deliveries: Deliveries;
  readonly passes = new Passes();
  readonly redeliveryLimits: RedeliveryLimits;
  readonly pendingLimit = new PendingLimit();
  readonly updateCounts = new UpdateCounts();
  readonly flowControl = new FlowControl();
  /** Each redelivery, and as a failure each delivery after which one is owed. */
  readonly redeliveries: Record<Cause, (Attempt & { readonly seq: number })[]> = {
    'the ack wait': [],
    'a nak': [],
  };
  /** It acknowledges each delivery of the load at once. */
  isCareful = false;
  /** It always has an open message during the faults. */
  keepsOneOpen = false;
  /** The mistakes that it has yet to make since the faults, or since the latest update. */
  dueMistakes = [...MISTAKES];
  /** The message that it has ignored last, or refused before an update. */
  leftOpen: Published | null = null;
  /** The sequences that its stream was found to lack before anything could remove them. */
  readonly lostWhileOpen = new Set<number>();
  /** Null: it has not begun, or its consumer takes no such pull. */
  longPull: LongPull | null = null;
  /** The messages that it has refused last time. */
  readonly #refused = new Set<Published>();
  /** When it last ignored a delivery. */
  #ignoredMs = 0;
  #withheld: () => readonly Published[] = () => [];
  readonly #context: Context;
  readonly #openMessages: OpenMessages;
  readonly #ackPauses = new AckPauses();

  constructor(settings: ConsumerSettings, context: Context) {
    this.settings = settings;
    this.#context = context;
    this.deliveries = new Deliveries(
      !hasSources(context.configs()[0]!),
      settings.sent['flow_control'] === true,
    );
    this.redeliveryLimits = new RedeliveryLimits(settings.maxDeliver);
    this.#openMessages = new OpenMessages(settings.firstPendingLimit, (message, seq, atMs) =>
      this.#staysPending(message, seq, atMs),
    );
  }

  /** Resolves after the signal. */
  async serve(admin: JetStreamAdmin, signal: AbortSignal): Promise<void> {
    const longPull = new LongPull();
    if (LongPull.fits(this.settings.answer)) this.longPull = longPull;
    const consumer = {
      stream: this.#context.stream,
      config: this.settings.answer,
      nextMs: longPull.nextMs,
      onFlowControl: () => this.flowControl.note(Date.now()),
    };
    const pauses = {
      limit: this.settings.firstPendingLimit,
      waitMs: this.settings.shortestWaitMs,
      isWanted: () => this.#context.disturbances.areOn && !this.isCareful,
    };
    await Promise.all([
      consumeUntil(admin, consumer, (delivery) => this.take(delivery), signal),
      this.#ackPauses.repeat(pauses, signal),
    ]);
  }

  /** @param delivery  null: one without a sequence, which cannot be acknowledged */
  take(delivery: Delivery | null): void {
    if (delivery === null) {
      this.deliveries.foreign++;
      return;
    }
    const { identify } = this.#context;
    this.passes.add(delivery, Date.now());
    const found = identify(foundInDelivery(delivery));
    const message = selects(this.settings.plan, delivery.subject) ? found : null;
    if (message === null) this.deliveries.foreign++;
    if (message === undefined) this.#openMessages.pass(delivery.seq, Date.now());
    if (message === null || message === undefined)
      return void delivery.ack().then((isConfirmed) => {
        if (isConfirmed && message === undefined) this.deliveries.markers++;
      });
    const sinceMs = this.deliveries.deliveredMs(message) || message.sentMs;
    this.passes.noteAttempt(delivery.seq, delivery.attempt ?? 1, sinceMs);
    const isFirst = this.deliveries.add(message, delivery, Date.now());
    const ofLimit = this.redeliveryLimits.note(message, delivery, isFirst);
    const [waitMs, isCalm] = [this.settings.shortestWaitMs, this.isAfterFaults(message)];
    if (isFirst && isCalm) this.redeliveryLimits.noteFresh(message, delivery, waitMs);
    if (isFirst) this.#openMessages.add(message, delivery.seq, Date.now());
    const ack = (): void => {
      this.#openMessages.close(message);
      const confirm = this.deliveries.ack(message, Date.now());
      void delivery.ack().then((isConfirmed) => isConfirmed && confirm(Date.now()));
    };
    const nak = (): void => {
      this.redeliveryLimits.noteRefused(message, waitMs, isFirst && isCalm);
      delivery.nak();
    };
    const { attempt = 1 } = delivery;
    if (this.pendingLimit.delays(message, isFirst, { attempt, ack, nak })) return;
    if (this.#ackPauses.has(message)) return this.#ackPauses.send(message, ack);
    const ofUpdate = this.updateCounts.note(message, delivery, isFirst);
    if (ofUpdate !== undefined) this.leftOpen = message;
    const mistake = ofLimit ?? ofUpdate ?? this.#mistakeWith(message, isFirst);
    const note = (cause: Cause, hasFailed: boolean): void => {
      // A backlog that keeps coming must not hide a stall of all other messages.
      if (!this.#withheld().includes(message))
        this.redeliveries[cause].push({ seq: delivery.seq, atMs: Date.now(), hasFailed });
    };
    if (!isFirst) note(this.#refused.delete(message) ? 'a nak' : 'the ack wait', false);
    if (mistake !== undefined && this.left(message) > 0) note(mistake, true);
    if (mistake === undefined) return this.#ackPauses.send(message, ack);
    if (mistake === 'a nak') {
      this.#refused.add(message);
      return nak();
    }
    this.leftOpen = message;
    this.#ignoredMs = Date.now();
    this.redeliveryLimits.noteIgnored(message, delivery, waitMs);
  }

  /** From now on it ignores these messages, as far as that holds up no others. */
  withhold(messages: () => readonly Published[]): void {
    this.#withheld = () => messages().slice(0, this.#withheldMax);
  }

  /** During the faults, its other mistakes need room too. */
  get #withheldMax(): number {
    const limit = minOf(
      this.settings.changes.map((each) =>
        limitOf({ ...this.settings.answer, ...each }, 'max_ack_pending'),
      ),
    );
    return this.#context.disturbances.overMs > 0 ? limit - 1 : Math.floor(limit / 2);
  }

  /** Why it wants this delivery again. Undefined: it acknowledges it. */
  #mistakeWith(message: Published, isFirst: boolean): Cause | undefined {
    const { prng, disturbances } = this.#context;
    const mayReturn = this.isOpen(message) && this.left(message) > 0;
    if (mayReturn && this.#withheld().includes(message)) return 'the ack wait';
    if (!disturbances.areOn)
      return disturbances.overMs > 0 && isFirst && mayReturn ? this.dueMistakes.shift() : undefined;
    if (this.isCareful || (!isFirst && !mayReturn)) return undefined;
    if (mayReturn && this.#keepsOpen(message, isFirst)) return 'the ack wait';
    return MISTAKES[prng.below('mistake', CARELESS_ONE_IN[isFirst ? 'first' : 'again'])];
  }

  /** An ignored message stays open for an ack wait. A new one takes over after half of that, so that the ack floor moves. */
  #keepsOpen(message: Published, isFirst: boolean): boolean {
    const waitMs = Math.max(STEADY_WAIT_NS / 1e6, this.settings.shortestWaitMs);
    return (
      this.keepsOneOpen &&
      Date.now() > this.#ignoredMs + waitMs * (isFirst ? 0.5 : 0.9) &&
      (isFirst || this.left(message) > 1) &&
      minOf(this.settings.pendingLimits) >= KEEPS_ONE_FROM
    );
  }

  /** An update can break what has worked. */
  noteUpdate(): void {
    this.redeliveryLimits.forgetGoodNaks();
    this.dueMistakes = [...MISTAKES];
  }

  /** By when the messages that it has ignored are due again. */
  get ignoredUntilMs(): number {
    return this.#ignoredMs + WAIT_NS_MAX / 1e6;
  }

  isAfterFaults({ sentMs }: Published): boolean {
    const { overMs } = this.#context.disturbances;
    return overMs > 0 && sentMs > overMs;
  }

  isOpen(message: Published): boolean {
    return this.deliveries.ackedMs(message) === Infinity && this.settings.selects(message);
  }

  isOwed(message: Published): boolean {
    return this.isOpen(message) && this.left(message) > 0;
  }

  /** How many more deliveries `max_deliver` allows, if it got all so far. */
  left(message: Published): number {
    return this.deliveries.left(message, this.settings.maxDeliver);
  }

  /**
   * Whether faults, or commits that took longer than an ack wait, can have lost all the deliveries that these messages had left.
   *
   * @param reported  the number of the last delivery, if the consumer was asked
   */
  mayBeUsedUp(messages: readonly Published[], reported?: number): boolean {
    const { limitsDeliveries, isSteady } = this.settings;
    if (!limitsDeliveries) return false;
    const { isUpset } = this.#context.disturbances;
    return [messages, messages.filter((each) => this.isAfterFaults(each))].every((some) => {
      const firstMs = minOf(some.map(({ sentMs }) => sentMs));
      const counts = (fromMs: number, untilMs: number): boolean =>
        untilMs >= firstMs &&
        (!isSteady || isUpset(fromMs, untilMs) || this.#isSlow(fromMs, untilMs));
      return sumOf(some, (message) => this.left(message)) <= this.passes.lost(counts, reported);
    });
  }

  /** The sizes of the gaps in its deliveries that no fault explains: those in which commits were slow, or the others. */
  gapsInCalms({ isSlow }: { readonly isSlow: boolean }): number[] {
    const { isUpset, overMs } = this.#context.disturbances;
    const counts = (fromMs: number, untilMs: number): boolean =>
      ((overMs > 0 && fromMs >= overMs) || !isUpset(fromMs, untilMs)) &&
      this.#isSlow(fromMs, untilMs) === isSlow;
    const numbered = this.settings.isSteady ? this.passes.gaps(counts) : [];
    return [...numbered, ...this.passes.unsent(counts)];
  }

  #isSlow(fromMs: number, untilMs: number): boolean {
    return this.#context.disturbances.isSlow(this.settings.groups, fromMs, untilMs);
  }

  /** A copy, and a stream that has been full by then, can lose any open message. */
  get excessInLoad(): Excess | null {
    const { configs, periods, ledger, subjectOf, mayForgetAck } = this.#context;
    if (originsOf(configs()[0]!).length > 0) return null;
    return this.#openMessages.excess(
      (message, atMs) =>
        mayForgetAck(message.sentMs, atMs) && this.deliveries.deliveredMs(message) <= atMs,
      (atMs) => mayHaveOverflowed(periodsUntil(periods(), atMs), ledger.messages, subjectOf),
    );
  }

  /** Each delivery that it got can have had a nak, and others may have been lost. A new leader shortens a wait. */
  #staysPending(message: Published, seq: number, atMs: number): boolean {
    const ageMs = atMs - message.sentMs;
    const lostMax = 1 + Math.floor(ageMs / (this.settings.shortestWaitMs / 2));
    return (
      ageMs < this.settings.lifeMs(message.sentMs, atMs) &&
      atMs < this.#context.releasedMs(seq, message) &&
      (!this.settings.limitsDeliveries || this.left(message) > lostMax)
    );
  }
}

/**
 * A durable consumer, and a worker that acknowledges, refuses and ignores its messages. After the
 * faults every replica has the consumer. It delivers each message of its stream until
 * the worker has acknowledged it, and then has no work left.
 */
import { randomUUID } from 'node:crypto';
import { getOrInsert, maxOf, minOf, sumOf } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { numberOf, objectOf, type Json } from '../../base/json.js';
import { counted, grouped } from '../../base/text.js';
import { passes, poll } from '../../io/waits.js';
import { API_ERROR } from '../../nats/assumptions.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { consumeUntil, type Delivery } from '../../nats/jetstream/consume.js';
import { apiErrorOf } from '../../nats/jetstream/requests.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { hasSources, limitOf, originsOf } from '../config.js';
import { foundInDelivery, SIZE_MIN, type Published } from '../ledger.js';
import { CLOCK_SLACK_MS } from '../limits.js';
import { mayHaveOverflowed } from '../reach.js';
import { countedParts, proven, shareOf, THOUSANDTHS, type Obstacle } from '../symptoms.js';
import { AckPauses } from './ack-pauses.js';
import {
  DELIVERIES_UNREACHED,
  selects,
  STEADY_WAIT_NS,
  WAIT_NS_MAX,
  type ConsumerPlan,
} from './consumer-config.js';
import { drawConsumerChanges, type Extent } from './consumer-changes.js';
import { ConsumerReplicas, stateOf } from './consumer-replicas.js';
import { Deliveries, type ReplicaState } from './deliveries.js';
import { FlowControl } from './flow-control.js';
import { LongPull, type Probe } from './long-pull.js';
import { skippedMarkers } from './marker-skips.js';
import { OpenMessages } from './open-messages.js';
import { Passes } from './passes.js';
import { PendingLimit, type Excess } from './pending-limit.js';
import { FILLED_MAX, FOR_THE_DELIVERY, probesOf, subjectsFor, type Probing } from './probes.js';
import { RedeliveryLimits, type Cause } from './redelivery-limits.js';
import type { Attempt, Changeable, Client, Context, Seen } from './workload.js';

/** A new leader of a consumer may briefly report no work. After this time its report is final. */
export const FINAL_AFTER_MS = 3_000;
/** Of this many deliveries during the faults, one is ignored and one is refused. */
const CARELESS_ONE_IN = { first: 20, again: 4 };
/** An election loses confirmations in a row. After the faults, this many lapses are no chance. */
const LAPSES_MAX = 10;
/** It also loses deliveries in a row, and may outlast the faults. */
const DROPPED_MIN = { gaps: 4, deliveries: 10 };
/** Under a lower `max_ack_pending`, a worker that always has an open message would hardly get on. */
const KEEPS_ONE_FROM = 10;
const DEFAULT_PENDING_LIMIT = 1_000;
/** A longer wait is an incident. */
const FOR_A_REDELIVERY = { withinMs: 3_000 + WAIT_NS_MAX / 1e6, everyMs: 20 };
export const WAITING_PULL = 'a waiting pull of the consumer ';
export const SINGLE_PUSHES = 'single pushes of the consumer ';
export const OPEN_AT_FAULTS = 'an open message at each fault';
export const CONSUMER_KEY = "the consumers' ";

export interface ConsumerResult {
  readonly name: string;
  /** Different messages, and further deliveries of them. */
  readonly delivered: number;
  readonly redelivered: number;
  /** Messages whose acknowledgement the servers confirmed. */
  readonly confirmed: number;
  /** Those of them that came again. In a pass, a fault explains that. */
  readonly repeated: number;
  /** Messages that the worker never acknowledged. In a pass, they were removed or used up. */
  readonly missed: number;
}

const MISTAKES: readonly Cause[] = ['the ack wait', 'a nak'];

export class TestedConsumer implements Client, Changeable {
  readonly name: string;
  readonly sent: Json & { readonly durable_name: string };
  /** The same as the servers confirmed it. */
  answer: Json = {};
  /** Its worker acknowledges each delivery of the load at once. */
  isCareful = false;
  /** Each redelivery, and as a failure each delivery after which it owes one. */
  readonly redeliveries: Record<Cause, (Attempt & { readonly seq: number })[]> = {
    'the ack wait': [],
    'a nak': [],
  };
  /** The messages that its worker has refused last time. */
  readonly #refused = new Set<Published>();
  /** The mistakes that its worker has yet to make since the faults, or since the latest update. */
  #dueMistakes = [...MISTAKES];
  /** Its worker always has an open message during the faults. */
  #keepsOneOpen = false;
  /** When it last ignored a delivery. */
  #ignoredMs = 0;
  #withheld: () => readonly Published[] = () => [];
  /** The changes that its replicas may have, the confirmed ones first. */
  #changes: readonly Json[] = [{}];
  /** An update without an answer may still happen, so only the same one follows it. */
  #repeated: Json | null = null;
  /** The message that its worker has ignored last. */
  #leftOpen: Published | null = null;
  /** When the latest update was confirmed. */
  #changedMs = 0;
  readonly #plan: ConsumerPlan;
  readonly #context: Context;
  readonly #title: string;
  readonly #group: ConsumerReplicas;
  readonly #deliveries: Deliveries;
  readonly #passes = new Passes();
  readonly #redeliveryLimits: RedeliveryLimits;
  readonly #pendingLimit = new PendingLimit();
  readonly #openMessages: OpenMessages;
  readonly #ackPauses = new AckPauses();
  readonly #flowControl = new FlowControl();
  /** By reading: the result of `newestMsOf`. */
  readonly #newestMs = new Map<Seen['held'], number>();
  /** Null: it has no worker, or takes no such pull. */
  #longPull: LongPull | null = null;
  /** What the latest probes of that pull have covered. */
  #probed: 'nothing' | 'new messages' | 'open messages' = 'nothing';
  /** Since when it has reported no work although it owes a message; null: it does not. */
  #idleSinceMs: number | null = null;

  constructor(plan: ConsumerPlan, context: Context) {
    const { name, config } = plan;
    this.name = name;
    const push = Boolean(config['deliver_subject']) && {
      deliver_subject: `_INBOX.${randomUUID()}`,
    };
    this.sent = { ...config, ...push, durable_name: name };
    this.#deliveries = new Deliveries(
      !hasSources(context.configs()[0]!),
      config['flow_control'] === true,
    );
    this.#redeliveryLimits = new RedeliveryLimits(limitOf(config, 'max_deliver'));
    this.#plan = plan;
    this.#context = context;
    this.#title = `its consumer ${name}`;
    this.#group = new ConsumerReplicas(name, this.#title, context);
    // No update raises the limit.
    this.#openMessages = new OpenMessages(this.#pendingLimitAfter({}), (message, seq, atMs) =>
      this.#staysPending(message, seq, atMs),
    );
  }

  /** Its configuration, as it is in every run. */
  get planned(): Json {
    return this.#plan.config;
  }

  get untested(): string[] {
    const isPendingSet = this.#pendingLimitAfter({}) < Infinity;
    const hasWaited = this.#probed !== 'nothing';
    const wasFilled = this.#probed === 'open messages' && maxOf(this.#pendingLimits) <= FILLED_MAX;
    const { disturbances, stream } = this.#context;
    const { isStruck } = disturbances;
    return [
      !disturbances.startsMsOf(stream).every((atMs) => this.#deliveries.hadOpen(atMs)) &&
        OPEN_AT_FAULTS,
      this.#repeated !== null && `other updates of the consumer ${this.name} (one has failed)`,
      (!hasWaited || this.#longPull!.hasSkipped) &&
        `${this.#isPush ? SINGLE_PUSHES : WAITING_PULL}${this.name}`,
      hasWaited &&
        (this.#probed === 'new messages' || !this.#pendingLimit.hasReturned) &&
        `${CONSUMER_KEY}redeliveries to an idle worker`,
      this.sent['flow_control'] === true &&
        !this.#flowControl.wasTested(isStruck) &&
        `${CONSUMER_KEY}flow_control`,
      this.#redeliveryLimits.doubtsNaks && `${CONSUMER_KEY}naks`,
      this.#limitsDeliveries && !this.#redeliveryLimits.isReached && `${CONSUMER_KEY}max_deliver`,
      isPendingSet && !this.#pendingLimit.isReached && `${CONSUMER_KEY}max_ack_pending`,
      hasWaited &&
        this.#pendingLimit.isReached &&
        !wasFilled &&
        `${CONSUMER_KEY}max_ack_pending with an idle worker`,
    ].filter((topic) => topic !== false);
  }

  /** Whether a delivery to its waiting worker took long, and still came. */
  get wasLate(): boolean {
    return this.#longPull?.wasLate === true;
  }

  /** By when the messages that its worker has ignored are due again. */
  get #ignoredUntilMs(): number {
    return this.#ignoredMs + WAIT_NS_MAX / 1e6;
  }

  get #isPush(): boolean {
    return Boolean(this.sent['deliver_subject']);
  }

  get confirmed(): number {
    return this.#deliveries.confirmed;
  }

  /** An ack wait that its worker has caused is no stall. */
  get progress(): number {
    return this.confirmed + Math.min(Date.now(), this.#ignoredUntilMs);
  }

  get delivered(): number {
    return this.#deliveries.messages;
  }

  get firstDeliveriesMs(): ReadonlyMap<Published, number> {
    return this.#deliveries.firstsMs;
  }

  get acknowledgements(): readonly Attempt[] {
    return this.#deliveries.acks;
  }

  get deliveredSeqs(): ReadonlyMap<Published, number> {
    return this.#deliveries.seqs;
  }

  /** @param published  to its stream, or to the streams that it copies */
  resultOf(published: readonly Published[]): ConsumerResult {
    const { messages: delivered, total, confirmed, repeated, newest } = this.#deliveries;
    const { length: missed } = published.filter(
      (message) =>
        (message.seq !== null || message.wasRead === true) &&
        message.sentMs < newest.sentMs &&
        this.#isOpen(message) &&
        !this.#redeliveryLimits.isGivenUp(message),
    );
    const { name } = this;
    return { name, delivered, redelivered: total - delivered, confirmed, repeated, missed };
  }

  /** Errors: timeout, originRefused. */
  async create(): Promise<void> {
    const { admin, stream } = this.#context;
    const created = await withRetries(() => admin.createDurable(stream, this.sent));
    this.answer = objectOf(created['config']);
  }

  /** Other bugs need a consumer that has finished its work, so the seeds take turns. */
  prepare(seed: number): void {
    this.#keepsOneOpen = seed % 2 === 1;
  }

  /** An update has to keep an open message. A repeat of the confirmed ones counts too, once a later one has come. */
  async leaveOneOpen(): Promise<void> {
    const [subject] = subjectsFor(this.#context, (message) => this.selects(message));
    if (subject === undefined) return;
    this.#dueMistakes = ['the ack wait'];
    const sent = await this.#context.publisher.publish(subject, SIZE_MIN);
    await poll(FOR_THE_DELIVERY, () => sent.seq === null || this.#deliveries.deliveredMs(sent) > 0);
  }

  /** The message that was open at an update has to come again, without the help of a new one. */
  async stillOpen(): Promise<Obstacle | null> {
    const message = this.#leftOpen;
    if (message === null || !this.#hasSpareDelivery) return null;
    const seq = this.deliveredSeqs.get(message)!;
    const hasReturned = await poll(FOR_A_REDELIVERY, () => !this.#isOwed(message));
    if (hasReturned || !(await this.#isHeld(seq))) return null;
    const text = `${this.#title} has not delivered ${grouped(seq)} again, which was open at its update`;
    return {
      symptom: 'undelivered',
      amount: 1,
      parts: ['redeliveries'],
      consumer: this.name,
      text,
    };
  }

  async change(extent: Extent): Promise<void> {
    const { admin, stream, prng } = this.#context;
    const [confirmed = {}] = this.#changes;
    const repeated = this.#repeated;
    const changes = repeated ?? {
      ...confirmed,
      ...drawConsumerChanges(prng, { sent: this.sent, answer: this.answer, confirmed }, extent),
    };
    [this.#changes, this.#repeated] = [[confirmed, changes], changes];
    await admin.createDurable(stream, { ...this.sent, ...changes }, true);
    [this.#changes, this.#repeated] = [[changes], repeated];
    this.#changedMs = Date.now();
    this.#redeliveryLimits.forgetGoodNaks();
    this.#dueMistakes = [...MISTAKES];
  }

  /** Resolves after the signal. */
  async serve(admin: JetStreamAdmin, signal: AbortSignal): Promise<void> {
    const longPull = new LongPull();
    if (LongPull.fits(this.answer)) this.#longPull = longPull;
    const consumer = {
      stream: this.#context.stream,
      config: this.answer,
      nextMs: longPull.nextMs,
      onFlowControl: () => this.#flowControl.note(Date.now()),
    };
    const pauses = {
      limit: this.#pendingLimitAfter({}),
      waitMs: this.#shortestWaitNs / 1e6,
      isWanted: () => this.#context.disturbances.areOn && !this.isCareful,
    };
    await Promise.all([
      consumeUntil(admin, consumer, (delivery) => this.take(delivery), signal),
      this.#ackPauses.repeat(pauses, signal),
    ]);
  }

  /** A worker that only waits has to get new messages, and redeliveries unless those can be gone by then. */
  async wake(signal: AbortSignal, probing: Probing): Promise<Obstacle | null> {
    if (this.#longPull === null) return null;
    // A redelivery would wake it, too.
    const due = this.#dueMistakes.splice(0);
    await passes(Math.max(0, this.#ignoredUntilMs - Date.now()), signal);
    // No workload runs meanwhile.
    const leavesOpen = this.#hasSpareDelivery && !this.#context.mayHaveReachedLimits();
    const probes = this.#probes(probing, leavesOpen);
    const missed = await this.#longPull.firstMissed(probes, signal);
    if (probes.length > 0) this.#probed = leavesOpen ? 'open messages' : 'new messages';
    this.#dueMistakes = due;
    if (missed === null) return null;
    const text = `${this.#title} ${this.#isPush ? 'pushes' : 'gives a waiting pull'} no ${missed.what}`;
    return {
      symptom: 'undelivered',
      amount: 1,
      parts: [this.#isPush ? 'single pushes' : 'waiting pulls'],
      consumer: this.name,
      text,
    };
  }

  /** Brings it to its limits, and leaves many messages open. The next audit reports the result. */
  async reachLimits(signal: AbortSignal): Promise<void> {
    const { publisher, mayLackMessages } = this.#context;
    const subjects = subjectsFor(this.#context, (message) => this.selects(message));
    if (subjects.length === 0) return;
    const publish = (nth = 0): Promise<Published> =>
      publisher.publish(subjects[nth % subjects.length]!, SIZE_MIN);
    const isStored = async ({ seq }: Published): Promise<boolean> =>
      seq !== null && (!mayLackMessages() || (await this.#isHeld(seq)));
    const due = this.#dueMistakes.splice(0);
    await passes(Math.max(0, this.#ignoredUntilMs - Date.now()), signal);
    const waitMs = this.#shortestWaitNs / 1e6;
    const pendingMs = Math.min(this.#limitsDeliveries ? waitMs : Infinity, this.#lifeMs);
    const limits = this.#pendingLimits;
    const maxDeliver = limitOf(this.sent, 'max_deliver');
    const rules = { limit: maxOf(limits), room: minOf(limits), maxDeliver, waitMs, pendingMs };
    // A message that is used up has to give up its room.
    await this.#redeliveryLimits.reach({ publish, publishOther: () => publish(1), isStored });
    const delivered = (): number => this.delivered;
    await this.#pendingLimit.reach({ ...rules, publish, isStored, delivered }, signal);
    this.#dueMistakes = due;
  }

  /** If a nak has been idle, sends as many as it takes to tell. The next audit reports the result. */
  async tryNaks(): Promise<void> {
    const [subject] = subjectsFor(this.#context, (message) => this.selects(message));
    if (subject === undefined || !this.#redeliveryLimits.doubtsNaks) return;
    const due = this.#dueMistakes;
    await this.#redeliveryLimits.tryNaks(() => {
      this.#dueMistakes = ['a nak'];
      return this.#context.publisher.publish(subject, SIZE_MIN);
    });
    this.#dueMistakes = due;
  }

  /** Those that it may have now. The servers' own limits can lower the default. */
  get #pendingLimits(): number[] {
    const confirmed = limitOf(this.answer, 'max_ack_pending');
    const lowered = confirmed < DEFAULT_PENDING_LIMIT ? confirmed : Infinity;
    return this.#changes.map((each) => Math.min(lowered, this.#pendingLimitAfter(each)));
  }

  /** Its own `max_ack_pending` with these changes, or else that of its stream's `consumer_limits`. */
  #pendingLimitAfter(changes: Json): number {
    const own = { ...this.sent, ...changes };
    const inherited = objectOf(this.#context.configs()[0]!['consumer_limits']);
    return limitOf(numberOf(own['max_ack_pending']) === 0 ? inherited : own, 'max_ack_pending');
  }

  /** How long after its publish a message cannot have expired. */
  get #lifeMs(): number {
    return minOf(
      this.#context.configs().map((each) => limitOf(each, 'max_age') / 1e6 - CLOCK_SLACK_MS),
    );
  }

  /** Each delivery that the worker got can have had a nak, and others may have been lost. A new leader shortens a wait. */
  #staysPending(message: Published, seq: number, atMs: number): boolean {
    const ageMs = atMs - message.sentMs;
    const lostMax = 1 + Math.floor(ageMs / (this.#shortestWaitNs / 2e6));
    return (
      ageMs < this.#lifeMs &&
      atMs < this.#context.releasedMs(seq, message) &&
      (!this.#limitsDeliveries || this.#left(message) > lostMax)
    );
  }

  /** A copy, and a stream that has been full, can lose any open message. */
  get #excessInLoad(): Excess | null {
    const { configs, periods, ledger, subjectOf, mayForgetAck } = this.#context;
    const excess = this.#openMessages.excess(
      (message, atMs) =>
        mayForgetAck(message.sentMs, atMs) && this.#deliveries.deliveredMs(message) <= atMs,
    );
    if (excess === null || originsOf(configs()[0]!).length > 0) return null;
    return mayHaveOverflowed(periods(), ledger.messages, subjectOf) ? null : excess;
  }

  /** Whether its stream gives the message of this sequence now. */
  async #isHeld(seq: number): Promise<boolean> {
    const { admin, stream } = this.#context;
    return (await admin.messageAt(stream, seq).catch(() => null)) !== null;
  }

  /** Before a redelivery, under the settings that it may have. */
  get #shortestWaitNs(): number {
    const configs = [this.answer, ...this.#changes];
    const waits = configs.flatMap((each) => [each['ack_wait'] ?? [], each['backoff'] ?? []].flat());
    return minOf(waits.map((ns) => numberOf(ns)));
  }

  /** Whether `max_deliver` is sure to leave a redelivery to a message that its worker has got once. */
  get #hasSpareDelivery(): boolean {
    const isSteady = this.#shortestWaitNs >= STEADY_WAIT_NS;
    return !this.#limitsDeliveries || (isSteady && limitOf(this.sent, 'max_deliver') > 1);
  }

  #probes(probing: Probing, leavesOpen: boolean): Probe[] {
    const mistakeNext = (cause: Cause): (() => boolean) => {
      const all = this.redeliveries[cause];
      const { length: from } = all;
      this.#dueMistakes = [cause];
      return () => {
        const since = all.slice(from);
        const owed = since.find(({ hasFailed }) => hasFailed);
        return since.some(({ seq, hasFailed }) => !hasFailed && seq === owed?.seq);
      };
    };
    const isMirror = originsOf(this.#context.configs()[0]!).length > 0;
    return probesOf(this.#context, probing, {
      isCopied: isMirror ? (seq) => this.#isHeld(seq) : undefined,
      selects: (message) => this.selects(message),
      hasGot: (message) => this.#deliveries.deliveredMs(message) > 0,
      leavesOpen: leavesOpen
        ? {
            mistakeNext,
            limit: maxOf(this.#pendingLimits),
            fill: (limit, publish) => this.#pendingLimit.fill(limit, publish),
          }
        : null,
    });
  }

  /** @param delivery  null: one without a sequence, which cannot be acknowledged */
  take(delivery: Delivery | null): void {
    if (delivery === null) {
      this.#deliveries.foreign++;
      return;
    }
    const { identify } = this.#context;
    this.#passes.add(delivery, Date.now());
    const found = identify(foundInDelivery(delivery));
    const message = selects(this.#plan, delivery.subject) ? found : null;
    if (message === null) this.#deliveries.foreign++;
    if (message === null || message === undefined)
      return void delivery.ack().then((isConfirmed) => {
        if (isConfirmed && message === undefined) this.#deliveries.markers++;
      });
    const sinceMs = this.#deliveries.deliveredMs(message) || message.sentMs;
    this.#passes.noteAttempt(delivery.seq, delivery.attempt ?? 1, sinceMs);
    const isFirst = this.#deliveries.add(message, delivery, Date.now());
    const ofLimit = this.#redeliveryLimits.note(message, delivery, isFirst);
    const [waitMs, isCalm] = [this.#shortestWaitNs / 1e6, this.#isAfterFaults(message)];
    if (isFirst && isCalm) this.#redeliveryLimits.noteFresh(message, delivery, waitMs);
    if (isFirst) this.#openMessages.add(message, delivery.seq, Date.now());
    const ack = (): void => {
      this.#openMessages.close(message);
      const confirm = this.#deliveries.ack(message, Date.now());
      void delivery.ack().then((isConfirmed) => isConfirmed && confirm(Date.now()));
    };
    const nak = (): void => {
      this.#redeliveryLimits.noteRefused(message, waitMs, isFirst && isCalm);
      delivery.nak();
    };
    const { attempt = 1 } = delivery;
    if (this.#pendingLimit.delays(message, isFirst, { attempt, ack, nak })) return;
    if (this.#ackPauses.has(message)) return this.#ackPauses.send(message, ack);
    const mistake = ofLimit ?? this.#mistakeWith(message, isFirst);
    const note = (cause: Cause, hasFailed: boolean): void => {
      // A backlog that keeps coming must not hide a stall of all other messages.
      if (!this.#withheld().includes(message))
        this.redeliveries[cause].push({ seq: delivery.seq, atMs: Date.now(), hasFailed });
    };
    if (!isFirst) note(this.#refused.delete(message) ? 'a nak' : 'the ack wait', false);
    if (mistake !== undefined && this.#left(message) > 0) note(mistake, true);
    if (mistake === undefined) return this.#ackPauses.send(message, ack);
    if (mistake === 'a nak') {
      this.#refused.add(message);
      return nak();
    }
    this.#leftOpen = message;
    this.#ignoredMs = Date.now();
    this.#redeliveryLimits.noteIgnored(message, delivery, waitMs);
  }

  #isAfterFaults({ sentMs }: Published): boolean {
    const { overMs } = this.#context.disturbances;
    return overMs > 0 && sentMs > overMs;
  }

  /** From now on its worker ignores these messages, as far as that holds up no others. */
  withhold(messages: () => readonly Published[]): void {
    this.#withheld = () => messages().slice(0, this.#withheldMax);
  }

  /** During the faults, its other mistakes need room too. */
  get #withheldMax(): number {
    const limit = minOf(
      this.#changes.map((each) => limitOf({ ...this.answer, ...each }, 'max_ack_pending')),
    );
    return this.#context.disturbances.overMs > 0 ? limit - 1 : Math.floor(limit / 2);
  }

  /** Why its worker wants this delivery again. Undefined: it acknowledges it. */
  #mistakeWith(message: Published, isFirst: boolean): Cause | undefined {
    const { prng, disturbances } = this.#context;
    const mayReturn = this.#isOpen(message) && this.#left(message) > 0;
    if (mayReturn && this.#withheld().includes(message)) return 'the ack wait';
    if (!disturbances.areOn)
      return disturbances.overMs > 0 && isFirst && mayReturn
        ? this.#dueMistakes.shift()
        : undefined;
    if (this.isCareful || (!isFirst && !mayReturn)) return undefined;
    if (mayReturn && this.#keepsOpen(message, isFirst)) return 'the ack wait';
    return MISTAKES[prng.below('mistake', CARELESS_ONE_IN[isFirst ? 'first' : 'again'])];
  }

  /** An ignored message stays open for an ack wait. A new one takes over after half of that, so that the ack floor moves. */
  #keepsOpen(message: Published, isFirst: boolean): boolean {
    const waitMs = Math.max(STEADY_WAIT_NS, this.#shortestWaitNs) / 1e6;
    return (
      this.#keepsOneOpen &&
      Date.now() > this.#ignoredMs + waitMs * (isFirst ? 0.5 : 0.9) &&
      (isFirst || this.#left(message) > 1) &&
      minOf(this.#pendingLimits) >= KEEPS_ONE_FROM
    );
  }

  selects(message: Published): boolean {
    const subject = this.#context.subjectOf(message);
    return subject !== null && selects(this.#plan, subject);
  }

  /** When its worker first acknowledged a message. Infinite: never. */
  ackedMs(message: Published): number {
    return this.#deliveries.ackedMs(message);
  }

  async audit(seen: Seen): Promise<Obstacle[]> {
    const { admin, stream } = this.#context;
    const open: readonly (Obstacle | null)[] = await admin
      .consumerInfo(stream, this.name)
      .then(async (info) => {
        // The others may publish, and then it has work that this info does not show.
        const ofReplicas = await this.#replicas(seen.held, info);
        return [await this.#open(seen.held, info), await this.#unconfirmed(), ...ofReplicas];
      })
      .catch((error: unknown) => [this.#failure(error)]);
    const owed = [
      ...this.#passedOver(seen),
      ...this.#skippedMarkers(seen),
      ...this.#dropped(),
      ...open.filter((each) => each !== null),
    ];
    return [
      ...this.wrongDeliveries(seen),
      ...owed.map((each) => ({ ...each, consumer: this.name })),
    ];
  }

  /** What its deliveries so far prove by themselves. */
  wrongDeliveries(seen: Seen): Obstacle[] {
    const { mayForgetAck: mayForget, refetchRule, disturbances } = this.#context;
    const mayCopyAgain = refetchRule();
    const { isUpset, isHeld, passedUntilMs, overMs } = disturbances;
    const excuses = { mayForget, mayCopyAgain, isUpset, isHeld, passedUntilMs, overMs };
    const wrong = [
      ...this.#deliveries.audit(this.#title, excuses, seen),
      ...this.#redeliveryLimits.obstacles(this.#title),
      ...this.#pendingLimit.obstacles(this.#title, this.#excessInLoad),
    ];
    return wrong.map((each) => ({ ...each, consumer: this.name }));
  }

  /** What it shows without a new message. */
  async inspect(held: Seen['held']): Promise<Obstacle | null> {
    const { admin, stream } = this.#context;
    const obstacle = await admin
      .consumerInfo(stream, this.name)
      .then(async (info) => {
        const own = (await this.#owed(held, info)) ?? this.#unfinished(info);
        return own ?? (await this.#replicas(held, info))[0] ?? null;
      })
      .catch((error: unknown) => this.#failure(error));
    return obstacle && { ...obstacle, consumer: this.name };
  }

  /** A copy may never have got a message, so only the messages of publishers count. */
  #passedOver({ held, removedMs, found }: Seen): Obstacle[] {
    const { configs, ledger } = this.#context;
    if (originsOf(configs()[0]!).length > 0) return [];
    const seqOf = (message: Published): number | null => message.seq ?? found.get(message) ?? null;
    const missed = ledger.messages.filter((message) => {
      const seq = seqOf(message);
      return (
        seq !== null &&
        this.#isOwed(message) &&
        !held.has(seq) &&
        removedMs(seq) < Infinity &&
        this.#passes.dueMs(seq, this.#deliveries.deliveredMs(message)) < removedMs(seq)
      );
    });
    if (missed.length === 0 || this.#mayBeUsedUp(missed)) return [];
    const what = `${counted(missed.length, 'message')} that its stream then held`;
    const text = `${this.#title} went on without ${what}, from ${grouped(seqOf(missed[0]!)!)}`;
    return [this.#skipped(missed, text)];
  }

  #skippedMarkers({ markers }: Seen): Obstacle[] {
    const own = new Map([...markers].filter(([, { subject }]) => selects(this.#plan, subject)));
    const skipped = skippedMarkers(this.#context, own, this.#passes.jumps);
    return proven('skipped', 'delete markers', skipped, (seq, amount) => {
      const what = `${counted(amount, 'delete marker')} that its stream then held`;
      return `${this.#title} went on without ${what}, from ${grouped(seq)}`;
    });
  }

  /** Redeliveries make up for them, but each has cost an ack wait, and one of `max_deliver`. */
  #dropped(): Obstacle[] {
    const { isUpset, overMs } = this.#context.disturbances;
    const isCalm = (fromMs: number, untilMs: number): boolean =>
      (overMs > 0 && fromMs >= overMs) || !isUpset(fromMs, untilMs);
    const numbered = this.#shortestWaitNs < STEADY_WAIT_NS ? [] : this.#passes.gaps(isCalm);
    const gaps = [...numbered, ...this.#passes.unsent(isCalm)];
    const count = sumOf(gaps, (each) => each);
    if (gaps.length < DROPPED_MIN.gaps || count < DROPPED_MIN.deliveries) return [];
    const text = `${this.#title} counted ${grouped(count)} deliveries that never came, and no fault explains that`;
    const amount = Math.ceil((THOUSANDTHS * count) / (count + this.#deliveries.total));
    return [{ symptom: 'undelivered', amount, parts: ['lost deliveries'], isFinal: true, text }];
  }

  #skipped(messages: readonly Published[], text: string): Obstacle {
    const hasCome = (message: Published): boolean => this.#deliveries.deliveredMs(message) > 0;
    const kinds = messages.map((each) => (hasCome(each) ? 'redeliveries' : 'first deliveries'));
    return {
      symptom: 'skipped',
      amount: messages.length,
      ...countedParts(kinds),
      isFinal: true,
      text,
    };
  }

  #isOpen(message: Published): boolean {
    return this.ackedMs(message) === Infinity && this.selects(message);
  }

  #isOwed(message: Published): boolean {
    return this.#isOpen(message) && this.#left(message) > 0;
  }

  #owedOf(held: Seen['held']): number[] {
    return [...held].flatMap(([seq, message]) => (message && this.#isOwed(message) ? seq : []));
  }

  /** How many more deliveries `max_deliver` allows, if the worker got all so far. */
  #left(message: Published): number {
    return this.#deliveries.left(message, limitOf(this.sent, 'max_deliver'));
  }

  get #limitsDeliveries(): boolean {
    return limitOf(this.sent, 'max_deliver') < DELIVERIES_UNREACHED;
  }

  /** Whether faults, or an ack wait that is shorter than a commit, can have lost all the deliveries that these messages had left. */
  #mayBeUsedUp(messages: readonly Published[], reported?: number): boolean {
    if (!this.#limitsDeliveries) return false;
    const { isUpset } = this.#context.disturbances;
    const isSteady = this.#shortestWaitNs >= STEADY_WAIT_NS;
    return [messages, messages.filter((each) => this.#isAfterFaults(each))].every((some) => {
      const firstMs = minOf(some.map(({ sentMs }) => sentMs));
      const counts = (fromMs: number, untilMs: number): boolean =>
        untilMs >= firstMs && (!isSteady || isUpset(fromMs, untilMs));
      return sumOf(some, (message) => this.#left(message)) <= this.#passes.lost(counts, reported);
    });
  }

  async #open(held: Seen['held'], info: Json): Promise<Obstacle | null> {
    const { mark, disturbances, ledger } = this.#context;
    const dueMs = getOrInsert(this.#newestMs, held, () => this.#newestMsOf(held));
    const owed = await this.#owed(this.#withLater(held), info);
    if (owed !== null) return owed;
    const { sentMs: deliveredMs } = this.#deliveries.newest;
    if (deliveredMs < dueMs) {
      // A limit has removed all that it owed, so it gets new messages.
      await mark();
      const what =
        deliveredMs < disturbances.overMs
          ? 'nothing since the faults'
          : 'none of its latest messages';
      const text = `${this.#title} has delivered ${what}`;
      const { length: amount } = ledger.messages.filter(
        (each) => each.sentMs >= Math.max(disturbances.overMs, deliveredMs) && this.selects(each),
      );
      return { symptom: 'undelivered', amount: amount || 1, parts: ['deliveries'], text };
    }
    return this.#unfinished(info);
  }

  /** When the last message for it was sent before a reading. Only that one or a later one shows that it still delivers. */
  #newestMsOf(held: Seen['held']): number {
    const { publisher, disturbances } = this.#context;
    const timesMs = [...held.values(), ...publisher.markers].flatMap((each) =>
      each !== null && this.selects(each) ? each.sentMs : [],
    );
    return maxOf([disturbances.overMs, ...timesMs]);
  }

  /** Adds what it has delivered beyond a reading. Its worker may want those messages again too. */
  #withLater(held: Seen['held']): Seen['held'] {
    const { overMs } = this.#context.disturbances;
    const last = maxOf(held.keys());
    const later = [...this.#deliveries.seqs]
      .filter(([{ sentMs }, seq]) => seq > last && sentMs >= overMs)
      .map(([message, seq]) => [seq, message] as const)
      .sort(([one], [other]) => one - other);
    return new Map([...held, ...later]);
  }

  async #unconfirmed(): Promise<Obstacle | null> {
    const { mark, disturbances } = this.#context;
    if (this.#deliveries.newest.sentMs < disturbances.overMs) return null;
    const { lapses } = this.#deliveries.confirmationsSince(disturbances.overMs);
    const { hasAny } = this.#deliveries.confirmationsSince(
      Math.max(disturbances.overMs, this.#changedMs),
    );
    if (!hasAny) await mark();
    if (!hasAny || lapses >= LAPSES_MAX) {
      const which = hasAny
        ? 'only some acknowledgements since the faults'
        : 'no acknowledgement of its latest first deliveries';
      const text = `${this.#title} has confirmed ${which}`;
      const acks = this.#deliveries.acks.filter(({ atMs }) => atMs >= disturbances.overMs);
      const amount = hasAny ? shareOf(acks, ({ hasFailed }) => hasFailed) : THOUSANDTHS;
      return { symptom: 'unavailable', amount, parts: ['acknowledgements'], text };
    }
    return null;
  }

  /** A leader drops a message that is removed or used up, and does not tell its followers. */
  get mayDrop(): boolean {
    return this.#context.mayLackMessages() || this.#limitsDeliveries;
  }

  /** What its replicas lack. Their states can be compared only when it has no work left. */
  async #replicas(held: Seen['held'], info: Json): Promise<Obstacle[]> {
    const [waiting, unacked] = workOf(info);
    // Its count of waiting messages may be wrong.
    const isIdle = unacked === 0 && (waiting === 0 || this.#owedOf(held).length === 0);
    const behind = await this.#group.behind(info);
    const { mayDrop } = this;
    const unknownTo = (state: ReplicaState): number =>
      this.#deliveries.unknownTo(state, mayDrop, stateOf(info));
    const states =
      behind === null && isIdle
        ? [await this.#group.forgetful(unknownTo), await this.#group.ahead()]
        : [];
    const outdated = await this.#group.outdated(this.sent, this.answer, this.#changes);
    return [behind, ...states, outdated].filter((each) => each !== null);
  }

  /** Null: it has no work left. */
  #unfinished(info: Json): Obstacle | null {
    const [waiting, unacked] = workOf(info);
    if (waiting + unacked === 0) return null;
    const counts = `${grouped(waiting)} waiting and ${grouped(unacked)} unacknowledged`;
    const text = `${this.#title} reports messages that it does not deliver: ${counts}`;
    return { symptom: 'undelivered', amount: waiting + unacked, parts: ['counts'], text };
  }

  async #owed(held: Seen['held'], info: Json): Promise<Obstacle | null> {
    const { admin, stream, mayLackMessages } = this.#context;
    const isIdle = workOf(info).every((count) => count === 0);
    const idleSinceMs = isIdle ? (this.#idleSinceMs ?? performance.now()) : null;
    this.#idleSinceMs = null;
    const owed = this.#owedOf(held);
    // A limit may have removed some of them since.
    const seq = mayLackMessages() ? await admin.firstStored(stream, owed) : (owed[0] ?? null);
    if (seq === null) return null;
    const stored = owed.slice(owed.indexOf(seq)).map((each) => held.get(each)!);
    const { lastDeliverySeq } = stateOf(info);
    if (isIdle && this.#mayBeUsedUp(stored, lastDeliverySeq)) return null;
    this.#idleSinceMs = idleSinceMs;
    const amount = stored.length;
    const lacks = `${counted(amount, 'message')}, from ${grouped(seq)}`;
    if (performance.now() - (idleSinceMs ?? Infinity) <= FINAL_AFTER_MS)
      return {
        symptom: 'undelivered',
        amount,
        parts: ['deliveries'],
        text: `${this.#title} has not delivered ${lacks}`,
      };
    // No wait can bring a skipped message, but a limit could remove it and so hide the loss.
    const text = `${this.#title} has no work left, and its worker never acknowledged ${lacks}`;
    return this.#skipped(stored, text);
  }

  /** The servers of its stream that do not have it. Errors: timeout. */
  absentFrom(): Promise<string[]> {
    return this.#group.absentFrom();
  }

  #failure(error: unknown): Obstacle {
    if (apiErrorOf(error) === API_ERROR.consumerNotFound)
      return {
        symptom: 'vanished',
        amount: 1,
        parts: ['every replica'],
        text: `${this.#title} does not exist`,
      };
    const text = `${this.#title} does not answer (${toErrorData(error).message})`;
    return {
      symptom: 'unavailable',
      amount: THOUSANDTHS,
      parts: ['acknowledgements', 'requests'],
      text,
    };
  }
}

function workOf(info: Json): [waiting: number, unacknowledged: number] {
  return [numberOf(info['num_pending']), numberOf(info['num_ack_pending'])];
}

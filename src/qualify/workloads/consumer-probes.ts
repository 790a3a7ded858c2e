/** Probes a consumer after the faults: a waiting pull, its limits, naks, and an open message at an update. */
import { maxOf, minOf } from '../../base/collections.js';
import { grouped } from '../../base/text.js';
import { passes, poll } from '../../io/waits.js';
import { originsOf } from '../config.js';
import { SIZE_MIN, type Published } from '../ledger.js';
import type { Obstacle } from '../symptoms.js';
import { WAIT_NS_MAX } from './consumer-config.js';
import { stateOf } from './consumer-replicas.js';
import type { ConsumerSettings } from './consumer-settings.js';
import type { Probe } from './long-pull.js';
import { FOR_THE_DELIVERY, probesOf, subjectsFor, type Probing } from './probes.js';
import type { Cause } from './redelivery-limits.js';
import type { Worker } from './worker.js';
import type { Context } from './workload.js';

/** A longer wait is an incident. */
const FOR_A_REDELIVERY = { withinMs: 3_000 + WAIT_NS_MAX / 1e6, everyMs: 20 };
/** It can answer a get before it has stored all that is committed. */
const FOR_A_NEW_LEADER_MS = 5_000;

export class ConsumerProbes {
  /** What the latest probes of a waiting pull have covered. */
  covered: 'nothing' | 'new messages' | 'open messages' = 'nothing';
  readonly #settings: ConsumerSettings;
  readonly #worker: Worker;
  readonly #context: Context;

  constructor(settings: ConsumerSettings, worker: Worker, context: Context) {
    this.#settings = settings;
    this.#worker = worker;
    this.#context = context;
  }

  /** Whether a delivery to its waiting worker took long, and still came. */
  get wasLate(): boolean {
    return this.#worker.longPull?.wasLate === true;
  }

  /** An update has to keep an open message. A repeat of the confirmed ones counts too, once a later one has come. */
  async leaveOneOpen(): Promise<void> {
    const [subject] = subjectsFor(this.#context, this.#settings.selects);
    if (subject === undefined) return;
    const { updateCounts } = this.#worker;
    const hasThird = this.#settings.isSteady && this.#settings.maxDeliver > 2;
    this.#worker.dueMistakes = hasThird ? [] : ['the ack wait'];
    if (hasThird) updateCounts.begin();
    await this.#untilDelivered(this.#context.publisher.publish(subject, SIZE_MIN));
    await poll(FOR_THE_DELIVERY, () => !updateCounts.isDue);
    updateCounts.end();
  }

  /** The message that was open at an update has to come again, without the help of a new one. */
  async stillOpen(): Promise<Obstacle | null> {
    const message = this.#worker.leftOpen;
    if (message === null || !this.#settings.hasSpareDelivery) return null;
    const seq = this.#worker.deliveries.seqs.get(message)!;
    const hasReturned = await poll(FOR_A_REDELIVERY, () => !this.#worker.isOwed(message));
    if (hasReturned || !(await this.#isHeld(seq)) || (await this.#mayBeUsedUp([message])))
      return null;
    const text = `${this.#settings.title} has not delivered ${grouped(seq)} again, which was open at its update`;
    return {
      symptom: 'undelivered',
      amount: 1,
      parts: ['redeliveries'],
      consumer: this.#settings.plan.name,
      text,
    };
  }

  /** A worker that only waits has to get new messages, and redeliveries unless those can be gone by then. */
  async wake(signal: AbortSignal, probing: Probing): Promise<Obstacle | null> {
    if (this.#worker.longPull === null) return null;
    // A redelivery would wake it, too.
    const due = this.#worker.dueMistakes.splice(0);
    await passes(Math.max(0, this.#worker.ignoredUntilMs - Date.now()), signal);
    // No workload runs meanwhile.
    const leavesOpen = this.#settings.hasSpareDelivery && !this.#context.mayHaveReachedLimits();
    const probes = this.#probes(probing, leavesOpen);
    const missed = await this.#worker.longPull.firstMissed(probes, signal);
    if (probes.length > 0) this.covered = leavesOpen ? 'open messages' : 'new messages';
    this.#worker.dueMistakes = due;
    if (missed === null) return null;
    const { title, isPush } = this.#settings;
    const text = `${title} ${isPush ? 'pushes' : 'gives a waiting pull'} no ${missed.what}`;
    return {
      symptom: 'undelivered',
      amount: 1,
      parts: [isPush ? 'single pushes' : 'waiting pulls'],
      consumer: this.#settings.plan.name,
      text,
    };
  }

  #probes(probing: Probing, leavesOpen: boolean): Probe[] {
    const mistakeNext = (cause: Cause): (() => boolean) => {
      const all = this.#worker.redeliveries[cause];
      const { length: from } = all;
      this.#worker.dueMistakes = [cause];
      return () => {
        const since = all.slice(from);
        const owed = since.find(({ hasFailed }) => hasFailed);
        return since.some(({ seq, hasFailed }) => !hasFailed && seq === owed?.seq);
      };
    };
    const isMirror = originsOf(this.#context.configs()[0]!).length > 0;
    return probesOf(this.#context, probing, {
      isCopied: isMirror ? (seq) => this.#isHeld(seq) : undefined,
      selects: this.#settings.selects,
      hasGot: (message) => this.#worker.deliveries.deliveredMs(message) > 0,
      leavesOpen: leavesOpen
        ? {
            mistakeNext,
            limit: maxOf(this.#settings.pendingLimits),
            fill: (limit, publish) => this.#worker.pendingLimit.fill(limit, publish),
          }
        : null,
    });
  }

  /** Brings it to its limits, and leaves many messages open. The next audit reports the result. */
  async reachLimits(signal: AbortSignal): Promise<void> {
    const { publisher } = this.#context;
    const subjects = subjectsFor(this.#context, this.#settings.selects);
    if (subjects.length === 0) return;
    const publish = (nth = 0): Promise<Published> =>
      publisher.publish(subjects[nth % subjects.length]!, SIZE_MIN);
    const isStored = (message: Published): Promise<boolean> => this.#isStored(message);
    const due = this.#worker.dueMistakes.splice(0);
    await passes(Math.max(0, this.#worker.ignoredUntilMs - Date.now()), signal);
    const {
      shortestWaitMs: waitMs,
      pendingLimits: limits,
      maxDeliver,
      limitsDeliveries,
    } = this.#settings;
    const lifeMs = this.#settings.lifeMs(Date.now(), Infinity);
    const pendingMs = Math.min(limitsDeliveries ? waitMs : Infinity, lifeMs);
    const rules = { limit: maxOf(limits), room: minOf(limits), maxDeliver, waitMs, pendingMs };
    // A message that is used up has to give up its room.
    await this.#worker.redeliveryLimits.reach({
      publish,
      publishOther: () => this.#untilDelivered(publish(1)),
      publishOpen: async () => {
        this.#worker.dueMistakes = ['the ack wait'];
        await this.#untilDelivered(publish());
        this.#worker.dueMistakes = [];
        await passes(waitMs / 4, signal);
      },
      isStored,
    });
    const delivered = (): number => this.#worker.deliveries.messages;
    const plan = { ...rules, publish, isStored, delivered, mayBeUsedUp: this.#mayBeUsedUp };
    await this.#worker.pendingLimit.reach(plan, signal);
    this.#worker.dueMistakes = due;
  }

  /** If a nak has been idle, sends as many as it takes to tell. The next audit reports the result. */
  async tryNaks(): Promise<void> {
    const [subject] = subjectsFor(this.#context, this.#settings.selects);
    if (subject === undefined || !this.#worker.redeliveryLimits.doubtsNaks) return;
    const due = this.#worker.dueMistakes;
    await this.#worker.redeliveryLimits.tryNaks(() => {
      this.#worker.dueMistakes = ['a nak'];
      return this.#context.publisher.publish(subject, SIZE_MIN);
    });
    this.#worker.dueMistakes = due;
  }

  /** A later check judges one that does not come in time. */
  async #untilDelivered(published: Promise<Published>): Promise<void> {
    const sent = await published;
    await poll(
      FOR_THE_DELIVERY,
      () => sent.seq === null || this.#worker.deliveries.deliveredMs(sent) > 0,
    );
  }

  /** The worker acknowledges each message of a probe in the end, which would excuse its loss from a queue. */
  async #isStored(message: Published): Promise<boolean> {
    const { admin, stream, mayLackMessages } = this.#context;
    const { seq } = message;
    if (seq === null) return false;
    if (!mayLackMessages()) return true;
    const { lostWhileOpen } = this.#worker;
    let isHeld: boolean | null = null;
    const isExplained = async (): Promise<boolean> => {
      isHeld = await admin.messageAt(stream, seq).then(Boolean, () => null);
      return isHeld !== false || !this.#hasToStay(message);
    };
    const withinMs = lostWhileOpen.size > 0 ? 0 : FOR_A_NEW_LEADER_MS;
    if (!(await poll({ withinMs, everyMs: 250 }, isExplained))) lostWhileOpen.add(seq);
    return isHeld === true;
  }

  #hasToStay(message: Published): boolean {
    const { configs, releasedMs, mayHaveReachedLimits } = this.#context;
    return (
      originsOf(configs()[0]!).length === 0 &&
      this.#worker.isOwed(message) &&
      releasedMs(message.seq!, message) === Infinity &&
      !mayHaveReachedLimits()
    );
  }

  readonly #mayBeUsedUp = async (messages: readonly Published[]): Promise<boolean> => {
    const info = await this.#settings.info().catch(() => ({}));
    return this.#worker.mayBeUsedUp(messages, stateOf(info).lastDeliverySeq);
  };

  /** Whether its stream gives the message of this sequence now. */
  async #isHeld(seq: number): Promise<boolean> {
    const { admin, stream } = this.#context;
    return (await admin.messageAt(stream, seq).catch(() => null)) !== null;
  }
}

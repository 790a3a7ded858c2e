/**
 * Judges a tested consumer. After the faults every replica has it. It delivers each message of its stream
 * until the worker has acknowledged it, and then has no work left.
 */
import { getOrInsert, maxOf, sumOf } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { numberOf, type Json } from '../../base/json.js';
import { counted, grouped } from '../../base/text.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { apiErrorOf } from '../../nats/jetstream/requests.js';
import { originsOf } from '../config.js';
import type { Published } from '../ledger.js';
import { countedParts, proven, shareOf, THOUSANDTHS, type Obstacle } from '../symptoms.js';
import { selects } from './consumer-config.js';
import { ConsumerReplicas, stateOf } from './consumer-replicas.js';
import type { ConsumerSettings } from './consumer-settings.js';
import type { ReplicaState } from './deliveries.js';
import { skippedMarkers } from './marker-skips.js';
import type { Worker } from './worker.js';
import type { Context, Seen } from './workload.js';

/** A new leader of a consumer may briefly report no work. After this time its report is final. */
export const FINAL_AFTER_MS = 3_000;
/** An election loses confirmations in a row. After the faults, this many lapses are no chance. */
const LAPSES_MAX = 10;
/** It also loses deliveries in a row, and may outlast the faults. */
const DROPPED_MIN = { gaps: 4, deliveries: 10 };

export class ConsumerChecks {
  readonly #settings: ConsumerSettings;
  readonly #worker: Worker;
  readonly #context: Context;
  readonly #group: ConsumerReplicas;
  /** By reading: the result of `newestMsOf`. */
  readonly #newestMs = new Map<Seen['held'], number>();
  /** Since when it has reported no work although it owes a message; null: it does not. */
  #idleSinceMs: number | null = null;

  constructor(settings: ConsumerSettings, worker: Worker, context: Context) {
    this.#settings = settings;
    this.#worker = worker;
    this.#context = context;
    this.#group = new ConsumerReplicas(settings.plan.name, settings.title, context);
  }

  async obstacles(seen: Seen): Promise<Obstacle[]> {
    const open: readonly (Obstacle | null)[] = await this.#settings
      .info()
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
      ...owed.map((each) => ({ ...each, consumer: this.#settings.plan.name })),
    ];
  }

  /** What its deliveries so far prove by themselves. */
  wrongDeliveries(seen: Seen): Obstacle[] {
    const { mayForgetAck: mayForget, refetchRule, disturbances } = this.#context;
    const mayCopyAgain = refetchRule();
    const { isUpset, isHeld, passedUntilMs, overMs } = disturbances;
    const excuses = { mayForget, mayCopyAgain, isUpset, isHeld, passedUntilMs, overMs };
    const wrong = [
      ...this.#worker.deliveries.audit(this.#settings.title, excuses, seen),
      ...this.#worker.redeliveryLimits.obstacles(this.#settings.title),
      ...this.#worker.updateCounts.obstacles(this.#settings.title),
      ...this.#worker.pendingLimit.obstacles(this.#settings.title, this.#worker.excessInLoad),
      ...proven('lost', 'open messages', [...this.#worker.lostWhileOpen], (seq, amount) => {
        const what = `${counted(amount, 'message')} that the worker of ${this.#settings.title} had left open`;
        return `it has removed ${what}, the first is ${grouped(seq)}`;
      }),
    ];
    return wrong.map((each) => ({ ...each, consumer: this.#settings.plan.name }));
  }

  /** What it shows without a new message. */
  async inspect(held: Seen['held']): Promise<Obstacle | null> {
    const obstacle = await this.#settings
      .info()
      .then(async (info) => {
        const own = (await this.#owed(held, info)) ?? this.#unfinished(info);
        return own ?? (await this.#replicas(held, info))[0] ?? null;
      })
      .catch((error: unknown) => this.#failure(error));
    return obstacle && { ...obstacle, consumer: this.#settings.plan.name };
  }

  /** The servers of its stream that do not have it. Errors: timeout. */
  absentFrom(): Promise<string[]> {
    return this.#group.absentFrom();
  }

  /** A leader drops a message that is removed or used up, and does not tell its followers. */
  get mayDrop(): boolean {
    return this.#context.mayLackMessages() || this.#settings.limitsDeliveries;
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
        this.#worker.isOwed(message) &&
        !held.has(seq) &&
        removedMs(seq) < Infinity &&
        this.#worker.passes.dueMs(seq, this.#worker.deliveries.deliveredMs(message)) <
          removedMs(seq)
      );
    });
    if (missed.length === 0 || this.#worker.mayBeUsedUp(missed)) return [];
    const what = `${counted(missed.length, 'message')} that its stream then held`;
    const text = `${this.#settings.title} went on without ${what}, from ${grouped(seqOf(missed[0]!)!)}`;
    return [this.#skipped(missed, text)];
  }

  #skippedMarkers({ markers }: Seen): Obstacle[] {
    const own = new Map(
      [...markers].filter(([, { subject }]) => selects(this.#settings.plan, subject)),
    );
    const skipped = skippedMarkers(this.#context, own, this.#worker.passes.jumps);
    return proven('skipped', 'delete markers', skipped, (seq, amount) => {
      const what = `${counted(amount, 'delete marker')} that its stream then held`;
      return `${this.#settings.title} went on without ${what}, from ${grouped(seq)}`;
    });
  }

  /** Redeliveries make up for them, but each has cost an ack wait, and one of `max_deliver`. */
  #dropped(): Obstacle[] {
    const gaps = this.#worker.gapsInCalms({ isSlow: false });
    const count = sumOf(gaps, (each) => each);
    if (gaps.length < DROPPED_MIN.gaps || count < DROPPED_MIN.deliveries) return [];
    const text = `${this.#settings.title} counted ${grouped(count)} deliveries that never came, and no fault explains that`;
    const amount = Math.ceil((THOUSANDTHS * count) / (count + this.#worker.deliveries.total));
    return [{ symptom: 'undelivered', amount, parts: ['lost deliveries'], isFinal: true, text }];
  }

  #skipped(messages: readonly Published[], text: string): Obstacle {
    const hasCome = (message: Published): boolean =>
      this.#worker.deliveries.deliveredMs(message) > 0;
    const kinds = messages.map((each) => (hasCome(each) ? 'redeliveries' : 'first deliveries'));
    return {
      symptom: 'skipped',
      amount: messages.length,
      ...countedParts(kinds),
      isFinal: true,
      text,
    };
  }

  #owedOf(held: Seen['held']): number[] {
    return [...held].flatMap(([seq, message]) =>
      message && this.#worker.isOwed(message) ? seq : [],
    );
  }

  async #open(held: Seen['held'], info: Json): Promise<Obstacle | null> {
    const { mark, disturbances, ledger } = this.#context;
    const dueMs = getOrInsert(this.#newestMs, held, () => this.#newestMsOf(held));
    const owed = await this.#owed(this.#withLater(held), info);
    if (owed !== null) return owed;
    const { sentMs: deliveredMs } = this.#worker.deliveries.newest;
    if (deliveredMs < dueMs) {
      // A limit has removed all that it owed, so it gets new messages.
      await mark();
      const what =
        deliveredMs < disturbances.overMs
          ? 'nothing since the faults'
          : 'none of its latest messages';
      const text = `${this.#settings.title} has delivered ${what}`;
      const { length: amount } = ledger.messages.filter(
        (each) =>
          each.sentMs >= Math.max(disturbances.overMs, deliveredMs) && this.#settings.selects(each),
      );
      return { symptom: 'undelivered', amount: amount || 1, parts: ['deliveries'], text };
    }
    return this.#unfinished(info);
  }

  /** When the last message for it was sent before a reading. Only that one or a later one shows that it still delivers. */
  #newestMsOf(held: Seen['held']): number {
    const { publisher, disturbances } = this.#context;
    const timesMs = [...held.values(), ...publisher.markers].flatMap((each) =>
      each !== null && this.#settings.selects(each) ? each.sentMs : [],
    );
    return maxOf([disturbances.overMs, ...timesMs]);
  }

  /** Adds what it has delivered beyond a reading. Its worker may want those messages again too. */
  #withLater(held: Seen['held']): Seen['held'] {
    const { overMs } = this.#context.disturbances;
    const last = maxOf(held.keys());
    const later = [...this.#worker.deliveries.seqs]
      .filter(([{ sentMs }, seq]) => seq > last && sentMs >= overMs)
      .map(([message, seq]) => [seq, message] as const)
      .sort(([one], [other]) => one - other);
    return new Map([...held, ...later]);
  }

  async #unconfirmed(): Promise<Obstacle | null> {
    const { mark, disturbances } = this.#context;
    if (this.#worker.deliveries.newest.sentMs < disturbances.overMs) return null;
    const { lapses } = this.#worker.deliveries.confirmationsSince(disturbances.overMs);
    const { hasAny } = this.#worker.deliveries.confirmationsSince(
      Math.max(disturbances.overMs, this.#settings.changedMs),
    );
    if (!hasAny) await mark();
    if (!hasAny || lapses >= LAPSES_MAX) {
      const which = hasAny
        ? 'only some acknowledgements since the faults'
        : 'no acknowledgement of its latest first deliveries';
      const text = `${this.#settings.title} has confirmed ${which}`;
      const acks = this.#worker.deliveries.acks.filter(({ atMs }) => atMs >= disturbances.overMs);
      const amount = hasAny ? shareOf(acks, ({ hasFailed }) => hasFailed) : THOUSANDTHS;
      return { symptom: 'unavailable', amount, parts: ['acknowledgements'], text };
    }
    return null;
  }

  /** What its replicas lack. Their states can be compared only when it has no work left. */
  async #replicas(held: Seen['held'], info: Json): Promise<Obstacle[]> {
    const [waiting, unacked] = workOf(info);
    // Its count of waiting messages may be wrong.
    const isIdle = unacked === 0 && (waiting === 0 || this.#owedOf(held).length === 0);
    const behind = await this.#group.behind(info);
    const { mayDrop } = this;
    const unknownTo = (state: ReplicaState): number =>
      this.#worker.deliveries.unknownTo(state, mayDrop, stateOf(info));
    const states =
      behind === null && isIdle
        ? [await this.#group.forgetful(unknownTo), await this.#group.ahead()]
        : [];
    const outdated = await this.#group.outdated(
      this.#settings.sent,
      this.#settings.answer,
      this.#settings.changes,
    );
    return [behind, ...states, outdated].filter((each) => each !== null);
  }

  /** Null: it has no work left. */
  #unfinished(info: Json): Obstacle | null {
    const [waiting, unacked] = workOf(info);
    if (waiting + unacked === 0) return null;
    const counts = `${grouped(waiting)} waiting and ${grouped(unacked)} unacknowledged`;
    const text = `${this.#settings.title} reports messages that it does not deliver: ${counts}`;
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
    if (isIdle && this.#worker.mayBeUsedUp(stored, lastDeliverySeq)) return null;
    this.#idleSinceMs = idleSinceMs;
    const amount = stored.length;
    const lacks = `${counted(amount, 'message')}, from ${grouped(seq)}`;
    if (performance.now() - (idleSinceMs ?? Infinity) <= FINAL_AFTER_MS)
      return {
        symptom: 'undelivered',
        amount,
        parts: ['deliveries'],
        text: `${this.#settings.title} has not delivered ${lacks}`,
      };
    // No wait can bring a skipped message, but a limit could remove it and so hide the loss.
    const text = `${this.#settings.title} has no work left, and its worker never acknowledged ${lacks}`;
    return this.#skipped(stored, text);
  }

  #failure(error: unknown): Obstacle {
    if (apiErrorOf(error) === API_ERROR.consumerNotFound)
      return {
        symptom: 'vanished',
        amount: 1,
        parts: ['every replica'],
        text: `${this.#settings.title} does not exist`,
      };
    const text = `${this.#settings.title} does not answer (${toErrorData(error).message})`;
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

/**
 * A durable consumer that is read through the faults. Afterwards it has to exist, and to deliver
 * every acknowledged message that its stream still holds. It may deliver one more than once.
 */
import { toErrorData } from '../base/errors.js';
import { numberOf, objectOf } from '../base/json.js';
import { counted, grouped } from '../base/text.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { pullUntil, type Delivered } from '../nats/jetstream/pull.js';
import { apiErrorOf } from '../nats/jetstream/requests.js';
import { withRetries } from '../nats/jetstream/retry.js';
import { MARKER_HEADER, type Identify, type Published } from './ledger.js';
import type { Obstacle } from './recovery.js';

/** A delivery that a fault has lost is repeated after this time. */
const ACK_WAIT_NS = 2e9;
const BATCH = 1_000;
/** A new leader of a consumer may briefly report no work. After this time its report is final. */
const FINAL_AFTER_MS = 3_000;

export interface ConsumerResult {
  readonly name: string;
  /** Different messages, and further deliveries of them. */
  readonly delivered: number;
  readonly redelivered: number;
}

export class TestedConsumer {
  readonly stream: string;
  readonly name: string;
  batch = BATCH;
  /** When the newest message that it has delivered was sent. */
  newestSentMs = 0;
  readonly #identify: Identify;
  readonly #delivered = new Set<Published>();
  #deliveries = 0;
  #foreign = 0;
  /** Since when it has reported no work although it owes a message; null: it does not. */
  #idleSinceMs: number | null = null;

  constructor(stream: string, name: string, identify: Identify) {
    this.stream = stream;
    this.name = name;
    this.#identify = identify;
  }

  get result(): ConsumerResult {
    const delivered = this.#delivered.size;
    return { name: this.name, delivered, redelivered: this.#deliveries - delivered };
  }

  /** Its deliveries of messages that were never published; null: there was none. */
  get foreign(): Obstacle | null {
    const amount = this.#foreign;
    if (amount === 0) return null;
    const what = `${counted(amount, 'message')} that nobody published`;
    return { symptom: 'changed', amount, text: `its consumer ${this.name} delivered ${what}` };
  }

  /** Errors: timeout, originRefused. */
  async create(admin: JetStreamAdmin): Promise<void> {
    const config = { durable_name: this.name, ack_policy: 'explicit', ack_wait: ACK_WAIT_NS };
    const created = await withRetries(() => admin.createDurable(this.stream, config));
    // The servers' configuration may set a limit.
    this.batch = Math.min(BATCH, numberOf(objectOf(created['config'])['max_batch']) || BATCH);
  }

  /** Resolves after the signal. */
  run(admin: JetStreamAdmin, signal: AbortSignal): Promise<void> {
    return pullUntil(admin, this, (message) => this.take(message), signal);
  }

  take({ subject, data: payload, headers }: Delivered): void {
    const isMarked = headers?.has(MARKER_HEADER) === true;
    const message = this.#identify({ subject, payload, isMarked });
    if (message === null) this.#foreign++;
    if (message === null || message === undefined) return;
    this.newestSentMs = Math.max(this.newestSentMs, message.sentMs);
    this.#delivered.add(message);
    this.#deliveries++;
  }

  /**
   * What keeps it from passing now; null: nothing does.
   *
   * @param held  by sequence, the messages that were found in the stream
   */
  async obstacle(
    admin: Pick<JetStreamAdmin, 'consumerInfo' | 'messageFrom'>,
    held: ReadonlyMap<number, Published | null>,
  ): Promise<Obstacle | null> {
    const title = `its consumer ${this.name}`;
    try {
      const info = await admin.consumerInfo(this.stream, this.name);
      const isIdle = info['num_pending'] === 0 && info['num_ack_pending'] === 0;
      this.#idleSinceMs = isIdle ? (this.#idleSinceMs ?? performance.now()) : null;
      const owed = [...held].flatMap(([seq, message]) =>
        message !== null && this.#isOwed(message) ? seq : [],
      );
      // A limit may have removed some of them since.
      let stored = 0;
      for (const [at, seq] of owed.entries()) {
        if (seq > stored) stored = (await admin.messageFrom(this.stream, seq))?.seq ?? Infinity;
        if (seq !== stored) continue;
        const amount = owed.length - at;
        const lacks = `${counted(amount, 'message')}, from ${grouped(seq)}`;
        if (performance.now() - (this.#idleSinceMs ?? Infinity) > FINAL_AFTER_MS)
          return {
            symptom: 'skipped',
            amount,
            text: `${title} has no work left, and never delivered ${lacks}`,
          };
        return { symptom: 'undelivered', amount, text: `${title} has not delivered ${lacks}` };
      }
      return null;
    } catch (error) {
      return apiErrorOf(error) === API_ERROR.consumerNotFound
        ? { symptom: 'vanished', text: `${title} does not exist` }
        : {
            symptom: 'unavailable',
            text: `${title} does not answer (${toErrorData(error).message})`,
          };
    }
  }

  #isOwed(message: Published): boolean {
    return message.seq !== null && !this.#delivered.has(message);
  }
}

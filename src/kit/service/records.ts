/**
 * What a stream has stored and what clients have acknowledged, as seen from outside the servers.
 * The record keeps a message after the stream has removed it.
 */
import { getOrInsert, setBounded } from '../../base/collections.js';
import { numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { groupedRange } from '../../base/text.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { filtersOf } from '../../testbed/client.js';
import { timestamp } from './clock.js';
import type { StreamMessage } from './messages.js';
import type { ClientProcess } from './proxy/client-process.js';
import type { AckKind, Delivery } from './proxy/protocol.js';

/**
 * How a message became known: the stream returned it, the stream confirmed it to its publisher, or
 * the stream called it a duplicate of a message that may have had another body.
 */
type Source = 'stream' | 'publisher' | 'retry';

/** The limit for one stream. Later messages are known only while the stream holds them. */
const BYTES_MAX = 512 * 1_048_576;
/** An estimate of the memory that a message needs without its body. */
const OVERHEAD_BYTES = 300;
const RANGES_SHOWN = 5;

export class StreamRecord {
  /** Sequences that were given to two messages, as after a stream was created again. */
  readonly reused = new IntervalSet();
  readonly #entries = new Map<number, { message: StreamMessage; source: Source }>();
  readonly #confirmed = new IntervalSet();
  readonly #consumers = new Map<string, ConsumerRecord>();
  #bytes = 0;
  #last = 0;

  /** The highest sequence that was seen. */
  get last(): number {
    return this.#last;
  }

  get messages(): StreamMessage[] {
    return Array.from(this.#entries.values(), ({ message }) => message);
  }

  get consumers(): ConsumerRecord[] {
    return [...this.#consumers.values()];
  }

  consumer(name: string): ConsumerRecord {
    return getOrInsert(this.#consumers, name, () => new ConsumerRecord());
  }

  /** @param info  the server's response to a client that has created or updated a consumer */
  addConsumer(name: string, info: Json, isOfService: boolean): void {
    const consumer = this.consumer(name);
    const start = consumer.creation?.start ?? this.#startOf(info);
    const sinceMs = consumer.creation?.sinceMs ?? Date.now();
    const filters = filtersOf(info);
    const former = filtersOf(consumer.creation?.info ?? info);
    consumer.hasLostFilter ||=
      !filters.includes('>') && former.some((old) => !filters.includes(old));
    consumer.creation = { name, info, isOfService, start, sinceMs };
    consumer.isDeleted = false;
  }

  add(message: StreamMessage, source: Source): void {
    const { seq, body } = message;
    this.#last = Math.max(this.#last, seq);
    if (source === 'publisher') {
      if (this.#confirmed.has(seq)) this.reused.add(seq, seq);
      this.#confirmed.add(seq, seq);
    }
    const known = this.#entries.get(seq);
    if (known === undefined) {
      this.#bytes += body.length + OVERHEAD_BYTES;
      if (this.#bytes > BYTES_MAX) return;
    } else if (source === 'retry') {
      return;
    } else if (known.source !== 'retry') {
      if (Buffer.compare(known.message.body, body) !== 0) this.reused.add(seq, seq);
      // The stream's version counts, because a stream can change the subject and the headers.
      if (source !== 'stream') return;
    }
    this.#entries.set(seq, { message, source });
  }

  #startOf({ config, delivered, created }: Json): number {
    const { deliver_policy: policy, opt_start_seq: seq, opt_start_time: time } = objectOf(config);
    if (policy === 'all') return 1;
    if (policy === 'by_start_sequence') return numberOf(seq);
    const isPast = Date.parse(textOf(time)) <= Date.parse(textOf(created));
    if (policy !== 'new' && policy !== 'last' && !isPast) return Infinity;
    return Math.max(this.#last, numberOf(objectOf(delivered)['stream_seq'])) + 1;
  }
}

interface Creation {
  readonly name: string;
  readonly info: Json;
  readonly isOfService: boolean;
  /** The first consumer of this name had to deliver everything from here; Infinity: not known. */
  readonly start: number;
  /** From this time on it was there. */
  readonly sinceMs: number;
}

/** When an instance of a service has created a consumer, pulled from it or received a message of it. */
export interface Use {
  readonly firstMs: number;
  readonly lastMs: number;
  /** That of the last time. */
  readonly process: Pick<ClientProcess, 'isEnded'>;
}

/** Who has received a message. */
export interface Holder {
  readonly connection: { readonly isOpen: boolean };
  readonly process: ClientProcess;
  readonly sinceMs: number;
  /** What it last said of the message: that it is at work, a nak, or an answer that a fault has lost. */
  readonly said?: 'progress' | 'nak' | 'lost answer';
  /** It has reported progress on this delivery, and its timer may outlive the handler. */
  readonly hasReported?: boolean;
}

/** Upstream: consumer.go, JsAckWaitDefault. */
export const DEFAULT_ACK_WAIT_MS = 30_000;

/** How long the server waits before it delivers a message again. */
export interface Wait {
  readonly cause: 'ack wait' | 'backoff' | 'nak delay';
  readonly ms: number;
}

/** What decides that wait, besides the consumer's configuration. */
interface Timer {
  readonly attempt: number;
  /** When it began. */
  readonly sinceMs: number;
  /** Null: no nak has asked for a delay. */
  readonly delayMs: number | null;
}

export class ConsumerRecord {
  readonly delivered = new IntervalSet();
  readonly acked = new IntervalSet();
  /** Messages whose last delivery a client answered with a nak or a term. */
  readonly refused = new IntervalSet();
  /** Messages whose next delivery lockstep has asked for. */
  readonly hastened = new IntervalSet();
  /** Null: no proxy saw how the consumer was created. */
  creation: Creation | null = null;
  /** Whether a client has deleted it, and none has created it again. */
  isDeleted = false;
  /** Whether an update or a new creation has replaced one of its filters. */
  hasLostFilter = false;
  /** By instance. */
  readonly uses = new Map<string, Use>();
  /** Those of the refused ones that the server has given up, so that it ignores an ack. */
  readonly #terminated = new IntervalSet();
  /** Until the client acknowledges or terminates the message. */
  readonly #holders = new Map<number, Holder>();
  readonly #timers = new Map<number, Timer>();
  /** When the latest acks and terms went on to the server, the oldest first. */
  readonly #finishedMs = new Map<number, number>();
  /** No delivery to a service came before this time. */
  readonly #knownMs = Date.now();
  /** The deliveries that a proxy has seen. */
  #attempts = 0;

  /** Empty if no proxy saw how the consumer was created. */
  get config(): Json {
    return objectOf(this.creation?.info['config']);
  }

  addUse(instance: string, process: Use['process']): void {
    const lastMs = timestamp();
    this.uses.set(instance, {
      firstMs: this.uses.get(instance)?.firstMs ?? lastMs,
      lastMs,
      process,
    });
  }

  addDelivery({ seq, attempt }: Pick<Delivery, 'seq' | 'attempt'>, to: Holder): void {
    this.delivered.add(seq, seq);
    this.refused.remove(seq, seq);
    this.#terminated.remove(seq, seq);
    this.hastened.remove(seq, seq);
    this.#holders.set(seq, to);
    this.addAttempt({ seq, attempt });
  }

  /** The server counts a delivery and begins its next wait, also if the delivery is lost. */
  addAttempt({ seq, attempt }: Pick<Delivery, 'seq' | 'attempt'>): void {
    this.#attempts++;
    this.#timers.set(seq, { attempt, sinceMs: Date.now(), delayMs: null });
  }

  /** The server begins the ack wait again. */
  addProgress(seq: number): void {
    this.#hear(seq, 'progress', 0);
  }

  addAck(seq: number, kind: AckKind, delayMs: number): void {
    if (this.#terminated.has(seq)) return;
    if (kind === 'term') this.#terminated.add(seq, seq);
    if (kind === 'ack') this.acked.add(seq, seq);
    else this.refused.add(seq, seq);
    if (kind === 'nak') this.#hear(seq, 'nak', delayMs);
    else this.#finish(seq);
  }

  /** Whether the ack or term of a message went on to the server at this time or later. */
  isFinishedSince(seq: number, fromMs: number): boolean {
    return (this.#finishedMs.get(seq) ?? -Infinity) >= fromMs;
  }

  addLostAck(seq: number): void {
    const holder = this.#holders.get(seq);
    if (holder?.hasReported === true) this.#holders.set(seq, { ...holder, said: 'lost answer' });
    else this.#holders.delete(seq);
  }

  /** Whether a living process has yet to answer a message that it got at this time or later. */
  isInHandSince(fromMs: number): boolean {
    return [...this.#holders.values()].some(
      ({ process, sinceMs, said = 'progress' }) =>
        !process.isEnded && said === 'progress' && sinceMs >= fromMs,
    );
  }

  /** Who may be working on the message, or has chosen when it comes again; null: nobody. */
  holderOf(seq: number): Holder | null {
    return this.#holders.get(seq) ?? null;
  }

  /**
   * Upstream: consumer.go, checkPending and processNak.
   *
   * @param config  the consumer's present one
   * @param deliveries  how many it has made of all messages. A partition can swallow some before a proxy sees them.
   */
  waitOf(seq: number, config: Json, deliveries = 0): Wait {
    const { attempt = 1, sinceMs = this.#knownMs, delayMs = null } = this.#timers.get(seq) ?? {};
    const { backoff = [] } = config as { backoff?: number[] };
    const ackWaitMs = numberOf(config['ack_wait']) / 1e6;
    const stepsMs = backoff.slice(Math.min(attempt, backoff.length) - 1).map((ns) => ns / 1e6);
    const [ownMs = ackWaitMs, ...laterMs] = stepsMs;
    const firstMs = delayMs === null ? ownMs : delayMs + ownMs - ackWaitMs;
    let dueMs = sinceMs + firstMs;
    if (delayMs !== null && Date.now() < dueMs) return { cause: 'nak delay', ms: firstMs };
    // Once it was due, the server may have made deliveries that were lost. The longest possible step counts.
    let ms = ownMs;
    for (const stepMs of laterMs.slice(0, Math.max(0, deliveries - this.#attempts))) {
      if (Date.now() < dueMs) break;
      dueMs += stepMs;
      ms = Math.max(ms, stepMs);
    }
    return { cause: ms === ackWaitMs ? 'ack wait' : 'backoff', ms };
  }

  #finish(seq: number): void {
    for (const each of [this.#holders, this.#timers, this.#finishedMs]) each.delete(seq);
    setBounded(this.#finishedMs, seq, Date.now());
  }

  #hear(seq: number, said: 'progress' | 'nak', delayMs: number): void {
    const holder = this.#holders.get(seq);
    const hasReported = said === 'progress' || holder?.hasReported === true;
    if (holder !== undefined) this.#holders.set(seq, { ...holder, said, hasReported });
    const { attempt = 1 } = this.#timers.get(seq) ?? {};
    this.#timers.set(seq, { attempt, sinceMs: Date.now(), delayMs: delayMs > 0 ? delayMs : null });
  }
}

/** `seq 1 to 7, 9`. */
export function sequencesText(seqs: IntervalSet): string {
  const ranges = seqs.ranges();
  const more = ranges.length > RANGES_SHOWN ? ' and more' : '';
  return `seq ${ranges.slice(0, RANGES_SHOWN).map(groupedRange).join(', ')}${more}`;
}

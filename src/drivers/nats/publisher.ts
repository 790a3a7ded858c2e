/**
 * Fills a stream of ours with the messages of a made origin, each at its own sequence. Messages are
 * published without waiting, and their acknowledgements are counted. Gaps are made of fillers on a
 * subject that no mirror copies, which are purged once they have taken their sequences. If
 * acknowledgements are missing, the stream is asked how far it has come (stored.ts), because
 * messages of one connection are stored in the order in which they were sent.
 */
import { createInbox, type Msg, type MsgHdrs, type NatsConnection } from 'nats';
import { attempt } from '../../base/errors.js';
import { objectOf } from '../../base/json.js';
import type { OriginContent } from '../origin/content.js';
import { Pace } from '../origin/pace.js';
import { Pauses } from '../../io/pauses.js';
import type { StoredMessage } from '../../core/stream/types.js';
import { headerPairs } from '../../nats/jetstream/batches.js';
import { ByteBudget, PUBLISHED_BESIDE } from '../../nats/jetstream/load-limits.js';
import { headersOf } from '../../nats/jetstream/publish.js';

/** Messages that are not acknowledged yet. */
const WINDOW = 4_096;
/** Messages published in one go. Other work of this thread gets its turn in between. */
const BURST_MAX = 256;
/** One filler in this many asks for an acknowledgement, which covers all fillers before it. */
const FILLERS_AN_ACK = 512;
const FILLER_ACKS = 16;
const LOOK_EVERY_MS = 2;
/** If no acknowledgement comes for this long while some are pending, they may have been lost. */
const SILENT_MS = 2_000;
const RETRY_MS = 100;
const NO_BYTES = new Uint8Array(0);
const DECODER = new TextDecoder();

export interface PublisherOptions {
  readonly connection: NatsConnection;
  readonly content: OriginContent;
  /** Messages a second; null: as fast as the window allows. */
  readonly rate: number | null;
  /** Limit on published bytes; null or omitted: none. */
  readonly bytesPerSecond?: number | null;
  /** Prefix of every subject, so that the stream overlaps no other one on a user's cluster. */
  readonly prefix: string;
  readonly filler: string;
  /** The highest sequence that the stream is known to have; default 0. */
  readonly acknowledged?: number;
  readonly inboxPrefix: string | null;
  /**
   * The stream's last sequence, once nothing that was sent earlier is still in flight. Rejects
   * while no server can answer.
   */
  readonly lastOf: () => Promise<number>;
  readonly purgeFillers: () => Promise<void>;
  readonly now: () => number;
  /** Called once, with the time from which the rate counts. */
  readonly onBegin?: (atMs: number) => void;
  readonly note: (text: string) => void;
}

/** Sequences to be taken next, by messages or by fillers. */
interface Stretch {
  readonly first: number;
  readonly last: number;
  readonly isGap: boolean;
}

export class Publisher {
  readonly #options: PublisherOptions;
  readonly #pace: Pace;
  readonly #budget: ByteBudget;
  readonly #pauses = new Pauses();
  readonly #subjects = new Map<Uint8Array, string>();
  readonly #inbox: string;
  #headers: { readonly bytes: Uint8Array; readonly parsed: MsgHdrs } | null = null;
  /** Number of the current burst. Acknowledgements of an earlier burst do not count. */
  #burst = 0;
  #waiting = 0;
  #heardMs = 0;
  #hasBegun = false;
  #troubled = false;
  #stopped = false;
  #acknowledged: number;

  constructor(options: PublisherOptions) {
    this.#options = options;
    this.#pace = new Pace(options.rate);
    this.#budget = new ByteBudget(options.bytesPerSecond ?? null);
    this.#acknowledged = options.acknowledged ?? 0;
    this.#inbox = createInbox(options.inboxPrefix ?? undefined);
  }

  /** The highest sequence that the stream has acknowledged. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Messages from this number on wait until this is called again. */
  publishUpTo(number: number): void {
    this.#pace.publishUpTo(number);
  }

  /** Stops sending. `run` resolves once everything that was sent has arrived. */
  stop(): void {
    this.#stopped = true;
    this.#pauses.wake();
  }

  /**
   * Resolves once every message is stored. After `stop`, it resolves once every message that was
   * sent is known to be stored. If nothing is heard for too long, the rest count as lost.
   */
  async run(): Promise<void> {
    const { connection, content, purgeFillers } = this.#options;
    const acknowledgements = connection.subscribe(`${this.#inbox}.*.*`, {
      callback: (error, message) => {
        if (error === null) this.#acknowledge(message);
      },
    });
    try {
      let next = (await this.#settled()) + 1;
      while (next <= content.last && !this.#stopped) {
        const stretch = this.#stretchAt(next);
        next = await this.#send(stretch);
        // Purge fillers before the next message. No mirror copies them, but until then there is no
        // gap.
        if (!stretch.isGap) continue;
        if (this.#stopped) await this.#leftGap();
        else if (next > stretch.last) await this.#untilDone(purgeFillers);
      }
      await this.#landed();
    } finally {
      if (!connection.isClosed()) acknowledgements.unsubscribe();
    }
  }

  #stretchAt(seq: number): Stretch {
    const { content } = this.#options;
    const [run] = content.runs({ first: seq, last: content.last });
    if (run!.first === seq) return { first: seq, last: run!.last, isGap: false };
    return { first: seq, last: run!.first - 1, isGap: true };
  }

  /** Returns the next sequence to send: the one after the stretch, or where the stream stands. */
  async #send(stretch: Stretch): Promise<number> {
    this.#burst++;
    this.#waiting = 0;
    this.#troubled = false;
    this.#heardMs = this.#options.now();
    let seq = stretch.first;
    while (!this.#isOver()) {
      if (seq <= stretch.last)
        seq = stretch.isGap ? this.#fill(seq, stretch) : this.#put(seq, stretch);
      else if (this.#waiting === 0) return stretch.last + 1;
      await this.#pause();
    }
    return this.#stopped ? seq : (await this.#settled()) + 1;
  }

  #isOver(): boolean {
    const isSilent = this.#waiting > 0 && this.#options.now() - this.#heardMs > SILENT_MS;
    return this.#stopped || this.#troubled || isSilent;
  }

  /** Publishes as many messages as there is room for and as exist by now. */
  #put(from: number, { last }: Stretch): number {
    const { connection, content, prefix, now } = this.#options;
    const number = content.numberOf(from);
    if (!this.#hasBegun) this.#begin(number);
    const room = Math.min(BURST_MAX, WINDOW - this.#waiting, this.#pace.available(number, now()));
    const end = Math.min(last, from + room - 1);
    // A time in which no acknowledgement was due is no silence.
    if (this.#waiting === 0) this.#heardMs = now();
    let seq = from;
    for (; seq <= end && this.#budget.hasRoom(now()); seq++) {
      const message = content.message(seq);
      this.#budget.take(message.payload.length + PUBLISHED_BESIDE, now());
      connection.publish(`${prefix}${this.#subjectOf(message)}`, message.payload, {
        reply: this.#replyFor(seq),
        ...this.#headersOf(message),
      });
      this.#waiting++;
    }
    return seq;
  }

  #begin(number: number): void {
    const atMs = this.#options.now();
    this.#hasBegun = true;
    this.#pace.begin(atMs, number);
    this.#options.onBegin?.(atMs);
  }

  #fill(from: number, { last }: Stretch): number {
    const { connection, filler, now } = this.#options;
    let seq = from;
    for (; seq <= last && this.#waiting < FILLER_ACKS && this.#budget.hasRoom(now()); seq++) {
      this.#budget.take(PUBLISHED_BESIDE, now());
      if (seq < last && (seq - from + 1) % FILLERS_AN_ACK !== 0) {
        connection.publish(filler, NO_BYTES);
        continue;
      }
      connection.publish(filler, NO_BYTES, { reply: this.#replyFor(seq) });
      this.#waiting++;
    }
    return seq;
  }

  #acknowledge(message: Msg): void {
    const [burst = '', expected = ''] = message.subject.slice(this.#inbox.length + 1).split('.');
    if (Number(burst) !== this.#burst) return;
    this.#waiting--;
    this.#heardMs = this.#options.now();
    const seq = seqOf(message);
    if (seq === null) this.#troubled = true;
    else this.#acknowledged = Math.max(this.#acknowledged, seq);
    // An unexpected sequence means that the message before this one is missing.
    if (seq !== null && seq !== Number(expected)) this.#troubled = true;
    this.#pauses.wake();
  }

  /**
   * Waits for messages in flight. Otherwise they could be stored while the caller reads the stream.
   */
  async #landed(): Promise<void> {
    const { connection, now } = this.#options;
    while (this.#waiting > 0 && !connection.isClosed()) {
      if (now() - this.#heardMs > SILENT_MS) return;
      await this.#pause();
    }
  }

  /**
   * Purges the fillers of an unfinished gap, because they would count as messages of the origin.
   */
  async #leftGap(): Promise<void> {
    await this.#landed();
    // Do not wait for a server that cannot answer now.
    await this.#options.purgeFillers().catch(() => undefined);
  }

  /** The stream's last sequence. Asks until a server answers or the publisher is stopped. */
  async #settled(): Promise<number> {
    let last = this.#acknowledged;
    await this.#untilDone(async () => {
      last = await this.#options.lastOf();
    });
    if (last < this.#acknowledged) {
      const lost = `${last + 1} to ${this.#acknowledged}`;
      this.#options.note(`the origin lost ${lost}, which it had acknowledged`);
    }
    this.#acknowledged = last;
    return last;
  }

  async #untilDone(ask: () => Promise<void>): Promise<void> {
    while (!this.#stopped) {
      try {
        await ask();
        return;
      } catch {
        await this.#pause(RETRY_MS);
      }
    }
  }

  #pause(ms = LOOK_EVERY_MS): Promise<void> {
    return this.#pauses.pause(ms);
  }

  #replyFor(seq: number): string {
    return `${this.#inbox}.${this.#burst}.${seq}`;
  }

  /** A content shares a few arrays between its subjects, so each is decoded only once. */
  #subjectOf({ subject }: StoredMessage): string {
    let text = this.#subjects.get(subject);
    if (text === undefined) {
      text = DECODER.decode(subject);
      this.#subjects.set(subject, text);
    }
    return text;
  }

  #headersOf({ headers: bytes }: StoredMessage): { readonly headers?: MsgHdrs } {
    if (bytes.length === 0) return {};
    if (this.#headers?.bytes !== bytes) {
      this.#headers = { bytes, parsed: headersOf(headerPairs(DECODER.decode(bytes))) };
    }
    return { headers: this.#headers.parsed };
  }
}

/** Null: the server refused the message, or the stream has no leader at this moment. */
function seqOf(message: Msg): number | null {
  const { seq, error } = objectOf(attempt(() => message.json()));
  return error === undefined && typeof seq === 'number' ? seq : null;
}

/**
 * A stream on a server as an origin source. Each consumer is a push consumer of its own, and only
 * the newest one is served. If deliveries are lost, a server restarts or a leader moves, the mirror
 * notices it by delivery numbers and by silence. Nothing here retries, reorders or recreates a
 * consumer.
 */
import { toErrorData } from '../../base/errors.js';
import { MIRROR_SILENCE_MS, ORIGIN_HEARTBEAT_MS } from '../../base/limits.js';
import type { Member } from '../../base/member.js';
import { createPrng } from '../../base/prng.js';
import type { Opening, OriginCommand } from '../../core/mirror/types.js';
import { OriginFaults } from '../origin/faults.js';
import { compareOpenings } from '../origin/service.js';
import type { AddressedFrame, OriginSource, OriginTools } from '../origin/source.js';
import { DeliveryWindow } from '../origin/window.js';
import type { SeqRange, StreamState } from '../../core/stream/types.js';
import { ContentLedger } from '../../run/check/content-ledger.js';
import type { LedgerReport, RecordDigest } from '../../run/types.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import { SegmentWriter, type RawMessage } from '../../nats/jetstream/deliveries.js';
import type { Listening } from '../../nats/jetstream/raw-subscription.js';
import { ByteBudget, RUN_BYTES_A_SECOND } from '../../nats/jetstream/load-limits.js';
import { CLOSE_MS } from '../../nats/jetstream/retry.js';
import { settlesWithin } from '../../io/waits.js';
import { Feed, type Piece } from './feed.js';

/** The state of the stream at the start. */
export interface StartingPoint {
  readonly stream: string;
  readonly state: StreamState;
  /**
   * The last message that exists. Later sequences can be reached only once a new message arrives.
   */
  readonly reachable: number;
}

/**
 * The shortest heartbeat that the server accepts. Upstream: consumer.go,
 * JSConsumerSmallHeartbeatErr.
 */
const HEARTBEAT_MS_MIN = 100;

/** One life of the mirror's consumer. */
interface Served {
  readonly opening: Opening;
  readonly to: Member;
  readonly consumer: string;
  readonly listening: Listening;
  readonly feed: Feed;
  readonly window: DeliveryWindow;
  /** Whether the answer to the consumer was sent, so that deliveries may follow. */
  answered: boolean;
  /** The next sequence to look at, and the delivery number before it. */
  next: number;
  deliverySeq: number;
}

export class LiveOrigin implements OriginSource {
  readonly messages: number;
  readonly last: number;
  firstDeliveryMs: number | null = null;
  handedOut = 0;
  readonly #access: JetStreamAccess;
  readonly #tools: OriginTools;
  readonly #start: StartingPoint;
  readonly #name: string;
  readonly #heartbeatMs: number;
  readonly faults: OriginFaults;
  readonly #writer: SegmentWriter;
  readonly #content: ContentLedger;
  /** Requests that the server has not answered yet. Closing waits for them. */
  readonly #asking = new Set<Promise<void>>();
  /** Limits how much is taken from the server, which waits with the rest. */
  readonly #budget = new ByteBudget(RUN_BYTES_A_SECOND);
  #served: Served | null = null;
  #newest: Opening | null = null;
  /** The answer to the newest consumer, until the next pump sends it. */
  #answer: AddressedFrame | null = null;
  #consumers = 0;
  /** Time of the last pump. */
  #nowMs = 0;

  /** @param name  name of this source, with which the names of its consumers begin */
  constructor(name: string, start: StartingPoint, access: JetStreamAccess, tools: OriginTools) {
    this.#name = name;
    this.faults = new OriginFaults(createPrng(tools.seed).fork('origin faults'));
    this.#start = start;
    this.#access = access;
    access.onRefusal(({ message }) => tools.note(message));
    this.#tools = tools;
    this.last = start.reachable;
    this.messages = start.state.messages;
    this.#heartbeatMs = Math.max(HEARTBEAT_MS_MIN, ORIGIN_HEARTBEAT_MS * tools.timeScale);
    this.#writer = new SegmentWriter(tools.allocate);
    this.#content = new ContentLedger(tools.hasher);
  }

  command(from: Member, command: OriginCommand, nowMs: number): void {
    const { opening } = command;
    switch (command.type) {
      case 'open':
        this.#open(from, opening, Math.max(1, command.startSeq), nowMs);
        return;
      case 'close':
        if (this.#isServed(opening)) this.#forget();
        return;
      case 'credit':
        if (this.#isServed(opening)) this.#served?.window.credit(command.deliverySeq);
    }
  }

  pump(nowMs: number): AddressedFrame[] {
    this.#nowMs = nowMs;
    if (this.faults.hasOpenStalls) {
      const waits = this.#answer !== null || this.#served?.feed.first !== undefined;
      this.faults.waiting(waits ? Number.NEGATIVE_INFINITY : null, nowMs);
    }
    if (this.faults.isStalled(nowMs)) return [];
    const frames = this.#answer === null ? [] : [this.#answer];
    this.#answer = null;
    const served = this.#served;
    if (served === null) return frames;
    served.answered ||= frames.length > 0;
    if (!served.answered) return frames;
    while (this.#serveNext(served, nowMs, frames));
    this.#beat(served, frames);
    return frames;
  }

  nextDueMs(nowMs: number): number | null {
    if (this.faults.isStalled(nowMs)) return this.faults.stalledUntilMs;
    const isHeldBack = this.#served?.feed.first !== undefined && !this.#budget.hasRoom(nowMs);
    return isHeldBack ? this.#budget.dueMs : null;
  }

  /** Deletes the consumer on the server, so that no more deliveries arrive. */
  dropConsumer(): boolean {
    if (this.#served === null) return false;
    this.#remove(this.#served.consumer);
    return true;
  }

  report(): Omit<LedgerReport, 'delivered' | 'passedOver'> {
    const { state, reachable } = this.#start;
    const tail = { first: reachable + 1, last: state.last };
    // A newer message would have taken the mirror past the tail.
    const isOpen = reachable < state.last && this.handedOut <= reachable;
    const blocks = this.#content.blockDigests();
    const strikes = this.faults.struck;
    return { origin: state, sentinel: null, tailGap: isOpen ? tail : null, blocks, strikes };
  }

  records(range: SeqRange): RecordDigest[] {
    return this.#content.records(range);
  }

  /** Leaves nothing on a server that answers. */
  async close(): Promise<void> {
    this.#forget();
    await settlesWithin(CLOSE_MS, Promise.all(this.#asking));
    await this.#access[Symbol.asyncDispose]();
  }

  // Consumers.

  #open(from: Member, opening: Opening, startSeq: number, nowMs: number): void {
    if (this.#newest !== null && compareOpenings(opening, this.#newest) <= 0) return;
    this.#forget();
    this.#newest = opening;
    const refusal = this.faults.takeRefusal(nowMs);
    if (refusal !== null) {
      this.#answer = { to: from, frame: { type: 'refused', opening, error: refusal } };
      return;
    }
    const served = this.#listen(from, opening, startSeq);
    this.#served = served;
    this.#ask(this.#create(served, startSeq));
  }

  #listen(to: Member, opening: Opening, next: number): Served {
    const consumer = `${this.#name}-${++this.#consumers}`;
    const { note, wake } = this.#tools;
    const [writer, content, faults] = [this.#writer, this.#content, this.faults];
    const now = (): number => this.#nowMs;
    const feed = new Feed({ consumer, writer, content, faults, note, now });
    const take = (message: RawMessage): void => {
      feed.take(message);
      wake();
    };
    const listening = this.#access.listen(take, ({ message }) => note(message));
    const window = new DeliveryWindow();
    const progress = { answered: false, next, deliverySeq: 0 };
    return { opening, to, consumer, listening, feed, window, ...progress };
  }

  /** Creates the consumer. Deliveries may arrive before the answer, and then wait in the feed. */
  async #create(served: Served, startSeq: number): Promise<void> {
    const { opening, to, consumer, listening } = served;
    try {
      const { startsAfter, pending } = await this.#access.api.createConsumer(this.#start.stream, {
        name: consumer,
        deliverSubject: listening.subject,
        startSeq,
        heartbeatMs: this.#heartbeatMs,
        inactiveMs: MIRROR_SILENCE_MS,
      });
      // Ask after the consumer exists. If the stream was recreated, this describes the new stream.
      const { name, created, last } = await this.#access.api.stream(this.#start.stream);
      const identity = { name, created };
      if (this.#served !== served) return;
      this.#tools.ledger.passedOver({ first: startSeq, last: startsAfter });
      served.next = startsAfter + 1;
      this.#answer = {
        to,
        frame: { type: 'opened', opening, identity, startsAfter, last, pending },
      };
    } catch (error) {
      if (this.#served !== served) return;
      this.#forget();
      this.#answer = { to, frame: { type: 'refused', opening, error: toErrorData(error) } };
    }
    this.#tools.wake();
  }

  /** Ends the current consumer, and drops its answer if that was not sent yet. */
  #forget(): void {
    const served = this.#served;
    this.#answer = null;
    this.#served = null;
    if (served === null) return;
    served.listening.close();
    this.#remove(served.consumer);
  }

  /**
   * Deletes a consumer. If that fails, the server deletes it after a while, since nobody listens.
   */
  #remove(consumer: string): void {
    // Wait for pending requests first, because one of them may still create the consumer.
    const before = Promise.all(this.#asking);
    const { stream } = this.#start;
    const removing = before.then(() => this.#access.api.deleteConsumer(stream, consumer));
    this.#ask(
      removing.catch((error: unknown) => {
        const { code, message } = toErrorData(error);
        if (code !== 'timeout') this.#tools.note(message);
      }),
    );
  }

  #ask(asking: Promise<void>): void {
    this.#asking.add(asking);
    void asking.finally(() => this.#asking.delete(asking));
  }

  #isServed(opening: Opening): boolean {
    return this.#served !== null && compareOpenings(opening, this.#served.opening) === 0;
  }

  // Deliveries.

  /** Returns false if nothing waits, or if there is no room for it. */
  #serveNext(served: Served, nowMs: number, frames: AddressedFrame[]): boolean {
    const next = served.feed.first;
    if (next === undefined) return false;
    if (next.kind === 'flow') {
      this.#access.goOn(next.subject);
    } else {
      if (!this.#hasRoom(served, next) || !this.#budget.hasRoom(nowMs)) return false;
      this.#budget.take(next.bytes.length, nowMs);
      this.#handOver(served, next, nowMs, frames);
    }
    served.feed.dropFirst();
    return true;
  }

  #hasRoom({ window }: Served, { count }: Piece): boolean {
    return window.hasRoom && window.roomMessages >= count;
  }

  #handOver(served: Served, piece: Piece, nowMs: number, frames: AddressedFrame[]): void {
    const { opening, to, window } = served;
    const { deliverySeq, count, pending, bytes, runs } = piece;
    const lost = deliverySeq - 1 - window.lastDeliverySeq;
    // Lost delivery numbers count as sent, because the credit for later ones covers them too.
    if (lost > 0) window.send(lost, 0);
    const fresh = deliverySeq + count - 1 - window.lastDeliverySeq;
    if (fresh > 0) window.send(fresh, bytes.length);
    this.firstDeliveryMs ??= nowMs;
    this.#record(served, piece);
    this.handedOut = Math.max(this.handedOut, runs.at(-1)!.last);
    for (let copy = 0; copy < piece.copies; copy++) {
      frames.push({
        to,
        frame: { type: 'deliver', opening, deliverySeq, count, pending, bytes },
      });
    }
  }

  /**
   * Records a piece in the ledger. If delivery numbers are consecutive, missing sequences are gaps
   * of the stream.
   */
  #record(served: Served, { deliverySeq, count, runs }: Piece): void {
    const { ledger } = this.#tools;
    const follows = deliverySeq === served.deliverySeq + 1;
    for (const [at, run] of runs.entries()) {
      const gap = { first: served.next, last: run.first - 1 };
      if ((at > 0 || follows) && gap.last >= gap.first) ledger.passedOver(gap);
      ledger.delivered(run);
      served.next = Math.max(served.next, run.last + 1);
    }
    served.deliverySeq = Math.max(served.deliverySeq, deliverySeq + count - 1);
  }

  /**
   * Passes on the server's heartbeat. While a piece waits for room, the heartbeat does not count
   * deliveries after it, because the mirror would take them for lost.
   */
  #beat({ feed, to, opening, window }: Served, frames: AddressedFrame[]): void {
    const beat = feed.takeBeat();
    if (beat === null) return;
    const lastDeliverySeq = feed.first === undefined ? beat : window.lastDeliverySeq;
    frames.push({ to, frame: { type: 'heartbeat', opening, lastDeliverySeq } });
  }
}

/** The target: a stream that has sources. It is read once, in order, for all of them. */
import { numberOf } from '../../base/json.js';
import { messagesOf, type Load } from '../../nats/jetstream/batches.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { batchesOf } from '../../nats/jetstream/stream-reader.js';
import type { SeqRange, StoredMessage } from '../../core/stream/types.js';
import { refuseIfEnded } from '../../io/waits.js';
import { withConsumers } from '../acknowledgements.js';
import { readLeader } from '../reading.js';
import type { Side } from '../resolve-streams.js';
import { CLOCK_SLACK_NS } from '../retention.js';
import { streamFacts, type StreamFacts } from '../stream-facts.js';

/** Where and when the target stored a message. */
export interface Position {
  readonly seq: number;
  readonly timestamp: bigint;
  /** How many sequences up to this one hold no message. */
  readonly removed: number;
}

/** Errors of all methods: timeout, originRefused, interrupted. */
export class Target {
  readonly side: Side;
  /** The facts at the start. Their last sequence is where the comparison ends. */
  readonly start: StreamFacts;
  /** What all readers share, including those of the sources. */
  readonly readOptions: { readonly bytesPerSecond: number | null; readonly load: Load };
  /** Whether the first message is a rollup that purged all earlier ones. */
  isRolledUp = false;
  readonly #clock: () => number;
  #facts: StreamFacts;
  #isStale = true;

  constructor(side: Side, start: StreamFacts, bytesPerSecond: number | null, clock: () => number) {
    this.side = side;
    this.start = start;
    this.readOptions = { bytesPerSecond, load: { messages: 0, bytes: 0 } };
    this.#facts = start;
    this.#clock = clock;
  }

  /** The sequences below a configured `first_seq`, which never held a message. */
  get unused(): number {
    return Math.max(0, numberOf(this.start.config['first_seq']) - 1);
  }

  /** Whether the target has several sources, or subjects of its own. */
  get hasSeveralWriters(): boolean {
    return this.start.sourceStates.length > 1 || this.start.config['subjects'] !== undefined;
  }

  /** The latest facts. */
  get facts(): StreamFacts {
    return this.#facts;
  }

  /** The server's time of the latest facts, in nanoseconds since 1970. */
  get now(): bigint {
    return this.#facts.now ?? BigInt(this.#clock()) * 1_000_000n;
  }

  /** Whether a message of this time may still have been on its way at the start. */
  isRecent(timestamp: bigint): boolean {
    return timestamp + CLOCK_SLACK_NS >= (this.start.now ?? 0n);
  }

  async refresh(): Promise<void> {
    const {
      access: { api },
      stream,
    } = this.side;
    const info = await withRetries(() => api.streamInfo(stream));
    this.#facts = await withConsumers(api, streamFacts(info));
    this.#isStale = false;
  }

  /** Limits go on removing messages, so a gap is checked by facts from after it was read. */
  async refreshIfStale(): Promise<void> {
    if (this.#isStale) await this.refresh();
  }

  /** The messages of a range, batch by batch. */
  async *read(range: SeqRange, headersOnly: boolean): AsyncGenerator<Iterable<StoredMessage>> {
    if (range.last < range.first) return;
    const options = { ...this.readOptions, headersOnly };
    for await (const batch of batchesOf(await readLeader(this.side, this.start, range, options))) {
      refuseIfEnded(this.side.access.signal);
      this.#isStale = true;
      yield messagesOf(batch);
    }
  }
}

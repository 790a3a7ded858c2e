/**
 * Walks several readers of one sequence space side by side and compares each copy with the
 * reference at every sequence. Memory holds one batch per reader and nothing that was already
 * compared.
 */
import type { ReadBatch } from '../nats/jetstream/batches.js';
import { expectedOf, readMessage, recordSize, viewOf } from '../core/stream/layout.js';
import type { StoredMessage } from '../core/stream/types.js';
import { messageAt, sameRecord, type RecordCursor } from './record-compare.js';

/** Returns messages in order of sequence; null: there are no more. */
export interface MessageSource {
  next(): Promise<ReadBatch | null>;
}

/** Receives the result at every sequence. `copy` is an index. */
export interface MergeSink {
  /** The reference has the message, the copy does not. */
  missing(copy: number, message: StoredMessage): void;
  /** The copy has the message, the reference does not. */
  extra(copy: number, message: StoredMessage): void;
  /** Both have the message, with different bytes. A rule may explain headers and subjects. */
  unlike(copy: number, reference: StoredMessage, message: StoredMessage): void;
  /** Whether `alike` needs the message. Reading it costs time. */
  readonly wantsAlike?: boolean;
  /** Both have the message, with the same bytes. Null unless `wantsAlike`. */
  alike?(copy: number, message: StoredMessage | null): void;
  /** The comparison of this sequence is complete. */
  passed(seq: number): void;
  /** Called after each batch with the last message of the reference that was compared. */
  border?(message: StoredMessage): void;
}

class Head implements RecordCursor {
  bytes: Buffer = Buffer.alloc(0);
  view: DataView = new DataView(new ArrayBuffer(0));
  at = 0;
  /** Infinity: there are no more messages. */
  seq = 0;
  readonly #source: MessageSource;
  #before = -1;

  constructor(source: MessageSource) {
    this.#source = source;
  }

  get isEmpty(): boolean {
    return this.at >= this.bytes.length && this.seq !== Infinity;
  }

  async refill(): Promise<void> {
    const batch = await this.#source.next();
    if (batch === null) {
      this.seq = Infinity;
      return;
    }
    const { bytes } = batch;
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.view = viewOf(bytes);
    this.at = 0;
    this.#before = -1;
    this.seq = expectedOf(this.view, 0) + 1;
  }

  /** The message before the current one, if it is in the same batch. */
  get before(): StoredMessage | null {
    return this.#before < 0 ? null : readMessage(this.bytes, this.#before);
  }

  advance(): void {
    this.#before = this.at;
    this.at += recordSize(this.view, this.at);
    if (this.at < this.bytes.length) this.seq = expectedOf(this.view, this.at) + 1;
  }
}

/**
 * Walks until all readers have ended. `pause` is called between two batches: true ends the walk,
 * and every sequence up to the last `passed` is compared. Errors: those of the sources.
 */
export async function merge(
  reference: MessageSource,
  copies: readonly MessageSource[],
  sink: MergeSink,
  pause: () => boolean = () => false,
): Promise<'ended' | 'paused'> {
  const first = new Head(reference);
  const others = copies.map((copy) => new Head(copy));
  const heads = [first, ...others];
  for (;;) {
    if (pause()) return 'paused';
    await Promise.all(heads.filter(({ isEmpty }) => isEmpty).map((head) => head.refill()));
    if (heads.every(({ seq }) => seq === Infinity)) return 'ended';
    for (let seq = lowest(heads); seq < Infinity; seq = lowest(heads)) {
      compareAt(seq, first, others, sink);
      for (const head of heads) if (head.seq === seq) head.advance();
      sink.passed(seq);
    }
    const border = first.before;
    if (border !== null) sink.border?.(border);
  }
}

/**
 * The lowest sequence at which any reader stands. Infinity: all have ended, or one needs a refill.
 */
function lowest(heads: readonly Head[]): number {
  let seq = Infinity;
  for (const head of heads) {
    if (head.isEmpty) return Infinity;
    if (head.seq < seq) seq = head.seq;
  }
  return seq;
}

function compareAt(seq: number, reference: Head, copies: readonly Head[], sink: MergeSink): void {
  for (let at = 0; at < copies.length; at++) {
    const copy = copies[at]!;
    if (reference.seq !== seq) {
      if (copy.seq === seq) sink.extra(at, messageAt(copy));
    } else if (copy.seq !== seq) sink.missing(at, messageAt(reference));
    else if (!sameRecord(reference, copy)) sink.unlike(at, messageAt(reference), messageAt(copy));
    else sink.alike?.(at, sink.wantsAlike === true ? messageAt(copy) : null);
  }
}

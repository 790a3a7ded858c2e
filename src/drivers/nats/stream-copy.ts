/**
 * Reads a copy of a stream, and digests each message as it arrives. The checker asks a replica or
 * an origin for these digests.
 */
import type { Hasher } from '../../base/hasher.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { readMessage, recordSize, viewOf } from '../../core/stream/layout.js';
import type { RecordSlice } from '../../core/stream/records.js';
import type { SeqRange, StreamState } from '../../core/stream/types.js';
import { ContentLedger } from '../../run/check/content-ledger.js';
import type { CopyReport, RecordDigest } from '../../run/types.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import { RUN_BYTES_A_SECOND } from '../../nats/jetstream/load-limits.js';
import { batchesOf, openReader } from '../../nats/jetstream/stream-reader.js';

export interface CopyRequest {
  readonly stream: string;
  /** The server whose copy is read; null: any server. */
  readonly replica: string | null;
  readonly range: SeqRange;
}

export class StreamCopy {
  readonly #content: ContentLedger;
  readonly #held = new IntervalSet();

  constructor(hasher: Hasher) {
    this.#content = new ContentLedger(hasher);
  }

  /** Adds the messages that a range holds now. Errors: timeout, originRefused. */
  async read(access: JetStreamAccess, request: CopyRequest): Promise<void> {
    const { stream, replica, range } = request;
    if (range.last < range.first) return;
    const bounds = { from: range.first, to: range.last, bytesPerSecond: RUN_BYTES_A_SECOND };
    const reader = await openReader(access, { stream, replica, ...bounds });
    for await (const batch of batchesOf(reader)) this.#take(batch);
  }

  /** Sequences that were found, in rising order. */
  held(): SeqRange[] {
    return this.#held.ranges();
  }

  records(range: SeqRange): RecordDigest[] {
    return this.#content.records(range);
  }

  blocks(): CopyReport['blocks'] {
    return this.#content.blockDigests();
  }

  /** @param state  what this copy holds, as its server reports it */
  report(state: StreamState): CopyReport {
    // Servers report that an empty stream begins and ends at 0, which is not a sequence.
    const gaps = IntervalSet.span(Math.max(1, state.first), state.last).without(this.#held);
    return { state, gaps: gaps.bounds(), blocks: this.blocks() };
  }

  #take({ bytes, count }: RecordSlice): void {
    const view = viewOf(bytes);
    let at = 0;
    for (let left = count; left > 0; left--) {
      const end = at + recordSize(view, at);
      const message = readMessage(bytes, at);
      this.#content.take(message, bytes, at, end);
      this.#held.add(message.seq, message.seq);
      at = end;
    }
    this.#content.settle();
  }
}

/**
 * Reads a stream by requesting each message from its leader, for streams that accept no consumer of
 * ours. Several sequences are requested at the same time. If none of them exists, one request jumps
 * to the next message. Upstream: jetstream_api.go, jsMsgGetRequest.
 */
import type { StoredMessage } from '../../core/stream/types.js';
import type { JetStreamAccess } from './access.js';
import type { JetStreamApi } from './api.js';
import { batchOf, subjectOf, type Load, type ReadBatch } from './batches.js';
import { ByteRate } from './byte-rate.js';
import { withRetries } from './retry.js';
import type { ReadRequest, StreamReader } from './stream-reader.js';

/** Requests at the same time. */
const AT_ONCE = 64;

export class RequestReader implements StreamReader {
  readonly way = 'requests';
  readonly servers = [];
  readonly load: Load;
  readonly #api: JetStreamApi;
  readonly #request: ReadRequest;
  readonly #rate: ByteRate;
  #next: number;

  constructor({ api, signal }: JetStreamAccess, request: ReadRequest) {
    this.load = request.load ?? { messages: 0, bytes: 0 };
    this.#api = api;
    this.#request = request;
    this.#rate = new ByteRate(request.bytesPerSecond, signal);
    this.#next = Math.max(1, request.from);
  }

  async next(): Promise<ReadBatch | null> {
    const { to, selects } = this.#request;
    while (this.#next <= to) {
      const last = Math.min(to, this.#next + AT_ONCE - 1);
      const found = await this.#messages(this.#next, last);
      this.#next = last + 1;
      if (found.length === 0) await this.#jump();
      const messages = found.filter((message) => selects?.(subjectOf(message)) ?? true);
      if (messages.length === 0) continue;
      const batch = batchOf(messages, to - last);
      this.load.messages += batch.count;
      this.load.bytes += batch.size;
      await this.#rate.keep(batch.size);
      return batch;
    }
    return null;
  }

  async close(): Promise<void> {
    // There is nothing to delete on the server.
  }

  async #messages(first: number, last: number): Promise<StoredMessage[]> {
    const asked = Array.from({ length: last - first + 1 }, (_, at) =>
      this.#withRetries(() => this.#api.messageAt(this.#request.stream, first + at)),
    );
    const messages = await Promise.all(asked);
    return messages.filter((message) => message !== null);
  }

  /** Jumps to the next message that exists, or past the end. */
  async #jump(): Promise<void> {
    const { stream, to } = this.#request;
    if (this.#next > to) return;
    const found = await this.#withRetries(() => this.#api.messageFrom(stream, this.#next));
    this.#next = found?.seq ?? to + 1;
  }

  #withRetries<T>(ask: () => Promise<T>): Promise<T> {
    return withRetries(ask, this.#request.patienceMs);
  }
}

/**
 * Whether a stream has room for a message. A server that refuses too soon may count wrongly, so the
 * ledger bounds its counts.
 */
import { maxOf, minOf, sumOf } from '../base/collections.js';
import { numberOf, type Json } from '../base/json.js';
import { limitOf, mayRefuse } from './config.js';
import { bytesOf, type Published } from './ledger.js';
import { MARKER_BYTES, RECORD_BYTES, RECORD_BYTES_MAX } from './limits.js';
import type { TestedStream } from './stream.js';

export class Room {
  readonly #stream: TestedStream;
  readonly #refused: ReadonlySet<Published>;
  /** Of the messages that it may have stored: how many each subject got, and their bytes. */
  readonly #counts = new Map<string | null, number>();
  readonly #sizes: number[] = [];
  #counted = 0;

  constructor(stream: TestedStream) {
    this.#stream = stream;
    this.#refused = new Set(stream.publisher.refused.map(({ message }) => message));
  }

  /** @param state  as the stream reports it */
  takes(next: Pick<Published, 'subject' | 'size'>, state: Json): boolean {
    const { subjectOf, hasMarkers, possibleConfigs } = this.#stream;
    this.#countNew();
    const subject = subjectOf({ ...next, id: -1, sentMs: 0, seq: null });
    const [held, ofMessage] = [numberOf(state['messages']), next.size + RECORD_BYTES_MAX];
    const bytes = Math.min(numberOf(state['bytes']), this.#bytesOfLargest(held));
    const ofSubject = Math.min(held, (this.#counts.get(subject) ?? 0) + Number(hasMarkers)) + 1;
    const usage = { messages: held + 1, bytes: bytes + ofMessage, ofSubject, ofMessage };
    return !possibleConfigs.some((config) => mayRefuse(config, usage));
  }

  /** Whether none of its limits can have refused a message so far. */
  get tookAll(): boolean {
    this.#countNew();
    const ofMessage = this.#largest + RECORD_BYTES.file;
    const fits = (config: Json): boolean =>
      ['max_msg_size', 'max_bytes'].every((key) => ofMessage <= limitOf(config, key));
    return !this.mayBeFull() && this.#configs.every(fits);
  }

  /** Whether it can have been full at any time. @param more  further messages of workloads */
  mayBeFull(more = 0): boolean {
    const { ledger, origin, subjectOf } = this.#stream;
    // A copy never gets what its origin has refused.
    const offered = ledger.messages.filter(
      (each) => subjectOf(each) !== null && (origin === null || !this.#refused.has(each)),
    );
    const ofEach = RECORD_BYTES.file + (this.#stream.hasMarkers ? MARKER_BYTES : 0);
    const messages = offered.length + more;
    const bytes =
      sumOf(offered, (each) => bytesOf(each, subjectOf(each)) + ofEach) + more * RECORD_BYTES_MAX;
    const usage = { messages, bytes, ofSubject: messages, ofMessage: 0 };
    return this.#configs.some((config) => mayRefuse(config, usage));
  }

  /** The largest message that each of its configurations is sure to take and to keep. */
  get sizeMax(): number {
    // A copy may add a header.
    const added = this.#stream.origin === null ? 0 : RECORD_BYTES_MAX;
    const sizes = this.#configs.flatMap((config) => [
      limitOf(config, 'max_bytes') - RECORD_BYTES_MAX,
      limitOf(config, 'max_msg_size') - added,
    ]);
    return minOf(sizes);
  }

  /** Whether no limit can refuse a message of a workload, so far and for this many more. */
  takesWorkloads(more: number): boolean {
    return this.sizeMax >= RECORD_BYTES_MAX && !this.mayBeFull(more);
  }

  get #largest(): number {
    return maxOf([this.#stream.hasMarkers ? MARKER_BYTES : 0, ...this.#sizes]);
  }

  /** No other messages of that number take more. A marker may stand in place of any. */
  #bytesOfLargest(count: number): number {
    const least = this.#stream.hasMarkers ? MARKER_BYTES : 0;
    const sizes = this.#sizes.sort((one, other) => other - one).slice(0, count);
    const bytes = sumOf(sizes, (size) => Math.max(size, least));
    return bytes + (count - sizes.length) * this.#largest + count * RECORD_BYTES.file;
  }

  get #configs(): Json[] {
    return this.#stream.periods(0).map(({ facts }) => facts.config);
  }

  #countNew(): void {
    const { ledger, subjectOf } = this.#stream;
    for (const message of ledger.messages.slice(this.#counted)) {
      if (this.#refused.has(message)) continue;
      const subject = subjectOf(message);
      this.#counts.set(subject, (this.#counts.get(subject) ?? 0) + 1);
      this.#sizes.push(bytesOf(message, subject));
    }
    this.#counted = ledger.messages.length;
  }
}

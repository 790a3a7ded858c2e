/**
 * Whether a stream has room for a message. A server that refuses too soon may count wrongly, so the
 * ledger bounds its counts.
 */
import { sumOf } from '../base/collections.js';
import { numberOf, type Json } from '../base/json.js';
import { limitOf, mayRefuse } from './config.js';
import { bytesOf, type Published } from './ledger.js';
import { MARKER_BYTES, RECORD_BYTES, RECORD_BYTES_MAX } from './limits.js';
import type { TestedStream } from './stream.js';

export class Room {
  readonly #stream: TestedStream;
  readonly #refused: ReadonlySet<Published>;
  /** Of the messages that it may have stored: how many each subject got, and the bytes of the largest. */
  readonly #counts = new Map<string | null, number>();
  #largest: number;
  #counted = 0;

  constructor(stream: TestedStream) {
    this.#stream = stream;
    this.#refused = new Set(stream.publisher.refused.map(({ message }) => message));
    this.#largest = stream.hasMarkers ? MARKER_BYTES : 0;
  }

  /** @param state  as the stream reports it */
  takes(next: Pick<Published, 'subject' | 'size'>, state: Json): boolean {
    const { subjectOf, hasMarkers, possibleConfigs } = this.#stream;
    this.#countNew();
    const subject = subjectOf({ ...next, id: -1, sentMs: 0, seq: null });
    const [held, ofMessage] = [numberOf(state['messages']), next.size + RECORD_BYTES_MAX];
    const bytes = Math.min(numberOf(state['bytes']), held * (this.#largest + RECORD_BYTES.file));
    const ofSubject = Math.min(held, (this.#counts.get(subject) ?? 0) + Number(hasMarkers)) + 1;
    const usage = { messages: held + 1, bytes: bytes + ofMessage, ofSubject, ofMessage };
    return !possibleConfigs.some((config) => mayRefuse(config, usage));
  }

  /** Whether none of its limits can have refused a message so far. */
  get tookAll(): boolean {
    this.#countNew();
    const messages = sumOf([...this.#counts], ([subject, count]) => (subject === null ? 0 : count));
    const ofMessage = this.#largest + RECORD_BYTES.file;
    const usage = { messages, bytes: messages * ofMessage, ofSubject: messages, ofMessage };
    return this.#stream
      .periods(0)
      .every(
        ({ facts: { config } }) =>
          !mayRefuse(config, usage) && ofMessage <= limitOf(config, 'max_msg_size'),
      );
  }

  #countNew(): void {
    const { ledger, subjectOf } = this.#stream;
    for (const message of ledger.messages.slice(this.#counted)) {
      if (this.#refused.has(message)) continue;
      const subject = subjectOf(message);
      this.#counts.set(subject, (this.#counts.get(subject) ?? 0) + 1);
      this.#largest = Math.max(this.#largest, bytesOf(message, subject));
    }
    this.#counted = ledger.messages.length;
  }
}

/**
 * A stream of a test, with the user's own name and configuration. Each message that the test
 * publishes is stored once, even if servers fail: without an answer it is sent again with the same
 * id.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LockstepError } from '../../base/errors.js';
import { formatDuration, parsePositiveDuration } from '../../base/units.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { hasNoResponders, isTransient } from '../../nats/jetstream/requests.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { publishOnce } from '../../nats/jetstream/publish.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import type { FaultMark } from '../received/fault-marks.js';
import { matches } from '../../verify/selection.js';
import { Consumer } from './consumer.js';
import type { FaultLog } from './fault-log.js';
import { byName, StreamMessage } from './messages.js';
import { until, type Within } from './until.js';

/** A message for `publish`. */
export interface NewMessage {
  readonly subject: string;
  /** Text and bytes are sent unchanged, anything else as JSON. */
  readonly body?: unknown;
  /** Its Nats-Msg-Id. Default: a generated one. */
  readonly id?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface PublishOptions extends Within {
  /** Time between two messages. Default: none. */
  readonly every?: string;
}

/** @internal */
export interface StreamParts {
  readonly admin: JetStreamAdmin;
  readonly faults: FaultLog;
}

const ANSWER_WITHIN_MS = 1_000;
const RETRY_MS = 50;
const READS_AT_A_TIME = 64;
const ENCODER = new TextEncoder();
/** Words with dots between them. A wildcard is a word of its own. */
const SUBJECT = /^(?!(.*\.)?[*>](\.|$))[^\s.]+(\.[^\s.]+)*$/;

export class Stream {
  readonly name: string;
  readonly #parts: StreamParts;
  readonly #subjects: readonly string[] | null;
  /** Messages whose storage was acknowledged to this test, by sequence. */
  readonly #published = new Map<number, StreamMessage>();
  #sent = 0;
  /** Calls of `publish` that are not over. */
  #publishing = 0;

  /**
   * @param subjects  that the test gave the stream; null: not known
   *
   * @internal
   */
  constructor(name: string, parts: StreamParts, subjects: readonly string[] | null = null) {
    this.name = name;
    this.#parts = parts;
    this.#subjects = subjects;
  }

  /**
   * Publishes messages in order. Each one is sent after the previous one was stored.
   *
   * Errors: usage; originRefused; timeout, if a message is not answered within 30 s.
   */
  async publish(
    messages: NewMessage | Iterable<NewMessage>,
    options: PublishOptions = {},
  ): Promise<void> {
    checkKeys('publish', options, ['within', 'every']);
    const { within = '30s', every } = options;
    const withinMs = parsePositiveDuration('within', within);
    const pauseMs = every === undefined ? 0 : parsePositiveDuration('every', every);
    if (typeof messages !== 'object' || messages === null) {
      throw refusal('publish', messages, 'a message { subject, body }, or a list of them');
    }
    const list = Symbol.iterator in messages ? messages : [messages];
    this.#publishing++;
    try {
      for (const message of list) {
        await this.#store(message, withinMs);
        if (pauseMs > 0) await sleep(pauseMs);
      }
    } finally {
      this.#publishing--;
    }
  }

  /** Whether the test still publishes, so that a comparison would lack messages. */
  get isPublishing(): boolean {
    return this.#publishing > 0;
  }

  /** A consumer of this stream. The test or a service may create it. */
  consumer(name: string): Consumer {
    return new Consumer(this.name, name, this.#parts.admin);
  }

  /** Waits for a leader and returns the name of its server. Errors: timeout. */
  leader(options: Within = {}): Promise<string> {
    return until(`${this.name} to have a leader`, options, async () => {
      try {
        const { leader } = await this.#parts.admin.placement(this.name);
        return leader === null ? { seen: 'no leader' } : { value: leader };
      } catch (error) {
        if (isTransient(error)) return { seen: (error as Error).message };
        throw error;
      }
    });
  }

  /**
   * Returns what was published, in the stream's order: all messages that the stream holds, and
   * those that this test published and the stream has since removed, as a work queue does.
   */
  async messages(): Promise<StreamMessage[]> {
    const { admin } = this.#parts;
    const found = new Map(this.#published);
    const { first, last } = await withRetries(() => admin.stream(this.name));
    for (let from = Math.max(1, first); from <= last; from += READS_AT_A_TIME) {
      const length = Math.min(READS_AT_A_TIME, last - from + 1);
      const seqs = Array.from({ length }, (_, at) => from + at);
      const read = seqs.map((seq) => withRetries(() => admin.messageAt(this.name, seq)));
      for (const stored of await Promise.all(read)) {
        if (stored !== null) found.set(stored.seq, StreamMessage.of(stored));
      }
    }
    return [...found.values()].sort((one, other) => one.seq - other.seq);
  }

  /** The faults of the test, each with the last message before it. */
  faults(messages: readonly StreamMessage[]): readonly FaultMark[] {
    return this.#parts.faults.marks(this.name, messages);
  }

  async #store(message: NewMessage, withinMs: number): Promise<void> {
    checkKeys('publish', message, ['subject', 'body', 'id', 'headers']);
    const { subject, body = '', id = `${this.name}-${this.#sent + 1}`, headers = {} } = message;
    if (typeof subject !== 'string' || !SUBJECT.test(subject)) {
      throw refusal('publish: subject', subject, 'a subject: no spaces and no wildcards');
    }
    this.#sent++;
    const payload = bytesOf(body);
    const lastTry = performance.now() + withinMs;
    const sent = { subject, payload, headers: { 'Nats-Msg-Id': id, ...headers } };
    for (;;) {
      try {
        const { connection } = this.#parts.admin;
        const { stream, seq } = await publishOnce(connection, sent, ANSWER_WITHIN_MS);
        if (stream !== this.name) throw this.#foreign(subject, `${stream} stores it`);
        const known = { seq, subject, body: payload, atMs: Date.now() };
        // A second message with an id of the test is not stored: the first one counts.
        if (!this.#published.has(seq)) {
          const named = byName(Object.entries(sent.headers));
          this.#published.set(seq, new StreamMessage({ ...known, headers: named }));
        }
        return;
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (hasNoResponders(error)) this.#refuseUnknown(subject);
        if (performance.now() > lastTry) throw this.#unanswered(id, withinMs, error);
        await sleep(RETRY_MS);
      }
    }
  }

  /** Nobody answers while the stream has no leader, and never if it does not have the subject. */
  #refuseUnknown(subject: string): void {
    const own = this.#subjects;
    if (own === null || own.some((pattern) => matches(pattern, subject))) return;
    throw this.#foreign(subject, `its subjects are ${own.join(', ')}`);
  }

  #foreign(subject: string, reason: string): LockstepError {
    return refusal('publish: subject', subject, `a subject of ${this.name}: ${reason}`);
  }

  #unanswered(id: string, withinMs: number, error: unknown): LockstepError {
    const waited = `waited ${formatDuration(withinMs)} for ${this.name} to store message ${id}`;
    const hint = hasNoResponders(error) ? ': no stream with a leader has this subject' : '';
    return new LockstepError('timeout', `${waited}; last seen: ${(error as Error).message}${hint}`);
  }
}

function bytesOf(body: unknown): Uint8Array {
  if (body instanceof Uint8Array) return body;
  return ENCODER.encode(typeof body === 'string' ? body : JSON.stringify(body));
}

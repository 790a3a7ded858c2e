/**
 * A stream of a test, with the user's own name and configuration. Each message that the test
 * publishes is stored once, even if servers fail: without an answer it is sent again with the same
 * id.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { getOrInsert } from '../../base/collections.js';
import { checkWord, LockstepError } from '../../base/errors.js';
import { formatDuration, parsePositiveDuration } from '../../base/units.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { leaderIn } from '../../nats/jetstream/descriptions.js';
import { publishOnce } from '../../nats/jetstream/publish.js';
import { hasNoResponders, isTransient } from '../../nats/jetstream/requests.js';
import { seenInError, type Look, type Within } from '../../testbed/until.js';
import { matches } from '../../verify/selection.js';
import type { FaultMark, Suspect } from '../received/fault-marks.js';
import { Consumer } from './consumer.js';
import { byName, bytesOf, checkSubject, StreamMessage } from './messages.js';
import { STEPS_MAX, storedLabel } from './proxy/traffic.js';
import { sequencesText } from './records.js';
import { findDestroyed, readContents, type StreamContents } from './stream-contents.js';
import { quietAfterTest, type Position, type TestParts } from './test-parts.js';

/** A message for `publish`. */
export interface NewMessage {
  readonly subject: string;
  /** Text and bytes are sent unchanged, anything else as JSON. */
  readonly body?: unknown;
  /** Its Nats-Msg-Id. Default: a generated one. */
  readonly id?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The options for publishing to a stream. */
export interface PublishOptions extends Within {
  /** Time between two messages. Default: none. */
  readonly every?: string;
}

/** The options for reading the messages of a stream. */
export interface MessagesOptions {
  /** Leaves out the messages that lockstep cannot know, instead of failing. */
  readonly missing?: 'allowed';
  /** Also returns the messages that a service has purged or deleted, instead of failing. */
  readonly removed?: 'allowed';
}

const ANSWER_WITHIN_MS = 1_000;
const RETRY_MS = 50;

/** A JetStream stream of a test. */
export class Stream {
  readonly name: string;
  readonly #parts: TestParts;
  readonly #subjects: readonly string[] | null;
  readonly #consumers = new Map<string, Consumer>();
  #sent = 0;
  /** Calls of `publish` that are not over. */
  #publishing = 0;

  /**
   * @param subjects  that the test gave the stream; null: not known
   *
   * @internal
   */
  constructor(name: string, parts: TestParts, subjects: readonly string[] | null = null) {
    this.name = name;
    this.#parts = parts;
    this.#subjects = subjects;
  }

  /**
   * Publishes messages in order. Each one is sent after the previous one was stored.
   *
   * Errors: usage; originRefused; timeout, if a message is not answered within 30 s; workerExited.
   */
  publish(
    messages: NewMessage | Iterable<NewMessage>,
    options: PublishOptions = {},
  ): Promise<void> {
    const { signal, waits } = this.#parts;
    return quietAfterTest(signal, waits.guard(this.#publish(messages, options)));
  }

  /** Whether the test still publishes, so that a comparison would lack messages. */
  get isPublishing(): boolean {
    return this.#publishing > 0;
  }

  /** A consumer of this stream. The test or a service may create it. */
  consumer(name: string): Consumer {
    const create = (): Consumer =>
      new Consumer(this.name, name, this.#parts, () => this.isPublishing);
    return getOrInsert(this.#consumers, name, create);
  }

  /** Waits for a leader and returns the name of its server. Errors: timeout. */
  leader(options: Within = {}): Promise<string> {
    const { client, servers, waits, patience } = this.#parts;
    const look = async (): Promise<Look<string>> => {
      const leader = leaderIn(await client.ask((admin) => admin.streamInfo(this.name)), servers);
      return leader === null ? { seen: 'no leader' } : { value: leader };
    };
    return waits.guard(
      patience.until(`${this.name} to have a leader`, options, () => look().catch(seenInError)),
    );
  }

  /**
   * Returns every message that any client has stored, in order. That includes those that a limit or
   * the retention has since removed, as a work queue does.
   *
   * Errors: checkFailed, if the stream removed a message for another reason; undecided, if it removed
   * a message that lockstep never saw, or was created again.
   */
  async messages(options: MessagesOptions = {}): Promise<StreamMessage[]> {
    checkKeys('messages', options, ['missing', 'removed']);
    checkWord('messages: missing', options.missing, 'allowed');
    checkWord('messages: removed', options.removed, 'allowed');
    const contents = await this.contents();
    const { messages, unknown, conflict } = contents;
    if (options.removed !== 'allowed' && conflict === null) await this.#checkRemoved(contents);
    if (options.missing === 'allowed' || (unknown.count === 0 && conflict === null))
      return messages;
    const reason =
      conflict ?? `${this.name} removed ${sequencesText(unknown)} before lockstep saw them`;
    const hint = "For the known messages alone, pass { missing: 'allowed' }";
    throw new LockstepError('undecided', `messages: cannot decide: ${reason}. ${hint}`);
  }

  /** @internal */
  contents(): Promise<StreamContents> {
    return readContents(this.name, this.#parts);
  }

  /** The faults of the test, each with the last message before it. */
  faults(messages: readonly StreamMessage[]): readonly FaultMark[] {
    return this.#parts.faults.marks(this.name, messages);
  }

  /** @internal Takes the findings of its latest check, for the report of a failed test. */
  suspect(suspects: readonly Suspect[]): void {
    this.#parts.faults.suspect({ stream: this.name, consumer: null }, suspects);
  }

  async #checkRemoved(contents: StreamContents): Promise<void> {
    const destroyed = await findDestroyed(this.name, contents, this.#parts);
    if (destroyed.count === 0) return;
    const what = `${this.name} no longer holds ${sequencesText(destroyed)}`;
    const why = 'neither its limits nor its retention explain that';
    const hint = "If a service purges or deletes messages on purpose, pass { removed: 'allowed' }";
    throw new LockstepError('checkFailed', `messages: ${what}, and ${why}. ${hint}`);
  }

  async #publish(
    messages: NewMessage | Iterable<NewMessage>,
    options: PublishOptions,
  ): Promise<void> {
    if (typeof messages !== 'object' || messages === null) {
      throw refusal('publish', messages, 'a message { subject, body }, or a list of them');
    }
    checkKeys('publish', options, ['within', 'every']);
    const { within = '30s', every } = options;
    const withinMs = parsePositiveDuration('within', within);
    const pauseMs = every === undefined ? 0 : parsePositiveDuration('every', every);
    const list = Symbol.iterator in messages ? messages : [messages];
    this.#publishing++;
    try {
      let index = 0;
      for (const message of list) {
        checkKeys('publish', message, ['subject', 'body', 'id', 'headers']);
        const { subject } = message;
        checkSubject('publish: subject', subject);
        const number = await this.#parts.beforeSend(positionIn(list, index++), subject, this.name);
        await this.#store(message, number, withinMs);
        if (pauseMs > 0) await sleep(pauseMs);
      }
    } finally {
      this.#publishing--;
    }
  }

  async #store(message: NewMessage, number: number, withinMs: number): Promise<void> {
    const { subject, body = '', id = `${this.name}-${this.#sent + 1}`, headers = {} } = message;
    const { client, traffic } = this.#parts;
    this.#sent++;
    const payload = bytesOf(body);
    const lastTry = performance.now() + withinMs;
    const firstMs = Date.now();
    const sent = { subject, payload, headers: { 'Nats-Msg-Id': id, ...headers } };
    for (;;) {
      const fromMs = Date.now();
      try {
        const { stream, seq, isDuplicate } = await client.ask(({ connection }) =>
          publishOnce(connection, sent, ANSWER_WITHIN_MS),
        );
        if (stream !== this.name) throw this.#foreign(subject, `${stream} stores it`);
        const named = byName(Object.entries(sent.headers));
        const atMs = isDuplicate ? firstMs : Date.now();
        const stored = { seq, subject, body: payload, headers: named, atMs };
        traffic.stream(stream).add(new StreamMessage(stored), isDuplicate ? 'retry' : 'publisher');
        const label = storedLabel({ stream, seq });
        if (traffic.sentAs.size < STEPS_MAX && !traffic.sentAs.has(label))
          traffic.sentAs.set(label, number);
        return;
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (hasNoResponders(error)) this.#refuseUnknown(subject);
        if (performance.now() > lastTry) throw this.#unanswered(id, withinMs, error);
        await sleep(RETRY_MS);
        if (traffic.failedPublishes.length < STEPS_MAX)
          traffic.failedPublishes.push({ fromMs, toMs: Date.now() });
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

/** Any message of a generator may be its last. */
function positionIn(list: Iterable<NewMessage>, index: number): Position {
  if (!Array.isArray(list) || list.length === 1) return 'single';
  return index === list.length - 1 ? 'last' : 'early';
}

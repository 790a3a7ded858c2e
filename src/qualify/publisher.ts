/** Publishes unique messages to one stream. No message is ever sent a second time. */
import { getOrInsert } from '../base/collections.js';
import { attempt, toErrorData } from '../base/errors.js';
import type { Prng } from '../base/prng.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import {
  headersOf,
  publishOnce,
  type PublishedText,
  type Stored,
} from '../nats/jetstream/publish.js';
import { apiErrorOf, isMalformed, isTransient } from '../nats/jetstream/requests.js';
import type { Entrance, Entrances, Route } from './entrances.js';
import { filled, isOpenEnded, FULL_REFUSAL } from './config.js';
import {
  headerBytesOf,
  sentHeadersOf,
  SIZE_MIN,
  type Ledger,
  type Published,
  type Refused,
} from './ledger.js';
import type { Load } from './plan.js';

export const ANSWER_WITHIN_MS = 5_000;
const TICK_MIN_MS = 20;
/** While this many messages wait for a response on a connection, it gets no new ones. */
const PENDING_MAX = 256;
/** One message in this many gets a subject of its own. */
const UNIQUE_EVERY = 5;
/** A server's index of subjects has other code for more than 16 and 48 letters at one place. Upstream: stree/node48.go. */
const VARIED = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_';
/** In each round, these messages share a subject that no later one has. */
export const SHORT_LIVED = { round: 20, places: [2, 7, 12] };
/** A sample of the load is one second of it, but no more than this, unless it has more kinds. */
const SAMPLE_MAX = 20;
/** A series has this pause between its rounds, so that it also meets refusals that come and go. */
const ROUND_PAUSE_MS = 100;

export const EXPECTED_REVISION = 'Nats-Expected-Last-Subject-Sequence';
export const BATCH_ID = 'Nats-Batch-Id';
const MESSAGE_ID = 'Nats-Msg-Id';
export const DUPLICATE = 'duplicate';
const WITHOUT_ID = 'a message without an id is called a duplicate';

const CONFLICTS: readonly (number | null)[] = [
  API_ERROR.wrongLastSequence,
  API_ERROR.wrongLastSequenceInFlight,
];

type Headers = Readonly<Record<string, string>>;

/** A message that is still to be sent. */
export type Draft = Pick<Published, 'subject' | 'size'>;

/** Returns what a stream has room for, in place of these messages that are to be sent at once. */
export type Fit = (drafts: readonly Draft[]) => Promise<readonly Draft[]>;

/** How a part of the load is sent after the faults. */
export interface Way {
  /** The stream has no room for a larger message. */
  readonly sizeMax: number;
  readonly fit?: Fit;
  /** They take turns, one round each. Default: the run's own connection. */
  readonly entrances?: readonly Entrance[];
}

export interface Series {
  readonly length: number;
  /** After this many bytes, it goes on with the smallest size. */
  readonly bytesMax: number;
}

export interface Sent {
  readonly message: Published;
  /** Why it was neither stored nor called a duplicate; null: it was. */
  readonly failure: string | null;
  /** It was refused because it expected another revision. */
  readonly isConflict: boolean;
  /** The sequence of the message whose id it repeats; 0: the answer names none; null: it is no duplicate. */
  readonly duplicateOf: number | null;
}

export class Publisher {
  readonly #admin: JetStreamAdmin;
  readonly #ledger: Ledger;
  readonly #load: Load;
  readonly #prng: Prng;
  /** The latest message on each subject that `mark` got acknowledged. */
  markers: readonly Published[] = [];
  /** When the latest acknowledged message of `run` was sent; null: there is none. */
  loadStoredMs: number | null = null;
  /** The sizes of which a message was acknowledged. */
  readonly #accepted = new Set<number>();
  /** The sizes whose latest failure was a refusal that no retry changes, with its text. */
  readonly #refusals = new Map<number, string>();
  /** The messages that got a permanent error or were called duplicates. Conflicts are left to their workload. */
  readonly refused: Refused[] = [];
  /** Whether a response could not be read. Its message may be stored. */
  hadMalformed = false;
  /** How many acknowledgements have named each stream. */
  readonly namedStreams = new Map<string, number>();
  /** The sequences of messages whose repetitions were acknowledged with them, and not called duplicates. */
  readonly unflagged: number[] = [];
  /** `run` sends nothing before this time. */
  pausedUntilMs = 0;
  #published = 0;
  lastError = 'no response';

  constructor(admin: JetStreamAdmin, ledger: Ledger, load: Load, prng: Prng) {
    this.#admin = admin;
    this.#ledger = ledger;
    this.#load = load;
    this.#prng = prng;
  }

  /** Those that its load returns to. */
  get subjects(): string[] {
    return [...new Set(this.#load.subjects)];
  }

  /** Whether a message can get a subject of its own. */
  get hasOwnSubjects(): boolean {
    return this.#load.wildcards.length > 0;
  }

  get sizes(): readonly number[] {
    return this.#load.sizes;
  }

  /** The sizes of the load of which a message was acknowledged. */
  get acceptedSizes(): number[] {
    return [...new Set(this.#load.sizes)].filter((size) => this.#accepted.has(size));
  }

  /** The sizes of the load and of `fill` that the servers have refused from the start, with their reason. */
  get neverAccepted(): [size: number, reason: string][] {
    return [...this.#refusals].filter(([size]) => !this.#accepted.has(size));
  }

  /**
   * Publishes at the load's rate until the signal, and then waits for the responses. A late
   * tick is not made up for, so that a busy machine does not turn the load into bursts.
   *
   * @param onStarted  called when a message of each size has its outcome. Only an accepted size has to be taken again.
   */
  async run(entrances: Entrances, signal: AbortSignal, onStarted: () => void): Promise<void> {
    const { rate, sizes } = this.#load;
    const perTick = Math.ceil((rate * TICK_MIN_MS) / 1_000);
    const pending = new Map<Route['server'], Set<Promise<void>>>();
    const pendingOn = ({ server }: Route) => getOrInsert(pending, server, () => new Set());
    const untried = [...new Set(sizes)];
    const firsts: Promise<void>[] = [];
    while (await passes((1_000 * perTick) / rate, signal)) {
      if (Date.now() < this.pausedUntilMs) continue;
      const { ofLoad } = entrances;
      for (let left = Math.max(perTick, untried.length); left > 0; left--) {
        const ways = ofLoad.filter((each) => pendingOn(each).size < PENDING_MAX);
        if (ways.length === 0) break;
        const first = untried.shift();
        const [subject, size] = [this.nextSubject(), first ?? this.#prng.pick('size', sizes)];
        const way = ways.length === 1 ? ways[0]! : this.#prng.pick('entrance', ways);
        const sent: Promise<void> = this.publish(subject, size, way).then(({ seq, sentMs }) => {
          if (seq !== null) this.loadStoredMs = Math.max(this.loadStoredMs ?? 0, sentMs);
          pendingOn(way).delete(sent);
        });
        pendingOn(way).add(sent);
        if (first === undefined) continue;
        firsts.push(sent);
        if (untried.length === 0) void Promise.all(firsts).then(onStarted);
      }
    }
    await Promise.all([...pending.values()].flatMap((own) => [...own]));
  }

  /**
   * Publishes a sample of the load at once, with each of its sizes and subjects. Returns a message
   * that was not acknowledged; null: all were, apart from those of `neverAccepted`.
   */
  async sample({ sizeMax, fit, entrances = [] }: Way): Promise<Published | null> {
    const { rate, wildcards } = this.#load;
    const sizes = [...new Set(this.#load.sizes)].filter((size) => size <= sizeMax);
    const { subjects } = this;
    if (wildcards.length > 0) subjects.push(this.nextSubject(true));
    const length = Math.max(sizes.length, subjects.length, Math.min(rate, SAMPLE_MAX));
    const drafts = Array.from({ length }, (_, at) => ({
      subject: subjects[at % subjects.length]!,
      size: sizes[at % sizes.length] ?? SIZE_MIN,
    }));
    return await this.#refusedOf((await fit?.(drafts)) ?? drafts, entrances[0]);
  }

  /** As `sample`, but with the ordinary load. It ends at the first refusal, or when none fits. */
  async series(
    { length, bytesMax }: Series,
    { sizeMax, fit, entrances = [] }: Way,
    signal: AbortSignal,
  ): Promise<Published | null> {
    const sizes = this.#load.sizes.filter((size) => size <= sizeMax);
    let bytes = 0;
    const next = (): Draft => {
      const hasRoom = sizes.length > 0 && bytes < bytesMax;
      const size = hasRoom ? this.#prng.pick('size', sizes) : SIZE_MIN;
      bytes += size;
      return { subject: this.nextSubject(), size };
    };
    for (let round = 0; round * SAMPLE_MAX < length; round++) {
      await passes(ROUND_PAUSE_MS, signal);
      refuseIfEnded(signal);
      const wanted = Array.from({ length: SAMPLE_MAX }, next);
      const drafts = (await fit?.(wanted)) ?? wanted;
      const refused = await this.#refusedOf(drafts, entrances[round % entrances.length]);
      if (refused !== null || drafts.length === 0) return refused;
    }
    return null;
  }

  async #refusedOf(drafts: readonly Draft[], connection?: Entrance): Promise<Published | null> {
    const sent = await Promise.all(
      drafts.map(({ subject, size }) => this.publish(subject, size, { connection })),
    );
    const never = new Map(this.neverAccepted);
    return sent.find(({ seq, size }) => seq === null && !never.has(size)) ?? null;
  }

  /**
   * Publishes messages that fill blocks, at once. False: not all were stored.
   *
   * @param isUnique  each has a subject of its own
   */
  async fill(length: number, size: number, isUnique: boolean): Promise<boolean> {
    const sent = await Promise.all(
      Array.from({ length }, () => this.publish(this.nextSubject(isUnique), size)),
    );
    const stored = sent.filter(({ seq }) => seq !== null).length;
    if (stored === 0 && !FULL_REFUSAL.test(this.lastError))
      this.#refusals.set(size, this.lastError);
    return stored === length;
  }

  /**
   * Publishes one small message on each subject, so that every mirror gets one. False: the stream
   * did not acknowledge them all.
   *
   * @param count  only on the first subjects
   */
  async mark(count = Infinity): Promise<boolean> {
    const markers: Published[] = [];
    for (const subject of this.subjects.slice(0, count)) {
      const message = await this.publish(subject, SIZE_MIN);
      if (message.seq === null) return false;
      markers.push(message);
    }
    this.markers = markers;
    return true;
  }

  /**
   * A limit for each subject never removes the only message of one, so its loss shows. And a write can
   * repair the index of its subject, so some subjects get a few messages and then none.
   */
  nextSubject(wantsUnique = false): string {
    const { subjects, wildcards } = this.#load;
    const nth = this.#published++;
    const subject = this.#prng.pick('subject', subjects);
    if (wildcards.length === 0) return subject;
    const round = Math.floor(nth / SHORT_LIVED.round);
    if (!wantsUnique && SHORT_LIVED.places.includes(nth % SHORT_LIVED.round))
      return filled(wildcards[round % wildcards.length]!, `a-few${round}`, true);
    if (!wantsUnique && nth % UNIQUE_EVERY !== 0) return subject;
    // It begins like a subject of the load. Where a `>` allows that, every second one lies below one.
    const pattern = this.#prng.pick('wildcard', wildcards);
    const word = `once${VARIED[nth % VARIED.length]!}${nth}`;
    return isOpenEnded(pattern) && nth % 2 === 1
      ? `${filled(pattern, 'a')}.${word}`
      : filled(pattern, `a-${word}`, true);
  }

  /** Publishes a small message for a workload. */
  async send(subject: string, headers: Headers): Promise<Sent> {
    const message = this.#withHeaders(subject, headers);
    const text = this.#textOf(message);
    const sent = { message, failure: null, isConflict: false, duplicateOf: null };
    try {
      const { seq, isDuplicate } = await this.#request(this.#admin.connection, text);
      if (isDuplicate && headers[MESSAGE_ID] === undefined) {
        this.#refuse(message, DUPLICATE, true);
        return { ...sent, failure: WITHOUT_ID };
      }
      if (isDuplicate && seq === 0) {
        // A server may answer so while an earlier message with that id is not stored yet.
        const mayBeStored = this.#sameId(message).some(({ isRejected }) => isRejected !== true);
        this.#refuse(message, DUPLICATE, !mayBeStored);
        return { ...sent, duplicateOf: 0, failure: 'a duplicate without a sequence' };
      }
      if (isDuplicate) {
        this.#refuse(message, DUPLICATE, this.#sameId(message).length === 0);
        return { ...sent, duplicateOf: seq };
      }
      if (this.#repeats(message, seq)) {
        this.unflagged.push(seq);
        this.#refuse(message, DUPLICATE);
        return { ...sent, duplicateOf: seq };
      }
      this.#ledger.acknowledge(message, seq);
      return sent;
    } catch (error) {
      const isConflict = EXPECTED_REVISION in headers && CONFLICTS.includes(apiErrorOf(error));
      const failure = toErrorData(error).message;
      this.hadMalformed ||= isMalformed(error);
      if (isConflict) message.isRejected = true;
      else if (isRefusal(error, message)) this.#refuse(message, failure);
      return { ...sent, failure, isConflict };
    }
  }

  async #request(connection: Entrance, text: PublishedText): Promise<Stored> {
    const stored = await publishOnce(connection, text, ANSWER_WITHIN_MS);
    this.namedStreams.set(stored.stream, (this.namedStreams.get(stored.stream) ?? 0) + 1);
    return stored;
  }

  #refuse(message: Published, response: string, isOriginal = false): void {
    message.isRejected = true;
    message.refusedMs = Date.now();
    this.refused.push({ message, response, isOriginal });
  }

  /** Whether an earlier message with its id was acknowledged with this sequence. */
  #repeats(message: Published, seq: number): boolean {
    if (message.headers?.[MESSAGE_ID] === undefined || !this.#ledger.acknowledged.has(seq))
      return false;
    return this.#sameId(message).some((other) => other.seq === seq);
  }

  /** The earlier messages with its id. */
  #sameId({ id, headers }: Published): Published[] {
    return this.#ledger.messages.filter(
      (other) => other.id < id && other.headers?.[MESSAGE_ID] === headers?.[MESSAGE_ID],
    );
  }

  /** As `send`, but it asks for no answer. */
  post(subject: string, headers: Headers): Published {
    const message = this.#withHeaders(subject, headers);
    const { payload, headers: all = {} } = this.#textOf(message);
    const options = { headers: headersOf(Object.entries(all)) };
    attempt(() => this.#admin.connection.publish(subject, payload, options));
    return message;
  }

  #textOf(message: Published): PublishedText {
    const headers = sentHeadersOf(message);
    const text = { subject: message.subject, payload: this.#ledger.payloadOf(message) };
    return Object.keys(headers).length === 0 ? text : { ...text, headers };
  }

  #withHeaders(subject: string, headers: Headers): Published {
    const message = this.#ledger.add(subject, SIZE_MIN, Date.now());
    return Object.assign(message, { headerBytes: headerBytesOf(message, headers), headers });
  }

  async publish(
    subject: string,
    size: number,
    { server, connection = this.#admin.connection }: Route = {},
  ): Promise<Published> {
    const message = this.#ledger.add(subject, size, Date.now());
    if (server !== undefined) message.through = server;
    const text = this.#textOf(message);
    try {
      const { seq, isDuplicate } = await this.#request(connection, text);
      if (isDuplicate) {
        this.lastError = WITHOUT_ID;
        this.#refuse(message, DUPLICATE, true);
        return message;
      }
      this.#ledger.acknowledge(message, seq);
      this.#accepted.add(size);
    } catch (error) {
      this.lastError = toErrorData(error).message;
      this.hadMalformed ||= isMalformed(error);
      if (isRefusal(error, message)) this.#refuse(message, this.lastError);
      if (isTransient(error) || !this.#load.sizes.includes(size)) this.#refusals.delete(size);
      else this.#refusals.set(size, this.lastError);
    }
    return message;
  }
}

/** A leader that was cut off may call an id "in process" while the new one stores it. */
function isRefusal(error: unknown, { headers = {} }: Published): boolean {
  const number = apiErrorOf(error);
  if (number === API_ERROR.insufficientResources) return true;
  if (number === API_ERROR.messageIdInFlight) return !(MESSAGE_ID in headers);
  return number !== null && !isTransient(error);
}

export function isInBatch({ headers = {} }: Published): boolean {
  return BATCH_ID in headers;
}

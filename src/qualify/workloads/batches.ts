/**
 * Publishes atomic batches. A batch is stored whole and in a row, or not at all, and never without
 * its commit or with a gap. Upstream: jetstream_batching.go.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { counted, grouped } from '../../base/text.js';
import { limitOf } from '../config.js';
import { overfillOf } from '../idle-subject.js';
import type { Published } from '../ledger.js';
import { BATCH_ID } from '../publisher.js';
import { proven, type Obstacle } from '../symptoms.js';
import { Deck } from './deck.js';
import { asQueue, excludes, without, withoutOwnSubjects } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const LENGTHS = [2, 3, 4, 5];
/** The positions of a lost message, and how many more come before the commit. */
const GAPS = [0, 1, 2].flatMap((lost) => [0, 1, 2, 3].map((later) => ({ lost, later })));
/** A server keeps 50 open batches of a stream, each for 10 s. */
const EVERY_MS = 500;
const OPEN_MS = 500;
const OVERFILL = 'a batch beyond max_msgs_per_subject';

export const batches: Workload = {
  topic: 'atomic batches',
  needs: { allow_atomic: true },
  unfit: (config, isCopied) => without('allow_atomic', config, isCopied) ?? asQueue(config),
  clientOf: (context) => new Batches(context),
};

type Gap = (typeof GAPS)[number];

interface Batch {
  readonly messages: Published[];
  /** False: it lacks its commit, or another message. */
  readonly isComplete: boolean;
}

interface Shape {
  /** The position of a message that is not sent. */
  readonly lost?: number;
  /** That of all its messages. Default: drawn ones. */
  readonly subject?: string;
}

interface OpenBatch {
  readonly messages: Published[];
  /** The headers of the last message. */
  readonly commit: Record<string, string>;
}

class Batches implements Client {
  confirmed = 0;
  readonly load = {
    everyMs: EVERY_MS,
    atOnce: 1,
    step: () => this.#step(),
    kind: () => this.#kind,
  };
  readonly #context: Context;
  readonly #batches: Batch[] = [];
  readonly #lengths: Deck<number>;
  #kind: string | undefined;
  #stepsSinceFaults = 0;
  #hasOverlapped = false;
  #hasOverfilled = false;

  constructor(context: Context) {
    this.#context = context;
    this.#lengths = new Deck(context.prng, LENGTHS);
  }

  get untested(): string[] {
    const isLimited = this.#context
      .configs()
      .some((each) => limitOf(each, 'max_msgs_per_subject') < Infinity);
    return isLimited && !this.#hasOverfilled ? [OVERFILL] : [];
  }

  audit(seen: Seen): Obstacle[] {
    const torn = this.#batches.flatMap(({ messages, isComplete }) => {
      const at = messages.findIndex((message) => seen.seqOf(message) !== null);
      if (at === -1) return [];
      const seq = seen.seqOf(messages[at]!)!;
      const isMisplaced = (message: Published, nth: number): boolean => {
        const [own, due] = [seen.seqOf(message), seq - at + nth];
        return own === null ? excludes(seen, due, [message]) : own !== due;
      };
      return !isComplete || messages.some(isMisplaced) ? seq : [];
    });
    return proven(
      'torn',
      'batches',
      torn,
      (seq, amount) =>
        `it has stored a part of an atomic batch ${counted(amount, 'time')}, first at ${grouped(seq)}`,
    );
  }

  async #step(): Promise<string | null> {
    const { prng, disturbances } = this.#context;
    const isFirstAfter = !disturbances.areOn && this.#stepsSinceFaults++ === 0;
    if (isFirstAfter || (disturbances.areOn && prng.chance('abandon', 1, 8))) this.#begin(false);
    if (isFirstAfter) for (const gap of GAPS) this.#sendWithGap(gap);
    else if (disturbances.areOn && prng.chance('gap', 1, 8))
      this.#sendWithGap(prng.pick('which gap', GAPS));
    return await (disturbances.areOn || this.#hasOverlapped
      ? this.#commit(this.#begin(true))
      : this.#overlap());
  }

  /** Real clients take their time, and others publish meanwhile. Then come a batch that is only its commit, and one on a single subject. */
  async #overlap(): Promise<string | null> {
    const both = [this.#begin(true), this.#begin(true)];
    const { publisher } = this.#context;
    const [plain] = await Promise.all([
      publisher.send(publisher.nextSubject(), {}),
      sleep(OPEN_MS),
    ]);
    const failures = await Promise.all(both.map((each) => this.#commit(each)));
    const failure =
      [plain.failure, ...failures].find((each) => each !== null) ??
      (await this.#commit(this.#open(true, 0))) ??
      (await this.#overfill());
    this.#hasOverlapped = failure === null;
    return failure;
  }

  /** It exceeds `max_msgs_per_subject`, and no later message applies that limit in its place. */
  async #overfill(): Promise<string | null> {
    const { publisher, configs } = this.#context;
    const length = overfillOf(configs());
    if (length === 0 || !publisher.hasOwnSubjects) return null;
    const subject = publisher.nextSubject(true);
    const current = configs().at(-1)!;
    this.#hasOverfilled =
      length > limitOf(current, 'max_msgs_per_subject') && withoutOwnSubjects(current) === null;
    // The servers may limit the length of a batch.
    const inBatch = Math.min(length, LENGTHS.at(-1)!);
    const before = Array.from({ length: length - inBatch }, () => publisher.send(subject, {}));
    const failed = (await Promise.all(before)).find(({ failure }) => failure !== null);
    return (
      failed?.failure ?? (await this.#commit(this.#open(true, inBatch - 1, { subject }), subject))
    );
  }

  async #commit({ messages, commit }: OpenBatch, subject?: string): Promise<string | null> {
    const { publisher, ledger } = this.#context;
    this.#kind = `store ${counted(messages.length + 1, 'message')}`;
    const { message, failure } = await publisher.send(subject ?? publisher.nextSubject(), commit);
    const { seq } = message;
    if (seq !== null) {
      for (const [at, each] of messages.entries())
        ledger.acknowledge(each, seq - messages.length + at);
      this.confirmed++;
    }
    messages.push(message);
    return failure;
  }

  /** As a client does whose message is lost in a change of leader. */
  #sendWithGap(gap: Gap): void {
    const { publisher } = this.#context;
    const { messages, commit } = this.#begin(false, gap);
    const last = publisher.post(publisher.nextSubject(), commit);
    last.isAbandoned = true;
    messages.push(last);
  }

  #begin(isComplete: boolean, gap?: Gap): OpenBatch {
    if (gap !== undefined) return this.#open(isComplete, gap.lost + 1 + gap.later, gap);
    const length = isComplete ? this.#lengths.draw() : this.#context.prng.pick('length', LENGTHS);
    return this.#open(isComplete, length - 1);
  }

  /** Sends the messages before the commit. */
  #open(isComplete: boolean, length: number, { lost, subject }: Shape = {}): OpenBatch {
    const { publisher } = this.#context;
    const id = `batch-${this.#batches.length}`;
    const headersOf = (at: number): Record<string, string> => {
      return { [BATCH_ID]: id, 'Nats-Batch-Sequence': String(at + 1) };
    };
    const messages = Array.from({ length }, (_, at) => at)
      .filter((at) => at !== lost)
      .map((at) => publisher.post(subject ?? publisher.nextSubject(), headersOf(at)));
    for (const message of messages) message.isAbandoned = !isComplete;
    this.#batches.push({ messages, isComplete });
    return { messages, commit: { ...headersOf(length), 'Nats-Batch-Commit': '1' } };
  }
}

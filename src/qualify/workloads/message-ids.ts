/**
 * Publishes with `Nats-Msg-Id`, and repeats an id until it is acknowledged, and sometimes later.
 * An id is stored once within the duplicate window, and an answer "duplicate" names its sequence.
 * Each attempt has its own payload, so that the stream shows which one it has stored.
 */
import { maxOf, minOf } from '../../base/collections.js';
import { numberOf, type Json } from '../../base/json.js';
import { counted, grouped } from '../../base/text.js';
import { DEFAULT_DUPLICATE_WINDOW_MS } from '../../nats/jetstream/descriptions.js';
import { EXPIRY_GRACE_MS } from '../limits.js';
import type { Published } from '../ledger.js';
import { proven, type Obstacle } from '../symptoms.js';
import { asCopied, asQueue, excludes } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const WINDOW_MIN_MS = 20_000;
/** Time for a repetition to arrive. */
const WINDOW_MARGIN_MS = 2_000;
/** The latest ids are repeated, so that some repetitions reach another leader than the original. */
const REPEATED_IDS = 40;

export const messageIds: Workload = {
  topic: 'message ids',
  needs: {},
  unfit: (config, isCopied) =>
    windowMsOf(config) < WINDOW_MIN_MS
      ? 'its duplicate window is under 20 s'
      : (asQueue(config) ?? asCopied(isCopied)),
  clientOf: (context) => new MessageIds(context),
};

interface Id {
  readonly name: string;
  readonly subject: string;
  readonly attempts: Published[];
  /** The sequences that answers "duplicate" have named. */
  readonly named: Set<number>;
}

class MessageIds implements Client {
  confirmed = 0;
  readonly load = { everyMs: 200, atOnce: 1, step: () => this.#step() };
  readonly #context: Context;
  readonly #ids: Id[] = [];
  /** The sequences that answers "duplicate" have named long after the window. */
  readonly #outlived: number[] = [];
  #unanswered: Id | null = null;

  constructor(context: Context) {
    this.#context = context;
  }

  /** After an update, a follower keeps the timer of the longer window. Upstream: stream.go, updateWithAdvisory. */
  get #lifeMs(): number {
    return maxOf(this.#context.configs().map(windowMsOf)) + EXPIRY_GRACE_MS;
  }

  #knownUntilMs(storedMs: number): number {
    return storedMs + minOf(this.#context.configsSince(storedMs).map(windowMsOf));
  }

  audit(seen: Seen): Obstacle[] {
    const last = maxOf(seen.held.keys());
    const twice = this.#ids.flatMap((id) => this.#storedTwice(id, seen));
    const isBeyond = (seq: number): boolean =>
      seen.held.size > 0 && seen.copies.every(({ upTo }) => upTo === Infinity) && seq > last;
    const absent = this.#ids.flatMap(({ attempts, named }) =>
      [...named].filter((seq) => isBeyond(seq) || excludes(seen, seq, attempts)),
    );
    return [
      ...proven('duplicated', twice, ([first, second], amount) => {
        const example = `the first is ${grouped(first)} as ${grouped(second)}`;
        return `it has stored ${counted(amount, 'message id')} twice within its window: ${example}`;
      }).map((each) => ({ ...each, parts: ['message ids'] })),
      ...proven('lost', this.#outlived, (seq, amount) => {
        const example = `the first as ${grouped(seq)}`;
        return `it called ${counted(amount, 'message')} a duplicate after its window, ${example}`;
      }),
      ...proven('lost', absent, (seq, amount) => {
        const example = `the first as ${grouped(seq)}`;
        return `it lacks ${counted(amount, 'message')} that it called a duplicate, ${example}`;
      }),
    ];
  }

  async #step(): Promise<string | null> {
    if (this.#context.disturbances.areOn) return await this.#send(this.#unanswered ?? this.#next());
    // After the faults, an open id, old ones, a new one and its repetition have to succeed.
    const fresh = this.#add();
    for (const id of [this.#unanswered ?? [], this.#aroundWindow(), fresh, fresh].flat()) {
      const failure = await this.#send(id);
      if (failure !== null) return failure;
    }
    return null;
  }

  /** The oldest stored id that it has to know, and the latest that it should have forgotten. */
  #aroundWindow(): Id[] {
    const dueMs = Date.now() + WINDOW_MARGIN_MS;
    const storedMs = ({ attempts }: Id): number | undefined =>
      attempts.find(({ seq }) => seq !== null)?.acknowledgedMs;
    return [
      this.#ids.find((id) => this.#knownUntilMs(storedMs(id) ?? 0) >= dueMs),
      this.#ids.findLast((id) => (storedMs(id) ?? Infinity) + this.#lifeMs < Date.now()),
    ].filter((id) => id !== undefined);
  }

  async #send(id: Id): Promise<string | null> {
    const sent = await this.#context.publisher.send(id.subject, { 'Nats-Msg-Id': id.name });
    id.attempts.push(sent.message);
    if (sent.duplicateOf > 0) id.named.add(sent.duplicateOf);
    const { acknowledgedMs = Infinity } =
      id.attempts.find(({ seq }) => seq === sent.duplicateOf) ?? {};
    const sinceMs = sent.message.sentMs - this.#lifeMs;
    // A server that starts or catches up keeps old ids for another window. Upstream: stream.go, storeMsgIdLocked.
    if (acknowledgedMs < sinceMs && !this.#context.disturbances.isUpset(sinceMs, Date.now()))
      this.#outlived.push(sent.duplicateOf);
    this.#unanswered = sent.failure === null ? null : id;
    if (sent.failure === null) this.confirmed++;
    return sent.failure;
  }

  #next(): Id {
    const { prng } = this.#context;
    const repeats = this.#ids.length > 0 && prng.chance('repeat', 1, 2);
    return repeats ? prng.pick('id', this.#ids.slice(-REPEATED_IDS)) : this.#add();
  }

  #add(): Id {
    const [ids, subject] = [this.#ids, this.#context.publisher.nextSubject()];
    ids.push({ name: `id-${ids.length}`, subject, attempts: [], named: new Set() });
    return ids.at(-1)!;
  }

  /** A server that restarts or catches up knows only the ids of the messages that it still holds. */
  #storedTwice({ attempts }: Id, { seqOf, removedMs }: Seen): [number, number][] {
    const { disturbances } = this.#context;
    const stored = attempts
      .flatMap((message) => (seqOf(message) === null ? [] : { ...message, seq: seqOf(message)! }))
      .sort((one, other) => one.seq - other.seq);
    return stored.slice(1).flatMap((second, at): [number, number][] => {
      const first = stored[at]!;
      const arrivedMs = second.acknowledgedMs ?? disturbances.passedUntilMs(second.sentMs);
      const mayForget =
        first.sentMs <= disturbances.overMs &&
        disturbances.mayHaveRecovered(first.sentMs, arrivedMs);
      const forgottenMs = Math.min(
        this.#knownUntilMs(first.sentMs),
        mayForget ? removedMs(first.seq) : Infinity,
      );
      return arrivedMs < forgottenMs ? [[first.seq, second.seq]] : [];
    });
  }
}

function windowMsOf({ duplicate_window: window, max_age: age }: Json): number {
  return (
    numberOf(window) / 1e6 || Math.min(DEFAULT_DUPLICATE_WINDOW_MS, numberOf(age) / 1e6 || Infinity)
  );
}

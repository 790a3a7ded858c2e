/**
 * Publishes with `Nats-Msg-Id`, and repeats an id until it is acknowledged, and sometimes later.
 * An id is stored once within the duplicate window, and an answer "duplicate" names its sequence.
 * Each attempt has a drawn subject. Its own payload shows which one the stream has stored.
 */
import { maxOf, minOf, spread } from '../../base/collections.js';
import { numberOf, type Json } from '../../base/json.js';
import { counted, duration, grouped } from '../../base/text.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { DEFAULT_DUPLICATE_WINDOW_MS } from '../../nats/jetstream/descriptions.js';
import { isScaled, isSet } from '../config.js';
import { CLOCK_SLACK_MS, EXPIRY_GRACE_MS, type LimitPeriod } from '../limits.js';
import type { Published } from '../ledger.js';
import { EXPECTED_REVISION, type Sent } from '../publisher.js';
import { proven, type Obstacle } from '../symptoms.js';
import { asCopied, asQueue, excludes } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const WINDOW_MIN_MS = 20_000;
/** Time for a repetition to arrive. */
const WINDOW_MARGIN_MS = 2_000;
/** The latest ids are repeated, so that some repetitions reach another leader than the original. */
const REPEATED_IDS = 40;
/** One id in this many is the oldest that it has to know, and one the very first, whose duplicates may not renew its window. */
const OLDEST_EVERY = 10;
/** After each fault, this many ids from the whole window are repeated, and those that came within that time of it. */
const AT_A_FAULT = { ids: 10, withinMs: 1_000 };
/** After the faults, this many ids from the whole window are repeated. */
const PROBED_IDS = 100;
/** Each step then repeats this many others from before the window. */
const EXPIRED_IDS = 5;

/** A server that refuses a message has forgotten its id by then. */
const FREED_WITHIN_MS = 2_000;
export const REFUSED_IDS = 'refused ids';
export const IN_PROCESS = `(${API_ERROR.messageIdInFlight})`;
export const AFTER_A_CONFLICT = 'with the id of a refused compare-and-set, ';

/** Of ten ids, two differ only behind signs at which a careless parser cuts them, and two only behind many bytes. */
const PREFIXES = ['', '', '', 'a:B, ', 'long-'.repeat(14)];

/** As a pass names them. */
export const IDS_AT_ONCE = 'some responses to an id that is being stored';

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
  readonly attempts: Published[];
  /** The sequences that answers "duplicate" have named. */
  readonly named: Set<number>;
  /** The first attempt whose answer "duplicate" named none. */
  unnamed?: Published;
  /** Its first message, which was refused for its revision. */
  conflict?: Published;
}

class MessageIds implements Client {
  confirmed = 0;
  readonly load = { everyMs: 200, atOnce: 1, step: () => this.#step() };
  readonly #context: Context;
  readonly #ids: Id[] = [];
  /** The sequences that answers "duplicate" have named long after the window. */
  readonly #outlived: number[] = [];
  /** The old sequences that answers "duplicate" have named after their id was stored again. */
  readonly #superseded: number[] = [];
  /** The acknowledged sequences that a later answer "duplicate" did not name. */
  readonly #unnamed = new Set<number>();
  /** The messages that had an id and expected an old revision. */
  readonly #stale: Published[] = [];
  /** The attempts that got the answer that their id is in process. */
  readonly #inProcess = new Set<Published>();
  /** The ids of which that cannot have been true. */
  readonly #usedUp = new Set<Id>();
  /** The ids that have been repeated after their window. */
  readonly #renewed = new Set<Id>();
  #unanswered: Id | null = null;
  #turns = 0;
  #hasFailedAtOnce = false;
  /** The ids that have not been repeated since the faults. */
  #unproved: Set<Id> | undefined;

  /** The ids that are still to be repeated after a fault, and when that began. */
  #due = { faultMs: 0, ids: [] as Id[] };

  constructor(context: Context) {
    this.#context = context;
  }

  get untested(): string[] {
    const limitMs = this.#windowLimitMs;
    return [
      this.#hasFailedAtOnce && IDS_AT_ONCE,
      limitMs < Infinity &&
        `message ids older than the servers' default window of ${duration(limitMs, 0)}`,
    ].filter((topic) => topic !== false);
  }

  /** The servers' own limits can shorten the default window. Infinite: they do not. */
  get #windowLimitMs(): number {
    const { configs, created } = this.#context;
    const first = configs()[0]!;
    const confirmedMs = numberOf(created()['duplicate_window']) / 1e6 || Infinity;
    return !isSet(first['duplicate_window']) && confirmedMs < windowMsOf(first)
      ? confirmedMs
      : Infinity;
  }

  /** After an update, a follower keeps the timer of the longer window. Upstream: stream.go, updateWithAdvisory. */
  get #lifeMs(): number {
    return maxOf(this.#context.configs().map(windowMsOf)) + EXPIRY_GRACE_MS;
  }

  #knownUntilMs(storedMs: number, periods = this.#context.periods()): number {
    const limitMs = storedMs + this.#windowLimitMs;
    return minOf([limitMs, ...periods.map((period) => forgottenMs(period, storedMs))]);
  }

  audit(seen: Seen): Obstacle[] {
    const last = maxOf(seen.held.keys());
    const twice = this.#ids.flatMap((id) => this.#storedTwice(id, seen));
    const isBeyond = (seq: number): boolean =>
      seen.held.size > 0 && seen.copies.every(({ upTo }) => upTo === Infinity) && seq > last;
    const wrongIn = ({ attempts, named }: Id): number[] =>
      [...named].filter((seq) => isBeyond(seq) || excludes(seen, seq, attempts));
    const isStored = ({ attempts: [first] }: Id): boolean =>
      first !== undefined && seen.seqOf(first) !== null;
    const absent = this.#ids.filter((id) => !isStored(id)).flatMap(wrongIn);
    const misplaced = [...this.#ids.filter(isStored).flatMap(wrongIn), ...this.#superseded];
    return [
      ...proven('duplicated', 'message ids', twice, ([first, second], amount) => {
        const example = `the first is ${grouped(first)} as ${grouped(second)}`;
        return `it has stored ${counted(amount, 'message id')} twice within its window: ${example}`;
      }),
      ...proven('lost', 'window', this.#outlived, (seq, amount) => {
        const example = `the first as ${grouped(seq)}`;
        return `it called ${counted(amount, 'message')} a duplicate after its window, ${example}`;
      }),
      ...proven('lost', 'originals', absent, (seq, amount) => {
        const example = `the first as ${grouped(seq)}`;
        return `it lacks ${counted(amount, 'message')} that it called a duplicate, ${example}`;
      }),
      ...proven(
        'lost',
        'duplicates',
        this.#ids.flatMap((id) => this.#storedLate(id, seen)),
        (seq, amount) => {
          const example = `the first came later, as ${grouped(seq)}`;
          return `it called ${counted(amount, 'message id')} a duplicate before it had stored it: ${example}`;
        },
      ),
      ...proven(
        'overwritten',
        'message ids',
        this.#stale.flatMap((message) => seen.seqOf(message) ?? []),
        (seq, amount) => {
          const what = `${counted(amount, 'message')} with an id and an old revision`;
          return `it took ${what}, the first as ${grouped(seq)}`;
        },
      ),
      ...proven('misreported', REFUSED_IDS, [...this.#usedUp], (_, amount) => {
        return `it called ${counted(amount, 'message id')} in process long after it had refused its message`;
      }),
      ...proven('misreported', 'originals', misplaced, (seq, amount) => {
        const what = `${counted(amount, 'duplicate')} the sequence of another message`;
        return `it gave ${what}, the first is ${grouped(seq)}`;
      }),
      ...proven('misreported', 'duplicates', [...this.#unnamed], (seq, amount) => {
        const what = `${counted(amount, 'stored message')} a duplicate without its sequence`;
        return `it called ${what}, the first is ${grouped(seq)}`;
      }),
    ];
  }

  async #step(): Promise<string | null> {
    if (this.#context.disturbances.areOn) return await this.#send(this.#unanswered ?? this.#next());
    // After the faults, an open id, old ones, a new one and the repetitions of those that are new have to succeed.
    const unproved = (this.#unproved ??= new Set(spread(this.#known(), PROBED_IDS)));
    const forgotten = this.#forgotten();
    const old = new Set([...unproved, ...this.#known().slice(0, 1), ...forgotten]);
    const fresh = this.#add();
    for (const id of [
      this.#unanswered ?? [],
      [...old],
      forgotten.slice(0, 1),
      fresh,
      fresh,
    ].flat()) {
      const failure = await this.#send(id);
      if (failure !== null) return failure;
      unproved.delete(id);
      if (forgotten.includes(id)) this.#renewed.add(id);
    }
    return (await this.#sendTwiceAtOnce(this.#add())) ?? (await this.#sendAfterConflict(fresh));
  }

  /** A writer that loses a compare-and-set repeats its id, so that refusal may not use it up. */
  async #sendAfterConflict({ attempts }: Id): Promise<string | null> {
    const rival = attempts.find(({ seq }) => (seq ?? 0) > 1);
    if (rival === undefined || this.#stale.some(({ isRejected }) => isRejected)) return null;
    const id = this.#add();
    const headers = { 'Nats-Msg-Id': id.name, [EXPECTED_REVISION]: String(rival.seq! - 1) };
    const { message, failure, isConflict } = await this.#context.publisher.send(
      rival.subject,
      headers,
    );
    this.#stale.push(message);
    if (isConflict) id.conflict = message;
    return isConflict ? await this.#send(id) : failure;
  }

  /** The second one arrives before the first is stored. It may not be stored too, and a pass names a failure. */
  async #sendTwiceAtOnce(id: Id): Promise<string | null> {
    const [first, second] = await Promise.all([this.#publish(id), this.#publish(id)]);
    id.attempts.push(first.message, second.message);
    for (const { duplicateOf } of [first, second]) if (duplicateOf) id.named.add(duplicateOf);
    if (first.failure === null) {
      const { failure, duplicateOf } = second;
      this.#hasFailedAtOnce ||= duplicateOf === null && failure?.includes(IN_PROCESS) === false;
      return null;
    }
    if (second.duplicateOf === 0) id.unnamed = second.message;
    this.#unanswered = id;
    return first.failure;
  }

  #publish({ name }: Id): Promise<Sent> {
    const { publisher } = this.#context;
    return publisher.send(publisher.nextSubject(), { 'Nats-Msg-Id': name });
  }

  /** The stored ids that it has to know. */
  #known(): Id[] {
    const dueMs = Date.now() + WINDOW_MARGIN_MS;
    const periods = this.#context.periods();
    return this.#ids.filter((id) => this.#knownUntilMs(storedMsOf(id) ?? 0, periods) >= dueMs);
  }

  /** Some ids that it should have forgotten, with the latest one. */
  #forgotten(): Id[] {
    const dueMs = Date.now() - this.#lifeMs;
    const expired = this.#ids.filter(
      (id) => (storedMsOf(id) ?? Infinity) < dueMs && !this.#renewed.has(id),
    );
    return spread(expired, EXPIRED_IDS);
  }

  async #send(id: Id): Promise<string | null> {
    const { message, duplicateOf, failure } = await this.#publish(id);
    if (failure?.includes(IN_PROCESS) === true) this.#noteInProcess(id, message);
    id.attempts.push(message);
    if (duplicateOf === 0) this.#noteUnnamed(id, message);
    else if (duplicateOf !== null) this.#noteNamed(id, message, duplicateOf);
    this.#unanswered = failure === null ? null : id;
    if (failure === null) this.confirmed++;
    return failure !== null && id.conflict !== undefined
      ? `${AFTER_A_CONFLICT}${failure}`
      : failure;
  }

  /** A short window frees such an id before the wait for it makes a stall. */
  #noteInProcess(id: Id, message: Published): void {
    const { overMs, isStruck, isHeld } = this.#context.disturbances;
    const others = [id.conflict ?? [], id.attempts]
      .flat()
      .filter((each) => !this.#inProcess.has(each));
    this.#inProcess.add(message);
    if (others.length === 0 || id.named.size > 0 || id.unnamed !== undefined) return;
    const { sentMs } = others[0]!;
    const isCalm =
      (overMs > 0 && sentMs > overMs) ||
      !(isStruck(sentMs, Date.now()) || isHeld(sentMs, Date.now()));
    const isLongRefused = (each: Published): boolean =>
      each.isRejected === true &&
      (each.refusedMs ?? each.sentMs) + FREED_WITHIN_MS < message.sentMs;
    if (isCalm && others.every(isLongRefused)) this.#usedUp.add(id);
  }

  #noteNamed({ attempts, named }: Id, { sentMs }: Published, seq: number): void {
    const { ledger } = this.#context;
    const [only, ...others] = attempts.slice(0, -1).filter((each) => each.seq === null);
    // That answer acknowledges an unanswered attempt, if only one can be meant.
    const isMeant = only !== undefined && only.isRejected !== true && others.length === 0;
    if (isMeant && !ledger.acknowledged.has(seq)) ledger.acknowledge(only, seq);
    named.add(seq);
    const { overMs } = this.#context.disturbances;
    const isNewer = (each: Published): boolean =>
      overMs > 0 && each.sentMs > overMs && (each.seq ?? 0) > seq;
    if (attempts.some((each) => each.seq === seq) && attempts.some(isNewer))
      this.#superseded.push(seq);
    const { acknowledgedMs = Infinity } = attempts.find((each) => each.seq === seq) ?? {};
    const sinceMs = sentMs - this.#lifeMs;
    // A server that starts or catches up keeps old ids for another window. Upstream: stream.go, storeMsgIdLocked.
    if (acknowledgedMs < sinceMs && !this.#context.disturbances.isUpset(sinceMs, Date.now()))
      this.#outlived.push(seq);
  }

  /** A server may answer so only while the message before it is being stored. */
  #noteUnnamed(id: Id, message: Published): void {
    const seq =
      id.attempts.slice(0, -1).findLast(({ isRejected }) => isRejected !== true)?.seq ?? null;
    if (seq !== null) this.#unnamed.add(seq);
    else id.unnamed ??= message;
  }

  /** The sequence of an id that was new to the stream after a client had been told that it has it. */
  #storedLate({ attempts, unnamed }: Id, { seqOf }: Seen): number[] {
    const first = attempts.find((each) => seqOf(each) !== null);
    if (unnamed === undefined || first === undefined || first.id <= unnamed.id) return [];
    // An earlier attempt can have been stored and removed unseen, and its id forgotten.
    return this.#context.mayLackMessages() && !this.#hasToKnow(attempts[0]!, first)
      ? []
      : [seqOf(first)!];
  }

  /** Whether it has to know the id of a removed message when another arrives. */
  #hasToKnow({ sentMs }: Published, later: Published): boolean {
    const { disturbances } = this.#context;
    const arrivedMs = later.acknowledgedMs ?? disturbances.passedUntilMs(later.sentMs);
    // A replica that starts or catches up learns the ids from the messages that are left.
    const mayForget =
      sentMs <= disturbances.overMs &&
      disturbances.mayHaveRecovered(sentMs, arrivedMs) &&
      (isScaled(this.#context.configs()) || disturbances.mayHaveBeenAway(sentMs, arrivedMs));
    return !mayForget && arrivedMs < this.#knownUntilMs(sentMs);
  }

  #next(): Id {
    const { prng } = this.#context;
    const due = this.#dueAfterFault().shift() ?? this.#dueInTurn();
    if (due !== undefined) return due;
    const repeats = this.#ids.length > 0 && prng.chance('repeat', 1, 2);
    return repeats ? prng.pick('id', this.#ids.slice(-REPEATED_IDS)) : this.#add();
  }

  #dueInTurn(): Id | undefined {
    const turn = ++this.#turns % OLDEST_EVERY;
    if (turn === 0) return this.#known()[0];
    return turn === OLDEST_EVERY / 2 ? this.#ids[0] : undefined;
  }

  /** The window of the ids that a fault has met may be over before the load is. */
  #dueAfterFault(): Id[] {
    const { lastUpsetMs: faultMs } = this.#context.disturbances;
    const { ids, withinMs } = AT_A_FAULT;
    if (faultMs > this.#due.faultMs && Date.now() >= faultMs + withinMs) {
      const met = this.#known().filter((id) => (storedMsOf(id) ?? Infinity) < faultMs + withinMs);
      const near = met.filter((id) => storedMsOf(id)! > faultMs - withinMs);
      this.#due = { faultMs, ids: [...new Set([...spread(met, ids), ...near])] };
    }
    return this.#due.ids;
  }

  #add(): Id {
    const ids = this.#ids;
    const name = `${PREFIXES[Math.floor(ids.length / 2) % PREFIXES.length]!}id-${ids.length}`;
    ids.push({ name, attempts: [], named: new Set() });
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
      const isHeld = arrivedMs < Math.min(this.#knownUntilMs(first.sentMs), removedMs(first.seq));
      return isHeld || this.#hasToKnow(first, second) ? [[first.seq, second.seq]] : [];
    });
  }
}

/** When this configuration can first make a server forget an id. One that was down starts its timer when it returns. */
function forgottenMs(
  { facts, fromMs, untilMs, lapses = [] }: LimitPeriod,
  storedMs: number,
): number {
  const windowMs = windowMsOf(facts.config);
  // A server applies a new window to the ids that it has. Upstream: stream.go, purgeMsgIds.
  if (storedMs + windowMs - CLOCK_SLACK_MS > untilMs) return Infinity;
  const lapse = lapses.at(-1);
  const returnedMs = lapse !== undefined && lapse.fromMs < storedMs ? lapse.untilMs : 0;
  return Math.max(fromMs, Math.max(storedMs, returnedMs) + windowMs);
}

function storedMsOf({ attempts }: Id): number | undefined {
  return attempts.find(({ seq }) => seq !== null)?.acknowledgedMs;
}

function windowMsOf({ duplicate_window: window, max_age: age }: Json): number {
  return (
    numberOf(window) / 1e6 || Math.min(DEFAULT_DUPLICATE_WINDOW_MS, numberOf(age) / 1e6 || Infinity)
  );
}

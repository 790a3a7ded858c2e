/**
 * Writers compete for a few keys, as those of a KV bucket do: each reads a key's revision, and
 * writes only if that is still the latest. A revision has one winner, and a write that is refused
 * is not stored. Reads may be stale.
 */
import { countsBy, groupBy } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { counted, grouped } from '../../base/text.js';
import { subjectOf } from '../../nats/jetstream/batches.js';
import { foundInStore, type Published } from '../ledger.js';
import { EXPECTED_REVISION } from '../publisher.js';
import { PERMANENT_ERRORS } from '../refusals.js';
import { proven, type Obstacle } from '../symptoms.js';
import { hasLimits, ownSubject, withoutOwnSubjects } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const KEYS = ['key1', 'key2', 'key3'];
/** It is created only after the faults. */
const LATE_KEY = 'key4';
/** A revision that is higher than any sequence of a run. */
const REVISION_UNUSED = 2 ** 40;
/** A server takes a write for one in flight until just after it has acknowledged it. */
const IN_FLIGHT_MS = 200;
/** A write without an answer is stored or lost by then, counted from when it has arrived. */
const LOST_AFTER_MS = 5_000;
export const UNFOUNDED_CONFLICT = 'a write with the latest revision and no rival is refused';

export const compareAndSet: Workload = {
  topic: 'compare-and-set',
  needs: {},
  unfit: withoutOwnSubjects,
  clientOf: (context) => new CompareAndSet(context),
};

interface Write {
  readonly message: Published;
  /** 0: the key must not exist. */
  readonly expected: number;
  readonly isRefused: boolean;
}

interface StoredWrite extends Write {
  readonly seq: number;
}

class CompareAndSet implements Client {
  confirmed = 0;
  untested: readonly string[] = [];
  readonly load = { everyMs: 400, atOnce: 3, step: () => this.#step() };
  readonly #context: Context;
  readonly #writes: Write[] = [];
  /** The revisions of the values that were read. A limit may remove them before the end. */
  readonly #read = new Map<Published, number>();
  /** By key: the latest revision that was read or written. */
  readonly #revisions = new Map<string, number>();
  /** By key: the one before it, as a writer has who has missed one update. */
  readonly #previous = new Map<string, number>();
  /** The revisions under which a read returned something that was never written to its key. */
  readonly #misread: number[] = [];
  /** The writes that expected the revision of a key which was gone, or none in spite of its marker. */
  readonly #outdated = new Set<Published>();
  /** The writes that expected the revision of another subject. */
  readonly #borrowed = new Set<Published>();
  /** The keys that have taken no write since the faults. */
  readonly #unproved = new Set([...KEYS, LATE_KEY]);

  constructor(context: Context) {
    this.#context = context;
  }

  audit(seen: Seen): Obstacle[] {
    const stored = this.#writes
      .flatMap((write): StoredWrite[] => {
        const seq = seen.seqOf(write.message) ?? this.#read.get(write.message);
        return seq === undefined ? [] : [{ ...write, seq }];
      })
      .sort((one, other) => one.seq - other.seq);
    const refused = stored.filter(({ isRefused }) => isRefused);
    const byRevision = stored.toSorted((one, other) => one.expected - other.expected);
    const gonesMs = seen.passedMs(byRevision.map(({ expected }) => expected));
    const wasGone = ({ sentMs, acknowledgedMs = Infinity }: Published, at: number): boolean => {
      const running = gonesMs.filter(
        ([server]) =>
          seen.mayHold(server, sentMs) &&
          !this.#context.disturbances.isDown(server, sentMs, acknowledgedMs),
      );
      return running.length > 0 && running.every(([, timesMs]) => timesMs[at]! < sentMs);
    };
    const markers = [...seen.markers].filter(
      ([seq, { subject }]) => this.#revisions.has(subject) && !seen.isAcknowledged(seq),
    );
    const isMarked = ({ message, expected, seq }: StoredWrite): boolean =>
      markers.some(
        ([own, { subject, readMs = Infinity }]) =>
          subject === message.subject && expected < own && own < seq && readMs < message.sentMs,
      );
    const outdated = byRevision.filter(
      (write, at) =>
        this.#outdated.has(write.message) ||
        (write.expected > 0 && (wasGone(write.message, at) || isMarked(write))),
    );
    const invented = stored.filter(
      ({ message, expected }) => expected === REVISION_UNUSED || this.#borrowed.has(message),
    );
    const writesOf = countsBy(stored, ({ seq }) => seq);
    const replaced = (isRejected: boolean): number[] =>
      [...this.#read].flatMap(([message, seq]) =>
        message.seq === null &&
        (seen.isAcknowledged(seq) || (writesOf.get(seq) ?? 0) > 1) &&
        isRejected === (message.isRejected ?? false)
          ? seq
          : [],
      );
    return [
      ...proven('changed', 'reads', [...this.#misread, ...replaced(true)], (seq, amount) => {
        const what = `${counted(amount, 'read')} of a key with a value that it never had`;
        return `it answered ${what}, the first as revision ${grouped(seq)}`;
      }),
      ...proven('diverged', 'revisions', replaced(false), (seq, amount) => {
        const what = `${counted(amount, 'unanswered write')} under the revision of another`;
        return `its reads gave ${what}, the first as ${grouped(seq)}`;
      }),
      ...proven('overwritten', 'invented revisions', invented, ({ seq, expected }, amount) => {
        const example = `${grouped(seq)} expected ${grouped(expected)}`;
        return `it took ${counted(amount, 'compare-and-set')} with a revision that its key never had: ${example}`;
      }),
      ...proven(
        'overwritten',
        'old revisions',
        this.#overwritten(stored, seen),
        ([lost, by], amount) => {
          const example = `${grouped(by.seq)} expected ${grouped(by.expected)} and replaced ${grouped(lost.seq)}`;
          return `it took ${counted(amount, 'compare-and-set')} with an old revision: ${example}`;
        },
      ),
      ...proven('overwritten', 'removed keys', outdated, ({ seq, expected }, amount) => {
        const example = `${grouped(seq)} expected ${grouped(expected)}`;
        return `it took ${counted(amount, 'compare-and-set')} with the revision of a removed key: ${example}`;
      }),
      ...proven('misreported', 'conflicts', refused, ({ seq }, amount) => {
        const what = `${counted(amount, 'write')} that it refused with "wrong last sequence"`;
        return `it has stored ${what}, the first as ${grouped(seq)}`;
      }),
    ];
  }

  get #absentKey(): string {
    return ownSubject(this.#context.configs()[0]!, 'absent')!;
  }

  /** A key that has expired or was purged may be created again. */
  #overwritten(stored: readonly StoredWrite[], { expiredMs }: Seen): [StoredWrite, StoredWrite][] {
    const { passedUntilMs } = this.#context.disturbances;
    const byKey = groupBy(stored, ({ message }) => message.subject);
    return [...byKey.values()].flatMap((writes) =>
      writes.slice(1).flatMap((write, at): [StoredWrite, StoredWrite][] => {
        const [before, { expected, message }] = [writes[at]!, write];
        const arrivedMs = message.acknowledgedMs ?? passedUntilMs(message.sentMs);
        const isCreated = expected === 0 && expiredMs(before.seq) <= arrivedMs;
        return expected >= before.seq || isCreated ? [] : [[before, write]];
      }),
    );
  }

  async #step(): Promise<string | null> {
    const { prng, disturbances } = this.#context;
    if (disturbances.areOn || this.#unproved.size === 0)
      return await this.#write(prng.pick('key', KEYS));
    for (const name of this.#unproved) {
      const failure = (await this.#write(name)) ?? (await this.#writeWrong(name));
      if (failure !== null) return failure;
      this.#unproved.delete(name);
    }
    return null;
  }

  /** Writes with revisions that are wrong. The audit finds one that is stored. */
  async #writeWrong(name: string): Promise<string | null> {
    const own = ownSubject(this.#context.configs()[0]!, name)!;
    const revision = this.#revisions.get(own)!;
    const others = [...this.#revisions.keys()].filter((key) => key !== own);
    const writes = [
      ...this.#olderOf(own).map((each) => [own, each] as const),
      ...[this.#absentKey, ...others.slice(0, 1)].map((key) => [key, revision] as const),
    ];
    for (const [key, expected] of writes) {
      const { message, failure, isRefused } = await this.#send(key, expected);
      if (key !== own) this.#borrowed.add(message);
      if (failure !== null && !isRefused) return failure;
    }
    return null;
  }

  #olderOf(key: string): number[] {
    const revision = this.#revisions.get(key)!;
    const previous = this.#previous.get(key) ?? 0;
    return [...new Set([0, revision - 1, previous < revision ? previous : 0])];
  }

  #noteRevision(key: string, revision: number): void {
    const known = this.#revisions.get(key) ?? 0;
    if (known < revision) this.#previous.set(key, known);
    this.#revisions.set(key, revision);
  }

  async #write(name: string): Promise<string | null> {
    const { configs, prng, disturbances, ledger } = this.#context;
    const key = ownSubject(configs()[0]!, name)!;
    // During the faults, a stale read can miss a key.
    const earlier = disturbances.areOn ? 0 : (this.#revisions.get(key) ?? 0);
    try {
      // A writer that remembers a revision also writes while no leader answers a read.
      const remembers =
        disturbances.areOn && this.#revisions.has(key) && prng.chance('remember', 1, 3);
      if (!remembers) await this.#readKey(key);
    } catch (error) {
      return toErrorData(error).message;
    }
    if (earlier > 0 && this.#revisions.get(key) === 0) {
      const { message, failure, isRefused } = await this.#send(key, earlier);
      this.#outdated.add(message);
      if (failure !== null && !isRefused) return failure;
    }
    // A new leader may be wrong about a key only until its first write.
    const triesWrong = disturbances.areOn ? prng.chance('wrong', 1, 2) : this.#unproved.has(name);
    const revision = this.#revisions.get(key)!;
    const wrong = [REVISION_UNUSED, ...(revision > 0 ? this.#olderOf(key) : [])];
    const ofLoad = ledger.messages.findLast((each) => each.seq !== null && !each.headers)?.seq ?? 0;
    const later = ofLoad > revision ? [ofLoad] : [];
    const writes = [...(triesWrong ? [...later, ...wrong] : []), revision];
    const sent = await Promise.all(writes.map((expected) => this.#send(key, expected)));
    if (triesWrong && later.length > 0) this.#borrowed.add(sent[0]!.message);
    const created = revision > 0 ? sent[writes.indexOf(0)]?.message : undefined;
    if (created !== undefined && (await this.#followsMarker(created, revision)))
      this.#outdated.add(created);
    const unanswered = sent.find(({ failure, isRefused }) => failure !== null && !isRefused);
    const { message, failure, isRefused } = unanswered ?? sent.at(-1)!;
    if (!isRefused) return failure;
    const emptied = await this.#revisionIfEmptied(key, revision);
    if (emptied !== null) return (await this.#send(key, emptied)).failure;
    if (!(await this.#wasUnrivalled(message, revision))) return failure;
    // Only a leader that was cut off or frozen can be behind without knowing it.
    const [fromMs, untilMs] = [message.sentMs, Date.now()];
    if (!disturbances.isHeld(fromMs, untilMs) || !disturbances.isStruck(fromMs, untilMs))
      this.untested = [PERMANENT_ERRORS];
    return UNFOUNDED_CONFLICT;
  }

  /** A tight limit can remove a key between its read and its write. Null: it has not. */
  async #revisionIfEmptied(key: string, revision: number): Promise<number | null> {
    const { admin, stream, configs, identify } = this.#context;
    if (revision === 0 || !hasLimits(configs())) return null;
    const last = await admin.lastMessage(stream, key).catch(() => undefined);
    if (last === null) return 0;
    const isMarker = last !== undefined && identify(foundInStore(last)) === undefined;
    return isMarker && last.seq > revision ? last.seq : null;
  }

  /** Whether it was stored, and that revision is a delete marker of its key which is still there. */
  async #followsMarker({ subject, seq }: Published, revision: number): Promise<boolean> {
    const { admin, stream, identify } = this.#context;
    if (seq === null || seq <= revision) return false;
    const stored = await admin.messageAt(stream, revision).catch(() => null);
    return (
      stored !== null &&
      subjectOf(stored) === subject &&
      identify(foundInStore(stored)) === undefined
    );
  }

  /** Whether no other write and no removal can explain a conflict. */
  async #wasUnrivalled({ subject, sentMs }: Published, revision: number): Promise<boolean> {
    const { admin, stream, ledger, disturbances } = this.#context;
    const isRival = (each: Published): boolean => {
      if (each.subject !== subject || each.isRejected === true) return false;
      if (each.seq === null)
        return disturbances.passedUntilMs(each.sentMs) + LOST_AFTER_MS > sentMs;
      // The earlier values of an absent key are gone.
      return (
        (revision > 0 && each.seq > revision) ||
        (each.acknowledgedMs ?? Infinity) + IN_FLIGHT_MS > sentMs
      );
    };
    if (ledger.messages.some(isRival)) return false;
    return await admin.lastMessage(stream, subject).then(
      (last) => (last?.seq ?? 0) === revision,
      () => false,
    );
  }

  async #send(
    key: string,
    expected: number,
  ): Promise<{ message: Published; failure: string | null; isRefused: boolean }> {
    const headers = { [EXPECTED_REVISION]: String(expected) };
    const {
      message,
      failure,
      isConflict: isRefused,
    } = await this.#context.publisher.send(key, headers);
    this.#writes.push({ message, expected, isRefused });
    if (message.seq !== null) {
      this.#noteRevision(key, message.seq);
      this.confirmed++;
    }
    return { message, failure, isRefused };
  }

  async #readKey(key: string): Promise<void> {
    const { admin, stream, identify } = this.#context;
    const last = await admin.lastMessage(stream, key);
    this.#noteRevision(key, last?.seq ?? 0);
    const message = last === null ? undefined : identify(foundInStore(last));
    if (last === null || (message === undefined && subjectOf(last) === key)) return;
    if (message?.subject === key && (message.seq ?? last.seq) === last.seq)
      this.#read.set(message, last.seq);
    else this.#misread.push(last.seq);
  }
}

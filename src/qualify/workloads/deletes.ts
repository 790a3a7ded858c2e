/**
 * Deletes single messages, and purges below a sequence, a subject, or both. What the
 * servers confirm as removed stays so on every replica, and nothing else goes. An unanswered
 * request may have happened or not, but alike on every replica.
 */
import { groupBy } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { counted, grouped } from '../../base/text.js';
import { apiErrorOf, isTransient } from '../../nats/jetstream/requests.js';
import { matches } from '../../verify/selection.js';
import { changedKeys, limitOf, patternsOf, refusingLimits, type StreamConfig } from '../config.js';
import { SIZE_MIN, type Published } from '../ledger.js';
import { CLOCK_SLACK_MS } from '../limits.js';
import type { Copy } from '../losses.js';
import { ANSWER_WITHIN_MS } from '../publisher.js';
import { mayHaveAged, mayHaveOverflowed } from '../reach.js';
import { proven, type Obstacle } from '../symptoms.js';
import { Deck } from './deck.js';
import { asQueue, hasLimits, ownSubject, revivedIn, withoutOwnSubjects } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

/** Most deletes aim at the latest messages, which consumers and mirrors may not have got yet. */
const LATEST = 20;
/** A purge below sequence 1 removes everything, also what comes later. */
const PURGE_SEQ_MIN = 2;
/** A purge after the faults removes only this many messages, or up to twice as many, because the rest is evidence. */
const PURGED_AT_END = 2;
/** A message counts as old if it was sent this long before the end of the faults. */
const OLD_MS = 5_000;

/** How often each comes in twelve steps. */
const KINDS = { delete: 6, erase: 3, 'purge a subject': 2, purge: 1 };
type Kind = keyof typeof KINDS;

/** The purges without a sequence: of a whole subject, of all but its last message, and of the subjects below it. */
const FORMS = ['whole', 'keep', 'wildcard'] as const;
type Form = (typeof FORMS)[number];

/** What a pass names, unless one after the faults had a message to remove, and one to keep at its bound. */
const PURGES = { all: 'purges of all subjects', subject: 'purges of one subject' } as const;

/** With an odd seed, the purges of all subjects during the faults share this many messages from before the load. */
const SPARE = 20;

/** The seeds take turns, and a pass names what its own has left out. */
export const DEPTHS = { deep: 'purges of the load', spared: 'damage to purged messages' } as const;

const EARLY_PURGE = 'a purge before the faults';

/** The failure of a step that has asked no server. */
export const NOTHING_TO_REMOVE = 'it has no message to remove';

export const deletes: Workload = {
  topic: 'deletes or purges',
  needs: {},
  unfit: (config) =>
    config['deny_delete'] === true && config['deny_purge'] === true
      ? 'it denies both'
      : asQueue(config),
  clientOf: (context) => new Deletes(context),
};

interface Removal {
  /** The sequences from `first` to `last`, of one subject or of all. */
  readonly first: number;
  readonly last: number;
  readonly subject: string | null;
  readonly sentMs: number;
  /** The request had no sequence, so it takes later messages too if a server gets it late. */
  readonly isOpenEnded?: boolean;
  confirmedMs?: number;
  /** It got a permanent error. */
  isRefused?: boolean;
}

class Deletes implements Client {
  confirmed = 0;
  readonly load = {
    everyMs: 500,
    atOnce: 1,
    inARow: 20,
    step: () => this.#step(),
    kind: () => this.#kind,
  };
  readonly #context: Context;
  readonly #removals: Removal[] = [];
  /** The sequences that a delete did not find, while no fault could give it to a wrong leader. */
  readonly #unfound = new Set<number>();
  /** The messages that the stream held at its first reading. Null until then. */
  #read: Seen['held'] | null = null;
  /** The steps that have succeeded after the faults. Each purges the next subject. */
  #rounds = 0;
  #subjectPurges = 0;
  /** The bounds of the next purges of all subjects during the faults. Null: they are drawn from the older half of the load. */
  #bounds: number[] | null = null;
  #leftOut: string[] = [];
  /** A purge beyond this sequence would hide how the removal of an old message went. */
  #oldestDeleted = Infinity;
  #hasDeletedOld = false;
  readonly #dueForms = new Set(FORMS);
  /** After the faults: the request that has failed. A new one would find nothing left to remove. */
  #open: (() => Promise<unknown>) | null = null;
  readonly #kinds: Deck<Kind>;
  #kind: Kind | undefined;
  /** A purge of all subjects beyond this sequence would hide how that of one subject went. */
  #oldestPurged = Infinity;
  /** A purge of this subject would hide how that of all went. */
  #spared: string | null = null;
  readonly #untestedPurges = new Set<string>(Object.values(PURGES));

  constructor(context: Context) {
    this.#context = context;
    const cards = Object.entries(KINDS).flatMap(([kind, count]) =>
      Array<Kind>(count).fill(kind as Kind),
    );
    this.#kinds = new Deck(context.prng, cards);
  }

  get untested(): string[] {
    return [
      ...(this.#allows('deny_delete') && !this.#hasDeletedOld ? ['deletes of old messages'] : []),
      ...(this.#allows('deny_purge') ? [...this.#untestedPurges, ...this.#leftOut] : []),
    ];
  }

  /** A purge of all subjects removes the evidence of every other check, so the seeds take turns. */
  async prepare(seed: number): Promise<void> {
    if (!this.#allows('deny_purge')) return;
    if (seed % 2 === 1) this.#bounds = await this.#spareBounds();
    this.#leftOut = [this.#bounds === null ? DEPTHS.spared : DEPTHS.deep];
    await this.#purgeAndReuse().catch(() => this.#leftOut.push(EARLY_PURGE));
  }

  async #spareBounds(): Promise<number[]> {
    const { publisher, configs } = this.#context;
    const length = refusingLimits(configs()[0]!).size > 0 ? 2 : SPARE;
    const sent = await Promise.all(
      Array.from({ length }, () => publisher.publish(publisher.nextSubject(true), SIZE_MIN)),
    );
    const seqs = sent.flatMap(({ seq }, at) => (seq !== null && at % 2 === 1 ? seq : []));
    return seqs.length > 0 ? seqs : [PURGE_SEQ_MIN];
  }

  releasedMs(seq: number, message: Published | null): number {
    const { disturbances } = this.#context;
    const releases = (each: Removal): boolean =>
      (this.#covers(each, seq, message) ||
        (message !== null && this.#mayTakeLate(each, message))) &&
      (each.isRefused !== true || disturbances.mayHaveActed(each.sentMs));
    return this.#removals.find(releases)?.sentMs ?? Infinity;
  }

  /** A server that was frozen or cut off can get a request after another has answered it. */
  #mayTakeLate(removal: Removal, message: Published): boolean {
    const { isOpenEnded, subject, sentMs, confirmedMs = sentMs } = removal;
    if (isOpenEnded !== true || this.#context.subjectOf(message) !== subject) return false;
    const { overMs, isHeld } = this.#context.disturbances;
    const isInFaults = overMs === 0 || sentMs < overMs;
    return isInFaults && isHeld(sentMs, confirmedMs + CLOCK_SLACK_MS);
  }

  goneMs(seq: number, message: Published): number {
    const removes = (each: Removal): boolean =>
      each.confirmedMs !== undefined && this.#covers(each, seq, message);
    return this.#removals.find(removes)?.confirmedMs ?? Infinity;
  }

  audit(seen: Seen): Obstacle[] {
    this.#read ??= seen.held;
    // A copy that is behind may not have come to the request yet.
    const copies = seen.copies.filter(({ upTo }) => upTo === Infinity);
    const revived = revivedIn(
      this.#context,
      copies,
      'a confirmed delete or purge',
      (seq, message) => this.goneMs(seq, message) < Infinity,
    );
    const kept = [...this.#unfound].filter((seq) => copies.every(({ held }) => held.has(seq)));
    return [
      ...(revived.length > 0 ? revived : this.#diverged(copies)),
      ...proven('misreported', 'deletes', copies.length > 0 ? kept : [], (seq, amount) => {
        return `it holds ${counted(amount, 'message')} that a delete did not find, the first is ${grouped(seq)}`;
      }),
    ];
  }

  /** Whether a limit can have removed a message from some replicas only. */
  #mayDiffer({ sentMs }: Published): boolean {
    const configs = this.#context.configs();
    const ageNs = (Date.now() - sentMs + CLOCK_SLACK_MS) * 1e6;
    const hasChanged = configs.some((config) =>
      changedKeys(config, configs[0]!).some((key) => key !== 'description'),
    );
    return hasChanged || configs.some((config) => ageNs >= limitOf(config, 'max_age'));
  }

  /** Another workload can remove its own messages between the readings of two copies. */
  #diverged(copies: readonly Copy[]): Obstacle[] {
    // Replicas may apply a limit at different times.
    if (hasLimits(this.#context.configs())) return [];
    const released = new Map(
      copies
        .flatMap(({ held }) => [...held])
        .filter(
          ([seq, each]) =>
            each?.headerBytes === undefined && copies.some(({ held }) => !held.has(seq)),
        )
        .filter(([seq, each]) => this.releasedMs(seq, each) < Infinity),
    );
    return copies.flatMap(({ server, held }) =>
      proven(
        'diverged',
        'removals',
        [...released.keys()].filter((seq) => !held.has(seq)),
        (seq, amount) => {
          const what = `${counted(amount, 'message')} that another replica holds`;
          return `${server} has removed ${what}, the first is ${grouped(seq)}`;
        },
      ),
    );
  }

  #allows(denial: 'deny_delete' | 'deny_purge'): boolean {
    return this.#context.configs().every((config) => config[denial] !== true);
  }

  #covers({ first, last, subject }: Removal, seq: number, message: Published | null): boolean {
    if (seq < first || seq > last) return false;
    return subject === null || message === null || this.#context.subjectOf(message) === subject;
  }

  async #step(): Promise<string | null> {
    const { ledger, prng, disturbances, mark } = this.#context;
    if (!disturbances.areOn) await mark();
    // The messages of other workloads go only with a purge of all subjects.
    const known = ledger.messages.filter(
      ({ seq, headerBytes }) => (seq ?? 0) >= PURGE_SEQ_MIN && headerBytes === undefined,
    );
    if (known.length === 0) return NOTHING_TO_REMOVE;
    const kind = (this.#kind = this.#drawKind());
    const target = prng.pick('message', prng.chance('old', 1, 4) ? known : known.slice(-LATEST));
    try {
      if (!disturbances.areOn) return await this.#removeEach(known);
      if (kind === 'delete' || kind === 'erase') await this.#delete(target, kind === 'erase');
      else if (kind === 'purge a subject') await this.#purgeSubject(target);
      else await this.#purge(this.#nextBound(known), null);
      return null;
    } catch (error) {
      return toErrorData(error).message;
    }
  }

  #nextBound(known: readonly Published[]): number {
    const bounds = this.#bounds;
    if (bounds === null) return known[this.#context.prng.below('start', known.length / 2)]!.seq!;
    return bounds.length > 1 ? bounds.shift()! : bounds[0]!;
  }

  /** Every second one has no sequence. */
  async #purgeSubject(target: Published): Promise<void> {
    const isDone = ++this.#subjectPurges % 2 === 0 && (await this.#purgeAndReuse());
    if (!isDone) await this.#purge(target.seq!, this.#context.subjectOf(target));
  }

  /** A server that replays a purge without a sequence must spare the message that follows it. False: there was nothing to purge. */
  async #purgeAndReuse(): Promise<boolean> {
    const { publisher, configs } = this.#context;
    if (!this.#hasOwnSubjects) return false;
    const subject = ownSubject(configs()[0]!, `reused-${this.#subjectPurges}`)!;
    const { seq } = (await publisher.send(subject, {})).message;
    if (seq === null) return false;
    await this.#purge(seq + 1, subject, { filter: subject });
    await publisher.send(subject, {});
    return true;
  }

  get #hasOwnSubjects(): boolean {
    return this.#context.configs().every((config) => withoutOwnSubjects(config) === null);
  }

  /** An update may deny a kind during the run. */
  #drawKind(): Kind {
    const [mayDelete, mayPurge] = [this.#allows('deny_delete'), this.#allows('deny_purge')];
    for (;;) {
      const kind = this.#kinds.draw();
      if (kind === 'delete' || kind === 'erase' ? mayDelete : mayPurge || !mayDelete) return kind;
    }
  }

  /** After the faults, every kind of request that the stream allows has to succeed. */
  async #removeEach(known: readonly Published[]): Promise<string | null> {
    const { publisher } = this.#context;
    if (this.#open !== null) await this.#untilAnswered(this.#open);
    for (const erases of this.#allows('deny_delete') ? [false, true] : []) {
      // With a limit, the newest message is the most likely to be there.
      const newest = await publisher.publish(publisher.nextSubject(true), SIZE_MIN);
      if (newest.seq === null) return publisher.lastError;
      if (!(await this.#delete(newest, erases)) && !this.#mayBeGone(newest))
        return 'its newest message is not found';
    }
    const kept = (): Published[] =>
      known.filter((each) => this.releasedMs(each.seq!, each) === Infinity);
    if (this.#allows('deny_delete')) {
      await this.#delete(kept().at(-2) ?? known[0]!, false);
      await this.#deleteOld(kept());
    }
    if (this.#allows('deny_purge')) await this.#purgeEach(known, kept);
    this.#rounds++;
    return null;
  }

  /** Other workloads publish meanwhile, so a tight limit can remove even a new message. */
  #mayBeGone(message: Published): boolean {
    const { periods, ledger, subjectOf } = this.#context;
    const later = ledger.messages.filter(
      ({ id, seq, sentMs }) =>
        id !== message.id &&
        (seq === null ? sentMs > message.sentMs - ANSWER_WITHIN_MS : seq > message.seq!),
    );
    const latest = periods()
      .slice(-1)
      .map((each) => ({ ...each, untilMs: Date.now() }));
    return (
      mayHaveAged(latest, [message]) || mayHaveOverflowed(latest, [message, ...later], subjectOf)
    );
  }

  /** Purges all subjects, and then one. Either would also remove what an earlier purge has left, so only after a reading does it remove any. */
  async #purgeEach(known: readonly Published[], kept: () => Published[]): Promise<void> {
    const { subjectOf } = this.#context;
    const upTo = (last: number): Published[] =>
      kept().filter(({ seq }) => seq! <= last && this.#read?.has(seq!));
    const oldest = upTo(Math.min(this.#oldestDeleted, this.#oldestPurged));
    if (oldest.length > PURGED_AT_END) this.#spared ??= subjectOf(oldest[0]!);
    await this.#purgeFirst(oldest, known[0]!, null);
    const bySubject = groupBy(upTo(this.#oldestDeleted), subjectOf);
    const busy = [...bySubject.values()].filter(({ length }) => length > PURGED_AT_END);
    const others = busy.filter(([first]) => subjectOf(first!) !== this.#spared);
    const turns = others.length > 0 ? others : busy;
    const own = turns[this.#rounds % turns.length] ?? [];
    this.#oldestPurged = Math.min(this.#oldestPurged, own[0]?.seq ?? Infinity);
    const subject = subjectOf(own[0] ?? known[this.#rounds % known.length]!);
    await this.#purgeFirst(own, known[0]!, subject);
    if (this.#read !== null && this.#untestedPurges.has(PURGES.subject)) await this.#purgeNew();
    if (this.#read !== null) for (const form of this.#dueForms) await this.#purgeOwn(form);
  }

  /** A purge without a sequence also takes what comes later, so its subject is used only once. Its neighbours have to stay. */
  async #purgeOwn(form: Form): Promise<void> {
    const { publisher, configs } = this.#context;
    if (!this.#hasOwnSubjects) return;
    const subject = ownSubject(configs()[0]!, `whole-${this.#removals.length}`)!;
    const below = `${subject}.x`;
    const takesBelow = patternsOf(configs()[0]!).some((pattern) => matches(pattern, below));
    if (form === 'wildcard' && !takesBelow) return;
    const longer = ownSubject(configs()[0]!, `whole-${this.#removals.length}x`)!;
    const seqs: number[] = [];
    for (const each of [...(takesBelow ? [below] : []), subject, subject, longer]) {
      const { seq } = await publisher.publish(each, SIZE_MIN);
      if (seq === null) return;
      seqs.push(seq);
    }
    const last = seqs.at(-2)!;
    const purges = {
      whole: () => this.#purge(last + 1, subject, { filter: subject }),
      keep: () => this.#purge(last, subject, { filter: subject, keep: 1 }),
      wildcard: () => this.#purge(last, below, { filter: `${subject}.>` }),
    };
    await this.#untilAnswered(purges[form]);
    this.#dueForms.delete(form);
  }

  /** The older messages are gone or are evidence, so it purges new ones, on a subject of their own. */
  async #purgeNew(): Promise<void> {
    const { publisher, configs } = this.#context;
    const fits = (config: StreamConfig): boolean =>
      withoutOwnSubjects(config) === null &&
      limitOf(config, 'max_msgs_per_subject') > PURGED_AT_END;
    if (!configs().every(fits)) return;
    const subject = ownSubject(configs()[0]!, `purge-${this.#removals.length}`)!;
    const sent: Published[] = [];
    while (sent.length <= PURGED_AT_END) {
      sent.push(await publisher.publish(subject, SIZE_MIN));
      if (sent.at(-1)!.seq === null) return;
    }
    await this.#untilAnswered(() => this.#purge(sent.at(-1)!.seq!, subject));
    this.#untestedPurges.delete(PURGES.subject);
  }

  /**
   * If it removes one too many or too few, no later purge may cover that one, so that the next reading judges it.
   *
   * @param oldest  of all messages. With too few candidates the purge ends there, and removes nothing.
   */
  async #purgeFirst(
    candidates: readonly Published[],
    oldest: Published,
    subject: string | null,
  ): Promise<void> {
    const { admin, stream } = this.#context;
    // A hole beside the bound hides an error of one. If no bound is without one, it touches each neighbour in turn.
    const more = candidates
      .slice(PURGED_AT_END, 2 * PURGED_AT_END + 1)
      .findIndex(({ seq }, at) => seq === candidates[PURGED_AT_END - 1 + at]!.seq! + 1);
    const count = PURGED_AT_END + Math.max(0, more);
    const [last, next] = candidates.slice(count - 1);
    const seq =
      next === undefined ? oldest.seq! : this.#rounds % 2 === 0 ? next.seq! : last!.seq! + 1;
    const wasHeld = (await admin.messageAt(stream, seq)) !== null;
    const isTelling =
      wasHeld && seq === next?.seq && (await admin.messageAt(stream, last!.seq!)) !== null;
    await this.#untilAnswered(() => this.#purge(seq, subject));
    if (isTelling) this.#untestedPurges.delete(subject === null ? PURGES.all : PURGES.subject);
    if (wasHeld && (await admin.messageAt(stream, seq)) === null)
      this.#oldestDeleted = Math.min(this.#oldestDeleted, seq);
    for (const purged of candidates.slice(0, count).map((each) => each.seq!))
      if (purged < seq && (await admin.messageAt(stream, purged)) !== null)
        this.#oldestDeleted = Math.min(this.#oldestDeleted, purged);
  }

  /** Deletes or erases a message from before the end of the faults, once a reading has shown it. */
  async #deleteOld(kept: readonly Published[]): Promise<void> {
    const { overMs } = this.#context.disturbances;
    // To delete it again, or its neighbour, would hide how the last delete went.
    const old = kept.findLast(
      ({ seq, sentMs }) =>
        seq! < this.#oldestDeleted - 1 && sentMs < overMs - OLD_MS && this.#read?.has(seq!),
    );
    if (old === undefined) return;
    this.#oldestDeleted = Math.min(this.#oldestDeleted, old.seq!);
    const erases = this.#rounds % 2 === 1;
    await this.#untilAnswered(async () => {
      if (await this.#delete(old, erases)) this.#hasDeletedOld = true;
    });
  }

  /** If it fails, the next step begins with it. */
  async #untilAnswered(request: () => Promise<unknown>): Promise<void> {
    this.#open = request;
    await request();
    this.#open = null;
  }

  async #delete(message: Published, erases: boolean): Promise<boolean> {
    const { admin, stream, disturbances } = this.#context;
    const seq = message.seq!;
    const removal = this.#note({ first: seq, last: seq, subject: null });
    if (await admin.deleteMessage(stream, seq, erases)) this.#confirm(removal);
    // "Not found" removes nothing, unless a fault has made the servers apply the request twice.
    else if (!disturbances.mayRepeat(removal.sentMs, Date.now())) {
      if (!this.#mayDiffer(message)) this.#removals.splice(this.#removals.indexOf(removal), 1);
      this.#unfound.add(seq);
    }
    return removal.confirmedMs !== undefined;
  }

  async #purge(
    seq: number,
    subject: string | null,
    request: Parameters<Context['admin']['purge']>[1] = subject === null
      ? { seq }
      : { seq, filter: subject },
  ): Promise<void> {
    const { admin, stream } = this.#context;
    const removal = this.#note({
      first: 1,
      last: seq - 1,
      subject,
      isOpenEnded: !('seq' in request),
    });
    try {
      await admin.purge(stream, request);
    } catch (error) {
      removal.isRefused = apiErrorOf(error) !== null && !isTransient(error);
      throw error;
    }
    this.#confirm(removal);
  }

  #note(what: Pick<Removal, 'first' | 'last' | 'subject' | 'isOpenEnded'>): Removal {
    this.#removals.push({ ...what, sentMs: Date.now() });
    return this.#removals.at(-1)!;
  }

  #confirm(removal: Removal): void {
    removal.confirmedMs = Date.now();
    this.confirmed++;
  }
}

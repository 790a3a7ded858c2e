/**
 * After the faults, every kind of delete and purge that a stream allows has to succeed. None of them
 * may hide how an earlier one went.
 */
import { groupBy, minOf } from '../../base/collections.js';
import { matches } from '../../verify/selection.js';
import { limitOf, patternsOf, type StreamConfig } from '../config.js';
import { SIZE_MIN, type Published } from '../ledger.js';
import { ANSWER_WITHIN_MS } from '../publisher.js';
import { mayHaveAged, mayHaveOverflowed } from '../reach.js';
import type { Removals } from './removals.js';
import { ownSubject, withoutOwnSubjects } from './rules.js';
import type { Context, Seen } from './workload.js';

/** A purge after the faults removes only this many messages, or up to twice as many, because the rest is evidence. */
const PURGED_AT_END = 2;
/** A message counts as old if it was sent this long before the end of the faults. */
const OLD_MS = 5_000;

/** The purges without a sequence: of a whole subject, of all but its last messages, and of the subjects below it. */
const FORMS = ['whole', 'keep', '*', '>'] as const;
type Form = (typeof FORMS)[number];

/** What lies below the subject of such a purge. A wildcard has to take several, and no others. */
const BELOW = ['x', 'y', 'y.z'];
/** For `keep`: the messages that stay are more than one, and not as many as those that go. */
const KEPT = 2;
const WITH_KEPT = [5, 3];

/** What a pass names, unless one after the faults had a message to remove, and one to keep at its bound. */
const PURGES = { all: 'purges of all subjects', subject: 'purges of one subject' } as const;

export class LateRemovals {
  readonly #context: Context;
  readonly #removals: Removals;
  /** The messages that the stream held at its first reading. Null until then. */
  #read: Seen['held'] | null = null;
  /** The steps that have succeeded. Each purges the next subject. */
  #rounds = 0;
  /** How many subjects of its own it has used. */
  #subjects = 0;
  /** A purge beyond this sequence would hide how the removal of an old message went. */
  #oldestDeleted = Infinity;
  #hasDeletedOld = false;
  readonly #dueForms = new Set(FORMS);
  /** The request that has failed. A new one would find nothing left to remove. */
  #open: (() => Promise<unknown>) | null = null;
  /** A purge of all subjects beyond this sequence would hide how that of one subject went. */
  #oldestPurged = Infinity;
  /** A purge of this subject would hide how that of all went. */
  #spared: string | null = null;
  readonly #untestedPurges = new Set<string>(Object.values(PURGES));

  constructor(context: Context, removals: Removals) {
    this.#context = context;
    this.#removals = removals;
  }

  get untested(): string[] {
    const lacksOld = this.#removals.allows('deny_delete') && !this.#hasDeletedOld;
    return [
      ...(lacksOld ? ['deletes of old messages'] : []),
      ...(this.#removals.allows('deny_purge') ? this.#untestedPurges : []),
    ];
  }

  noteReading({ held }: Seen): void {
    this.#read ??= held;
  }

  /** Returns why it did not succeed; null: it did. Errors: those of a request. */
  async step(known: readonly Published[]): Promise<string | null> {
    const { publisher } = this.#context;
    if (this.#open !== null) await this.#untilAnswered(this.#open);
    for (const erases of this.#removals.allows('deny_delete') ? [false, true] : []) {
      // With a limit, the newest message is the most likely to be there.
      const newest = await publisher.publish(publisher.nextSubject(true), SIZE_MIN);
      if (newest.seq === null) return publisher.lastError;
      if (!(await this.#removals.delete(newest, erases)) && !this.#mayBeGone(newest))
        return 'its newest message is not found';
    }
    const kept = (): Published[] =>
      known.filter((each) => this.#removals.releasedMs(each.seq!, each) === Infinity);
    if (this.#removals.allows('deny_delete')) {
      await this.#removals.delete(kept().at(-2) ?? known[0]!, false);
      await this.#deleteOld(kept());
    }
    if (this.#removals.allows('deny_purge')) await this.#purgeEach(known, kept);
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
    if (!this.#removals.hasOwnSubjects) return;
    const token = `whole-${++this.#subjects}`;
    const subject = ownSubject(configs()[0]!, token)!;
    const below = BELOW.map((end) => `${subject}.${end}`).filter((each) =>
      patternsOf(configs()[0]!).some((pattern) => matches(pattern, each)),
    );
    const filter = form === 'whole' || form === 'keep' ? subject : `${subject}.${form}`;
    const purged = [subject, ...below].filter((each) => matches(filter, each));
    if (purged.length === 0) return;
    const room = minOf(configs().map((config) => limitOf(config, 'max_msgs_per_subject')));
    const length = (form === 'keep' ? WITH_KEPT : []).find((count) => count <= room) ?? 2;
    const keep = form === 'keep' ? Math.min(KEPT, length - 1) : 0;
    const longer = ownSubject(configs()[0]!, `${token}x`)!;
    // A neighbour lies between the messages that go, and between those that are kept.
    const own = Array<string>(length - 1).fill(subject);
    const order = [...below, ...own, longer, subject, ...below.slice(0, 1)];
    const seqs: number[] = [];
    for (const each of order) {
      const { seq } = await publisher.publish(each, SIZE_MIN);
      if (seq === null) return;
      seqs.push(seq);
    }
    const seqsOn = (name: string): number[] => seqs.filter((_, at) => order[at] === name);
    const request = { filter, ...(keep > 0 && { keep }) };
    const bound = keep > 0 ? seqsOn(subject).at(-keep)! : seqs.at(-1)! + 1;
    await this.#untilAnswered(() => this.#removals.purgeBy(request, bound, purged));
    // The neighbour has a single message, so these have nothing to remove.
    for (const all of form === 'keep' ? [2, 1] : [])
      await this.#untilAnswered(() =>
        this.#removals.purgeBy({ filter: longer, keep: all }, seqsOn(longer)[0]!, [longer]),
      );
    this.#dueForms.delete(form);
  }

  /** The older messages are gone or are evidence, so it purges new ones, on a subject of their own. */
  async #purgeNew(): Promise<void> {
    const { publisher, configs } = this.#context;
    const fits = (config: StreamConfig): boolean =>
      withoutOwnSubjects(config) === null &&
      limitOf(config, 'max_msgs_per_subject') > PURGED_AT_END;
    if (!configs().every(fits)) return;
    const subject = ownSubject(configs()[0]!, `purge-${++this.#subjects}`)!;
    const sent: Published[] = [];
    while (sent.length <= PURGED_AT_END) {
      sent.push(await publisher.publish(subject, SIZE_MIN));
      if (sent.at(-1)!.seq === null) return;
    }
    await this.#untilAnswered(() => this.#removals.purge(sent.at(-1)!.seq!, subject));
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
    await this.#untilAnswered(() => this.#removals.purge(seq, subject));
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
      if (await this.#removals.delete(old, erases)) this.#hasDeletedOld = true;
    });
  }

  /** If it fails, the next step begins with it. */
  async #untilAnswered(request: () => Promise<unknown>): Promise<void> {
    this.#open = request;
    await request();
    this.#open = null;
  }
}

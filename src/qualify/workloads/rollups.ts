/**
 * Publishes a message with `Nats-Rollup: sub` after a few plain ones. A rollup removes the earlier messages of
 * its subject from every replica, and nothing else. It would also hide an earlier rollup that did
 * not, so the subject changes often.
 */
import { getOrInsert, maxOf, minOf } from '../../base/collections.js';
import { counted } from '../../base/text.js';
import type { Published } from '../ledger.js';
import type { Copy } from '../losses.js';
import { proven, type Obstacle } from '../symptoms.js';
import { hasLimits, ownSubject, revivedIn, without, withoutOwnSubjects } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const OLD_SUBJECTS = ['rollup', 'rollupb'];
const PLAIN_MESSAGES = 2;
/** During the faults, one subject in four gets more, as a key with a long history has. Another gets none before its first rollup. */
const LONG_HISTORY = { oneIn: 4, messages: 12 };
/** On the two others, plain messages follow each rollup. They have to stay, also when a restart applies it again. */
const FOLLOWED = [0, 3];
/** Every second subject gets a single one. */
const ROLLUPS_PER_SUBJECT = 1.5;

export const rollups: Workload = {
  topic: 'rollups',
  needs: { allow_rollup_hdrs: true },
  unfit: (config, isCopied) =>
    without('allow_rollup_hdrs', config, isCopied) ?? withoutOwnSubjects(config),
  clientOf: (context) => new Rollups(context),
};

class Rollups implements Client {
  confirmed = 0;
  readonly load = { everyMs: 700, atOnce: 1, step: () => this.#step() };
  readonly #context: Context;
  /** By subject. */
  readonly #rollups = new Map<string, Published[]>();
  /** A later rollup would hide what a failed one has removed, so the subject changes. */
  #failed = 0;
  /**
   * The subjects that have got a message at the start, and wait for their rollup after the faults.
   * A later rollup would hide what a failed one has removed, so they take turns.
   */
  #old: string[] | null = null;
  /** Whether a reading has followed the rollup of one, before a limit or a purge can have taken it too. */
  #hasRemovedOld = false;

  constructor(context: Context) {
    this.#context = context;
  }

  get untested(): string[] {
    return this.#hasRemovedOld ? [] : ['rollups of old messages'];
  }

  releasedMs(seq: number, message: Published | null): number {
    if (message === null) return Infinity;
    const { disturbances } = this.#context;
    const mayFollow = (rollup: Published): boolean =>
      rollup.seq === null
        ? rollup !== message &&
          !disturbances.isVoid(rollup) &&
          disturbances.passedUntilMs(rollup.sentMs) >= message.sentMs
        : rollup.seq > seq;
    return this.#rollups.get(message.subject)?.find(mayFollow)?.sentMs ?? Infinity;
  }

  goneMs(seq: number, { subject }: Published): number {
    const later = this.#rollups.get(subject)?.find((rollup) => (rollup.seq ?? 0) > seq);
    return later?.acknowledgedMs ?? Infinity;
  }

  audit(seen: Seen): Obstacle[] {
    const first = this.#context.ledger.messages.find(({ seq }) => seq !== null);
    if (this.#old !== null && this.#old.length < OLD_SUBJECTS.length)
      this.#hasRemovedOld ||= seen.expiredMs(first!.seq!) > Date.now();
    const lastOn = (subject: string): number =>
      maxOf([0, ...(this.#rollups.get(subject) ?? []).map((rollup) => seen.seqOf(rollup) ?? 0)]);
    const last = maxOf([...this.#rollups.keys()].map(lastOn));
    // A copy that is behind has not come to the rollup yet.
    const copies = seen.copies.filter(({ upTo }) => upTo >= last);
    return [
      ...revivedIn(this.#context, copies, 'a rollup', (seq, { subject }) => seq < lastOn(subject)),
      ...seen.copies.flatMap((copy) =>
        proven('lost', 'rollups', this.#halfRemoved(copy, seen, lastOn), ({ subject }, amount) => {
          const what = `${counted(amount, 'message')} for a rollup that it has not stored`;
          return `${copy.server} has removed ${what}, the first on ${subject}`;
        }),
      ),
    ];
  }

  /** An unanswered rollup may have happened or not, but not by half. A purge would have taken the older messages too. */
  #halfRemoved(
    { held, upTo }: Copy,
    { seqOf }: Seen,
    lastOn: (subject: string) => number,
  ): Published[] {
    const { configs, ledger } = this.#context;
    if (hasLimits(configs()) || upTo < Infinity) return [];
    const first = minOf(held.keys());
    return ledger.messages.filter(({ subject, seq }) => {
      const latest = this.#rollups.get(subject)?.at(-1);
      if (seq === null || latest === undefined || seqOf(latest) !== null) return false;
      return seq > Math.max(first, lastOn(subject)) && !held.has(seq);
    });
  }

  async #step(): Promise<string | null> {
    const { publisher, configs, disturbances } = this.#context;
    this.#old ??= await this.#sendOld();
    const old = disturbances.areOn ? undefined : this.#old?.[0];
    const isOld = old !== undefined;
    const nth = Math.floor(this.confirmed / ROLLUPS_PER_SUBJECT) + this.#failed;
    const subject = old ?? ownSubject(configs()[0]!, `rollup${nth}`)!;
    const isLong = disturbances.areOn && nth % LONG_HISTORY.oneIn === 1;
    const isEmpty = nth % LONG_HISTORY.oneIn === 2 && !this.#rollups.has(subject);
    const plain = isLong ? LONG_HISTORY.messages : isEmpty ? 0 : PLAIN_MESSAGES;
    const refusal = await this.#sendPlain(subject, isOld ? 0 : plain);
    if (refusal !== null) return refusal;
    const { message, failure } = await publisher.send(subject, { 'Nats-Rollup': 'sub' });
    getOrInsert(this.#rollups, subject, () => []).push(message);
    if (failure === null) this.confirmed++;
    else this.#failed++;
    if (isOld) {
      const isOpen = failure !== null && !(await this.#isEmptied(old));
      this.#old = [...this.#old!.slice(1), ...(isOpen ? [old] : [])];
    }
    const isFollowed = !isOld && FOLLOWED.includes(nth % LONG_HISTORY.oneIn);
    return failure ?? (await this.#sendPlain(subject, isFollowed ? PLAIN_MESSAGES : 0));
  }

  /** Returns the first failure. */
  async #sendPlain(subject: string, count: number): Promise<string | null> {
    for (let left = count; left > 0; left--) {
      const { failure } = await this.#context.publisher.send(subject, {});
      if (failure !== null) return failure;
    }
    return null;
  }

  /** Whether a failed rollup seems to have removed the messages of its subject. Another one would hide that. */
  async #isEmptied(subject: string): Promise<boolean> {
    const { admin, stream, configs } = this.#context;
    if (hasLimits(configs())) return false;
    return await admin.lastMessage(stream, subject).then(
      (last) => last === null,
      () => false,
    );
  }

  /** Returns their subjects; null: one was not acknowledged. */
  async #sendOld(): Promise<string[] | null> {
    const { configs } = this.#context;
    const subjects = OLD_SUBJECTS.map((name) => ownSubject(configs()[0]!, name)!);
    for (const subject of subjects) if ((await this.#sendPlain(subject, 1)) !== null) return null;
    return subjects;
  }
}

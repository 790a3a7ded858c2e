/** Deletes single messages through the faults, and purges below a sequence, a subject, or both. */
import { toErrorData } from '../../base/errors.js';
import { refusingLimits } from '../config.js';
import { SIZE_MIN, type Published } from '../ledger.js';
import type { Obstacle } from '../symptoms.js';
import { Deck } from './deck.js';
import { LateRemovals } from './late-removals.js';
import { Removals } from './removals.js';
import { asQueue, ownSubject } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

/** Most deletes aim at the latest messages, which consumers and mirrors may not have got yet. */
const LATEST = 20;
/** A purge below sequence 1 removes everything, also what comes later. */
const PURGE_SEQ_MIN = 2;

/** How often each comes in twelve steps. */
const KINDS = { delete: 6, erase: 3, 'purge a subject': 2, purge: 1 };
type Kind = keyof typeof KINDS;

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

class Deletes implements Client {
  readonly load = {
    everyMs: 500,
    atOnce: 1,
    inARow: 20,
    step: () => this.#step(),
    kind: () => this.#kind,
  };
  readonly #context: Context;
  readonly #removals: Removals;
  readonly #late: LateRemovals;
  readonly #kinds: Deck<Kind>;
  #kind: Kind | undefined;
  #subjectPurges = 0;
  /** The bounds of the next purges of all subjects. Null: they are drawn from the older half of the load. */
  #bounds: number[] | null = null;
  #leftOut: string[] = [];

  constructor(context: Context) {
    this.#context = context;
    this.#removals = new Removals(context);
    this.#late = new LateRemovals(context, this.#removals);
    const cards = Object.entries(KINDS).flatMap(([kind, count]) =>
      Array<Kind>(count).fill(kind as Kind),
    );
    this.#kinds = new Deck(context.prng, cards);
  }

  get confirmed(): number {
    return this.#removals.confirmed;
  }

  get untested(): string[] {
    return [...this.#late.untested, ...(this.#removals.allows('deny_purge') ? this.#leftOut : [])];
  }

  releasedMs(seq: number, message: Published | null): number {
    return this.#removals.releasedMs(seq, message);
  }

  goneMs(seq: number, message: Published): number {
    return this.#removals.goneMs(seq, message);
  }

  audit(seen: Seen): Obstacle[] {
    this.#late.noteReading(seen);
    return this.#removals.audit(seen);
  }

  /** A purge of all subjects removes the evidence of every other check, so the seeds take turns. */
  async beforeFill(seed: number): Promise<void> {
    if (seed % 2 === 1 && this.#removals.allows('deny_purge'))
      this.#bounds = await this.#spareBounds();
  }

  async prepare(): Promise<void> {
    if (!this.#removals.allows('deny_purge')) return;
    // Without idle subjects, the purges of single subjects can remove all.
    const spares =
      this.#bounds !== null &&
      this.#context.publisher.hasOwnSubjects &&
      this.#removals.hasOwnSubjects;
    this.#leftOut = [
      ...(this.#bounds === null ? [] : [DEPTHS.deep]),
      ...(spares ? [] : [DEPTHS.spared]),
    ];
    const isDone = await this.#purgeAndReuse().catch(() => false);
    if (!isDone && this.#removals.hasOwnSubjects) this.#leftOut.push(EARLY_PURGE);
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
      if (!disturbances.areOn) return await this.#late.step(known);
      if (kind === 'delete' || kind === 'erase')
        await this.#removals.delete(target, kind === 'erase');
      else if (kind === 'purge a subject') await this.#purgeSubject(target);
      else await this.#removals.purge(this.#nextBound(known), null);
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
    if (!isDone) await this.#removals.purge(target.seq!, this.#context.subjectOf(target));
  }

  /** A server that replays a purge without a sequence must spare the message that follows it. False: there was nothing to purge. */
  async #purgeAndReuse(): Promise<boolean> {
    const { publisher, configs } = this.#context;
    if (!this.#removals.hasOwnSubjects) return false;
    const subject = ownSubject(configs()[0]!, `reused-${this.#subjectPurges}`)!;
    const { seq } = (await publisher.send(subject, {})).message;
    if (seq === null) return false;
    await this.#removals.purgeBy({ filter: subject }, seq + 1, [subject]);
    await publisher.send(subject, {});
    return true;
  }

  #drawKind(): Kind {
    const [mayDelete, mayPurge] = [
      this.#removals.allows('deny_delete'),
      this.#removals.allows('deny_purge'),
    ];
    for (;;) {
      const kind = this.#kinds.draw();
      if (kind === 'delete' || kind === 'erase' ? mayDelete : mayPurge || !mayDelete) return kind;
    }
  }
}

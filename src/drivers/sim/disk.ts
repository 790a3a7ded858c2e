/**
 * The journal of one slot, in memory. Writes take time and complete in order. A crash keeps a drawn
 * part of the unsynced writes: the oldest ones whole, and sometimes part of the next one, which
 * recovery finds and drops. Durable data survives the member's restarts.
 */
import { invariant, type ErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import type { Member } from '../../base/member.js';
import type { Prng } from '../../base/prng.js';
import type { Cut, CutWrite, Persist, RaftJournal, Stretch } from '../../core/raft/types.js';
import type { EventQueue } from './event-queue.js';
import { copyBatch, copyEntries } from './copies.js';

import { KeptLog } from './disk-log.js';
import { SimMemory } from './memory.js';
import { readAfterCut } from './power-cut.js';

/** A log by its terms; indices start at 1. */
export interface JournalView {
  readonly lastIndex: number;
  /** Undefined beyond the last entry. */
  termAt(index: number): number | undefined;
}

export interface DiskSpeed {
  readonly writeMinUs: number;
  readonly writeMaxUs: number;
}

/** Called when a write ended. */
export type Completed = (ticket: number, error: ErrorData | null) => void;

/**
 * `write`: writes are refused and leave nothing on the disk. `once`: only the next write is
 * refused; later ones are taken, but lie after a hole. `sync`: writes are taken but not synced, so
 * they may or may not be there after a restart.
 */
export type DiskFailure = 'write' | 'once' | 'sync';

const FAILED: Readonly<Record<DiskFailure, ErrorData>> = {
  write: { code: 'writeFailed', message: 'the disk refused a write' },
  once: { code: 'writeFailed', message: 'the disk refused one write' },
  sync: { code: 'writeFailed', message: 'the disk failed to sync' },
};

const NOTHING = { count: 0, bytes: new Uint8Array(0) };

export class MemoryDisk implements JournalView {
  #speed: DiskSpeed;
  /** Speeds set by faults that slow the disk down. The last one counts. */
  #slowed: DiskSpeed[] = [];
  /** How unfinished and later writes fail, until the member restarts. Null if they succeed. */
  failure: DiskFailure | null = null;
  /** Extra time that each write takes. */
  slowUs = 0;
  /** How many faults leave no room on the disk. */
  #fullBy = 0;
  /** How many writes faults struck, and how. */
  readonly #counts = { slowed: 0, waited: 0, failed: 0, cutOff: 0 };
  /** Ends of writes that wait for room, in order. */
  #waiting: (() => void)[] = [];
  readonly #agenda: EventQueue;
  readonly #prng: Prng;
  readonly #hasher: Hasher;
  #term = 0;
  #vote: Member | null = null;
  /**
   * The log from its first entry on. In place of entries that a chunk replaced are their terms, and
   * the chunk itself is in the last one.
   */
  readonly #entries = new KeptLog();
  readonly #cuts: Cut[] = [];
  readonly #termOf: (index: number) => number;
  #longest = 0;
  #empty = true;
  /** Terms of the log once all writes under way are durable. */
  #issued: number[] = [];
  #underWay: Persist[] = [];
  /**
   * Writes that were taken and reported as failed: after a failed sync nobody knows what is there.
   */
  #failed: Persist[] = [];
  #lastDoneUs = 0;
  #life = 0;
  #torn = 0;
  #completed = 0;
  /** Called in the middle of the next write of entries, to kill the member there. */
  #tear: (() => void) | null = null;
  /** Counts the calls of tearNext, so that a tear that was called off does not strike. */
  #tearing = 0;
  /** The next crash leaves a part of the write that is under way. */
  #tears = false;

  /** @param termOf  the term of an applied entry that this disk may never have held */
  constructor(
    agenda: EventQueue,
    prng: Prng,
    speed: DiskSpeed,
    hasher: Hasher,
    termOf: (index: number) => number = () => 0,
  ) {
    this.#termOf = termOf;
    this.#agenda = agenda;
    this.#prng = prng;
    this.#speed = speed;
    this.#hasher = hasher;
  }

  get term(): number {
    return this.#term;
  }

  get vote(): Member | null {
    return this.#vote;
  }

  /** Last index of the durable log. */
  get lastIndex(): number {
    return this.#entries.length;
  }

  /** The greatest length that the durable log ever had. Conflicts make it shorter. */
  get longest(): number {
    return this.#longest;
  }

  /** Term of an entry of the durable log. */
  termAt(index: number): number | undefined {
    return this.#entries.termAt(index);
  }

  /** Crashes that left part of a record, which recovery found and dropped. */
  get torn(): number {
    return this.#torn;
  }

  get isIdle(): boolean {
    return this.#underWay.length === 0;
  }

  /** How many writes became durable and were reported so. */
  get completed(): number {
    return this.#completed;
  }

  /** Whether a write with entries is under way. */
  get hasUnsyncedEntries(): boolean {
    return this.#underWay.some(({ entries }) => entries.length > 0);
  }

  /** The log as its member wrote it, durable or not. */
  readonly written: JournalView = this.#writtenView();

  get counts(): Readonly<Record<'slowed' | 'waited' | 'failed' | 'cutOff', number>> {
    return this.#counts;
  }

  /** Tells, when asked, whether a write waits for room now, or did since. */
  waits(): () => boolean {
    const before = this.#counts.waited - this.#waiting.length;
    return () => this.#counts.waited > before;
  }

  /** @param fromUs  when the write was handed over: now, or later if its member was held up */
  write(write: Persist, fromUs: number, completed: Completed): void {
    const first = write.entries[0];
    for (const { commands, from, index, term } of write.cuts ?? []) {
      if (commands === null) continue;
      this.#issued.length = from;
      while (this.#issued.length < index - 1)
        this.#issued.push(this.#termOf(this.#issued.length + 1));
      this.#issued.push(term);
    }
    if (first !== undefined) {
      invariant(first.index <= this.#issued.length + 1, 'a write follows the journal');
      this.#issued.length = first.index - 1;
      for (const entry of write.entries) this.#issued.push(entry.term);
    }
    this.#underWay.push(write);
    if (this.slowUs > 0 || this.#slowed.length > 0) this.#counts.slowed++;
    const { writeMinUs, writeMaxUs } = this.#slowed.at(-1) ?? this.#speed;
    const doneUs = fromUs + this.slowUs + this.#prng.between('write', writeMinUs, writeMaxUs);
    this.#lastDoneUs = Math.max(this.#lastDoneUs, doneUs);
    const life = this.#life;
    if (this.#tear !== null && first !== undefined) this.#tearThis(this.#tear);
    this.#agenda.at(this.#lastDoneUs, () => {
      if (life === this.#life) this.#end(completed);
    });
  }

  /**
   * The next write of entries is cut off by a crash, which `struck` has to cause. Null calls this
   * off.
   */
  tearNext(struck: (() => void) | null): void {
    this.#tear = struck;
    this.#tearing++;
  }

  /** Returns a function that undoes it. */
  slowDown(speed: DiskSpeed): () => void {
    this.#slowed.push(speed);
    return () => {
      this.#slowed = this.#slowed.filter((other) => other !== speed);
    };
  }

  /** Sets this speed and ends the faults that slow the disk down or fill it. */
  mend(speed: DiskSpeed): void {
    this.#speed = speed;
    this.#slowed = [];
    this.slowUs = 0;
    while (this.#fullBy > 0) this.makeRoom();
  }

  /** The disk takes no more bytes. Writes wait until makeRoom was called as often as this. */
  fill(): void {
    this.#fullBy++;
  }

  makeRoom(): void {
    if (--this.#fullBy > 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const end of waiting) end();
  }

  /** The member died. */
  crash(): void {
    const unsynced = [...this.#failed, ...this.#underWay];
    const takesSome = this.#fullBy === 0 && (this.failure === null || this.failure === 'sync');
    if (unsynced.length > 0 && takesSome) this.#keepPart(unsynced);
    this.#underWay = [];
    this.#failed = [];
    this.#waiting = [];
    this.#issued = this.#entries.terms();
    this.#lastDoneUs = 0;
    this.failure = null;
    this.#tear = null;
    this.#tears = false;
    this.#life++;
  }

  /** Returns what a starting member finds, or null on a disk that was never written. */
  recover(): RaftJournal | null {
    if (this.#empty) return null;
    const memory = new SimMemory();
    const base = this.#cuts.at(-1);
    const state = { term: this.#term, vote: this.#vote };
    const entries = copyEntries(this.#entries.slice(base?.index ?? 0), memory);
    if (base === undefined) return { ...state, baseIndex: 0, baseTerm: 0, entries };
    const applied = this.#cuts.map((_, at) => this.#stretch(at, memory));
    return { ...state, baseIndex: base.index, baseTerm: base.term, applied, entries };
  }

  #stretch(at: number, memory: SimMemory): Stretch {
    const cut = this.#cuts[at]!;
    const kept = this.#entries.slice(this.#cuts[at - 1]?.index ?? 0, cut.index);
    const entries = kept.filter(({ count }) => count > 0);
    return { ...cut, commands: entries.map((entry) => copyBatch(entry, memory)) };
  }

  #end(completed: Completed): void {
    if (this.#fullBy > 0) {
      this.#counts.waited++;
      this.#waiting.push(() => this.#end(completed));
      return;
    }
    const write = this.#underWay.shift()!;
    if (this.failure !== null) {
      const isTaken = this.failure === 'once' && this.#failed.length > 0;
      this.#failed.push(write);
      this.#counts.failed++;
      completed(write.ticket, isTaken ? null : FAILED[this.failure]);
      return;
    }
    this.#keep(write);
    this.#completed++;
    completed(write.ticket, null);
  }

  /**
   * Strikes after half of the time that the write has left. Earlier writes are done by then, or are
   * kept whole.
   */
  #tearThis(struck: () => void): void {
    this.#tear = null;
    const life = this.#life;
    const tearing = this.#tearing;
    const { nowUs } = this.#agenda;
    this.#agenda.at(nowUs + Math.floor((this.#lastDoneUs - nowUs) / 2), () => {
      if (life !== this.#life || tearing !== this.#tearing) return;
      this.#tears = true;
      this.#counts.cutOff++;
      struck();
    });
  }

  #keep({ term, vote, cuts = [], entries }: Omit<Persist, 'ticket'>): void {
    this.#empty = false;
    this.#term = term;
    this.#vote = vote;
    for (const cut of cuts) this.#keepCut(cut);
    const first = entries[0];
    if (first === undefined) return;
    this.#entries.truncate(first.index - 1);
    for (const entry of entries) this.#entries.push(entry);
    this.#longest = Math.max(this.#longest, this.#entries.length);
  }

  #keepCut({ index, term, hash, membership, from, commands }: CutWrite): void {
    this.#cuts.push({ index, term, hash, membership });
    if (commands === null) return;
    this.#entries.truncate(from);
    for (let at = from + 1; at < index; at++) {
      this.#entries.push({ term: this.#termOf(at), kind: 'noop', ...NOTHING });
    }
    this.#entries.push({ term, kind: 'batch', ...commands });
    this.#longest = Math.max(this.#longest, index);
  }

  /** A power cut keeps the oldest writes, and may tear the next one. */
  #keepPart(unsynced: readonly Persist[]): void {
    const whole = this.#tears
      ? unsynced.findLastIndex(({ entries }) => entries.length > 0)
      : this.#prng.below('kept', unsynced.length + 1);
    const isTorn = this.#tears || (whole < unsynced.length && this.#prng.chance('torn', 1, 2));
    if (isTorn) this.#torn++;
    const kept = isTorn
      ? readAfterCut(unsynced, whole, this.#prng, this.#hasher)
      : unsynced.slice(0, whole);
    for (const write of kept) this.#keep(write);
  }

  #writtenView(): JournalView {
    const issued = (): readonly number[] => this.#issued;
    return {
      get lastIndex() {
        return issued().length;
      },
      termAt: (index) => issued()[index - 1],
    };
  }
}

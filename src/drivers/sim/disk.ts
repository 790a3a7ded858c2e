/**
 * The disk of one replica: how long its writes take, and what faults do to them. The real journal
 * runs on it. Each write takes a random time to reach the medium, a sync ends when the writes before
 * it have, and a write completes once it is there and the journal has acknowledged it.
 */
import type { ErrorData } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import type { Prng } from '../../base/prng.js';
import type { SyncEnded } from '../../core/journal/disk.js';
import type { Completed } from '../../core/journal/types.js';
import type { Persist, RaftJournal } from '../../core/raft/types.js';
import type { EventQueue } from './event-queue.js';
import { CheckedJournal, type CheckedJournalOptions } from './storage/checked-journal.js';
import type { Device } from './storage/file-system.js';
import type { JournalView } from './storage/log-model.js';

export interface DiskSpeed {
  readonly writeMinUs: number;
  readonly writeMaxUs: number;
}

/**
 * `write`: writes are refused. `once`: the replica is told so only of the next write; later ones
 * seem to complete, but lie after a hole. `sync`: writes are taken, and syncs fail.
 */
export type DiskFailure = 'write' | 'once' | 'sync';

const FAILED: Readonly<Record<DiskFailure, ErrorData>> = {
  write: { code: 'writeFailed', message: 'the disk refused a write' },
  once: { code: 'writeFailed', message: 'the disk refused one write' },
  sync: { code: 'writeFailed', message: 'the disk failed to sync' },
};

/** A write or a sync on its way to the medium. */
interface Request {
  readonly life: number;
  /** The syncs that end with it. */
  readonly syncs: SyncEnded[];
  isDone: boolean;
}

interface UnderWay {
  readonly write: Persist;
  readonly request: Request;
  readonly completed: Completed;
}

export class SimDisk implements JournalView {
  #speed: DiskSpeed;
  /** Speeds set by faults that slow the disk down. The last one counts. */
  #slowed: DiskSpeed[] = [];
  /** How unfinished and later writes fail, until the member restarts. Null if they succeed. */
  failure: DiskFailure | null = null;
  /** Extra time that each write takes. */
  slowUs = 0;
  /** How many faults leave no room on the disk. */
  #fullBy = 0;
  /** How many writes faults hit, and how. */
  readonly #counts = { slowed: 0, waited: 0, failed: 0, cutOff: 0 };
  /** Requests that wait for room, in order. */
  #waiting: Request[] = [];
  readonly #eventQueue: EventQueue;
  readonly #prng: Prng;
  readonly #journal: CheckedJournal;
  readonly #violated: CheckedJournalOptions['violated'];
  #underWay: UnderWay[] = [];
  #lastRequest: Request | null = null;
  /** Whether the replica was told of a failed write. */
  #hasFailed = false;
  #lastDoneUs = 0;
  #life = 0;
  #torn = 0;
  #completed = 0;
  /** Called in the middle of the next write of entries, to kill the member there. */
  #tear: (() => void) | null = null;
  /** Counts the calls of tearNext, so that a tear that was called off does not fire. */
  #tearing = 0;
  /** The next crash leaves a part of the write that is under way. */
  #tears = false;

  constructor(eventQueue: EventQueue, speed: DiskSpeed, options: CheckedJournalOptions) {
    this.#eventQueue = eventQueue;
    this.#prng = options.prng;
    this.#speed = speed;
    this.#violated = options.violated;
    this.#journal = new CheckedJournal(this.#device(), options);
  }

  get term(): number {
    return this.#journal.durable.term;
  }

  get vote(): Member | null {
    return this.#journal.durable.vote;
  }

  /** Last index of the durable log. */
  get lastIndex(): number {
    return this.#journal.durable.lastIndex;
  }

  /** The greatest length that the durable log ever had. Conflicts make it shorter. */
  get longest(): number {
    return this.#journal.durable.longest;
  }

  /** Term of an entry of the durable log. */
  termAt(index: number): number | undefined {
    return this.#journal.durable.termAt(index);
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
    return this.#underWay.some(({ write }) => write.entries.length > 0);
  }

  /** The log as its member wrote it, durable or not. */
  get written(): JournalView {
    return this.#journal.written;
  }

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
    this.#journal.write(write);
    if (this.slowUs > 0 || this.#slowed.length > 0) this.#counts.slowed++;
    const request = this.#request('write', fromUs);
    this.#underWay.push({ write, request, completed });
    if (this.#tear !== null && write.entries.length > 0) this.#tearThis(this.#tear);
    this.#eventQueue.at(this.#lastDoneUs, this.#end, request);
  }

  /** Ends a turn: the journal writes what the turn handed over. */
  flush(): void {
    if (this.#underWay.length > 0) this.#journal.flush();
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
    for (const request of waiting) this.#end(request);
  }

  /** The member died. */
  crash(): void {
    this.flush();
    const takesSome = this.#fullBy === 0 && !this.#refusesWrites;
    const survivors = this.#tears ? 'allButLast' : 'random';
    this.#underWay = [];
    this.#waiting = [];
    this.#lastRequest = null;
    this.#lastDoneUs = 0;
    this.failure = null;
    this.#hasFailed = false;
    this.#tear = null;
    this.#tears = false;
    this.#life++;
    if (this.#journal.crash(takesSome ? survivors : 'none')) this.#torn++;
  }

  /** Returns what a starting member finds, or null on a disk that was never written. */
  recover(): RaftJournal | null {
    return this.#journal.recovered;
  }

  get #refusesWrites(): boolean {
    return this.failure === 'write' || this.failure === 'once';
  }

  #device(): Device {
    return {
      refusesWrites: () => this.#refusesWrites,
      sync: (ended) => {
        if (this.#lastRequest?.isDone !== false) {
          const request = this.#request('sync', this.#eventQueue.nowUs);
          this.#eventQueue.at(this.#lastDoneUs, this.#end, request);
        }
        this.#lastRequest!.syncs.push(ended);
      },
      after: (ms, due) => {
        let life: number | null = this.#life;
        this.#eventQueue.after(ms * 1_000, () => {
          if (life === this.#life) due();
        });
        return () => {
          life = null;
        };
      },
    };
  }

  #request(label: 'write' | 'sync', fromUs: number): Request {
    const { writeMinUs, writeMaxUs } = this.#slowed.at(-1) ?? this.#speed;
    const doneUs = fromUs + this.slowUs + this.#prng.between(label, writeMinUs, writeMaxUs);
    this.#lastDoneUs = Math.max(this.#lastDoneUs, doneUs);
    this.#lastRequest = { life: this.#life, syncs: [], isDone: false };
    return this.#lastRequest;
  }

  readonly #end = (request: Request): void => {
    if (request.life !== this.#life) return;
    if (this.#fullBy > 0) {
      this.#counts.waited++;
      this.#waiting.push(request);
      return;
    }
    request.isDone = true;
    for (const ended of request.syncs)
      ended(this.failure === 'sync' ? new Error(FAILED.sync.message) : null);
    while (this.#underWay[0]?.request.isDone === true && this.#complete(this.#underWay[0])) {
      this.#underWay.shift();
    }
  };

  /** Tells the replica how its oldest write ended. False: the write still waits for a sync. */
  #complete({ write: { ticket }, completed }: UnderWay): boolean {
    const { error } = this.#journal;
    if (this.failure !== null) {
      this.#counts.failed++;
      completed(ticket, this.failure === 'once' && this.#hasFailed ? null : FAILED[this.failure]);
      this.#hasFailed = true;
    } else if (this.#journal.complete()) {
      this.#completed++;
      completed(ticket, null);
    } else if (error !== null) {
      this.#violated(`fails on a sound disk: ${error.message}`);
      completed(ticket, error);
    } else return false;
    return true;
  }

  /**
   * Fires after half of the time that the write has left. Earlier writes are done by then, or are
   * kept whole.
   */
  #tearThis(struck: () => void): void {
    this.#tear = null;
    const life = this.#life;
    const tearing = this.#tearing;
    const { nowUs } = this.#eventQueue;
    this.#eventQueue.at(nowUs + Math.floor((this.#lastDoneUs - nowUs) / 2), () => {
      if (life !== this.#life || tearing !== this.#tearing) return;
      this.#tears = true;
      this.#counts.cutOff++;
      struck();
    });
  }
}

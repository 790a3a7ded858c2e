/**
 * A member's journal, in memory or on disk, and the effects of faults on it: writes are refused or
 * wait for space, a sync fails, the thread dies in the middle of a write, or completions are late.
 */
import { LockstepError, type ErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { FileJournal } from '../../core/journal/file-journal.js';
import { MemoryJournal } from '../../core/journal/memory-journal.js';
import type { Completed, Journal, JournalPosition } from '../../core/journal/types.js';
import type { Persist, RaftJournal } from '../../core/raft/types.js';
import { monotonicMs } from './clock.js';
import { FolderDisk } from './folder-disk.js';
import type { JournalPlace } from './journals.js';

const WRITE_FAILED: ErrorData = { code: 'writeFailed', message: 'the journal refused a write' };
const SYNC_FAILED: ErrorData = { code: 'writeFailed', message: 'the journal failed to sync' };

export interface MemberJournalOptions {
  /** Null: in memory. */
  readonly place: JournalPlace | null;
  readonly hasher: Hasher;
  /** The delay that faults add to every completion at the moment. */
  readonly slowMs: () => number;
  /** Called when a fault delays a write. */
  readonly delayed: () => void;
  readonly completed: Completed;
  /** The real disk failed. No write completes after that, and the run has to end. */
  readonly diskFailed: (error: ErrorData) => void;
  /** Called when a write completes between turns. */
  readonly wake: () => void;
  /** Ends the thread in the middle of a write, as a fault requires. */
  readonly exit: () => never;
}

export class MemberJournal implements Omit<Journal, 'tear'> {
  /** How many of the next writes are refused. */
  #refusals = 0;
  #failsSync = false;
  #tears = false;
  /** Faults that fill the disk, and the writes that wait for space. */
  readonly #full = new Set<NodeJS.Timeout>();
  #waiting: Persist[] = [];
  readonly #options: MemberJournalOptions;
  readonly #journal: Journal;
  readonly #late = new Set<NodeJS.Timeout>();
  /** When the last delayed completion is due: completions stay in order, whatever delays them. */
  #lastDueMs = 0;

  constructor(options: MemberJournalOptions) {
    const { place, hasher, wake } = options;
    this.#options = options;
    const completed: Completed = (ticket, error) => {
      this.#completed(ticket, error);
    };
    // In memory a write completes at once, within the current turn, so no wake is needed.
    this.#journal =
      place === null
        ? new MemoryJournal(completed)
        : new FileJournal({
            disk: new FolderDisk(place.folder),
            sync: place.sync,
            expected: place.expected,
            hasher,
            completed: (ticket, error) => {
              if (error !== null) return options.diskFailed(error);
              completed(ticket, null);
              wake();
            },
          });
  }

  /** Null: the journal is in memory, empty or out of use. */
  get position(): JournalPosition | null {
    return this.#journal instanceof FileJournal ? this.#journal.position : null;
  }

  /** Errors: usage, if the journal is damaged; writeFailed, if the disk fails. */
  recover(): RaftJournal | null {
    try {
      return this.#journal.recover();
    } catch (error) {
      const isOfDisk = error instanceof Error && 'syscall' in error;
      throw isOfDisk ? new LockstepError('writeFailed', error.message) : error;
    }
  }

  write(write: Persist): void {
    if (this.#full.size > 0) {
      this.#waiting.push(write);
      this.#options.delayed();
      return;
    }
    if (this.#refusals > 0) {
      this.#refusals--;
      this.#options.completed(write.ticket, WRITE_FAILED);
      return;
    }
    this.#journal.write(write);
    if (!this.#tears || write.entries.length === 0) return;
    this.#journal.tear();
    this.#options.exit();
  }

  flush(): void {
    this.#journal.flush();
  }

  close(): void {
    for (const timer of [...this.#late, ...this.#full]) clearTimeout(timer);
    this.#journal.close();
  }

  // Faults.

  refuse(writes: number): void {
    this.#refusals = Math.max(this.#refusals, writes);
  }

  /** Makes the next sync fail, whatever was written. */
  failSync(): void {
    this.#failsSync = true;
  }

  /** Ends the thread in the middle of the next write of entries. */
  tearNext(): void {
    this.#tears = true;
  }

  /** Makes writes wait this long, or until the last of several such faults ends. */
  fill(forMs: number): void {
    const timer = setTimeout(() => {
      this.#full.delete(timer);
      if (this.#full.size > 0) return;
      const waiting = this.#waiting;
      this.#waiting = [];
      for (const write of waiting) this.write(write);
      this.#options.wake();
    }, forMs);
    this.#full.add(timer);
  }

  #completed(ticket: number, error: ErrorData | null): void {
    const { slowMs, delayed, completed, wake } = this.#options;
    const outcome = this.#failsSync ? SYNC_FAILED : error;
    const byMs = slowMs();
    if (byMs > 0) delayed();
    if (byMs === 0 && this.#late.size === 0) {
      completed(ticket, outcome);
      return;
    }
    const now = monotonicMs();
    this.#lastDueMs = Math.max(this.#lastDueMs, now + byMs);
    const timer = setTimeout(() => {
      this.#late.delete(timer);
      completed(ticket, outcome);
      wake();
    }, this.#lastDueMs - now);
    this.#late.add(timer);
  }
}

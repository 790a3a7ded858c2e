/**
 * The port between a replica's host and the journal of its term, vote and log. Writes handed over
 * during a turn are written together at its end. Completions come in order.
 */
import type { ErrorData } from '../../base/errors.js';
import type { Persist, RaftJournal } from '../raft/types.js';

/**
 * When a journal on disk syncs. Each mode keeps every acknowledged message when processes are
 * killed. They differ when the machine loses power:
 *
 * - `always`: an acknowledgement waits for its fdatasync. Nothing acknowledged is lost.
 * - `50ms`: an acknowledgement waits for its write only. The sync starts at most 50 ms later.
 *   Messages acknowledged in the last 50 ms, and during that sync, may be lost.
 * - `never`: the operating system decides when to sync. Anything acknowledged may be lost.
 *
 * Every mode syncs a new term or vote before sending it, so no member votes twice in one term.
 * It syncs a change of members, too. A failed sync loses as much as a power loss.
 */
export type SyncMode = 'always' | '50ms' | 'never';

export const SYNC_MODES: readonly SyncMode[] = ['always', '50ms', 'never'];

/** Reports that this write and all before it completed, or that it failed. */
export type Completed = (ticket: number, error: ErrorData | null) => void;

/** Which journal this is, and how far it reaches. Writes are numbered from 1. */
export interface JournalPosition {
  /** The random salt of the first segment, in hexadecimal. */
  readonly id: string;
  /** The last write that outlives a killed process. */
  readonly written: number;
  /** The last write that outlives a power loss. */
  readonly synced: number;
}

/** What a record outside a journal knows of it. */
export interface ExpectedJournal {
  readonly id: string;
  /** It holds at least this many writes. */
  readonly writes: number;
}

export interface Journal {
  /**
   * Returns the durable state that earlier runs of the member left; null: none. Called once, before
   * write.
   */
  recover(): RaftJournal | null;
  /** Takes a write. It is written at the next flush. */
  write(write: Persist): void;
  /**
   * Ends the turn and writes what it handed over. Completions may come during this call or later.
   */
  flush(): void;
  /** Fault: writes the data taken so far as if a crash had interrupted the last write. */
  tear(): void;
  /** Closes the journal. Written data stays; writes that wait for a sync no longer complete. */
  close(): void;
}

/**
 * A journal on disk. At the end of a turn, one writev writes everything that the turn handed over.
 * At most one sync runs at a time; the next one covers everything written since.
 */
import { digestText, type Hasher } from '../../base/hasher.js';
import { SEGMENT_BYTES_MAX } from '../../base/limits.js';
import type { Member } from '../../base/member.js';
import type { CutWrite, Persist, RaftJournal } from '../raft/types.js';
import type { JournalDisk } from './disk.js';
import { encodeWrite, WRITE_HEAD_BYTES } from './format.js';
import { checkExpected, recoverWrites } from './recovery.js';
import { readSegments, Segment, trimSegments } from './segment.js';
import type { Completed, ExpectedJournal, Journal, JournalPosition, SyncMode } from './types.js';

/** Half of a write's head: too short to be read as a write. */
const TORN_BYTES = WRITE_HEAD_BYTES / 2;
/** In mode `50ms`: how long after a write the file is synced. */
const SYNC_AFTER_MS = 50;
/** In modes `50ms` and `never`: a cut is written this many segments later. */
const CUT_DELAY_SEGMENTS = 3;

export interface FileJournalOptions {
  /** Belongs to this member alone. */
  readonly disk: JournalDisk;
  /** Null: never sync, because the folder does not outlive this process. */
  readonly sync: SyncMode | null;
  readonly hasher: Hasher;
  readonly completed: Completed;
  /** Recovery refuses any other journal, before it changes a file. */
  readonly expected?: ExpectedJournal | undefined;
  /** Default: 64 MiB. */
  readonly segmentBytesMax?: number;
}

interface Written {
  readonly ticket: number;
  readonly number: number;
  /** True if the write completes only after a sync. */
  readonly waits: boolean;
}

/** The last position that is known to be durable. */
interface Synced {
  readonly number: number;
  readonly segment: number;
  readonly end: number;
}

export class FileJournal implements Journal {
  readonly #options: FileJournalOptions;
  readonly #segmentBytesMax: number;
  /** Open segments. Writes go to the last one; the others wait for a sync. */
  #segments: Segment[] = [];
  #nextSegment = 1;
  #taken: Persist[] = [];
  /** Cuts that are not written yet, and the segment from which on each may be. */
  readonly #delayed: { readonly cut: CutWrite; readonly segment: number }[] = [];
  readonly #incomplete: Written[] = [];
  #firstSalt: bigint | null = null;
  #number = 0;
  #synced: Synced = { number: 0, segment: 0, end: 0 };
  #term = 0;
  #vote: Member | null = null;
  #isSyncing = false;
  /** A sync became due while another one ran. */
  #isSyncDue = false;
  #hasWritten = false;
  #cancelTimer: (() => void) | null = null;
  #state: 'open' | 'failed' | 'closed' = 'open';

  constructor(options: FileJournalOptions) {
    this.#options = options;
    this.#segmentBytesMax = options.segmentBytesMax ?? SEGMENT_BYTES_MAX;
  }

  /** Null: nothing was written yet, or the journal has failed or is closed. */
  get position(): JournalPosition | null {
    if (this.#firstSalt === null || this.#state !== 'open') return null;
    return { id: digestText(this.#firstSalt), written: this.#number, synced: this.#synced.number };
  }

  recover(): RaftJournal | null {
    const { disk, hasher, sync, expected } = this.#options;
    const segments = readSegments(disk);
    const recovered = recoverWrites(segments, hasher);
    if (expected !== undefined) checkExpected(recovered, expected, disk.pathOf(''));
    const { journal, firstSalt, lastWrite, lastSegment, ends } = recovered;
    trimSegments(disk, segments, ends);
    this.#nextSegment = lastSegment + 1;
    this.#firstSalt = firstSalt;
    this.#number = lastWrite;
    this.#synced = { number: lastWrite, segment: 0, end: 0 };
    this.#term = journal?.term ?? 0;
    this.#vote = journal?.vote ?? null;
    if (sync === null) return journal;
    // After a kill the last writes may be in the page cache only, and new answers depend on them.
    // The new file is synced too, so that the first vote waits only for its own bytes.
    const { number, end } = this.#segment();
    disk.syncAll();
    this.#segments[0]!.isNamed = true;
    this.#synced = { number: lastWrite, segment: number, end };
    return journal;
  }

  write(write: Persist): void {
    const { sync } = this.#options;
    const mayLose = sync === '50ms' || sync === 'never';
    this.#taken.push(mayLose ? { ...write, cuts: this.#cutsDue(write.cuts ?? []) } : write);
  }

  flush(): void {
    if (this.#taken.length === 0 || this.#state !== 'open') return;
    const writes = this.#taken;
    this.#taken = [];
    try {
      this.#append(writes);
    } catch (error) {
      this.#fail(writes[0]!.ticket, error, false);
      return;
    }
    this.#complete();
    if (this.#incomplete.length > 0) this.#sync();
    else if (this.#options.sync === '50ms') this.#syncSoon();
  }

  tear(): void {
    this.#append(this.#taken, true);
    this.#state = 'failed';
  }

  close(): void {
    if (this.#state === 'closed') return;
    if (this.#state === 'open') this.#stateSynced();
    this.#state = 'closed';
    this.#cancelTimer?.();
    if (!this.#isSyncing) this.#closeFiles();
  }

  /**
   * Entries before a cut can never be replaced. Without the delay:
   *   1. entry 100 is committed, but not synced anywhere; r3 writes a cut there;
   *   2. the power fails: r3's disk keeps everything, those of r1 and r2 end at entry 20;
   *   3. r2 elects r1, which appends another entry 21; r3 can never follow it.
   * Every member syncs its full segments, so after the delay a majority keeps entry 100. A cut with
   * commands cannot wait, because it takes the place of entries.
   */
  #cutsDue(cuts: readonly CutWrite[]): CutWrite[] {
    const now = this.#nextSegment;
    for (const cut of cuts) this.#delayed.push({ cut, segment: now + CUT_DELAY_SEGMENTS });
    const last = this.#delayed.findLastIndex(
      ({ cut, segment }) => segment <= now || cut.commands !== null,
    );
    return this.#delayed.splice(0, last + 1).map(({ cut }) => cut);
  }

  /** @param isTorn  of the last write, write only half of the head */
  #append(writes: readonly Persist[], isTorn = false): void {
    const { hasher, sync } = this.#options;
    const segment = this.#segment();
    const parts: Uint8Array[] = [];
    const written: Written[] = [];
    let at = segment.end;
    for (const write of writes) {
      const { ticket, term, vote, cuts = [], entries } = write;
      const number = ++this.#number;
      const isPromise = term !== this.#term || vote !== this.#vote || holdsMembership(write);
      const waits = sync === 'always' || (sync !== null && isPromise);
      this.#term = term;
      this.#vote = vote;
      const place = { salt: segment.salt, at };
      const synced = this.#synced.number;
      const encoded = encodeWrite({ term, vote, cuts, entries, number, synced }, place, hasher);
      for (const part of encoded) at += part.length;
      if (isTorn && write === writes.at(-1)) parts.push(encoded[0]!.subarray(0, TORN_BYTES));
      else for (const part of encoded) parts.push(part);
      written.push({ ticket, number, waits });
    }
    segment.append(parts);
    this.#firstSalt ??= segment.salt;
    this.#hasWritten = true;
    for (const each of written) this.#incomplete.push(each);
  }

  #segment(): Segment {
    const last = this.#segments.at(-1);
    if (last !== undefined && last.end < this.#segmentBytesMax) return last;
    const { disk, hasher, sync } = this.#options;
    const next = new Segment(disk, this.#nextSegment++, hasher);
    this.#segments.push(next);
    if (last === undefined) return next;
    // Every sync mode syncs a full segment, so that its file can be closed.
    if (sync === null) this.#segments.shift()!.close();
    else this.#sync();
    return next;
  }

  /** Completes writes in order, up to the first one that still waits for a sync. */
  #complete(): void {
    let ticket: number | null = null;
    while (this.#incomplete.length > 0) {
      const { waits, number, ticket: next } = this.#incomplete[0]!;
      if (waits && number > this.#synced.number) break;
      ticket = next;
      this.#incomplete.shift();
    }
    if (ticket !== null) this.#options.completed(ticket, null);
  }

  #syncSoon(): void {
    this.#cancelTimer ??= this.#options.disk.after(SYNC_AFTER_MS, () => {
      this.#cancelTimer = null;
      this.#sync();
    });
  }

  #sync(): void {
    this.#isSyncDue = this.#isSyncing;
    if (this.#isSyncing || this.#state !== 'open') return;
    this.#isSyncing = true;
    const segments = [...this.#segments];
    const last = segments.at(-1)!;
    const synced = { number: this.#number, segment: last.number, end: last.end };
    let running = segments.length;
    let failure: Error | null = null;
    for (const segment of segments) {
      segment.sync((error) => {
        failure ??= error;
        if (--running > 0) return;
        this.#isSyncing = false;
        this.#syncEnded(synced, failure);
      });
    }
  }

  #syncEnded(synced: Synced, failure: Error | null): void {
    if (this.#state === 'closed') return this.#closeFiles();
    if (failure !== null) return this.#fail(this.#incomplete[0]?.ticket ?? 0, failure, true);
    if (this.#state === 'failed') return;
    this.#synced = synced;
    while (this.#segments[0]!.number < synced.segment) this.#segments.shift()!.close();
    this.#complete();
    if (this.#isSyncDue) this.#sync();
  }

  /**
   * Stops the journal: no write completes after this. A running sync may fail after a write has
   * failed, as on a full disk. Only the first failure is reported, but each is cleaned up.
   *
   * @param isUnsynced  a sync failed. The system may then show bytes that the disk does not hold,
   *   so everything since the last sync is removed, as far as the disk allows.
   */
  #fail(ticket: number, error: unknown, isUnsynced: boolean): void {
    const isFirst = this.#state === 'open';
    this.#state = 'failed';
    this.#cancelTimer?.();
    try {
      if (isUnsynced) this.#removeUnsynced();
      else this.#segments.at(-1)?.cut();
    } catch {
      // The disk is failing. The next start checks what is left on it.
    }
    if (!isFirst) return;
    const text = error instanceof Error ? error.message : String(error);
    this.#options.completed(ticket, { code: 'writeFailed', message: `the journal: ${text}` });
  }

  #removeUnsynced(): void {
    const { segment, end } = this.#synced;
    for (const each of this.#segments.toReversed()) {
      if (each.number === segment) each.cut(end);
      else each.remove();
    }
  }

  /**
   * Appends an empty write that records the last sync. Without it, damage to the last write would
   * look like a torn tail.
   */
  #stateSynced(): void {
    if (!this.#hasWritten || this.#incomplete.length > 0) return;
    try {
      this.#append([{ ticket: 0, term: this.#term, vote: this.#vote, entries: [] }]);
    } catch {
      // No acknowledgement depends on this write.
    }
  }

  #closeFiles(): void {
    for (const segment of this.#segments) segment.close();
    this.#segments = [];
  }
}

/** Members are retired once a change is committed, so no power loss may take the change back. */
function holdsMembership({ cuts = [], entries }: Persist): boolean {
  const isInChunk = cuts.some(
    ({ commands, membership }) => commands !== null && membership !== undefined,
  );
  return isInChunk || entries.some(({ kind }) => kind === 'config');
}

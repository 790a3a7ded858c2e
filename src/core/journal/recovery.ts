/**
 * Reads a journal back. Writes have consecutive numbers, and each write records the last one that
 * was synced before it. If a write is missing, this separates a torn tail from damage:
 *
 * - No later write records the missing one as synced: a crash interrupted it, and the journal ends
 *   before it. With `always`, nothing that it held was acknowledged.
 * - A later write records the missing one as synced: it was destroyed afterwards. The member may
 *   have voted or acknowledged because of it, so the journal is refused.
 */
import { LockstepError } from '../../base/errors.js';
import { digestText, type Hasher } from '../../base/hasher.js';
import type { Member } from '../../base/member.js';
import type { Batch, CutWrite, Entry, RaftJournal, Stretch } from '../raft/types.js';
import {
  readSegmentHead,
  readWrite,
  readWriteHead,
  SEGMENT_HEAD_BYTES,
  type JournalWrite,
} from './format.js';
import type { ExpectedJournal } from './types.js';

/** A segment's file. */
export interface SegmentBytes {
  readonly file: string;
  readonly bytes: Uint8Array;
}

export interface Recovered {
  /** Null: nothing was ever written. */
  readonly journal: RaftJournal | null;
  /** The salt of the segment with the first write; null: there is no write. */
  readonly firstSalt: bigint | null;
  /** Number of the last write. */
  readonly lastWrite: number;
  /** Number of the last segment that holds a write; 0: no segment does. */
  readonly lastSegment: number;
  /** Offset where the writes of each segment end; a torn tail may follow. 0: it holds no write. */
  readonly ends: readonly number[];
}

/**
 * @param segments  in the order of their numbers
 *
 * Errors: usage, if the journal is damaged, lacks a synced segment or was written by a later
 * version.
 */
export function recoverWrites(segments: readonly SegmentBytes[], hasher: Hasher): Recovered {
  const log = new WrittenLog();
  let lastSegment = 0;
  let firstSalt: bigint | null = null;
  let stopped = { file: '', at: 0 };
  const ends = segments.map(({ file, bytes }) => {
    const head = readSegmentHead(bytes, file, hasher);
    if (head === null) return 0;
    const { salt, number } = head;
    const end = log.readFrom(bytes, salt, hasher);
    const isRead = end > SEGMENT_HEAD_BYTES;
    if (isRead || stopped.at === 0) stopped = { file, at: end };
    if (syncedLater(bytes, end, salt, hasher) > log.lastWrite) throw damaged(stopped);
    if (!isRead) return 0;
    firstSalt ??= salt;
    lastSegment = number;
    return end;
  });
  return { journal: log.journal(), firstSalt, lastWrite: log.lastWrite, lastSegment, ends };
}

/** Errors: usage, if this is another journal than the expected one, or it has lost its end. */
export function checkExpected(
  { firstSalt, lastWrite }: Recovered,
  { id, writes }: ExpectedJournal,
  folder: string,
): void {
  if (firstSalt !== null && digestText(firstSalt) !== id) {
    throw new LockstepError('usage', `${folder}: is the journal of another run or replica`);
  }
  if (lastWrite >= writes) return;
  throw new LockstepError('usage', `${folder}: only ${lastWrite} of its ${writes} writes are left`);
}

/** The whole writes of a segment that follow write number `after`, up to the first hole. */
function* writesIn(
  bytes: Uint8Array,
  { salt, after }: { readonly salt: bigint; readonly after: number },
  hasher: Hasher,
): Generator<{ readonly write: JournalWrite; readonly end: number }> {
  for (let end = SEGMENT_HEAD_BYTES, number = after + 1; ; number++) {
    const head = readWriteHead(bytes, end, salt, hasher);
    if (head?.number !== number) return;
    const write = readWrite(bytes, end, head, hasher);
    if (write === null) return;
    end += head.size;
    yield { write, end };
  }
}

/** The term, vote and log that the writes add up to. */
class WrittenLog {
  lastWrite = 0;
  #term = 0;
  #vote: Member | null = null;
  readonly #applied: Stretch[] = [];
  /** Entries after the last cut. */
  #entries: Entry[] = [];

  /** Reads the writes of a segment that continue the log. Returns the offset where they end. */
  readFrom(bytes: Uint8Array, salt: bigint, hasher: Hasher): number {
    let at = SEGMENT_HEAD_BYTES;
    for (const { write, end } of writesIn(bytes, { salt, after: this.lastWrite }, hasher)) {
      this.#add(write);
      at = end;
    }
    return at;
  }

  journal(): RaftJournal | null {
    if (this.lastWrite === 0) return null;
    const state = { term: this.#term, vote: this.#vote };
    const base = this.#applied.at(-1);
    if (base === undefined) return { ...state, baseIndex: 0, baseTerm: 0, entries: this.#entries };
    const { index: baseIndex, term: baseTerm } = base;
    return { ...state, baseIndex, baseTerm, applied: this.#applied, entries: this.#entries };
  }

  get #baseIndex(): number {
    return this.#applied.at(-1)?.index ?? 0;
  }

  #add({ number, term, vote, cuts = [], entries }: JournalWrite): void {
    this.lastWrite = number;
    this.#term = term;
    this.#vote = vote;
    for (const cut of cuts) this.#cut(cut);
    if (entries.length > 0) this.#entries.length = entries[0]!.index - 1 - this.#baseIndex;
    for (const entry of entries) this.#entries.push(entry);
  }

  /** Entries up to the cut become part of the state. A cut with commands voids the later ones. */
  #cut({ from, commands, ...cut }: CutWrite): void {
    const kept = this.#entries.slice(0, from - this.#baseIndex);
    this.#entries = commands === null ? this.#entries.slice(kept.length) : [];
    const batches: Batch[] = kept.filter(({ count }) => count > 0);
    if (commands !== null) batches.push(commands);
    this.#applied.push({ ...cut, commands: batches });
  }
}

/** The highest number that any write from this offset on records as synced. */
function syncedLater(bytes: Uint8Array, from: number, salt: bigint, hasher: Hasher): number {
  let synced = 0;
  for (let at = from; at < bytes.length; at += 8) {
    const head = readWriteHead(bytes, at, salt, hasher);
    if (head !== null) synced = Math.max(synced, head.synced);
  }
  return synced;
}

function damaged({ file, at }: { readonly file: string; readonly at: number }): LockstepError {
  const what = `what followed byte ${at} is damaged or missing, and later writes are there`;
  return new LockstepError('usage', `${file}: ${what}`);
}

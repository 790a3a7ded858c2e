/** The files of a journal: the segment being written, and the segments that earlier runs left. */
import type { Hasher } from '../../base/hasher.js';
import type { DiskFile, JournalDisk, SyncEnded } from './disk.js';
import { encodeSegmentHead, SEGMENT_HEAD_BYTES } from './format.js';
import type { SegmentBytes } from './recovery.js';

const NAME = /^\d{8}\.log$/;

export class Segment {
  readonly number: number;
  readonly salt: bigint;
  readonly file: string;
  readonly #disk: JournalDisk;
  readonly #open: DiskFile;
  #end = 0;
  /** Whether its name in the folder is durable. */
  isNamed = false;

  /** Creates the file. Errors: those of the disk. */
  constructor(disk: JournalDisk, number: number, hasher: Hasher) {
    this.number = number;
    this.salt = disk.salt();
    this.file = disk.pathOf(segmentName(number));
    this.#disk = disk;
    this.#open = disk.create(segmentName(number));
    try {
      this.append([encodeSegmentHead({ number, salt: this.salt }, hasher)]);
    } catch (error) {
      // Half a head would read as damage.
      this.#open.close();
      disk.remove(segmentName(number));
      throw error;
    }
  }

  /** Where the next write begins. */
  get end(): number {
    return this.#end;
  }

  /** Writes the parts one after the other at the end. Errors: those of the disk. */
  append(parts: readonly Uint8Array[]): void {
    this.#open.write(parts, this.#end);
    for (const { length } of parts) this.#end += length;
  }

  sync(ended: SyncEnded): void {
    this.#open.sync((error) => {
      if (error !== null || this.isNamed) return ended(error);
      this.#disk.syncFolder((folderError) => {
        this.isNamed = folderError === null;
        ended(folderError);
      });
    });
  }

  /** Removes everything from this byte on; by default, everything after the last whole write. */
  cut(end = this.#end): void {
    this.#open.truncate(end);
    this.#end = end;
  }

  remove(): void {
    this.cut(0);
    this.#disk.remove(segmentName(this.number));
  }

  close(): void {
    this.#open.close();
  }
}

export interface StoredSegment extends SegmentBytes {
  readonly name: string;
}

/** The names of the segments, in the order of their numbers. */
function listSegments(disk: JournalDisk): string[] {
  return disk
    .list()
    .filter((name) => NAME.test(name))
    .sort();
}

export function readSegments(disk: JournalDisk): StoredSegment[] {
  return listSegments(disk).map((name) => ({
    name,
    file: disk.pathOf(name),
    bytes: disk.read(name),
  }));
}

/**
 * Cuts each segment after its last write. A segment without one leaves the journal: its file is
 * deleted if nothing follows the head, and is kept under another name otherwise.
 *
 * @param ends  0: the segment holds no write that continues the journal
 */
export function trimSegments(
  disk: JournalDisk,
  segments: readonly StoredSegment[],
  ends: readonly number[],
): void {
  segments.forEach(({ name, bytes }, nth) => {
    const end = ends[nth]!;
    if (end > 0) {
      if (end < bytes.length) disk.truncate(name, end);
    } else if (bytes.subarray(SEGMENT_HEAD_BYTES).every((byte) => byte === 0)) disk.remove(name);
    else setAside(disk, name);
  });
}

function setAside(disk: JournalDisk, name: string): void {
  const taken = new Set(disk.list());
  let nth = 1;
  while (taken.has(`${name}.torn-${nth}`)) nth++;
  disk.rename(name, `${name}.torn-${nth}`);
}

export function segmentName(number: number): string {
  return `${String(number).padStart(8, '0')}.log`;
}

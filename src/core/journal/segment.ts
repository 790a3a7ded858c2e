/** The files of a journal: the segment being written, and the segments that earlier runs left. */
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fdatasync,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  truncateSync,
  unlinkSync,
  writevSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Hasher } from '../../base/hasher.js';
import { encodeSegmentHead } from './format.js';
import type { SegmentBytes } from './recovery.js';

const NAME = /^\d{8}\.log$/;
/** Zeros written ahead of small writes, so that their syncs have no new file size to record. */
const AHEAD = new Uint8Array(1024 * 1024);
const SMALL_BYTES = 64 * 1024;

const datasync = promisify(fdatasync);
const sync = promisify(fsync);

export class Segment {
  readonly number: number;
  readonly salt = randomBytes(8).readBigUInt64LE();
  readonly file: string;
  readonly #fd: number;
  #end = 0;
  /** The file's size. */
  #size = 0;
  /** Whether its name in the folder is durable. */
  isNamed = false;

  /** Creates the file. Errors: those of the file system. */
  constructor(folder: string, number: number, hasher: Hasher) {
    this.file = join(folder, nameOf(number));
    this.number = number;
    this.#fd = openSync(this.file, 'wx');
    this.append([encodeSegmentHead({ number, salt: this.salt }, hasher)]);
  }

  /** Where the next write begins. */
  get end(): number {
    return this.#end;
  }

  /** Writes the parts one after the other at the end. Errors: those of the file system. */
  append(parts: readonly Uint8Array[]): void {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    if (this.#end + bytes > this.#size && bytes < SMALL_BYTES) {
      writeAll(this.#fd, [AHEAD], this.#size);
      this.#size += AHEAD.length;
    }
    writeAll(this.#fd, parts, this.#end);
    this.#end += bytes;
    this.#size = Math.max(this.#size, this.#end);
  }

  async sync(): Promise<void> {
    await datasync(this.#fd);
    if (this.isNamed) return;
    const folder = openSync(dirname(this.file), 'r');
    try {
      await sync(folder);
    } finally {
      closeSync(folder);
    }
    this.isNamed = true;
  }

  /** Removes everything from this byte on; by default, everything after the last whole write. */
  cut(end = this.#end): void {
    ftruncateSync(this.#fd, end);
    this.#end = end;
    this.#size = end;
  }

  remove(): void {
    this.cut(0);
    unlinkSync(this.file);
  }

  close(): void {
    closeSync(this.#fd);
  }
}

/**
 * Reads the segments of a folder, in the order of their numbers, into memory that threads can
 * share.
 */
export function readSegments(folder: string): SegmentBytes[] {
  return namesIn(folder).map((name) => {
    const file = join(folder, name);
    return { file, bytes: readShared(file) };
  });
}

function namesIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => NAME.test(name))
    .sort();
}

/**
 * Cuts each segment after its last write.
 *
 * @param ends  0: the segment holds no write, and its file is deleted
 */
export function settleSegments(segments: readonly SegmentBytes[], ends: readonly number[]): void {
  segments.forEach(({ file, bytes }, nth) => {
    const end = ends[nth]!;
    if (end === 0) {
      unlinkSync(file);
      return;
    }
    if (end < bytes.length) truncateSync(file, end);
  });
}

/**
 * Syncs the folder, its name and its segments. After a kill the last writes may be in the page
 * cache only, and new answers may depend on them.
 */
export function syncSegments(folder: string): void {
  for (const name of ['..', '.', ...namesIn(folder)]) {
    const fd = openSync(join(folder, name), 'r');
    fsyncSync(fd);
    closeSync(fd);
  }
}

function readShared(file: string): Uint8Array {
  const fd = openSync(file, 'r');
  try {
    const { size } = fstatSync(fd);
    const bytes = new Uint8Array(new SharedArrayBuffer(size));
    let at = 0;
    while (at < size) {
      const read = readSync(fd, bytes, at, size - at, at);
      if (read === 0) break;
      at += read;
    }
    return bytes;
  } finally {
    closeSync(fd);
  }
}

/** A full disk may accept only part of the bytes. Writing the rest then throws the reason. */
function writeAll(fd: number, parts: readonly Uint8Array[], position: number): void {
  let left = [...parts];
  let at = position;
  while (left.length > 0) {
    let written = writevSync(fd, left, at);
    at += written;
    while (left.length > 0 && written >= left[0]!.length) written -= left.shift()!.length;
    if (left.length > 0) left = [left[0]!.subarray(written), ...left.slice(1)];
  }
}

function nameOf(number: number): string {
  return `${String(number).padStart(8, '0')}.log`;
}

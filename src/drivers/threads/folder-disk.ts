/** A journal's disk on the real file system. */
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fdatasync,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  open,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  truncateSync,
  unlinkSync,
  writevSync,
} from 'node:fs';
import { join } from 'node:path';
import type { DiskFile, JournalDisk, SyncEnded } from '../../core/journal/disk.js';

/** Zeros written ahead of small writes, so that their syncs have no new file size to record. */
const AHEAD = new Uint8Array(1024 * 1024);
const SMALL_BYTES = 64 * 1024;

export class FolderDisk implements JournalDisk {
  readonly #folder: string;

  /** Creates the folder if it does not exist. */
  constructor(folder: string) {
    mkdirSync(folder, { recursive: true });
    this.#folder = folder;
  }

  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  list(): string[] {
    return readdirSync(this.#folder);
  }

  /** Reads into memory that threads can share. */
  read(name: string): Uint8Array {
    const fd = openSync(this.pathOf(name), 'r');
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

  create(name: string): DiskFile {
    return new OpenFile(openSync(this.pathOf(name), 'wx'));
  }

  truncate(name: string, size: number): void {
    truncateSync(this.pathOf(name), size);
  }

  rename(name: string, to: string): void {
    renameSync(this.pathOf(name), this.pathOf(to));
  }

  remove(name: string): void {
    unlinkSync(this.pathOf(name));
  }

  syncFolder(ended: SyncEnded): void {
    open(this.#folder, 'r', (openError, fd) => {
      if (openError !== null) return ended(openError);
      fsync(fd, (error) => {
        closeSync(fd);
        ended(error);
      });
    });
  }

  syncAll(): void {
    for (const name of this.list()) syncPath(this.pathOf(name));
    syncNames(this.#folder);
  }

  after(ms: number, due: () => void): () => void {
    const timer = setTimeout(due, ms);
    return () => clearTimeout(timer);
  }

  salt(): bigint {
    return randomBytes(8).readBigUInt64LE();
  }
}

/** Makes the names in a folder durable, and its own. */
export function syncNames(folder: string): void {
  syncPath(folder);
  syncPath(join(folder, '..'));
}

function syncPath(path: string): void {
  const fd = openSync(path, 'r');
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

class OpenFile implements DiskFile {
  readonly #fd: number;
  #size = 0;

  constructor(fd: number) {
    this.#fd = fd;
  }

  write(parts: readonly Uint8Array[], at: number): void {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    if (at + bytes > this.#size && bytes < SMALL_BYTES) {
      writeAll(this.#fd, [AHEAD], this.#size);
      this.#size += AHEAD.length;
    }
    writeAll(this.#fd, parts, at);
    this.#size = Math.max(this.#size, at + bytes);
  }

  truncate(size: number): void {
    ftruncateSync(this.#fd, size);
    this.#size = size;
  }

  sync(ended: SyncEnded): void {
    fdatasync(this.#fd, ended);
  }

  close(): void {
    closeSync(this.#fd);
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

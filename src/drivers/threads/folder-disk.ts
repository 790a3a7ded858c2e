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
} from 'node:fs';
import { join } from 'node:path';
import type { DiskFile, JournalDisk, SyncEnded } from '../../core/journal/disk.js';
import { BulkWriter, RouteChooser, writeAll } from './bulk-writer.js';

/** Zeros written ahead of small writes, so that their syncs have no new file size to record. */
const AHEAD = new Uint8Array(1024 * 1024);
const SMALL_BYTES = 64 * 1024;
/** Smaller writes always go through the page cache: a disk's latency would outweigh any gain. */
const BULK_BYTES = 256 * 1024;

export class FolderDisk implements JournalDisk {
  readonly #folder: string;
  readonly #routes = new RouteChooser();

  constructor(folder: string) {
    this.#folder = folder;
  }

  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  /** Creates the folder if it does not exist. */
  list(): string[] {
    mkdirSync(this.#folder, { recursive: true });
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
    return new OpenFile(this.pathOf(name), this.#routes);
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
  readonly #bulk: BulkWriter;
  #size = 0;

  constructor(path: string, routes: RouteChooser) {
    this.#fd = openSync(path, 'wx');
    this.#bulk = new BulkWriter(path, this.#fd, routes);
  }

  write(parts: readonly Uint8Array[], at: number): void {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    if (at + bytes > this.#size && bytes < SMALL_BYTES) {
      writeAll(this.#fd, [AHEAD], this.#size);
      this.#size += AHEAD.length;
    }
    if (bytes < BULK_BYTES) writeAll(this.#fd, parts, at);
    else this.#bulk.write(parts, at);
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
    this.#bulk.close();
    closeSync(this.#fd);
  }
}

/** Reads one journal in a thread of its own, whose memory is freed when it ends. */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { invariant } from '../src/base/errors.js';
import { loadHasher } from '../src/base/hasher.js';
import { FileJournal } from '../src/core/journal/file-journal.js';
import { FolderDisk } from '../src/drivers/threads/folder-disk.js';
import { Machine } from '../src/core/replica/state-machine.js';

export interface RecoveryStart {
  readonly folder: string;
  /** The store must then hold this many; null: the files are only read. */
  readonly messages: number | null;
}

const { folder, messages } = workerData as RecoveryStart;
const hasher = await loadHasher();

/** Returns the number of messages in the store. */
function recover(): number {
  const files = new FileJournal({
    disk: new FolderDisk(folder),
    sync: 'always',
    hasher,
    completed: () => undefined,
  });
  const journal = files.recover();
  const allocate = (size: number): Uint8Array => new Uint8Array(size);
  const machine = new Machine({ hasher, limits: {}, journal, allocate });
  for (const entry of journal?.entries ?? []) machine.apply(entry);
  files.close();
  return machine.stored;
}

/** Into one small buffer, so that the time includes no new memory. */
function readFiles(): void {
  const buffer = new Uint8Array(1024 * 1024);
  for (const name of readdirSync(folder)) {
    const fd = openSync(join(folder, name), 'r');
    while (readSync(fd, buffer) > 0);
    closeSync(fd);
  }
}

const beganMs = performance.now();
if (messages === null) readFiles();
else invariant(recover() === messages, 'the store holds every message again');
parentPort!.postMessage(performance.now() - beganMs);

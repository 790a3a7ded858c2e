/**
 * The port between a journal and its machine: one folder of files, a timer and random numbers.
 * Threads use the real file system, and the simulator one in virtual time.
 *
 * A change is visible at once, also after the process is killed. It survives a power loss only
 * after a sync: that of the file for its bytes and size, that of the folder for its name. A method
 * without a callback throws if it fails.
 */

/** Called once, and never before the call that took it has returned. */
export type SyncEnded = (error: Error | null) => void;

export interface JournalDisk {
  /** How messages name a file of the folder. The empty name is the folder itself. */
  pathOf(name: string): string;
  /** The names in the folder, in any order. */
  list(): string[];
  /** The whole file. The caller keeps views of these bytes, so they must never change. */
  read(name: string): Uint8Array;
  /** Creates an empty file. Throws if the name is taken. */
  create(name: string): DiskFile;
  truncate(name: string, size: number): void;
  rename(name: string, to: string): void;
  remove(name: string): void;
  /** Makes the names durable that the folder has at the call. */
  syncFolder(ended: SyncEnded): void;
  /** Makes the folder and all its files durable before it returns. */
  syncAll(): void;
  /** Starts a timer. Returns the function that cancels it. */
  after(ms: number, due: () => void): () => void;
  /** 64 random bits. */
  salt(): bigint;
}

export interface DiskFile {
  /**
   * Writes the parts one after the other from this offset on. The file may grow by more, which then
   * reads as zeros. If this throws, any prefix of the bytes may have been written.
   */
  write(parts: readonly Uint8Array[], at: number): void;
  truncate(size: number): void;
  /** Makes the bytes durable that were written before the call. */
  sync(ended: SyncEnded): void;
  close(): void;
}

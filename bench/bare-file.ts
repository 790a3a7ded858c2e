/** A file that is appended to and synced, and nothing else: the limit of any journal. */
import { closeSync, fdatasync, fdatasyncSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';

/** Written ahead, as a journal does, so that the syncs of small writes record no new size. */
const AHEAD_BYTES = 1024 * 1024;

export class BareFile implements Disposable {
  readonly #fd: number;

  constructor(folder: string) {
    mkdirSync(folder, { recursive: true });
    this.#fd = openSync(join(folder, 'bare'), 'wx');
    writeSync(this.#fd, new Uint8Array(AHEAD_BYTES), 0, AHEAD_BYTES, 0);
    fdatasyncSync(this.#fd);
  }

  append(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) at += writeSync(this.#fd, bytes, at);
  }

  sync(): void {
    fdatasyncSync(this.#fd);
  }

  /** In Node's thread pool, as a journal syncs: a slow disk must not stop heartbeats. */
  syncInPool(synced: () => void): void {
    fdatasync(this.#fd, (error) => {
      if (error !== null) throw error;
      synced();
    });
  }

  [Symbol.dispose](): void {
    closeSync(this.#fd);
  }
}

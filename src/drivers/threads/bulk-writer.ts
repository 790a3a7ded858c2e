/**
 * Writes large amounts to a file, through the page cache or past it (O_DIRECT), whichever costs
 * less at the moment. The cache usually does. But a virtual machine that has returned its free
 * memory to its host pays more for a fresh page than for writing it to a fast disk.
 *
 * Either way the bytes outlive the process once a call returns, and a power loss only after a sync.
 * Only whole blocks of new bytes bypass the cache, so no earlier byte is written again.
 */
/// <reference lib="es2024.arraybuffer" />
import { closeSync, constants, openSync, writevSync } from 'node:fs';
import { attempt } from '../../base/errors.js';

/** Direct writes need addresses, offsets and lengths that are multiples of the disk's block. */
const BLOCK_BYTES = 4096;
/** The most that one call writes. It bounds how long a trial of a slow disk takes. */
const PIECE_BYTES = 2 * 1024 * 1024;
/** The weight of the latest piece in the cost of its route. */
const WEIGHT = 0.25;
/** With each piece the cost of the other route shrinks by this factor, until it is tried again. */
const FADING = 0.99;
/**
 * The cache has to be this many times faster. A cached write keeps a processor busy, and the disk
 * still has to write it later. During a direct write another replica can use the processor.
 */
const CACHED_LEAD = 2;

export type Route = 'cached' | 'direct';

/** Chooses a route by the time that each recently took for a byte. */
export class RouteChooser {
  readonly #cost = { cached: 0, direct: 0 };

  get next(): Route {
    return this.#cost.direct < this.#cost.cached * CACHED_LEAD ? 'direct' : 'cached';
  }

  record(route: Route, msPerByte: number): void {
    const cost = this.#cost;
    cost[route] += (msPerByte - cost[route]) * (cost[route] === 0 ? 1 : WEIGHT);
    cost[route === 'cached' ? 'direct' : 'cached'] *= FADING;
  }
}

/** One for each thread. A resizable buffer is mapped by itself, so it begins at a page. */
let aligned: Buffer | undefined;

export class BulkWriter {
  readonly #cached: number;
  /** Null: the system has no direct writes for this file. */
  #direct: number | null;
  readonly #routes: RouteChooser;

  /** @param fd  the file at `path`, open for writing; the caller closes it */
  constructor(path: string, fd: number, routes: RouteChooser) {
    const open = (): number => openSync(path, constants.O_WRONLY | constants.O_DIRECT);
    this.#cached = fd;
    this.#direct = process.platform === 'linux' ? (attempt(open) ?? null) : null;
    this.#routes = routes;
  }

  write(parts: readonly Uint8Array[], position: number): void {
    const left = [...parts];
    const end = parts.reduce((sum, { length }) => sum + length, position);
    let at = Math.min(end, Math.ceil(position / BLOCK_BYTES) * BLOCK_BYTES);
    writeAll(this.#cached, takeBytes(left, at - position), position);
    while (end - at >= BLOCK_BYTES) {
      // Pieces of equal size: a small last one would make its route look slow.
      const blocks = Math.floor((end - at) / BLOCK_BYTES);
      const pieces = Math.ceil((blocks * BLOCK_BYTES) / PIECE_BYTES);
      const size = Math.ceil(blocks / pieces) * BLOCK_BYTES;
      const piece = takeBytes(left, size);
      const route = this.#routes.next;
      const beganMs = performance.now();
      if (route === 'cached' || !this.#writeDirectly(piece, at)) writeAll(this.#cached, piece, at);
      this.#routes.record(route, (performance.now() - beganMs) / size);
      at += size;
    }
    writeAll(this.#cached, left, at);
  }

  close(): void {
    if (this.#direct !== null) closeSync(this.#direct);
    this.#direct = null;
  }

  /** Returns false if the file system does not take direct writes of this alignment. */
  #writeDirectly(parts: readonly Uint8Array[], at: number): boolean {
    if (this.#direct === null) return false;
    aligned ??= Buffer.from(new ArrayBuffer(PIECE_BYTES, { maxByteLength: PIECE_BYTES }));
    let size = 0;
    for (const part of parts) {
      // In Node 20, `set` and `copy` read shared memory a word at a time. `fill` uses memcpy.
      if (part.length > 0) aligned.fill(part, size, size + part.length);
      size += part.length;
    }
    try {
      writeAll(this.#direct, [aligned.subarray(0, size)], at);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
      this.close();
      return false;
    }
  }
}

/** A full disk may accept only part of the bytes. Writing the rest then throws the reason. */
export function writeAll(fd: number, parts: readonly Uint8Array[], position: number): void {
  const left = [...parts];
  for (let at = position; left.length > 0;) {
    const written = writevSync(fd, left, at);
    takeBytes(left, written);
    at += written;
  }
}

/** Removes the first `size` bytes from the parts and returns them. */
function takeBytes(parts: Uint8Array[], size: number): Uint8Array[] {
  let whole = 0;
  let rest = size;
  while (whole < parts.length && parts[whole]!.length <= rest) rest -= parts[whole++]!.length;
  const taken = parts.splice(0, whole);
  if (rest > 0) {
    taken.push(parts[0]!.subarray(0, rest));
    parts[0] = parts[0]!.subarray(rest);
  }
  return taken;
}

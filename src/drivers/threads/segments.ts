/**
 * Sends shared segments between threads. A port makes a new SharedArrayBuffer object each time one
 * is posted, so views of the same memory would look unrelated. Each segment is therefore sent once
 * per link, under an id of the run, and later messages carry [id, offset, length]. Bytes that are
 * not shared (skips, small commands) are cloned by the port. Sharing skips would be faster, but
 * shared memory starts no garbage collection, so memory would grow with the gap.
 */
import { LockstepError } from '../../base/errors.js';

/** A view into a segment that the receiver knows, or into memory that the port clones. */
export type PackedBytes = [memory: number | ArrayBufferLike, offset: number, length: number];

export interface SegmentCarrier {
  readonly segment: number;
  readonly memory: SharedArrayBuffer;
}

/**
 * The segments that one thread knows, one object for each id. Segments are not recycled: memory
 * stores keep every message, so no segment would ever become free.
 */
export class SegmentTable {
  readonly #byId = new Map<number, SharedArrayBuffer>();
  readonly #ids = new Map<ArrayBufferLike, number>();

  /** Registers a segment under its id. */
  add(segment: number, memory: SharedArrayBuffer): void {
    if (this.#byId.has(segment)) return;
    this.#byId.set(segment, memory);
    this.#ids.set(memory, segment);
  }

  idOf(memory: ArrayBufferLike): number | undefined {
    return this.#ids.get(memory);
  }

  memory(segment: number): SharedArrayBuffer {
    const memory = this.#byId.get(segment);
    if (memory === undefined) {
      throw new LockstepError('harness', `segment ${segment} was never sent`, {
        segment,
      });
    }
    return memory;
  }

  unpack(memory: PackedBytes[0], offset: number, length: number): Uint8Array {
    const buffer = typeof memory === 'number' ? this.memory(memory) : memory;
    return new Uint8Array(buffer, offset, length);
  }
}

/** The sending side of one link: remembers which segments the other end has. */
export class SegmentSender {
  readonly #table: SegmentTable;
  readonly #given = new Set<number>();
  readonly #onNew: (carrier: SegmentCarrier) => void;

  /** @param onNew  called with a segment that must be sent before the bytes in it */
  constructor(table: SegmentTable, onNew: (carrier: SegmentCarrier) => void) {
    this.#table = table;
    this.#onNew = onNew;
  }

  pack(bytes: Uint8Array): PackedBytes {
    const segment = this.#table.idOf(bytes.buffer);
    if (segment === undefined) return [bytes.buffer, bytes.byteOffset, bytes.byteLength];
    if (!this.#given.has(segment)) {
      this.#given.add(segment);
      this.#onNew({ segment, memory: this.#table.memory(segment) });
    }
    return [segment, bytes.byteOffset, bytes.byteLength];
  }
}

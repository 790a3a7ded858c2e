/**
 * State Machine Safety on threads: no two replicas apply different commands at an index. The final
 * comparison cannot see that a committed entry was replaced, because the mirror fetches its messages
 * again, nor what a replica held before it crashed.
 *
 * The first replica that applies an index records its running hash, which covers every entry so far.
 * The record is a ring in shared memory, so it outlives the thread and has a fixed size.
 */
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotsOf, type Slot } from '../../base/member.js';

/** A replica that is further behind is compared when it comes closer. */
const CELLS = 16_384;
/** From its highest bits, a cell holds the lap of the ring, a replica's position and part of a hash. */
const LAP_SHIFT = 40n;
const POSITION_SHIFT = 32n;

export class AppliedEntries {
  readonly #cells: BigUint64Array;
  readonly #position: bigint;

  /** The memory for all replicas of one run. */
  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(CELLS * BigUint64Array.BYTES_PER_ELEMENT);
  }

  constructor(memory: SharedArrayBuffer, slot: Slot) {
    this.#cells = new BigUint64Array(memory);
    this.#position = BigInt(positionOf(slot));
  }

  /** Returns the replica that applied something else up to this index, or null. */
  add(index: number, hash: bigint): Slot | null {
    const at = index % CELLS;
    const lap = BigInt(Math.floor(index / CELLS) + 1);
    const part = BigInt.asUintN(32, hash);
    const own = (lap << LAP_SHIFT) | (this.#position << POSITION_SHIFT) | part;
    let cell = Atomics.load(this.#cells, at);
    while (cell >> LAP_SHIFT < lap) {
      const found = Atomics.compareExchange(this.#cells, at, cell, own);
      cell = found === cell ? own : found;
    }
    if (cell >> LAP_SHIFT > lap || BigInt.asUintN(32, cell) === part) return null;
    return slotsOf(REPLICAS_MAX)[Number(BigInt.asUintN(8, cell >> POSITION_SHIFT))]!;
  }
}

/** Hashes of 64 bits by index, packed: a run has one for each entry of its log. */
const SIZE_MIN = 1_024;

export class Hashes {
  #hashes = new BigUint64Array(SIZE_MIN);

  /** Returns 0 for an index without a hash. */
  get(index: number): bigint {
    return this.#hashes[index] ?? 0n;
  }

  set(index: number, hash: bigint): void {
    if (index >= this.#hashes.length) {
      const larger = new BigUint64Array(Math.max(index + 1, 2 * this.#hashes.length));
      larger.set(this.#hashes);
      this.#hashes = larger;
    }
    this.#hashes[index] = hash;
  }
}

/**
 * xxh64 as an object that is passed to pure code. Loading WebAssembly is asynchronous, so the roots
 * (workers, command line, tests) load it once and pass it down.
 */
import xxhash from 'xxhash-wasm';

/** Computes the 64-bit xxHash digests by which messages are compared. */
export interface Hasher {
  /** The xxh64 of the bytes with this seed. */
  hash64(bytes: Uint8Array, seed?: bigint): bigint;
  /** A hash that takes its input in pieces. The size of the pieces does not change the result. */
  stream64(): HashStream;
}

export interface HashStream {
  update(bytes: Uint8Array): void;
  digest(): bigint;
}

/**
 * Bytes are copied into WebAssembly's memory. A piece of this size stays in the cache, and fits the
 * first page: growing that memory would discard the compiled code of every typed array's user.
 */
const PIECE_BYTES = 63 * 1024;

/** Loads the hash function that `play` needs. One hasher can serve any number of runs. */
export async function loadHasher(): Promise<Hasher> {
  const api = await xxhash();
  const stream64 = (seed?: bigint): HashStream => {
    const stream = api.create64(seed);
    return {
      update: (bytes) => {
        for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
          stream.update(bytes.subarray(at, at + PIECE_BYTES));
        }
      },
      digest: () => stream.digest(),
    };
  };
  const hash64: Hasher['hash64'] = (bytes, seed) => {
    if (bytes.length <= PIECE_BYTES) return api.h64Raw(bytes, seed);
    const stream = stream64(seed);
    stream.update(bytes);
    return stream.digest();
  };
  return { hash64, stream64 };
}

/** A digest as 16 hexadecimal digits. */
export function digestText(digest: bigint): string {
  return digest.toString(16).padStart(16, '0');
}

import { expect, it } from 'vitest';
import xxhash from 'xxhash-wasm';
import { loadHasher } from '../../../src/base/hasher.js';

const [hasher, whole] = await Promise.all([loadHasher(), xxhash()]);

it.each([0, 64_512, 64_513, 129_024, 200_001])('%i bytes in pieces hash as in one', (length) => {
  const bytes = Uint8Array.from({ length }, (_, at) => at % 251);
  for (const seed of [undefined, 1n, 2n ** 64n - 1n]) {
    expect(hasher.hash64(bytes, seed)).toBe(whole.h64Raw(bytes, seed));
  }
  const stream = hasher.stream64();
  stream.update(bytes);
  expect(stream.digest()).toBe(whole.h64Raw(bytes));
});

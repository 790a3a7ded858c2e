import { expect, it } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import type { Entry } from '../../../../src/core/raft/types.js';
import { Machine } from '../../../../src/core/replica/state-machine.js';
import { identitySize, viewOf, writeIdentity } from '../../../../src/core/stream/layout.js';

const hasher = await loadHasher();

/** Each entry becomes a cut, and each chunk ends at the next cut. */
function machine(): Machine {
  const limits = { cutBytes: 1, cutEntries: 1 };
  return new Machine({ hasher, limits, journal: null, allocate: (size) => new Uint8Array(size) });
}

function entry(index: number, bytes: Uint8Array = new Uint8Array(0)): Entry {
  const isEmpty = bytes.length === 0;
  return { term: 1, index, kind: isEmpty ? 'noop' : 'batch', count: isEmpty ? 0 : 1, bytes };
}

function identity(): Uint8Array {
  const name = new TextEncoder().encode('ORDERS');
  const bytes = new Uint8Array(identitySize(name));
  writeIdentity(bytes, viewOf(bytes), 0, { expected: 0, name, created: 7n });
  return bytes;
}

it('machine: a chunk that ends before the identity does not contain it', () => {
  const [leader, follower] = [machine(), machine()];
  const entries = [entry(1), entry(2, identity())];
  for (const one of entries) {
    leader.apply(one);
    leader.cut();
  }
  const chunk = leader.chunkAfter(0, 0)!;
  expect([chunk.index, chunk.commands.count]).toEqual([1, 0]);
  follower.install(chunk);
  follower.apply(entries[1]!);
  expect([follower.hash, follower.store.identity]).toEqual([leader.hash, leader.store.identity]);
});

it('machine: a chunk that ends at the identity contains it', () => {
  const [leader, follower] = [machine(), machine()];
  leader.apply(entry(1, identity()));
  follower.install(leader.chunkAfter(0, 0)!);
  expect(follower.store.identity).toEqual({ name: 'ORDERS', created: 7n });
});

import { beforeAll, describe, expect, test } from 'vitest';
import { loadHasher, type Hasher } from '../../../../src/base/hasher.js';
import { chainHash, Store } from '../../../../src/core/stream/store.js';
import type { ApplyOutcome } from '../../../../src/core/stream/types.js';
import {
  identity,
  message,
  messages,
  pack,
  reset,
  skip,
  skipMsgs,
  type Command,
} from '../../../support/core/batches.js';

let hasher: Hasher;
beforeAll(async () => {
  hasher = await loadHasher();
});

function storeOf(...commands: readonly Command[]): Store {
  const store = new Store({ hasher });
  apply(store, ...commands);
  return store;
}

function apply(store: Store, ...commands: readonly Command[]): ApplyOutcome {
  return store.apply(pack(commands), commands.length);
}

function outcome(parts: Partial<ApplyOutcome>): ApplyOutcome {
  return { stored: 0, skipped: 0, seen: 0, mismatched: 0, firstMismatch: null, ...parts };
}

function mismatch(expected: number, last: number): Partial<ApplyOutcome> {
  return { mismatched: 1, firstMismatch: { expected, last } };
}

function state(first: number, last: number, count: number, deleted: number): unknown {
  return { first, last, messages: count, deleted };
}

describe('store: values of nats-server TestMemStoreSkipMsgs', () => {
  test('store: never touched -> first 0, last 0', () => {
    expect(storeOf().state()).toEqual(state(0, 0, 0, 0));
  });

  test('store: empty: skip (10, 100) -> mismatch, untouched', () => {
    const store = storeOf();
    expect(apply(store, skipMsgs(10, 100))).toEqual(outcome(mismatch(9, 0)));
    expect(store.state()).toEqual(state(0, 0, 0, 0));
  });

  test('store: empty: skip (1, 100), then (101, 100000) -> first is last + 1', () => {
    const store = storeOf(skipMsgs(1, 100));
    expect(store.state()).toEqual(state(101, 100, 0, 0));
    expect(apply(store, skipMsgs(101, 100_000))).toEqual(outcome({ skipped: 100_000 }));
    expect(store.state()).toEqual(state(100_101, 100_100, 0, 0));
    expect(store.gaps().ranges()).toEqual([]);
  });

  test('store: one message, skip (2, 10) -> first 1, last 11, 1 message, 10 deleted', () => {
    const store = storeOf(message(1), skipMsgs(2, 10));
    expect(store.state()).toEqual(state(1, 11, 1, 10));
    expect(store.gaps().ranges()).toEqual([{ first: 2, last: 11 }]);
  });

  test('store: leading skips -> the first message is first, they are not deleted', () => {
    const store = storeOf(skipMsgs(1, 5), message(6), skip(6), message(8));
    expect(store.state()).toEqual(state(6, 8, 2, 1));
    expect(store.gaps().ranges()).toEqual([{ first: 7, last: 7 }]);
    expect(store.skippedCount).toBe(6);
  });

  test('store: ten million skipped as one range and one by one -> the same gap', () => {
    const ranged = storeOf(message(1), skipMsgs(2, 10_000_000), message(10_000_002));
    expect(ranged.state()).toEqual(state(1, 10_000_002, 2, 10_000_000));
    expect(ranged.gaps().ranges()).toEqual([{ first: 2, last: 10_000_001 }]);
    const single = storeOf(message(1));
    for (let from = 1; from <= 20_000; from += 10_000) {
      apply(single, ...Array.from({ length: 10_000 }, (_, at) => skip(from + at)));
    }
    expect(single.gaps().ranges()).toEqual([{ first: 2, last: 20_001 }]);
  });
});

describe('store: skipRange against last (nats-server #8045)', () => {
  test('store: skipRange: the overlap table', () => {
    const store = storeOf(skipMsgs(1, 1_000));
    const steps: [Command, ApplyOutcome, number][] = [
      [skipMsgs(100, 401), outcome({ seen: 1 }), 1_000],
      [skipMsgs(1_001, 1_000), outcome({ skipped: 1_000 }), 2_000],
      [skipMsgs(1_501, 1_000), outcome({ skipped: 500 }), 2_500],
      [skipMsgs(2_501, 0), outcome({ seen: 1 }), 2_500],
      [skipMsgs(9_000, 0), outcome({ seen: 1 }), 2_500],
      [skipMsgs(2_502, 1), outcome(mismatch(2_501, 2_500)), 2_500],
    ];
    expect(steps.map(([command]) => [apply(store, command), store.lastSeq])).toEqual(
      steps.map(([, expected, last]) => [expected, last]),
    );
  });

  test('store: skipRange: straddling last after messages -> they stay, only the tail goes', () => {
    const store = storeOf(...messages(1, 10));
    expect(apply(store, skipMsgs(6, 10))).toEqual(outcome({ skipped: 5 }));
    expect([store.state(), store.gaps().ranges()]).toEqual([
      state(1, 15, 10, 5),
      [{ first: 11, last: 15 }],
    ]);
    expect(store.read(7)?.seq).toBe(7);
  });
});

describe('store: judging', () => {
  test('store: judging: never stops in a batch, each command by itself', () => {
    const store = storeOf(...messages(1, 3));
    const batch = [message(2), message(9), message(4), skip(3), skip(4), skip(9), message(6)];
    expect(apply(store, ...batch)).toEqual(
      outcome({
        stored: 2,
        skipped: 1,
        seen: 2,
        mismatched: 2,
        firstMismatch: { expected: 8, last: 3 },
      }),
    );
    expect([store.state(), store.gaps().ranges()]).toEqual([
      state(1, 6, 5, 1),
      [{ first: 5, last: 5 }],
    ]);
  });

  test('store: judging: a message ahead is left out, its bytes are not kept', () => {
    const store = storeOf(message(1), message(3));
    expect([store.read(1)?.seq, store.read(2), store.read(3)]).toEqual([1, undefined, undefined]);
  });

  test('store: judging: a message seen again with other bytes -> the first stays', () => {
    const store = storeOf(message(1, 5n));
    expect(apply(store, message(1, 6n))).toEqual(outcome({ seen: 1 }));
    expect([store.read(1)?.timestamp, store.lastTime]).toEqual([5n, 5n]);
  });

  test('store: judging: an empty entry -> nothing', () => {
    const store = storeOf(message(1));
    expect(store.apply(new Uint8Array(0), 0)).toEqual(outcome({}));
    expect(store.state()).toEqual(state(1, 1, 1, 0));
  });

  test('store: judging: the last sequence that there is -> stored', () => {
    const top = Number.MAX_SAFE_INTEGER;
    const store = storeOf(skipMsgs(1, top - 1), message(top, 7n));
    expect([store.state(), store.lastTime]).toEqual([state(top, top, 1, 0), 7n]);
    expect(store.read(top)?.seq).toBe(top);
  });
});

describe('store: reset (nats-server #4249)', () => {
  test('store: reset: untouched -> jumps to first - 1, stores nothing', () => {
    const store = storeOf();
    expect(apply(store, reset(0, 500))).toEqual(outcome({ skipped: 499 }));
    expect([store.state(), store.gaps().ranges()]).toEqual([state(500, 499, 0, 0), []]);
    apply(store, message(500));
    expect(store.state()).toEqual(state(500, 500, 1, 0));
  });

  test('store: reset: empty but moved on -> only the rest is passed over', () => {
    const store = storeOf(skipMsgs(1, 10));
    expect(apply(store, reset(4, 21))).toEqual(outcome({ skipped: 10 }));
    expect(store.state()).toEqual(state(21, 20, 0, 0));
  });

  test.each<[string, Command[], Command, Partial<ApplyOutcome>]>([
    ['at or below last -> seen', messages(1, 5), reset(0, 6), { seen: 1 }],
    ['beyond last, with messages -> mismatch', messages(1, 5), reset(5, 7), mismatch(5, 5)],
    ['first 1 of an untouched store -> seen', [], reset(0, 1), { seen: 1 }],
    ['expects more than last -> mismatch', [], reset(3, 9), mismatch(3, 0)],
    ['expects more than last, moves nothing -> mismatch', [], reset(3, 4), mismatch(3, 0)],
  ])('store: reset: %s', (_, before, command, expected) => {
    const store = storeOf(...before);
    const untouched = store.state();
    expect(apply(store, command)).toEqual(outcome(expected));
    expect(store.state()).toEqual(untouched);
  });
});

describe('store: identity', () => {
  test('store: identity: none before -> set; no sequence, no count', () => {
    const store = storeOf();
    expect(apply(store, identity('ORDERS', 7n))).toEqual(outcome({}));
    expect([store.identity, store.state()]).toEqual([
      { name: 'ORDERS', created: 7n },
      state(0, 0, 0, 0),
    ]);
  });

  test('store: identity: its expected sequence does not matter', () => {
    const store = storeOf(...messages(1, 3));
    expect(store.identity).toBe(null);
    expect(apply(store, identity('ORDERS', 7n, 900))).toEqual(outcome({}));
    expect(store.identity).toEqual({ name: 'ORDERS', created: 7n });
  });

  test.each<[string, Command, Partial<ApplyOutcome>]>([
    ['the same -> seen', identity('ORDERS', 7n, 2), { seen: 1 }],
    ['another name -> mismatch', identity('ORDERZ', 7n, 2), mismatch(2, 3)],
    ['another life -> mismatch', identity('ORDERS', 8n, 2), mismatch(2, 3)],
    ['a byte order mark -> another name', identity('\ufeffORDERS', 7n, 2), mismatch(2, 3)],
  ])('store: identity: %s', (_, command, expected) => {
    const store = storeOf(identity('ORDERS', 7n), ...messages(1, 3));
    expect(apply(store, command, message(4))).toEqual(outcome({ ...expected, stored: 1 }));
    expect(store.identity).toEqual({ name: 'ORDERS', created: 7n });
  });
});

describe('store: last time (nats-server #8327)', () => {
  test('store: last time: skips of every kind leave it as it is', () => {
    const store = storeOf(message(1, -30n), skipMsgs(2, 10), skip(11), reset(12, 5));
    expect([store.lastSeq, store.lastTime]).toEqual([12, -30n]);
    apply(store, message(13, -15n), message(14, -14n), skip(14));
    expect([store.lastSeq, store.lastTime]).toEqual([15, -14n]);
  });

  test('store: last time: leading skips only -> 0', () => {
    expect(storeOf(skipMsgs(1, 4)).lastTime).toBe(0n);
  });
});

describe('store: bytes', () => {
  test('store: bytes: a batch in the middle of its memory -> read at its place', () => {
    const store = storeOf(...messages(1, 5));
    store.apply(pack(messages(1, 200)).subarray(pack(messages(1, 5)).length), 195);
    expect(store.read(200)?.seq).toBe(200);
    const range = { after: 100, last: 200, isNamed: false };
    expect(store.commandsBetween(range, (size) => new Uint8Array(size))).toEqual({
      count: 100,
      bytes: pack(messages(101, 200)),
    });
  });

  test('store: bytes: adjacent messages reach another store without a copy', () => {
    const store = storeOf(...messages(1, 40));
    const range = { after: 10, last: 30, isNamed: false };
    const { bytes } = store.commandsBetween(range, (size) => new Uint8Array(size));
    expect(bytes.buffer).toBe(store.read(11)!.payload.buffer);
  });

  test('store: bytes: a read returns a view of the applied bytes', () => {
    const bytes = pack(messages(1, 40));
    const store = new Store({ hasher });
    store.apply(bytes, 40);
    const read = store.read(33)!;
    expect({ kind: 'message', ...read }).toEqual(message(33));
    expect([read.subject.buffer, read.payload.buffer]).toEqual([bytes.buffer, bytes.buffer]);
  });
});

describe('store: running hash', () => {
  const entry = pack(messages(1, 2));

  test('store: running hash: same entry, same outcome, same past -> same hash', () => {
    const stored = outcome({ stored: 2 });
    expect(chainHash(hasher.hash64(entry.slice(), 1n), stored, hasher)).toBe(
      chainHash(hasher.hash64(entry, 1n), stored, hasher),
    );
  });

  test('store: running hash: another past, byte, length or outcome -> another hash', () => {
    const flipped = entry.slice();
    flipped[40]! ^= 1;
    const two = outcome({ seen: 2 });
    const hashes = [
      chainHash(hasher.hash64(entry, 1n), two, hasher),
      chainHash(hasher.hash64(entry, 2n), two, hasher),
      chainHash(hasher.hash64(flipped, 1n), two, hasher),
      chainHash(hasher.hash64(entry.subarray(8), 1n), two, hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({ stored: 1, mismatched: 1 }), hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({}), hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({ seen: 3 }), hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({ stored: 2 }), hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({ mismatched: 2 }), hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({ skipped: 2 }), hasher),
      chainHash(hasher.hash64(entry, 1n), outcome({ skipped: 10 }), hasher),
    ];
    expect(new Set(hashes).size).toBe(hashes.length);
  });
});

test('store: a row of messages longer than one walk -> each is found, and nothing after a hole', () => {
  const store = storeOf(...messages(1, 3));
  const applied = apply(store, ...messages(4, 5_000), message(5_002));
  expect(applied).toEqual(outcome({ stored: 4_997, ...mismatch(5_001, 5_000) }));
  const seqs = Array.from({ length: 5_000 }, (_, nth) => nth + 1);
  expect(seqs.map((seq) => store.read(seq)?.seq)).toEqual(seqs);
  expect(store.lastTime).toBe(store.read(5_000)?.timestamp);
});

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { packedList } from '../../../../src/base/packed-gaps.js';
import {
  compareReceived,
  type ReceivedMessage,
  type ReceivedOptions,
} from '../../../../src/kit/received/received.js';
import { testLedger, type TestLedger } from '../../../../src/kit/received/test-ledger.js';
import type { LedgerReader } from '../../../../src/run/types.js';

const hasher = await loadHasher();
const digest = (text: string): bigint => hasher.hash64(new TextEncoder().encode(text));
const NONE = { lost: 0, duplicated: 0, reordered: 0, corrupt: 0, phantom: 0 };

const PUBLISHED = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, body: `body of ${id}` }));
const [A, B, C, D, E] = PUBLISHED as [
  ReceivedMessage,
  ReceivedMessage,
  ReceivedMessage,
  ReceivedMessage,
  ReceivedMessage,
];

/** Delivers 1 to 6 and 9,000; 3 was passed over later; 5 came with two bodies; 9,000 ends it. */
const LEDGER = testLedger({
  report: () =>
    Promise.resolve({
      origin: { first: 1, last: 9_000, messages: 7, deleted: 8_993 },
      sentinel: 9_000,
      tailGap: null,
      delivered: packedList([
        { first: 1, last: 6 },
        { first: 9_000, last: 9_000 },
      ]),
      passedOver: packedList([{ first: 3, last: 3 }]),
      blocks: { blocks: new Float64Array(), digests: new BigUint64Array() },
    }),
  records: ({ first, last }) => {
    const rows = [1, 2, 3, 4, 5, 5, 6, 9_000].map((seq, at) => {
      const payload = digest(at === 5 ? 'other 5' : `body ${seq}`);
      return { seq, timestamp: 0n, subject: 0n, headers: 0n, payload };
    });
    return Promise.resolve(rows.filter(({ seq }) => seq >= first && seq <= last));
  },
} satisfies LedgerReader);
const of = (seq: number, body = `body ${seq}`): ReceivedMessage => ({ seq, body });

async function compared(
  received: readonly ReceivedMessage[],
  published: TestLedger | readonly ReceivedMessage[] = PUBLISHED,
  options?: ReceivedOptions,
): Promise<{ counts: object; named: readonly string[]; unknown?: readonly string[] }> {
  const { counts, named, unknown } = await compareReceived(received, published, hasher, options);
  const found = Object.entries(counts).filter(([, count]) => count > 0);
  const more = unknown.length === 0 ? {} : { unknown };
  return { counts: Object.fromEntries(found), named, ...more };
}

describe('received messages: published messages', () => {
  it('all of it, once, in order', async () => {
    expect(await compareReceived(PUBLISHED, PUBLISHED, hasher)).toEqual({
      counts: { ok: 5, ...NONE },
      named: [],
      suspects: [],
      unknown: [],
      uncompared: 0,
    });
  });

  it.each<[string, ReceivedMessage[], object, string[]]>([
    ['lost', [A, B, D, E], { ok: 4, lost: 1 }, ['lost: id c never came']],
    [
      'duplicated',
      [A, B, A, C, D, E],
      { ok: 5, duplicated: 1 },
      ['duplicated: received[2]: id a came again'],
    ],
    [
      'late',
      [B, C, D, A, E],
      { ok: 4, reordered: 1 },
      ['reordered: received[3]: id a came after id d'],
    ],
    [
      'early',
      [E, A, B, C, D],
      { ok: 4, reordered: 1 },
      ['reordered: received[0]: id e came before id a'],
    ],
    [
      'corrupt',
      [A, { ...B, body: 'x' }, { ...C, body: 'body of a' }, D, E],
      { ok: 3, corrupt: 2 },
      [
        'corrupt: received[1]: id b has a body that was never published',
        'corrupt: received[2]: id c has the body of id a',
      ],
    ],
    [
      'phantom',
      [A, B, C, D, E, { id: 'f', body: 'body of a' }],
      { ok: 5, phantom: 1 },
      ['phantom: received[5]: id f was never published'],
    ],
  ])('%s', async (_, received, counts, named) => {
    expect(await compared(received)).toEqual({ counts, named });
  });

  it('duplicates that are allowed', async () => {
    const twice = [A, A, B, C, B, D, E];
    const options = { duplicates: 'allowed' } as const;
    expect(await compared(twice, PUBLISHED, options)).toEqual({ counts: { ok: 5 }, named: [] });
  });

  describe('a body on one side alone', () => {
    const ok = { counts: { ok: 5 }, named: [] };
    const bare = PUBLISHED.map(({ id }) => ({ id }));

    it('is not compared, and that is reported', async () => {
      expect(await compared([{ id: 'a' }, B, C, D, { ...E, body: null }])).toEqual({
        ...ok,
        unknown: [
          'received[0]: id a has no body to compare',
          'received[4]: id e has no body to compare',
        ],
      });
      const slip = { id: 'a', data: 'WRONG' };
      expect(await compared([slip, B, C, D, E])).toEqual({
        ...ok,
        unknown: ['received[0]: id a has no body to compare; it has data'],
      });
      expect(await compared([A, { id: 'b' }], [{ id: 'a' }, { id: 'b' }])).toEqual({
        counts: { ok: 2 },
        named: [],
        unknown: ['received[0]: id a was published without a body to compare with'],
      });
      expect((await compared(bare)).unknown).toHaveLength(5);
    });

    it('neither side has any, or the caller asks for none: names are enough', async () => {
      expect(await compared(bare, bare)).toEqual(ok);
      const options = { bodies: 'ignored' } as const;
      expect(await compared(bare, PUBLISHED, options)).toEqual(ok);
      expect(await compared([{ ...A, body: 'x' }, B, C, D, E], PUBLISHED, options)).toEqual(ok);
      expect(await compared([{ seq: 1 }, { seq: 4 }], LEDGER, options)).toEqual({
        counts: { ok: 2, lost: 3 },
        named: ['lost: seq 2 never came', 'lost: seq 5 to 6 never came (2 messages)'],
      });
    });
  });

  it('neighbours share a line; of each kind the first five are named', async () => {
    const many = Array.from({ length: 30 }, (_, at) => ({ seq: at + 1 }));
    const odd = many.filter(({ seq }) => seq % 2 === 1);
    expect(await compared([], many)).toEqual({
      counts: { lost: 30 },
      named: ['lost: seq 1 to 30 never came (30 messages)'],
    });
    expect(await compared([...many, ...many.slice(4, 8)], many)).toEqual({
      counts: { ok: 30, duplicated: 4 },
      named: ['duplicated: received[30]: seq 5 to 8 came again (4 messages)'],
    });
    expect(await compared(odd, many)).toEqual({
      counts: { ok: 15, lost: 15 },
      named: [2, 4, 6, 8, 10].map((seq) => `lost: seq ${seq} never came`),
    });
  });

  it('refused: messages of another stream, whose sequences match by chance', async () => {
    const published = [1, 2].map((seq) => ({ seq, id: `order ${seq}` }));
    const copies = [2, 1].map((order, at) => ({ seq: at + 1, id: `order ${order}` }));
    expect((await compareReceived(published, published, hasher)).counts).toMatchObject({ ok: 2 });
    await expect(compareReceived(copies, published, hasher)).rejects.toThrow(
      'received[0]: seq 1 was published with id "order 1", not "order 2": give only seq or only id',
    );
  });

  it('refused: indistinguishable messages', async () => {
    const nameless = 'received[0]: it has neither seq nor id nor body to identify it';
    await expect(compared([], [{ body: 'x' }])).rejects.toThrow(
      'published[0]: it has neither seq nor id to identify it',
    );
    await expect(compared([{}], LEDGER)).rejects.toThrow(nameless);
    await expect(compared([{ body: 'body of a' }])).rejects.toThrow(
      'received[0]: it has neither seq nor id to identify it',
    );
    await expect(compared([], [A, A])).rejects.toThrow('published[1]: "id a" is there twice');
    const odd = [{ id: 'a', body: 7 }, null] as unknown as ReceivedMessage[];
    await expect(compared(odd)).rejects.toThrow('received[0].body: "number" is not text or bytes');
    await expect(compared(odd.slice(1))).rejects.toThrow('received[0]: null is not a message');
  });
});

describe('received messages: the order that is promised', () => {
  const orders = ['x', 'y', 'x', 'y', 'x'].map((subject, at) => ({ seq: at + 1, subject }));
  const inOrder = (...seqs: number[]): ReceivedMessage[] => seqs.map((seq) => ({ seq }));

  it('any: a message that was refused once comes late', async () => {
    const late = [A, C, B, E, B, D];
    const options = { duplicates: 'allowed', order: 'any' } as const;
    expect(await compared(late, PUBLISHED, options)).toEqual({ counts: { ok: 5 }, named: [] });
    expect(await compared([A, C, E, D], PUBLISHED, options)).toEqual({
      counts: { ok: 4, lost: 1 },
      named: ['lost: id b never came'],
    });
  });

  it('of each subject: others may come in between', async () => {
    const order = 'subject' as const;
    expect(await compared(inOrder(2, 1, 4, 3, 5), orders, { order })).toEqual({
      counts: { ok: 5 },
      named: [],
    });
    expect(await compared(inOrder(1, 4, 3, 2, 5), orders, { order })).toEqual({
      counts: { ok: 4, reordered: 1 },
      named: ['reordered: received[1]: seq 4 came before seq 2'],
    });
  });

  it('of each subject: a ledger knows the subjects, published messages must name them', async () => {
    const options = { order: 'subject' } as const;
    const ledger: TestLedger = {
      ...LEDGER,
      records: async (range) =>
        (await LEDGER.records(range)).map((record) => ({
          ...record,
          subject: BigInt(record.seq % 2),
        })),
    };
    const some = [of(2), of(1), of(4), of(6), of(5)];
    expect(await compared(some, ledger, options)).toEqual({ counts: { ok: 5 }, named: [] });
    await expect(compared([], PUBLISHED, options)).rejects.toThrow('published[0].subject: ');
  });

  it('a fault near a finding is named with it', async () => {
    const kill = { text: 'the kill of r2 at 1.2 s', seq: 4 };
    const ledger: TestLedger = { ...LEDGER, faults: () => [{ text: 'the cut', seq: 1 }, kill] };
    expect((await compared([of(1)], ledger)).named).toEqual([
      'lost: seq 2 never came, after the cut',
      'lost: seq 4 to 6 never came (3 messages), around the kill of r2 at 1.2 s',
    ]);
    expect((await compared([of(1), of(2), of(4), of(5)], ledger)).named).toEqual([
      'lost: seq 6 never came, after the kill of r2 at 1.2 s',
    ]);
    expect((await compared([of(1), of(2), of(5), of(6)], ledger)).named).toEqual([
      'lost: seq 4 never came, before the kill of r2 at 1.2 s',
    ]);
  });
});

describe('received messages: a ledger', () => {
  it('passed-over messages and the sentinel may be missing; any delivered body is valid', async () => {
    const some = [of(1), of(2), of(4), of(5, 'other 5'), of(6)];
    expect(await compared(some, LEDGER)).toEqual({ counts: { ok: 5 }, named: [] });
    const all = [of(1), of(2), of(3), of(4), of(5), of(6), of(9_000)];
    expect(await compared(all, LEDGER)).toEqual({ counts: { ok: 7 }, named: [] });
  });

  it('delivered, but its content was not kept: it must arrive, its body is not checked', async () => {
    const forgetful: TestLedger = {
      ...LEDGER,
      records: async (range) => (await LEDGER.records(range)).filter(({ seq }) => seq !== 2),
    };
    const some = [of(1), of(4), of(5), of(6)];
    expect(await compared(some, forgetful)).toEqual({
      counts: { ok: 4, lost: 1 },
      named: ['lost: seq 2 never came'],
    });
    expect(await compared([of(1), of(2), ...some.slice(1)], forgetful)).toEqual({
      counts: { ok: 5 },
      named: [],
      unknown: ['received[1]: seq 2 was published without a body to compare with'],
    });
  });

  it('an undelivered message is a phantom; a delivered one that is missing is lost', async () => {
    expect(await compared([of(1), of(7), of(2), of(4), of(6)], LEDGER)).toEqual({
      counts: { ok: 4, phantom: 1, lost: 1 },
      named: ['phantom: received[1]: seq 7 was never published', 'lost: seq 5 never came'],
    });
  });

  it('ids of a service: bodies identify the messages', async () => {
    const ids = [1, 2, 4, 5, 6].map((seq) => ({ id: `x${seq}`, body: `body ${seq}` }));
    expect(await compared(ids, LEDGER)).toEqual({ counts: { ok: 5 }, named: [] });
    expect(await compared([...ids, { id: 'y', body: 'what' }, ids[0]!], LEDGER)).toEqual({
      counts: { ok: 5, phantom: 1, duplicated: 1 },
      named: [
        'phantom: received[5]: id y was never published',
        'duplicated: received[6]: seq 1 came again',
      ],
    });
  });
});

it('received messages: a hundred thousand with one body, by the body alone', async () => {
  const published = Array.from({ length: 100_000 }, (_, at) => ({ seq: at + 1, body: '' }));
  const received = published.map(({ body }) => ({ body }));
  const { counts } = await compareReceived(received, published, hasher);
  expect(counts).toEqual({ ...NONE, ok: 100_000 });
});

it('received messages: as few as explain the order are reordered', () =>
  fc.assert(
    fc.asyncProperty(fc.shuffledSubarray([1, 2, 3, 4, 5, 6, 7], { minLength: 7 }), async (seqs) => {
      const published = [1, 2, 3, 4, 5, 6, 7].map((seq) => ({ seq }));
      const received = seqs.map((seq) => ({ seq }));
      const { counts } = await compareReceived(received, published, hasher);
      expect(counts).toEqual({ ...NONE, ok: longest(seqs), reordered: 7 - longest(seqs) });
    }),
    { numRuns: 200, seed: 1 },
  ));

/** Of all subsequences, one by one. */
function longest(values: readonly number[]): number {
  let most = 0;
  for (let mask = 0; mask < 1 << values.length; mask++) {
    const some = values.filter((_, at) => (mask & (1 << at)) !== 0);
    if (some.every((value, at) => at === 0 || value > some[at - 1]!)) {
      most = Math.max(most, some.length);
    }
  }
  return most;
}

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { packedList } from '../../../../src/base/packed-gaps.js';
import {
  judgeReceived,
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

async function judged(
  received: readonly ReceivedMessage[],
  handed: TestLedger | readonly ReceivedMessage[] = PUBLISHED,
  options?: ReceivedOptions,
): Promise<{ counts: object; named: readonly string[]; unknown?: readonly string[] }> {
  const { counts, named, unknown } = await judgeReceived(received, handed, hasher, options);
  const found = Object.entries(counts).filter(([, count]) => count > 0);
  const more = unknown.length === 0 ? {} : { unknown };
  return { counts: Object.fromEntries(found), named, ...more };
}

describe('verdict: received: published messages', () => {
  it('all of it, once, in order', async () => {
    expect(await judgeReceived(PUBLISHED, PUBLISHED, hasher)).toEqual({
      counts: { ok: 5, ...NONE },
      named: [],
      unknown: [],
    });
  });

  it.each<[string, ReceivedMessage[], object, string[]]>([
    ['lost', [A, B, D, E], { ok: 4, lost: 1 }, ['lost: id c never came']],
    [
      'duplicated',
      [A, B, A, C, D, E],
      { ok: 5, duplicated: 1 },
      ['duplicated: received[2]: id a came before'],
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
        'corrupt: received[1]: id b has a body that nothing has',
        'corrupt: received[2]: id c has the body of id a',
      ],
    ],
    [
      'phantom',
      [A, B, C, D, E, { id: 'f', body: 'body of a' }],
      { ok: 5, phantom: 1 },
      ['phantom: received[5]: id f was never handed out'],
    ],
  ])('%s', async (_, received, counts, named) => {
    expect(await judged(received)).toEqual({ counts, named });
  });

  it('duplicates that are allowed', async () => {
    const twice = [A, A, B, C, B, D, E];
    const options = { duplicates: 'allowed' } as const;
    expect(await judged(twice, PUBLISHED, options)).toEqual({ counts: { ok: 5 }, named: [] });
  });

  describe('a body on one side alone', () => {
    const ok = { counts: { ok: 5 }, named: [] };
    const bare = PUBLISHED.map(({ id }) => ({ id }));

    it('is not compared, and that is reported', async () => {
      expect(await judged([{ id: 'a' }, B, C, D, { ...E, body: null }])).toEqual({
        ...ok,
        unknown: [
          'received[0]: id a has no body to compare',
          'received[4]: id e has no body to compare',
        ],
      });
      const slip = { id: 'a', data: 'WRONG' };
      expect(await judged([slip, B, C, D, E])).toEqual({
        ...ok,
        unknown: ['received[0]: id a has no body to compare; it has data'],
      });
      expect(await judged([A, { id: 'b' }], [{ id: 'a' }, { id: 'b' }])).toEqual({
        counts: { ok: 2 },
        named: [],
        unknown: ['received[0]: id a was handed out without a body to compare with'],
      });
      expect((await judged(bare)).unknown).toHaveLength(5);
    });

    it('neither side has any, or the caller asks for none: names are enough', async () => {
      expect(await judged(bare, bare)).toEqual(ok);
      const options = { bodies: 'ignored' } as const;
      expect(await judged(bare, PUBLISHED, options)).toEqual(ok);
      expect(await judged([{ ...A, body: 'x' }, B, C, D, E], PUBLISHED, options)).toEqual(ok);
      expect(await judged([{ seq: 1 }, { seq: 4 }], LEDGER, options)).toEqual({
        counts: { ok: 2, lost: 3 },
        named: ['lost: seq 2 never came', 'lost: seq 5 to 6 never came (2 messages)'],
      });
    });
  });

  it('neighbours share a line; of each kind the first five are named', async () => {
    const many = Array.from({ length: 30 }, (_, at) => ({ seq: at + 1 }));
    const odd = many.filter(({ seq }) => seq % 2 === 1);
    expect(await judged([], many)).toEqual({
      counts: { lost: 30 },
      named: ['lost: seq 1 to 30 never came (30 messages)'],
    });
    expect(await judged([...many, ...many.slice(4, 8)], many)).toEqual({
      counts: { ok: 30, duplicated: 4 },
      named: ['duplicated: received[30]: seq 5 to 8 came before (4 messages)'],
    });
    expect(await judged(odd, many)).toEqual({
      counts: { ok: 15, lost: 15 },
      named: [2, 4, 6, 8, 10].map((seq) => `lost: seq ${seq} never came`),
    });
  });

  it('refused: messages of another stream, whose sequences match by chance', async () => {
    const published = [1, 2].map((seq) => ({ seq, id: `order ${seq}` }));
    const copies = [2, 1].map((order, at) => ({ seq: at + 1, id: `order ${order}` }));
    expect((await judgeReceived(published, published, hasher)).counts).toMatchObject({ ok: 2 });
    await expect(judgeReceived(copies, published, hasher)).rejects.toThrow(
      'received[0]: seq 1 was published with id "order 1", not "order 2": give only seq or only id',
    );
  });

  it('refused: indistinguishable messages', async () => {
    const nameless = 'received[0]: it has neither seq nor id nor body to identify it';
    await expect(judged([], [{ body: 'x' }])).rejects.toThrow(
      'published[0]: it has neither seq nor id to identify it',
    );
    await expect(judged([{}], LEDGER)).rejects.toThrow(nameless);
    await expect(judged([{ body: 'body of a' }])).rejects.toThrow(
      'received[0]: it has neither seq nor id to identify it',
    );
    await expect(judged([], [A, A])).rejects.toThrow('published[1]: "id a" is there twice');
    const odd = [{ id: 'a', body: 7 }, null] as unknown as ReceivedMessage[];
    await expect(judged(odd)).rejects.toThrow('received[0].body: "number" is not text or bytes');
    await expect(judged(odd.slice(1))).rejects.toThrow('received[0]: null is not a message');
  });
});

describe('verdict: received: the order that is promised', () => {
  const orders = ['x', 'y', 'x', 'y', 'x'].map((subject, at) => ({ seq: at + 1, subject }));
  const inOrder = (...seqs: number[]): ReceivedMessage[] => seqs.map((seq) => ({ seq }));

  it('any: a message that was refused once comes late', async () => {
    const late = [A, C, B, E, B, D];
    const options = { duplicates: 'allowed', order: 'any' } as const;
    expect(await judged(late, PUBLISHED, options)).toEqual({ counts: { ok: 5 }, named: [] });
    expect(await judged([A, C, E, D], PUBLISHED, options)).toEqual({
      counts: { ok: 4, lost: 1 },
      named: ['lost: id b never came'],
    });
  });

  it('of each subject: others may come in between', async () => {
    const order = 'subject' as const;
    expect(await judged(inOrder(2, 1, 4, 3, 5), orders, { order })).toEqual({
      counts: { ok: 5 },
      named: [],
    });
    expect(await judged(inOrder(1, 4, 3, 2, 5), orders, { order })).toEqual({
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
    expect(await judged(some, ledger, options)).toEqual({ counts: { ok: 5 }, named: [] });
    await expect(judged([], PUBLISHED, options)).rejects.toThrow('published[0].subject: ');
  });

  it('a fault near a finding is named with it', async () => {
    const kill = { text: 'the kill of r2 at 1.2 s', seq: 4 };
    const ledger: TestLedger = { ...LEDGER, faults: () => [{ text: 'the cut', seq: 1 }, kill] };
    expect((await judged([of(1)], ledger)).named).toEqual([
      'lost: seq 2 never came, after the cut',
      'lost: seq 4 to 6 never came (3 messages), around the kill of r2 at 1.2 s',
    ]);
    expect((await judged([of(1), of(2), of(4), of(5)], ledger)).named).toEqual([
      'lost: seq 6 never came, after the kill of r2 at 1.2 s',
    ]);
    expect((await judged([of(1), of(2), of(5), of(6)], ledger)).named).toEqual([
      'lost: seq 4 never came, before the kill of r2 at 1.2 s',
    ]);
  });
});

describe('verdict: received: a ledger', () => {
  it('passed-over messages and the sentinel may be missing; any delivered body is valid', async () => {
    const some = [of(1), of(2), of(4), of(5, 'other 5'), of(6)];
    expect(await judged(some, LEDGER)).toEqual({ counts: { ok: 5 }, named: [] });
    const all = [of(1), of(2), of(3), of(4), of(5), of(6), of(9_000)];
    expect(await judged(all, LEDGER)).toEqual({ counts: { ok: 7 }, named: [] });
  });

  it('delivered, but its content was not kept: it must arrive, its body is not checked', async () => {
    const forgetful: TestLedger = {
      ...LEDGER,
      records: async (range) => (await LEDGER.records(range)).filter(({ seq }) => seq !== 2),
    };
    const some = [of(1), of(4), of(5), of(6)];
    expect(await judged(some, forgetful)).toEqual({
      counts: { ok: 4, lost: 1 },
      named: ['lost: seq 2 never came'],
    });
    expect(await judged([of(1), of(2), ...some.slice(1)], forgetful)).toEqual({
      counts: { ok: 5 },
      named: [],
      unknown: ['received[1]: seq 2 was handed out without a body to compare with'],
    });
  });

  it('an undelivered message is a phantom; a delivered one that is missing is lost', async () => {
    expect(await judged([of(1), of(7), of(2), of(4), of(6)], LEDGER)).toEqual({
      counts: { ok: 4, phantom: 1, lost: 1 },
      named: ['phantom: received[1]: seq 7 was never handed out', 'lost: seq 5 never came'],
    });
  });

  it('ids of a service: bodies identify the messages', async () => {
    const ids = [1, 2, 4, 5, 6].map((seq) => ({ id: `x${seq}`, body: `body ${seq}` }));
    expect(await judged(ids, LEDGER)).toEqual({ counts: { ok: 5 }, named: [] });
    expect(await judged([...ids, { id: 'y', body: 'what' }, ids[0]!], LEDGER)).toEqual({
      counts: { ok: 5, phantom: 1, duplicated: 1 },
      named: [
        'phantom: received[5]: id y was never handed out',
        'duplicated: received[6]: seq 1 came before',
      ],
    });
  });
});

it('verdict: received: a hundred thousand with one body, by the body alone', async () => {
  const handed = Array.from({ length: 100_000 }, (_, at) => ({ seq: at + 1, body: '' }));
  const received = handed.map(({ body }) => ({ body }));
  const { counts } = await judgeReceived(received, handed, hasher);
  expect(counts).toEqual({ ...NONE, ok: 100_000 });
});

it('verdict: received: as few as explain the order are reordered', () =>
  fc.assert(
    fc.asyncProperty(fc.shuffledSubarray([1, 2, 3, 4, 5, 6, 7], { minLength: 7 }), async (seqs) => {
      const handed = [1, 2, 3, 4, 5, 6, 7].map((seq) => ({ seq }));
      const received = seqs.map((seq) => ({ seq }));
      const { counts } = await judgeReceived(received, handed, hasher);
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

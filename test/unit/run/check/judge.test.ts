import { describe, expect, test } from 'vitest';
import { packedList } from '../../../../src/base/packed-gaps.js';
import type { SeqRange } from '../../../../src/core/stream/types.js';
import { copyDigest } from '../../../../src/run/check/copy.js';
import {
  checkCopies,
  type CheckedCopy,
  type Judgement,
  type CopyCheck,
} from '../../../../src/run/check/judge.js';
import type { CopyReader, LedgerReader, MessageCounts } from '../../../../src/run/types.js';
import {
  GAP,
  hasher,
  LAST,
  ledgerOf,
  message,
  originMessages,
  readerOf,
} from '../../../support/run/copies.js';
import { storeOf, type Messages } from '../../../support/run/copies.js';

type Judge = (task: CopyCheck) => Promise<Judgement>;

const origin = originMessages();
const ledger = ledgerOf(origin);
const faithful = readerOf(storeOf(origin, LAST));
const ALL_OK: MessageCounts = {
  ok: 2500,
  lost: 0,
  duplicated: 0,
  reordered: 0,
  corrupt: 0,
  phantom: 0,
  unknown: 0,
};

/** Three replicas; r2 is the odd one. */
function task(odd: CopyReader, more: Partial<CopyCheck> = {}): CopyCheck {
  const copies = [copyOf('r1', faithful), copyOf('r2', odd), copyOf('r3', faithful)];
  return { ledger, copies, hasher, ...more };
}

function copyOf(slot: string, reader: CopyReader, upTo = LAST): CheckedCopy {
  return { slot, reader, upTo };
}

/** A judge that compares nothing: every copy it sees is the faithful one. */
const blindJudge: Judge = (given) =>
  checkCopies({
    ...given,
    copies: given.copies.map((copy) => ({ ...copy, reader: faithful })),
  });

function edited(edit: (messages: Messages) => void, last = LAST): CopyReader {
  const messages = originMessages();
  edit(messages);
  return readerOf(storeOf(messages, last));
}

function changed(bytes: Uint8Array, at: number): Uint8Array {
  const copy = Uint8Array.from(bytes);
  copy[at]! ^= 1;
  return copy;
}

type Told = readonly (readonly [kind: string, seq: number, text: string])[];

interface Fault {
  readonly name: string;
  readonly odd: CopyReader;
  readonly told: Told;
  readonly counts: Partial<MessageCounts>;
}

const at = 1700;
const sound = message(at);
const lostTail: Told = [
  ['state', 2598, 'ends at 2597; the mirror had to reach 2600'],
  ['lost', 2598, 'was never stored'],
  ['lost', 2599, 'was never stored'],
  ['lost', 2600, 'was never stored'],
];
/** Every message behind the gap moves up into it. */
const renumbered = (messages: Messages): void => {
  for (let seq = GAP.last + 1; seq <= LAST; seq++) {
    messages.set(seq - 100, messages.get(seq)!);
    messages.delete(seq);
  }
};

const FAULTS: readonly Fault[] = [
  {
    name: 'a byte of the payload changed',
    odd: edited((all) => all.set(at, { ...sound, payload: changed(sound.payload, 2) })),
    told: [['corrupt', at, 'differs in payload']],
    counts: { ok: 2499, corrupt: 1 },
  },
  {
    name: 'a header changed',
    odd: edited((all) => all.set(at, { ...sound, headers: changed(sound.headers, 12) })),
    told: [['corrupt', at, 'differs in headers']],
    counts: { ok: 2499, corrupt: 1 },
  },
  {
    name: 'the subject changed',
    odd: edited((all) => all.set(at, { ...sound, subject: changed(sound.subject, 7) })),
    told: [['corrupt', at, 'differs in subject']],
    counts: { ok: 2499, corrupt: 1 },
  },
  {
    name: 'the timestamp and the payload changed',
    odd: edited((all) => {
      all.set(at, { ...sound, timestamp: 3n, payload: changed(sound.payload, 0) });
    }),
    told: [['corrupt', at, 'differs in timestamp, payload']],
    counts: { ok: 2499, corrupt: 1 },
  },
  {
    name: 'a message skipped',
    odd: edited((all) => all.delete(at)),
    told: [['lost', at, 'the origin had a message here; it is a gap']],
    counts: { ok: 2499, lost: 1 },
  },
  {
    name: 'two messages swapped, blocks apart',
    odd: edited((all) => all.set(5, message(at)).set(at, message(5))),
    told: [
      ['reordered', 5, 'holds the message of 1700, which does not'],
      ['reordered', at, 'holds the message of 5, which does not'],
    ],
    counts: { ok: 2498, reordered: 2 },
  },
  {
    name: 'a message written over the next one',
    odd: edited((all) => all.set(at, message(at - 1))),
    told: [['duplicated', at, 'holds the message of 1699, which has it too']],
    counts: { ok: 2499, duplicated: 1 },
  },
  {
    name: 'a message added inside the gap',
    odd: edited((all) => all.set(1550, message(1550))),
    told: [['phantom', 1550, 'a message that was never delivered']],
    counts: { phantom: 1 },
  },
  {
    name: 'a message of elsewhere added inside the gap',
    odd: edited((all) => all.set(1550, message(at))),
    told: [['duplicated', 1550, 'holds the message of 1700, which has it too']],
    counts: { duplicated: 1 },
  },
  {
    name: 'a message moved away and copied once more',
    odd: edited((all) => {
      all.set(1550, message(at)).set(1551, message(at)).set(at, message(at, 'other'));
    }),
    told: [
      ['reordered', 1550, 'holds the message of 1700, which does not'],
      ['duplicated', 1551, 'holds the message of 1700, which has it too'],
      ['corrupt', at, 'differs in payload'],
    ],
    counts: { ok: 2499, reordered: 1, duplicated: 1, corrupt: 1 },
  },
  {
    name: 'a message added at the end',
    odd: edited((all) => all.set(LAST + 1, message(LAST + 1)), LAST + 1),
    told: [
      ['state', LAST + 1, 'ends at 2601; the origin ends at 2600'],
      ['phantom', LAST + 1, 'a message beyond the end of the origin, 2600'],
    ],
    counts: { phantom: 1 },
  },
  {
    name: 'the tail cut off',
    odd: edited((all) => {
      for (const seq of [2598, 2599, 2600]) all.delete(seq);
    }, 2597),
    told: lostTail,
    counts: { ok: 2497, lost: 3 },
  },
  {
    name: 'the gap removed, the rest renumbered',
    odd: edited(renumbered, LAST - 100),
    told: [
      ['state', 2501, 'ends at 2500; the mirror had to reach 2600'],
      ['reordered', 1501, 'holds the message of 1601, which does not'],
      ['reordered', 1502, 'holds the message of 1602, which does not'],
      ['reordered', 1503, 'holds the message of 1603, which does not'],
    ],
    counts: { ok: 1500, reordered: 1000, lost: 100 },
  },
];

async function toldOf(judging: Judge, fault: Fault): Promise<Pick<Judgement, 'differences'>> {
  const { differences } = await judging(task(fault.odd, { differencesMax: 4 }));
  return { differences };
}

function expected(fault: Fault): Pick<Judgement, 'differences'> {
  const differences = fault.told.map(([kind, seq, text]) => ({ kind, replica: 'r2', seq, text }));
  return { differences } as Pick<Judgement, 'differences'>;
}

describe('judge: one bad follower', () => {
  test.each(FAULTS)('$name -> reported by kind, replica and sequence', async (fault) => {
    expect(await toldOf(checkCopies, fault)).toEqual(expected(fault));
  });

  test.each(FAULTS)('$name -> counted', async (fault) => {
    const { counts } = await checkCopies(task(fault.odd));
    expect(counts).toEqual({ ...ALL_OK, ...fault.counts });
  });

  test('many misplaced -> looked up in several passes, counted the same', async () => {
    const odd = edited(renumbered, LAST - 100);
    expect(await checkCopies(task(odd, { misplacedMax: 100 }))).toEqual(
      await checkCopies(task(odd)),
    );
  });

  test.each(FAULTS)('$name -> not reported once the comparison is off', async (fault) => {
    expect(await toldOf(blindJudge, fault)).toEqual({ differences: [] });
    expect(fault.told).not.toEqual([]);
  });
});

describe('judge: equal copies', () => {
  test('all hold the delivered messages -> no difference, one digest, no message read', async () => {
    const reads: SeqRange[] = [];
    const watched: CopyReader = {
      report: faithful.report,
      records: (range) => {
        reads.push(range);
        return faithful.records(range);
      },
    };
    const state = { first: 1, last: LAST, messages: 2500, deleted: 100 };
    const digest = copyDigest(await faithful.report(), hasher);
    expect(digest).toMatch(/^[0-9a-f]{16}$/);
    expect(await checkCopies(task(watched))).toEqual({
      differences: [],
      counts: ALL_OK,
      replicas: ['r1', 'r2', 'r3'].map((id) => ({ id, ...state, digest })),
    });
    expect(reads).toEqual([]);
  });

  test('other bytes or another gap -> another digest', async () => {
    const readers = [
      faithful,
      edited((all) => all.set(at, message(at, 'other'))),
      edited((all) => all.delete(at)),
    ];
    const digests = await Promise.all(
      readers.map(async (reader) => copyDigest(await reader.report(), hasher)),
    );
    expect(new Set(digests).size).toBe(3);
  });

  test('two messages of equal content swapped -> nothing differs', async () => {
    const twin = { ...message(9), seq: 10 };
    const withTwins = originMessages().set(10, twin);
    const reader = readerOf(storeOf(withTwins, LAST));
    const judgement = await checkCopies({
      ledger: ledgerOf(withTwins),
      copies: [copyOf('r1', reader)],
      hasher,
    });
    expect(judgement.differences).toEqual([]);
    expect(judgement.counts).toEqual(ALL_OK);
  });

  test('same payload, other timestamp -> moved, not mistaken for its twin', async () => {
    const bodies = (all: Messages): Messages =>
      all.set(7, message(7, 'same')).set(21, message(21, 'same'));
    const ofTwins = ledgerOf(bodies(originMessages()));
    const odd = edited((all) => bodies(all).set(7, message(21, 'same')));
    const judgement = await checkCopies({
      ledger: ofTwins,
      copies: [copyOf('r1', odd)],
      hasher,
    });
    expect(judgement.differences).toEqual([
      {
        kind: 'duplicated',
        replica: 'r1',
        seq: 7,
        text: 'holds the message of 21, which has it too',
      },
    ]);
  });
});

describe('judge: two outcomes allowed', () => {
  const either = ledgerOf(origin, { passedOver: packedList([GAP, { first: 1700, last: 1702 }]) });
  const passedOver = edited((all) => {
    for (const seq of [1700, 1701, 1702]) all.delete(seq);
  });

  test('all replicas passed over a message that was also delivered -> held', async () => {
    const copies = ['r1', 'r2'].map((slot) => copyOf(slot, passedOver));
    const judgement = await checkCopies({ ledger: either, copies, hasher });
    expect(judgement.differences).toEqual([]);
    expect(judgement.counts).toEqual({ ...ALL_OK, ok: 2497 });
  });

  test('one replica passed over, the others hold -> a state difference that names both', async () => {
    const judgement = await checkCopies(task(passedOver, { ledger: either }));
    expect(judgement.differences).toEqual([
      {
        kind: 'state',
        replica: 'r2',
        seq: 1700,
        text: 'skipped 1700 to 1702, which r1 holds',
      },
    ]);
    expect(judgement.counts).toEqual({ ...ALL_OK, ok: 2497 });
  });

  test('two contents handed out at one sequence, each on a replica -> named', async () => {
    const second = originMessages().set(at, message(at, 'rewritten'));
    const rewritten = storeOf(second, LAST);
    const both: LedgerReader = {
      report: ledger.report,
      records: async (range) => {
        const made = [...(await ledger.records(range)), ...rewritten.partDigests(range)];
        return made.sort((one, other) => one.seq - other.seq);
      },
    };
    const judgement = await checkCopies(task(readerOf(rewritten), { ledger: both }));
    expect(judgement.differences).toEqual([
      {
        kind: 'state',
        replica: 'r2',
        seq: at,
        text: 'holds a different message from r1; the origin delivered both',
      },
    ]);
    expect(judgement.counts).toEqual(ALL_OK);
  });
});

describe('judge: replicas that ended at different places', () => {
  const cut = (last: number, edit: (messages: Messages) => void = () => undefined): CheckedCopy => {
    const odd = edited((all) => {
      edit(all);
      for (const seq of [...all.keys()]) if (seq > last) all.delete(seq);
    }, last);
    return copyOf('r1', odd, last);
  };

  test('each is judged up to its last sequence: later messages are not lost', async () => {
    const copies = [cut(5), copyOf('r2', faithful)];
    const { differences, counts } = await checkCopies({ ledger, copies, hasher });
    expect([differences, counts]).toEqual([[], { ...ALL_OK, ok: 5 }]);
  });

  test('a replica that had more has lost messages, even if another is further behind', async () => {
    const copies = [cut(5), { ...cut(2598), slot: 'r2', upTo: LAST }, copyOf('r3', faithful)];
    const { differences } = await checkCopies({ ledger, copies, hasher });
    expect(differences.map(({ replica, kind, seq }) => [replica, kind, seq])).toEqual([
      ['r2', 'state', 2599],
      ['r2', 'lost', 2599],
      ['r2', 'lost', 2600],
    ]);
  });

  test('the last message of the origin, neither delivered nor passed over, is lost', async () => {
    const delivered = packedList([
      { first: 1, last: 1500 },
      { first: 1601, last: LAST - 1 },
    ]);
    const without = edited((all) => all.delete(LAST));
    const judgement = await checkCopies({
      ledger: ledgerOf(origin, { delivered }),
      copies: [copyOf('r1', without)],
      hasher,
    });
    expect(judgement.differences.map(({ kind, seq }) => [kind, seq])).toEqual([['lost', LAST]]);
  });

  test('two that came further than the first one are compared with each other, to the end', async () => {
    const either = ledgerOf(origin, { passedOver: packedList([GAP, { first: LAST, last: LAST }]) });
    const passedOver = edited((all) => all.delete(LAST));
    const copies = [cut(5), copyOf('r2', faithful), copyOf('r3', passedOver)];
    const { differences } = await checkCopies({ ledger: either, copies, hasher });
    const text = 'skipped 2600, which r2 holds';
    expect(differences).toEqual([{ kind: 'state', replica: 'r3', seq: LAST, text }]);
  });
});

describe('judge: content that the ledger does not vouch for', () => {
  test('the message of the origin, but never delivered -> phantom', async () => {
    const delivered = packedList([
      { first: 1, last: 1500 },
      { first: 1601, last: 1699 },
      { first: 1701, last: LAST },
    ]);
    const passedOver = packedList([GAP, { first: at, last: at }]);
    const judgement = await checkCopies({
      ledger: ledgerOf(origin, { delivered, passedOver }),
      copies: [copyOf('r1', faithful)],
      hasher,
    });
    expect(judgement.differences).toEqual([
      { kind: 'phantom', replica: 'r1', seq: at, text: 'a message that was never delivered' },
    ]);
    expect(judgement.counts).toEqual({ ...ALL_OK, ok: 2499, phantom: 1 });
  });

  test('a gap that nobody passed over -> state, once for the range', async () => {
    const judgement = await checkCopies(
      task(faithful, { ledger: ledgerOf(origin, { passedOver: packedList([]) }) }),
    );
    expect(judgement.differences).toEqual(
      ['r1', 'r2', 'r3'].map((replica) => ({
        kind: 'state',
        replica,
        seq: 1501,
        text: 'skipped 1501 to 1600, which no consumer skipped',
      })),
    );
  });

  test('a message of the origin that no opening delivered is missing -> lost', async () => {
    const delivered = packedList([
      { first: 1, last: 1500 },
      { first: 1601, last: 1699 },
      { first: 1701, last: LAST },
    ]);
    const without = edited((all) => all.delete(at));
    const judgement = await checkCopies({
      ledger: ledgerOf(origin, { delivered }),
      copies: [copyOf('r1', without)],
      hasher,
    });
    expect(judgement.differences).toEqual([
      {
        kind: 'lost',
        replica: 'r1',
        seq: at,
        text: 'the origin had a message here; it is a gap',
      },
    ]);
  });

  describe('content that nobody kept', () => {
    const forgetful: LedgerReader = {
      report: ledger.report,
      records: async (range) => (await ledger.records(range)).filter(({ seq }) => seq !== at),
    };
    const odd = edited((all) => all.set(at, message(at, 'other')));

    test('alike on all replicas -> unknown, not corrupt', async () => {
      const copies = ['r1', 'r2'].map((slot) => copyOf(slot, odd));
      const judgement = await checkCopies({ ledger: forgetful, copies, hasher });
      expect(judgement.differences).toEqual([]);
      expect(judgement.counts).toEqual({ ...ALL_OK, ok: 2499, unknown: 1 });
    });

    test('another one on one replica -> unknown, and a state difference', async () => {
      const judgement = await checkCopies(task(odd, { ledger: forgetful }));
      expect(judgement.differences).toEqual([
        {
          kind: 'state',
          replica: 'r2',
          seq: at,
          text: 'holds a different message from r1; there is no record of what was delivered',
        },
      ]);
      expect(judgement.counts).toEqual({ ...ALL_OK, ok: 2499, unknown: 1 });
    });
  });

  test('an origin that starts at 29,901 -> earlier sequences are not owed', async () => {
    const late: Messages = new Map([[29_901, message(29_901)]]);
    const store = storeOf(late, 29_901);
    const judgement = await checkCopies({
      ledger: {
        report: () =>
          Promise.resolve({
            origin: store.state(),
            sentinel: 29_901,
            tailGap: null,
            delivered: packedList([{ first: 29_901, last: 29_901 }]),
            passedOver: packedList([]),
            blocks: store.blockDigests(),
          }),
        records: (range) => Promise.resolve(store.partDigests(range)),
      },
      copies: [copyOf('r1', readerOf(store), 29_901)],
      hasher,
    });
    expect(judgement.differences).toEqual([]);
    expect(judgement.counts).toEqual({ ...ALL_OK, ok: 1 });
  });
});

describe('judge: a state that its own store does not bear out', () => {
  const lying = (state: object): CopyReader => ({
    report: async () => {
      const report = await faithful.report();
      return { ...report, state: { ...report.state, ...state } };
    },
    records: faithful.records,
  });

  test('messages and deleted miscounted -> state', async () => {
    const judgement = await checkCopies(task(lying({ messages: 2499, deleted: 101 })));
    expect(judgement.differences).toEqual([
      {
        kind: 'state',
        replica: 'r2',
        seq: 1,
        text:
          'says 2499 messages and 101 deleted; ' +
          'first 1, last 2600 and its gaps make 2500 and 100',
      },
    ]);
  });

  test('first too high -> the messages before it are lost, and the count is wrong', async () => {
    const judgement = await checkCopies(task(lying({ first: 3 })));
    expect(judgement.differences.map(({ kind, seq }) => [kind, seq])).toEqual([
      ['state', 3],
      ['lost', 1],
      ['lost', 2],
    ]);
  });

  test('an empty replica -> everything lost, the first reported', async () => {
    const judgement = await checkCopies(
      task(readerOf(storeOf(new Map(), 0)), { differencesMax: 2 }),
    );
    expect(judgement.differences).toEqual([
      {
        kind: 'state',
        replica: 'r2',
        seq: 1,
        text: 'ends at 0; the mirror had to reach 2600',
      },
      { kind: 'lost', replica: 'r2', seq: 1, text: 'was never stored' },
    ]);
    expect(judgement.counts).toEqual({ ...ALL_OK, ok: 0, lost: 2500 });
  });
});

test('judge: no replica lives -> nothing is ok, nothing is reported', async () => {
  expect(await checkCopies({ ledger, copies: [], hasher })).toEqual({
    differences: [],
    counts: { ...ALL_OK, ok: 0 },
    replicas: [],
  });
});

/** The limits of a stream, against a store that applies drawn ones or overlooks one. */
import { expect, it } from 'vitest';
import { countsBy } from '../../../src/base/collections.js';
import type { Json } from '../../../src/base/json.js';
import { createPrng } from '../../../src/base/prng.js';
import { factsOfConfig, refusingLimits } from '../../../src/qualify/config.js';
import { excessIn, heldSince, oversized } from '../../../src/qualify/excess.js';
import {
  ID_HEADER,
  sentHeadersOf,
  Ledger,
  sizeAsRead,
  type Published,
} from '../../../src/qualify/ledger.js';
import type { Sighting } from '../../../src/qualify/sightings.js';

const RULES = {
  periods: [],
  subjectOf: () => 'a',
  counts: new Map(),
  sightings: new Map(),
  readMs: 0,
};

const LIMITS = {
  max_msgs: 10,
  max_msgs_per_subject: 3,
  max_bytes: 1_500,
  max_age: 20e9,
  max_msg_size: 100,
};
type Key = keyof typeof LIMITS;
const KEYS = Object.keys(LIMITS) as Key[];
const LIFTED_MS = 60_000;
const END_MS = 65_000;

/** Stores a message each second, and returns the limits that the check calls exceeded. */
function exceeded(seed: number, limits: Json, overlooked?: Key, caughtUpMs = 0): string[] {
  const prng = createPrng(seed);
  const first = { name: 'S', ...limits };
  const lifts = [...refusingLimits(first).values()];
  const last = lifts.reduce<typeof first>((config, lift) => ({ ...config, ...lift }), first);
  // Upstream: filestore.go, fileStoreMsgSizeRaw.
  const recordBytesOf = (message: Published): number =>
    limits['storage'] === 'memory' ? 16 : 30 + 4 * Number(ID_HEADER in sentHeadersOf(message));
  const ledger = new Ledger(0);
  let held: Published[] = [];
  const seen: Sighting[] = [];
  for (let nowMs = 0; nowMs <= END_MS; nowMs += 1_000) {
    const config: Json = nowMs < LIFTED_MS ? first : last;
    const limit = (key: Key): number =>
      key !== overlooked && Number(config[key]) > 0 ? Number(config[key]) : Infinity;
    const isOver = (all: readonly Published[]): boolean =>
      all.length > limit('max_msgs') ||
      all.reduce((sum, each) => sum + each.size + 1 + recordBytesOf(each), 0) > limit('max_bytes');
    const message = ledger.add(
      prng.pick('subject', ['a', 'b']),
      prng.pick('size', [16, 200]),
      nowMs,
    );
    held = held.filter(({ sentMs }) => nowMs - sentMs < limit('max_age') / 1e6);
    const isFull = config['discard'] === 'new' && isOver([...held, message]);
    if (isFull || message.size > limit('max_msg_size')) continue;
    Object.assign(message, { seq: message.id + 1, acknowledgedMs: nowMs });
    held.push(message);
    const own = held.filter(({ subject }) => subject === message.subject);
    if (own.length > limit('max_msgs_per_subject')) held = held.filter((each) => each !== own[0]);
    while (isOver(held)) held.shift();
    seen.push({
      first: 1,
      last: message.id + 1,
      messages: held.length,
      atMs: Math.max(nowMs, caughtUpMs),
    });
  }
  const periods = [first, ...(lifts.length > 0 ? [last] : [])].map((config, at) => {
    return { facts: factsOfConfig(config), fromMs: at * LIFTED_MS, untilMs: END_MS };
  });
  const copy = {
    server: 'n1',
    held: new Map(held.map((each) => [each.seq!, each])),
    upTo: Infinity,
  };
  const excess = excessIn([copy], {
    configs: [last],
    counts: countsBy(held, ({ subject }) => subject),
    periods,
    subjectOf: ({ subject }) => subject,
    sightings: new Map([['n1', seen]]),
    readMs: END_MS,
  });
  return [...excess, ...oversized(ledger.messages, periods)].flatMap(({ parts }) => parts);
}

it('a store that applies its drawn limits passes', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed).fork('limits');
    const limits = Object.entries(LIMITS).filter(() => prng.chance('on', 1, 2));
    const config = {
      ...Object.fromEntries(limits),
      discard: prng.pick('discard', ['old', 'new']),
      storage: prng.pick('storage', ['file', 'memory']),
    };
    expect(exceeded(seed, config), `seed ${seed}`).toEqual([]);
  }
});

it.each([
  ['file', 1],
  ['memory', 0],
])('a small message in a %s store takes the bytes of its record', (storage, length) => {
  const held = new Map([[1, new Ledger(0).add('a', 16, 0)]]);
  const configs = [{ storage, max_bytes: 40 }];
  expect(excessIn([{ server: 'n1', held, upTo: Infinity }], { ...RULES, configs })).toHaveLength(
    length,
  );
});

it.each([
  [134, 1],
  [135, 0],
])('a file has the length of the headers: a max_bytes of %i is exceeded by %i', (limit, length) => {
  const held = new Map([[2, { id: 1, subject: 'a', size: 100, sentMs: 0, seq: 2 }]]);
  const configs = [{ max_bytes: limit }];
  expect(excessIn([{ server: 'n1', held, upTo: Infinity }], { ...RULES, configs })).toHaveLength(
    length,
  );
});

it('a copy that has just caught up may hold messages that are older than max_age', () => {
  expect(exceeded(1, { max_age: LIMITS.max_age }, 'max_age', LIFTED_MS)).toEqual([]);
});

it.each(KEYS.flatMap((key) => ['old', 'new'].map((discard) => [key, discard] as const)))(
  'a store that overlooks %s, with discard: %s, is found',
  (key, discard) => {
    for (let seed = 1; seed <= 10; seed++)
      expect(exceeded(seed, { [key]: LIMITS[key], discard }, key), `seed ${seed}`).toEqual([key]);
  },
);

it.each<[Json, number, string[]]>([
  [{ max_msg_size: 100 }, 15, []],
  [{ max_msg_size: 100 }, 25, ['max_msg_size']],
  [{ max_msgs: 2, discard: 'new' }, 15, []],
  [{ max_msgs: 2, discard: 'new' }, 25, ['max_msgs']],
  [{ max_msgs: 2, max_msgs_per_subject: 4, discard: 'new' }, 25, []],
  [{ max_msgs: 2, max_msgs_per_subject: 5, discard: 'new' }, 25, ['max_msgs']],
])('an update to %j is in force from 20 on, and a message is taken at %i', (limits, atMs, keys) => {
  const ledger = new Ledger(0);
  for (const [at, sentMs] of [1, 2, 3, atMs].entries())
    Object.assign(ledger.add('a', 200, sentMs), { seq: at + 1, acknowledgedMs: sentMs });
  const periods = [{}, limits, {}].map((config, at) => {
    const facts = factsOfConfig({ name: 'S', ...config });
    return { facts, fromMs: [0, 10, 30][at]!, untilMs: [20, 40, 50][at]! };
  });
  const held = new Map(ledger.messages.map((each) => [each.seq!, each]));
  const rules = { ...RULES, configs: [{}], periods, counts: new Map([['a', 4]]), readMs: 50 };
  const found = [
    ...excessIn([{ server: 'n1', held, upTo: Infinity }], rules),
    ...oversized(ledger.messages, periods),
  ];
  expect(found.flatMap(({ parts }) => parts)).toEqual(keys);
});

it.each([1, 2, 3])(
  'a full stream must not take the message of a workload (%i periods)',
  (count) => {
    const ledger = new Ledger(0);
    for (const [at, own] of [{}, { headerBytes: 50 }].entries())
      Object.assign(ledger.add('a', 16, 0), { seq: at + 1, acknowledgedMs: 1, ...own });
    const periods = [{ max_msgs: 1, discard: 'new' }, {}, { description: 'a' }]
      .slice(0, count)
      .map((config, at) => {
        return { facts: factsOfConfig({ name: 'S', ...config }), fromMs: 10 * at, untilMs: 20 };
      });
    const held = new Map(ledger.messages.map((each) => [each.seq!, each]));
    const configs = [periods.at(-1)!.facts.config];
    const rules = { ...RULES, configs, periods, readMs: 20 };
    expect(excessIn([{ server: 'n1', held, upTo: Infinity }], rules)).toMatchObject([
      { amount: 1, parts: ['max_msgs'] },
    ]);
  },
);

it.each([{ max_msgs: 1 }, { max_msgs_per_subject: 1 }, { max_bytes: 100 }])(
  'delete markers count toward %j',
  (limit) => {
    const held = new Map([[1, new Ledger(0).add('a', 16, 0)]]);
    const copy = { server: 'n1', held, upTo: Infinity, markers: new Map([[2, 'a']]) };
    expect(excessIn([copy], { ...RULES, configs: [limit] })).toMatchObject([{ amount: 1 }]);
  },
);

it.each<[string, Json, number, Partial<Published>, number]>([
  ['on a new key', {}, 1, {}, 1],
  ['that replaces another', {}, 2, {}, 0],
  ['on a key with room', { max_msgs_per_subject: 9 }, 2, {}, 1],
  ['on a key that refuses', { discard_new_per_subject: true }, 2, {}, 1],
  ['with an id', {}, 1, { headerBytes: 50, headers: { 'Nats-Msg-Id': 'a' } }, 1],
  ['with a rollup', {}, 1, { headerBytes: 50, headers: { 'Nats-Rollup': 'sub' } }, 0],
])('a bucket takes a message over its lowered limit, %s', (_, own, sent, fields, length) => {
  const ledger = new Ledger(0);
  const messages = [1, 2, 3].map((seq) => {
    return { ...ledger.add(`k${seq}`, 16, 10 * seq), seq, acknowledgedMs: 10 * seq, ...fields };
  });
  const periods = [9, 2].map((limit, at) => {
    const config = { name: 'S', discard: 'new', max_msgs_per_subject: 1, max_msgs: limit, ...own };
    return { facts: factsOfConfig(config), fromMs: 25 * at, untilMs: 25 * (at + 1) };
  });
  const rules = {
    configs: [periods[1]!.facts.config],
    periods,
    subjectOf: ({ subject }: Published) => subject,
    counts: new Map(messages.map(({ subject }) => [subject, sent])),
    sightings: new Map(),
    readMs: 50,
  };
  const held = new Map(messages.map((each) => [each.seq!, each]));
  expect(excessIn([{ server: 'n1', held, upTo: Infinity }], rules)).toHaveLength(length);
});

it.each([
  ['Nats-Rollup', [1]],
  ['Nats-TTL', []],
])('max_age applies to a message with %s, unless that is a time to live', (name, seqs) => {
  const message = { ...new Ledger(0).add('a', 16, 0), headerBytes: 50, headers: { [name]: '1' } };
  const seen = [{ first: 1, last: 1, messages: 1, atMs: 0 }];
  expect(heldSince(10, new Map([[1, message]]), seen)).toEqual(seqs);
});

it('a stream that refuses messages may hold more than a limit that was lowered', () => {
  const ledger = new Ledger(0);
  const held = new Map([1, 2].map((seq) => [seq, ledger.add('a', 16, 0)]));
  const configs = [{ max_msgs: 1, discard: 'new' }];
  expect(excessIn([{ server: 'n1', held, upTo: Infinity }], { ...RULES, configs })).toEqual([]);
});

it.each([
  ['Nats-Stream-Source', 1],
  ['Nats-Sequence', 0],
])('whether the header %s counts toward max_bytes', (name, length) => {
  const message = new Ledger(0).add('a', 16, 0);
  const headers = [[name, 'S 1'] as const];
  const found = { seq: 1, timestamp: 0n, subject: 'a', payload: Buffer.alloc(16), headers };
  const given = { configs: [{ max_bytes: 50 }], sizes: new Map([[message, sizeAsRead(found)]]) };
  const copy = { server: 'n1', held: new Map([[1, message]]), upTo: Infinity };
  expect(excessIn([copy], { ...RULES, ...given })).toHaveLength(length);
});

it.each([
  [15, 0],
  [30, 1],
])(
  'a large message is stored by 20 ms, and its only excuse has lapsed until %i ms',
  (untilMs, length) => {
    const message = Object.assign(new Ledger(0).add('a', 500, 12), { seq: 1, acknowledgedMs: 20 });
    const [before, after] = [{}, { max_msg_size: 100 }].map((config) => {
      return { facts: factsOfConfig({ name: 'S', ...config }), fromMs: 0, untilMs: 50 };
    });
    const periods = [{ ...before!, lapses: [{ fromMs: 10, untilMs }] }, after!];
    expect(oversized([message], periods)).toHaveLength(length);
  },
);

it.each([
  ['old', 100, 0],
  ['old', 101, 1],
  ['new', 150, 0],
  ['new', 201, 1],
])(
  'with discard: %s and max_bytes lowered from 200 to 100, a replica reports %i',
  (discard, bytes, length) => {
    const periods = [200, 100].map((limit, at) => {
      const facts = factsOfConfig({ name: 'S', discard, max_bytes: limit });
      return { facts, fromMs: at, untilMs: at + 1 };
    });
    const rules = { ...RULES, periods, configs: [periods[1]!.facts.config] };
    expect(excessIn([{ server: 'n1', held: new Map(), upTo: 0, bytes }], rules)).toHaveLength(
      length,
    );
  },
);

it.each([
  ['a longer max_age', { maxAge: 8e9 }, ['max_msgs']],
  ['a shorter max_age', { maxAge: 6e9 }, []],
  ['a max_age that was removed before', { maxAge: 6e9, untilMs: 2_000 }, ['max_msgs']],
  ['a longer time to live', { headers: { 'Nats-TTL': '8s' } }, ['max_msgs']],
  ['a shorter time to live', { headers: { 'Nats-TTL': '6s' } }, []],
])(
  'a replica with room for one message holds two that are 7 s apart, with %s',
  (_, given, parts) => {
    const { maxAge, untilMs, headers } = { maxAge: 0, untilMs: 7_500, headers: {}, ...given };
    const config = { name: 'S', discard: 'new', max_msgs: 1 };
    const ledger = new Ledger(0);
    const held = new Map(
      [0, 7_000].map((atMs, at) => [
        at + 1,
        Object.assign(ledger.add('a', 16, atMs), { acknowledgedMs: atMs, headers }),
      ]),
    );
    const periods = [
      { facts: factsOfConfig({ ...config, max_age: maxAge }), fromMs: 0, untilMs },
      { facts: factsOfConfig(config), fromMs: untilMs, untilMs: Infinity },
    ];
    const found = excessIn([{ server: 'n1', held, upTo: 2 }], {
      ...RULES,
      configs: [config],
      periods,
      readMs: 8_000,
    });
    expect(found.flatMap((each) => each.parts)).toEqual(parts);
  },
);

it.each([
  [{ seq: 1, acknowledgedMs: 1 }, 0, 0],
  [{ seq: 1, acknowledgedMs: 1 }, 1, 1],
  [{ wasRead: true }, 1, 1],
  [{}, 1, 0],
])("a workload's message with %j and %i bytes too many, with its headers", (fate, over, length) => {
  const sent = 'NATS/1.0\r\nNats-Msg-Id: a\r\nlockstep-ID: a:B, 0\r\n\r\n'.length + 16;
  const own = { headers: { 'Nats-Msg-Id': 'a' }, headerBytes: 99 };
  const message = { ...new Ledger(0).add('a', 16, 0), ...own, ...fate };
  const facts = factsOfConfig({ name: 'S', max_msg_size: sent - over });
  expect(oversized([message], [{ facts, fromMs: 0, untilMs: 50 }])).toHaveLength(length);
});

it.each([
  [100, 1],
  [900, 0],
])(
  'a large message without an answer is stored at %i ms, and the limit goes at 1 s',
  (storedMs, length) => {
    const message = { ...new Ledger(0).add('a', 500, 50), wasRead: true, storedMs };
    const periods = [{ max_msg_size: 100 }, {}].map((config, at) => {
      return {
        facts: factsOfConfig({ name: 'S', ...config }),
        fromMs: 1_000 * at,
        untilMs: 1_000 * (at + 1),
      };
    });
    expect(oversized([message], periods)).toHaveLength(length);
  },
);

it('a full stream must not store a message that it leaves unanswered', () => {
  const ledger = new Ledger(0);
  const held = new Map([1, 2].map((seq) => [seq, ledger.add('a', 16, 0)]));
  Object.assign(held.get(1)!, { seq: 1, acknowledgedMs: 1 });
  const facts = factsOfConfig({ name: 'S', max_msgs: 1, discard: 'new' });
  const rules = {
    ...RULES,
    configs: [facts.config],
    periods: [{ facts, fromMs: 0, untilMs: 20 }],
    readMs: 20,
  };
  expect(excessIn([{ server: 'n1', held, upTo: Infinity }], rules)).toMatchObject([{ amount: 1 }]);
});

it('a stream that refuses messages on a full subject still has to apply a lower limit there', () => {
  const ledger = new Ledger(0);
  const held = new Map(
    [1, 2, 3].map((seq) => [
      seq,
      Object.assign(ledger.add('a', 16, 0), { seq, acknowledgedMs: 1 }),
    ]),
  );
  const periods = [3, 1].map((limit, at) => {
    const config = {
      name: 'S',
      discard: 'new',
      discard_new_per_subject: true,
      max_msgs_per_subject: limit,
    };
    return { facts: factsOfConfig(config), fromMs: 10 * at, untilMs: 10 * (at + 1) };
  });
  const rules = { ...RULES, configs: [periods[1]!.facts.config], periods, readMs: 20 };
  expect(excessIn([{ server: 'n1', held, upTo: Infinity }], rules)).toMatchObject([{ amount: 2 }]);
});

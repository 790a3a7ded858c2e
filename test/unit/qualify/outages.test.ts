/** Work while servers are away. Three servers hold S, which is sent a message each second. */
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { createPrng } from '../../../src/base/prng.js';
import { untestedInCalms } from '../../../src/qualify/calms.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import type { Published } from '../../../src/qualify/ledger.js';
import {
  outagesOf,
  untestedInOutages,
  untilWorkingInOutage,
} from '../../../src/qualify/outages.js';
import { pausesOf } from '../../../src/qualify/pauses.js';
import { Revisions } from '../../../src/qualify/revisions.js';
import { Stays } from '../../../src/qualify/stays.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import { CALM_WORK, OUTAGES, untestedByAll, untestedTexts } from '../../../src/qualify/untested.js';
import type { ClusterMonitor } from '../../../src/testbed/monitor.js';

const SECOND = 1_000;
const LIMIT_MS = 40 * SECOND;
const SECONDS = 200;

type Seconds = readonly [from: number, until: number];
type Away = readonly [server: string, ...Seconds];
type Work = 'load' | 'most of the load' | 'confirmations' | 'deliveries' | 'deletes' | 'lifecycle';

function disturbedBy(away: readonly Away[], isPartition = false): Disturbances {
  const disturbances = Object.assign(new Disturbances(), { serverCount: 3 });
  for (const [at, [server, from, until]] of away.entries()) {
    const absence = { servers: [server], isPartition, led: server === 'n3' ? [] : ['S'] };
    disturbances.upset(String(at), from * SECOND, true, { absence });
    disturbances.release(String(at), until * SECOND);
  }
  return disturbances;
}

/** Each later configuration is sent at this second, and these servers have it one second later. */
function revisionsOf(configs: readonly Json[], holders: readonly string[], second = 1): Revisions {
  const [first, ...later] = configs;
  const revisions = new Revisions({ name: 'S', ...first }, null);
  for (const changes of later) {
    vi.setSystemTime(second * SECOND);
    const { config } = revisions.send(changes);
    revisions.confirm(config);
    vi.setSystemTime((second + 1) * SECOND);
    revisions.observe({
      furthest: () => ({ last: 0 }),
      leaderOf: () => 'n1',
      copiesOf: () => new Map(holders.map((server) => [server, { config, last: 0 }])),
    } as unknown as ClusterMonitor);
    vi.useRealTimers();
  }
  return revisions;
}

function streamOf(
  failing: Partial<Record<Work, Seconds>> = {},
  configs: readonly Json[] = [{ num_replicas: 3 }],
  holders = ['n1', 'n2', 'n3'],
): TestedStream {
  const attemptsAt = (work: Work) =>
    Array.from({ length: SECONDS }, (_, second) => {
      const [from, until] = failing[work] ?? [0, 0];
      return { atMs: second * SECOND, hasFailed: second >= from && second < until };
    });
  const most = attemptsAt('most of the load');
  const messages = attemptsAt('load').map(({ atMs, hasFailed: isDown }, id): Published => {
    const hasFailed = isDown || (most[id]!.hasFailed && id % 4 !== 0);
    return { id, subject: 'a', size: 100, sentMs: atMs, seq: hasFailed ? null : id + 1 };
  });
  const deliveries = {
    firstsMs: new Map(
      attemptsAt('deliveries').flatMap(({ atMs, hasFailed }, id) =>
        hasFailed ? [] : [[messages[id]!, atMs + 1] as const],
      ),
    ),
    seqs: new Map(messages.map((each) => [each, each.seq])),
    acks: attemptsAt('confirmations'),
  };
  const consumer = {
    name: 'books',
    settings: { selects: () => true },
    worker: { deliveries, redeliveries: {} },
  };
  return {
    name: 'S',
    config: { name: 'S' },
    untested: [],
    origin: null,
    origins: [],
    ledger: { messages },
    publisher: { acceptedSizes: [100], refused: [] },
    periods: () => [
      { facts: factsOfConfig({ name: 'S', ...configs.at(-1) }), fromMs: 0, untilMs: Infinity },
    ],
    revisions: revisionsOf(configs, holders),
    subjectOf: ({ subject }: Published) => subject,
    watch: {
      sightings: new Map(holders.map((server) => [server, []])),
      mayHold: (server: string) => holders.includes(server),
      stays: new Stays(),
    },
    markers: new Map(),
    updates: new Map(),
    steps: new Map((['deletes', 'lifecycle'] as const).map((name) => [name, attemptsAt(name)])),
    consumers: [consumer],
  } as unknown as TestedStream;
}

function stallsOf(stream: TestedStream, disturbances: Disturbances): string[] {
  const rules = {
    calms: [],
    outages: outagesOf(stream, disturbances),
    overMs: SECONDS * SECOND,
    limitMs: LIMIT_MS,
    lateMsAt: () => 0,
    removedMs: () => Infinity,
  };
  return pausesOf(stream, rules).map(({ text }) => text);
}

it.each<[Work, string[]]>([
  ['load', ['for 59 s while n2 was away it took no message of its load']],
  ['deliveries', ['for 1 min 0 s while n2 was away its consumer books delivered nothing new']],
  ['deletes', ['for 59 s while n2 was away deletes failed']],
  [
    'most of the load',
    ['for 57 s while n2 was away it took no message of its load, again and again'],
  ],
  ['lifecycle', []],
])('%s must go on without a server, and in a partition only the load', (work, down) => {
  const stream = streamOf({ [work]: [10, 70] });
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]]))).toEqual(down);
  const cutOff = work.endsWith('load') ? down : [];
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]], true))).toEqual(cutOff);
});

it.each<[string, number]>([
  ['n1', 1],
  ['n2', 0],
  ['n3', 1],
])('the load through %s fails while n2 is cut off: %i stalls', (server, count) => {
  const stream = streamOf();
  for (const each of stream.ledger.messages.slice(10, 70)) {
    each.through = `n${1 + (each.id % 3)}`;
    if (each.through === server) each.seq = null;
  }
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]], true))).toHaveLength(count);
});

it('a server that takes none of its small share of the load is named', () => {
  const stream = streamOf();
  for (const each of stream.ledger.messages.filter(({ id }) => id % 12 === 0))
    Object.assign(each, { through: 'n3', seq: null });
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]]))).toEqual([
    'for 58 s while n2 was away it took no message through n3',
  ]);
});

it.each<[string, Json[], string[], number]>([
  ['two replicas, of which one is away', [{ num_replicas: 2 }], ['n1', 'n2'], 0],
  ['its only replica away', [{}], ['n2'], 0],
  ['its only replica elsewhere', [{}], ['n1'], 1],
  ['new replicas', [{}, { num_replicas: 3 }], ['n1', 'n2', 'n3'], 0],
])('the stalls of a stream with %s', (_, configs, holders, count) => {
  const stream = streamOf({ load: [10, 70] }, configs, holders);
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]]))).toHaveLength(count);
});

it.each<[string, Json, boolean, number]>([
  ['a wipe', {}, true, 0],
  ['a restart in memory', { storage: 'memory' }, false, 0],
  ['an ordinary restart', {}, false, 1],
])('a majority that has met %s', (_, config, isWiped, count) => {
  const disturbances = disturbedBy([['n2', 10, 70]]);
  disturbances.exit('n1', SECOND, { isWiped });
  const stream = streamOf({ load: [10, 70] }, [{ num_replicas: 3, ...config }]);
  expect(stallsOf(stream, disturbances)).toHaveLength(count);
});

it('drawn faults make an outage of each second in which exactly one server is away', () => {
  for (let seed = 0; seed < 200; seed++) {
    const prng = createPrng(seed);
    const away = Array.from({ length: prng.between('faults', 1, 4) }, (): Away => {
      const from = prng.below('from', 50);
      return [prng.pick('server', ['n1', 'n2', 'n3']), from, from + prng.between('for', 1, 40)];
    });
    const outages = disturbedBy(away).outagesOf(['S']);
    for (let second = 0; second < 100; second++) {
      const gone = new Set(
        away.flatMap(([server, from, until]) => (from <= second && second < until ? server : [])),
      );
      const found = outages.filter(
        ({ fromMs, untilMs }) => fromMs <= second * SECOND && second * SECOND < untilMs,
      );
      expect(found.flatMap(({ servers }) => servers)).toEqual(gone.size === 1 ? [...gone] : []);
    }
  }
});

it('an election that another fault causes starts the limit again', () => {
  const disturbances = disturbedBy([['n2', 10, 70]]);
  disturbances.upset('stepDown', 40 * SECOND, false, { streams: ['S'] });
  expect(stallsOf(streamOf({ load: [10, 70] }), disturbances)).toEqual([]);
});

const NONE = [OUTAGES.none, OUTAGES.leader];
const FIRST: Away = ['n1', 10, 15];

it.each<[string, Away[], Seconds, string[]]>([
  ['after an election', [['n2', 10, 25]], [10, 19], []],
  ['without a follower', [['n3', 10, 25]], [0, 0], [OUTAGES.leader]],
  ['at first, and then no more', [['n2', 10, 40]], [20, 40], [OUTAGES.failing, ...NONE]],
  ['only after the return', [['n2', 10, 25]], [10, 25], NONE],
  ['with a server that is back at once', [['n2', 10, 11]], [0, 0], NONE],
  ['in one outage, and another is short', [FIRST, ['n2', 30, 35]], [30, 35], []],
  ['in one outage, and another is long', [FIRST, ['n2', 30, 60]], [30, 60], [OUTAGES.failing]],
])('a stream that works %s', (_, away, load, topics) => {
  expect(untestedInOutages(streamOf({ load }), disturbedBy(away))).toEqual(topics);
});

const ALL = ['n1', 'n2', 'n3'];
const TOO_SOON = [OUTAGES.none, OUTAGES.scaling, OUTAGES.leader];

it.each<[string, number[], number, string[], number, string[]]>([
  ['up, long before', [1, 3], 10, ALL, 1, []],
  ['down, long before', [5, 3], 10, ALL, 1, []],
  ['up, just before', [1, 3], 30, ALL, 0, TOO_SOON],
  ['up, and never finishes', [1, 3], 10, ['n1', 'n2'], 0, TOO_SOON],
  ['down, and keeps a former replica', [5, 3], 10, [...ALL, 'n4'], 0, TOO_SOON],
  ['during', [1, 3], 60, ALL, 0, TOO_SOON],
  ['to one replica after', [3, 1], 150, ALL, 1, []],
  ['to five after', [3, 5], 150, ALL, 1, NONE],
])('a stream is scaled %s an outage', (_, sizes, second, holders, stalls, topics) => {
  const configs = sizes.map((size) => ({ num_replicas: size }));
  const scaled = (load: Seconds): TestedStream =>
    Object.assign(streamOf({ load }, configs, holders), {
      revisions: revisionsOf(configs, holders, second),
    });
  const disturbances = disturbedBy([['n2', 40, 100]]);
  expect(stallsOf(scaled([40, 100]), disturbances)).toHaveLength(stalls);
  expect(untestedInOutages(scaled([0, 0]), disturbances)).toEqual(topics);
});

it('an outage of any length in which most of the load fails proves no work', () => {
  for (let until = 20; until < 70; until++) {
    const stream = streamOf({ 'most of the load': [10, until] });
    expect(untestedInOutages(stream, disturbedBy([['n2', 10, until]])), `${until}`).toContain(
      OUTAGES.none,
    );
  }
});

it('drawn bursts of failures are named, and those with short gaps are a stall', () => {
  for (let seed = 0; seed < 100; seed++) {
    const prng = createPrng(seed);
    const [length, gap] = [prng.between('length', 2, 9), prng.between('gap', 1, 20)];
    const [shift, until] = [prng.below('shift', 30), prng.between('until', 80, 110)];
    const stream = streamOf();
    for (const each of stream.ledger.messages.slice(10, until))
      if ((each.id + shift) % (length + gap) < length) each.seq = null;
    const disturbances = disturbedBy([['n2', 10, until]]);
    expect(untestedInOutages(stream, disturbances), `seed ${seed}`).toContain(OUTAGES.failing);
    if (gap <= 9) expect(stallsOf(stream, disturbances), `seed ${seed}`).toHaveLength(1);
  }
});

it.each([
  ['maximum messages exceeded', 0],
  ['insufficient resources', 1],
])('a stream that can be full refuses most of its load with "%s": %i stalls', (response, count) => {
  const config = { num_replicas: 3, discard: 'new', max_msgs: 5 };
  const stream = streamOf({ 'most of the load': [10, 70] }, [config]);
  const refused = stream.ledger.messages.filter(({ seq }) => seq === null);
  Object.assign(stream.publisher, { refused: refused.map((message) => ({ message, response })) });
  const disturbances = disturbedBy([['n2', 10, 70]]);
  expect(stallsOf(stream, disturbances)).toHaveLength(count);
  expect(untestedInOutages(stream, disturbances)).toContain(OUTAGES.failing);
});

it('failing work is named, also if the absent server has no replica', () => {
  const stream = streamOf({ load: [10, 40] }, [{}], ['n1']);
  expect(untestedInOutages(stream, disturbedBy([['n2', 10, 40]]))).toEqual([OUTAGES.failing]);
});

it('step-downs do not hide that work fails through an outage', () => {
  const disturbances = disturbedBy([['n2', 10, 70]]);
  for (const second of [22, 34, 46, 58]) disturbances.upset(`at ${second}`, second * SECOND, false);
  expect(untestedInOutages(streamOf(), disturbances)).toEqual([]);
  expect(untestedInOutages(streamOf({ load: [22, 70] }), disturbances)).toEqual([OUTAGES.failing]);
});

it.each([
  [1, false, []],
  [1, true, []],
  [0.5, false, [OUTAGES.failing, ...NONE]],
  [0.5, true, [OUTAGES.failing]],
])(
  'a copy takes a share of %d in an outage; its origin removes: %s',
  (share, mayLackMessages, topics) => {
    const [origin, copy] = [Object.assign(streamOf(), { mayLackMessages }), streamOf()];
    const reports = origin.ledger.messages.map(({ id, sentMs }) => {
      const last = id > 10 && id <= 40 ? 10 + Math.ceil(share * (id - 10)) : id;
      return { first: 1, last, messages: last, atMs: sentMs };
    });
    (copy.watch.sightings as Map<string, unknown>).set('n1', reports);
    Object.assign(copy, { origin, origins: [origin], consumers: [] });
    expect(untestedInOutages(copy, disturbedBy([['n2', 10, 40]]))).toEqual(topics);
  },
);

it.each([
  ['stores', () => true, []],
  ['only skips', (seq: number) => seq <= 10 || seq > 40, [OUTAGES.failing, ...NONE]],
])('a copy that %s in an outage, while its origin removes', (_, isHeld, topics) => {
  const [origin, copy] = [Object.assign(streamOf(), { mayLackMessages: true }), streamOf()];
  const reports = origin.ledger.messages.map(({ seq, sentMs }) => ({
    first: 1,
    last: seq!,
    messages: 10,
    atMs: sentMs + 1,
  }));
  const held = new Set(reports.map(({ last }) => last).filter(isHeld));
  (copy.watch.sightings as Map<string, unknown>).set('n1', reports);
  Object.assign(copy.watch, { isTailed: true, held });
  Object.assign(copy, { origin, origins: [origin], consumers: [] });
  const disturbances = disturbedBy([['n2', 10, 40]]);
  expect(untestedInOutages(copy, disturbances)).toEqual(topics);
  expect(stallsOf(copy, disturbances)).toEqual([]);
});

it('a message that is acknowledged only after the return is no work in the outage', () => {
  const stream = streamOf();
  for (const each of stream.ledger.messages.slice(10, 14)) each.acknowledgedMs = 14.5 * SECOND;
  expect(untestedInOutages(stream, disturbedBy([['n2', 10, 14]]))).toEqual(NONE);
});

it.each([
  [[26, 56], [OUTAGES.failing]],
  [[26, 30], []],
] as const)(
  'a consumer that pauses in %j and then catches up is named: %j',
  (deliveries, topics) => {
    expect(untestedInOutages(streamOf({ deliveries }), disturbedBy([['n2', 10, 70]]))).toEqual(
      topics,
    );
  },
);

it('a message that waits for the election does not date it', () => {
  const stream = streamOf({ load: [12, 17] });
  stream.ledger.messages[11]!.acknowledgedMs = 16 * SECOND;
  expect(untestedInOutages(stream, disturbedBy([['n2', 10, 40]]))).toEqual([]);
});

it('a copy whose origin stores nothing has not worked', () => {
  const [origin, copy] = [streamOf({ load: [10, 14] }), streamOf()];
  const reports = origin.ledger.messages.flatMap(({ seq, sentMs }) =>
    seq === null ? [] : { first: 1, last: seq, messages: seq, atMs: sentMs },
  );
  (copy.watch.sightings as Map<string, unknown>).set('n1', reports);
  Object.assign(copy, { origin, origins: [origin], consumers: [] });
  expect(untestedInOutages(copy, disturbedBy([['n2', 10, 14]]))).toEqual(NONE);
});

it('a partition does not stand for the loss of a server', () => {
  const disturbances = disturbedBy([['n2', 10, 40]], true);
  expect(untestedInOutages(streamOf(), disturbances)).toEqual(NONE);
});

it('most acknowledgements must not fail', () => {
  const stream = streamOf({ confirmations: [10, 70] });
  for (const each of stream.consumers[0]!.worker.deliveries.acks)
    if (each.atMs % (4 * SECOND) === 0) Object.assign(each, { hasFailed: false });
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]]))).toEqual([
    expect.stringMatching(/books confirmed no acknowledgement, again and again$/),
  ]);
});

it('a limit that is out of reach excuses no lapses', () => {
  const config = { num_replicas: 3, max_msg_size: 1_000_000 };
  const stream = streamOf({ 'most of the load': [10, 70] }, [config]);
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]]))).toHaveLength(1);
});

it.each<[Work, Seconds, number, boolean]>([
  ['load', [0, 0], 34, true],
  ['load', [10, 18], 35, false],
  ['load', [10, 35], 35, true],
  ['load', [10, 35], 50, false],
  ['load', [25, Infinity], 35, true],
  ['most of the load', [10, Infinity], 35, true],
  ['most of the load', [25, Infinity], 35, true],
  ['load', [30, 32], 35, true],
  ['confirmations', [10, Infinity], 35, true],
  ['lifecycle', [10, Infinity], 35, false],
])(
  'if %s fails in %j, the server of 10 s stays away at %d s: %s',
  async (work, span, now, stays) => {
    vi.setSystemTime(now * SECOND);
    const over = new AbortController();
    onTestFinished(() => {
      over.abort();
      vi.useRealTimers();
    });
    const waiting = untilWorkingInOutage(
      [streamOf({ [work]: span })],
      { copies: LIMIT_MS, others: LIMIT_MS },
      disturbedBy([['n2', 10, Infinity]]),
      over.signal,
    );
    expect(await Promise.race([waiting.then(() => false), setImmediate(true)])).toBe(stays);
  },
);

it('a subject that fails three times and then falls idle is no stall', () => {
  const stream = streamOf({ load: [14, 17] });
  for (const each of stream.ledger.messages.slice(14, 17)) Object.assign(each, { subject: 'few' });
  expect(stallsOf(stream, disturbedBy([['n2', 10, 70]]))).toEqual([]);
});

it('a run without an outage does not make up for one that took only a follower', () => {
  const runs = [NONE, [OUTAGES.leader]].map((topics) => new Map([['S', topics]]));
  expect(untestedTexts(runs[0]!).join()).not.toContain(OUTAGES.leader);
  expect(untestedTexts(untestedByAll(runs))[0]).toContain(OUTAGES.leader);
});

it.each([
  ['are still reported', 1, [], [OUTAGES.failing, ...NONE]],
  ['are pushed out', 5, [], []],
  ['are replaced', 1, [2, 3, 4], []],
])('nothing is redelivered in an outage, and the messages %s', (_, first, deleted, topics) => {
  const stream = Object.assign(streamOf(), { mayLackMessages: true, mayHaveReachedLimits: true });
  const ignored = [2, 3, 4].map((seq) => ({ seq, atMs: 20 * SECOND, hasFailed: true }));
  stream.consumers[0]!.worker.redeliveries['the ack wait'] = ignored;
  stream.watch.stays.add({ first: 1, last: 4, atMs: 21 * SECOND });
  stream.watch.stays.add({ first, last: 9, atMs: 39 * SECOND }, deleted);
  expect(untestedInOutages(stream, disturbedBy([['n2', 10, 40]]))).toEqual(topics);
});

it.each<[Work, Seconds, string[]]>([
  ['load', [50, 85], []],
  ['load', [10, 11], [CALM_WORK]],
  ['most of the load', [70, 200], [CALM_WORK]],
  ['deletes', [120, 121], [CALM_WORK]],
  ['confirmations', [120, 121], [CALM_WORK]],
  ['load', [149, 150], [CALM_WORK]],
  ['deletes', [170, 171], [CALM_WORK]],
  ['deliveries', [145, 160], [CALM_WORK]],
  ['deliveries', [120, 125], []],
  ['deliveries', [120, 135], [CALM_WORK]],
])('%s fails in %j, and the only outage is from 60 to 70 s', (work, span, topics) => {
  const times = { beganMs: 0, overMs: 150 * SECOND };
  const disturbances = Object.assign(disturbedBy([['n2', 60, 70]]), times);
  for (const limits of [{}, { discard: 'new', max_msgs: 5 }])
    expect(untestedInCalms(streamOf({ [work]: span }, [limits]), disturbances)).toEqual(topics);
});

it('a message that comes again within the millisecond of its nak has not failed', () => {
  const stream = streamOf();
  const attempts = [true, false].map((hasFailed) => ({ seq: 2, atMs: 30 * SECOND, hasFailed }));
  stream.consumers[0]!.worker.redeliveries['a nak'] = attempts;
  expect(untestedInOutages(stream, disturbedBy([['n2', 10, 40]]))).toEqual([]);
});

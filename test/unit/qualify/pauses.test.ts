/** Stalls between faults. One message is sent each second, and a server is down from 60 s to 70 s. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import type { Published } from '../../../src/qualify/ledger.js';
import { isAwaited, isWorking, noteUnmet } from '../../../src/qualify/mixed-versions.js';
import { untestedInCalms } from '../../../src/qualify/calms.js';
import { pausesOf } from '../../../src/qualify/pauses.js';
import { Stays } from '../../../src/qualify/stays.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import type { Obstacle } from '../../../src/qualify/symptoms.js';
import { CALM_WORK, SLOW_FAULT, MIXED_KINDS, MIXED_WORK } from '../../../src/qualify/untested.js';
import { untilWorking } from '../../../src/qualify/upgrade-wait.js';
import { NOTHING_TO_REMOVE } from '../../../src/qualify/workloads/deletes.js';

type Part =
  | 'load'
  | 'subject'
  | 'new subject'
  | 'size'
  | 'server'
  | 'workload'
  | 'delivery'
  | 'redelivery'
  | 'confirmation'
  | 'update'
  | 'refused update'
  | 'mirror';

interface Given {
  /** The seconds in which the part fails. */
  readonly pause?: readonly [number, number];
  /** The seconds in which the consumer of a mirror delivers nothing, apart from that pause. */
  readonly consumerPause?: readonly [number, number];
  /** The part takes this many seconds for the messages of one. */
  readonly slowness?: number;
  readonly limits?: Json;
  readonly limitsFromMs?: number;
  readonly limitsUntilMs?: number;
  /** From then on the server that has reported has no copy. */
  readonly leftMs?: number;
  /** Whether the load fails with a refusal, and not for lack of an answer. */
  readonly isRefused?: boolean;
  readonly response?: string;
  /** How many messages the stream reports. */
  readonly reported?: number;
  /** The limits of a mirror's origin have refused the large messages. */
  readonly lacksLarge?: boolean;
  /** A copy selects one message in this many. */
  readonly oneIn?: number;
  readonly overMs?: number;
  readonly limitMs?: number;
  readonly workload?: string;
  /** All that the copy stores are delete markers. */
  readonly isMarked?: boolean;
  /** Until then a message arrives in the millisecond in which it is sent. The later ones are all sent at once. */
  readonly isInstant?: boolean;
  /** Nothing is sent from then until the end of the pause, or until `idleUntil`. */
  readonly idleFrom?: number;
  readonly idleUntil?: number;
  /** When a limit can have removed any message. */
  readonly removedMs?: number;
  readonly lateMsAt?: (atMs: number) => number;
}

function symptomsOf(part: Part, given: Given): string[] {
  return pausesIn(part, given).map(({ symptom }) => symptom);
}

function pausesIn(part: Part, given: Given): Obstacle[] {
  return pausesOf(...runOf(part, given));
}

function runOf(part: Part, given: Given): Parameters<typeof pausesOf> {
  const { pause: [from, until] = [10, 70], limits, oneIn = 1, lateMsAt = () => 0 } = given;
  const { overMs = 150_000, removedMs = Infinity, reported = 10 } = given;
  const { response = 'maximum messages exceeded' } = given;
  const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs });
  disturbances.upset('kill', 60_000, true);
  disturbances.release('kill', 70_000);
  const fails = (own: Part, id: number): boolean => own === part && id > from && id < until;
  const isSent = ({ id }: Published): boolean =>
    id < (given.idleFrom ?? until) || id >= (given.idleUntil ?? until);
  const messages = Array.from({ length: 150 }, (_, id): Published => {
    const isNew = part === 'new subject' && id % 4 === 0;
    const [subject, size] = [
      isNew ? `once${id}` : id % 2 === 0 ? 'a' : 'b',
      id % 3 === 0 ? 2_000 : 16,
    ];
    const through = id % 5 === 1 ? 'n1' : 'n2';
    const hasFailed =
      fails('load', id) ||
      (isNew && fails('new subject', id)) ||
      (subject === 'a' && fails('subject', id)) ||
      (through === 'n1' && fails('server', id)) ||
      (size > 16 && fails('size', id));
    const isRejected = size > 16 && given.lacksLarge === true;
    const seq = hasFailed || isRejected ? null : id + 1;
    const sentMs = 1_000 * (given.isInstant === true ? Math.min(id, until) : id);
    return { id, subject, size, sentMs, seq, isRejected, through };
  }).filter(isSent);
  const selects = ({ id }: Published): boolean => id % oneIn === 0;
  const arrivals = (own: Part) =>
    messages
      .filter((each) => selects(each) && !fails(own, each.id))
      .map(({ id, sentMs }) => ({
        last: id + 1,
        messages: reported,
        atMs:
          sentMs * (own === part ? (given.slowness ?? 1) : 1) +
          (given.isInstant === true && id < until ? 0 : 1),
      }));
  const attempts = (own: Part) =>
    messages.map(({ id, sentMs }) => ({
      atMs: sentMs,
      hasFailed: fails(own, id),
      failure: response,
    }));
  const periodsOf = (own?: Json) => () => [
    {
      facts: factsOfConfig({ name: 'S', ...own }),
      fromMs: own ? (given.limitsFromMs ?? 0) : 0,
      untilMs: own ? (given.limitsUntilMs ?? Infinity) : Infinity,
    },
  ];
  const refused = messages.flatMap((message) =>
    given.isRefused === true && message.seq === null ? { message, response } : [],
  );
  const publisher = { acceptedSizes: [16, 2_000], refused };
  const origin = { ledger: { messages }, periods: periodsOf(), origin: null, publisher };
  const [idleFrom, idleUntil] = given.consumerPause ?? [0, 0];
  const firstDeliveriesMs = new Map(
    arrivals(given.consumerPause ? 'mirror' : 'delivery')
      .filter(({ last }) => last - 1 <= idleFrom || last > idleUntil)
      .map(({ last, atMs }) => [messages.find(({ id }) => id === last - 1), atMs]),
  );
  const stream = {
    ...origin,
    periods: periodsOf(limits),
    origin: part === 'mirror' ? origin : null,
    origins: [origin],
    hasMarkers: false,
    config: { name: 'S' },
    revisions: { configs: [{ name: 'S', ...limits }], lags: new Map([['n1', attempts('update')]]) },
    subjectOf: (message: Published) => (selects(message) ? message.subject : null),
    watch: {
      stays: new Stays(),
      held: new Set(),
      sightings: new Map([
        [
          'n1',
          arrivals('mirror').map((each) => ({ ...each, left: { atMs: given.leftMs ?? Infinity } })),
        ],
      ]),
    },
    markers: new Map(given.isMarked === true ? messages.map(({ id }) => [id + 1, {}]) : []),
    updates: new Map([['{}', attempts('refused update')]]),
    steps: new Map([[given.workload ?? 'deletes', attempts('workload')]]),
    untested: [],
    consumers: [
      {
        name: 'books',
        settings: { selects },
        worker: {
          deliveries: {
            firstsMs: firstDeliveriesMs,
            seqs: new Map(removedMs < Infinity ? [] : messages.map((each) => [each, each.seq])),
            acks: attempts('confirmation'),
          },
          redeliveries: {
            'the ack wait': attempts('redelivery').map((each, seq) => {
              return { ...each, seq: removedMs < Infinity ? seq : 0 };
            }),
            'a nak': attempts('mirror').slice(0, 5),
          },
        },
      },
    ],
  } as unknown as TestedStream;
  const rules = {
    calms: disturbances.calmsOf(['S']),
    outages: [],
    overMs,
    limitMs: given.limitMs ?? 40_000,
    lateMsAt,
    removedMs: () => removedMs,
  };
  return [stream, rules];
}

it.each<Part>([
  'load',
  'subject',
  'size',
  'workload',
  'delivery',
  'redelivery',
  'confirmation',
  'mirror',
])('an upgrade waits until a pause of the %s ends', (part) => {
  const [stream] = runOf(part, {});
  const owes = (untilMs: number): boolean => isAwaited(stream, { fromMs: 20_000, untilMs }, 60_000);
  expect([owes(40_000), owes(80_000)]).toEqual([true, false]);
  // It had begun to work.
  expect(isAwaited(stream, { fromMs: 0, untilMs: 20_000 }, 60_000)).toBe(true);
});

it.each<Part>(['load', 'delivery', 'mirror'])('no leader moves in a pause of the %s', (part) => {
  const stream = Object.assign(runOf(part, {})[0], { mixedStalls: [] });
  const works = (untilMs: number): boolean => isWorking(stream, { fromMs: 20_000, untilMs });
  expect([works(40_000), works(80_000)]).toEqual([false, true]);
});

function noted(stream: TestedStream, fromMs: number, limitMs: number): unknown[] {
  const own = Object.assign(stream, { untested: [], mixedStalls: [] });
  noteUnmet(own, { fromMs, untilMs: fromMs + 45_000 }, limitMs);
  return [stream.mixedStalls.map(({ text }) => text), ...new Set(stream.untested)];
}

it.each([
  [[10, 30], [MIXED_WORK]],
  [[0, 0], []],
] as const)('an upgrade that is due late looks back at the pause %j', async (pause, untested) => {
  const stream = Object.assign(runOf('load', { pause })[0], { untested: [], mixedStalls: [] });
  vi.setSystemTime(55_000);
  onTestFinished(() => void vi.useRealTimers());
  const setting = {
    limits: { others: 40_000, copies: 90_000 },
    disturbances: new Disturbances(),
    upgradedMs: 1_000,
  };
  await untilWorking([stream], setting, new AbortController().signal);
  expect([...new Set(stream.untested)]).toEqual(untested);
});

it.each<Part>(['delivery', 'mirror'])('a pause of the %s that has ended is named', (part) => {
  expect(noted(runOf(part, { pause: [10, 30] })[0], 0, 40_000)).toEqual([[], MIXED_WORK]);
  expect(noted(runOf(part, { pause: [0, 0] })[0], 0, 40_000)).toEqual([[]]);
});

it.each<[Part, Json, boolean]>([
  ['delivery', {}, false],
  ['mirror', {}, false],
  ['mirror', { sources: [{ name: 'O' }] }, false],
  ['mirror', { sources: [{ name: 'O' }] }, true],
])(
  'a %s with %j that never pauses is named once it is 10 s behind, with limits: %s',
  (part, config, mayLackMessages) => {
    const topicsAt = (slowness: number): unknown[] => {
      const [stream] = runOf(part, { pause: [0, 0], slowness });
      Object.assign(stream.config, config);
      Object.assign(stream.origins[0]!, { mayLackMessages });
      const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 150_000 });
      return [untestedInCalms(stream, disturbances), noted(stream, 0, 40_000)];
    };
    expect(topicsAt(1.02)).toEqual([[], [[]]]);
    expect(topicsAt(1.1)[0]).toEqual([CALM_WORK]);
    expect(topicsAt(2)).toEqual([[CALM_WORK], [[], MIXED_WORK]]);
  },
);

it('a server that takes none of its share between two upgrades has stalled', () => {
  const [stream] = runOf('server', { pause: [0, 150] });
  expect(noted(stream, 0, 40_000)[0]).toContainEqual(
    expect.stringContaining('it took no message through n1'),
  );
});

it.each([
  [{ max_age: 4e9 }, true],
  [{ max_age: 1e9 }, false],
  [{ retention: 'interest' }, false],
])('a mirror with %j that only skips is stuck: %s', (limits, isStuck) => {
  const symptoms = symptomsOf('mirror', { pause: [0, 0], reported: 0, limits });
  expect(symptoms.includes('stuck')).toBe(isStuck);
});

it.each([
  ['its origin', 5, [CALM_WORK], [MIXED_WORK]],
  ['its origin', 150, [], []],
  ['only itself', 5, [CALM_WORK], [MIXED_WORK]],
  ['only itself', 150, [], []],
])(
  'a mirror with limits on %s, which is read up to %i, names %j',
  (limited, length, topics, mixed) => {
    const [stream] = runOf('mirror', { pause: [0, 0] });
    stream.watch.isTailed = true;
    Object.assign(stream, { mayLackMessages: true });
    Object.assign(stream.origin!, { mayLackMessages: limited === 'its origin' });
    for (let seq = 1; seq <= length; seq++) stream.watch.held.add(seq);
    const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 150_000 });
    expect(untestedInCalms(stream, disturbances)).toEqual(topics);
    expect(noted(stream, 20_000, 40_000)).toEqual([[], ...mixed]);
  },
);

it.each([
  [5_000, []],
  [25_000, [SLOW_FAULT]],
])('a fault that takes %i ms to happen names %j', (untilMs, topics) => {
  const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 150_000 });
  disturbances.attempt({ fromMs: 0, untilMs });
  expect(untestedInCalms(runOf('load', { pause: [0, 0] })[0], disturbances)).toEqual(topics);
});

it('work that is not tried is named', () => {
  const [stream] = runOf('load', { idleFrom: 10 });
  expect(isAwaited(stream, { fromMs: 20_000, untilMs: 35_000 }, 40_000)).toBe(false);
  expect(noted(stream, 20_000, 40_000)).toEqual([[], MIXED_WORK]);
  expect(noted(stream, 80_000, 40_000)).toEqual([[]]);
});

it('a success does not hide the failures that follow it, or those beside it', () => {
  const withSteps = (fails: (atMs: number) => boolean, failure = ''): TestedStream => {
    const [stream] = runOf('load', { pause: [0, 0] });
    const steps = stream.steps.get('deletes')!;
    stream.steps.set(
      'deletes',
      steps.map(({ atMs }) => ({ atMs, hasFailed: fails(atMs), failure })),
    );
    return stream;
  };
  expect(
    noted(
      withSteps((atMs) => atMs >= 3_000),
      0,
      40_000,
    ),
  ).toEqual([['for 42 s between two upgrades deletes failed']]);
  expect(
    noted(
      withSteps((atMs) => atMs === 10_000),
      0,
      40_000,
    ),
  ).toEqual([[], MIXED_WORK]);
  expect(
    noted(
      withSteps((atMs) => atMs === 1_000),
      0,
      40_000,
    ),
  ).toEqual([[]]);
  const everySecond = withSteps((atMs) => atMs % 2_000 === 0);
  expect(isAwaited(everySecond, { fromMs: 0, untilMs: 21_000 }, 40_000)).toBe(true);
  expect(noted(everySecond, 0, 40_000)).toEqual([
    ['for 43 s between two upgrades deletes failed, again and again'],
  ]);
  const hasLost = withSteps((atMs) => atMs === 10_000, 'wrong last sequence: 7');
  expect(noted(hasLost, 0, 40_000)).toEqual([[], MIXED_WORK]);
  hasLost.steps.set('compareAndSet', hasLost.steps.get('deletes')!).delete('deletes');
  expect(noted(hasLost, 0, 40_000)).toEqual([[]]);
});

it.each([
  [10, 40_000, [['for 45 s between two upgrades deletes failed to purge']]],
  [30, 40_000, [[], MIXED_WORK]],
  [10, Infinity, [[], MIXED_WORK]],
])('each %ith step is a purge that fails, with a limit of %d ms', (oneIn, limitMs, result) => {
  const [stream] = runOf('load', { pause: [0, 0] });
  const steps = stream.steps.get('deletes')!.map(({ atMs }, at) => {
    return { atMs, hasFailed: at % oneIn === 0, kind: at % oneIn === 0 ? 'purge' : 'delete' };
  });
  stream.steps.set('deletes', steps);
  expect(noted(stream, 0, limitMs)).toEqual(result);
});

it('a kind of request that is not drawn again is named, and not awaited', () => {
  const [stream] = runOf('load', { pause: [0, 0] });
  const steps = stream.steps.get('deletes')!;
  stream.steps.set(
    'deletes',
    steps.map((step, at) => ({ ...step, kind: at === 0 ? 'purge' : 'delete' })),
  );
  expect(isAwaited(stream, { fromMs: 20_000, untilMs: 32_000 }, 40_000)).toBe(false);
  expect(noted(stream, 20_000, 40_000)).toEqual([[], MIXED_KINDS]);
});

it('a consumer that delivers only some messages is named, and so is a copy that falls behind', () => {
  const [stream] = runOf('load', { pause: [0, 0] });
  const delivered = stream.consumers[0]!.worker.deliveries.seqs;
  delivered.delete(stream.ledger.messages[20]!);
  expect(noted(stream, 0, 40_000)).toEqual([[], MIXED_WORK]);
  const removing = (removed: number): TestedStream =>
    Object.assign(stream, {
      mayLackMessages: true,
      releasedMs: (seq: number) => (seq === removed ? 0 : Infinity),
    });
  expect(noted(removing(21), 0, 40_000)).toEqual([[]]);
  expect(noted(removing(22), 0, 40_000)).toEqual([[], MIXED_WORK]);
  expect(noted(Object.assign(stream, { mayHaveReachedLimits: true }), 0, 40_000)).toEqual([[]]);
  for (const [share, result] of [
    [1, [[]]],
    [0.25, [[], MIXED_WORK]],
  ] as const) {
    const [copy] = runOf('mirror', { pause: [0, 0] });
    for (const each of copy.watch.sightings.get('n1')!)
      Object.assign(each, { last: Math.ceil(share * each.last) });
    expect(noted(copy, 0, 40_000)).toEqual(result);
  }
});

it.each([
  [1, [[]]],
  [0.25, [[], MIXED_WORK]],
])('a stream with sources and a first_seq has copied a share of %d', (share, result) => {
  const [copy] = runOf('mirror', { pause: [0, 0] });
  Object.assign(copy.config, { sources: [{ name: 'A' }], first_seq: 1_001 });
  for (const each of copy.watch.sightings.get('n1')!)
    Object.assign(each, { last: 1_000 + Math.ceil(share * each.last) });
  expect(noted(copy, 0, 40_000)).toEqual(result);
});

const FULL = { discard: 'new', max_msgs: 10 };

it.each<[Part, Given, Given]>([
  ['size', { limits: { max_msg_size: 100 } }, { limitsFromMs: 100_000 }],
  ['workload', { limits: FULL }, { limitsFromMs: 100_000 }],
  ['load', { limits: FULL, isRefused: true }, { leftMs: 5_000 }],
  ['mirror', { limits: { max_msg_size: 100 } }, { limitsFromMs: 100_000 }],
])('a pause of the %s is excused by %j, but not with %j', (part, excused, change) => {
  expect(symptomsOf(part, excused)).toEqual([]);
  expect(symptomsOf(part, { ...excused, ...change })).toEqual([
    part === 'mirror' ? 'stuck' : 'unavailable',
  ]);
});

it('a second pause is counted beside the longest one', () => {
  const [one, two] = [70, 130].map((until) => pausesIn('load', { pause: [10, until] })[0]);
  expect(one?.parts).not.toContain('further pauses');
  expect(two).toMatchObject({ amount: 59, amounts: { 'further pauses': 1 } });
});

it('a pause of less than a second has an amount', () => {
  const lateMsAt = (atMs: number): number => 0.995 * atMs;
  expect(pausesIn('load', { lateMsAt, limitMs: 100 })).toMatchObject([{ amount: 1 }]);
});

it('the servers may be right to refuse an update that they never take', () => {
  expect(symptomsOf('refused update', { pause: [75, 150] })).toEqual([]);
});

it('one failure after a time without attempts does not make that time a stall', () => {
  const given = { overMs: 100_000, pause: [85, 136], idleFrom: 100, idleUntil: 135 } as const;
  expect(symptomsOf('workload', given)).toEqual([]);
  expect(symptomsOf('workload', { ...given, pause: [85, 146] })).toEqual(['unavailable']);
});

it.each([
  ['delivery', ['undelivered']],
  ['mirror', ['stuck']],
  ['load', []],
] as const)('a pause of the %s that begins after the load', (part, symptoms) => {
  expect(symptomsOf(part, { overMs: 80_000, pause: [85, 135] })).toEqual(symptoms);
});

it('a pause of a mirror explains only the same pause of its consumer', () => {
  expect(symptomsOf('mirror', { consumerPause: [10, 70] })).toEqual(['stuck']);
  expect(symptomsOf('mirror', { consumerPause: [80, 140] })).toEqual(['stuck', 'undelivered']);
  const [, own] = pausesIn('mirror', { pause: [90, 135], consumerPause: [75, 140] });
  expect(own).toMatchObject({ symptom: 'undelivered', amount: 65 });
});

it('a mirror that a new limit blocks has not stalled', () => {
  const given = { limits: { max_msg_size: 100 }, limitsFromMs: 25_000 };
  expect(symptomsOf('mirror', given)).toEqual([]);
});

it('later messages do not make a subject full', () => {
  const limits = { discard: 'new', discard_new_per_subject: true, max_msgs_per_subject: 30 };
  const given = { limits, isRefused: true, reported: 100 };
  expect(symptomsOf('subject', given)).toEqual(['unavailable']);
  expect(symptomsOf('subject', { ...given, pause: [71, 140] })).toEqual([]);
});

const SYMPTOMS = Object.entries({
  load: 'unavailable',
  subject: 'unavailable',
  size: 'unavailable',
  workload: 'unavailable',
  delivery: 'undelivered',
  redelivery: 'undelivered',
  confirmation: 'unavailable',
  update: 'outdated',
  'refused update': 'unavailable',
  mirror: 'stuck',
}) as [Part, string][];

it.each(SYMPTOMS)('a long pause of the %s is %s, unless a fault splits it', (part, symptom) => {
  expect(symptomsOf(part, {})).toEqual([symptom]);
  expect(symptomsOf(part, { pause: [65, 120] })).toEqual([symptom]);
  expect(symptomsOf(part, { pause: [30, 100] })).toEqual([]);
});

it.each(SYMPTOMS.filter(([part]) => part !== 'mirror'))(
  'a pause of the %s that outlasts the load is %s, if it ends',
  (part, symptom) => {
    const overMs = 110_000;
    expect(symptomsOf(part, { pause: [85, 135], overMs })).toEqual([symptom]);
    expect(symptomsOf(part, { pause: [95, 125], overMs })).toEqual([]);
    expect(symptomsOf(part, { pause: [85, 150], overMs })).toEqual([]);
  },
);

it.each(['delivery', 'redelivery'] as const)(
  'a %s that comes in the end stays due after the load, and while the stream is full',
  (part) => {
    const given = { pause: [85, 135], overMs: 110_000, idleFrom: 110 } as const;
    expect(symptomsOf(part, given)).toEqual(['undelivered']);
    expect(symptomsOf(part, { ...given, removedMs: 120_000 })).toEqual([]);
    expect(symptomsOf(part, { pause: [5, 55], idleFrom: 20 })).toEqual(['undelivered']);
    expect(symptomsOf(part, { pause: [5, 55], idleFrom: 20, removedMs: 30_000 })).toEqual([]);
  },
);

it('a message that is delivered at once is not due while nothing is sent', () => {
  const given = { pause: [135, 135], overMs: 80_000, idleFrom: 80, isInstant: true } as const;
  expect(symptomsOf('delivery', given)).toEqual([]);
});

it.each<[Part, Given, string[]]>([
  ['load', { limits: { discard: 'new', max_msgs: 10 }, isRefused: true }, []],
  ['load', { limits: { discard: 'new', max_msgs: 10 } }, ['unavailable']],
  ['load', { limits: { discard: 'new', max_bytes: 1e8 }, isRefused: true }, ['unavailable']],
  ['load', { limits: FULL, isRefused: true, reported: 3 }, ['unavailable']],
  ['load', { limits: FULL, isRefused: true, response: 'insufficient resources' }, ['unavailable']],
  ['workload', { limits: { discard: 'new', max_msgs: 100 } }, ['unavailable']],
  ['mirror', { limits: { discard: 'new', max_msgs: 100 } }, ['stuck']],
  ['mirror', { limits: { max_msg_size: 2_000 } }, ['stuck']],
  ['mirror', { limits: { max_msg_size: 1_500 }, lacksLarge: true }, ['stuck']],
  ['workload', { limits: { discard: 'new', max_msgs: 10 } }, []],
  ['workload', { limits: FULL, response: NOTHING_TO_REMOVE }, []],
  ['workload', { limits: FULL, response: 'store is closed' }, ['unavailable']],
  ['workload', { limits: { max_msg_size: 200 } }, []],
  ['workload', { limits: { max_msg_size: 200 }, response: 'message size exceeds maximum' }, []],
  ['workload', { limits: { max_msg_size: 200 }, response: 'no responders' }, ['unavailable']],
  ['workload', { limits: FULL, response: 'message size exceeds maximum' }, ['unavailable']],
  ['workload', { limits: { max_msg_size: 200 }, workload: 'lifecycle' }, ['unavailable']],
  ['workload', { limits: { max_msg_size: 200 }, limitsUntilMs: 1_000 }, ['unavailable']],
  ['update', {}, ['outdated']],
  ['update', { pause: [30, 90] }, []],
  ['mirror', { pause: [85, 135], overMs: 110_000, idleFrom: 110 }, ['stuck']],
  ['mirror', { pause: [85, 135], overMs: 110_000, idleFrom: 110, limits: FULL }, []],
  ['mirror', { pause: [0, 0], isMarked: true }, ['stuck']],
  ['mirror', { pause: [5, 55], idleFrom: 20 }, ['stuck']],
  ['workload', { limits: { discard: 'new', max_bytes: 1e8 } }, ['unavailable']],
  ['mirror', { limits: { discard: 'new', max_msgs: 10 } }, []],
  ['mirror', { limits: { discard: 'new', max_bytes: 1e8 } }, ['stuck']],
  ['load', { limits: { max_msg_size: 1_024 } }, ['unavailable']],
  ['delivery', { limits: { max_msg_size: 1_024 } }, ['undelivered']],
  ['delivery', { limits: { discard: 'new', max_msgs: 10 } }, ['undelivered']],
  ['load', { limits: { max_msg_size: 1e6 } }, ['unavailable']],
  ['new subject', { pause: [2, 58] }, ['unavailable']],
  ['size', { limits: { max_msg_size: 1_500 } }, []],
  ['mirror', { limits: { max_msg_size: 1_500 } }, []],
  ['mirror', { limits: { max_msg_size: 2_300 } }, ['stuck']],
  ['workload', { limits: { max_msg_size: 1_000 } }, ['unavailable']],
  ['redelivery', { removedMs: 30_000 }, []],
  ['mirror', { pause: [0, 0], oneIn: 55 }, []],
  ['load', { lateMsAt: (atMs) => (atMs > 30_000 ? 20_000 : 0) }, []],
  ['load', { lateMsAt: (atMs) => (atMs > 90_000 ? 20_000 : 0) }, ['unavailable']],
])('a pause of the %s with %j', (part, given, symptoms) => {
  expect(symptomsOf(part, given)).toEqual(symptoms);
});

it.each([
  [1_000, 6, ['behind']],
  [1_080, 6, []],
  [1_000, 5, []],
])(
  'a follower stands still after the faults, and at %i s its leader has %i messages: %j',
  (second, messages, symptoms) => {
    const [stream, rules] = runOf('mirror', { pause: [0, 0] });
    const still = { first: 1, last: 5, messages: 5, atMs: 1_000_000 };
    const expired = { first: 2, last: 5, messages: 4, atMs: 1_090_000, untilMs: 1_100_000 };
    const ahead = { first: 1, last: 6, messages };
    stream.watch.sightings.clear();
    stream.watch.sightings.set('n1', [{ ...ahead, atMs: second * 1_000 }]);
    stream.watch.sightings.set('n2', [still, expired, { ...ahead, atMs: 1_101_000 }]);
    const found = pausesOf(stream, rules).map(({ symptom }) => symptom);
    expect(found.filter((each) => each === 'behind')).toEqual(symptoms);
  },
);

it('one kind of request stalls between two faults, while the others succeed', () => {
  const [stream, rules] = runOf('workload', {});
  const steps = stream.steps
    .get('deletes')!
    .map((each, at) =>
      at % 3 === 0 ? { ...each, kind: 'purge' } : { ...each, kind: 'erase', hasFailed: false },
    );
  stream.steps.set('deletes', steps);
  expect(pausesOf(stream, rules).map(({ text }) => text)).toEqual([
    'for 45 s without a fault deletes failed to purge',
  ]);
});

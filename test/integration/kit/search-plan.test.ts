import { describe, expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import type { Exchange } from '../../../src/kit/service/outside/exchanges.js';
import { HTTP, type TimedStep } from '../../../src/kit/service/proxy/traffic.js';
import { attemptsAt, lastResort } from '../../../src/kit/service/search/attempts.js';
import type { Baseline, KnownService } from '../../../src/kit/service/search/baseline.js';
import {
  givenUpDownstream,
  idleInstances,
  kindsMissingIn,
  mergedSites,
  repliesInParts,
} from '../../../src/kit/service/search/blind-spots.js';
import { withTermsDownstream } from '../../../src/kit/service/search/downstream.js';
import { Coverage } from '../../../src/kit/service/search/coverage.js';
import { gapsLeftOut } from '../../../src/kit/service/search/gaps.js';
import type { FaultPoint, ServiceFault } from '../../../src/kit/service/search/fault-point.js';
import { SERVICE_FAULTS } from '../../../src/kit/service/search/faults.js';
import { missed, proved, type Proof } from '../../../src/kit/service/search/injection.js';
import {
  deliveryName,
  newInputsIn,
  withOccurrences,
} from '../../../src/kit/service/search/paths.js';
import {
  planSearch,
  type PlanOptions,
  type SearchPlan,
} from '../../../src/kit/service/search/plan.js';
import { mixedPublishes } from '../../../src/kit/service/search/publish-sites.js';
import type { Trial } from '../../../src/kit/service/search/report.js';
import { connectionsMet, sourcesMet } from '../../../src/kit/service/search/late-sources.js';
import { missedConsumers } from '../../../src/kit/service/search/missed-consumers.js';
import { goalsWith } from '../../../src/kit/service/search/goal.js';
import { inputsBefore, withHold } from '../../../src/kit/service/search/holds.js';
import { resultLines } from '../../../src/kit/service/search/result-lines.js';
import { sideRelaysMet } from '../../../src/kit/service/search/side-relays.js';
import { withRareStatuses } from '../../../src/kit/service/search/statuses.js';
import { standbysOf, teamGoals } from '../../../src/kit/service/search/team-points.js';
import { tellingMet } from '../../../src/kit/service/search/telling-messages.js';
import { undividedPaths } from '../../../src/kit/service/search/between-messages.js';
import { requestsLeftOut, whileCutOff } from '../../../src/kit/service/search/request-points.js';
import { sourcesLeftOut } from '../../../src/kit/service/search/work-points.js';
import { deliveryOf, stepsOf, type Handled } from '../../support/nats/steps.js';

const STREAM = { name: 'IN', subjects: ['in.>'], durables: ['books'], hasConsumer: true };

function baselineOf(messages: readonly Handled[], ...others: Partial<KnownService>[]): Baseline {
  const shop = {
    name: 'shop',
    steps: stepsOf(messages),
    exchanges: [],
    instances: 1,
    isUnconnected: false,
    hasSiblings: false,
    expiriesMs: new Map([['IN.books', Infinity]]),
    silentSources: [],
  };
  return {
    services: (others.length === 0 ? [{}] : others).map((fields) => ({ ...shop, ...fields })),
    streams: [{ ...STREAM, isReplicated: false, hasReplicatedConsumer: false }],
    paced: null,
    servers: 3,
    dependencies: [],
    bypassed: [],
    sentByTest: messages.length,
    sentSingly: 0,
    sends: messages.map(({ subject }) => subject),
    slowestHandlerMs: 0,
    quietMs: 300,
    heartbeats: [],
    elapsedMs: 0,
    isOpaque: false,
    isCut: false,
  };
}

/** Without the trials to which `recoverWithin` does not apply. */
function timedPlan(baseline: Baseline, options: PlanOptions): Pick<SearchPlan, 'trials'> {
  return {
    trials: planSearch(baseline, options).trials.filter(({ isUntimed }) => isUntimed !== true),
  };
}

const optionsOf = (...faults: ServiceFault[]): PlanOptions => ({
  faults,
  seed: 1,
  arm: {},
  needsLaterWork: true,
  extraPoints: 0,
});
const pointsOf = (baseline: Baseline, ...faults: ServiceFault[]): FaultPoint[] =>
  planSearch(baseline, optionsOf(...faults)).trials.map(({ point }) => point);

/** Each of these kills is repeated with `dueAtStart`. */
const alsoDue = <T>(kills: T[]): T[] => [...kills, ...kills];

/** Before a publish, the first of each handler also comes with all later messages held back. */
const alsoOvertaken = <T>(kills: T[], firsts = kills): T[] => [...alsoDue(kills), ...firsts];

/** Ten messages of two kinds, which arrive 2 ms apart. */
function work(
  handlersMs: readonly [number, number],
  order: 'serial' | 'overlapping',
  kindOf = (at: number) => Math.floor(at / 5),
) {
  let freeMs = 0;
  return Array.from({ length: 10 }, (_, at) => {
    const receivedMs = 2 * at;
    const beganMs = order === 'serial' ? Math.max(freeMs, receivedMs) : receivedMs;
    freeMs = beganMs + handlersMs[kindOf(at)]!;
    return {
      subject: ['in.created', 'in.paid'][kindOf(at)]!,
      receivedMs,
      beganMs,
      ackedMs: freeMs,
    };
  });
}

it('random kills fall into both halves of the handler of each kind, for drawn services', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createPrng(seed);
    const times = [prng.between('first', 20, 300), prng.between('second', 20, 300)] as const;
    const order = prng.pick('order', ['serial', 'overlapping'] as const);
    const messages = work(times, order, prng.chance('blocks', 1, 2) ? undefined : (at) => at % 2);
    const hits = pointsOf(baselineOf(messages), 'randomKill').flatMap(
      ({ subject, at, nth, delay }) => {
        const target = messages.filter((each) => each.subject === subject)[nth! - 1]!;
        const earlier = messages.slice(0, messages.indexOf(target)).map(({ ackedMs }) => ackedMs);
        const killMs =
          Math.max(target.receivedMs, ...(at === 'work' ? earlier : [])) + parseInt(delay!);
        const part = (killMs - target.beganMs) / (target.ackedMs - target.beganMs);
        return part < 0 || part >= 1 ? [] : `${subject!} ${part < 0.5 ? 'first' : 'second'}`;
      },
    );
    expect(new Set(hits).size, `seed ${seed}`).toBe(4);
  }
});

it('the first of the messages that queue gets kills too, since all handlers may have begun with it', () => {
  const points = pointsOf(baselineOf(work([150, 150], 'serial', () => 0)), 'randomKill');
  expect(points.filter(({ at, nth }) => at === undefined && nth === 1)).toHaveLength(3 * 5 + 1);
});

it.each([
  ['side by side', 402, true],
  ['in turn', 800, false],
])('where other handlers run %s, kills aim at the wait of a kind: %i, %s', (_, secondMs, has) => {
  const messages = [
    { subject: 'in.order', receivedMs: 0, ackedMs: 400 },
    { subject: 'in.order', receivedMs: 2, ackedMs: secondMs },
    { subject: 'in.order', receivedMs: 1_000, ackedMs: 1_400 },
    { subject: 'in.refund', receivedMs: 1_002, ackedMs: 1_860 },
  ];
  const own = pointsOf(baselineOf(messages), 'randomKill').filter(
    ({ subject }) => subject === 'in.refund',
  );
  expect(own.some(({ at, delay }) => at === undefined && parseInt(delay!) < 215)).toBe(has);
});

it('more SIGTERMs wait for the quiet of the test, after each kind has had a message and before any', () => {
  const baseline = { ...baselineOf(work([20, 20], 'serial')), quietMs: 600 };
  const quiet = pointsOf(baseline, 'sigterm').filter((point) => point.quiet !== undefined);
  expect(quiet).toMatchObject([
    { at: 'idle', nth: 6, quiet: '600ms' },
    { nth: 6, amidMessages: true },
    { at: 'test', nth: 1, hold: 1 },
  ]);
  const late = baselineOf(work([20, 20], 'serial'), { sentBefore: 10 });
  expect(pointsOf(late, 'sigterm').map(({ at }) => at)).not.toContain('test');
});

it.each([
  [6, [8]],
  [9, []],
])(
  'a stream of one replica is first written for message %i, from 0: restarts hold %j',
  (at, holds) => {
    const messages = work([20, 20], 'serial', () => 0);
    const write = { service: 'shop', label: 'x', subject: 'out.7', stream: 'OUT', isLost: false };
    const stored = { ...write, kind: 'publishAck', atMs: messages[at]!.beganMs + 5 } as const;
    const others = [
      { ...stored, atMs: -1 },
      { ...stored, subject: 'out.presence', atMs: 1 },
    ];
    const steps = [...others, ...stepsOf(messages), stored].sort(
      (one, other) => one.atMs - other.atMs,
    );
    const { streams, ...rest } = baselineOf(messages, { steps });
    const baseline = { ...rest, streams: [...streams, { ...streams[0]!, name: 'OUT' }] };
    const points = pointsOf(baseline, 'rollingRestart');
    expect(points.slice(1).map(({ hold }) => hold)).toEqual(holds);
    const text = 'rollingRestart after shop has written to out.*';
    expect(sourcesMet(points[0]!, baseline, steps.slice(0, 5)).notTested).toEqual([text]);
    expect(sourcesMet(points[0]!, baseline, steps).tested).toContain(text);
  },
);

it.each([
  [1, []],
  [3, ['a signal to 2 instances of shop without work']],
])('one of %i instances gets all messages', (instances, texts) => {
  const { services } = baselineOf(work([20, 20], 'serial'), { instances });
  expect(services.flatMap(idleInstances)).toEqual(texts);
});

it('the first, the last and another of the replies to a request get points', () => {
  const steps = [0, 1, 2, 3, 4].flatMap((nth): TimedStep[] => {
    const atMs = 100 * nth;
    const own = { service: 'shop', label: `m${nth}`, subject: 'job', subscription: 'job', atMs };
    const reply = { ...own, kind: 'reply', isLost: false } as const;
    const handling = { receivedMs: atMs, workMs: 0 };
    return [{ ...reply, kind: 'request' }, { ...reply, handling }, { ...reply }, { ...reply }];
  });
  const baseline = baselineOf([], { steps });
  const places = pointsOf(baseline, 'loseReply').map(({ nth }) => nth! % 3);
  expect(new Set(places)).toEqual(new Set([1, 2, 0]));
  expect(repliesInParts(baseline)).toEqual(['a signal between the replies to one request on job']);
});

it.each([
  ['in.order', 0],
  ['in.refund', 1],
])('one instance publishes for in.order, and another there for %s', (other, length) => {
  const steps = ['in.order', other].flatMap((subject, at) => {
    const own = stepsOf([{ subject, receivedMs: 0, ackedMs: 9 }], `shop ${at}`);
    const publish = { service: `shop ${at}`, label: 'x', subject: 'out', atMs: 5, isLost: false };
    return own.toSpliced(1, 0, { ...publish, kind: 'publish' });
  });
  expect(mixedPublishes(baselineOf([], { steps }))).toHaveLength(length);
});

it('a quick handler gets one signal, also if messages queue up behind a slow first one', () => {
  const messages = [30, 31, 32, 33, 34, 35, 101].map((ackedMs, at) => {
    const receivedMs = at < 6 ? at : 100;
    return { subject: 'in.a', receivedMs, beganMs: at === 0 ? 0 : ackedMs - 1, ackedMs };
  });
  expect(pointsOf(baselineOf(messages), 'randomKill')).toMatchObject([
    { at: 'work', nth: 3 },
    { at: 'work', nth: 3, hold: 4 },
  ]);
});

it('kills aim at the first batch, and at the last one without a hold that would leave it unfinished', () => {
  const messages = [130, 130.1, 130.2, 130.3, 329, 329.1, 329.2, 329.3].map((ackedMs, at) => {
    return { subject: 'in.a', receivedMs: at < 4 ? at : 196 + at, ackedMs };
  });
  const points = pointsOf(baselineOf(messages), 'randomKill');
  expect(new Set(points.map(({ nth }) => nth))).toEqual(new Set([1, 8]));
  expect(points).toContainEqual(expect.objectContaining({ nth: 8, hold: 0 }));
});

it('with one ack for each batch, kills also meet a full one that follows a smaller one', () => {
  const messages = [0, 2, 1_500, 1_502, 1_504, 1_506, 1_508].map((receivedMs, at) => {
    const isAcked = at === 1 || at === 6;
    return {
      subject: 'in.a',
      receivedMs,
      ackedMs: at < 2 ? 900 : 1_900,
      ...(!isAcked && { end: null }),
    };
  });
  const { trials } = planSearch(baselineOf(messages), optionsOf('randomKill'));
  const own = trials.filter(({ goal }) => goal.handler?.of.startsWith('a full batch'));
  expect(new Set(own.map(({ point }) => point.nth))).toEqual(new Set([7]));
});

it.each([
  [[6, 2], {}, 8],
  [[4, 2, 4], {}, 6],
  [[1, 5, 2], {}, 8],
  [[6, 2], { recoverWithin: '5s' }, null],
  [[6, 6], {}, null],
  [Array<number>(20).fill(30), {}, null],
])('batches of %j, with %j: kills in a timer flush follow message %s', (sizes, arm, number) => {
  const messages = sizes
    .flatMap((size, nth) =>
      Array.from({ length: size }, (_, at) => {
        const receivedMs = 1_000 * nth + at;
        return { receivedMs, ackedMs: receivedMs + (size < Math.max(...sizes) ? 600 : 200) };
      }),
    )
    .map((times, at) => ({ ...times, subject: at % 2 === 0 ? 'in.created' : 'in.paid' }));
  const { trials } = timedPlan(baselineOf(messages), { ...optionsOf('randomKill'), arm });
  const own = trials.filter(({ goal }) => goal.handler?.of.startsWith('a smaller batch'));
  const places = new Set(own.map(({ point }) => `${point.subject} ${point.nth} ${point.hold}`));
  expect([...places]).toEqual(number === null ? [] : [`in.paid ${number / 2} 0`]);
  const delaysMs = own.map(({ point }) => parseInt(point.delay!));
  const parts = (fromMs: number, ms: number): number =>
    new Set(delaysMs.filter((each) => each >= fromMs).map((each) => Math.floor(each / ms))).size;
  expect([parts(0, 150), parts(400, 50)]).toEqual(number === null ? [0, 0] : [4, 4]);
});

it.each([
  [20, []],
  [50, [['in.created', 1, 2]]],
])('a shutdown in a handler of %i ms meets the later messages: %j', (ms, expected) => {
  const points = pointsOf(baselineOf(work([ms, 20], 'serial')), 'sigterm');
  const busy = points.filter(({ at, amidMessages }) => amidMessages && at === 'work');
  expect(busy.map(({ subject, nth, hold }) => [subject, nth, hold])).toEqual(expected);
});

it.each([
  ['at its start', -1, true],
  ['during its work', 200, false],
])('a watch that gets a value %s leaves the shutdown in a handler: %s', (_, atMs, isLeft) => {
  const messages = work([50, 20], 'serial');
  const value = { ...stepsOf(messages)[0]!, stream: 'KV_config', consumer: 'x1', sentAs: 0, atMs };
  const steps = [value, ...stepsOf(messages)].sort((one, other) => one.atMs - other.atMs);
  const baseline = baselineOf(messages, { steps });
  const points = pointsOf(baseline, 'sigterm');
  expect(points.some(({ at, amidMessages }) => amidMessages && at === 'work')).toBe(isLeft);
  const { notTested } = new Coverage(baseline, null, { ...optionsOf('sigterm'), ignore: [] });
  expect(notTested.some((text) => text.endsWith('shutdown of shop in a handler'))).toBe(!isLeft);
});

it('a shutdown in a handler also meets the messages that another service passes on', () => {
  const baseline = { ...baselineOf(work([50, 50], 'serial')), sends: Array(10).fill('first') };
  const busy = pointsOf(baseline, 'sigterm').filter(
    (each) => each.amidMessages && each.at === 'work',
  );
  expect(busy.map(({ subject, nth, hold }) => [subject, nth, hold])).toEqual([
    ['in.created', 1, 2],
    ['in.paid', 1, 2],
  ]);
});

it('each source gets the first message of a shutdown', () => {
  const messages = work([20, 20], 'serial', (at) => Number(at === 0 || at === 7));
  const steps = stepsOf(messages).map((step) =>
    step.subject === 'in.paid' ? { ...step, consumer: 'mail' } : step,
  );
  const points = pointsOf(baselineOf(messages, { steps }), 'sigterm');
  expect(points.flatMap(({ amidMessages, hold }) => (amidMessages ? hold : []))).toEqual([4, 8, 8]);
});

it.each<[string, (at: number) => number, boolean]>([
  ['in one batch', (at) => 60 + at / 10, true],
  ['in two batches', (at) => (at < 4 ? 30 : 600) + at / 10, false],
  ['one after the other', (at) => 40 * (at + 1), false],
  ['at once', (at) => 5 * at + 1, false],
])(
  'of messages that are finished %s, the third also meets faults without a hold',
  (_, endOf, does) => {
    const messages = Array.from({ length: 8 }, (_, at) => {
      return { subject: 'in.a', receivedMs: 5 * at, ackedMs: endOf(at) };
    });
    const holds = pointsOf(baselineOf(messages), 'killAfterAck').flatMap(({ nth, hold }) =>
      nth === 3 ? [hold] : [],
    );
    expect(holds).toEqual(does ? [undefined, 0] : [undefined]);
  },
);

it.each([
  [1, []],
  [30, ['2 1ms', '3 15ms', '4 1ms', '4 15ms']],
])(
  'signals aim at the later deliveries, and at those that take %i ms to a nak: %j',
  (nakMs, own) => {
    const steps = (
      kind: 'nak' | 'ack',
      attempt: number,
      fromMs: number,
      workMs: number,
    ): TimedStep[] =>
      [1, 2, 3, 4].flatMap((seq) => {
        const receivedMs = fromMs + seq * workMs;
        const delivery = { ...deliveryOf(seq), attempt, atMs: receivedMs, isLost: false };
        return [
          delivery,
          { ...delivery, kind, atMs: receivedMs + workMs, handling: { receivedMs, workMs } },
        ];
      });
    const service = { steps: [...steps('nak', 1, 0, nakMs), ...steps('ack', 2, 500, 120)] };
    const points = pointsOf(baselineOf([], service), 'sigterm').filter(({ at }) => at === 'work');
    const last = ['8 1ms', '8 30ms', '8 60ms', '8 90ms', '8 108ms'];
    const later = ['6 1ms', '6 30ms', '6 90ms', '6 108ms', '7 60ms', ...last];
    expect(points.map(({ nth, delay }) => `${nth!} ${delay!}`).sort()).toEqual(
      [...own, ...later].sort(),
    );
  },
);

describe('publishes', () => {
  const publishAt = (atMs: number): TimedStep => ({
    service: 'shop',
    kind: 'publish',
    subject: 'in.out',
    label: `at ${atMs}`,
    atMs,
    isLost: false,
  });
  const messages = Array.from({ length: 8 }, (_, at) => ({
    subject: at < 4 ? 'in.order' : 'in.refund',
    receivedMs: 100 * at,
    ackedMs: 100 * at + 90,
  }));
  const publishes = messages.map(({ receivedMs }) => publishAt(receivedMs + 30));
  const beside = (steps: readonly TimedStep[]): Baseline =>
    baselineOf(messages, {
      steps: [...stepsOf(messages), ...publishes, ...steps].sort(
        (one, other) => one.atMs - other.atMs,
      ),
    });
  const polls = messages.flatMap(({ receivedMs }): TimedStep[] => {
    const request = {
      ...publishAt(receivedMs + 1),
      kind: 'request',
      subject: 'status',
      subscription: 'status',
    } as const;
    const handling = { receivedMs: request.atMs, workMs: 60 };
    return [request, { ...request, kind: 'reply', atMs: request.atMs + 60, handling }];
  });

  it('of each kind get a point, also if a request ends before each ack', () => {
    const points = pointsOf(beside(polls), 'killBeforePublish');
    const nthsOf = (refused?: true): unknown[] =>
      points.filter(({ refusedFirst }) => refusedFirst === refused).map(({ nth }) => nth);
    expect(nthsOf()).toEqual([...alsoOvertaken([2, 6]), 4, 8]);
    expect(nthsOf(true)).toEqual([2, 6]);
    expect(mixedPublishes(beside(polls))).toEqual([expect.stringContaining('tell them apart')]);
    expect(mixedPublishes(beside([]))).toEqual([]);
  });

  it('of two instances can overlap, though each takes one message at a time', () => {
    const { steps } = beside(messages.map(({ receivedMs }) => publishAt(receivedMs + 60)))
      .services[0]!;
    const shared = steps.map((step) => (step.atMs < 400 ? step : { ...step, service: 'shop 2' }));
    expect(mixedPublishes(baselineOf(messages, { steps }))).toEqual([]);
    expect(mixedPublishes(baselineOf(messages, { steps: shared }))).toHaveLength(1);
  });

  it('lose only their response, unless some are outside the handlers or for a request', () => {
    const lost = ({ services: [shop] }: Baseline): FaultPoint[] => {
      const steps = shop!.steps.map((step): TimedStep =>
        step.kind === 'publish' ? { ...step, kind: 'publishAck', stream: 'OUT' } : step,
      );
      return pointsOf(baselineOf(messages, { steps }), 'losePublishAck');
    };
    const [own, ...others] = [[], [publishAt(900)], polls].map((more) => lost(beside(more)));
    const open = (points: FaultPoint[]): number =>
      points.filter(({ staysOpen }) => staysOpen).length;
    expect([own!, ...others].map(open)).toEqual([4, 0, 0]);
    // Only then is the last publish of each kind among them. The 9th is outside the handlers.
    const plain = (points: FaultPoint[]) => new Set(points.map(({ nth }) => nth));
    expect([own!, others[0]!].map(plain)).toEqual([new Set([2, 4, 6, 8]), new Set([2, 6, 9])]);
  });

  it('each meet a stream without a leader, unless some are outside the handlers or for a request', () => {
    const long = (baseline: Baseline): FaultPoint[] =>
      pointsOf(baseline, 'refusePublish').filter(({ response }) => response === 'noLeader');
    const second = messages.map(({ receivedMs }) => publishAt(receivedMs + 60));
    // One for each of the two handlers, and for each of their publishes.
    expect([long(beside([])).length, long(beside(second)).length]).toEqual([2, 4]);
    expect(long(beside([publishAt(900)]))).toEqual([]);
    expect(long(beside(polls))).toEqual([]);
  });
});

describe('the paths through a handler', () => {
  const publishAt = (atMs: number): TimedStep => ({
    ...PUBLISH,
    subject: 'in.out',
    label: '',
    atMs,
  });
  const inTurn = (messages: readonly Partial<Handled>[], workMs = 100): Handled[] =>
    messages.map((each, at) => {
      return { subject: 'in.a', receivedMs: 200 * at, ackedMs: 200 * at + workMs, ...each };
    });
  const publishing = (messages: readonly Handled[], ...more: number[]): Baseline => {
    const publishes = [...messages.map(({ receivedMs }) => receivedMs + 1), ...more].map(publishAt);
    const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
    return baselineOf(messages, { steps });
  };
  const untestedIn = (baseline: Baseline, fault: ServiceFault): string => {
    const options = { ...optionsOf(fault), ignore: [] };
    return new Coverage(baseline, planSearch(baseline, options), options).notTested.join('; ');
  };

  it('each get each signal and each fault at a publish, for drawn ends', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const prng = createPrng(seed);
      const drawn = Array.from({ length: 10 }, (_, at): Partial<Handled> => {
        const end = prng.pick('end', [{}, {}, {}, { end: 'nak' }, { end: 'term' }] as const);
        return at > 4 && prng.chance('again', 1, 3)
          ? { ...end, again: { seq: at - 4, attempt: 2 } }
          : end;
      });
      const pathOf = ({ end, again }: Partial<Handled>): string => `${end} ${again?.attempt}`;
      const baseline = publishing(inTurn(drawn));
      const faults = ['sigterm', 'randomKill', 'disconnect', 'losePublish'] as const;
      const refusals = pointsOf(baseline, 'refusePublish');
      const lists = [
        ...faults.map((fault) => pointsOf(baseline, fault).filter(({ at }) => at !== 'idle')),
        ...[undefined, 'error', 'noLeader', 'noQuorum', 'longNoResponders'].map((each) =>
          refusals.filter(({ response }) => response === each),
        ),
      ];
      for (const points of lists) {
        const met = new Set(points.map(({ nth }) => pathOf(drawn[nth! - 1]!)));
        expect(met, `seed ${seed}`).toEqual(new Set(drawn.map(pathOf)));
      }
    }
  });

  it.each([
    [true, [undefined, 'error', 'noLeader', 'noQuorum', 'longNoResponders']],
    [false, [undefined, 'error']],
  ])(
    'each publish of the last handler is refused; messages replace others: %s',
    (replaces, all) => {
      const messages = inTurn([{}, {}, {}, {}, {}]);
      const own = publishing(messages, ...messages.map(({ receivedMs }) => receivedMs + 2));
      const baseline = { ...own, streams: [{ ...own.streams[0]!, replaces }] };
      const responsesAt = (nth: number): unknown[] =>
        pointsOf(baseline, 'refusePublish')
          .filter((each) => each.nth === nth)
          .map(({ response }) => response);
      const ofFirst = replaces ? [...all, 'longElection', 'dropped'] : all;
      expect([9, 10].map((nth) => new Set(responsesAt(nth)))).toEqual([
        new Set(ofFirst),
        new Set(all),
      ]);
    },
  );

  it.each([
    [20, [undefined]],
    [700, [undefined, '1400ms']],
    [7_000, [undefined, '10000ms']],
  ])('the kills after a refusal, if a handler takes %i ms', (slowestHandlerMs, lengths) => {
    const messages = inTurn([{}, {}, {}, {}, {}]);
    const own = publishing(messages, ...messages.map(({ receivedMs }) => receivedMs + 2));
    const kills = pointsOf({ ...own, slowestHandlerMs }, 'killBeforePublish')
      .filter(({ refusedFirst }) => refusedFirst)
      .map(({ nth, response, refusedFor }) => [nth, response, refusedFor].join());
    const places = ['3,', '4,', '9,', '10,'];
    expect(kills.sort()).toEqual(
      places.flatMap((at) => lengths.map((ms) => [at, ms].join())).sort(),
    );
  });

  it('the last publish is refused in spite of an earlier one outside the handlers', () => {
    const points = pointsOf(publishing(inTurn([{}, {}, {}, {}]), 150), 'refusePublish');
    expect(points.filter(({ nth }) => nth === 5).map(({ response }) => response)).toEqual([
      undefined,
      'error',
    ]);
  });

  it('the last handler gets only an error if a publish follows that may not come again', () => {
    const points = pointsOf(publishing(inTurn([{}, {}, {}, {}]), 60_000), 'refusePublish');
    expect(points.filter(({ nth }) => nth === 4).map(({ response }) => response)).toEqual([
      'error',
    ]);
  });

  it('hold no message back, but for the usual one and for a recovery', () => {
    const baseline = publishing(inTurn([{}, {}, {}, { end: 'term' }, {}]));
    const unheld = (fault: ServiceFault, arm = {}): Set<unknown> => {
      const { trials } = timedPlan(baseline, { ...optionsOf(fault), arm });
      return new Set(trials.flatMap(({ point }) => (point.hold === 0 ? point.nth : [])));
    };
    for (const fault of ['randomKill', 'refusePublish'] as const)
      expect([unheld(fault), unheld(fault, { recoverWithin: '5s' })]).toEqual([
        new Set([4]),
        new Set(),
      ]);
  });

  it.each([
    ['seq 3 of IN 1', true],
    ['seq 4 of IN 2', true],
    ['seq 4 of IN 1', false],
  ])('are named if their point has met %s: %s', (delivery, isNamed) => {
    const baseline = publishing(inTurn([{}, {}, {}, { end: 'term' }]));
    const options = { ...optionsOf('losePublish'), ignore: [] };
    const plan = planSearch(baseline, options);
    const coverage = new Coverage(baseline, plan, options);
    const proof = { ...proved(''), deliveries: [delivery] };
    for (const { point, goal } of plan.trials) {
      const trial = { point, outcome: 'passed' } as Trial;
      coverage.add({ trial, proof, arm: {}, failure: null, baseline: null }, goal);
    }
    const text =
      'some points of losePublish in the handler of IN before a term, which may have met other messages';
    expect(coverage.notTested.includes(text)).toBe(isNamed);
  });

  it('include a slow first delivery among quick redeliveries', () => {
    const polls = [2, 3].map((attempt) => ({ end: 'nak', again: { seq: 1, attempt } }) as const);
    const messages = inTurn([{ end: 'nak', ackedMs: 100 }, ...polls], 1);
    const points = pointsOf(baselineOf(messages), 'randomKill');
    expect(points.map(({ nth }) => nth)).toEqual(alsoDue([1, 1, 1, 1, 1]));
  });

  it('include a delivery that gets no answer, which a pass names', () => {
    const baseline = baselineOf(inTurn([{ end: null }, { again: { seq: 1, attempt: 2 } }], 1));
    const own = pointsOf(baseline, 'randomKill').filter(({ nth }) => nth === 1);
    expect(own.filter(({ at }) => at === undefined).at(-1)).toMatchObject({ delay: '245ms' });
    expect(untestedIn(baseline, 'randomKill')).toContain('a delivery of IN that gets no answer');
  });

  it('get a long refusal in spite of a publish at the start, which gets none', () => {
    const baseline = publishing(inTurn([{}, {}, {}]), -5);
    const long = pointsOf(baseline, 'refusePublish').filter((each) => each.response === 'noLeader');
    expect(long.map(({ nth }) => nth)).toEqual([2]);
    expect(untestedIn(baseline, 'refusePublish')).toContain(
      'long refusals and a lost last publish on in.>',
    );
    expect(untestedIn(publishing(inTurn([{}, {}])), 'refusePublish')).not.toContain('a refusal');
  });
});

it('a pass names the handlers of advisories, and short duplicate windows', () => {
  const untested = (idWindowMs: number, advisories: string[]): string[] => {
    const plain = baselineOf(work([20, 20], 'serial'), { advisories });
    const baseline = { ...plain, streams: [{ ...plain.streams[0]!, idWindowMs }] };
    const { notTested } = new Coverage(baseline, null, { ...optionsOf(), ignore: [] });
    return notTested.filter((text) => /window|EVENT/.test(text));
  };
  expect(untested(120_000, [])).toEqual([]);
  expect(untested(15_000, ['$JS.EVENT.>'])).toEqual([
    'a fault while shop handles $JS.EVENT.>',
    'an outage after a publish that outlasts the duplicate window of IN (15 s)',
  ]);
});

it('a partition also meets an idle service, if its consumer expires soon', () => {
  const triggers = (expiryMs: number): unknown[] =>
    pointsOf(
      baselineOf(
        work([20, 20], 'serial', () => 0),
        { expiriesMs: new Map([['IN.books', expiryMs]]) },
      ),
      'partition',
    ).map(({ at }) => at);
  expect([triggers(5_000), triggers(300_000)]).toEqual([
    [undefined, 'idle', 'test'],
    [undefined, 'test'],
  ]);
});

it('kills also meet the first and the last ack, unless a recovery has to follow', () => {
  const baseline = baselineOf(work([20, 20], 'serial', () => 0));
  const places = (fault: ServiceFault, arm = {}): unknown[] =>
    timedPlan(baseline, { ...optionsOf(fault), arm }).trials.map(({ point }) => point.nth);
  expect(places('killBeforeAck', { redelivery: 'ackWait' })).toEqual([3, 3, 1, 10]);
  expect(places('killBeforeAck', { recoverWithin: '5s' })).not.toContain(10);
  expect(places('killAfterAck')).toEqual([3, 4, 5, 10, 9, 8]);
  expect(places('killAfterAck', { recoverWithin: '5s' })).toEqual([3, 4, 5]);
});

it('a kill after the ack of the last message is not timed, though it is the only one of its kind', () => {
  const baseline = baselineOf(work([20, 20], 'serial', (at) => Number(at === 9)));
  const options = { ...optionsOf('killAfterAck'), arm: { recoverWithin: '5s' } };
  const last = planSearch(baseline, options).trials.filter(
    ({ point }) => point.subject === 'in.paid',
  );
  expect(last.map(({ isUntimed }) => isUntimed)).toEqual([true]);
});

describe('with publishes', () => {
  const publish = (subject: string, atMs: number, fields: Partial<TimedStep> = {}): TimedStep => {
    const label = `${subject} ${atMs}`;
    return { service: 'shop', kind: 'publish', subject, label, atMs, isLost: false, ...fields };
  };
  const messages = Array.from({ length: 8 }, (_, at) => {
    return { subject: 'in.a', receivedMs: 100 * (at + 1), ackedMs: 100 * (at + 1) + 20 };
  });
  const publishing = (publishes: TimedStep[], others = stepsOf(messages)): Baseline => {
    const steps = [...others, ...publishes].sort((one, other) => one.atMs - other.atMs);
    return baselineOf(messages, { steps });
  };
  const inHandlers = (fieldsOf: (at: number) => Partial<TimedStep>): TimedStep[] =>
    messages.map(({ receivedMs }, at) => publish('in.out', receivedMs + 10, fieldsOf(at)));

  it('the removal of a key gets points of its own', () => {
    const placesWith = (removesKey: boolean): unknown[] =>
      pointsOf(
        publishing(inHandlers((at) => (at === 5 && removesKey ? { removesKey: 'DEL' } : {}))),
        'losePublish',
      ).map(({ nth }) => nth);
    expect(placesWith(false)).not.toContain(6);
    expect(placesWith(true)).toContain(6);
  });

  it('so does the creation of a key', () => {
    const baseline = publishing(inHandlers((at) => (at === 0 ? { createsKey: true } : {})));
    expect(pointsOf(baseline, 'refusePublish').map(({ nth }) => nth)).toContain(1);
  });

  it('so does the only update among creations', () => {
    const baseline = publishing(inHandlers((at) => (at === 5 ? {} : { createsKey: true })));
    expect(pointsOf(baseline, 'killAfterPublish').map(({ nth }) => nth)).toContain(6);
  });

  it('so does the only creation that does not find its key', () => {
    const creations = inHandlers(() => ({ createsKey: true }));
    const stored: TimedStep = { ...creations[0]!, kind: 'publishAck', atMs: 112 };
    const points = pointsOf(publishing([...creations, stored]), 'refusePublish');
    expect(points).toContainEqual(expect.objectContaining({ nth: 1, response: 'error' }));
  });

  it('a second publish, a removal or a call of a dependency is a branch', () => {
    const usual = inHandlers(() => ({}));
    const { label } = stepsOf(messages).find(({ seq }) => seq === 6)!;
    const exchanges = [{ dependency: 'fraud', label } as Exchange];
    const baselines = [
      publishing([...usual, publish('in.out', 615)]),
      publishing(inHandlers((at) => (at === 5 ? { removesKey: 'DEL' } : {}))),
      baselineOf(messages, { exchanges }),
    ];
    for (const baseline of baselines)
      expect(pointsOf(baseline, 'loseAck').map(({ nth }) => nth)).toEqual([3, 3, 6, 6]);
  });

  it('the last handler gets each moment of a signal', () => {
    const last = pointsOf(publishing([]), 'sigterm').filter(({ nth }) => nth === 8);
    expect(last.map(({ delay }) => delay)).toEqual(expect.arrayContaining(['1ms', '10ms']));
  });

  it('a handler that publishes another kind gets a kill before its ack', () => {
    const baseline = publishing(inHandlers((at) => (at === 5 ? { subject: 'in.declined' } : {})));
    expect(pointsOf(baseline, 'killBeforeAck').map(({ nth }) => nth)).toContain(6);
    expect(pointsOf(baseline, 'loseAck').map(({ nth }) => nth)).toEqual([3, 3, 6, 6]);
  });

  it.each<[ServiceFault, number[]]>([
    ['killAfterPublish', [8]],
    ['killAfterAck', [6, 7, 8]],
    ['randomKill', [1, 8]],
    ['sigterm', [8]],
    ['disconnect', [8]],
  ])('no later write can replace what %s drops, at %j', (fault, places) => {
    const points = pointsOf(publishing(inHandlers(() => ({}))), fault);
    const inWork = points.filter(({ at }) => at !== 'idle').map(({ nth }) => nth);
    expect(inWork).toEqual(expect.arrayContaining(places));
  });

  it('a handler that writes a key and removes another keeps the point at its write', () => {
    const baseline = publishing([
      ...inHandlers(() => ({})),
      publish('in.out', 615, { removesKey: 'DEL' }),
    ]);
    expect(pointsOf(baseline, 'losePublish').map(({ nth }) => nth)).toEqual(
      expect.arrayContaining([6, 7]),
    );
  });

  it('the delivery of a removal takes a path of its own', () => {
    const steps = stepsOf(messages).map((step) =>
      step.seq === 6 ? { ...step, removesKey: 'DEL' } : step,
    );
    expect(pointsOf(publishing([], steps), 'killAfterAck').map(({ nth }) => nth)).toContain(6);
  });

  it('a point at which requests wait longer is timed without that, and also tried with it', () => {
    const request = publish('ask', 950, { kind: 'request', subscription: 'ask' });
    const baseline = publishing([...inHandlers(() => ({})), request]);
    const { trials } = planSearch(baseline, {
      ...optionsOf('losePublish'),
      arm: { recoverWithin: '5s' },
    });
    const own = trials.filter(({ point }) => point.nth === trials[0]!.point.nth);
    expect(own.map(({ isUntimed = false }) => isUntimed)).toEqual([false, true]);
  });

  it.each<[string, number[], number]>([
    ['out', [10, 20], 1],
    ['out', [10], 0],
    ['out', [10, 850], 0],
    ['out', [105, 110], 1],
  ])(
    'a relay on %s at %j beside handlers gets %s outages before any work',
    (subject, times, count) => {
      const baseline = publishing([
        ...times.map((atMs) => publish(subject, atMs)),
        ...[50, 950].map((atMs) => publish('announce', atMs)),
      ]);
      for (const fault of ['partition', 'serverRestart', 'rollingRestart'] as const) {
        const early = pointsOf(baseline, fault).filter(
          ({ at, hold }) => at === 'ready' && hold === undefined,
        );
        expect(early, fault).toHaveLength(count);
      }
    },
  );

  it('a pass names such a relay, unless it has published after the outage', () => {
    const baseline = publishing([publish('out', 10), publish('out', 20)]);
    const text = 'work of a relay or a timer of shop on out after a partition';
    const met = (later: TimedStep[]): unknown =>
      sideRelaysMet({ fault: 'partition' }, baseline, later);
    expect(met(publishing(inHandlers(() => ({}))).services[0]!.steps.slice())).toEqual({
      tested: [],
      notTested: [text],
    });
    expect(met([publish('announce', 30)])).toEqual({ tested: [], notTested: [text] });
    expect(met([publish('out', 30)])).toEqual({ tested: [text], notTested: [] });
  });
});

it('with siblings, each timed kill also comes without the limit, so that they can take its messages', () => {
  const baseline = baselineOf(work([20, 20], 'serial'), { hasSiblings: true });
  const { trials } = planSearch(baseline, {
    ...optionsOf('randomKill'),
    arm: { recoverWithin: '5s' },
  });
  const untimed = trials.flatMap(({ point, isUntimed }) => (isUntimed === true ? point : []));
  expect(untimed).toEqual(pointsOf(baseline, 'randomKill'));
});

it.each([false, true])('recoverWithin takes no point away, with siblings: %s', (hasSiblings) => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0),
    { hasSiblings },
  );
  const pointsWith = (arm: object): FaultPoint[] =>
    planSearch(baseline, { ...optionsOf(...SERVICE_FAULTS), arm }).trials.map(({ point }) => point);
  expect(pointsWith({}).length).toBeGreaterThan(20);
  expect(pointsWith({ recoverWithin: '5s' })).toEqual(expect.arrayContaining(pointsWith({})));
});

it.each<[ServiceFault, boolean, object, (keyof FaultPoint)[]]>([
  ['killBeforeAck', false, {}, ['dueAtStart']],
  ['killBeforeAck', true, {}, ['sameInstance']],
  ['killBeforeAck', true, { recoverWithin: '5s' }, []],
  ['killBeforeAck', false, { recoverWithin: '5s' }, []],
  ['randomKill', false, {}, ['dueAtStart']],
  ['randomKill', false, { redelivery: 'ackWait' }, []],
  ['randomKill', true, {}, ['sameInstance']],
  ['killAfterAck', true, {}, []],
])('%s, with siblings: %s, and %j has further trials with %j', (fault, hasSiblings, arm, flags) => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0),
    { hasSiblings },
  );
  const { trials } = timedPlan(baseline, { ...optionsOf(fault), arm });
  const used = (['dueAtStart', 'sameInstance'] as const).filter((flag) =>
    trials.some(({ point }) => point[flag]),
  );
  expect(used).toEqual(flags);
});

it.each([
  [10, true],
  [4, undefined],
])('of %i messages, one follows a lame-duck notice: %s', (length, amidMessages) => {
  const baseline = baselineOf(work([20, 20], 'serial', () => 0).slice(0, length));
  expect(pointsOf(baseline, 'rollingRestart').map((each) => each.amidMessages)).toEqual([
    amidMessages,
  ]);
});

it.each<[Partial<KnownService>, string[]]>([
  [{ standby: 2 }, ['receive 3', 'ready 2']],
  [{ standby: 2, hasSiblings: true }, ['receive 3']],
  [{ standby: 0 }, []],
])('of two instances with %j, these partitions wait for the return: %j', (fields, moments) => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0),
    { instances: 2, ...fields },
  );
  const together = pointsOf(baseline, 'partition').filter((point) => point.together);
  expect(together.map(({ at = 'receive', nth }) => `${at} ${nth}`)).toEqual(moments);
});

it.each([
  ['side by side', (at: number) => at % 2, [1, 2]],
  ['one after the other', (at: number) => Math.floor(at / 5), []],
])('the standbys of two instances that read %s and finish no message', (_, instanceAt, nths) => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0),
    { instances: 2, standby: 0 },
  );
  const services = baseline.services.map((each) => ({
    ...each,
    steps: each.steps
      .filter(({ handling }) => handling === undefined)
      .map((step, at) => ({ ...step, service: `shop ${instanceAt(at)}` })),
  }));
  const ready = pointsOf({ ...baseline, services }, 'partition').filter(
    ({ together, at }) => together && at === 'ready',
  );
  expect(ready.map(({ nth }) => nth)).toEqual(nths);
});

it.each([
  ['one key', () => '$KV.lease.leader', [1, 2]],
  ['a key each', (at: number) => `$KV.members.${at}`, [1, 2]],
  ['to a stream', () => 'out.a', [1, 2]],
])('the standbys of two instances that finish messages and write %s', (_, keyOf, nths) => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0),
    { instances: 2, standby: 0 },
  );
  const services = baseline.services.map((each) => {
    const [first] = each.steps;
    const writes = [0, 1, 0].map((at) => {
      return { ...first!, kind: 'publish' as const, subject: keyOf(at), service: `shop ${at}` };
    });
    const own = each.steps.map((step) => ({ ...step, service: 'shop 0' }));
    return { ...each, steps: [...writes, ...own] };
  });
  expect(standbysOf(services[0]!)).toEqual(nths);
});

it('a standby gets its partitions although later work is optional', () => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0),
    { instances: 2, standby: 2 },
  );
  const { trials } = planSearch(baseline, { ...optionsOf('partition'), needsLaterWork: false });
  expect(trials.filter(({ point }) => point.together)).toHaveLength(2);
});

it('kills come before the first term and after the last', () => {
  const messages = work([20, 20], 'serial', () => 0).map((each) => ({
    ...each,
    subject: 'in.a',
    end: 'term' as const,
  }));
  const countsOf = (fault: ServiceFault): unknown[] =>
    pointsOf(baselineOf(messages), fault).map(({ nth }) => nth);
  expect(countsOf('killBeforeTerm')).toContain(1);
  expect(countsOf('killAfterTerm')).toContain(messages.length);
});

describe('an instance with siblings has to work again after every fault', () => {
  const messages = work([20, 20], 'serial', () => 0);
  const ofOne = stepsOf(messages);
  const shared = ofOne.map((step) => (step.seq! % 2 ? step : { ...step, service: 'shop-2' }));
  const request = { service: 'shop', kind: 'request', label: 'a', subject: 'ask', atMs: 9_000 };
  const withRequests = (subscription: string, ...services: string[]): TimedStep[] => [
    ...shared,
    ...services.map((service) => ({ ...request, subscription, service }) as TimedStep),
  ];
  const faults = ['killBeforeAck', 'killAfterAck', 'randomKill', 'partition'] as const;
  const ALL = faults.map((fault) => [fault, fault === 'partition' ? 'together' : 'othersAlone']);

  it.each([
    ['share the messages', shared, {}, ALL],
    ['also share the requests', withRequests('ask', 'shop', 'shop-2'), {}, ALL],
    ['leave all messages to one', ofOne, {}, ALL.slice(-1)],
    ['leave the requests to one', withRequests('ask', 'shop'), {}, ALL],
    ['also have a port each', withRequests(HTTP, 'shop', 'shop-2'), {}, ALL],
    ['have to recover in time', shared, { recoverWithin: '5s' }, []],
  ])('and what the others have to do, if they %s', (_, steps, arm, expected) => {
    const baseline = baselineOf(messages, { hasSiblings: true, steps });
    const { trials } = timedPlan(baseline, { ...optionsOf(...faults, 'serverRestart'), arm });
    const others = trials.map(({ point }) => point).filter(({ alone }) => alone === undefined);
    expect(
      others.map((point) => [
        point.fault,
        (['othersAlone', 'together'] as const).find((flag) => point[flag]),
      ]),
    ).toEqual(expected);
  });

  it('a held message waits for the count of a point, also if it has overtaken another', () => {
    const steps = [1, 2, 4, 3].map((seq, atMs): TimedStep => ({
      ...deliveryOf(seq),
      service: 'shop',
      sentAs: seq,
      atMs,
      isLost: false,
    }));
    const baseline = baselineOf([], { steps });
    const point = { fault: 'sigterm', service: 'shop', nth: 3 } as const;
    expect([4, 3].map((number) => inputsBefore(point, number, baseline))).toEqual([3, 0]);
  });

  it('the others also have to work after an idle instance has stopped', () => {
    const baseline = baselineOf(messages, { hasSiblings: true, steps: shared });
    const ofOthers = pointsOf(baseline, 'sigterm').filter(({ othersAlone }) => othersAlone);
    expect(ofOthers.map(({ at }) => at === 'idle')).toEqual([false, true]);
  });

  it('the others get their trial at a point that leaves them a message', () => {
    const baseline = baselineOf(messages, { hasSiblings: true, steps: shared });
    const goals = [messages.length, 2].map((nth) => ({
      points: [{ service: 'shop', at: 'work', nth } as const],
    }));
    expect(teamGoals('sigterm', goals, baseline)).toMatchObject([
      { points: [{ nth: 2, othersAlone: true }] },
    ]);
  });

  it.each([
    ['no request', shared, []],
    ['requests', withRequests(HTTP, 'shop', 'shop-2'), ['killBeforeAck', 'killAfterAck']],
  ])('with %s, these kills also come while all stay connected', (_, steps, expected) => {
    const baseline = baselineOf(messages, { hasSiblings: true, steps });
    const { trials } = planSearch(baseline, optionsOf(...faults));
    const connected = trials.flatMap(({ point }) => (point.alone === false ? point.fault : []));
    expect([...new Set(connected)]).toEqual(expected);
  });
});

it.each([
  [6, ['books', 'pings']],
  [5_000, []],
])(
  'a last message of another consumer at %i ms needs a fault without a hold: %j',
  (atMs, names) => {
    const orders = [0, 1, 2].map((at) => {
      return { subject: 'in.order', receivedMs: 1_000 * at, ackedMs: 1_000 * at + 100 };
    });
    const baseline = baselineOf([
      ...orders,
      { subject: 'in.ping', receivedMs: atMs, ackedMs: atMs + 1 },
    ]);
    const [shop] = baseline.services;
    const steps = shop!.steps.map((step) =>
      step.seq === 4 ? { ...step, consumer: 'pings' } : step,
    );
    const streams = [{ ...baseline.streams[0]!, durables: ['books', 'pings'] }];
    const points = pointsOf({ ...baseline, streams, services: [{ ...shop!, steps }] }, 'loseAck');
    expect(points.flatMap(({ hold, consumer }) => (hold === 0 ? consumer : [])).sort()).toEqual(
      names,
    );
  },
);

it.each(['serial', 'overlapping'] as const)(
  'each publish of a handler gets a point: %s',
  (order) => {
    const messages = work([40, 40], order, () => 0);
    const publishes = messages.flatMap(({ beganMs }) =>
      [1, 30].map(
        (ms) =>
          ({
            service: 'shop',
            kind: 'publish',
            subject: 'out',
            label: `${ms}`,
            atMs: beganMs + ms,
            isLost: false,
          }) as const,
      ),
    );
    const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
    const inOrder = steps.filter(({ kind }) => kind === 'publish');
    const points = pointsOf(baselineOf(messages, { steps }), 'killBeforePublish');
    const labels = points.map(({ nth }) => inOrder[nth! - 1]!.label);
    expect(new Set(labels)).toEqual(new Set(['1', '30']));
  },
);

it('so does a second publish that only some messages need', () => {
  const messages = work([40, 40], 'serial', () => 0);
  const publish = { service: 'shop', kind: 'publish', subject: 'out', isLost: false } as const;
  const publishes = messages.flatMap(({ beganMs }, at) =>
    (at % 4 === 3 ? [1, 30] : [1]).map((ms) => ({
      ...publish,
      label: `${ms}`,
      atMs: beganMs + ms,
    })),
  );
  const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
  const points = pointsOf(baselineOf(messages, { steps }), 'killBeforePublish');
  expect(points.map(({ nth }) => publishes[nth! - 1]!.label)).toEqual([
    ...alsoOvertaken(['1', '1', '30'], ['1']),
    ...['1', '1', '30'],
  ]);
  expect(points.at(-1)!.nth).toBe(publishes.findLastIndex(({ label }) => label === '30') + 1);
});

it('the last handler gets a point, although it has neither the most nor the fewest publishes', () => {
  const messages = work([40, 40], 'serial', () => 0);
  const publish = { service: 'shop', kind: 'publish', subject: 'out', isLost: false } as const;
  const publishes = messages.flatMap(({ beganMs }, at) =>
    [1, 10, 20]
      .slice(0, at === messages.length - 1 ? 2 : 1 + 2 * (at % 2))
      .map((ms) => ({ ...publish, label: `${ms}`, atMs: beganMs + ms })),
  );
  const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
  const places = pointsOf(baselineOf(messages, { steps }), 'killBeforePublish').map(
    ({ nth }) => nth,
  );
  expect(places).toEqual(expect.arrayContaining([publishes.length - 1, publishes.length]));
});

it('each handler that publishes on one subject gets a point there', () => {
  const messages = work([40, 40], 'serial');
  const publishes = messages.map(
    ({ beganMs }) =>
      ({
        service: 'shop',
        kind: 'publish',
        subject: 'out',
        label: '',
        atMs: beganMs + 9,
        isLost: false,
      }) as const,
  );
  const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
  expect(
    pointsOf(baselineOf(messages, { steps }), 'killBeforePublish').map(({ nth }) => nth),
  ).toEqual([...alsoOvertaken([2, 7]), 5, 10]);
});

const PUBLISH = { service: 'shop', kind: 'publish', subject: 'out', isLost: false } as const;

/** The labels of the publishes that get a point. */
function struck(
  messages: Handled[],
  publishes: readonly { label: string; atMs: number }[],
): Set<string> {
  const own = publishes.map((each) => ({ ...PUBLISH, ...each }));
  const steps = [...stepsOf(messages), ...own].sort((one, other) => one.atMs - other.atMs);
  const points = pointsOf(baselineOf(messages, { steps }), 'killBeforePublish');
  return new Set(points.map(({ nth }) => own[nth! - 1]!.label));
}

it('a pattern with ids does not take the handler of a kind that it matches', () => {
  const messages = work([40, 40], 'serial').map((each, at) => ({
    ...each,
    subject: at < 8 ? `in.${at}` : 'in.refund',
  }));
  const publishes = messages.map(({ beganMs }, at) => ({
    label: at < 8 ? 'order' : 'refund',
    atMs: beganMs + 1,
  }));
  expect(struck(messages, publishes)).toEqual(new Set(['order', 'refund']));
});

it('publishes in the start of a service do not take the points of its handler', () => {
  const messages = work([40, 40], 'serial', () => 0);
  const start = [-5, -4, -3, -2, -1].map((atMs) => ({ label: 'start', atMs }));
  const later = messages.map(({ beganMs }) => ({ label: 'handler', atMs: beganMs + 1 }));
  expect(struck(messages, [...start, ...later])).toEqual(new Set(['start', 'handler']));
});

it('each publish of handlers that take turns gets a point, on drawn paths', () => {
  const messages = work([40, 40], 'serial', () => 0);
  for (let seed = 1; seed <= 50; seed++) {
    const prng = createPrng(seed);
    const lengths = [prng.between('usual', 0, 3), prng.between('rare', 1, 4)];
    const every = prng.between('every', 2, 5);
    const publishes = messages.flatMap(({ beganMs }, at) => {
      const length = lengths[Number(at % every === 0)]!;
      return Array.from({ length }, (_, nth) => ({
        label: `${nth} of ${length}`,
        atMs: beganMs + 1 + nth,
      }));
    });
    const labels = new Set(publishes.map(({ label }) => label));
    expect(struck(messages, publishes), `seed ${seed}`).toEqual(labels);
  }
});

it.each([0, 5])('so does each of a relay without input, after %i at its start', (start) => {
  const labels = Array.from({ length: start + 30 }, (_, at) =>
    at < start ? 'start' : `${(at - start) % 3}`,
  );
  const steps = labels.map((label, atMs) => ({ ...PUBLISH, label, atMs }));
  const points = pointsOf({ ...baselineOf([], { steps }), sentByTest: 10 }, 'killBeforePublish');
  expect(points.map(({ nth }) => labels[nth! - 1])).toEqual(
    expect.arrayContaining(['0', '1', '2']),
  );
});

it('a relay gets two points in a row, even with one publish for each message', () => {
  const publishes = Array.from({ length: 10 }, (_, at) => ({ label: `${at % 2}`, atMs: 500 + at }));
  expect(
    struck(
      work([2, 2], 'serial', () => 0),
      publishes,
    ),
  ).toEqual(new Set(['0', '1']));
});

it('each publish of a relay gets a point, for drawn kinds and orders', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const prng = createPrng(seed);
    const kindOf = prng.pick('kinds', [() => 0, (at: number) => at % 2, undefined]);
    const messages = work([2, 2], 'serial', kindOf);
    const length = prng.between('publishes', 1, kindOf?.(1) === 0 ? 4 : 2);
    const labels = messages.flatMap(({ subject }) =>
      Array.from({ length }, (_, nth) => `${subject} ${nth}`),
    );
    const publishes = labels.map((label, at) => ({ label, atMs: 500 + at }));
    expect(struck(messages, publishes), `seed ${seed}`).toEqual(new Set(labels));
  }
});

it('a partition meets the work on each source, and comes once before all work', () => {
  const asked = {
    service: 'shop',
    kind: 'request',
    subject: 'open',
    subscription: 'open',
    label: '',
    atMs: 0,
    isLost: false,
  } as const;
  const messages = work([20, 20], 'serial');
  const points = pointsOf(
    baselineOf(messages, { steps: [asked, ...stepsOf(messages)] }),
    'partition',
  );
  expect(points.map(({ stream, subject, at }) => stream ?? subject ?? at)).toEqual([
    'open',
    'IN',
    'ready',
    'test',
    'test',
  ]);
});

it('the leader of a consumer also steps down while its reader is idle', () => {
  const streams = [{ ...STREAM, isReplicated: true, hasReplicatedConsumer: true }];
  const baseline = { ...baselineOf(work([20, 20], 'serial')), streams };
  expect(pointsOf(baseline, 'consumerStepDown')).toMatchObject([
    { stream: 'IN', nth: 3 },
    { stream: 'IN', service: 'shop', at: 'idle', nth: 3, hold: 4 },
  ]);
});

it('plans a point once, also if there are more tries than frames', () => {
  const baseline = baselineOf(work([20, 20], 'serial').slice(0, 2));
  expect(pointsOf(baseline, 'killAfterAck').map(({ nth, hold }) => [nth, hold])).toEqual([
    [1, undefined],
    [1, 0],
    [2, undefined],
    [2, 0],
  ]);
});

it.each([
  ['created paid sent created paid sent', 1, 'sigterm', ['in.created']],
  ['created paid sent created paid sent', 30, 'sigterm', []],
  ['paid paid paid paid paid', 1, 'randomKill', []],
  ['paid paid paid paid paid', 1, 'sigterm', [undefined]],
] as const)(
  'of %s, %i ms apart, %s needs a trial without a hold at %j to meet a backlog',
  (kinds, ms, fault, subjects) => {
    const messages = kinds.split(' ').map((kind, at) => {
      return { subject: `in.${kind}`, receivedMs: ms * at, ackedMs: Math.max(ms, 20) * at + 20 };
    });
    // The last handler of a kind has such trials for another reason.
    const unheld = pointsOf(baselineOf(messages), fault).filter(
      ({ hold, nth, subject }) =>
        hold === 0 && nth !== (subject === undefined ? messages.length : 2),
    );
    expect([...new Set(unheld.map(({ subject }) => subject))]).toEqual(subjects);
  },
);

describe('a backlog', () => {
  /** Five come singly, and then four at once. */
  const phased = Array.from({ length: 9 }, (_, at) => {
    const receivedMs = at < 5 ? 100 * at : 500 + at;
    return { subject: 'in.paid', receivedMs, ackedMs: at < 5 ? receivedMs + 20 : 425 + 20 * at };
  });

  it.each(['sigterm', 'disconnect'] as const)('that forms late in the test meets %s', (fault) => {
    const unheld = pointsOf(baselineOf(phased), fault).filter(({ hold }) => hold === 0);
    expect(unheld.map(({ nth }) => nth)).toContain(6);
  });

  const unheldIn = (times: readonly (readonly [number, number])[], ends = {}): unknown[] => {
    const messages = times.map(([receivedMs, ackedMs], at) => {
      return { subject: 'in.paid', receivedMs, ackedMs, ...(at === 0 && ends) };
    });
    const points = pointsOf(baselineOf(messages), 'disconnect');
    return points.filter(({ hold }) => hold === 0).map(({ nth }) => nth);
  };
  const singles = (fromMs: number): [number, number][] =>
    Array.from({ length: 6 }, (_, at) => [fromMs + 100 * at, fromMs + 100 * at + 20]);

  it('that only the first message has is met there', () => {
    expect(unheldIn([[0, 20], [1, 40], ...singles(100)])).toContain(1);
  });

  it('is met where it has formed in time', () => {
    const burst = [
      [700, 720],
      [719, 740],
      [721, 760],
      [722, 780],
    ] as const;
    expect(unheldIn([...singles(0), ...burst])).toContain(8);
  });

  it('of an unusual path does not stand for that of the usual one', () => {
    const burst = [
      [800, 820],
      [801, 840],
      [802, 860],
    ] as const;
    const times = [[0, 20], [1, 40], ...singles(100), ...burst] as const;
    expect(unheldIn(times, { end: 'term' })).toContain(9);
  });

  it('of another consumer is met, also if that comes after its own', () => {
    const at = (receivedMs: number, ackedMs: number): Handled => ({
      subject: 'in.a',
      receivedMs,
      ackedMs,
    });
    const own = [at(0, 20), at(1, 40), at(2, 60), at(3, 80), at(200, 220), at(400, 420)];
    const other = stepsOf([at(201, 240)]).map((step) => ({
      ...step,
      consumer: 'mail',
      label: 'seq 7 of IN',
    }));
    const steps = [...stepsOf(own), ...other].sort((one, next) => one.atMs - next.atMs);
    const baseline = baselineOf(own, { steps });
    const streams = [{ ...baseline.streams[0]!, durables: ['books', 'mail'] }];
    expect(pointsOf({ ...baseline, streams }, 'disconnect')).toContainEqual(
      expect.objectContaining({ consumer: 'books', nth: 5, hold: 0 }),
    );
  });

  it('of messages that another service has passed on meets SIGTERM', () => {
    const messages = work([20, 20], 'serial', () => 0);
    const baseline = { ...baselineOf(messages), sends: messages.map(() => 'orders') };
    const unheld = pointsOf(baseline, 'sigterm').filter(({ hold }) => hold === 0);
    expect(unheld.map(({ nth }) => nth)).toContain(3);
  });
});

it('the delays of a usual handler do not aim at a first one that sets something up', () => {
  const messages = [900, 100, 100].map((ms, at) => {
    return { subject: 'in.paid', receivedMs: 1_000 * at, ackedMs: 1_000 * at + ms };
  });
  const points = pointsOf(baselineOf(messages), 'disconnect');
  expect(points.map(({ nth, delay }) => `${nth} + ${delay}`)).toEqual([
    '2 + 25ms',
    '2 + 75ms',
    '3 + 25ms',
    '3 + 75ms',
  ]);
});

it('a kind that only the ack of another covers gets a point there', () => {
  const messages = work([20, 20], 'serial', (at) => Number(at === 6)).map((each, at) =>
    at % 2 === 0 ? { ...each, end: null } : each,
  );
  expect(pointsOf(baselineOf(messages), 'loseAck').map(({ nth }) => nth)).toContain(4);
});

it('such a kind gets signals up to that ack, and leaves each publish in doubt', () => {
  const messages: Handled[] = [
    { subject: 'in.paid', receivedMs: 0, ackedMs: 0, end: null },
    { subject: 'in.created', receivedMs: 1, ackedMs: 1_000 },
  ];
  const points = pointsOf(baselineOf(messages), 'sigterm');
  expect(points).toContainEqual(expect.objectContaining({ subject: 'in.paid', delay: '750ms' }));
  const publish = { service: 'shop', kind: 'publish', label: 'a', subject: 'out' } as const;
  const steps = stepsOf(messages).toSpliced(2, 0, { ...publish, atMs: 5, isLost: false });
  expect(mixedPublishes(baselineOf(messages, { steps }))).toHaveLength(1);
});

it('an ack that follows a term does not stand for one that ends a handler', () => {
  const messages = work([20, 20], 'serial', () => 0).map((each, at): Handled =>
    at === 0 ? each : { ...each, end: 'term' },
  );
  const steps = stepsOf(messages).flatMap((step): TimedStep[] => {
    const { handling: _, ...rest } = step;
    return step.kind === 'term' ? [step, { ...rest, kind: 'ack' }] : [step];
  });
  expect(pointsOf(baselineOf(messages, { steps }), 'loseAck').map(({ nth }) => nth)).toContain(1);
});

it('equal requests each have the time of their own handler', () => {
  const frames = [900, 100, 100].flatMap((workMs, at): TimedStep[] => {
    const step = {
      service: 'shop',
      subject: 'ask',
      subscription: 'ask',
      label: 'a',
      isLost: false,
    };
    const receivedMs = 1_000 * at;
    return [
      { ...step, kind: 'request', atMs: receivedMs },
      { ...step, kind: 'reply', atMs: receivedMs + workMs, handling: { receivedMs, workMs } },
    ];
  });
  const points = pointsOf(baselineOf([], { steps: withOccurrences(frames) }), 'disconnect');
  expect(points.map(({ nth }) => nth)).toEqual([2, 2, 3, 3]);
});

it.each([
  [2, [4, 5]],
  [1, [4]],
])('with %i kinds, the messages from %j on overtake a redelivery', (kinds, holds) => {
  const baseline = baselineOf(work([20, 20], 'serial', (at) => at % kinds));
  const points = pointsOf(baseline, 'killBeforeAck');
  expect(points.flatMap(({ hold = 0 }) => (hold > 0 && hold < 9 ? hold : []))).toEqual(holds);
});

it('newer messages also overtake one of each kind whose handler has begun, at each of its kills', () => {
  const baseline = baselineOf(work([20, 20], 'serial', (at) => at % 2));
  const held = pointsOf(baseline, 'randomKill').filter(({ hold = 0 }) => hold > 0 && hold < 9);
  const delaysAt = (subject: string, hold: number): number[] =>
    held.flatMap((each) =>
      each.subject === subject && each.hold === hold ? parseInt(each.delay!) : [],
    );
  expect(delaysAt('in.created', 4)).toEqual([1, 4, 9, 14, 19]);
  expect(delaysAt('in.paid', 5)).toEqual([1, 3, 8, 13, 18]);
  expect(held).toHaveLength(10);
});

it('a handler gets a kill at its start also if all later messages wait anyway', () => {
  const baseline = { ...baselineOf(work([200, 200], 'serial', () => 0)), sentByTest: 4 };
  expect(pointsOf(baseline, 'randomKill').map(({ delay }) => delay)).toContain('1ms');
});

it('a partition that meets two kinds in hand stands for neither', () => {
  const baseline = baselineOf(work([20, 20], 'serial', (at) => Number(at === 2)));
  expect(sourcesLeftOut(baseline)).toEqual([
    'a partition during the work on in.created and in.paid',
  ]);
});

describe('two messages of different kinds', () => {
  const withFrames = (
    secondMs: number,
    ...frames: Pick<TimedStep, 'kind' | 'subject'>[]
  ): Baseline => {
    const messages = [
      { subject: 'in.created', receivedMs: 0, ackedMs: 100 },
      { subject: 'in.paid', receivedMs: secondMs, ackedMs: secondMs + 100 },
    ];
    const added = frames.map((frame, at) => ({
      ...frame,
      service: 'shop',
      label: 'a',
      atMs: 61 + at,
      isLost: false,
    }));
    const steps = [...stepsOf(messages), ...added].sort((one, other) => one.atMs - other.atMs);
    return baselineOf(messages, { steps });
  };

  it.each([
    [60, 1],
    [200, 0],
  ])('that are %i ms apart leave %i publish in doubt', (ms, count) => {
    expect(mixedPublishes(withFrames(ms, { kind: 'publish', subject: 'out' }))).toHaveLength(count);
  });

  it('with a mapped publish get a point that no core message can take', () => {
    const baseline = withFrames(
      200,
      { kind: 'publish', subject: 'old.progress' },
      { kind: 'publish', subject: 'old.out' },
      { kind: 'publishAck', subject: 'old.out' },
    );
    expect(pointsOf(baseline, 'losePublish')).toMatchObject([{ subject: 'old.out', nth: 1 }]);
  });
});

it.each([
  [['POST.a', 'POST.a', 'POST.a'], [2], []],
  [['POST.a', 'POST.a', 'PUT.a'], [2], ['PUT']],
  [['GET.a', 'POST.a', 'PUT.a', 'PATCH.a', 'GET.a'], [2, 3, 4], ['GET']],
])('of the requests %j, %j arrive in a partition, and %j are named', (routes, numbers, named) => {
  const sends = routes.map((route) => `http.${route}`);
  const steps = sends.flatMap((subject, atMs): TimedStep[] => {
    const step = {
      service: 'shop',
      subject,
      subscription: 'http.>',
      label: `request ${atMs}`,
      atMs,
      isLost: false,
    };
    return [
      { ...step, kind: 'request' },
      { ...step, kind: 'reply', handling: { receivedMs: atMs, workMs: 0 } },
    ];
  });
  const baseline = { ...baselineOf([], { steps }), sends, sentByTest: sends.length };
  const points = pointsOf(baseline, 'partition').filter(({ amidMessages }) => amidMessages);
  expect(points.map(({ hold }) => hold)).toEqual(numbers);
  const tested = new Set(numbers.map((number) => whileCutOff(steps[2 * number - 2]!, number)));
  expect(requestsLeftOut(baseline, tested)).toEqual(
    named.map((method): unknown =>
      expect.stringMatching(`^a new request to http.${method}.* is disconnected$`),
    ),
  );
});

it('each HTTP port of a service gets a point on a route that they share', () => {
  const steps = [1, 1, 1, 1, 2, 1].flatMap((door, atMs): TimedStep[] => {
    const route = { service: 'shop', subject: 'http.POST.hook', subscription: 'http.>' };
    const step = { ...route, door, label: `request ${atMs}`, atMs, isLost: false };
    return [
      { ...step, kind: 'request' },
      { ...step, kind: 'reply', handling: { receivedMs: atMs, workMs: 0 } },
    ];
  });
  const baseline = baselineOf([], { steps });
  expect(pointsOf(baseline, 'loseReply').map(({ nth }) => nth)).toEqual([2, 5, 6]);
  expect(kindsMissingIn(steps.slice(-2), baseline.services[0]!, [])).toEqual([
    'http.> on its HTTP port 2',
  ]);
});

it.each<[kinds: string, ms: number, subject: string, nth: number, holds: unknown[]]>([
  ['a b a b a b', 1, 'in.b', 3, [0]],
  ['a b a b a b', 1, 'in.a', 3, [undefined, 0]],
  ['a b a b a b', 30, 'in.b', 3, [undefined]],
  ['a b a b a b', 30, 'in.a', 3, [undefined]],
])(
  'a service may collect %s, %i ms apart, so the kills in %s %i have the holds %j',
  (kinds, ms, subject, nth, holds) => {
    const messages = kinds.split(' ').map((kind, at) => {
      return { subject: `in.${kind}`, receivedMs: ms * at, ackedMs: Math.max(ms, 20) * at + 20 };
    });
    const last = pointsOf(baselineOf(messages), 'randomKill').filter(
      (point) => point.subject === subject && point.nth === nth,
    );
    expect([...new Set(last.map(({ hold }) => hold))]).toEqual(holds);
  },
);

it('SIGTERM also comes late in a handler, which may begin with a pause', () => {
  const points = pointsOf(baselineOf(work([200, 200], 'serial', () => 0)), 'sigterm');
  expect(points.map(({ delay }) => delay)).toContain('180ms');
});

it('a crash is followed by a new message of each kind that the test has left, in drawn orders', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createPrng(seed);
    const kinds = Array.from({ length: 10 }, (_, at) => (at < 2 ? at : prng.below('kind', 2)));
    const messages = work([20, 20], 'serial', (at) => kinds[at]!);
    const baseline = { ...baselineOf(messages), sentSingly: prng.pick('singly', [0, 10]) };
    const points = pointsOf(baseline, 'killBeforeAck', 'randomKill');
    for (const { fault, subject, nth, hold = 10 } of points) {
      const own = messages.indexOf(messages.filter((each) => each.subject === subject)[nth! - 1]!);
      if (fault === 'randomKill' && hold === 0 && own === kinds.lastIndexOf(kinds[own]!)) continue;
      const from = (at: number): Set<number> => new Set(kinds.slice(at));
      expect(hold, `seed ${seed}`).toBeGreaterThan(Math.min(own + 1, 9));
      expect(from(hold - 1), `seed ${seed}`).toEqual(from(Math.min(own + 1, 9)));
    }
  }
});

it('a publish is followed by the last message of the kind that is at work', () => {
  const messages = work([40, 40], 'serial');
  const publishes = messages.map(({ beganMs }) => ({ ...PUBLISH, label: '', atMs: beganMs + 9 }));
  const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
  const baseline = { ...baselineOf(messages, { steps }), sentSingly: 10 };
  expect(pointsOf(baseline, 'killBeforePublish').map(({ hold }) => hold)).toEqual([
    ...alsoOvertaken([5, 10], [3, 8]),
    10,
    10,
  ]);
});

const AMID_NEWER = [
  'killBeforeAck 1: 3',
  'killBeforeAck 1: 1',
  'killBeforeAck 1: 2',
  'killBeforeAck 2: 2',
  'killBeforeAck 3: 1',
  'killBeforeAck 1: 3, due',
  'randomKill 1: 3',
  'randomKill 1: 1',
  'randomKill 2: 1',
  'randomKill 3: 1',
];
const BATCH = [100, 100, 100, 100, 100];

it.each<[string, number[], Partial<KnownService>, object, unknown]>([
  ['in a batch', BATCH, {}, {}, AMID_NEWER],
  ['side by side', [20, 60, 200, 400, 300], {}, {}, AMID_NEWER],
  ['in turn', [100, 200, 300, 400, 500], {}, {}, AMID_NEWER.filter((each) => each.includes(' 1:'))],
  ['before the next one comes', [0.5, 1.5, 2.5, 3.5, 4.5], {}, {}, []],
  ['in a batch of two', [100, 100], {}, {}, []],
  ['in a batch, with siblings', BATCH, { hasSiblings: true }, {}, []],
  ['in a batch, without help', BATCH, {}, { redelivery: 'ackWait' }, []],
  [
    'in a batch after one from before the start',
    BATCH,
    { sentBefore: 1 },
    {},
    expect.arrayContaining(['killBeforeAck 2: 2, due', 'randomKill 2: 2']),
  ],
])('a redelivery amid newer messages that end %s', (_, acksMs, service, arm, planned) => {
  const messages = acksMs.map((ackedMs, at) => ({ subject: 'in.a', receivedMs: at, ackedMs }));
  const options = { ...optionsOf('killBeforeAck', 'randomKill'), arm, extraPoints: 25 };
  const { trials } = planSearch(baselineOf(messages, service), options);
  const found = trials.flatMap(({ point: { fault, nth, hold, amidNewer, dueAtStart } }) => {
    if (amidNewer === undefined) return [];
    expect(hold).toBe(nth! + 1);
    return `${fault} ${nth!}: ${amidNewer}${dueAtStart === true ? ', due' : ''}`;
  });
  expect(found).toEqual(planned);
});

it.each([
  ['the second', [100, 1.5, 100, 100, 100, 100], [2]],
  ['the first', [0.5, 100, 100, 100, 100, 100], [3]],
  ['two, slowly,', [20, 20, 1_000, 1_000, 1_000, 1_000], [2, 4]],
])('if %s of its messages ends early, a redelivery also begins the batch', (_, acksMs, holds) => {
  const messages = acksMs.map((ackedMs, at) => ({ subject: 'in.a', receivedMs: at, ackedMs }));
  const options = { ...optionsOf('killBeforeAck'), extraPoints: 25 };
  const points = planSearch(baselineOf(messages), options).trials.map(({ point }) => point);
  const due = points.filter(({ amidNewer, dueAtStart }) => amidNewer !== undefined && dueAtStart);
  expect(due.map(({ hold }) => hold)).toEqual(expect.arrayContaining(holds));
});

it('a last batch that waits for its timer does not hide the full ones', () => {
  const acksMs = [30, 30, 30, 60, 60, 60, 300, 300];
  const messages = acksMs.map((ackedMs, at) => ({ subject: 'in.a', receivedMs: at, ackedMs }));
  const { trials } = planSearch(baselineOf(messages), {
    ...optionsOf('killBeforeAck'),
    extraPoints: 25,
  });
  const places = trials.flatMap(({ point }) => (point.amidNewer === undefined ? [] : point.nth));
  expect([...new Set(places)]).toEqual([1, 2, 4, 5]);
});

it('the acks of another consumer do not hide a batch', () => {
  const messages = [300, 360, 420, 480].map((ackedMs, at) => ({
    subject: 'in.a',
    receivedMs: at,
    ackedMs,
  }));
  const others = [80, 160, 240, 320].map((ackedMs) => ({
    subject: 'log.a',
    receivedMs: ackedMs - 1,
    ackedMs,
  }));
  const steps = [
    ...stepsOf(messages),
    ...stepsOf(others).map((step) => ({ ...step, stream: 'LOG', label: `LOG #${step.seq!}` })),
  ].sort((one, other) => one.atMs - other.atMs);
  const options = { ...optionsOf('randomKill'), extraPoints: 25 };
  const { trials } = planSearch(baselineOf(messages, { steps }), options);
  expect(trials.filter(({ point }) => point.amidNewer === 1)).toHaveLength(2);
});

it('a batch of dead letters gets a redelivery amid newer messages', () => {
  const messages = BATCH.map((ackedMs, at) => ({
    subject: 'in.a',
    receivedMs: at,
    ackedMs,
    end: 'term' as const,
  }));
  const options = { ...optionsOf('killBeforeTerm'), extraPoints: 25 };
  const { trials } = planSearch(baselineOf(messages), options);
  expect(trials.flatMap(({ point }) => point.amidNewer ?? [])).toEqual([3, 1, 2, 2, 1, 3]);
});

it('a quick path gets a kill with its message due at the start, and is followed by a shutdown', () => {
  const baseline = baselineOf(
    work([20, 20], 'serial', () => 0).map((each, at) =>
      at === 6 ? { ...each, end: 'term' } : each,
    ),
  );
  const { trials } = planSearch(baseline, optionsOf('killBeforeTerm'));
  expect(trials.map(({ point }) => point.dueAtStart)).toEqual([undefined, true]);
  const idle = pointsOf(baseline, 'sigterm').findLast(({ at }) => at === 'idle');
  expect(idle).toMatchObject({ nth: 7, hold: 8 });
});

it('a message of a rare kind is the first after a start', () => {
  const messages = work([20, 20], 'serial', () => 0).map((each, at) =>
    at === 5 ? { ...each, subject: 'in.refund' } : each,
  );
  const down = pointsOf(baselineOf(messages), 'sigterm').filter(
    ({ at, amidMessages }) => at === 'idle' && amidMessages !== true,
  );
  expect(down.map(({ hold }) => hold)).toEqual([4, 7, 6, 7]);
});

it('an idle service gets SIGTERM early and after each kind, with and without messages', () => {
  const points = pointsOf(baselineOf(work([20, 20], 'serial')), 'sigterm');
  const idle = points.filter(({ at, quiet }) => at === 'idle' && quiet === undefined);
  expect(idle.map(({ nth, hold, amidMessages = false }) => [nth, hold, amidMessages])).toEqual([
    [3, 4, false],
    [6, 7, false],
    [3, 4, true],
    [6, 7, true],
  ]);
});

it('a consumer expires where the next message is one for it', () => {
  const messages = work([20, 20], 'serial');
  const steps = stepsOf(messages).map((step) =>
    step.subject === 'in.created' && step.kind === 'delivery'
      ? { ...step, kind: 'request' as const }
      : step,
  );
  const points = pointsOf(
    baselineOf(messages, { steps, expiriesMs: new Map([['IN.books', 5_000]]) }),
    'partition',
  );
  expect(points.findLast(({ at }) => at !== 'test')).toMatchObject({ at: 'idle', nth: 6, hold: 7 });
});

describe('a second consumer gets the sixth message and the tenth', () => {
  const messages = work([20, 20], 'serial', (at) => Number(at === 5 || at === 9));
  const steps = stepsOf(messages).map((step) =>
    step.subject === 'in.paid' ? { ...step, consumer: 'refunds' } : step,
  );
  const expiriesMs = new Map([['IN.refunds', 5_000]]);
  const baseline = {
    ...baselineOf(messages, { steps, expiriesMs }),
    streams: [{ ...STREAM, isReplicated: true, hasReplicatedConsumer: true }],
  };

  it('it expires before one of its own', () => {
    expect(pointsOf(baseline, 'partition').findLast(({ at }) => at !== 'test')).toMatchObject({
      at: 'idle',
      hold: 6,
    });
  });

  it('it steps down while idle after its first one, if another service passes that on', () => {
    const sends = messages.map(() => 'front');
    const point = pointsOf({ ...baseline, sends }, 'consumerStepDown').at(-1);
    expect(point).toMatchObject({ at: 'idle', nth: 6, hold: 10 });
  });

  it('it steps down during its own work', () => {
    const own = pointsOf(baseline, 'consumerStepDown').filter(({ consumer }) => consumer);
    expect(own).toMatchObject([{ consumer: 'books' }, { stream: 'IN', consumer: 'refunds' }]);
  });

  it('it steps down after its first one, which may have created it', () => {
    const point = pointsOf(baseline, 'consumerStepDown').at(-1);
    expect(point).toMatchObject({ stream: 'IN', at: 'idle', hold: 7 });
  });

  it.each<[ServiceFault, (string | undefined)[]]>([
    ['serverRestart', ['own', 'other']],
    ['rollingRestart', [undefined]],
  ])(
    '%s comes again after its first one, unless no later one shows that it works',
    (fault, servers) => {
      const lateIn = (own: Baseline): FaultPoint[] =>
        pointsOf(own, fault).filter(({ nth }) => nth! > 3);
      expect(lateIn(baseline)).toEqual(
        servers.map((server) => ({ fault, service: 'shop', at: 'idle', nth: 6, hold: 7, server })),
      );
      const shorter = steps.filter(({ seq }) => seq !== 10);
      expect(lateIn(baselineOf(messages.slice(0, 9), { steps: shorter }))).toEqual([]);
    },
  );

  it('a pass names it if it had no message before a fault of a server', () => {
    const before = steps.filter(({ seq }) => seq! < 6);
    expect(sourcesMet({ fault: 'rollingRestart' }, baseline, before)).toEqual({
      tested: ['rollingRestart after shop has had a message of books: IN'],
      notTested: ['rollingRestart after shop has had a message of refunds: IN'],
    });
  });

  it('an idle SIGTERM follows its first one, also if another service has sent that', () => {
    const sends = messages.map(() => 'front');
    const idle = pointsOf({ ...baseline, sends }, 'sigterm').filter(({ at }) => at === 'idle');
    expect(idle).toContainEqual({
      fault: 'sigterm',
      service: 'shop',
      at: 'idle',
      nth: 6,
      hold: 10,
    });
  });

  it('it steps down as late if its first one is an early message that waited for it', () => {
    const sends = ['in.paid', ...messages.map(({ subject }) => subject).toSpliced(5, 1)];
    const point = pointsOf({ ...baseline, sends }, 'consumerStepDown').at(-1);
    expect(point).toMatchObject({ at: 'idle', hold: 7 });
  });

  it.each([
    [{ fault: 'consumerStepDown', stream: 'IN' }, 'refunds of IN after its first message'],
    [{ fault: 'partition', service: 'shop', at: 'idle' }, 'the expiry of the consumer IN.refunds'],
  ] as const)('a pass names it if %j has missed it', (point, text) => {
    const missed = missedConsumers(point, baseline, proved(''), {});
    expect(missed.at(-1)).toContain(text);
    expect(missedConsumers(point, baseline, { ...proved(''), tested: missed }, {})).toEqual([]);
  });
});

it.each([
  [false, [undefined]],
  [true, [undefined, 'mail']],
])('a second service that is late (%s) gets a rolling restart of its own', (isLate, services) => {
  const baseline = baselineOf(work([20, 20], 'serial'), {}, { name: 'mail', isLate });
  expect(pointsOf(baseline, 'rollingRestart').map(({ service }) => service)).toEqual(services);
});

it('a stream that only a late service uses steps down only during its work', () => {
  const messages = work([20, 20], 'serial');
  const steps = stepsOf(messages).map((step) => ({ ...step, stream: 'OUT' }));
  const streams = [{ ...STREAM, name: 'OUT', isReplicated: true, hasReplicatedConsumer: false }];
  const baseline = { ...baselineOf(messages, {}, { name: 'mail', isLate: true, steps }), streams };
  expect(pointsOf(baseline, 'streamStepDown')).toMatchObject([{ service: 'mail' }]);
});

describe('the extra points', () => {
  const drawn = (seed: number): Handled[] => {
    const prng = createPrng(seed);
    return Array.from({ length: prng.between('count', 1, 40) }, (_, at) => ({
      subject: prng.pick('kind', ['in.created', 'in.paid', 'in.sent']),
      receivedMs: 30 * at,
      ackedMs: 30 * at + prng.between('time', 1, 25),
    }));
  };
  const acksOf = (points: readonly FaultPoint[]): Set<string> =>
    new Set(points.map(({ subject, nth }) => `${subject} ${nth}`));

  it.each(['killBeforeAck', 'killAfterAck', 'loseAck'] as const)(
    'bring %s to each ack, or the plan lists it, for drawn tests',
    (fault) => {
      for (let seed = 1; seed <= 50; seed++) {
        const [messages, extraPoints] = [drawn(seed), seed % 30];
        const baseline = baselineOf(messages);
        const { trials, beyondLimit } = planSearch(baseline, { ...optionsOf(fault), extraPoints });
        const aimed = pointsOf(baseline, fault);
        const points = trials.map(({ point }) => point);
        expect(points.slice(0, aimed.length)).toEqual(aimed);
        for (const isDue of fault === 'killBeforeAck' ? [undefined, true] : [undefined]) {
          const own = (all: readonly FaultPoint[]): FaultPoint[] =>
            all.filter(({ dueAtStart }) => dueAtStart === isDue);
          const extra = own(points.slice(aimed.length));
          expect(extra.length).toBe(Math.min(extraPoints, messages.length));
          expect(acksOf([...extra, ...own(beyondLimit)]).size).toBe(messages.length);
        }
      }
    },
  );

  it('lose each publish of a handler, and none of a relay', () => {
    const messages = work([20, 20], 'serial', () => 0);
    const lostAt = (afterAckMs: number): number[] => {
      const publishes = messages.map(({ ackedMs }, at): TimedStep => {
        const fields = { label: `out ${at}`, subject: 'in.out', atMs: ackedMs + afterAckMs };
        return { service: 'shop', kind: 'publish', isLost: false, ...fields };
      });
      const steps = [...stepsOf(messages), ...publishes].sort((a, b) => a.atMs - b.atMs);
      const options = { ...optionsOf('losePublish'), extraPoints: 25 };
      const { trials } = planSearch(baselineOf(messages, { steps }), options);
      return trials.flatMap(({ point, goal }) => (goal.isExtra === true ? point.nth! : []));
    };
    expect([lostAt(-5), lostAt(5)]).toEqual([[1, 2, 3, 4, 5, 6, 7, 8, 9, 10], []]);
  });

  it.each([
    ['one by one', 100, 4],
    ['together', 1, 5],
  ])('lose the publishes of requests that come %s', (_, everyMs, count) => {
    const steps = Array.from({ length: 5 }, (_, at): TimedStep[] => {
      const receivedMs = at * everyMs;
      const request = { service: 'shop', label: `ask ${at}`, subject: 'ask', isLost: false };
      return [
        { ...request, kind: 'request', subscription: 'ask', atMs: receivedMs },
        { ...request, kind: 'publish', subject: 'in.out', atMs: receivedMs + 10 },
        {
          ...request,
          kind: 'reply',
          subscription: 'ask',
          atMs: receivedMs + 20,
          handling: { receivedMs, workMs: 20 },
        },
      ];
    })
      .flat()
      .sort((one, other) => one.atMs - other.atMs);
    const options = { ...optionsOf('losePublish'), extraPoints: 25 };
    const { trials } = planSearch(baselineOf([], { steps }), options);
    expect(trials.filter(({ goal }) => goal.isExtra === true)).toHaveLength(count);
  });

  it('kill the reader of an ordered consumer at each publish, though it answers a health check', () => {
    const own = { service: 'shop', isLost: false };
    const health = { ...own, label: 'health', subject: 'health', subscription: 'health' };
    const steps: TimedStep[] = [
      { ...health, kind: 'request', atMs: 0 },
      { ...health, kind: 'reply', atMs: 1, handling: { receivedMs: 0, workMs: 1 } },
      ...[1, 2, 3, 4].flatMap((seq): TimedStep[] => [
        { ...own, ...deliveryOf(seq), atMs: 10 * seq },
        { ...own, kind: 'publish', label: `out ${seq}`, subject: 'in.out', atMs: 10 * seq + 1 },
      ]),
    ];
    const options = { ...optionsOf('killAfterPublish'), extraPoints: 25 };
    const { trials } = planSearch({ ...baselineOf([], { steps }), sentByTest: 5 }, options);
    expect(trials.filter(({ goal }) => goal.isExtra === true)).toHaveLength(4);
  });

  it('kill after each ack once more, before the next message that was prefetched', () => {
    const options = { ...optionsOf('killAfterAck'), extraPoints: 25 };
    const { trials } = planSearch(baselineOf(work([20, 20], 'serial')), options);
    const held = trials.filter(({ goal, point }) => goal.isExtra === true && point.hold !== 0);
    expect(held.map(({ point }) => point.hold)).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  it.each([
    ['killBeforeAck', 'serial'],
    ['killBeforePublish', 'serial'],
    ['killAfterPublish', 'serial'],
    ['killAfterPublish', 'overlapping'],
  ] as const)('let all later messages overtake each %s of %s handlers', (fault, order) => {
    const messages = work([50, 50], order, () => 0);
    const publishes = messages.map(({ beganMs }, at): TimedStep => {
      const fields = { label: `out ${at}`, subject: 'in.out', atMs: beganMs + 25 };
      return { service: 'shop', kind: 'publish', isLost: false, ...fields };
    });
    const steps = [...stepsOf(messages), ...publishes].sort((one, other) => one.atMs - other.atMs);
    const options = { ...optionsOf(fault), extraPoints: 25 };
    const { trials } = planSearch(baselineOf(messages, { steps }), options);
    const held = trials.filter(({ goal, point }) => goal.isExtra === true && point.hold !== 0);
    const plain = held.filter(({ point }) => point.amidNewer === undefined);
    expect(plain.map(({ point }) => [point.nth, point.hold])).toEqual(
      messages.slice(1).map((_, at) => [at + 1, at + 2]),
    );
  });

  it('cannot fall between messages that the test has not sent', () => {
    const baseline = baselineOf(work([20, 20], 'serial'));
    expect(gapsLeftOut(baseline)).toEqual([]);
    expect(gapsLeftOut({ ...baseline, sends: [] })).toEqual([
      expect.stringContaining('between two messages of IN that come together'),
    ]);
  });

  it('kill an importer at each publish, but no relay that the test may wake', () => {
    const steps = Array.from({ length: 10 }, (_, at): TimedStep => {
      const fields = { label: `out ${at}`, subject: 'in.out', atMs: at };
      return { service: 'shop', kind: 'publish', isLost: false, ...fields };
    });
    const counts = [0, 10].map((sentByTest) => {
      const options = { ...optionsOf('killBeforePublish'), extraPoints: 25 };
      const { trials } = planSearch({ ...baselineOf([], { steps }), sentByTest }, options);
      return trials.filter(({ goal }) => goal.isExtra === true).length;
    });
    expect(counts).toEqual([10, 0]);
  });

  it('go by their message, and are not tried again at another', () => {
    const baseline = baselineOf(work([20, 20], 'serial'));
    const { trials } = planSearch(baseline, { ...optionsOf('loseAck'), extraPoints: 25 });
    const isRepeatedAfter = (proof: Proof): boolean => {
      const attempts = attemptsAt(trials.at(-1)!, baseline, true);
      expect(attempts.next().value).toMatchObject({ expected: { aim: 'either' } });
      return !attempts.next({ failure: null, proof, trial: { elapsedMs: 1 } } as never).done;
    };
    expect([missed('unreached', ''), missed('late', '')].map(isRepeatedAfter)).toEqual([
      false,
      true,
    ]);
  });

  it('wait for their own frame once, if the count has led to another', () => {
    const baseline = baselineOf(work([20, 20], 'serial'));
    const { trials } = planSearch(baseline, { ...optionsOf('loseAck'), extraPoints: 25 });
    const attempts = attemptsAt(trials.at(-1)!, baseline, true);
    const proof = { ...proved(''), metAnotherFrame: true };
    const run = { failure: null, proof, trial: { elapsedMs: 1 } } as never;
    const aims = [attempts.next(), attempts.next(run), attempts.next(run)];
    expect(aims.map(({ value }) => value?.expected.aim)).toEqual(['either', 'message', undefined]);
  });
});

describe('the result', () => {
  function resultOf(
    baseline: Baseline,
    options: PlanOptions,
    proofOf: (point: FaultPoint) => Proof,
    ignore: string[] = [],
  ) {
    const plan = planSearch(baseline, options);
    const coverage = new Coverage(baseline, plan, { ...options, ignore });
    for (const { point, goal } of plan.trials) {
      const proof = proofOf(point);
      const outcome = proof.miss === null ? 'passed' : 'undecided';
      const trial = {
        point,
        outcome,
        reached: true,
        observed: proof.text,
        recoveryMs: 1,
        exits: 0,
        earlyRedeliveries: 0,
      } as Trial;
      coverage.add({ trial, proof, arm: {}, failure: null, baseline: null }, goal);
    }
    const lines = resultLines(coverage, 'a server', 0);
    return { outcome: coverage.decision.outcome, first: lines[0], last: lines.at(-1), lines };
  }
  const slow = work([20, 20], 'serial');
  const done = (): Proof => missed('handlerDone', 'it was done');

  it('names merged subjects, and the kinds that no outage was followed by', () => {
    const messages = slow.map((each, at) => ({ ...each, subject: `${each.subject}.${at}` }));
    const later = stepsOf(messages.slice(-1));
    const { last } = resultOf(baselineOf(messages), optionsOf('serverRestart'), () => ({
      ...proved(''),
      later,
    }));
    expect(last).toContain('; a difference among the subjects of in.created.* and in.paid.*;');
    expect(last).toContain('new messages of in.created.* after serverRestart');
  });

  it('tells two rows apart that differ only in the messages that wait', () => {
    const coverage = new Coverage(baselineOf(slow), null, {
      ...optionsOf('partition'),
      ignore: [],
    });
    for (const hold of [4, 10]) {
      const trial = {
        point: { fault: 'partition', hold },
        outcome: 'passed',
        reached: true,
        recoveryMs: 1,
      };
      coverage.add({ trial, proof: proved(''), failure: null } as never, null);
    }
    expect(resultLines(coverage, 'a server', 0).join()).toMatch(/1, hold 4\).*1, hold 10\)/);
  });

  it.each([
    [[1, 9_999], undefined],
    [
      [12_000, 1, 44_000],
      'it took 10 s or more to work again at 2 points, up to 44 s after partition (receive 3)',
    ],
  ])('sums up the recoveries of %j ms', (times, line) => {
    const coverage = new Coverage(baselineOf(slow), null, {
      ...optionsOf('partition'),
      ignore: [],
    });
    for (const [at, recoveryMs] of times.entries()) {
      const point = { fault: 'partition', nth: at + 1 };
      const trial = { point, outcome: 'passed', reached: true, recoveryMs };
      coverage.add({ trial, proof: proved(''), failure: null } as never, null);
    }
    expect(resultLines(coverage, 'a server', 0).find((each) => each.startsWith('it took'))).toBe(
      line,
    );
  });

  it('does not name a situation that another trial has made', () => {
    const { last } = resultOf(baselineOf(slow), optionsOf('killBeforeAck'), ({ subject }) =>
      subject === 'in.paid' ? proved('', ['rain', 'snow']) : { ...proved(''), tested: ['rain'] },
    );
    expect(last).toContain('snow');
    expect(last).not.toContain('rain');
  });

  it('names a kind whose work no partition meets', () => {
    const { last } = resultOf(baselineOf(slow), optionsOf('partition'), () => proved(''));
    expect(last).toContain('a partition during the work on in.paid;');
  });

  it('names a kind that followed the faults in its own handler, but not those in another', () => {
    const { last } = resultOf(baselineOf(slow), optionsOf('killBeforeAck'), ({ subject }) => ({
      ...proved(''),
      later: stepsOf(slow.slice(subject === 'in.created' ? 4 : 9)),
    }));
    expect(last).toContain('new messages of in.created after the fault in 3 trials;');
  });

  it('does not take a later message for one of a pattern that matches it too', () => {
    const messages = slow.map((each, at) => (at < 5 ? { ...each, subject: `in.${at}` } : each));
    const later = stepsOf(messages.slice(-1));
    const { last } = resultOf(baselineOf(messages), optionsOf('serverRestart'), () => ({
      ...proved(''),
      later,
    }));
    expect(last).toContain('new messages of in.* after serverRestart');
  });

  it('names overlapping publishes, those of a timer, and the sources beyond the third', () => {
    const messages = work([40, 40], 'overlapping');
    const step = { service: 'shop', label: '', isLost: false } as const;
    const publishes = [...messages.map(({ beganMs }) => beganMs + 1), 900].map(
      (atMs) => ({ ...step, kind: 'publish', subject: 'out', atMs }) as const,
    );
    const requests = ['one', 'two', 'three'].map(
      (subject) =>
        ({ ...step, kind: 'request', subject, subscription: subject, atMs: 950 }) as const,
    );
    const steps = [...stepsOf(messages), ...publishes, ...requests].sort(
      (one, other) => one.atMs - other.atMs,
    );
    const lastOf = (own: typeof steps): string | undefined =>
      resultOf(baselineOf(messages, { steps: own }), optionsOf('partition'), () => proved('')).last;
    expect(lastOf(steps)).toMatch(/some publishes on out \(not all.*during the work on three/);
    expect(lastOf(steps.filter(({ atMs }) => atMs !== 900))).toContain(
      "some of a handler's publishes on out",
    );
  });

  it('a watch that only the start reads gets no partition, and prevents none', () => {
    const messages = work([1, 1], 'serial', () => 0);
    const own = stepsOf(messages);
    const watched = { ...own[0]!, stream: 'KV_S', subject: '$KV.S.key', label: 'key', atMs: -9 };
    const baseline = baselineOf(messages, { steps: [watched, ...own], readyMs: -1 });
    expect(pointsOf(baseline, 'partition').map(({ stream, at }) => stream ?? at)).toEqual([
      'IN',
      'ready',
      'test',
    ]);
    expect(resultOf(baseline, optionsOf('partition'), () => proved('')).last).toMatch(
      /a partition during the work on [^;]*KV/,
    );
  });

  it('has a partition for each consumer, and names those beyond the third source', () => {
    const steps = [
      ...['books', 'refunds', 'audit'].flatMap((consumer) =>
        stepsOf(slow).map((step) => ({ ...step, consumer })),
      ),
      ...stepsOf(slow).map((step) => ({ ...step, stream: 'MAIL' })),
    ];
    const baseline = baselineOf(slow, { steps });
    expect(
      pointsOf(baseline, 'partition').map(({ consumer, stream, at }) => consumer ?? stream ?? at),
    ).toEqual(['books', 'MAIL', 'refunds', 'ready', 'test', 'test']);
    expect(resultOf(baseline, optionsOf('partition'), () => proved('')).last).toContain(
      'a partition during the work on audit: IN',
    );
  });

  it.each([
    [5, { recoverWithin: '5s' }, true],
    [-5, { recoverWithin: '5s' }, false],
    [5, {}, false],
  ])('a publish %i ms after each ack, with %j, is named as not timed: %s', (ms, arm, isNamed) => {
    const publishes = slow.map(({ ackedMs }) => ({ ...PUBLISH, label: '', atMs: ackedMs + ms }));
    const steps = [...stepsOf(slow), ...publishes].sort((one, other) => one.atMs - other.atMs);
    const options = { ...optionsOf('losePublish'), arm, ignore: [] };
    const { notTested } = new Coverage(baselineOf(slow, { steps }), null, options);
    expect(notTested.join().includes('recoverWithin for a relay')).toBe(isNamed);
  });

  it('a reader of a durable is also moved to the leader that crashes', () => {
    const serversOn = (servers: number): unknown[] =>
      pointsOf({ ...baselineOf(slow), servers }, 'serverRestart').map(({ server }) => server);
    expect([3, 1].map((count) => serversOn(count).includes('leading'))).toEqual([true, false]);
  });

  it('names the last publish of a relay, which no redelivery would repeat', () => {
    const isNamed = (subject: string, afterAckMs: number): boolean => {
      const publishes = slow.map(({ ackedMs }) => ({
        ...PUBLISH,
        subject,
        label: '',
        atMs: ackedMs + afterAckMs,
      }));
      const steps = [...stepsOf(slow), ...publishes].sort((one, other) => one.atMs - other.atMs);
      const { last } = resultOf(baselineOf(slow, { steps }), optionsOf('killBeforePublish'), () =>
        proved(''),
      );
      return last!.includes('that no later work follows');
    };
    expect([isNamed('in.out', 5), isNamed('in.out', -5), isNamed('status', 5)]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('names what a function as a service lacks', () => {
    const baseline = baselineOf(work([400, 400], 'serial'), { isFunction: true });
    const { lines } = resultOf(baseline, optionsOf('randomKill'), () => proved(''));
    expect(lines.join('\n')).toContain('as a process (a function keeps its pid');
  });

  it('names how far apart its kills were, and a response that comes in parts', () => {
    const messages = work([400, 400], 'serial');
    const steps = stepsOf(messages).map((step) => ({ ...step, isStreamed: true }));
    const { last } = resultOf(baselineOf(messages, { steps }), optionsOf('randomKill'), () =>
      proved(''),
    );
    expect(last).toMatch(/between an HTTP status and the end.*less than 10[01] ms apart/);
  });

  it.each([
    [0, '(too quick)'],
    [99, '(mostly too quick, but up to 100 ms)'],
  ])('says why a handler met no signal, if one took %i ms more', (moreMs, why) => {
    const messages = work([1, 1], 'serial', () => 0);
    messages.at(-1)!.ackedMs += moreMs;
    expect(resultOf(baselineOf(messages), optionsOf('randomKill'), done).last).toContain(why);
  });

  it('excuses a delivery without an answer that is answered at once in later trials', () => {
    const once = { subject: 'in.a', receivedMs: 0, ackedMs: 0, end: null } as const;
    const again = { subject: 'in.a', receivedMs: 9, ackedMs: 10, again: { seq: 1, attempt: 2 } };
    const proofOf = ({ at }: FaultPoint): Proof => (at === 'work' ? proved('') : done());
    const baseline = baselineOf([once, again]);
    const options = { ...optionsOf('randomKill'), ignore: [] };
    const plan = planSearch(baseline, options);
    const coverage = new Coverage(baseline, plan, options);
    for (const { point, goal } of plan.trials) {
      const proof = proofOf(point);
      const outcome = proof.miss === null ? 'passed' : 'undecided';
      const trial = { point: { ...point, delay: '1ms' }, outcome } as Trial;
      coverage.add({ trial, proof, arm: {}, failure: null, baseline: null }, goal);
    }
    expect([plan.trials.length > 1, coverage.decision.outcome]).toEqual([true, 'passed']);
  });

  it('names a point for which the first message had to stand in', () => {
    const options = { ...optionsOf('killBeforeTerm'), ignore: [] };
    const coverage = new Coverage(baselineOf(slow), null, options);
    const trial = { point: { fault: 'killBeforeTerm', nth: 1 }, outcome: 'passed' } as Trial;
    const run = { trial, proof: proved(''), arm: {}, failure: null, baseline: null };
    coverage.add(run, { points: [{ nth: 2 }, { nth: 3 }] }, { replaced: { nth: 3 } });
    expect(coverage.notTested).toContain('killBeforeTerm (term 3), which was not reached');
  });

  it.each([
    ['passes', 'passed', false, 'passed'],
    ['passes beside a gap', 'passed', true, 'undecided'],
    ['tests nothing', 'missed', false, 'undecided'],
    ['times out', 'timedOut', false, 'undecided'],
  ])('a further trial that %s', (_, further, hasGap, outcome) => {
    const options = { ...optionsOf('killBeforeAck'), ignore: [] };
    const plan = planSearch(baselineOf(slow), options);
    const coverage = new Coverage(baselineOf(slow), plan, options);
    const runOf = (point: FaultPoint, end: string) => ({
      trial: { point, outcome: end === 'passed' ? 'passed' : 'undecided' } as Trial,
      proof: end === 'missed' ? missed('noEffect', '') : proved(''),
      failure: end === 'timedOut' ? ({} as never) : null,
      arm: {},
      baseline: null,
    });
    const [first, last] = [
      plan.trials[0]!,
      plan.trials.findLast(({ goal }) => goal !== plan.trials[0]!.goal)!,
    ];
    for (const { point, goal } of plan.trials)
      coverage.add(runOf(point, hasGap && goal === last.goal ? 'missed' : 'passed'), goal);
    for (const end of ['passed', further])
      coverage.add(runOf(first.point, end), first.goal, { isFurther: true });
    expect(coverage.decision.outcome).toBe(outcome);
  });

  it.each([[[1, 3]], [[2, 3]]])('names the last of the points %j, if that was missed', (nths) => {
    const coverage = new Coverage(baselineOf(slow), null, {
      ...optionsOf('killAfterAck'),
      ignore: [],
    });
    const goal = { points: nths.map((nth) => ({ nth })) };
    for (const nth of [...nths, 1]) {
      const proof = nth === 3 ? missed('unreached', '') : proved('');
      const outcome = nth === 3 ? 'undecided' : 'passed';
      const trial = { point: { fault: 'killAfterAck', nth }, outcome } as Trial;
      coverage.add({ trial, proof, arm: {}, failure: null, baseline: null }, goal);
    }
    expect(coverage.notTested.filter((each) => each.includes('not reached'))).toEqual([
      'killAfterAck (ack 3), which was not reached',
    ]);
  });

  it.each([true, false])(
    'names the other instances unless a trial has tested them: %s',
    (isTested) => {
      const situation = 'work of the other instances of shop after a kill';
      const baseline = baselineOf(slow, { hasSiblings: true });
      const proof = { ...proved(''), tested: isTested ? [situation] : [] };
      const { lines } = resultOf(baseline, optionsOf('killAfterAck'), () => proof);
      expect(lines.join().includes(situation)).toBe(!isTested);
    },
  );

  it('does not take the one kill that meets a backlog for all kills of its handler', () => {
    const baseline = baselineOf(work([400, 330], 'serial'));
    const options = optionsOf('randomKill');
    const coverage = new Coverage(baseline, null, { ...options, ignore: [] });
    const { trials } = planSearch(baseline, options);
    const [first] = goalsWith({ hold: 0 }, [trials[0]!.goal]);
    for (const { point, goal } of [
      ...trials,
      { ...trials[0]!, goal: { ...first!, isRepeat: true } },
    ])
      coverage.add(
        { trial: { point, outcome: 'passed' }, proof: proved(''), failure: null } as never,
        goal,
      );
    expect(coverage.notTested.join()).toMatch(
      /10[01] ms apart \(the widest gap, in the handler of in.created/,
    );
  });

  it('counts the slowest handler for that distance', () => {
    const messages = work([40, 40], 'serial', () => 0);
    messages.at(-1)!.ackedMs += 500;
    const { last } = resultOf(baselineOf(messages), optionsOf('randomKill'), () => proved(''));
    expect(last).toMatch(/less than 50\d ms apart/);
  });

  it.each([
    ['services', { service: 'audit' }],
    ['consumers', { consumer: 'audit' }],
  ])('keeps two %s on one stream apart for that distance', (_, other) => {
    const messages = work([400, 400], 'serial', () => 0);
    const quicker = stepsOf(work([330, 330], 'serial', () => 0)).map((step) => ({
      ...step,
      ...other,
    }));
    const baseline =
      'service' in other
        ? baselineOf(messages, {}, { name: 'audit', steps: quicker })
        : baselineOf(messages, { steps: [...stepsOf(messages), ...quicker] });
    const { last } = resultOf(baseline, optionsOf('randomKill'), () => proved(''));
    expect(last).toMatch(/less than 10[01] ms apart/);
  });

  it('names a dependency until it has met a fault', () => {
    const baseline = { ...baselineOf(slow), dependencies: ['db', 'mail'] };
    const options = { ...optionsOf('loseDependencyRequest'), ignore: [] };
    const coverage = new Coverage(baseline, null, options);
    const firsts = baseline.dependencies.map((dependency) => {
      const point = { fault: 'loseDependencyRequest', dependency } as const;
      const trial = { point, outcome: 'passed' } as Trial;
      coverage.add(
        { trial, proof: proved(''), arm: {}, failure: null, baseline: null },
        { points: [point] },
      );
      return coverage.notTested.filter((text) => text.startsWith('a handler that fails'));
    });
    expect(firsts).toEqual([['a handler that fails because of mail'], []]);
  });

  it('leaves the limits of all searches to one last statement', () => {
    const options = { ...optionsOf('killBeforeAck'), extraPoints: 25 };
    const { last } = resultOf(baselineOf(slow), options, () => proved(''));
    expect(last!.split('; ')).toEqual([
      'not tested: any fault but killBeforeAck',
      "what no search can see (lockstep's docs/search.md#what-the-search-cannot-see)",
    ]);
  });

  it('names the latest kill after the frame of an extra point', () => {
    const options = { ...optionsOf('killAfterAck'), extraPoints: 25 };
    const baseline = baselineOf(work([20, 20], 'serial', () => 0));
    const { lines } = resultOf(baseline, options, ({ nth }) => ({
      ...proved(''),
      lagMs: nth === 5 ? 8.5 : 3,
    }));
    expect(lines.join()).toContain('a write less than 9 ms after an ack');
  });

  it('sums up the extra points, and names those without room or proof', () => {
    const options = { ...optionsOf('loseAck'), extraPoints: 5 };
    const baseline = baselineOf(work([20, 20], 'serial', () => 0));
    const { outcome, lines, last } = resultOf(baseline, options, ({ nth }) =>
      nth === 2 ? missed('unreached', '') : proved(''),
    );
    expect([outcome, lines[0]]).toEqual(['passed', 'passed at 6 fault points in 0 ms']);
    expect(lines[3]).toMatch(/^ +loseAck \(shop, 4 extra points\) +each with its proof/);
    expect(last).toContain('5 fault points at other messages of shop (raise extraPoints)');
    expect(last).toContain('1 fault point at other messages of shop (their trials tested nothing)');
  });

  it('counts two trials that ended at the same point once', () => {
    const coverage = new Coverage(baselineOf(slow), null, {
      ...optionsOf('randomKill'),
      ignore: [],
    });
    const point = { fault: 'randomKill', at: 'work', delay: '1ms' } as const;
    const trial = {
      point,
      outcome: 'passed',
      reached: true,
      observed: '',
      recoveryMs: 1,
      exits: 0,
    } as Trial;
    for (const delay of ['2ms', '3ms'])
      coverage.add(
        { trial, proof: proved(''), arm: {}, failure: null, baseline: null },
        { points: [{ delay }] },
      );
    const lines = resultLines(coverage, 'a server', 0);
    expect(lines.join()).toContain('at 1 fault point in');
    expect(lines.filter((line) => line.includes('randomKill ('))).toHaveLength(1);
  });

  it('needs one proof for each kind of message', () => {
    const options = optionsOf('killAfterAck');
    const lateAt = (isLate: (point: FaultPoint) => boolean): string =>
      resultOf(baselineOf(slow), options, (point) =>
        isLate(point) ? missed('late', '') : proved(''),
      ).outcome;
    expect(lateAt(({ nth }) => nth === 2)).toBe('passed');
    expect(lateAt(({ subject }) => subject === 'in.paid')).toBe('undecided');
  });

  it('excuses a missed handler only if it is too quick, and names it', () => {
    expect(resultOf(baselineOf(slow), optionsOf('randomKill'), done).outcome).toBe('undecided');
    const proofOf = ({ at }: FaultPoint): Proof => (at === 'work' ? done() : proved(''));
    expect(
      resultOf(baselineOf(work([1, 1], 'serial')), optionsOf('killBeforeAck', 'sigterm'), proofOf),
    ).toMatchObject({
      outcome: 'passed',
      last: expect.stringContaining('a signal in the handler of in.created and in.paid'),
    });
  });

  it('spares a service that only serves HTTP the outages of NATS, and says so', () => {
    const steps = stepsOf(slow).map(({ stream: _, ...step }) => ({
      ...step,
      subscription: 'http.>',
    }));
    const baseline = baselineOf(slow, { name: 'api', isUnconnected: true, steps }, {});
    const options = optionsOf('sigterm', 'partition', 'serverRestart');
    const points = pointsOf(baseline, ...options.faults);
    const faultsOf = (name: string): Set<string> =>
      new Set(points.flatMap(({ service, fault }) => (service === name ? fault : [])));
    expect([faultsOf('api'), faultsOf('shop')]).toEqual([
      new Set(['sigterm']),
      new Set(options.faults),
    ]);
    expect(resultOf(baseline, options, () => proved(''))).toMatchObject({
      outcome: 'passed',
      last: expect.stringContaining('an outage of NATS for api'),
    });
  });

  it.each([{ isUnconnected: true }, {}])('is no pass if a service met no fault: %j', (fields) => {
    const baseline = baselineOf(slow, {}, { name: 'mail', steps: [], ...fields });
    const given = [
      baseline,
      optionsOf('killBeforeAck', 'streamStepDown'),
      () => proved(''),
    ] as const;
    expect(resultOf(...given)).toMatchObject({
      outcome: 'undecided',
      first: expect.stringContaining('mail met no fault'),
    });
    expect(resultOf(...given, ['mail'])).toMatchObject({
      outcome: 'passed',
      last: expect.stringMatching(
        /^not tested: a fault that is aimed at mail.*step-downs of IN \(one replica\)/,
      ),
    });
  });
});

it('halves the delay of a signal that keeps missing its handler, down to the earliest', () => {
  const delays: unknown[] = [];
  let point: FaultPoint | null = { fault: 'randomKill', at: 'work', delay: '38ms' };
  expect(lastResort(point, missed('late', ''))).toBeNull();
  while ((point = lastResort(point, missed('handlerDone', ''))) !== null) delays.push(point.delay);
  expect(delays).toEqual(['19ms', '9ms', '4ms', '2ms', '1ms']);
});

it('the exchange of a batch is tried by its size, then by its place, and then left out', () => {
  const point = { fault: 'loseDependencyResponse', at: 'ready', exchange: 2 } as const;
  const shape = { bytes: 90, after: null, nth: 1 };
  const goal = { points: [point], shape, mayNotRecur: true };
  const attempts = attemptsAt({ point, goal }, baselineOf([]), true);
  const run = { failure: null, proof: missed('unreached', ''), trial: { elapsedMs: 1 } } as never;
  const faults = [attempts.next(), attempts.next(run), attempts.next(run)];
  expect(faults.map(({ value }) => value?.expected.shape)).toEqual([shape, null, undefined]);
});

it('an exchange is tried by its words, before its place has to do', () => {
  const point = { fault: 'loseDependencyRequest', at: 'ready', exchange: 2 } as const;
  const shape = { bytes: 90, after: 5, nth: 1 };
  const goal = {
    points: [point],
    shape,
    wordedShape: { ...shape, after: null },
    mayNotRecur: true,
  };
  const attempts = attemptsAt({ point, goal }, baselineOf([]), true);
  const run = { failure: null, proof: missed('unreached', ''), trial: { elapsedMs: 1 } } as never;
  const faults = [attempts.next(), attempts.next(run), attempts.next(run)];
  expect(faults.map(({ value }) => value!.expected.shape?.after)).toEqual([5, null, undefined]);
});

it('an outage that no work followed comes before all work, if none can be held back', () => {
  const point = { fault: 'partition', service: 'shop', at: 'publish', nth: 2 } as const;
  const attempts = attemptsAt({ point, goal: { points: [point] } }, baselineOf([]), true);
  const run = { failure: null, proof: missed('noLaterWork', ''), trial: { elapsedMs: 1 } } as never;
  const faults = [attempts.next(), attempts.next(run), attempts.next(run)];
  expect(faults.map(({ value }) => value?.point.at)).toEqual(['publish', 'ready', undefined]);
});

it('an outage that used up the only message of a service is tried without that', () => {
  const point = { fault: 'dependencyOutage', service: 'shop', at: 'ready', hold: 2 } as const;
  const attempts = attemptsAt({ point, goal: { points: [point] } }, baselineOf([]), true);
  const run = { failure: null, proof: missed('noLaterWork', ''), trial: { elapsedMs: 1 } } as never;
  const faults = [attempts.next(), attempts.next(run), attempts.next(run)];
  expect(faults.map(({ value }) => value && (value.point.hold ?? 0))).toEqual([2, 0, undefined]);
});

describe('a new message follows a kill', () => {
  const messages: Handled[] = work([20, 20], 'serial', () => 0);
  const point = { fault: 'killBeforeAck', service: 'shop', stream: 'IN', nth: 3 } as const;

  it.each([
    ['is for another service', { ...baselineOf(messages.slice(0, 9)), sentByTest: 10 }],
    ['is terminated', baselineOf(messages.with(9, { ...messages[9]!, end: 'term' }))],
  ])("if the test's last one %s", (_, baseline) => {
    expect(withHold(point, baseline).hold).toBe(9);
  });

  it.each([
    ['a search', baselineOf(messages)],
    [
      'a search behind another service',
      { ...baselineOf(messages), sends: messages.map(() => 'x') },
    ],
    ['a pinned test', null],
  ])('in %s it waits for the earlier ones, unless the point needs it', (_, baseline) => {
    expect([10, 3].map((number) => inputsBefore(point, number, baseline))).toEqual([3, 0]);
  });

  it('and is neither a redelivery nor a repeated request', () => {
    const ask = { service: 'shop', kind: 'request', label: 'a', subject: 'a' } as const;
    const reply = { ...ask, kind: 'reply' } as const;
    const steps = [
      deliveryOf(1),
      { ...deliveryOf(1), attempt: 2 },
      ask,
      { ...reply, isLost: true },
      ask,
      reply,
      ask,
    ].map((step, atMs) => ({ isLost: false, ...step, atMs }));
    expect(newInputsIn(steps).map(({ atMs }) => atMs)).toEqual([0, 2, 6]);
  });
});

it.each([
  ['rollingRestart', 5],
  ['sigterm', 4],
] as const)('a %s is followed by another message than the duplicate %i', (fault, seq) => {
  const messages = work([1, 1], 'serial', () => 0);
  const steps = stepsOf(messages).map((step) =>
    step.seq === seq ? { ...step, among: 'duplicates' as const } : step,
  );
  expect(pointsOf(baselineOf(messages, { steps }), fault)).toContainEqual(
    expect.objectContaining({ amidMessages: true, hold: seq + 1 }),
  );
});

it('a duplicate that a later ack covers gets signals', () => {
  const messages = work([50, 50], 'serial', () => 0);
  const steps = stepsOf(messages).flatMap((step) =>
    step.seq !== 7 ? step : step.kind === 'ack' ? [] : { ...step, among: 'duplicates' as const },
  );
  expect(pointsOf(baselineOf(messages, { steps }), 'randomKill').map(({ nth }) => nth)).toContain(
    7,
  );
});

it('a request gets signals if only its repetition is answered', () => {
  const asked = {
    service: 'shop',
    kind: 'request',
    label: 'a',
    subject: 'ask',
    subscription: 'ask',
    isLost: false,
  } as const;
  const steps = withOccurrences([
    { ...asked, requestId: '1', atMs: 0 },
    { ...asked, requestId: '2', atMs: 500 },
    {
      ...asked,
      requestId: '2',
      atMs: 501,
      kind: 'reply',
      handling: { receivedMs: 500, workMs: 1 },
    },
  ]);
  const late = pointsOf(baselineOf([], { steps }), 'randomKill').filter(
    ({ delay = '' }) => parseInt(delay) > 100,
  );
  expect(new Set(late.map(({ nth }) => nth))).toEqual(new Set([1]));
});

describe('the answers to a rare kind', () => {
  const paced = (kinds: string): Handled[] =>
    Array.from(kinds, (kind, at) => ({
      subject: `in.${kind}`,
      receivedMs: 100 * at,
      ackedMs: 100 * at + 10,
    }));

  it('get a point if they are publish acknowledgements that no handler awaits', () => {
    const messages = paced('aaaaaaaaab');
    const sent = messages.flatMap(({ receivedMs }, at): TimedStep[] => {
      const step = { service: 'shop', subject: 'out.done', label: String(at), isLost: false };
      return [
        { ...step, kind: 'publish', atMs: receivedMs + 5 },
        { ...step, kind: 'publishAck', stream: 'OUT', atMs: receivedMs + 20 },
      ];
    });
    const steps = [...stepsOf(messages), ...sent].sort((one, other) => one.atMs - other.atMs);
    expect(pointsOf(baselineOf(messages, { steps }), 'losePublishAck')).toContainEqual(
      expect.objectContaining({ nth: 10, staysOpen: true }),
    );
  });

  it('get a point and are named if they are too few to tell their kinds', () => {
    const baseline = baselineOf(
      paced('ababab').map((each, at) => (at < 2 ? { ...each, end: 'term' } : each)),
    );
    expect(new Set(pointsOf(baseline, 'loseTerm').map(({ nth }) => nth))).toEqual(new Set([1, 2]));
    expect(mergedSites(baseline)).toEqual(['a difference among the subjects of in.*']);
  });
});

it('a point has not met its request if the headers differ', () => {
  const [one, other] = ['1', '2'].map((headersDigest) =>
    deliveryName({ ...deliveryOf(1), kind: 'request', headersDigest }),
  );
  expect(one).not.toBe(other);
});

it.each([
  [480, 200],
  [80, 60],
])(
  'a signal meets the start of a handler of %i ms that an overlap makes look shorter',
  (ms, otherMs) => {
    const baseline = baselineOf([
      { subject: 'in.order', receivedMs: 0, ackedMs: otherMs },
      { subject: 'in.refund', receivedMs: 30, ackedMs: 30 + ms },
      { subject: 'in.refund', receivedMs: 600, ackedMs: 600 + ms },
    ]);
    const points = pointsOf(baseline, 'sigterm').filter(({ at }) => at === undefined);
    expect(points).toContainEqual(expect.objectContaining({ subject: 'in.refund', delay: '1ms' }));
  },
);

it("another client's request of another kind leaves a request due at the start", () => {
  const sends = ['do.17', 'do.18', 'do.19'];
  const steps = ['do.health', ...sends].flatMap((subject, at): TimedStep[] => {
    const step = { service: 'shop', subject, subscription: 'do.*', label: subject, isLost: false };
    return [
      { ...step, kind: 'request', atMs: 2 * at },
      { ...step, kind: 'reply', atMs: 2 * at + 1, handling: { receivedMs: 2 * at, workMs: 1 } },
    ];
  });
  const points = pointsOf(
    { ...baselineOf([], { steps }), sends, sentByTest: 3 },
    'killBeforeReply',
  );
  expect(points.flatMap(({ dueAtStart, subject }) => (dueAtStart === true ? subject : []))).toEqual(
    ['do.*'],
  );
});

it('the first message of a kind after a start is one that the service takes', () => {
  const messages = work([20, 20], 'serial', (at) => Number(at === 5 || at === 8));
  const baseline = baselineOf(messages.with(8, { ...messages[8]!, end: 'term' } as never));
  expect(pointsOf(baseline, 'sigterm')).toContainEqual(
    expect.objectContaining({ at: 'idle', hold: 6 }),
  );
});

it('behind TLS, SIGTERM meets a service before its first message and before the last', () => {
  const known = baselineOf(work([20, 20], 'serial'), { steps: [], sentBefore: 2 });
  const points = pointsOf({ ...known, isOpaque: true }, 'sigterm').filter(({ quiet }) => quiet);
  expect(points).toMatchObject([{ at: 'ready' }, { at: 'test', nth: 8, hold: 10 }]);
});

it.each<ServiceFault>(['partition', 'serverRestart', 'rollingRestart'])(
  '%s aims at no message whose duplicate would repair its loss',
  (fault) => {
    const messages = work([20, 20], 'serial', () => 0);
    const steps = stepsOf(messages).map((step): TimedStep =>
      step.seq === 3 ? { ...step, among: 'originals' } : step,
    );
    expect(pointsOf(baselineOf(messages, { steps }), fault)[0]).toMatchObject({ nth: 2 });
  },
);

describe('a partition', () => {
  /** One message after the other, which ends in an ack, a nak or a term by its letter. */
  const ending = (letters: string): Handled[] =>
    Array.from(letters, (letter, at) => ({
      subject: 'in.a',
      receivedMs: 10 * at,
      ackedMs: 10 * at + 5,
      ...(letter !== 'a' && { end: letter === 'n' ? 'nak' : 'term' }),
    }));

  it.each([
    ['aa', 1],
    ['aaa', 2],
    ['aataaaaaa', 2],
    ['annaaaaaa', 4],
    ['tttttataa', 8],
    ['aaatttt', 2],
    ['tttaattt', 4],
    ['tttttttaa', 8],
  ])('meets the usual path, if possible not its first message: %s at %i', (letters, nth) => {
    const baseline = baselineOf(ending(letters));
    expect(pointsOf(baseline, 'partition')[0]).toMatchObject({ nth });
    expect(sourcesLeftOut(baseline)).toEqual([]);
  });

  it.each([
    ['aaaa', []],
    ['aatta', []],
    ['aataa', ['a partition between two messages of IN before a term']],
    ['aattnn', ['a partition between two messages of IN before a nak']],
  ])('names the paths of %s that it does not divide', (letters, named) => {
    const baseline = baselineOf(ending(letters));
    expect(undividedPaths(baseline, pointsOf(baseline, 'partition'))).toEqual(named);
  });

  it('of a relay has messages for the service that feeds it', () => {
    const publish = { service: 'relay', kind: 'publish', subject: 'out', isLost: false } as const;
    const steps = [1, 2, 3, 4].map((atMs) => ({ ...publish, label: `${atMs}`, atMs }));
    const points = pointsOf(baselineOf(ending('aaaa'), {}, { name: 'relay', steps }), 'partition');
    expect(points.filter(({ amidMessages }) => amidMessages)).toMatchObject([
      { service: 'relay', at: 'test', nth: 2, hold: 2 },
    ]);
  });

  it('divides no path if its trial has not passed', () => {
    expect(undividedPaths(baselineOf(ending('aaaa')), [])).toEqual([
      'a partition between two messages of IN',
    ]);
  });

  it('is named if it meets only another path, or another port', () => {
    expect(sourcesLeftOut(baselineOf(ending('ttta')))).toEqual([
      'a partition during the work on IN',
    ]);
    const messages = ending('aaaa');
    const steps = stepsOf(messages).map((step) => ({ ...step, door: step.seq === 3 ? 2 : 1 }));
    expect(sourcesLeftOut(baselineOf(messages, { steps }))[0]).toContain('on its HTTP port 2');
  });

  it('stores a message that the service takes while its consumer is gone', () => {
    const baseline = baselineOf(ending('aaataaaaa'), {
      expiriesMs: new Map([['IN.books', 5_000]]),
    });
    expect(pointsOf(baseline, 'partition').findLast(({ at }) => at !== 'test')).toMatchObject({
      at: 'idle',
      hold: 5,
    });
  });

  /** A publish of shop, and the end of that message in another service. */
  function resultAt(atMs: number, kind: 'term' | 'nak' | 'ack' = 'term', lateMs = 1): TimedStep[] {
    const result = {
      label: `seq ${atMs} of OUT`,
      subject: 'out',
      stream: 'OUT',
      seq: atMs,
      isLost: false,
    };
    return [
      { ...result, service: 'shop', kind: 'publish', atMs },
      { ...result, service: 'shop', kind: 'publishAck', atMs: atMs + lateMs },
      { ...result, service: 'books', kind, atMs: atMs + 5 },
    ];
  }
  const audits = Array.from({ length: 9 }, (_, at) => resultAt(10 * at + 1)).flat();

  it.each([
    ['terminates', resultAt(22), [3]],
    ['answers only with naks', resultAt(22, 'nak'), [3]],
    ['terminates before its late acknowledgement', resultAt(22, 'term', 10), [3]],
    ['terminates beside an event of each message', [...audits, ...resultAt(22)], [3]],
    ['takes beside such events', [...audits, ...resultAt(22, 'ack')], []],
  ])('minds a result that another service %s', (_, results, seqs) => {
    const messages = ending('aaaaaaaaa');
    const all = [...stepsOf(messages), ...results].sort((one, other) => one.atMs - other.atMs);
    const steps = withTermsDownstream(all).filter(({ service }) => service === 'shop');
    expect(steps.filter((step) => step.isTerminatedDownstream).map(({ seq }) => seq)).toEqual(seqs);
    expect(pointsOf(baselineOf(messages, { steps }), 'partition')[0]).toMatchObject({
      nth: 3 - seqs.length,
    });
  });

  it("a pass names a service that gives up other messages than the test's own", () => {
    const named = (steps: TimedStep[]): string[] => givenUpDownstream(baselineOf([], { steps }));
    expect(named(resultAt(1))).toHaveLength(1);
    expect(named(resultAt(1, 'ack'))).toEqual([]);
    expect(named(resultAt(1).map((step) => ({ ...step, sentAs: 1 })))).toEqual([]);
  });

  it('goes back for such a message', () => {
    const baseline = baselineOf(ending('aaattta'), { expiriesMs: new Map([['IN.books', 5_000]]) });
    expect(pointsOf(baseline, 'partition').findLast(({ at }) => at !== 'test')).toMatchObject({
      at: 'idle',
      nth: 1,
      hold: 2,
    });
  });

  it('waits until its message has its turn after one of another path', () => {
    const queued = ending('taaaaaaaa').map((each, at) => ({ ...each, receivedMs: at / 10 }));
    expect(pointsOf(baselineOf(queued), 'partition')[0]).toMatchObject({ at: 'work', nth: 3 });
  });

  it.each([
    ['aaa', []],
    ['ata', ['during an idle partition']],
    ['att', ['during an idle partition', 'after partition']],
    ['taa', ['in its handler at a partition']],
  ])('at the first of %s, a pass names the messages %j', (letters, times) => {
    const steps = stepsOf(ending(letters));
    const seen = { beganMs: 1, inHand: [steps[0]!], inShutdown: [], afterNotice: [] };
    const met = tellingMet(
      { fault: 'partition', at: 'idle' },
      baselineOf(ending('aaa')),
      steps,
      seen,
    );
    expect(met.notTested).toEqual(times.map((when): unknown => expect.stringContaining(when)));
    expect(met.tested).toHaveLength(3 - times.length);
  });

  it('is named if it comes before a connection opens', () => {
    const baseline = baselineOf(ending('aa'), { connections: 2 });
    const point = pointsOf(baseline, 'partition')[0]!;
    const texts = ['a partition after shop has opened its 2 connections'];
    expect(connectionsMet(point, baseline, 1)).toEqual({ tested: [], notTested: texts });
    expect(connectionsMet(point, baseline, 2)).toEqual({ tested: texts, notTested: [] });
  });
});

it.each([
  [[], [{ at: 'test', hold: 2 }]],
  [[1], [{ at: 'ready' }, { at: 'test', hold: 2 }]],
  [
    [0, 2, 3],
    [{ at: 'ready' }, { at: 'test', hold: 3 }],
  ],
  [
    [0, 1],
    [{ at: 'ready' }, { at: 'test', hold: 2 }, { at: 'test', hold: 4 }],
  ],
  [
    [0, 2],
    [{ at: 'ready' }, { at: 'test', hold: 3 }],
  ],
  [[4, 6], [{ at: 'test', nth: 6, hold: 6, quiet: '300ms' }]],
])('with terms at %j, a partition comes before and within that path', (terms: number[], added) => {
  const messages = work([1, 1], 'serial', () => 0).map((each, at) =>
    terms.includes(at) ? { ...each, end: 'term' as const } : each,
  );
  expect(pointsOf(baselineOf(messages), 'partition').slice(1)).toMatchObject(added);
});

it('the replies with each status get their own points', () => {
  const statuses = [200, 200, 200, 400, 202, 402, 200, 200, 200, 200];
  const messages = work([1, 1], 'serial', () => 0);
  const steps = stepsOf(messages).map(({ stream: _, consumer: __, seq, ...step }): TimedStep => {
    const status = statuses[seq! - 1]!;
    if (step.kind === 'delivery') return { ...step, kind: 'request' };
    return {
      ...step,
      kind: 'reply',
      status: String(status),
      ...(status >= 400 && { rejection: 'invalid' }),
    };
  });
  const points = pointsOf(
    baselineOf(messages, { steps: withRareStatuses(steps, []) }),
    'loseReply',
  );
  expect(new Set(points.map(({ nth }) => statuses[nth! - 1]))).toEqual(new Set(statuses));
});

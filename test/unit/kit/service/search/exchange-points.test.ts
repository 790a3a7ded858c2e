/** Drawn handlers and polls: the points of one trial find each exchange of the handler in another. */
import { describe, expect, it } from 'vitest';
import { createPrng, type Prng } from '../../../../../src/base/prng.js';
import type { Exchange } from '../../../../../src/kit/service/outside/exchanges.js';
import type { Baseline } from '../../../../../src/kit/service/search/baseline.js';
import {
  atExchanges,
  atResetsAndCloses,
  atResponses,
  atDependencyRequests,
  exchangesLeftOut,
  forOutages,
} from '../../../../../src/kit/service/search/exchange-points.js';
import { fits } from '../../../../../src/kit/service/search/exchange-shapes.js';
import type { Goal, Point, PointFinder } from '../../../../../src/kit/service/search/goal.js';
import { nextNumbers } from '../../../../../src/kit/service/search/idle-points.js';
import {
  idleCloses,
  leavesClosesOut,
} from '../../../../../src/kit/service/search/kept-connections.js';
import { overtakenAtEach } from '../../../../../src/kit/service/search/overtaking.js';
import { stepsOf } from '../../../../support/nats/steps.js';

const MESSAGES = Array.from({ length: 8 }, (_, at) => {
  return { subject: 'in.a', receivedMs: 200 * at, beganMs: 200 * at, ackedMs: 200 * at + 90 };
});

/** The exchanges of one connection. `nth` is the place in the handler, or 0 for a poll. */
function onConnection(
  sent: readonly (readonly [atMs: number, bytes: number, nth: number])[],
): Exchange[] {
  return sent.map(([atMs, bytes, nth], at) => {
    const previous = at === 0 ? null : { atMs: sent[at - 1]![0], bytes: sent[at - 1]![1] };
    return {
      service: 'shop',
      dependency: 'db',
      atMs,
      bytes,
      previous,
      wordings: ['the same'],
      responseBytes: 3,
      nth,
      label: null,
      lost: null,
    };
  });
}

function trialOf(sizes: readonly number[], pollMs: number, prng: Prng): Exchange[] {
  const handlers = MESSAGES.flatMap(({ beganMs }) =>
    sizes.map((bytes, at) => [beganMs + 1 + 2 * at, bytes, at + 1] as const),
  );
  const firstMs = prng.below('first poll', pollMs);
  const polls = Array.from(
    { length: Math.floor(1_600 / pollMs) },
    (_, at) => [firstMs + at * pollMs, 900, 0] as const,
  );
  return [...onConnection(handlers), ...onConnection(polls)].sort(
    (one, other) => one.atMs - other.atMs,
  );
}

function baselineOf(exchanges: readonly Exchange[]): Baseline {
  const services = [{ name: 'shop', steps: stepsOf(MESSAGES), exchanges }];
  const known = { streams: [], dependencies: ['db'], paced: null, sends: [], slowestHandlerMs: 90 };
  return { services, ...known } as never;
}

it('each exchange of a handler gets a point, whatever polls come in between', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const statements = Array.from(
      { length: prng.between('statements', 1, 5) },
      (_, at) => prng.between('size', 40, 60) + 30 * at,
    );
    const sizes = prng.chance('transaction', 1, 2) ? [11, ...statements, 12] : statements;
    const pollMs = prng.pick('poll', [25, 70, 450]);
    const goals = atExchanges('response')({
      baseline: baselineOf(trialOf(sizes, pollMs, prng)),
      options: {},
      prng,
    }) as Goal[];
    const other = trialOf(sizes, pollMs, prng);
    // A poll in a late handler gets a point too, and the other trial may end before its next one.
    const sure = goals.filter(
      ({ points: [point], shape, mayNotRecur }) =>
        !(mayNotRecur && point!.at !== 'ready' && shape?.bytes === 900),
    );
    const hit = sure.map(({ points: [point], shape }) => {
      const fromMs = point!.at === 'ready' ? 0 : MESSAGES[point!.nth! - 1]!.receivedMs;
      const later = other.filter(
        (each) => each.atMs >= fromMs && (shape === undefined || fits(each, shape)),
      );
      return later[(shape?.nth ?? point!.exchange!) - 1]?.nth;
    });
    expect([...new Set(hit)].sort(), `seed ${seed}`).toEqual([0, ...sizes.map((_, at) => at + 1)]);
  }
});

it('the exchange of a message that ends in a term gets its own point', () => {
  const baseline = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1])));
  const steps = stepsOf(MESSAGES.with(5, { ...MESSAGES[5]!, end: 'term' } as never));
  const goals = atExchanges('request')({
    baseline: { ...baseline, services: [{ ...baseline.services[0]!, steps }] },
    options: {},
    prng: createPrng(1),
  }) as Goal[];
  expect(goals.map(({ points: [point] }) => point!.nth)).toEqual([2, 6]);
});

it.each([
  ['more than the others', 3, 1, ['2.1', '1.1', '1.2', '1.3']],
  ['fewer', 1, 2, ['2.1', '2.2', '1.1']],
  ['the only one', 1, 0, ['1.1']],
])('the exchanges of a first message get points if it needs %s', (_, first, other, places) => {
  const sent = MESSAGES.flatMap(({ beganMs }, nth) =>
    Array.from(
      { length: nth === 0 ? first : other },
      (_, at) => [beganMs + 1 + at, 50, 1] as const,
    ),
  );
  const setting = { baseline: baselineOf(onConnection(sent)), options: {}, prng: createPrng(1) };
  for (const part of ['request', 'response'] as const) {
    const points = (atExchanges(part)(setting) as Goal[]).map(({ points }) => points[0]!);
    expect(points.map(({ nth = 'ready', exchange }) => `${nth}.${exchange!}`)).toEqual(places);
  }
});

it.each([1, 8])('message %i gets a point if only the size of its request differs', (nth) => {
  const sent = MESSAGES.map(
    ({ beganMs }, at) => [beganMs + 1, at + 1 === nth ? 400 : 50, 1] as const,
  );
  const setting = { baseline: baselineOf(onConnection(sent)), options: {}, prng: createPrng(1) };
  const goals = atExchanges('response')(setting) as Goal[];
  expect(goals.map(({ points: [point] }) => point!.nth)).toEqual([2, nth]);
});

it.each([
  ['before its ack', 1, {}, [2, 8]],
  ['after its ack', 95, {}, [2]],
  ['before its ack, with recoverWithin', 1, { recoverWithin: '5s' }, [2]],
])('the last message loses a request that comes %s', (_, afterMs, options, nths) => {
  const baseline = baselineOf(
    onConnection(MESSAGES.map(({ beganMs }) => [beganMs + afterMs, 50, 1])),
  );
  const [goal] = atResetsAndCloses('request')({ baseline, options, prng: createPrng(1) }) as Goal[];
  expect(goal!.points.map(({ nth }) => nth)).toEqual(nths);
});

it.each([2, 3, 4])('the last of %i messages loses its request once', (count) => {
  const messages = MESSAGES.slice(0, count);
  const whole = baselineOf(onConnection(messages.map(({ beganMs }) => [beganMs + 1, 50, 1])));
  const baseline = { ...whole, services: [{ ...whole.services[0]!, steps: stepsOf(messages) }] };
  const [goal] = atResetsAndCloses('request')({
    baseline,
    options: {},
    prng: createPrng(1),
  }) as Goal[];
  expect(goal!.points.filter(({ nth }) => nth === count)).toHaveLength(1);
});

it.each([
  [{}, [{ nth: 8, hold: 0 }]],
  [{ recoverWithin: '5s' }, []],
])('the last message meets an outage, unless a recovery has to follow: %j', (options, points) => {
  const baseline = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1])));
  const [goal] = forOutages({ baseline, options, prng: createPrng(1) }) as Goal[];
  expect(goal!.points.slice(1)).toMatchObject(points);
});

it('an outage before the response also meets the last message', () => {
  const baseline = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1])));
  const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  const points = goals.flatMap((goal) => goal.points);
  expect(points.filter(({ begins }) => begins === 'beforeResponse')).toMatchObject([
    { nth: 2 },
    { nth: 8, hold: 0 },
  ]);
});

/** The places of its points, for messages with these numbers of exchanges and these later requests. */
function placesOf(
  find: PointFinder,
  counts: readonly number[],
  late: readonly number[] = [],
): string[] {
  const sent = MESSAGES.flatMap(({ beganMs }, nth) =>
    Array.from({ length: counts[nth]! }, (_, at) => [beganMs + 1 + at, 50, 1] as const),
  );
  const later = late.map((bytes, at) => [2_000 + 500 * at, bytes, 0] as const);
  const baseline = baselineOf(onConnection([...sent, ...later]));
  const goals = find({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  return goals.flatMap(({ points }) => points.map(({ nth, exchange }) => `${nth!}.${exchange!}`));
}

it('each request of a long handler meets a kill', () => {
  const places = placesOf(atDependencyRequests, [6, 6, 6, 6, 6, 6, 6, 6]);
  expect(places).toEqual(expect.arrayContaining(['2.1', '2.2', '2.3', '2.4', '2.5', '2.6']));
});

it.each([
  ['queue', 0, ['1 2', '3 4', '4 5', '5 6', '6 7', '7 8']],
  ['come one at a time', 200, []],
])('messages that %s are overtaken at their exchange: %i', (_, everyMs, expected) => {
  const messages = MESSAGES.map((each, at) => ({ ...each, receivedMs: everyMs * at }));
  const whole = baselineOf([]);
  const baseline = {
    ...whole,
    services: [{ ...whole.services[0]!, steps: stepsOf(messages) }],
    sends: messages.map(({ subject }) => subject),
    sentByTest: messages.length,
  };
  const where = { service: 'shop', dependency: 'db', stream: 'IN', nth: 2, exchange: 1 };
  const find = overtakenAtEach('killBeforeDependencyResponse', () => [{ points: [where] }]);
  const goals = find({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  expect(goals.map(({ points: [point] }) => `${point!.nth!} ${point!.hold!}`)).toEqual(expected);
});

describe('the last message that writes', () => {
  const finders = [atResetsAndCloses('request'), atDependencyRequests, atResponses, forOutages];

  it.each([
    ['before a goodbye', [1, 1, 1, 1, 1, 1, 1, 1], [5], '8.1'],
    ['before polls', [1, 1, 1, 1, 1, 1, 1, 1], [900, 900], '8.1'],
    ['before a late write', [1, 1, 1, 1, 1, 1, 1, 1], [50], '8.1'],
    ['with one more exchange, before a late write', [1, 1, 1, 1, 1, 1, 1, 2], [50], '8.2'],
    ['before others that only read', [2, 2, 2, 2, 2, 2, 1, 1], [], '6.2'],
  ])('meets each fault %s', (_, counts, late, place) => {
    for (const find of finders) expect(placesOf(find, counts, late)).toContain(place);
  });

  it('meets an outage if it needs fewer exchanges than the others', () => {
    expect(placesOf(forOutages, [2, 2, 2, 2, 2, 2, 1, 1])).toContain('8.1');
  });
});

it('a poll outside the handlers gets an orderly close too', () => {
  const prng = createPrng(1);
  const setting = { baseline: baselineOf(trialOf([50], 450, prng)), options: {}, prng };
  const points = (atResetsAndCloses('response')(setting) as Goal[]).map(({ points }) => points[0]!);
  const [closes, resets] = [true, undefined].map((orderly) =>
    points.filter((each) => each.orderly === orderly),
  );
  expect(resets!.map(({ at }) => at)).toContain('ready');
  expect(closes).toEqual(resets!.map((each) => ({ ...each, orderly: true })));
});

it('the exchanges beyond the limit are named', () => {
  const sizes = Array.from({ length: 20 }, (_, at) => Math.round(1_000 * 1.2 ** at));
  expect(exchangesLeftOut(baselineOf(trialOf(sizes, 2_000, createPrng(1))))).toEqual([
    '4 further exchanges of shop with db',
    'an outage or an orderly close at a middle exchange of shop with db',
  ]);
});

it.each([
  [0, []],
  [1e9, ['the exchanges of shop with db before it was ready']],
])('a service that is ready at %i ms names %j', (readyMs, texts) => {
  const baseline = baselineOf(trialOf([50], 450, createPrng(1)));
  const services = [{ ...baseline.services[0]!, readyMs }];
  expect(exchangesLeftOut({ ...baseline, services })).toEqual(texts);
});

const placesIn = (baseline: Baseline): unknown[] =>
  (atExchanges('response')({ baseline, options: {}, prng: createPrng(1) }) as Goal[]).map(
    ({ points: [point] }) => point!.at ?? point!.exchange,
  );

it.each([
  ['of like size', () => [20, 20, 20, 20, 20]],
  ['whose size differs for each message', (message: number) => [11, 40 * 2 ** message, 12, 11, 12]],
])('five statements %s get five points', (_, sizesOf) => {
  const sent = MESSAGES.flatMap(({ beganMs }, message) =>
    sizesOf(message).map((bytes, at) => [beganMs + 1 + at, bytes, 0] as const),
  );
  expect(placesIn(baselineOf(onConnection(sent)))).toEqual([1, 2, 3, 4, 5]);
});

it('a statement for a batch gets a point, though the paced trial has none', () => {
  const paced = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 20, 0])));
  const baseline = {
    ...baselineOf(
      onConnection([
        [1, 20, 0],
        [9, 300, 0],
      ]),
    ),
    paced,
  };
  expect(placesIn(baseline)).toEqual([1, 'ready']);
});

it('a second write that only some messages need gets a point, also at the last of them', () => {
  const sent = MESSAGES.flatMap(({ beganMs }, at) =>
    (at % 3 === 2 ? [1, 2] : [1]).map((ms) => [beganMs + ms, 20, 0] as const),
  );
  expect(placesIn(baselineOf(onConnection(sent)))).toEqual([1, 1, 2, 1, 2]);
});

it('a poll that finds something gets a point of its own', () => {
  const polls = onConnection([150, 350, 550, 750, 1_900].map((atMs) => [atMs + 45, 900, 0]));
  polls[3]!.responseBytes = 80;
  const setting = { baseline: baselineOf(polls), options: {}, prng: createPrng(1) };
  const places = (['request', 'response'] as const).map((part) =>
    (atExchanges(part)(setting) as Goal[]).map(({ points }) => points[0]!.exchange),
  );
  expect(places).toEqual([[2], [2, 4]]);
});

it('so it does if other polls fall into the time of each handler', () => {
  const polls = onConnection(Array.from({ length: 11 }, (_, at) => [200 * at + 45, 900, 0]));
  polls[9]!.responseBytes = 80;
  const setting = { baseline: baselineOf(polls), options: {}, prng: createPrng(1) };
  const goals = atExchanges('response')(setting) as Goal[];
  expect(goals.map(({ shape }) => shape?.response?.min)).toContain(4);
});

it('a full poll is told from empty ones whose size varies', () => {
  const polls = onConnection([150, 350, 550, 750, 1_900].map((atMs) => [atMs + 45, 900, 0]));
  for (const [at, bytes] of [3, 4, 3, 80, 5].entries()) polls[at]!.responseBytes = bytes;
  const setting = { baseline: baselineOf(polls), options: {}, prng: createPrng(1) };
  expect((atExchanges('response')(setting) as Goal[]).at(-1)!.points[0]!.exchange).toBe(4);
});

it('each of the calls of a relay gets a point, though they are alike in size', () => {
  for (let calls = 1; calls <= 6; calls++) {
    const sent = onConnection(Array.from({ length: 8 * calls }, (_, at) => [3_000 + at, 200, 0]));
    for (const [at, each] of sent.entries())
      each.wordings = [`call ${at % calls}`, `customer ${at}`];
    const goals = atExchanges('request')({
      baseline: baselineOf(sent),
      options: {},
      prng: createPrng(1),
    }) as Goal[];
    const hit = goals.map(
      ({ shape }) => sent.filter((each) => fits(each, shape!))[shape!.nth - 1]!.wordings[0],
    );
    expect(new Set(hit).size).toBe(calls);
  }
});

it('a poll that finds something may have the smaller response', () => {
  const polls = onConnection([150, 350, 550, 750, 1_900].map((atMs) => [atMs + 45, 900, 0]));
  for (const [at, bytes] of [40, 40, 40, 5, 40].entries()) polls[at]!.responseBytes = bytes;
  const setting = { baseline: baselineOf(polls), options: {}, prng: createPrng(1) };
  const goals = atExchanges('response')(setting) as Goal[];
  expect(goals.map(({ points }) => points[0]!.exchange)).toContain(4);
});

it('messages that come in a burst also meet a fault without pacing', () => {
  const baseline = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 20, 0])));
  expect(placesIn({ ...baseline, sentByTest: 8, sentSingly: 0 })).toEqual([1, 'ready']);
  expect(placesIn({ ...baseline, sentByTest: 8, sentSingly: 8 })).toEqual([1]);
});

it('so do single messages that queue up in the service', () => {
  const queued = MESSAGES.map((each, at) => ({ ...each, receivedMs: at }));
  const exchanges = onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 20, 0]));
  const paced = baselineOf(exchanges);
  const services = [{ ...paced.services[0]!, steps: stepsOf(queued) }];
  const baseline = { ...paced, services, paced, sentByTest: 8, sentSingly: 8 };
  const goals = atExchanges('request')({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  expect(goals.at(-1)!.points).toMatchObject([{ at: 'ready', exchange: 3, hold: 8 }]);
});

it('during one outage the test goes on sending, even if no messages had queued up', () => {
  const calm = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 20, 0])));
  const baseline = { ...calm, sentByTest: 8, sentSingly: 8 };
  const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  expect(goals.flatMap(({ points }) => points)).toContainEqual(
    expect.objectContaining({ at: 'ready', exchange: 2, hold: 8 }),
  );
});

describe('outages of a service with two kinds of message', () => {
  const messages = MESSAGES.map((each, at) => ({
    ...each,
    subject: at < 4 ? 'in.user' : 'in.order',
  }));
  /** @param setUp  the messages that need a second exchange, from 0 */
  function pointsOf(setUp: number[] = [], sends = messages.map(({ subject }) => subject)): Point[] {
    const sent = messages.flatMap(({ beganMs }, at) =>
      (setUp.includes(at) ? [1, 5] : [1]).map((ms) => [beganMs + ms, 20, 0] as const),
    );
    const services = [
      { name: 'shop', instances: 1, steps: stepsOf(messages), exchanges: onConnection(sent) },
    ];
    const baseline = { ...baselineOf([]), services, sends, sentByTest: 8, sentSingly: 8 } as never;
    const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
    return goals
      .flatMap(({ points }) => points)
      .filter(
        ({ at, exchange, hold, idleClose }) => hold && !idleClose && !(at === 'ready' && exchange),
      );
  }

  it('meet the later kind under load, and while its connection is idle', () => {
    expect(pointsOf().slice(1)).toMatchObject([
      { subject: 'in.order', nth: 2, exchange: 1, hold: 8 },
      { subject: 'in.order', at: 'idle', nth: 1, hold: 6 },
      { at: 'test', nth: 8, hold: 8 },
    ]);
  });

  it('begin before the first message that another service passes on', () => {
    expect(pointsOf([], Array<string>(8).fill('first'))[0]).toMatchObject({ at: 'ready', hold: 2 });
  });

  it('begin before a first message that opens a connection or sets something up', () => {
    expect(pointsOf([4]).slice(0, 2)).toMatchObject([
      { at: 'ready', nth: 1, hold: 2 },
      { at: 'idle', nth: 4, hold: 5 },
    ]);
  });
});

describe.each(['in.a', 'passed on'])('the test sends %s', (sent) => {
  it.each([
    [[5], [6], 8],
    [[3, 5], [6], 8],
    [[7], [], 8],
    [[1, 2, 3, 4, 5, 6, 7], [], 0],
  ])(
    'if the messages %j open connections too, outages follow %j and %i closes come',
    (opening, outages, closes) => {
      const exchanges = onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1])).map(
        (each, at) => (opening.includes(at) ? { ...each, previous: null } : each),
      );
      const alone = baselineOf(exchanges);
      const first = MESSAGES.map((each) => ({
        ...each,
        subject: sent,
        receivedMs: each.receivedMs - 9,
      }));
      const steps = stepsOf(first, 'api').map((each) => ({
        ...each,
        label: `first ${each.label}`,
      }));
      const api = sent === 'in.a' ? [] : [{ name: 'api', steps, exchanges: [] } as never];
      const services = [...api, ...alone.services];
      const baseline = {
        ...alone,
        services,
        paced: null,
        sends: MESSAGES.map(() => sent),
        sentByTest: 8,
        sentSingly: 8,
      };
      const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
      const idle = goals.flatMap(({ points }) => points).filter(({ at }) => at === 'idle');
      expect(idle.flatMap(({ nth, idleClose }) => (nth! > 3 && !idleClose ? nth : []))).toEqual(
        outages,
      );
      expect(goals.filter(({ points }) => points[0]!.idleClose)).toHaveLength(closes);
    },
  );
});

it.each([
  [0, 3, ['test 1 1', 'test 2 2', 'test 3 3']],
  [2, 3, ['test 1 3']],
  [3, 3, ['ready 1 undefined']],
  [0, 23, Array.from({ length: 12 }, (_, at) => `test ${2 * at + 1} ${2 * at + 1}`)],
])(
  'a service that starts after %i of %i messages gets idle closes at %j',
  (sentBefore, sentByTest, places) => {
    const service = { name: 'shop', instances: 1, sentBefore } as never;
    const baseline = { sentByTest, quietMs: 900 } as never;
    const points = idleCloses(service, baseline);
    expect(points.map(({ at, nth, hold }) => `${at} ${nth} ${hold}`)).toEqual(places);
    expect([points[0]!.quiet, leavesClosesOut(service, baseline)]).toEqual([
      '900ms',
      sentByTest > 12 || sentByTest === sentBefore,
    ]);
  },
);

it('a goodbye has no response to lose, and a response in parts is named', () => {
  const exchanges = trialOf([50, 4], 10_000, createPrng(1))
    .filter(({ nth }) => nth > 0)
    .map((each) => ({
      ...each,
      ...(each.nth === 2 ? { responseBytes: 0 } : { restMs: 50 }),
    }));
  const setting = { baseline: baselineOf(exchanges), options: {}, prng: createPrng(1) };
  const placesOf = (part: 'request' | 'response'): unknown[] =>
    (atExchanges(part)(setting) as Goal[]).map(({ points }) => points[0]!.exchange);
  expect([placesOf('request'), placesOf('response')]).toEqual([[1, 2], [1]]);
  expect(exchangesLeftOut(setting.baseline)).toEqual([
    'a fault after the first part of a response to shop from db',
  ]);
});

it('the polls of any instance get one point', () => {
  const handlers = trialOf([50], 10_000, createPrng(1)).filter(({ nth }) => nth > 0);
  const polls = onConnection([2_000, 2_100, 2_200].map((atMs) => [atMs, 900, 0] as const));
  const pointsWith = (...pollers: string[]): number => {
    const all = pollers.flatMap((service) => polls.map((each) => ({ ...each, service })));
    const setting = {
      baseline: baselineOf([...handlers, ...all]),
      options: {},
      prng: createPrng(1),
    };
    return (atExchanges('request')(setting) as Goal[]).filter(({ shape }) => shape?.bytes === 900)
      .length;
  };
  expect([pointsWith(), pointsWith('shop-2'), pointsWith('shop-2', 'shop-3')]).toEqual([0, 1, 1]);
});

it('each of the calls that a handler makes side by side gets a point, in whatever order they come', () => {
  const sizes = [50, 100, 200];
  const sent = MESSAGES.flatMap(({ beganMs }, turn) =>
    sizes.map((_, at) => [beganMs + 1 + at, sizes[(turn + at) % 3]!, at + 1] as const),
  );
  const baseline = baselineOf(onConnection(sent));
  const goals = atExchanges('request')({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  const inHandler = goals.filter(({ points }) => points[0]!.at !== 'ready');
  expect(new Set(inHandler.map(({ shape }) => shape))).toEqual(
    new Set(sizes.map((bytes) => ({ bytes, after: null, nth: 1 }))),
  );
});

it('the only exchange of a timer gets a point', () => {
  const handlers = MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1] as const);
  const baseline = baselineOf([...onConnection([[-300, 900, 0]]), ...onConnection(handlers)]);
  const goals = atExchanges('request')({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  expect(goals.map(({ shape }) => shape?.bytes)).toContain(900);
});

it('an early outage under load comes whatever the sizes of the messages are', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createPrng(seed);
    const needing = MESSAGES.slice(prng.below('first', 2));
    const sent = needing.map(
      ({ beganMs }) => [beganMs + 1, 100 * 2 ** prng.below('size', 6), 1] as const,
    );
    const baseline = { ...baselineOf(onConnection(sent)), sentByTest: 8, sentSingly: 0 };
    const places = (forOutages({ baseline, options: {}, prng }) as Goal[])
      .map(({ points }) => points[0]!)
      .flatMap(({ hold, nth, exchange }) =>
        hold === 8 && exchange !== undefined ? (nth ?? exchange) : [],
      );
    expect(Math.min(...places), `seed ${seed}`).toBeLessThanOrEqual(3);
  }
});

it('the trials under load wait for a backlog, if the first messages come singly', () => {
  const messages = MESSAGES.map((each, at) => (at < 5 ? each : { ...each, receivedMs: 1_000 }));
  const exchanges = onConnection(messages.map(({ beganMs }) => [beganMs + 1, 50, 1]));
  const services = [{ name: 'shop', steps: stepsOf(messages), exchanges }] as never;
  const baseline = { ...baselineOf(exchanges), services, sentByTest: 8, sentSingly: 5 };
  for (const find of [atExchanges('request'), forOutages]) {
    const goals = find({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
    expect(goals.map(({ points }) => points[0])).toContainEqual(
      expect.objectContaining({ at: 'ready', exchange: 6, hold: 8 }),
    );
  }
});

it.each([2, 5, 8])('message %i is the first that needs the dependency', (number) => {
  const sent = MESSAGES.slice(number - 1).map(({ beganMs }) => [beganMs + 1, 20, 1] as const);
  const sends = MESSAGES.map(({ subject }) => subject);
  const baseline = { ...baselineOf(onConnection(sent)), sends, sentByTest: 8, sentSingly: 8 };
  const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  const isMet = goals.some(({ points: [point] }) => point!.at === 'idle' && point!.hold === number);
  const isNamed = exchangesLeftOut(baseline).join().includes('before the last message');
  expect([isMet, isNamed]).toEqual([number < 8, number === 8]);
});

it.each([
  ['a relay, between two handlers', 195, 8, 8],
  ['a relay, during a later handler', 410, 8, 8],
  ['a handler, for a client of the test', 1, 0, 2],
])('an outage comes before the first connection of %s', (_, lagMs, sentByTest, hold) => {
  const exchanges = onConnection(MESSAGES.map(({ beganMs }) => [beganMs + lagMs, 20, 0]));
  const sends = Array<string>(sentByTest).fill('in.a');
  const baseline = { ...baselineOf(exchanges), sends, sentByTest, sentSingly: sentByTest };
  const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  expect(goals.flatMap(({ points }) => points)).toContainEqual({
    service: 'shop',
    dependency: 'db',
    at: 'ready',
    hold,
  });
});

it.each([
  [[], 7],
  [[7], 5],
])('a later kind arrives during an outage, where lists end at %j', (ends, hold) => {
  const sends = MESSAGES.map((_, at) => (at === 4 || at === 6 ? 'in.b' : 'in.a'));
  const steps = stepsOf(MESSAGES.map((each, at) => ({ ...each, subject: sends[at]! })));
  const exchanges = onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 20, 0]));
  const services = [{ name: 'shop', steps, exchanges }] as never;
  const baseline = { ...baselineOf([]), services, sends, sentByTest: 8, listEnds: new Set(ends) };
  const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
  expect(goals.flatMap(({ points }) => points)).toContainEqual(
    expect.objectContaining({ at: 'idle', nth: hold - 1, hold }),
  );
});

it('behind a filter, the third message of a service is a later one of the test', () => {
  const baseline = {
    ...baselineOf([]),
    sends: ['in.a', 'other', ...MESSAGES.slice(1).map(() => 'in.a')],
  };
  expect(nextNumbers([{ service: 'shop', nth: 3 }], baseline.services[0]!, baseline)).toEqual([5]);
});

describe('a connection that opens late', () => {
  const from = (first: number, lagMs: number): Exchange[] =>
    onConnection(MESSAGES.slice(first).map(({ beganMs }) => [beganMs + lagMs, 20, 0]));
  function outagesOf(exchanges: Exchange[], quietMs = 300): Point[] {
    const known = baselineOf(exchanges.sort((one, other) => one.atMs - other.atMs));
    const baseline = { ...known, sends: MESSAGES.map(() => 'in.a'), sentByTest: 8, quietMs };
    const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
    return goals.flatMap(({ points }) => points).filter(({ idleClose }) => idleClose !== true);
  }

  it('is refused after the earlier exchange of its handler', () => {
    expect(outagesOf([...from(0, 1), ...from(0, 9)])).toContainEqual(
      expect.objectContaining({ nth: 1, exchange: 1, begins: 'afterResponse' }),
    );
  });

  it('also beside a write that follows the last message', () => {
    const debounced = onConnection([[1_700, 900, 0]]);
    expect(outagesOf([...from(0, 1), ...from(0, 9), ...debounced])).toContainEqual(
      expect.objectContaining({ nth: 1, exchange: 1, begins: 'afterResponse' }),
    );
  });

  it('meets an idle outage if a relay opens it for a later kind', () => {
    const sends = MESSAGES.map((_, at) => (at === 4 || at === 6 ? 'in.b' : 'in.a'));
    const steps = stepsOf(MESSAGES.map((each, at) => ({ ...each, subject: sends[at]! })));
    const services = [{ name: 'shop', steps, exchanges: from(6, 1_000) }] as never;
    const baseline = { ...baselineOf([]), services, sends, sentByTest: 8, quietMs: 2_000 };
    const goals = forOutages({ baseline, options: {}, prng: createPrng(1) }) as Goal[];
    expect(goals.at(-1)!.points).toEqual([
      { service: 'shop', dependency: 'db', at: 'test', nth: 6, hold: 6, quiet: '2000ms' },
    ]);
  });

  it('meets an idle outage among short ones', () => {
    const short = from(0, 1).map((each) => ({ ...each, previous: null }));
    expect(outagesOf([...short, ...from(4, 9)])).toContainEqual(
      expect.objectContaining({ at: 'idle', nth: 5 }),
    );
  });

  it.each([
    [300, ['300ms']],
    [2_000, ['2000ms', '2000ms']],
  ])('gets the quiet of the test: %i', (quietMs, added) => {
    expect(outagesOf(from(0, 1), quietMs).flatMap(({ quiet }) => quiet ?? [])).toEqual(added);
  });
});

it('each exchange of the last message gets a point, whatever its sizes, its answer and the polls', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const middle = prng.between('middle', 1, 3);
    const [growth, further] = [prng.pick('growth', [0, 40]), prng.below('further', 2)];
    const sent = MESSAGES.flatMap(({ beganMs }, nth) =>
      [50, 100 + growth * nth, 600]
        .slice(0, nth === 7 ? 2 + further : nth === 4 ? middle : 2)
        .map((bytes, at) => [beganMs + 1 + at, bytes, at + 1] as const),
    );
    const late = Array.from(
      { length: prng.below('late', 4) },
      (_, at) => [2_000 + 500 * at, 50, 0] as const,
    );
    const exchanges = onConnection([...sent, ...late]);
    const end = prng.pick('end', [{}, { end: 'term' }] as const);
    const baseline = baselineOf(exchanges);
    const steps = stepsOf(MESSAGES.map((each) => ({ ...each, ...end })));
    const services = [{ ...baseline.services[0]!, steps }];
    const goals = atDependencyRequests({
      baseline: { ...baseline, services },
      options: {},
      prng,
    }) as Goal[];
    const hit = goals.flatMap(({ points, shape }) => {
      const point = points.find(({ nth }) => nth === 8);
      const own = exchanges.filter((each) => each.atMs > 1_400 && (!shape || fits(each, shape)));
      return point === undefined ? [] : own[(shape?.nth ?? point.exchange!) - 1]?.nth;
    });
    expect(hit, `seed ${seed}`).toEqual(expect.arrayContaining([1, 2, 3].slice(0, 2 + further)));
  }
});

it('a last message without an answer is named', () => {
  const baseline = baselineOf(onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1])));
  const steps = stepsOf(MESSAGES).filter(({ kind }) => kind !== 'ack');
  const services = [{ ...baseline.services[0]!, steps }];
  const text = 'a fault at the last exchanges of shop with db (no ack or reply)';
  expect(exchangesLeftOut({ ...baseline, services })).toContain(text);
  expect(exchangesLeftOut(baseline)).not.toContain(text);
});

it('the middle exchanges of a long last message are named', () => {
  const further = [2, 3, 4, 5].map((nth) => [1_400 + nth, 50, nth] as const);
  const sent = [...MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1] as const), ...further];
  expect(exchangesLeftOut(baselineOf(onConnection(sent))).join()).toContain('a middle exchange');
});

it('the words tell the write of the last message from polls of its size', () => {
  const trial = (prng: Prng): Exchange[] =>
    [
      ...onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 80, 50, 1])),
      ...onConnection(
        MESSAGES.concat(MESSAGES).map((_, at) => [150 * at + prng.below('poll', 150), 50, 0]),
      ).map((each) => ({ ...each, wordings: ['a poll'] })),
    ].sort((one, other) => one.atMs - other.atMs);
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createPrng(seed);
    const goals = atDependencyRequests({ baseline: baselineOf(trial(prng)), options: {}, prng });
    const late = trial(prng).filter(({ atMs }) => atMs >= 1_400);
    const hit = (goals as Goal[])
      .filter(({ points }) => points.some(({ nth }) => nth === 8))
      .map(({ shape }) => late.filter((each) => fits(each, shape!))[shape!.nth - 1]?.nth);
    expect(hit, `seed ${seed}`).toContain(1);
  }
});

it('the last message that writes gets its points, although most only read', () => {
  const sent = MESSAGES.flatMap(({ beganMs }, at) =>
    [50, 200]
      .slice(0, at < 3 ? 2 : 1)
      .map((bytes, nth) => [beganMs + 1 + nth, bytes, nth + 1] as const),
  );
  const setting = { baseline: baselineOf(onConnection(sent)), options: {}, prng: createPrng(1) };
  const points = (atDependencyRequests(setting) as Goal[]).flatMap((goal) => goal.points);
  expect(points).toContainEqual(expect.objectContaining({ nth: 3, exchange: 2 }));
});

it.each([
  ['ack', ['0', '1000ms', '5500ms']],
  ['nak', ['0', '5500ms']],
])('without any %s, the first request of a handler hangs for %j', (lacking, hangs) => {
  const baseline = baselineOf(trialOf([50, 100, 150], 450, createPrng(1)));
  const steps = stepsOf(MESSAGES).filter(({ kind }) => kind !== lacking);
  const services = [{ ...baseline.services[0]!, steps }];
  const setting = { baseline: { ...baseline, services }, options: {}, prng: createPrng(1) };
  const points = (atDependencyRequests(setting) as Goal[]).flatMap((goal) => goal.points);
  const hangsOf = (own: Point[]) => new Set(own.map(({ hangsFor = '0' }) => hangsFor));
  const firsts = points.filter(({ at, exchange }) => at !== 'ready' && exchange === 1);
  expect(hangsOf(firsts.filter(({ resetFirst }) => resetFirst !== true))).toEqual(new Set(hangs));
  expect(hangsOf(firsts.filter(({ resetFirst }) => resetFirst))).toEqual(new Set([hangs[1]]));
  expect(hangsOf(points.filter(({ at }) => at === 'ready'))).toEqual(
    new Set(['0', '1000ms', '5500ms']),
  );
});

it('an exchange that ends after the ack also meets a short hang', () => {
  const exchanges = onConnection(
    MESSAGES.flatMap(({ beganMs }) => [
      [beganMs + 1, 50, 1] as const,
      [beganMs + 3, 200, 2] as const,
    ]),
  ).map((each) => ({ ...each, respondedMs: each.atMs + (each.nth === 1 ? 1 : 1_000) }));
  const setting = { baseline: baselineOf(exchanges), options: {}, prng: createPrng(1) };
  const points = (atDependencyRequests(setting) as Goal[]).flatMap((goal) => goal.points);
  const seen = points.flatMap(({ at, exchange, hangsFor, resetFirst }) =>
    at === 'ready' ? [] : `${exchange} ${resetFirst === true ? 'reset' : (hangsFor ?? 0)}`,
  );
  expect(new Set(seen)).toEqual(
    new Set(['1 0', '1 5500ms', '1 reset', '2 0', '2 1000ms', '2 5500ms', '2 reset']),
  );
});

it('the last message also meets a kill after a reset', () => {
  const exchanges = onConnection(MESSAGES.map(({ beganMs }) => [beganMs + 1, 50, 1] as const));
  const setting = { baseline: baselineOf(exchanges), options: {}, prng: createPrng(1) };
  const points = (atDependencyRequests(setting) as Goal[]).flatMap((goal) => goal.points);
  expect(points).toContainEqual(
    expect.objectContaining({ nth: MESSAGES.length, resetFirst: true }),
  );
});

import { describe, expect, it } from 'vitest';
import type { TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import { Recovery, type Watched } from '../../../../../src/kit/service/search/recovery.js';
import { withoutIds } from '../../../../../src/kit/service/search/sites.js';
import { stepsOf } from '../../../../support/nats/steps.js';

const ENDED_MS = 1_000;
const handled = (receivedMs: number, ackedMs: number, service = 'shop'): TimedStep[] =>
  stepsOf([{ subject: 'in.a', receivedMs, ackedMs }], service);
const published = (subject: string, ...times: number[]): TimedStep[] =>
  times.map((atMs) => ({
    service: 'shop',
    kind: 'publish',
    subject,
    label: `${subject} ${atMs}`,
    atMs,
    isLost: false,
  }));
const stored = (subject: string, seq: number, atMs: number): TimedStep[] => {
  const [publish] = published(subject, atMs);
  return [publish!, { ...publish!, kind: 'publishAck', stream: 'OUT', seq, atMs: atMs + 1 }];
};

function watch(before: TimedStep[], after: TimedStep[], rules: Partial<Watched> = {}): Recovery {
  const recovery = new Recovery({
    teamOf: () => 'shop',
    mayTake: () => true,
    counts: () => true,
    isBeside: () => false,
    consumerOf: ({ consumer = '' }) => consumer,
    isSubscribed: () => true,
    isUsedUp: () => false,
    isHeartbeat: () => false,
    isGreeting: () => false,
    kindOf: withoutIds,
    ...rules,
  });
  for (const step of before) recovery.add(step);
  recovery.begin();
  recovery.end(ENDED_MS);
  for (const step of after) recovery.add(step);
  return recovery;
}

it.each([
  ['a finished message', handled(1_100, 1_300), 300],
  [
    'not a 429',
    handled(1_100, 1_300).map((step) => ({ ...step, rejection: 'busy' as const })),
    null,
  ],
  ['not a prefetch', handled(1_100, 1_300).slice(0, 1), null],
  ['not a message from before the fault', handled(900, 1_300), null],
  ['not a heartbeat', [...published('up', 1_010, 1_020), ...handled(1_100, 9_000)], 8_000],
  [
    'not a lost ack',
    handled(1_100, 1_300).map((step) => ({ ...step, isLost: step.kind === 'ack' })),
    null,
  ],
])('work is %s', (_, after, recoveryMs) => {
  const recovery = watch(handled(0, 10), after);
  expect([recovery.recoveryMs, recovery.idleSources]).toEqual([
    recoveryMs,
    recoveryMs === null ? ['IN'] : [],
  ]);
});

it.each([
  [true, ['IN']],
  [false, []],
])('a listener owes the acks of another if they share their messages (%s)', (isOne, idle) => {
  const heard = (atMs: number): TimedStep[] => handled(atMs, atMs, 'audit').slice(0, 1);
  const rules: Partial<Watched> = {
    teamOf: (service) => service,
    mayTake: (one, { service }) => isOne || one === service,
  };
  const [before, after] = [0, 1_100].map((atMs) => [...handled(atMs, atMs + 9), ...heard(atMs)]);
  expect(watch(before!, after!, rules).idleSources).toEqual(idle);
});

it.each([
  [true, 0, [], ['IN']],
  [false, 0, ['IN'], []],
  [true, 1, ['IN'], []],
])('a consumer has had all its messages (%s), and then gets %i', (isUsedUp, count, idle, spent) => {
  const after = handled(1_100, 1_300).slice(0, count);
  const { idleSources, spentSources } = watch(handled(0, 10), after, { isUsedUp: () => isUsedUp });
  expect([idleSources, spentSources]).toEqual([idle, spent]);
});

it('an instance that only listens does not stand in for one that has stopped', () => {
  const heard = (atMs: number): TimedStep[] => handled(atMs, atMs, 'standby').slice(0, 1);
  const rules: Partial<Watched> = { mayTake: (one, { service }) => one === service };
  expect(watch([...handled(0, 10), ...heard(0)], heard(1_100), rules).idleSources).toEqual(['IN']);
});

it('a consumer that has never acknowledged still owes work after a delivery', () => {
  const steps = handled(1_100, 1_300);
  expect(watch([], steps.slice(0, 1)).awaitsWorkFrom('IN')).toBe(true);
  expect(watch([], steps).awaitsWorkFrom('IN')).toBe(false);
});

it('a second instance stands for the first only if it counts', () => {
  const steps = [handled(0, 10), handled(1_100, 1_200, 'shop-2')] as const;
  expect(watch(...steps).recoveryMs).toBe(200);
  expect(watch(...steps, { counts: (name) => name === 'shop' }).idleSources).toEqual(['IN']);
});

it('the recovery of one instance is never the work of another', () => {
  const ofOther = handled(1_100, 1_200, 'shop-2');
  expect(watch(handled(0, 10), ofOther).recoveryMsOf('shop')).toBeNull();
  const both = [...ofOther, ...handled(1_300, 1_500)];
  expect(watch(handled(0, 10), both).recoveryMsOf('shop')).toBe(500);
});

it('a service that only publishes has to publish each kind again, but not its greeting', () => {
  const before = [
    ...published('hello', 0),
    ...published('up', 1, 2),
    ...published('orders.7', 3, 4),
  ];
  expect(watch(before, published('up', 1_010)).idleSources).toEqual(['orders.*']);
});

describe('a relay', () => {
  const isHeartbeat: Watched['isHeartbeat'] = ({ name }) => name === 'up';
  const ticks = published('tick', 1_001, 1_002, 1_003, 1_004).map((step) => ({
    ...step,
    label: 'tick',
  }));
  const early = [...stored('out.1', 1, 0), ...stored('out.2', 2, 10)];

  it.each([
    ['a named heartbeat', published('up', 1_010, 1_020)],
    ['a heartbeat with one body', ticks],
  ])('whose subjects come once does not work by %s', (_, beats) => {
    const before = [...published('out.alice', 0), ...published('out.bob', 10)];
    expect(watch(before, beats, { isHeartbeat }).recoveryMs).toBeNull();
    const later = [...beats, ...published('out.carol', 6_000), ...published('out.dave', 7_000)];
    expect(watch(before, later, { isHeartbeat }).recoveryMs).toBe(5_000);
  });

  it('whose subjects come once does not work by a gauge', () => {
    const before = [...stored('out.alice', 1, 0), ...published('lag', 5)];
    const later = [...published('lag', 1_010), ...stored('out.bob', 2, 5_999)];
    expect(watch(before, later).recoveryMs).toBe(5_000);
  });

  it('owes neither its greetings nor a few notices again', () => {
    const before = [
      ...published('schemas', 0, 1),
      ...published('elected', 5),
      ...published('started', 6),
      ...early,
    ];
    const isGreeting: Watched['isGreeting'] = ({ last }) => last.atMs <= 1;
    expect(watch(before, stored('out.3', 3, 1_010), { isGreeting }).idleSources).toEqual([]);
  });

  it('that only has a heartbeat works by that', () => {
    const before = [...published('hello', 0), ...published('up', 10)];
    expect(watch(before, published('up', 1_010), { isHeartbeat }).recoveryMs).toBe(10);
  });

  it.each([
    ['a repeat', stored('out.2', 2, 1_010)],
    ['a refused publish', published('out.3', 1_010)],
  ])('works by %s only if it stores nothing new', (_, first) => {
    expect(watch(early, first).recoveryMs).toBe(10);
    expect(watch(early, [...first, ...stored('out.3', 3, 5_999)]).recoveryMs).toBe(5_000);
  });
});

it('each watch has to give work again, unless the service had left it', () => {
  const watched = (consumer: string, atMs: number): TimedStep[] =>
    handled(atMs, atMs)
      .slice(0, 1)
      .map((step) => ({ ...step, consumer }));
  const steps = [[...watched('early', 0), ...watched('late', 0)], watched('late', 1_100)] as const;
  const isSubscribed: Watched['isSubscribed'] = ({ consumer }) => consumer === 'late';
  expect(watch([...steps[0]], steps[1]).idleSources).toEqual(['IN']);
  expect(watch([...steps[0]], steps[1], { isSubscribed }).idleSources).toEqual([]);
  expect(
    watch([...steps[0]], [...steps[1], ...published('out', 7_000)], { isSubscribed }).recoveryMs,
  ).toBe(6_000);
});

it('work on one subscription does not stand for another that looks like it', () => {
  const asked = (subscription: string, atMs: number): TimedStep[] => [
    {
      service: 'shop',
      kind: 'request',
      subject: subscription,
      subscription,
      label: '',
      atMs,
      isLost: false,
    },
  ];
  const before = [...asked('jobs.eu1', 0), ...asked('jobs.us1', 0)];
  expect(watch(before, asked('jobs.us1', 1_100)).idleSources).toEqual(['jobs.*']);
});

it('sees work after any number of steps', () => {
  const early = Array<TimedStep>(110_000).fill(handled(0, 10)[0]!);
  expect(watch(handled(0, 10), [...early, ...handled(1_100, 1_200)]).recoveryMs).toBe(200);
});

it.each<[string, TimedStep[], Partial<Watched>, boolean]>([
  ['of another', [], {}, true],
  ['of its own', published('status.a', 5), {}, false],
  ['that is a heartbeat', [], { isHeartbeat: () => true }, false],
])('the arrival of a message %s may count as work', (_, before, rules, isWork) => {
  const [step] = published('status.a', 1_100);
  const after = [{ ...step!, kind: 'message' as const, subscription: 'status.>' }];
  expect(watch([...before, ...handled(0, 10)], after, rules).hasWorked(['shop'], 0.5)).toBe(isWork);
});

it('after a fault before any work, a publisher owes the kinds that it had without a fault', () => {
  const recovery = watch(published('out.sent', 5), published('out.paid', 1_010, 1_020));
  const earlier = [
    ...published('out.hello', 1, 2),
    ...published('out.paid', 200, 300),
    ...published('out.sent', 200, 300),
  ];
  expect(recovery.idleSources).toEqual([]);
  expect(recovery.unpublishedAmong(recovery.kindsOfPublisher(earlier, 0))).toMatchObject([
    { name: 'out.sent' },
  ]);
  const symbols = Array.from('abcdefghijk', (letter) => published(`out.x${letter}`, 200)).flat();
  expect(recovery.kindsOfPublisher([...earlier, ...symbols], 0)).toEqual([]);
  expect(recovery.kindsOfPublisher([...earlier, ...handled(0, 10)], 0)).toEqual([]);
});

it('a subscription does not stand for another whose name has a number too', () => {
  const [upload, removal] = ['ev.s3-upload', 'ev.s3-delete'].map((subject) => {
    return { ...published(subject, 1_010)[0]!, kind: 'message', subscription: subject } as const;
  });
  const kindOf = (subject: string): string =>
    withoutIds(subject, new Set(['s3-upload', 's3-delete']));
  expect(watch([], [removal!], { kindOf }).unseenAmong([upload!, removal!])).toEqual([
    'ev.s3-upload',
  ]);
});

it('a kind that does not follow the fault is named, and a source is not', () => {
  const before = [...published('out.paid', 1, 2), ...published('out.sent', 1, 2)];
  expect(watch(before, published('out.paid', 1_010)).idleKinds).toEqual(['out.sent']);
  expect(watch(handled(0, 10), []).idleKinds).toEqual([]);
});

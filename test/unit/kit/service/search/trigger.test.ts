import { expect, it, vi } from 'vitest';
import type { Exchange } from '../../../../../src/kit/service/outside/exchanges.js';
import { Traffic, type Step } from '../../../../../src/kit/service/proxy/traffic.js';
import type { KnownService } from '../../../../../src/kit/service/search/baseline.js';
import type { FaultPoint } from '../../../../../src/kit/service/search/fault-point.js';
import type { FaultTarget } from '../../../../../src/kit/service/search/injection.js';
import { sitesIn } from '../../../../../src/kit/service/search/sites.js';
import { Trigger } from '../../../../../src/kit/service/search/trigger.js';
import type { Service } from '../../../../../src/kit/service/service.js';
import { deliveryOf } from '../../../../support/nats/steps.js';

const STREAMS = [
  {
    name: 'IN',
    subjects: ['in.>'],
    durables: ['x7Qz'],
    isReplicated: false,
    hasConsumer: true,
    hasReplicatedConsumer: false,
  },
];

const delivery = (subject: string, consumer = 'x7Qz'): Step => ({
  ...deliveryOf(1, subject),
  consumer,
});
const request = (subject: string, subscription: string): Step => ({
  service: 'shop',
  kind: 'request',
  label: '',
  subject,
  subscription,
});

/** @param known  the steps of the trial without a fault; null: the point is pinned */
function strike(point: FaultPoint, steps: readonly Step[], known: readonly Step[] | null) {
  const traffic = new Traffic();
  traffic.stream('IN').addConsumer('x7Qz', { config: { durable_name: 'x7Qz' } }, true);
  const parts = { traffic, signal: new AbortController().signal };
  const target = { parts, services: [{ name: 'shop' }] } as unknown as FaultTarget;
  const services = [{ name: 'shop', steps: known } as KnownService];
  const struck: (Step | null)[] = [];
  const trigger = new Trigger(point, {
    target,
    slowestHandlerMs: 0,
    aim: 'count',
    shape: null,
    baseline: known && { services, streams: STREAMS, sends: [] },
    onHit: ({ step }) => struck.push(step),
  });
  for (const step of steps) traffic.pass(step, true);
  return { struck, point: trigger.point };
}

it.each([
  ['a durable and an unnamed consumer', delivery('in.a'), delivery('in.a', 'k3Jd')],
  ['a kind and the ids beside it', delivery('in.refund'), delivery('in.17')],
  ['a consumer and a subscription', delivery('in.a'), request('in.a', 'in.*')],
  ['two subscriptions', request('in.paid', 'in.paid'), request('in.paid', 'in.*')],
])('a point strikes its own site in any order, and so does its pin: %s', (_, one, other) => {
  const orders = [
    [one, other],
    [other, one],
  ];
  for (const known of orders) {
    for (const { where, steps: own, places } of sitesIn(known, STREAMS)) {
      const planned = { fault: 'randomKill', service: 'shop', ...where, nth: places[0]! } as const;
      expect(strike(planned, known, null).struck).toEqual(own);
      for (const order of orders) {
        const steps = [...order, ...order];
        const { struck, point } = strike(planned, steps, known);
        expect(struck).toEqual(own);
        expect(strike(point, steps, null).struck).toEqual(own);
      }
    }
  }
});

it('the pin of an unnamed consumer holds under a new name, however far a durable is ahead', () => {
  const [, site] = sitesIn([delivery('in.a'), delivery('in.a', 'k3Jd')], STREAMS);
  const steps = [delivery('in.a'), delivery('in.a'), delivery('in.a', 'p9Wm')];
  const point = { fault: 'randomKill', ...site!.where, nth: site!.places[0]! } as const;
  expect(strike(point, steps, null).struck).toEqual([steps[2]]);
});

it('a point without a consumer counts all of them', () => {
  const steps = [delivery('in.a', 'k3Jd'), delivery('in.a')];
  const point = { fault: 'partition', service: 'shop', stream: 'IN', nth: 2 } as const;
  for (const known of [steps, null]) expect(strike(point, steps, known).struck).toEqual([steps[1]]);
});

it('an outage in the work on a subscription does not come at a delivery', () => {
  const steps = [delivery('in.paid'), request('in.paid', 'in.*'), request('in.sent', 'in.*')];
  const point = { fault: 'partition', service: 'shop', subject: 'in.*' } as const;
  expect(strike(point, steps, steps).struck).toEqual([steps[1]]);
});

it('an exchange that another instance makes is struck there, and its pin says so', async () => {
  const traffic = new Traffic();
  const services = ['shop', 'shop-2'].map(
    (name) => ({ name, group: 'shop' }) as unknown as Service,
  );
  const parts = { traffic, signal: new AbortController().signal };
  const struck: string[] = [];
  const point = { fault: 'loseDependencyRequest', service: 'shop', at: 'ready', nth: 1 } as const;
  const trigger = new Trigger(
    { ...point, exchange: 5 },
    {
      target: { parts, services } as unknown as FaultTarget,
      slowestHandlerMs: 0,
      aim: 'count',
      shape: { bytes: 100, after: null, nth: 1 },
      baseline: null,
      onHit: ({ service }) => struck.push(service.name),
    },
  );
  for (const service of services) await trigger.onMoment('ready', service);
  const passes = (service: string, bytes: number): boolean => {
    const exchange = { service, dependency: 'db', bytes, responseBytes: 0, previous: null };
    return traffic.exchanges.intercept(exchange as Exchange, 'request');
  };
  expect([passes('shop', 9), passes('shop-2', 9), passes('shop-2', 100)]).toEqual([
    true,
    true,
    false,
  ]);
  expect([struck, trigger.point]).toEqual([['shop-2'], { ...point, nth: 2, exchange: 2 }]);
});

it('a point at a usual reply passes over a rejection that has overtaken it', () => {
  const served = { ...request('ask', 'ask'), kind: 'reply', label: 'a' } as const;
  const rejected = { ...served, label: 'b', rejection: 'invalid' } as const;
  const planned = { fault: 'loseReply', service: 'shop', nth: 1 } as const;
  const { struck, point } = strike(planned, [rejected, served], [served, rejected]);
  expect([struck, point.nth]).toEqual([[served], 2]);
});

it('the values of a watch do not bring an idle point before the messages that it follows', async () => {
  const values = [1, 2, 3].map((seq) => deliveryOf(seq, 'settings'));
  const sent = [1, 2, 3].map((sentAs) => ({ ...deliveryOf(3 + sentAs), sentAs }));
  const traffic = new Traffic();
  const process = { inHand: { isEmpty: true } };
  const services = [
    { name: 'shop', proxies: { observer: { process } }, steps: [...values, ...sent] },
  ];
  const onHit = vi.fn();
  const trigger = new Trigger(
    { fault: 'sigterm', service: 'shop', at: 'idle', nth: 2, hold: 3 },
    {
      target: { parts: { traffic, signal: new AbortController().signal }, services } as never,
      slowestHandlerMs: 0,
      aim: 'count',
      shape: null,
      baseline: { services: services as never, streams: STREAMS, sends: ['in.a', 'in.a', 'in.a'] },
      onHit,
    },
  );
  for (const step of values) traffic.pass(step, true);
  for (const step of sent.slice(0, 2)) {
    trigger.noteSent(step.sentAs);
    traffic.pass(step, true);
  }
  await vi.waitFor(() => expect(onHit).toHaveBeenCalledOnce(), 10_000);
  expect(trigger.point.nth).toBe(5);
});

it.each([
  [1, 0],
  [0, 1],
])(
  'with %i later messages of the test, %i step-downs meet a service that is not ready',
  (sentAs, count) => {
    const value = deliveryOf(1, 'settings');
    const known = [value, { ...deliveryOf(2), sentAs }];
    const point = { fault: 'consumerStepDown', stream: 'IN', nth: 1 } as const;
    expect(strike(point, [value], known).struck).toHaveLength(count);
  },
);

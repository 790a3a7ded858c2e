import { expect, it } from 'vitest';
import { InHand } from '../../../../../src/kit/service/proxy/in-hand.js';
import { deliveryOf } from '../../../../support/nats/steps.js';

function prefetched(count: number): { inHand: InHand; begun: number[] } {
  const begun: number[] = [];
  const inHand = new InHand(({ seq }) => begun.push(seq!));
  for (let seq = 1; seq <= count; seq++) inHand.receive(deliveryOf(seq), seq);
  return { inHand, begun };
}

it('work on a message begins when all earlier ones are finished', () => {
  const { inHand, begun } = prefetched(3);
  inHand.finish(deliveryOf(2), 10);
  expect(begun).toEqual([1]);
  inHand.finish(deliveryOf(1), 20);
  expect(begun).toEqual([1, 3]);
  expect(inHand.handling(deliveryOf(3), 50)).toEqual({ receivedMs: 3, workMs: 30 });
});

it('an ack can cover all lower sequences', () => {
  const { inHand, begun } = prefetched(3);
  const second = inHand.find(deliveryOf(2));
  expect(inHand.handling(deliveryOf(2), 10, true)).toEqual({ receivedMs: 2, workMs: 9 });
  inHand.finish(deliveryOf(2), 10, true);
  expect([begun, second?.finishedMs, inHand.steps.length]).toEqual([[1, 3], 10, 1]);
});

it('a subscriber that never replies is not busy', () => {
  const inHand = new InHand(() => undefined);
  const request = (label: string) =>
    ({ service: 'shop', kind: 'request', subject: 'a', subscription: 'a', label }) as const;
  inHand.receive(request('one'), 0);
  inHand.receive(request('two'), 0);
  expect(inHand.isBusy).toBe(false);
  inHand.finish(request('one'), 1);
  expect(inHand.isBusy).toBe(true);
});

it.each([
  ['ask', '1', ['2', '3']],
  ['ask', '2', ['3']],
  ['http.>', '2', ['1', '3']],
])('of three equal requests on %s, the reply to %s leaves %j', (subscription, requestId, left) => {
  const inHand = new InHand(() => undefined);
  const step = {
    service: 'shop',
    kind: 'request',
    label: 'a',
    subject: 'a',
    subscription,
  } as const;
  for (const each of ['1', '2', '3']) inHand.receive({ ...step, requestId: each }, 0);
  inHand.finish({ ...step, kind: 'reply', requestId }, 1);
  expect(inHand.steps.map((each) => each.requestId)).toEqual(left);
});

it.each([
  ['the same', 'a', 0],
  ['other', 'b', 1],
])('the reply to a request with %s headers as an earlier one', (_, headersDigest, left) => {
  const inHand = new InHand(() => undefined);
  const request = { service: 'shop', kind: 'request', subject: 'do', label: 'do' } as const;
  const later = { ...request, headersDigest, requestId: '2' };
  inHand.receive({ ...request, headersDigest: 'a', requestId: '1' }, 0);
  inHand.receive(later, 1);
  inHand.finish(later, 2);
  expect(inHand.steps).toHaveLength(left);
});

import { expect, it } from 'vitest';
import { handedOver } from '../../../../../src/kit/service/search/effects/hand-over.js';
import { stepsOf } from '../../../../support/nats/steps.js';

it.each([
  ['before the restart counts', 20, 0],
  ['after the restart does not', 60, 1],
])('a delivery to a sibling %s', (_, receivedMs, untested) => {
  const services = ['shop', 'shop-2'].map((name) => {
    return { name, group: 'shop', proxies: { observer: { sharesWorkWith: () => true } } };
  });
  const steps = stepsOf([{ subject: 'in.a', receivedMs, ackedMs: 70 }], 'shop-2');
  const on = { service: services[0], services, step: steps[0], point: {}, triggeredMs: 10 };
  const ending = { endedMs: 50, wasInHand: true, label: 'seq 1 of IN' };
  const proof = handedOver(ending as never, { ...on, parts: { traffic: { steps } } } as never);
  expect(proof.notTested).toHaveLength(untested);
  expect(proof.text.endsWith('and shop-2 got it')).toBe(untested === 0);
});

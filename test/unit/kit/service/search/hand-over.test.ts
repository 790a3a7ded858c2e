import { expect, it } from 'vitest';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { withReceiver } from '../../../../../src/kit/service/search/effects/hand-over.js';
import { proved } from '../../../../../src/kit/service/search/injection.js';
import { stepsOf } from '../../../../support/nats/steps.js';

it.each([
  [false, 'shop-2', 20, 'ended, and shop-2 got it'],
  [false, 'shop-2', 60, 'ended'],
  [false, 'shop', 60, 'ended'],
  [true, 'shop', 60, 'ended, and shop got it again'],
  [true, 'shop-2', 60, 'ended'],
])(
  'sameInstance %s, a restart at 50 ms, and a delivery to %s at %i ms',
  (sameInstance, receiver, receivedMs, text) => {
    const services = ['shop', 'shop-2'].map((name) => {
      return { name, group: 'shop', proxies: { observer: { sharesWorkWith: () => true } } };
    });
    const steps = stepsOf([{ subject: 'in.a', receivedMs, ackedMs: 70 }], receiver);
    const on = {
      service: services[0],
      services,
      step: null,
      point: { sameInstance },
      triggeredMs: 10,
      parts: { traffic: Object.assign(new Traffic(), { steps }) },
    };
    const proof = withReceiver(proved('ended'), { steps: [steps[0]!], endedMs: 50 }, on as never);
    expect([proof.text, proof.notTested.length]).toEqual([text, Number(text === 'ended')]);
    expect(proof.tested ?? proof.notTested).toEqual([expect.stringContaining('of books: IN')]);
  },
);

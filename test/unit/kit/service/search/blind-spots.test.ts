import { expect, it } from 'vitest';
import { HTTP } from '../../../../../src/kit/service/proxy/traffic.js';
import { otherInstances } from '../../../../../src/kit/service/search/blind-spots.js';

it.each([
  [['shop', 'shop#2'], ['a repeat of an HTTP request at another instance of shop']],
  [['shop', 'shop'], []],
])('HTTP requests to %j leave %j untested', (instances, expected) => {
  const steps = instances.map((service) => ({ service, kind: 'request', subscription: HTTP }));
  expect(otherInstances({ name: 'shop', hasSiblings: false, steps } as never)).toEqual(expected);
});

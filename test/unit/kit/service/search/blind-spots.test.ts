import { expect, it } from 'vitest';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { HTTP, Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { otherInstances } from '../../../../../src/kit/service/search/blind-spots.js';

it.each([
  [['shop', 'shop#2'], ['a repeat of an HTTP request at another instance of shop']],
  [['shop', 'shop'], []],
])('HTTP requests to %j leave %j untested', (instances, expected) => {
  const steps = instances.map((service) => ({ service, kind: 'request', subscription: HTTP }));
  expect(otherInstances({ name: 'shop', hasSiblings: false, steps } as never)).toEqual(expected);
});

it.each([
  ['SUB live 1, SUB live 2', true],
  ['SUB live workers 1, SUB live 2', true],
  ['SUB live 1, UNSUB 1, SUB live 2', false],
  ['SUB live 1, SUB other 2', false],
])('after %s, a subject has had two subscriptions at once: %s', (frames, expected) => {
  const observer = new ClientObserver(new Traffic(), 'shop');
  const connection = new Connection(observer, null, () => 0);
  observer.onOpen(connection);
  for (const frame of frames.split(', ')) connection.there.write(`${frame}\r\n`);
  expect(observer.hasSubscribedTwice('live')).toBe(expected);
});

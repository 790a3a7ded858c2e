import { expect, it } from 'vitest';
import { endedAtWork, type Ending } from '../../../../../src/kit/service/search/effects/process.js';
import type { Injection } from '../../../../../src/kit/service/search/injection.js';

it.each([
  ['request', 'handlerDone'],
  ['message', null],
])('a signal meets no unfinished %s on a subscription that also replies: %s', (kind, miss) => {
  const reply = { kind: 'reply', subscription: 'cmd.>', handling: { receivedMs: 0, workMs: 9 } };
  const step = { kind, subscription: 'cmd.>' };
  const on = { service: { group: 'a' }, point: {}, step, parts: { traffic: { steps: [reply] } } };
  expect(endedAtWork({ wasInHand: false } as Ending, on as unknown as Injection).miss).toBe(miss);
});

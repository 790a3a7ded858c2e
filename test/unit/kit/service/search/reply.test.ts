import { expect, it } from 'vitest';
import { askedAgain } from '../../../../../src/kit/service/search/effects/reply.js';
import type { Injection } from '../../../../../src/kit/service/search/injection.js';

it.each([
  ['key a', 'the reply was lost, and the request came again'],
  ['key b', 'the reply was lost'],
])('a request with key a is followed by the same body with %s', (headersDigest, text) => {
  const step = { service: 'a', label: 'x', kind: 'reply', headersDigest: 'key a', isLost: true };
  const steps = [step, { ...step, kind: 'request', headersDigest, isLost: false }];
  const on = { service: { name: 'a' }, step, parts: { traffic: { steps } } };
  expect(askedAgain({ endedMs: 0 }, on as unknown as Injection).text).toBe(text);
});

import { expect, it } from 'vitest';
import type { Step } from '../../../../../src/kit/service/proxy/traffic.js';
import { withOccurrences } from '../../../../../src/kit/service/search/paths.js';
import { numbersOf } from '../../../../../src/kit/service/search/sends.js';
import { deliveryOf } from '../../../../support/nats/steps.js';

const stored = (seq: number, sentAs: number): Step => ({ ...deliveryOf(seq), sentAs });
const core = (kind: 'request' | 'message', label: string, service = 'shop'): Step => {
  return { service, kind, label, subject: 'in.a' };
};

it.each<[string, Step[], (number | undefined)[]]>([
  ['one from before the start', [stored(1, 0), stored(2, 1)], [undefined, 1]],
  ['a duplicate that was not stored', [stored(1, 1), stored(2, 3)], [1, 3]],
  ["a service's own between them", [stored(1, 1), deliveryOf(2), stored(3, 2)], [1, undefined, 2]],
  ['a copy in another stream', [stored(1, 1), { ...deliveryOf(7), stream: 'COPY' }], [1, 1]],
  ['a core subscription too', [core('message', 'a'), deliveryOf(1), deliveryOf(2)], [1, 1, 2]],
  ['equal requests', ['a', 'a', 'b'].map((body) => core('request', body)), [1, 2, 3]],
  [
    'requests that each instance gets',
    ['a', 'b', 'c'].flatMap((body) => [core('request', body), core('request', body, 'shop 2')]),
    [1, 1, 2, 2, 3, 3],
  ],
])("numbers the test's three messages, with %s", (_, inputs, numbers) => {
  const steps = withOccurrences(inputs.map((step, atMs) => ({ ...step, atMs, isLost: false })));
  expect(steps.map(numbersOf([{ steps }], ['in.a', 'in.a', 'in.a']))).toEqual(numbers);
});

/** A pass names a fault around a response that has met nothing. */
import { expect, it } from 'vitest';
import { lostTheResponse } from '../../../../../src/kit/service/search/effects/connection.js';
import { wasInterrupted } from '../../../../../src/kit/service/search/effects/dependency.js';

it.each([
  [0, ['a refused retry of a stored publish to OUT']],
  [1, []],
])('%i refusals after a lost response', (refused, notTested) => {
  const step = { kind: 'publishAck', label: 'a', stream: 'OUT', isLost: true };
  const on = {
    point: { response: 'longNoResponders' },
    step,
    parts: { traffic: { steps: [step] } },
  };
  expect(lostTheResponse({ endedMs: 0, refused }, on as never)).toMatchObject({ notTested });
});

it.each([
  [0, ['db closing a connection between two calls']],
  [1, []],
])('%i connections closed after a response', (closed, notTested) => {
  const point = { fault: 'dependencyOutage', begins: 'afterResponse' } as const;
  expect(wasInterrupted({ endedMs: 0, names: ['db'], closed, asking: 0 }, { point })).toMatchObject(
    { notTested },
  );
});

import { expect, it } from 'vitest';
import {
  mayStillGiveUp,
  outlasted,
} from '../../../../../src/kit/service/search/effects/partition.js';
import type { Injection } from '../../../../../src/kit/service/search/injection.js';

it('12 attempts end a partition only if they are those of one connection', () => {
  expect([mayStillGiveUp(1, 11), mayStillGiveUp(1, 12)]).toEqual([true, false]);
  expect(mayStillGiveUp(2, 100)).toBe(true);
});

it.each([
  [1, 12, []],
  [1, 8, ['a client of shop that gives up after more than 8 attempts to connect']],
  [
    2,
    100,
    [
      expect.stringContaining('its connections cannot be told apart'),
      expect.stringContaining('only one connection'),
    ],
  ],
])(
  'a pass names what %i connections with %i attempts leave open',
  (connections, attempts, notTested) => {
    const partition = {
      endedMs: 0,
      lengthMs: 45_000,
      // The others may be those of a probe.
      broken: 1,
      connections,
      attempts,
      expiry: null,
      work: null,
      limitsDeliveries: false,
    };
    const on = { service: { group: 'shop' }, options: {} } as unknown as Injection;
    expect(outlasted(partition, on)).toMatchObject({ miss: null, notTested });
  },
);

it.each([
  [
    { lengthMs: 15_000 },
    'a client of shop that gives up, if a health check or another connection made some of its attempts',
  ],
  [{ work: [] }, 'new work while shop is disconnected'],
  [{ limitsDeliveries: true }, 'a silent link that outlasts the max_deliver of shop'],
  [
    { expiry: { due: ['IN.a'], left: [], quiet: ['IN'] } },
    'a message that IN stores while its consumer is gone',
  ],
])('a pass names what %j leaves open', (seen, text) => {
  const usual = {
    endedMs: 0,
    lengthMs: 30_000,
    broken: 1,
    connections: 1,
    attempts: 12,
    expiry: null,
    work: null,
    limitsDeliveries: false,
  };
  const on = { service: { group: 'shop' }, options: {} } as unknown as Injection;
  expect(outlasted({ ...usual, ...seen }, on).notTested).toEqual([text]);
});

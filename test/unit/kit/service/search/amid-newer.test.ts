import { expect, it } from 'vitest';
import { partlyAmidNewer } from '../../../../../src/kit/service/search/amid-newer.js';

it.each([
  [[true, true], []],
  [[false, false], []],
  [[true, false, true], ['at 1 of 3 points, a redelivery']],
])('points that made their situation %j are named as %j', (made, lines) => {
  const runs = made.map((isMade) => ({
    trial: { point: { amidNewer: 1 } },
    proof: isMade ? { tested: ['a redelivery'], notTested: [] } : { notTested: ['a redelivery'] },
  }));
  expect(partlyAmidNewer(runs as never)).toEqual(lines);
});

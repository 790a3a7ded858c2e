import { expect, it } from 'vitest';
import { metMessages } from '../../../../../src/kit/service/search/effects/shutdown.js';
import { proved } from '../../../../../src/kit/service/search/injection.js';

const SPARSE = 'a message in each step of the shutdown of shop (they came up to 810 ms apart)';
const LATE = 'a message at the end of the shutdown of shop (the test had no more)';

it('messages that a sibling can have taken prove nothing', () => {
  const shutdown = { sent: 2, lacking: 0, gapMs: 30, mayBePassedBy: true } as never;
  expect(metMessages(proved('it ended'), shutdown, 'shop')).toMatchObject({
    tested: [],
    notTested: [expect.stringContaining('other instances can have taken them')],
  });
});

it.each([
  [2, 0, 30, []],
  [6, 0, 810, [SPARSE]],
  [2, 4, 30, [LATE]],
  [6, 1, 810, [SPARSE, LATE]],
])(
  'a shutdown met %i messages, lacked %i, and had a gap of %i ms',
  (sent, lacking, gapMs, texts) => {
    const shutdown = { sent, lacking, gapMs } as never;
    expect(metMessages(proved('it ended'), shutdown, 'shop').notTested).toEqual(texts);
  },
);

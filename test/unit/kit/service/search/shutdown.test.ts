import { expect, it } from 'vitest';
import { metMessages } from '../../../../../src/kit/service/search/effects/shutdown.js';
import { proved } from '../../../../../src/kit/service/search/injection.js';

it.each([
  [2, 0, 30, []],
  [6, 0, 810, ['a message in each step of the shutdown of shop (they came up to 810 ms apart)']],
  [2, 4, 810, ['a message at the end of the shutdown of shop (the test had no more)']],
])(
  'a shutdown met %i messages, lacked %i, and had a gap of %i ms',
  (sent, lacking, gapMs, texts) => {
    const shutdown = { sent, lacking, gapMs } as never;
    expect(metMessages(proved('it ended'), shutdown, 'shop').notTested).toEqual(texts);
  },
);

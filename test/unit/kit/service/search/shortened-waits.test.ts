import { expect, it } from 'vitest';
import { shortenedWaits } from '../../../../../src/kit/service/search/shortened-waits.js';

it.each([
  [0, 0, []],
  [1, 30_000, ['the full ack wait']],
  [1, 300_000, ['the full ack wait (a real redelivery takes 5 min 0 s)']],
])('%i early redeliveries in place of %i ms: %j', (earlyRedeliveries, shortenedWaitMs, texts) => {
  expect(shortenedWaits([{ earlyRedeliveries, shortenedWaitMs }])).toEqual(texts);
});

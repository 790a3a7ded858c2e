import { expect, it } from 'vitest';
import { Pacer } from '../../../../../src/kit/service/search/pacer.js';

it('the first and the last messages of a long test each wait for a turn', () => {
  const pacer = new Pacer({ parts: { signal: AbortSignal.abort() }, services: [] } as never, 200);
  const turns = Array.from({ length: 200 }, () => pacer.nextTurn());
  const unpaced = turns.flatMap((turn, at) => (turn === turns[at - 1] ? at + 1 : []));
  expect([unpaced[0], unpaced.at(-1), unpaced.length]).toEqual([101, 175, 75]);
});

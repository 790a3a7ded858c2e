import { expect, it } from 'vitest';
import type { Json } from '../../../../src/base/json.js';
import { createPrng } from '../../../../src/base/prng.js';
import {
  drawConsumerChanges,
  type Extent,
} from '../../../../src/qualify/workloads/consumer-changes.js';

it('each update but a drawn one changes one setting, for drawn consumers', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const most = prng.pick('pending', [2, 5, 6, 100, 1_000]);
    const answer: Json = { max_ack_pending: most, ack_wait: prng.pick('wait', [5e8, 1e9, 2e9]) };
    const draw = (confirmed: Json, extent: Extent): Json =>
      drawConsumerChanges(prng, { sent: {}, answer, confirmed }, extent);
    const changedBy = (extent: Extent, confirmed: Json): string[] => {
      const present = { ...answer, ...confirmed };
      const after = { ...present, ...draw(confirmed, extent) };
      expect(after['max_ack_pending']).toBeLessThanOrEqual(most);
      return Object.keys(answer).filter((key) => after[key] !== present[key]);
    };
    const drawn = draw({}, 'drawn');
    expect(
      [changedBy('first', {}), changedBy('wait', drawn), changedBy('limit', drawn)],
      `seed ${seed}`,
    ).toEqual([['max_ack_pending'], ['ack_wait'], ['max_ack_pending']]);
    expect(draw(draw({}, 'first'), 'limit')).toMatchObject({ max_ack_pending: most });
  }
});

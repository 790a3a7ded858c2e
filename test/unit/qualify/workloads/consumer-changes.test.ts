import { expect, it } from 'vitest';
import type { Json } from '../../../../src/base/json.js';
import { createPrng } from '../../../../src/base/prng.js';
import { drawConsumerChanges } from '../../../../src/qualify/workloads/consumer-changes.js';

it('an update of the limits changes both, and one of the labels neither, for drawn consumers', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const pending = prng.pick('pending', [2, 5, 6, 100, 1_000]);
    const answer: Json = { max_ack_pending: pending, ack_wait: prng.pick('wait', [5e8, 1e9, 2e9]) };
    const confirmed = drawConsumerChanges(prng, { sent: {}, answer, confirmed: {} }, 'drawn');
    const present = { ...answer, ...confirmed };
    const after = (extent: 'labels' | 'limits'): Json => ({
      ...present,
      ...drawConsumerChanges(prng, { sent: {}, answer, confirmed }, extent),
    });
    const [labels, limits] = [after('labels'), after('limits')];
    for (const key of ['max_ack_pending', 'ack_wait']) {
      expect(labels[key], `seed ${seed}`).toBe(present[key]);
      expect(limits[key], `seed ${seed}`).not.toBe(present[key]);
    }
    expect(limits['max_ack_pending']).toBeLessThanOrEqual(pending);
  }
});

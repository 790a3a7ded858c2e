/**
 * A batch of skips has one command per sequence, and at most 10,000. nats-server pull request 8152.
 */
import { ofLife } from './invariant.js';

/** Repeated here on purpose: a rule that used the product's own constant could not fail. */
const SKIPS_MAX = 10_000;

export const skipBatches = ofLife('skip batches', (_, say) => ({
  propose({ what, first, last, count }) {
    if (what !== 'skips') return;
    const batch = `a batch of ${count} skips for ${first} to ${last}`;
    if (count > SKIPS_MAX) say(`${batch}, at most ${SKIPS_MAX} may be proposed`);
    if (count !== last - first + 1) say(batch);
  },
}));

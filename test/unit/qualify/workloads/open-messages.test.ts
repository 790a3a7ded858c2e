import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { Ledger, type Published } from '../../../../src/qualify/ledger.js';
import { OpenMessages } from '../../../../src/qualify/workloads/open-messages.js';
import type { Excess } from '../../../../src/qualify/workloads/pending-limit.js';

const never = (): boolean => false;

/**
 * A consumer that keeps to `enforced`. Its deliveries can get lost and come later, its acknowledgements can be
 * slow, and its stream removes messages.
 */
function excessOf(seed: number, limit: number, enforced: number): Excess | null {
  const [prng, ledger] = [createPrng(seed), new Ledger(0)];
  const removedMs = new Map<Published, number>();
  const watch = new OpenMessages(
    limit,
    (each, _, atMs) => atMs < (removedMs.get(each) ?? Infinity),
  );
  const [pending, seen, acked] = [new Set<Published>(), new Set<Published>(), new Set<Published>()];
  for (let ms = 0; ms < 2_000; ms++) {
    if (pending.size < enforced) pending.add(ledger.add('a', 16, ms));
    const message = prng.pick('message', [...pending]);
    if (acked.has(message)) pending.delete(message);
    else if (prng.chance('removal', 1, 20)) {
      removedMs.set(message, ms);
      pending.delete(message);
    } else if (!seen.has(message)) {
      seen.add(message);
      watch.add(message, message.id + 1, ms);
    } else if (prng.chance('ack', 1, 3)) {
      acked.add(message);
      watch.close(message);
    }
  }
  return watch.excess(never, never);
}

it('passes drawn consumers that keep their limit, and fails those that take one more', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const limit = 1 + (seed % 3);
    expect([excessOf(seed, limit, limit), excessOf(seed, limit, limit + 1)]).toEqual([
      null,
      { limit, pending: limit + 1 },
    ]);
  }
});

it('a loss, or a removal that becomes known later, excuses an excess', () => {
  const ledger = new Ledger(0);
  let isRemoved = false;
  const watch = new OpenMessages(1, () => !isRemoved);
  for (const seq of [1, 2]) watch.add(ledger.add('a', 16, 0), seq, 0);
  expect([
    watch.excess(never, never),
    watch.excess(() => true, never),
    watch.excess(never, () => true),
  ]).toEqual([{ limit: 1, pending: 2 }, null, null]);
  isRemoved = true;
  expect(watch.excess(never, never)).toBeNull();
});

it.each([
  [1, { limit: 1, pending: 2 }],
  [2, null],
])('a delete marker follows one open message under a limit of %i', (limit, excess) => {
  const watch = new OpenMessages(limit, () => true);
  watch.add(new Ledger(0).add('a', 16, 0), 1, 0);
  for (const seq of [2, 3]) watch.pass(seq, 0);
  expect(watch.excess(never, never)).toEqual(excess);
});

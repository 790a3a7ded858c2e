import { expect, it } from 'vitest';
import { Ledger, type Published } from '../../../../src/qualify/ledger.js';
import { PendingLimit } from '../../../../src/qualify/workloads/pending-limit.js';

it('a consumer that takes a redelivery for room exceeds its limit', async () => {
  const [limit, ledger] = [new PendingLimit(), new Ledger(0)];
  const delivery = { attempt: 1, ack: () => undefined, nak: () => undefined };
  const deliver = (message: Published): boolean => limit.delays(message, true, delivery);
  const publish = (): Promise<Published> => {
    const message = ledger.add('a', 16, Date.now());
    ledger.acknowledge(message, ledger.messages.length);
    // The first one comes alone.
    if (ledger.messages.length <= 3) deliver(message);
    return Promise.resolve(message);
  };
  let looks = 0;
  // The further messages come after the first look at those that are pending.
  const isStored = (message: Published): Promise<boolean> => {
    if (message === ledger.messages[1] && ++looks === 2) ledger.messages.slice(3).forEach(deliver);
    return Promise.resolve(true);
  };
  await limit.reach(
    { limit: 2, room: 2, maxDeliver: Infinity, waitMs: 1, pendingMs: Infinity, publish, isStored },
    new AbortController().signal,
  );
  expect(limit.obstacles('it', null)).toMatchObject([{ parts: ['max_ack_pending'], amount: 5 }]);
});

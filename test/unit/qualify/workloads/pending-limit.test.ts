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
    {
      limit: 2,
      room: 2,
      maxDeliver: Infinity,
      waitMs: 1,
      pendingMs: Infinity,
      publish,
      isStored,
      delivered: () => 0,
      mayBeUsedUp: () => Promise.resolve(false),
    },
    new AbortController().signal,
  );
  expect(limit.obstacles('it', null)).toMatchObject([{ parts: ['max_ack_pending'], amount: 5 }]);
});

it('the worker acknowledges the first delivery of each second message', async () => {
  const [limit, ledger] = [new PendingLimit(), new Ledger(0)];
  const acknowledged: number[] = [];
  await limit.fill(1, () => {
    const message = ledger.add('a', 16, Date.now());
    for (const attempt of [1, 2, 3]) {
      const ack = (): void => void acknowledged.push(attempt);
      limit.delays(message, attempt === 1, { attempt, ack, nak: () => undefined });
    }
    return Promise.resolve(message);
  });
  expect(acknowledged).toEqual([3, 1]);
});

it('messages that all came again were pending together, also under a low max_deliver', async () => {
  const [limit, ledger] = [new PendingLimit(), new Ledger(0)];
  const deliver = (message: Published, attempt: number): boolean =>
    limit.delays(message, attempt === 1, { attempt, ack: () => undefined, nak: () => undefined });
  const publish = async (): Promise<Published> => {
    const message = ledger.add('a', 16, Date.now());
    ledger.acknowledge(message, ledger.messages.length);
    deliver(message, 1);
    const firstMs = Date.now();
    await expect.poll(() => Date.now()).toBeGreaterThan(firstMs);
    deliver(message, 2);
    return message;
  };
  const rules = {
    limit: 2,
    room: 2,
    maxDeliver: 2,
    waitMs: 1_000,
    pendingMs: 0,
    delivered: () => 0,
    mayBeUsedUp: () => Promise.resolve(false),
  };
  const isStored = (): Promise<boolean> => Promise.resolve(false);
  await limit.reach({ ...rules, publish, isStored }, new AbortController().signal);
  expect(limit.obstacles('it', null)).toMatchObject([{ symptom: 'exceeded' }]);
});

import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { expect, recordHistory, test } from 'lockstep/vitest';

test('an order that was answered is stored', async ({ nats }) => {
  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
  const shop = await nats.service(['node', `${import.meta.dirname}/shop.js`], { ready: 'open' });
  const client = await connect({ servers: [...nats.urls], maxReconnectAttempts: -1 });
  const history = recordHistory();

  /** Asks until there is an answer, as a client with retries does. */
  async function order(id: string): Promise<void> {
    for (;;) {
      const body = JSON.stringify({ id, item: 'tea' });
      const answer = await client.request('shop.order', body, { timeout: 500 }).catch(() => null);
      if (answer !== null) return;
      await sleep(20);
    }
  }
  async function buy(from: number, to: number): Promise<void> {
    for (let id = from; id < to; id++) {
      await history.call('add', 'orders', `order ${id}`, () => order(`order ${id}`));
    }
  }

  await buy(0, 50);
  await shop.kill();
  await shop.start();
  const buying = buy(50, 100);
  await nats.kill(orders.leader(), { for: '500ms' });
  await buying;
  await client.close();

  await history.call('read', 'orders', async () => (await orders.messages()).map(({ id }) => id));
  expect(history).toBehaveAsSet();
});

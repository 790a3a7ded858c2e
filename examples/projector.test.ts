import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'libsql';
import { expect, test } from 'lockstep/vitest';

type Totals = Record<string, number>;
const customers = ['ann', 'bob', 'eve'];
const messages = Array.from({ length: 300 }, (_, at) => {
  const customer = customers[at % 3]!;
  return { subject: `orders.${customer}`, body: { customer, total: at } };
});

test('the projector counts each order once', async ({ nats }) => {
  const DATABASE = join(mkdtempSync(join(tmpdir(), 'projector-')), 'totals.db');

  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders.*'] });
  const projector = await nats.service(['node', `${import.meta.dirname}/projector.js`], {
    env: { DATABASE },
    ready: 'ready',
  });
  const consumer = orders.consumer('projector');
  const publishing = orders.publish(messages);

  // Hold back its output: it stores one more order, whose acknowledgement never arrives.
  await consumer.acked(105);
  const heal = await projector.cut({ oneWay: true });
  const { floor } = await consumer.state();
  await projector.logged(`counted ${floor + 1}`);
  await projector.kill();
  await heal();
  await projector.start();

  await publishing;
  await consumer.drained();
  const totals = new Database(DATABASE).prepare('SELECT customer, total FROM totals').raw().all();
  await expect(Object.fromEntries(totals as [string, number][])).toMatchFold(
    orders,
    (state: Totals, order) => {
      const { customer, total } = order.json() as { customer: string; total: number };
      return { ...state, [customer]: (state[customer] ?? 0) + total };
    },
    {},
  );
});

import Database from 'libsql';
import { expect, test } from 'lockstep/vitest';

type Totals = Record<string, number>;
const customers = ['ann', 'bob', 'eve'];
const messages = Array.from({ length: 300 }, (_, at) => {
  const customer = customers[at % 3]!;
  return { subject: `orders.${customer}`, body: { customer, total: at } };
});

test('the projector counts each order once', async ({ nats }) => {
  // The projector is killed after it stored order 106, and that acknowledgement never arrives.
  nats.arm({ fault: 'killBeforeAck', service: 'projector', stream: 'ORDERS', nth: 106 });
  const DATABASE = `${nats.dir}/totals.db`;

  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders.*'] });
  await nats.service(['node', `${import.meta.dirname}/projector.js`], {
    env: { DATABASE },
    ready: 'ready',
  });
  await orders.publish(messages);
  await nats.settled();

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

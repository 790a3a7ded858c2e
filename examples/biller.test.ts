import { expect, test } from 'lockstep/vitest';

const messages = Array.from({ length: 200 }, (_, at) => {
  const customer = `c${at % 4}`;
  return { subject: `orders.${customer}`, body: { customer, total: 200 - at } };
});

test('each order has one invoice, in the order of its customer', async ({ nats }) => {
  const orders = await nats.stream({
    name: 'ORDERS',
    subjects: ['orders.*'],
    retention: 'workqueue',
  });
  const invoices = await nats.stream({ name: 'INVOICES', subjects: ['invoices.*'] });
  await nats.service(['node', `${import.meta.dirname}/biller.js`]);

  const consumer = orders.consumer('biller');
  const publishing = orders.publish(messages);
  await consumer.acked(50);
  await nats.kill(invoices.leader(), { for: '500ms' });
  await publishing;
  await consumer.drained({ within: '60s' });

  // An invoice has the id of its order.
  const billed = (await invoices.messages()).map(({ id }) => ({ id }));
  await expect(billed).toMatchLedger(orders, { order: 'subject', bodies: 'ignored' });
});

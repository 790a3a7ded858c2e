// A worker on a queue: writes an invoice for each order into another stream.
import { setTimeout as sleep } from 'node:timers/promises';
import { AckPolicy, connect, nanos } from 'nats';

// MISTAKE makes it wrong on purpose: "side by side".
const { NATS_URL, MISTAKE } = process.env;
const isSideBySide = MISTAKE === 'side by side';

const client = await connect({ servers: NATS_URL.split(','), maxReconnectAttempts: -1 });
const manager = await client.jetstreamManager();
await manager.consumers.add('ORDERS', {
  durable_name: 'biller',
  ack_policy: AckPolicy.Explicit,
  ack_wait: nanos(2_000),
  // One at a time, or invoices of one customer change places.
  max_ack_pending: isSideBySide ? 20 : 1,
});
const jetstream = client.jetstream();

async function bill(order) {
  const { customer, total } = order.json();
  // Looking up the price takes a varying time.
  await sleep(total % 5);
  const invoice = JSON.stringify({ customer, due: total * 1.2 });
  // The stream takes each id once: an order that comes again makes no second invoice.
  const options = { msgID: order.headers.get('Nats-Msg-Id'), timeout: 1_000 };
  for (let isStored = false; !isStored;) {
    isStored = await jetstream.publish(`invoices.${customer}`, invoice, options).then(
      () => true,
      () => false,
    );
  }
  order.ack();
}

const consumer = await jetstream.consumers.get('ORDERS', 'biller');
for await (const order of await consumer.consume({ expires: 2_000, idle_heartbeat: 500 })) {
  const billing = bill(order);
  if (!isSideBySide) await billing;
}

// Takes orders as requests, stores them in a stream, and books each one in a file.
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';

// MISTAKE plants a bug: "ack first", "count again", "reply first", "no id" or "drop on stop".
const { NATS_URL, BOOKS, MISTAKE } = process.env;

const client = await connect({ servers: NATS_URL.split(','), maxReconnectAttempts: -1 });
const js = jetstream(client);
const manager = await jetstreamManager(client);
await manager.consumers.add('ORDERS', { durable_name: 'books', ack_policy: 'explicit' });
const consumer = await js.consumers.get('ORDERS', 'books');
// With the default options the client needs half a minute to notice a new leader.
const orders = await consumer.consume({ expires: 2_000, idle_heartbeat: 500 });

async function takeOrder(request) {
  const id = request.string();
  if (MISTAKE === 'reply first') request.respond('ok');
  // The stream stores each id once, however often this service or its client tries.
  const options = { msgID: MISTAKE === 'no id' ? undefined : id, timeout: 1_000 };
  while (!(await js.publish('orders', id, options).catch(() => false))) await sleep(100);
  if (MISTAKE !== 'reply first') request.respond('ok');
}
client.subscribe('checkout', { callback: (_, request) => void takeOrder(request) });
await client.flush();

let isStopping = false;
process.on('SIGTERM', () => {
  isStopping = true;
  orders.stop();
});

async function book(id) {
  // This stands for the round trip to a database.
  await sleep(20);
  if (isStopping && MISTAKE === 'drop on stop') return;
  const isBooked = readFileSync(BOOKS, { encoding: 'utf8', flag: 'a+' }).split('\n').includes(id);
  if (!isBooked || MISTAKE === 'count again') appendFileSync(BOOKS, `${id}\n`);
  console.log(`booked ${id}`);
}

console.log('ready');
for await (const order of orders) {
  if (MISTAKE === 'ack first') order.ack();
  await book(order.string());
  order.ack();
}
await client.drain();
process.exit();

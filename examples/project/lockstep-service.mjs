// Books each order of a stream in a file, which stands for your database.
import { appendFileSync, readFileSync } from 'node:fs';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';

const { NATS_URL, BOOKS } = process.env;

const client = await connect({ servers: NATS_URL.split(','), maxReconnectAttempts: -1 });
const manager = await jetstreamManager(client);
await manager.consumers.add('ORDERS', { durable_name: 'books', ack_policy: 'explicit' });
const consumer = await jetstream(client).consumers.get('ORDERS', 'books');
// With the default options the client needs half a minute to notice a new leader.
const orders = await consumer.consume({ expires: 2_000, idle_heartbeat: 500 });
process.on('SIGTERM', () => orders.stop());

console.log('ready');
for await (const order of orders) {
  const id = order.string();
  const booked = readFileSync(BOOKS, { encoding: 'utf8', flag: 'a+' }).split('\n');
  // An order can be delivered twice. Remove this condition, and the test shows when.
  if (!booked.includes(id)) appendFileSync(BOOKS, `${id}\n`);
  order.ack();
}
await client.drain();
process.exit();

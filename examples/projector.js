// Adds up what each customer ordered, in an SQLite database.
import Database from 'libsql';
import { AckPolicy, connect, nanos } from 'nats';

// MISTAKE makes it wrong on purpose: "store late" or "count again".
const { NATS_URL, DATABASE, MISTAKE } = process.env;

const database = new Database(DATABASE);
database.exec(`
  CREATE TABLE IF NOT EXISTS counted (seq INTEGER PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS totals (customer TEXT PRIMARY KEY, total INTEGER NOT NULL);
`);
const mark = database.prepare('INSERT OR IGNORE INTO counted VALUES (?)');
const add = database.prepare(
  'INSERT INTO totals VALUES (?, ?) ON CONFLICT DO UPDATE SET total = total + excluded.total',
);
// One transaction for both tables: a kill leaves both as they were, or both changed.
const store = database.transaction((orders) => {
  for (const { seq, customer, total } of orders) {
    const isNew = mark.run(seq).changes === 1;
    if (isNew || MISTAKE === 'count again') add.run(customer, total);
  }
});

const client = await connect({ servers: NATS_URL.split(','), maxReconnectAttempts: -1 });
const manager = await client.jetstreamManager();
await manager.consumers.add('ORDERS', {
  durable_name: 'projector',
  ack_policy: AckPolicy.Explicit,
  ack_wait: nanos(1_000),
  max_ack_pending: 1,
});
const consumer = await client.jetstream().consumers.get('ORDERS', 'projector');
console.log('ready');

const orders = [];
// Notices a dead server within a second. By default that takes half a minute.
for await (const message of await consumer.consume({ expires: 2_000, idle_heartbeat: 500 })) {
  orders.push({ seq: message.seq, ...message.json() });
  // The database first, then the acknowledgement.
  if (MISTAKE !== 'store late' || message.seq % 10 === 0) store(orders.splice(0));
  console.log(`counted ${message.seq}`);
  message.ack();
}

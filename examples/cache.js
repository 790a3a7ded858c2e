// Keeps the newest price of each product in a KV bucket.
import { AckPolicy, connect, DeliverPolicy, nanos } from 'nats';

// MISTAKE makes it wrong on purpose: "only new".
const { MISTAKE } = process.env;

export default async function cache({ urls }) {
  const client = await connect({ servers: urls, maxReconnectAttempts: -1 });
  const bucket = await client.jetstream().views.kv('cache', { replicas: 3 });
  const manager = await client.jetstreamManager();
  // A durable consumer continues where it stopped. An unnamed one has no stored position.
  const isOnlyNew = MISTAKE === 'only new';
  const { name } = await manager.consumers.add('PRICES', {
    ...(isOnlyNew ? {} : { durable_name: 'cache' }),
    deliver_policy: isOnlyNew ? DeliverPolicy.New : DeliverPolicy.All,
    ack_policy: AckPolicy.Explicit,
    ack_wait: nanos(2_000),
    max_ack_pending: 1,
  });
  const consumer = await client.jetstream().consumers.get('PRICES', name);
  console.log('ready');

  for await (const message of await consumer.consume({ expires: 2_000, idle_heartbeat: 500 })) {
    await keep(bucket, message.json());
    console.log(`kept ${message.seq}`);
    message.ack();
  }
}

async function keep(bucket, { product, price }) {
  for (;;) {
    try {
      return await bucket.put(product, String(price));
    } catch {
      // The bucket has no leader at the moment.
    }
  }
}

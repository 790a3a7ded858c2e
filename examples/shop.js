// Answers requests for orders: "ok" means that the order is stored.
import { connect } from 'nats';

// MISTAKE makes it wrong on purpose: "answer first".
const { NATS_URL, MISTAKE } = process.env;

const client = await connect({ servers: NATS_URL.split(','), maxReconnectAttempts: -1 });
const jetstream = client.jetstream();

async function store({ id, item }) {
  // The stream takes each id once: a client that asks again makes no second order.
  await jetstream.publish('orders', JSON.stringify({ id, item }), { msgID: id, timeout: 1_000 });
}

client.subscribe('shop.order', {
  callback: async (_, request) => {
    const order = request.json();
    if (MISTAKE === 'answer first') {
      request.respond('ok');
      setTimeout(() => store(order).catch(() => undefined), 50);
      return;
    }
    // Without an answer the outcome is unknown, so the client asks again.
    await store(order).then(
      () => request.respond('ok'),
      () => undefined,
    );
  },
});
await client.flush();
console.log('open');
await client.closed();

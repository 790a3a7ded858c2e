/** A Moleculer service whose channel writes each order to PostgreSQL. */
const { Middleware } = require('@moleculer/channels');
const { ServiceBroker } = require('moleculer');
const { Pool } = require('pg');

const { NATS_URL, DATABASE_URL, SETTINGS } = process.env;
const database = new Pool({ connectionString: DATABASE_URL }).on('error', console.error);

const documented = { nats: { url: NATS_URL } };
const safe = {
  maxRetries: Infinity,
  nats: {
    url: NATS_URL,
    connectionOptions: { maxReconnectAttempts: -1 },
    streamConfig: { num_replicas: 3 },
  },
};
const adapter = { type: 'NATS', options: SETTINGS === 'safe' ? safe : documented };

const broker = new ServiceBroker({ middlewares: [Middleware({ adapter })] });
broker.createService({
  name: 'books',
  channels: {
    async orders({ id }) {
      await database.query('insert into orders values ($1) on conflict do nothing', [id]);
    },
  },
});
broker.start();

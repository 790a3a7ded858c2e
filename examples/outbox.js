// Takes orders over HTTP. Each goes into PostgreSQL with a row in an outbox, which a relay publishes.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { jetstream } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import pg from 'pg';

// MISTAKE plants a bug: "two transactions", "respond first" or "ignore errors".
const { NATS_URL, DATABASE_URL, PORT, MISTAKE } = process.env;

const pool = new pg.Pool({ connectionString: DATABASE_URL });
// Without these listeners, a broken connection ends the process.
pool.on('error', console.error).on('connect', (db) => db.on('error', console.error));
await pool.query(`create table if not exists orders (id text primary key);
  create table if not exists outbox (id text primary key)`);
const client = await connect({ servers: NATS_URL.split(','), maxReconnectAttempts: -1 });
const js = jetstream(client, { timeout: 1_000 });

async function place(id) {
  const db = await pool.connect();
  try {
    await db.query('begin');
    const added = await db.query('insert into orders values ($1) on conflict do nothing', [id]);
    if (MISTAKE === 'two transactions') await db.query('commit; begin');
    if (added.rowCount === 1) await db.query('insert into outbox values ($1)', [id]);
    await db.query('commit');
    db.release();
  } catch (error) {
    db.release(true);
    if (MISTAKE !== 'ignore errors') throw error;
  }
}

async function relay() {
  for (const { id } of (await pool.query('select id from outbox')).rows) {
    // The stream stores each id once, however often it is published.
    await js.publish('orders', id, { msgID: id });
    await pool.query('delete from outbox where id = $1', [id]);
  }
}

createServer(async (request, response) => {
  if (MISTAKE === 'respond first') response.end();
  await place(request.url.split('/').at(-1)).catch(() => (response.statusCode = 503));
  response.end();
}).listen(PORT, '127.0.0.1');

for (;;) {
  await relay().catch((error) => console.error(error.message));
  await sleep(100);
}

import pg from 'pg';
import { expect, test } from 'lockstep/vitest';

const { DATABASE_URL = '' } = process.env;

test.faults('each confirmed order is published once', { concurrency: 4 }, async ({ nats }) => {
  const database = await emptyDatabase(`outbox_${nats.index}`);
  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
  const api = await nats.http();
  const env = { DATABASE_URL: await nats.dependency(database), PORT: api.port };
  await nats.service(['node', 'outbox.js'], { cwd: import.meta.dirname, env });

  const ids = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const id of ids) await api.fetch(`/orders/${id}`, { method: 'PUT' });
  await nats.settled();

  expect((await orders.messages()).map(({ text }) => text).sort()).toEqual(ids);
});

async function emptyDatabase(name: string): Promise<URL> {
  if (DATABASE_URL === '') throw new Error('set DATABASE_URL to a PostgreSQL for tests');
  const admin = new pg.Client(DATABASE_URL);
  await admin.connect();
  await admin.query(`drop database if exists ${name} with (force)`);
  await admin.query(`create database ${name}`);
  await admin.end();
  return Object.assign(new URL(DATABASE_URL), { pathname: name });
}

/** The test of each framework, as its user would write it. */
import { deepStrictEqual } from 'node:assert/strict';
import type { TrialContext } from '../../../src/kit/service/search/trial.js';
import { emptyDatabase, ordersInDatabase, ordersInFile } from './books.js';

export interface Context extends TrialContext {
  /** The folder with the framework and its program. */
  readonly cwd: string;
  readonly SETTINGS: 'documented' | 'safe';
}

const IDS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'];
const ORDERS = IDS.map((body) => ({ subject: 'orders', body }));

export async function faststream({ nats, cwd, SETTINGS }: Context): Promise<void> {
  const database = await emptyDatabase(nats.index);
  const env = { DATABASE_URL: await nats.dependency(database), SETTINGS };
  const command = [`${cwd}/bin/faststream`, 'run', 'faststream_app:app'];
  await nats.service(command, { cwd, env, ready: 'started successfully' });
  await (await nats.stream('ORDERS')).publish(ORDERS);
  await nats.settled();
  deepStrictEqual(await ordersInDatabase(database), IDS);
}

export async function taskiq({ nats, cwd, SETTINGS }: Context): Promise<void> {
  const env = { BOOKS: `${nats.dir}/books.txt`, SETTINGS };
  const command = [`${cwd}/bin/taskiq`, 'worker', 'taskiq_app:broker'];
  // It starts two workers.
  await nats.service(command, { cwd, env, ready: /Listening started.*Listening started/s });
  const tasks = IDS.map((id) => ({
    subject: 'taskiq_tasks',
    body: { task_id: id, task_name: 'book', labels: {}, args: [id], kwargs: {} },
  }));
  await (await nats.stream('taskiq_jetstream')).publish(tasks);
  await nats.settled();
  deepStrictEqual(ordersInFile(env.BOOKS), IDS);
}

export async function moleculer({ nats, cwd, SETTINGS }: Context): Promise<void> {
  const database = await emptyDatabase(nats.index);
  const env = { DATABASE_URL: await nats.dependency(database), SETTINGS };
  await nats.service(['node', 'moleculer.cjs'], { cwd, env, ready: 'started successfully' });
  const orders = await nats.stream('orders');
  await orders.publish(IDS.map((id) => ({ subject: 'orders', body: { id } })));
  await nats.settled();
  deepStrictEqual(await ordersInDatabase(database), IDS);
}

export async function nest({ nats, cwd, SETTINGS }: Context): Promise<void> {
  const database = await emptyDatabase(nats.index);
  const api = await nats.http();
  const env = { DATABASE_URL: await nats.dependency(database), PORT: api.port, SETTINGS };
  await nats.service(['node', 'nest.cjs'], { cwd, env });
  for (const id of IDS) await api.fetch(`/orders/${id}`, { method: 'PUT' });
  await nats.settled();
  deepStrictEqual(await ordersInDatabase(database), IDS);
}

export async function jnats({ nats, cwd }: Context): Promise<void> {
  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
  const env = { BOOKS: `${nats.dir}/books.txt` };
  const command = ['java', '-XX:TieredStopAtLevel=1', '-cp', '.:*', 'Books'];
  await nats.service(command, { cwd, env, ready: 'ready' });
  await orders.publish(ORDERS);
  await nats.settled();
  deepStrictEqual(ordersInFile(env.BOOKS), IDS);
}

export async function pipeline({ nats, cwd }: Context): Promise<void> {
  const BOOKS = `${nats.dir}/books.txt`;
  const stages = { books: { FROM: 'priced', BOOKS }, prices: { FROM: 'orders', TO: 'priced' } };
  for (const [name, env] of Object.entries(stages))
    await nats.service([`${cwd}/bin/pipeline`], { name, env, ready: 'ready' });
  await (await nats.stream('orders')).publish(ORDERS);
  await nats.settled();
  deepStrictEqual(ordersInFile(BOOKS), IDS);
}

export async function outbox({ nats, cwd }: Context): Promise<void> {
  const database = await emptyDatabase(nats.index);
  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
  const api = await nats.http();
  const env = { DATABASE_URL: await nats.dependency(database), PORT: api.port };
  await nats.service([`${cwd}/bin/outbox`], { env });
  for (const id of IDS) await api.fetch(`/orders/${id}`, { method: 'PUT' });
  // The forwarder polls each second.
  await nats.settled({ quiet: '2s' });
  deepStrictEqual((await orders.messages()).map(({ text }) => text).sort(), IDS);
}

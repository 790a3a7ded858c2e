import { readFileSync } from 'node:fs';
import { expect, test } from 'lockstep/vitest';

// This runs once without faults, and then once for each crash or outage that could do harm.
test.faults('each order is booked once', { concurrency: 4 }, async ({ nats }) => {
  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
  // The service also gets NATS_URL. It can be written in any language.
  const env = { BOOKS: `${nats.dir}/books.txt` };
  const command = ['node', 'lockstep-service.mjs'];
  await nats.service(command, { cwd: import.meta.dirname, env, ready: 'ready' });

  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  for (const id of ids) await orders.publish({ subject: 'orders', body: id });
  await nats.settled();

  expect(readFileSync(env.BOOKS, 'utf8').trim().split('\n').sort()).toEqual(ids);
});

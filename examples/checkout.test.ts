import { readFileSync } from 'node:fs';
import { expect, test } from 'lockstep/vitest';

test.faults('each confirmed order is stored and booked once', async ({ nats }) => {
  const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
  const env = { BOOKS: `${nats.dir}/books.txt` };
  await nats.service(['node', 'checkout.js'], { cwd: import.meta.dirname, env, ready: 'ready' });

  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  for (const id of ids) await nats.request('checkout', id);
  await nats.settled();

  expect((await orders.messages()).map(({ text }) => text).sort()).toEqual(ids);
  expect(readFileSync(env.BOOKS, 'utf8').trim().split('\n').sort()).toEqual(ids);
});

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { sumOf } from '../../../src/base/collections.js';
import { timestamp } from '../../../src/kit/service/clock.js';
import type { Address } from '../../../src/kit/service/outside/address.js';
import { Exchanges } from '../../../src/kit/service/outside/exchanges.js';
import { Listener } from '../../../src/kit/service/outside/listener.js';
import { Passage } from '../../../src/kit/service/outside/passage.js';
import { ClientProcess } from '../../../src/kit/service/proxy/client-process.js';
import type { Unfinished } from '../../../src/kit/service/proxy/in-hand.js';

it('a dependency that responds in parts may finish after its response is lost', async () => {
  const exchanges = new Exchanges();
  const caller = {
    service: 'a',
    dependency: 'db',
    process: new ClientProcess(() => undefined),
    exchanges,
  };
  const server = createServer((far) => far.on('data', () => far.write('begun')));
  const accepted = once(server, 'connection') as Promise<[Socket]>;
  await using db = await Listener.open(server);
  const address = { host: '127.0.0.1', port: db.port } as Address;
  await using proxy = await Listener.open(
    createServer((near) => new Passage(near, address, caller)),
  );
  const client = connect(proxy.port, '127.0.0.1');
  client.write('work');
  const [[far]] = await Promise.all([accepted, once(client, 'data')]);
  // The rest of that response is late, and the next response is lost.
  await expect.poll(() => far.write('done') && exchanges.all[0]!.restMs).toBeGreaterThan(100);
  exchanges.intercept = (_, part) => part === 'request';
  const fromMs = performance.now();
  client.write('work');
  await Promise.all([once(client, 'error'), once(far, 'error')]);
  expect(performance.now() - fromMs).toBeGreaterThan(190);
});

it.each([
  ['never responds has an exchange for each message', false, null, [8, 4]],
  ['has responded before may be sent several at once', true, null, [5, 12]],
  ['has answered a login has an exchange for each finished message', true, 1, [5, 8, 4]],
])('a dependency that %s', async (_, responds, finishedMs, sizes) => {
  const [exchanges, process] = [new Exchanges(), new ClientProcess(() => undefined)];
  const caller = { service: 'a', dependency: 'db', process, exchanges };
  const greet = (far: Socket): unknown =>
    far.on('error', () => undefined).once('data', () => responds && far.write('hello'));
  await using db = await Listener.open(createServer(greet));
  const address = { host: '127.0.0.1', port: db.port } as Address;
  await using proxy = await Listener.open(
    createServer((near) => new Passage(near, address, caller)),
  );
  const client = connect(proxy.port, '127.0.0.1').on('error', () => undefined);
  if (responds)
    await once(
      client.on('connect', () => client.write('hello')),
      'data',
    );
  const total = (): number => sumOf(exchanges.all, ({ bytes }) => bytes);
  const [one, other] = ['a', 'b'].map((label) => ({ step: { label }, finishedMs }) as Unfinished);
  for (const message of [one!, one!, other!]) {
    vi.spyOn(process.inHand, 'current', 'get').mockReturnValue(message);
    const before = total();
    client.write('line');
    await expect.poll(total).toBe(before + 4);
  }
  expect(exchanges.all.map(({ bytes }) => bytes)).toEqual(sizes);
});

it('a request that follows a frame without a response is lost with that frame', async () => {
  const [exchanges, process] = [new Exchanges(), new ClientProcess(() => undefined)];
  const caller = { service: 'a', dependency: 'db', process, exchanges };
  const serve = (far: Socket): unknown =>
    far
      .on('error', () => undefined)
      .on('data', (data) => data.includes('work') && far.write('done'));
  await using db = await Listener.open(createServer(serve));
  const address = { host: '127.0.0.1', port: db.port } as Address;
  await using proxy = await Listener.open(
    createServer((near) => new Passage(near, address, caller)),
  );
  const client = connect({ port: proxy.port, host: '127.0.0.1', noDelay: true });
  client.write('pong');
  await expect.poll(() => timestamp() - exchanges.all[0]!.atMs).toBeGreaterThan(500);
  client.write('work');
  await once(client, 'data');
  exchanges.intercept = () => {
    client.write('work');
    return false;
  };
  client.write('pong');
  await once(client, 'error');
  expect(exchanges.all[1]).toMatchObject({ bytes: 8, lost: { part: 'request' } });
});

it.each([
  ['close', 'end'],
  ['reset', 'error'],
] as const)('a %s for a lost response reaches the service as %s', async (ending, event) => {
  const exchanges = new Exchanges();
  exchanges.intercept = (exchange, part) => {
    exchange.ending = ending;
    return part === 'request';
  };
  const process = new ClientProcess(() => undefined);
  const caller = { service: 'a', dependency: 'db', process, exchanges };
  await using db = await Listener.open(
    createServer((far) => far.on('error', () => undefined).on('data', () => far.write('done'))),
  );
  const address = { host: '127.0.0.1', port: db.port } as Address;
  await using proxy = await Listener.open(
    createServer((near) => new Passage(near, address, caller)),
  );
  const client = connect(proxy.port, '127.0.0.1');
  client.write('work');
  const first = new Promise((resolve) => {
    for (const name of ['data', 'end', 'error']) client.on(name, () => resolve(name));
  });
  expect(await first).toBe(event);
});

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import type { Address } from '../../../src/kit/service/outside/address.js';
import { Exchanges } from '../../../src/kit/service/outside/exchanges.js';
import { Listener } from '../../../src/kit/service/outside/listener.js';
import { Passage } from '../../../src/kit/service/outside/passage.js';
import { ClientProcess } from '../../../src/kit/service/proxy/client-process.js';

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

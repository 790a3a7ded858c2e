/** The proxies for dependencies and for HTTP, between real sockets. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { connect, createServer, Server, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { reservePort } from '../../../../../src/io/ports.js';
import { Waits } from '../../../../../src/kit/cluster/pending-calls.js';
import { FaultLog } from '../../../../../src/kit/service/fault-log.js';
import { Listener } from '../../../../../src/kit/service/outside/listener.js';
import { Outside } from '../../../../../src/kit/service/outside/outside.js';
import { Patience } from '../../../../../src/kit/service/patience.js';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { RejectedRequests } from '../../../../../src/kit/service/rejected-requests.js';

function setUp() {
  const { signal } = new AbortController();
  const [traffic, faults] = [new Traffic(), new FaultLog()];
  const waits = { waits: new Waits(), patience: new Patience(signal), defaultWithin: () => '60s' };
  const parts = {
    traffic,
    faults,
    rejected: new RejectedRequests(),
    signal,
    ...waits,
    beforeSend: () => undefined,
    isUnderFault: () => false,
    pausedMsOf: () => () => 0,
  };
  const outside = new Outside(parts as never);
  const give = async (value: string, name = 'shop'): Promise<string> =>
    (await outside.wire(name, new ClientObserver(traffic, name))).rewrite(value);
  return {
    traffic,
    faults,
    outside,
    give,
    [Symbol.asyncDispose]: () => outside[Symbol.asyncDispose](),
  };
}

const openEcho = (): Promise<Listener> =>
  Listener.open(createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)));
const connectTo = (address: string) => connect(Number(address.split(':')[1]), '127.0.0.1');

it('a dependency gets every byte, also after the service has ended its half', async () => {
  await using echo = await openEcho();
  await using test = setUp();
  const bytes = randomBytes(3_000_000);
  const address = await test.give(await test.outside.addDependency(`127.0.0.1:${echo.port}`, {}));
  expect((await buffer(connectTo(address).end(bytes))).equals(bytes)).toBe(true);
});

it('after an armed kill, no further request of the process reaches a dependency', async () => {
  await using echo = await openEcho();
  await using test = setUp();
  const shared = await test.outside.addDependency(`127.0.0.1:${echo.port}`, {});
  const observer = new ClientObserver(test.traffic, 'shop');
  const socket = connectTo((await test.outside.wire('shop', observer)).rewrite(shared));
  socket.write('before');
  await once(socket, 'readable');
  observer.onKill();
  expect(await text(socket.end('after'))).toBe('before');
});

it("exchanges belong to the instance that got the address, and the test's own to none", async () => {
  await using echo = await openEcho();
  await using test = setUp();
  const shared = await test.outside.addDependency(`127.0.0.1:${echo.port}`, { name: 'echo' });
  for (const address of [await test.give(shared, 'one'), await test.give(shared, 'two'), shared]) {
    const socket = connectTo(address);
    for (const request of ['a', 'bcd']) {
      socket.write(request);
      await once(socket, 'data');
    }
    socket.destroy();
  }
  const seen = test.traffic.exchanges.all.map(({ service, bytes, previous }) => [
    service,
    bytes,
    previous?.bytes,
  ]);
  expect(seen).toEqual([
    ['one', 1, undefined],
    ['one', 3, 1],
    ['two', 1, undefined],
    ['two', 3, 1],
  ]);
});

it.each([
  ['an outage of an idle connection', 'end', false, true],
  ['an outage from a request on', 'end', true, true],
  ['a lost request', 'ECONNRESET', true, false],
])('after %s a service sees %s', async (_, expected, isAtRequest, isOutage) => {
  await using echo = await openEcho();
  await using test = setUp();
  const address = await test.give(await test.outside.addDependency(`127.0.0.1:${echo.port}`, {}));
  const socket = connectTo(address);
  socket.write('a');
  await once(socket, 'data');
  const strike = (): boolean => {
    if (isOutage) test.outside.dependencies[0]!.takeAway();
    return false;
  };
  test.traffic.exchanges.intercept = strike;
  if (isAtRequest) socket.write('b');
  else strike();
  const seen = await text(socket).then(
    (rest) => `${rest}end`,
    (error: unknown) => (error as NodeJS.ErrnoException).code,
  );
  expect(seen).toBe(expected);
});

it('during an outage only the services are refused, also one that starts in it', async () => {
  await using echo = await openEcho();
  await using test = setUp();
  const shared = await test.outside.addDependency(`127.0.0.1:${echo.port}`, {});
  const early = await test.give(shared);
  const end = test.outside.dependencies[0]!.takeAway();
  const addresses = [early, await test.give(shared, 'late'), shared];
  const ask = (address: string): Promise<unknown> =>
    text(connectTo(address).end('a')).catch((error: unknown) => (error as { code: string }).code);
  expect(await Promise.all(addresses.map(ask))).toEqual(['ECONNREFUSED', 'ECONNREFUSED', 'a']);
  expect(await end()).toEqual({ closed: 0, isRefusing: true });
  expect(await Promise.all(addresses.map(ask))).toEqual(['a', 'a', 'a']);
});

it('the port is reserved during an outage, and its loss is a fault of the harness', async () => {
  await using echo = await openEcho();
  await using test = setUp();
  const address = await test.give(await test.outside.addDependency(`127.0.0.1:${echo.port}`, {}));
  const port = Number(address.split(':')[1]);
  const end = test.outside.dependencies[0]!.takeAway();
  await expect(reservePort({ min: port, below: port + 1 })).rejects.toThrow('is free');
  await using _thief = await Listener.open(createServer(), port);
  await expect(end()).rejects.toMatchObject({ code: 'harness' });
});

it('an outage that ends after its test opens no port', async () => {
  await using echo = await openEcho();
  const test = setUp();
  const address = await test.give(await test.outside.addDependency(`127.0.0.1:${echo.port}`, {}));
  const end = test.outside.dependencies[0]!.takeAway();
  await test[Symbol.asyncDispose]();
  await end();
  await expect(text(connectTo(address))).rejects.toThrow('ECONNREFUSED');
});

it('a dependency that does not listen is refused', async () => {
  const echo = await openEcho();
  await echo[Symbol.asyncDispose]();
  await using test = setUp();
  const adding = test.outside.addDependency(`redis://127.0.0.1:${echo.port}`, {});
  await expect(adding).rejects.toThrow(
    `nothing listens at 127.0.0.1:${echo.port}: start redis first`,
  );
});

async function openDoor(test: ReturnType<typeof setUp>, handle: RequestListener) {
  const api = await test.outside.addFrontDoor();
  await test.give(`--listen=:${api.port}`);
  return Object.assign(await Listener.open(createHttpServer(handle), api.port), { api });
}

it('an HTTP request and its response pass whole, and only its path is recorded', async () => {
  await using test = setUp();
  await using shop = await openDoor(test, (asked, out) => {
    out.setHeader('set-cookie', ['a=1', 'b=2']).statusCode = 201;
    void text(asked).then((body) =>
      out.end([asked.url, asked.headers.authorization, body].join(' ')),
    );
  });
  const init = { method: 'PUT', body: 'body', headers: { authorization: 'secret' } };
  const response = await shop.api.fetch('/a.b/7?key=secret', init);
  expect([response.status, response.headers.getSetCookie(), await response.text()]).toEqual([
    201,
    ['a=1', 'b=2'],
    '/a.b/7?key=secret secret body',
  ]);
  expect(test.traffic.steps.map(({ kind, subject }) => `${kind} ${subject}`)).toEqual([
    'request http.PUT.a_b.7',
    'reply http.PUT.a_b.7',
  ]);
  expect(JSON.stringify(test.traffic.steps)).not.toMatch(/secret|body/);
});

it.each([
  ['a broken connection is repeated', 'break', false, true, 200],
  ['a server error without a fault is the result', 'error', false, true, 500],
  ['a server error after a fault is repeated', 'error', true, true, 200],
  ['without retries a broken connection has a status', 'break', true, false, 502],
])('fetch: %s', async (_, first, hasFault, retry, status) => {
  await using test = setUp();
  const bodies: string[] = [];
  await using shop = await openDoor(test, (asked, out) => {
    void text(asked).then((body) => {
      if (bodies.push(body) > 1) out.end();
      else if (first === 'break') out.destroy();
      else out.writeHead(500).end();
    });
  });
  if (hasFault) test.faults.add({ fault: 'kill', on: 'shop' });
  expect((await shop.api.fetch('/', { method: 'POST', body: 'a' }, { retry })).status).toBe(status);
  expect(bodies).toEqual(status === 200 ? ['a', 'a'] : ['a']);
});

/** Returns the service's ends of its connections. */
async function openKeeping(test: ReturnType<typeof setUp>, keepAliveTimeout: number) {
  const sockets: Socket[] = [];
  const server = createHttpServer({ keepAliveTimeout }, ({ socket }, out) => {
    sockets.push(socket);
    out.end();
  });
  const api = await test.outside.addFrontDoor();
  await test.give(`${api.port}`);
  return Object.assign(await Listener.open(server, api.port), { api, server, sockets });
}

it('only the last HTTP connection stays open, also when the next one is refused', async () => {
  await using test = setUp();
  await using shop = await openKeeping(test, 600_000);
  const closed = (): boolean[] => shop.sockets.map(({ destroyed }) => destroyed);
  for (const path of ['/a', '/b']) await shop.api.fetch(path);
  await expect.poll(closed).toEqual([true, false]);
  // The close of an HTTP server would also end its idle connections.
  Server.prototype.close.call(shop.server);
  expect((await fetch(shop.api.url)).status).toBe(503);
  expect(closed()).toEqual([true, false]);
  await test[Symbol.asyncDispose]();
  await expect.poll(closed).toEqual([true, true]);
});

it("lockstep closes an HTTP connection with Node's default timeout", async () => {
  await using test = setUp();
  await using shop = await openKeeping(test, 5_000);
  await shop.api.fetch('/');
  await expect.poll(() => shop.sockets[0]!.readableEnded).toBe(true);
});

it('a service that serves one connection at a time gets every request', async () => {
  await using test = setUp();
  const api = await test.outside.addFrontDoor();
  await test.give(`${api.port}`);
  let turn: Promise<unknown> = Promise.resolve();
  const server = createServer((socket) => {
    turn = turn.then(async () => {
      await once(socket, 'data');
      socket.write('HTTP/1.1 204 No Content\r\n\r\n');
      await once(socket, 'close');
    });
  });
  await using _shop = await Listener.open(server, api.port);
  const ask = async (): Promise<number> => (await api.fetch('/', {}, { retry: false })).status;
  expect([await ask(), ...(await Promise.all([ask(), ask()]))]).toEqual([204, 204, 204]);
});

it('fetch says that no service has the port, or that nothing listens', async () => {
  await using test = setUp();
  const api = await test.outside.addFrontDoor();
  await expect(api.fetch('/')).rejects.toThrow('no service has this port');
  await test.give(`${api.port}`);
  await expect(api.fetch('/a?key=b', {}, { within: '1ms' })).rejects.toThrow(
    `waited 1ms for a response to GET /a; last seen: nothing listens on port ${api.port}`,
  );
});

it.each([
  [200, 'reply', undefined],
  [409, 'reply', 'invalid'],
  [429, 'reply', 'busy'],
  [503, 'error', undefined],
])('the status %i ends a request with a %s. Its rejection: %s', async (status, kind, rejection) => {
  await using test = setUp();
  const api = await test.outside.addFrontDoor();
  await test.give(`${api.port}`);
  const server = createHttpServer((_, out) => out.writeHead(status).end());
  await using _shop = await Listener.open(server, api.port);
  expect((await api.fetch('/')).status).toBe(status);
  const end = test.traffic.steps.at(-1)!;
  expect([end.kind, end.rejection]).toEqual([kind, rejection]);
});

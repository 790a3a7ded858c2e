/** A proxy that terminates TLS behaves like one for plain TCP. A TLS server stands in for nats-server. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import {
  connect as connectTcp,
  createServer as createTcpServer,
  type AddressInfo,
  type Socket,
} from 'node:net';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { connect, createServer, type ConnectionOptions, type TLSSocket } from 'node:tls';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { TlsTerminator } from '../../../src/kit/service/proxy/tls-terminator.js';
import { settingsOfLines } from '../../../src/nats/config/seal.js';
import type { Tap } from '../../../src/nats/servers/passage.js';
import { RouteProxy } from '../../../src/nats/servers/route-proxy.js';

const fileOf = (name: string): string => `test/fixtures/tls/${name}.pem`;
const OWN = { tlsCert: fileOf('cert'), tlsKey: fileOf('key') };
const PAIR = { cert: readFileSync(OWN.tlsCert), key: readFileSync(OWN.tlsKey) };
const verifyBy = (authority: string): string => `verify: true, ca_file: "${fileOf(authority)}"`;
const WAIT = { timeout: 20_000 };

function terminatorOf(tls: string, others = ''): TlsTerminator | null {
  const lines = `tls { cert_file: "${OWN.tlsCert}", key_file: "${OWN.tlsKey}", ${tls} }\n${others}`;
  return TlsTerminator.of(settingsOfLines(lines, '.'), OWN);
}

/** @param greeting  what the server sends without TLS, once the client has begun its handshake */
async function start(tls = '', greeting = '') {
  const seen = { taps: new Set<Tap>(), text: '', refusals: 0 };
  const server = createServer(PAIR, (socket) => socket.on('error', () => undefined));
  let greet = (): void => undefined;
  const hasBegun = new Promise<void>((resolve) => (greet = resolve));
  const listener = createTcpServer((socket) => {
    if (greeting === '') server.emit('connection', socket);
    else void hasBegun.then(() => socket.write(greeting, () => server.emit('connection', socket)));
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const terminator = terminatorOf(tls)!;
  const proxy = await RouteProxy.open(() => (listener.address() as AddressInfo).port, {
    openTap: () => {
      const there = new PassThrough().on('data', (part: Buffer) => (seen.text += part.toString()));
      const tap: Tap = { there, back: new PassThrough(), close: () => seen.taps.delete(tap) };
      seen.taps.add(tap);
      return tap;
    },
    terminateTls: (tcp) => {
      greet();
      return terminator.terminate(tcp, () => seen.refusals++);
    },
  });
  onTestFinished(async () => {
    await proxy[Symbol.asyncDispose]();
    listener.close();
  });
  const address = { host: '127.0.0.1', port: Number(new URL(proxy.url).port), ca: PAIR.cert };
  const dial = (options: ConnectionOptions = {}): TLSSocket =>
    connect({ ...address, ...options }).on('error', () => undefined);
  const open = async (options?: ConnectionOptions): Promise<[TLSSocket, TLSSocket]> => {
    const client = dial(options);
    client.write('PING');
    const [served] = (await once(server, 'secureConnection')) as [TLSSocket];
    await once(served, 'data');
    return [client, served];
  };
  return { proxy, listener, address, seen, dial, open };
}

function closed(socket: TLSSocket): Promise<unknown> {
  return new Promise((resolve) => socket.resume().once('close', resolve));
}

it('shows plain text to the tap', async () => {
  const { seen, open } = await start(verifyBy('cert'));
  await open(PAIR);
  expect(seen).toMatchObject({ text: 'PING', refusals: 0 });
});

it('a client that begins with TLS gets the INFO of a server that has stopped waiting', async () => {
  const { open } = await start('handshake_first: auto', 'INFO {}\r\n');
  const [client] = await open();
  expect(String(await once(client, 'data'))).toBe('INFO {}\r\n');
});

it('delivers all that a side sends before its end, also after a cut', async () => {
  const { proxy, seen, open } = await start();
  const sizes = fc.array(fc.oneof(fc.nat(50), fc.nat(40_000)), { minLength: 1 });
  const arrives = fc.asyncProperty(
    sizes,
    fc.boolean(),
    fc.boolean(),
    async (all, isBack, isCut) => {
      const [client, served] = await open();
      const [from, to] = isBack ? [served, client] : [client, served];
      const heal = proxy.hold(isCut ? ['there', 'back'] : []);
      const pieces = all.map((size, at) => Buffer.alloc(size, at));
      for (const piece of pieces) from.write(piece);
      from.resume().end();
      setTimeout(heal, 2);
      expect((await buffer(to)).equals(Buffer.concat(pieces))).toBe(true);
    },
  );
  await fc.assert(arrives, { seed: 1, numRuns: 100 });
  await expect.poll(() => seen.taps.size, WAIT).toBe(0);
});

it('resets both sides', async () => {
  const { proxy, open } = await start();
  const [client, served] = await open();
  // Node.js reports a reset that comes with unread bytes, such as a session ticket, as an end.
  served.write('PONG');
  await once(client, 'data');
  const errors = [client, served].map((socket) => once(socket.resume(), 'error'));
  proxy.reject()();
  expect(proxy.connected).toBe(0);
  expect((await Promise.all(errors)).flat()).toMatchObject(Array(2).fill({ code: 'ECONNRESET' }));
});

it.each(['proxy', 'client'])('closes all if the %s breaks a handshake at any step', async (by) => {
  const { proxy, seen, dial } = await start();
  for (let turns = 0; turns < 20; turns++) {
    const client = dial();
    const end = closed(client);
    for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate);
    const accept = by === 'proxy' ? proxy.reject() : null;
    if (accept === null) client.destroy();
    await end;
    accept?.();
  }
  await expect.poll(() => seen.taps.size, WAIT).toBe(0);
});

it('keeps a handshake from the tap if the server has died before it', async () => {
  const { proxy, listener, address, seen, dial } = await start('', 'INFO {}\r\n');
  const socket = connectTcp(address);
  const [served] = (await once(listener, 'connection')) as [Socket];
  await expect.poll(() => proxy.connected, WAIT).toBe(1);
  proxy.hold(['back']);
  served.resetAndDestroy();
  await expect.poll(() => proxy.connected, WAIT).toBe(0);
  let isClosed = false;
  void closed(dial({ socket })).then(() => (isClosed = true));
  await expect.poll(() => isClosed || seen.text !== '', WAIT).toBe(true);
  expect(seen.text).toBe('');
});

it.each([
  ['no certificate', verifyBy('cert'), {}, 1],
  ['one of another authority', verifyBy('other-authority'), PAIR, 1],
  ['an older version', 'min_version: "1.3"', { maxVersion: 'TLSv1.2' }, 0],
] as const)('refuses a client with %s', async (_, tls, options, refusals) => {
  const { seen, dial } = await start(tls);
  const client = dial(options);
  client.write('PING');
  await closed(client);
  expect(seen).toMatchObject({ text: '', refusals });
});

it.each([
  ['verify_and_map: true', ''],
  [`pinned_certs: ["${'0'.repeat(64)}"]`, ''],
  ['verify: true', ''],
  [verifyBy('intermediate'), ''],
  [verifyBy('cert'), 'authorization { auth_callout { issuer: A } }'],
])('leaves TLS to the servers with %s %s', (tls, others) => {
  expect(terminatorOf(tls, others)).toBeNull();
});

/** Connections, seen from the other end: what they ask of a server, and what they leave behind. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import dns from 'node:dns';
import { Events } from 'nats';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { JetStreamApi } from '../../../../src/nats/jetstream/api.js';
import { openConnection } from '../../../../src/nats/connect/connection.js';
import { resolveSettings, type Settings } from '../../../../src/nats/connect/settings.js';
import { Turnstile } from '../../../support/nats/turnstile.js';

const HELLO = 'INFO {"server_id":"x","version":"2.15.2","max_payload":1024,"proto":1}\r\n';

let servers: Server[] = [];
afterEach(() => {
  for (const server of servers) server.close();
  servers = [];
});

/** Resolves with each socket in turn, for as long as it is asked. */
async function listening(): Promise<{ port: number; accepted: () => Promise<Socket> }> {
  const server = createServer().listen(0, '127.0.0.1');
  servers.push(server);
  const sockets: Socket[] = [];
  server.on('connection', (socket) => {
    socket.resume().on('error', () => undefined);
    sockets.push(socket);
  });
  await once(server, 'listening');
  const accepted = async (): Promise<Socket> => {
    if (sockets.length === 0) await once(server, 'connection');
    return sockets.shift()!;
  };
  return { port: (server.address() as AddressInfo).port, accepted };
}

function settingsFor(url: string, more: Partial<Settings> = {}): Settings {
  const given = { servers: [url], timeoutMs: 50 };
  return { ...resolveSettings(given, { XDG_CONFIG_HOME: '/nowhere' }), ...more };
}

/** Resolves once the other end has closed it; a test that waits in vain fails. */
async function closed(socket: Socket): Promise<'closed'> {
  if (!socket.destroyed) await once(socket, 'close');
  return 'closed';
}

describe('a failed connection leaves no socket open', () => {
  it('a silent server', async () => {
    const { port, accepted } = await listening();
    const opened = openConnection(settingsFor(`nats://127.0.0.1:${port}`));
    await expect(opened).rejects.toMatchObject({
      code: 'timeout',
      message: `nats://127.0.0.1:${port}: no server answered within 50ms`,
    });
    expect(await closed(await accepted())).toBe('closed');
  });

  it('a server that is silent during the TLS handshake', async () => {
    const { port, accepted } = await listening();
    const settings = settingsFor(`tls://127.0.0.1:${port}`, { tlsFirst: true });
    await expect(openConnection(settings)).rejects.toMatchObject({ code: 'timeout' });
    expect(await closed(await accepted())).toBe('closed');
  });

  it('a server that is silent after its greeting', async () => {
    const { port, accepted } = await listening();
    const opened = openConnection(settingsFor(`nats://127.0.0.1:${port}`));
    const socket = await accepted();
    socket.write(HELLO);
    await expect(opened).rejects.toMatchObject({ code: 'timeout' });
    expect(await closed(socket)).toBe('closed');
  });

  it('a frozen server, to which it connects again and again', async () => {
    const { port, accepted } = await listening();
    const greet = (socket: Socket): Socket => {
      socket.on('data', (data) => data.includes('PING') && socket.write('PONG\r\n'));
      socket.write(HELLO);
      return socket;
    };
    const opening = openConnection(settingsFor(`nats://127.0.0.1:${port}`, { timeoutMs: 2_000 }));
    const first = greet(await accepted());
    const connection = await opening;
    first.destroy();
    // If this one outlived its attempt, its end would start a reconnect beside the next socket.
    const unanswered = await accepted();
    greet(await accepted());
    expect(await closed(unanswered)).toBe('closed');
    await connection.close();
  });

  it('closed while it reconnects', async () => {
    const { port, accepted } = await listening();
    const settings = settingsFor(`nats://127.0.0.1:${port}`, { timeoutMs: 60_000 });
    const opened = openConnection(settings);
    const first = await accepted();
    first.write(`${HELLO}PONG\r\n`);
    const connection = await opened;
    first.destroy();
    const second = await accepted();
    await connection.close();
    expect(await closed(second)).toBe('closed');
  });
});

/** Of a user whose password is wrong, or was. */
function settingsOf(servers: readonly Turnstile[], timeoutMs = 5_000): Settings {
  const [first, ...more] = servers.map(({ host }) => host);
  const url = `nats://user:wrong@${[first, ...more].join(',')}`;
  return resolveSettings({ timeoutMs }, { XDG_CONFIG_HOME: '/nowhere', NATS_URL: url });
}

it('a port that accepts a connection and closes it is not said to refuse it', async () => {
  const { port, accepted } = await listening();
  const opened = openConnection(settingsFor(`nats://127.0.0.1:${port}`, { timeoutMs: 20_000 }));
  (await accepted()).end();
  await expect(opened).rejects.toMatchObject({
    code: 'timeout',
    message: expect.stringContaining('it accepted the connection and closed it') as string,
  });
});

describe('a login that is refused', () => {
  it.each([1, 3])('by a cluster of three, %i named: each is asked once at most', async (named) => {
    const cluster = await Turnstile.cluster('refused', 'refused', 'refused');
    const servers = cluster.slice(0, named);
    await expect(openConnection(settingsOf(servers))).rejects.toMatchObject({
      code: 'usage',
      message: expect.stringContaining('refuses these credentials (a user and a password)'),
    });
    expect(cluster.map(({ logins }) => logins)).toEqual([1, 1, 1].fill(0, named));
    for (const server of cluster) await server[Symbol.asyncDispose]();
  });

  it('by one of two, the other hangs: it is the refusal that is reported', async () => {
    await using refusing = await Turnstile.open('refused');
    await using hanging = await Turnstile.open('hangs');
    const opened = openConnection(settingsOf([refusing, hanging], 3_000));
    await expect(opened).rejects.toMatchObject({ code: 'usage' });
  });

  it('by one of two, the other lets us in', async () => {
    await using refusing = await Turnstile.open('refused');
    await using open = await Turnstile.open('in');
    const connection = await openConnection(settingsOf([refusing, open]));
    expect(connection.getServer()).toBe(open.host);
    await connection.close();
  });
});

describe('a signal', () => {
  it('ends a connection that is being made', async () => {
    await using hanging = await Turnstile.open('hangs');
    const signal = new AbortController();
    const opened = openConnection(settingsOf([hanging], 60_000), signal.signal);
    await expect.poll(() => hanging.logins).toBeGreaterThan(0);
    signal.abort();
    await expect(opened).rejects.toMatchObject({ code: 'interrupted' });
    await expect.poll(() => hanging.clients).toBe(0);
  });

  it('ends a request that is not answered', async () => {
    await using server = await Turnstile.open('in');
    const signal = new AbortController();
    const settings = settingsOf([server], 60_000);
    const connection = await openConnection(settings);
    const asked = new JetStreamApi(connection, settings, signal.signal).streamInfo('ORDERS');
    signal.abort();
    await expect(asked).rejects.toMatchObject({ code: 'interrupted' });
    await connection.close();
  });
});

describe('servers', () => {
  it('are asked in the order that was given', async () => {
    const cluster = await Turnstile.cluster('in', 'in', 'in');
    const settings = settingsOf(cluster);
    const connections = await Promise.all([1, 2, 3, 4, 5].map(() => openConnection(settings)));
    expect(cluster.map(({ logins }) => logins)).toEqual([5, 0, 0]);
    for (const each of [...connections]) await each.close();
    for (const server of cluster) await server[Symbol.asyncDispose]();
  });

  it('are looked up as the system does, not in the DNS alone', async () => {
    const asked = [vi.spyOn(dns, 'resolve4'), vi.spyOn(dns, 'resolve6')];
    for (const each of asked) each.mockImplementation(() => undefined);
    await using server = await Turnstile.open('in');
    const connection = await openConnection({
      ...settingsFor(`nats://localhost:${server.port}`),
      timeoutMs: 60_000,
    });
    expect(asked.map(({ mock }) => mock.calls)).toEqual([[], []]);
    await connection.close();
    vi.restoreAllMocks();
  });
});

describe.concurrent('a connection that was lost', () => {
  it('one server hangs: the next advertised server is asked', async () => {
    const [first, second] = await Turnstile.cluster('in', 'in');
    const connection = await openConnection(settingsOf([first!]));
    first!.welcome = 'hangs';
    for await (const { type } of connection.status()) if (type === Events.Reconnect) break;
    expect(connection.getServer()).toBe(second!.host);
    await connection.close();
    for (const server of [first!, second!]) await server[Symbol.asyncDispose]();
  });

  it('the login is refused from then on: a few tries, and the reason', async () => {
    await using server = await Turnstile.open('in');
    const settings = settingsOf([server]);
    const connection = await openConnection(settings);
    server.welcome = 'refused';
    server.drop();
    await connection.closed();
    expect(server.logins).toBeLessThan(10);
    await expect(new JetStreamApi(connection, settings).streamInfo('S')).rejects.toMatchObject({
      code: 'originRefused',
      message: 'the server refuses these credentials (a user and a password)',
    });
  });
});

/** Streams with ordinary limits, and messages as large as a server takes: all of them can be read. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { JetStreamAccess } from '../../../../src/nats/jetstream/access.js';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { openReader, type ReadRequest } from '../../../../src/nats/jetstream/stream-reader.js';
import { CountingProxy } from '../../../support/nats/counting-proxy.js';
import { Client, onServer, startServer } from '../../../support/nats/server.js';

const PAYLOAD_MAX = 65_536;
/** Accounts that share streams as the server's documentation has it. */
const CONFIG = `
max_payload: ${PAYLOAD_MAX}
accounts {
  HOLDER { jetstream: enabled, users: [{ user: holder, password: x }]
    exports: [{ service: "$JS.API.>", response_type: stream }, { service: "$JS.FC.>" }
      { stream: "deliver.>" }] }
  READER { jetstream: enabled, users: [{ user: reader, password: x }]
    imports: [{ service: { account: HOLDER, subject: "$JS.API.>" }, to: "JS.HOLDER.API.>" }
      { service: { account: HOLDER, subject: "$JS.FC.>" } }
      { stream: { account: HOLDER, subject: "deliver.>" } }] }
}`;

onServer('reading: limits and large messages', () => {
  let server: NatsServer;
  let holder: Client;
  let access: JetStreamAccess;

  beforeAll(async () => {
    server = await startServer({ config: CONFIG });
    holder = await Client.connect(server, { user: 'holder', pass: 'x' });
    access = await accessOf('holder', server.url);
  });
  afterAll(async () => {
    await access[Symbol.asyncDispose]();
    await holder[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  function accessOf(user: string, url: string): Promise<JetStreamAccess> {
    const env = { XDG_CONFIG_HOME: '/nowhere', NATS_USER: user, NATS_PASSWORD: 'x' };
    return JetStreamAccess.open(resolveSettings({ servers: [url] }, env));
  }

  /** Messages of these sizes in a stream of its own. */
  async function fill(name: string, sizes: readonly number[], config: object = {}): Promise<void> {
    const subject = name.toLowerCase();
    await holder.addStream(name, { subjects: [subject], ...config });
    for (const size of sizes) holder.connection.publish(subject, new Uint8Array(size));
    while ((await holder.lastOf(name)) < sizes.length) await holder.connection.flush();
  }

  async function countIn(
    { stream, ...more }: Partial<ReadRequest> & { readonly stream: string },
    through = access,
  ): Promise<{ way: string; messages: number; bytes: number }> {
    const bounds = { from: 1, to: 100, replica: null, bytesPerSecond: 10 * 1024 * 1024 };
    const reader = await openReader(through, { stream, ...bounds, ...more });
    while ((await reader.next()) !== null);
    await reader.close();
    return { way: reader.way, messages: reader.load.messages, bytes: reader.load.bytes };
  }

  it('messages as large as the server takes, at a rate', async () => {
    await fill('FULL', [PAYLOAD_MAX, PAYLOAD_MAX]);
    const bytes = 2 * (PAYLOAD_MAX + 'full'.length);
    expect(await countIn({ stream: 'FULL' })).toEqual({ way: 'consumer', messages: 2, bytes });
  });

  it('a limit on idle consumers', async () => {
    await fill('IDLE', [1, 2], { consumer_limits: { inactive_threshold: 3e9 } });
    expect(await countIn({ stream: 'IDLE' })).toMatchObject({ way: 'consumer', messages: 2 });
  });

  it('a stream of every subject takes no consumer: its leader is asked', async () => {
    await using client = await Client.connect(server, { user: 'reader', pass: 'x' });
    await client.addStream('ALL', { subjects: ['>'], no_ack: true });
    client.connection.publish('a.b', new Uint8Array(5));
    while ((await client.lastOf('ALL')) < 1) await client.connection.flush();
    await using reader = await accessOf('reader', server.url);
    expect(await countIn({ stream: 'ALL', to: 1 }, reader)).toMatchObject({ way: 'requests' });
  });

  it('a stream of another account, which delivers below one prefix', async () => {
    await fill('SHARED', [1, 2, 3]);
    await using own = await accessOf('reader', server.url);
    const shared = own.through('JS.HOLDER.API', 'deliver.reader');
    expect(await countIn({ stream: 'SHARED' }, shared)).toMatchObject({ messages: 3 });
  });

  it('single messages: no answer is larger than the largest payload', async () => {
    const sizes = [10, 60_000, 20, 49_000, PAYLOAD_MAX, 30];
    await fill('MIXED', sizes);
    await using proxy = await CountingProxy.before(server.port);
    await using counted = await accessOf('holder', proxy.url);
    const read = await Promise.all(sizes.map((_, at) => counted.api.messageAt('MIXED', at + 1)));
    expect(read.map((message) => message!.payload.length)).toEqual(sizes);
    expect((await counted.api.messageFrom('MIXED', 4))!.seq).toBe(4);
    expect(await counted.api.messageFrom('MIXED', 7)).toBeNull();
    expect(proxy.toClient.largest).toBeLessThanOrEqual(PAYLOAD_MAX);
    expect(await holder.consumersOf('MIXED')).toBe(0);
  });

  it('one large message among thousands: found before it is asked for', async () => {
    const sizes = new Array<number>(10_200)
      .fill(3_100)
      .with(4_999, 60_000)
      .with(9_999, PAYLOAD_MAX);
    await fill('RARE', sizes);
    await using proxy = await CountingProxy.before(server.port);
    await using counted = await accessOf('holder', proxy.url);
    const { api } = counted;
    const seqs = [1, 4_999, 5_000, 5_001, 10_000, 10_200];
    const read = await Promise.all(seqs.map((seq) => api.messageAt('RARE', seq)));
    expect(read.map((message) => message!.payload.length)).toEqual(
      seqs.map((seq) => sizes[seq - 1]),
    );
    expect((await api.messageFrom('RARE', 5_000))!.payload.length).toBe(60_000);
    expect((await api.messageFrom('RARE', 9_000, 'rare'))!.seq).toBe(9_000);
    expect(await api.lastReachable('RARE', { first: 1, last: 10_200 })).toBe(10_200);
    expect(proxy.toClient.largest).toBeLessThanOrEqual(PAYLOAD_MAX);
    // A few headers around each, and never those of the whole stream.
    expect(proxy.toClient.messages.length).toBeLessThan(1_000);
    expect(await holder.consumersOf('RARE')).toBe(0);
  });
});

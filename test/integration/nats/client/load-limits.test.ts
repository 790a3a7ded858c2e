/** What arrives at a server, counted: never more than docs/servers.md says. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { JetStreamAccess } from '../../../../src/nats/jetstream/access.js';
import { ByteBudget, REQUESTS_A_SECOND } from '../../../../src/nats/jetstream/load-limits.js';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { openReader } from '../../../../src/nats/jetstream/stream-reader.js';
import { CountingProxy } from '../../../support/nats/counting-proxy.js';
import { Client, onServer, startServer } from '../../../support/nats/server.js';

/** Of a protocol line around a message, its subjects and numbers. */
const BESIDE = 300;
const MESSAGES = 600;
const SIZE = 1_000;
/** The server lets as much go at once, whatever the rate. */
const PAYLOAD_MAX = 16_384;

it('a budget of bytes: bytes that came too early cause a wait', () => {
  const budget = new ByteBudget(1_000_000);
  for (let nowMs = 0, taken = 0; nowMs < 1_000; nowMs++) {
    for (; budget.hasRoom(nowMs); taken += 5_000) budget.take(5_000, nowMs);
    expect(taken).toBeLessThanOrEqual(1_000 * nowMs + 30_000);
  }
  expect(budget.dueMs).toBeGreaterThan(999);
});

onServer('load limits', () => {
  let server: NatsServer;
  let client: Client;

  beforeAll(async () => {
    server = await startServer({ config: `max_payload: ${PAYLOAD_MAX}` });
    client = await Client.connect(server);
    await client.addStream('ORDERS');
    for (let at = 0; at < MESSAGES; at++) {
      client.connection.publish('orders.a', new Uint8Array(SIZE));
    }
    while ((await client.lastOf('ORDERS')) < MESSAGES) await client.connection.flush();
  });
  afterAll(async () => {
    await client[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  /** What passes while this is done, and for how long, in seconds. */
  async function counted(
    act: (access: JetStreamAccess) => Promise<unknown>,
  ): Promise<{ readonly proxy: CountingProxy; readonly seconds: number }> {
    await using proxy = await CountingProxy.before(server.port);
    const startedMs = performance.now();
    await using access = await JetStreamAccess.open(resolveSettings({ servers: [proxy.url] }, {}));
    await act(access);
    return { proxy, seconds: (performance.now() - startedMs) / 1_000 };
  }

  it('requests, however many are asked for at once', async () => {
    const { proxy, seconds } = await counted((access) =>
      Promise.all(
        Array.from({ length: MESSAGES }, (_, at) => access.api.messageAt('ORDERS', at + 1)),
      ),
    );
    const requests = proxy.toServer.messages.length;
    expect(requests).toBeGreaterThanOrEqual(MESSAGES);
    expect(requests / REQUESTS_A_SECOND).toBeLessThan(seconds + 0.1);
  });

  it('bytes of a reader with a rate', async () => {
    const bytesPerSecond = 500_000;
    const { proxy, seconds } = await counted(async (access) => {
      const request = { stream: 'ORDERS', from: 1, to: MESSAGES, replica: null, bytesPerSecond };
      const reader = await openReader(access, request);
      while ((await reader.next()) !== null);
      await reader.close();
    });
    const { bytes, messages } = proxy.toClient;
    expect(bytes).toBeGreaterThan(MESSAGES * SIZE);
    const beside = PAYLOAD_MAX + BESIDE * messages.length;
    expect(bytes - beside).toBeLessThan(bytesPerSecond * seconds);
  });
});

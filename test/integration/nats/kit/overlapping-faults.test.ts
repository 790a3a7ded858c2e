import { connect } from 'nats';
import { expect, test } from '../../../../src/kit/vitest/index.js';
import { findServer, NatsServer } from '../../../../src/nats/servers/server.js';
import { onServers } from '../../../support/nats/runs.js';

onServers('faults that overlap on one server', () => {
  test.override('natsOptions', { servers: 1 });

  test('a short freeze does not end a longer one', async ({ nats }) => {
    const client = await connect({ servers: [...nats.urls] });
    const startMs = performance.now();
    await nats.freeze('n1', { for: '600ms' });
    await nats.freeze('n1', { for: '1ms' });
    await new Promise((resolve) => setTimeout(resolve, 100));
    await client.flush().finally(() => client.close());
    expect(performance.now() - startMs).toBeGreaterThan(500);
  });

  test('restarts queue, and a freeze ends with its process', async () => {
    await using server = await NatsServer.start({ binary: findServer(process.env)! });
    const endOld = server.freeze();
    await Promise.all([server.restart(), server.restart(), server.restart()]);
    expect([server.isUp, server.died]).toEqual([true, null]);
    const endNew = server.freeze();
    endOld();
    expect(server.isFrozen).toBe(true);
    endNew();
    expect(server.isUp).toBe(true);
  });
});

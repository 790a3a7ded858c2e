import { connect } from 'nats';
import { expect, test } from '../../../../src/kit/vitest/index.js';
import { NatsServer } from '../../../../src/nats/servers/server.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { onServers } from '../../../support/nats/runs.js';
import { JOBS, startReader, startWorker } from '../../../support/nats/services.js';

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

  for (const [kind, start] of Object.entries({ process: startWorker, thread: startReader })) {
    test(`a service in a ${kind} continues after the last of its freezes`, async ({ nats }) => {
      await nats.stream(JOBS);
      const service = await start(nats);
      for (let round = 0; round < 20; round++) await service.freeze({ for: '1ms' });
      await Promise.all([service.freeze({ for: '1h' }), service.freeze({ for: '1ms' })]);
      const unanswered = nats.request('ask', '', { retry: false, timeout: '600ms' });
      await expect(unanswered).rejects.toMatchObject({ code: 'timeout' });
      service.thaw();
      await nats.request('ask');
      await nats.settled({ within: '10s' });
    });
  }

  test('a fault of a server that the test ends early is over', async ({ nats }) => {
    await nats.stream(JOBS);
    await startWorker(nats);
    await nats.freeze('n1', { for: '1h' });
    await nats.thaw('n1');
    await nats.kill('n1', { for: '1h' });
    await nats.start('n1');
    await nats.request('ask');
    await nats.settled({ within: '10s' });
  });

  test('calls that are not awaited take effect in their order', async ({ nats }) => {
    const kills = await Promise.allSettled([nats.kill('n1'), nats.kill('n1')]);
    expect(kills).toMatchObject([
      { status: 'fulfilled' },
      { reason: { message: 'n1 is not running' } },
    ]);
    await nats.start('n1');
    await Promise.all([nats.kill('n1'), nats.start('n1')]);
    await nats.stream(JOBS);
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

onServers('faults that overlap in a cluster', () => {
  test('a server starts into a partition that was made while it was down', async ({ nats }) => {
    await nats.kill('n1');
    await nats.partition('n1');
    await nats.start('n1');
    expect(nats.faults.at(-1)).toMatch(/^the cut of n1 at /);
  });
});

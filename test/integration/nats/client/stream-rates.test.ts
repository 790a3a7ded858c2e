import { expect, it } from 'vitest';
import { ManagedCluster } from '../../../../src/drivers/nats/managed-cluster.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { measureStreams } from '../../../../src/drivers/nats/stream-rates.js';
import { onServer } from '../../../support/nats/server.js';

onServer('stream rates', () => {
  it('everything is published, mirrored and read, and no server is left', async () => {
    const site = await ManagedCluster.start({ binary: findServer(process.env)!, replicas: 1 });
    const { signal } = new AbortController();
    const work = { messages: 2_000, size: 16, replicas: 1, rate: null, isRead: true };
    const rates = await measureStreams(site, work, signal);
    expect(Object.entries(rates).filter(([, rate]) => !(rate! > 0))).toEqual([]);
    expect(site.servers.servers.filter(({ isUp }) => isUp)).toEqual([]);
  });

  it('a signal ends it, and no server is left', async () => {
    const site = await ManagedCluster.start({ binary: findServer(process.env)!, replicas: 1 });
    const signals = new AbortController();
    const work = { messages: 100_000, size: 16, replicas: 1, rate: 100, isRead: false };
    const measuring = measureStreams(site, work, signals.signal);
    setImmediate(() => signals.abort());
    await expect(measuring).rejects.toMatchObject({ code: 'interrupted' });
    expect(site.servers.servers.filter(({ isUp }) => isUp)).toEqual([]);
  });
});

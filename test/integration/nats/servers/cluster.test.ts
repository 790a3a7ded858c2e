/** A cluster of real servers: what can be done to it, and that all of it ends. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { NatsCluster, type ClusterOptions } from '../../../../src/nats/servers/cluster.js';
import { NatsServer } from '../../../../src/nats/servers/server.js';
import { findServer, versionOf } from '../../../../src/nats/servers/binary.js';
import { onServer } from '../../../support/nats/server.js';

const binary = findServer(process.env)!;

function startCluster(options: Partial<ClusterOptions> = {}): Promise<NatsCluster> {
  return NatsCluster.start({ servers: 3, binary, ...options });
}

interface Jsz {
  readonly meta_cluster: { readonly leader?: string };
}

async function leaderSeenBy(server: NatsServer): Promise<string | undefined> {
  const { meta_cluster: meta } = await server.monitor<Jsz>('jsz');
  return meta.leader;
}

onServer('cluster: three servers', () => {
  it('one that elects two meta leaders at its start is started anew', async () => {
    const split = new Set<NatsServer>();
    const monitor = vi.spyOn(NatsServer.prototype, 'monitor');
    monitor.mockImplementation(function (this: NatsServer) {
      if (split.add(this).size === 3) monitor.mockRestore();
      return Promise.resolve({ meta_cluster: { leader: this.name } });
    });
    await using cluster = await startCluster();
    expect([...split].map(({ dir }) => existsSync(dir))).toEqual([false, false, false]);
    expect(new Set(await Promise.all(cluster.servers.map(leaderSeenBy))).size).toBe(1);
  });

  it('killed, restarted, frozen, reloaded: the others continue, and the server comes back', async () => {
    const cluster = await startCluster();
    const { servers, urls } = cluster;
    expect(cluster.version).toBe(await versionOf(binary));
    expect(servers.map(({ name }) => name)).toEqual(['n1', 'n2', 'n3']);
    expect(new Set(urls).size).toBe(3);
    const [killed, frozen, reloaded] = servers as [NatsServer, NatsServer, NatsServer];
    await killed.kill();
    await cluster.ready();
    await killed.restart();
    await cluster.ready();
    expect(cluster.urls).toEqual(urls);
    frozen.freeze();
    await cluster.ready();
    expect(servers.map(({ isUp }) => isUp)).toEqual([true, false, true]);
    frozen.thaw();
    await reloaded.reload('max_payload: 4096');
    expect(await reloaded.monitor('varz')).toMatchObject({ max_payload: 4_096 });
    frozen.freeze();
    const dirs = servers.map(({ dir }) => dir);
    await cluster[Symbol.asyncDispose]();
    expect(dirs.map(existsSync)).toEqual([false, false, false]);
  });

  it('cut off from both others: it follows their new leader only after the heal', async () => {
    await using cluster = await startCluster();
    const before = (await leaderSeenBy(cluster.servers[0]!))!;
    const others = cluster.servers.filter(({ name }) => name !== before);
    const heals = others.map(({ name }) => cluster.cut(before, name));
    await expect.poll(() => Promise.all(others.map(leaderSeenBy))).not.toContain(before);
    for (const heal of heals) heal();
    await cluster.ready();
  });

  it('none starts: the reason, and every log is kept', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    vi.stubEnv('TMPDIR', dir);
    const failure: unknown = await startCluster({ config: 'max_payload: oops' })
      .catch((error: unknown) => error)
      .finally(() => vi.unstubAllEnvs());
    expect(failure).toMatchObject({ code: 'harness' });
    expect((failure as Error).message).toMatch(
      /^nats-server ended with code 1; .*server\.conf:\d+:1: interface conversion/,
    );
    expect(readdirSync(dir)).toHaveLength(3);
    rmSync(dir, { recursive: true });
  });
});

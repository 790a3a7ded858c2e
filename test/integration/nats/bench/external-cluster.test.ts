/** `lockstep bench` on a cluster that is there: what it measures, and that it leaves nothing. */
import type { JetStreamManager, StreamInfo } from 'nats';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { BenchResult } from '../../../../src/bench/types.js';
import { JetStreamApi } from '../../../../src/nats/jetstream/api.js';
import { NatsCluster } from '../../../../src/nats/servers/cluster.js';
import { openConnection } from '../../../../src/nats/connect/connection.js';
import { untilPlaceable } from '../../../../src/nats/jetstream/placement.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { lockstep } from '../../../support/cli.js';
import { onServers } from '../../../support/nats/runs.js';

onServers('bench: a cluster that is there', () => {
  let cluster: NatsCluster;
  let name: string;
  let streams: () => Promise<readonly string[]>;
  let manager: JetStreamManager;
  let close: () => Promise<void>;

  beforeAll(async () => {
    cluster = await NatsCluster.start({ servers: 3, binary: findServer(process.env)! });
    const settings = resolveSettings({ servers: cluster.urls, noContext: true }, {});
    await untilPlaceable(settings, 3);
    const client = await openConnection(settings);
    name = client.info?.cluster ?? '';
    const api = new JetStreamApi(client, settings);
    streams = () => api.streamNames();
    manager = await client.jetstreamManager();
    close = () => client.close();
  });
  afterAll(async () => {
    await close();
    await cluster[Symbol.asyncDispose]();
  });

  const bench = (...more: readonly string[]): string[] => {
    const there = ['--on', 'nats', '--no-context', '--cluster', cluster.urls.join(',')];
    return ['bench', ...there, '--quick', '--json', ...more];
  };

  it('rates and a step-down of its own stream; its streams are gone after', async () => {
    const { code, stdout, stderr } = await lockstep(
      bench('--allow-faults', '--cluster-name', name),
    );
    expect(stderr).toMatch(
      /^(lockstep: makes streams LOCKSTEP_ORIGIN_.+\nlockstep: deleted .+\n){2}$/,
    );
    expect(code).toBe(0);
    const { figures, faults, notMeasured } = JSON.parse(stdout) as BenchResult;
    const names = figures.filter(({ median }) => median > 0).map((figure) => figure.name);
    expect(names).toEqual(expect.arrayContaining(['one by one', 'publish', 'mirror', 'read']));
    expect(faults).toMatchObject([{ name: 'step-down', lost: 0 }]);
    expect(notMeasured.map((each) => each.name)).toContain('kill');
    expect(await streams()).toEqual([]);
  });

  it('a few large messages fit, and a load beyond the limit is refused', async () => {
    const large = bench('--messages', '10', '--size', '512KiB', '--quiet');
    expect(await lockstep(large)).toMatchObject({ code: 0, stderr: '' });
    const { code, stderr } = await lockstep([...large, '--allow-faults', '--cluster-name', name]);
    expect(code).toBe(64);
    expect(stderr).toContain('at most 199');
  });

  it('more replicas than servers: the flag is named', async () => {
    const { code, stderr } = await lockstep(bench('--replicas', '5'));
    expect(code).toBe(64);
    expect(stderr).toContain('lower --replicas');
  });

  it('another name: nothing is made, exit 64', async () => {
    const { code, stderr } = await lockstep(bench('--allow-faults', '--cluster-name', 'other'));
    expect(code).toBe(64);
    expect(stderr).toBe(
      `lockstep: --cluster-name: "other" is not ${name}, the name of this cluster\n`,
    );
    expect(await streams()).toEqual([]);
  });

  it('its messages expire; if nobody takes one, as between two leaders: inconclusive', async () => {
    const ended = lockstep(bench('--messages', '100000', '--rate', '100'));
    const origin = async (): Promise<StreamInfo> => manager.streams.info((await streams())[0]!);
    // The first hundred are published one by one.
    await expect.poll(async () => (await origin()).state.messages).toBeGreaterThan(110);
    const { config } = await origin();
    await manager.streams.update(config.name, { subjects: ['elsewhere'] });
    expect(await ended).toMatchObject({ code: 2 });
    expect(config.max_age).toBeGreaterThan(0);
    expect(await streams()).toEqual([]);
  });

  it('a signal in the middle: its streams are gone', async () => {
    let hasStreams = false;
    const looking = setInterval(() => {
      void streams().then((names) => (hasStreams ||= names.length > 0));
    }, 50);
    const flags = bench('--messages', '100000', '--rate', '100');
    const { code, stderr } = await lockstep(flags, () => hasStreams);
    clearInterval(looking);
    expect(code).toBe(2);
    expect(stderr).toMatch(/deleted LOCKSTEP_.+\nlockstep: interrupted.+\n$/);
    expect(await streams()).toEqual([]);
  });
});

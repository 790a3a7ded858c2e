/** A sweep whose seeds other processes play, over a cluster of real servers that fail. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { QueuedSweep } from '../../../../src/sweep/farm/sweeps.js';
import { NatsCluster } from '../../../../src/nats/servers/cluster.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { WorkQueue } from '../../../../src/sweep/farm/work-queue.js';
import type { FarmSummary } from '../../../../src/sweep/farm/summary.js';
import type { SweepSummary } from '../../../../src/sweep/summary.js';
import { lockstep } from '../../../support/cli.js';
import { FROZEN_LEADER } from '../../../support/sweep/frozen-job.js';
import { Client, onServer } from '../../../support/nats/server.js';

const QUEUE = {
  signal: new AbortController().signal,
  createsStreams: true,
  onWarning: () => undefined,
};

onServer('farm: a sweep over JetStream', () => {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-farm-'));
  const scenario = join(dir, 'frozen.yaml');
  const workers: ChildProcess[] = [];
  let cluster: NatsCluster;

  beforeAll(async () => {
    writeFileSync(scenario, FROZEN_LEADER);
    cluster = await NatsCluster.start({ servers: 3, binary: findServer(process.env)! });
  });
  afterAll(async () => {
    for (const worker of workers) worker.kill('SIGKILL');
    await cluster[Symbol.asyncDispose]();
    rmSync(dir, { recursive: true });
  });

  function startWorker(): void {
    const words = ['dist/src/cli/main.js', 'worker', '--via', cluster.urls.join(',')];
    workers.push(spawn(process.execPath, [...words, '--cores', '1', '-q'], { stdio: 'ignore' }));
  }

  async function queuedSweeps(): Promise<readonly QueuedSweep[]> {
    const { stdout } = await lockstep([
      'worker',
      '--via',
      cluster.urls.join(','),
      '--list',
      '--json',
    ]);
    return JSON.parse(stdout) as QueuedSweep[];
  }

  it('left and taken up again, a worker killed, a leader stepped down: as the local sweep', async () => {
    const out = join(dir, 'out');
    const shrink = ['--shrink', '--shrink-limit', '10m', '--out-dir', out];
    const words = ['sweep', scenario, '--seeds', '120', '--keep-going', '--json', ...shrink];
    const via = [...words, '--via', cluster.urls.join(',')];
    const local = await lockstep(words);
    const left = await lockstep(via, (_, stderr) => stderr.includes('0 of 120 seeds'));
    expect(left).toMatchObject({ code: 2, stderr: expect.stringContaining('--cancel') });
    expect(await queuedSweeps()).toMatchObject([{ seeds: 120, ranges: 12, judged: 0, scenario }]);

    for (let count = 0; count < 3; count++) startWorker();
    await expect.poll(async () => (await queuedSweeps())[0]?.judged).toBeGreaterThan(0);
    const again = lockstep(via);
    workers[0]!.kill('SIGKILL');
    await using client = await Client.connect(cluster.servers[0]!);
    await client.ask('STREAM.LEADER.STEPDOWN.LOCKSTEP_WORK');
    await client.ask('STREAM.LEADER.STEPDOWN.LOCKSTEP_RESULTS');

    const summary = resultOf(await again);
    expect(summary).toEqual(resultOf(local));
    expect(summary.seeds).toBe(120);
    expect(summary.failed.length).toBeGreaterThan(0);
    expect(await queuedSweeps()).toEqual([]);
    await using objects = await WorkQueue.open(
      resolveSettings({ servers: cluster.urls }, {}),
      QUEUE,
    );
    expect(await objects.list()).toEqual([]);
    const files = filesIn(out);
    expect([...files.keys()]).toContain(`replay-stalled-${summary.failed[0]!.seed}.yaml`);
    expect(files).toEqual(filesIn(join(out, 'earlier-1')));
  });

  it('a farm: the planted fault is found, and the replays are those of a local farm', async () => {
    startWorker();
    const words = ['sweep', scenario, '--for', '1h', '--seed', '1', '--seeds', '12', '--json'];
    const kept = (folder: string): string[] => ['--keep', join(dir, folder)];
    const local = resultOf(await lockstep([...words, ...kept('here')])) as FarmSummary;
    const farmed = await lockstep([...words, ...kept('there'), '--via', cluster.urls.join(',')]);
    const { farm, ...summary } = resultOf(farmed) as FarmSummary;
    expect({ ...summary, farm: local.farm }).toEqual(local);
    expect(farm.planted).toEqual({ found: 1, missed: [] });
    const [name] = readdirSync(join(dir, 'there'));
    const texts = ['here', 'there'].map((folder) => readFileSync(join(dir, folder, name!), 'utf8'));
    expect(texts[0]).toBe(texts[1]);
    expect(await queuedSweeps()).toEqual([]);
  });

  it('a worker of another version is refused, with the version that it needs', async () => {
    await using client = await Client.connect(cluster.servers[0]!);
    await client.connection.request('lockstep.work.9_8_7.other.0', '');
    const { code, stderr } = await lockstep(['worker', '--via', cluster.urls.join(','), '-q']);
    expect(code).toBe(64);
    expect(stderr).toMatch(
      /^lockstep: worker: the sweep needs workers of lockstep 9\.8\.7; this is /,
    );
    await client.ask('STREAM.PURGE.LOCKSTEP_WORK');
  });

  it('the server that leads the object store is killed: requests wait, and sweeps finish', async () => {
    await using client = await Client.connect(cluster.servers[0]!);
    const info = await client.ask('STREAM.INFO.OBJ_LOCKSTEP_SWEEPS');
    const leader = cluster.server((info['cluster'] as { leader: string }).leader);
    const servers = cluster.urls.filter((url) => url !== leader.url);
    await using queue = await WorkQueue.open(resolveSettings({ servers }, {}), QUEUE);
    await queue.store('object', Uint8Array.of(7));

    await leader.kill();

    startWorker();
    const [loaded, swept] = await Promise.all([
      queue.load('object'),
      lockstep(['sweep', scenario, '--seeds', '1', '--via', servers.join(',')]),
    ]);
    expect([...loaded!]).toEqual([7]);
    expect(swept).toMatchObject({ code: 0 });
  });
});

/** Texts by name, but not the summary, which has measured times. */
function filesIn(folder: string): ReadonlyMap<string, string> {
  const names = readdirSync(folder).filter((name) => /^(replay|seed)-/.test(name));
  return new Map(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

/** Without what a clock measured. */
function resultOf({ stdout }: { readonly stdout: string }): Partial<SweepSummary> & SweepSummary {
  const summary = JSON.parse(stdout) as SweepSummary;
  return { ...summary, seedsPerSecond: 0, wallSeconds: 0, timesRealTime: 0 };
}

/** Which work a worker takes, and how a farm meets the limits and losses of a single server. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { version } from '../../../../src/io/version.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { readBuild } from '../../../../src/sweep/farm/build.js';
import type { Job } from '../../../../src/sweep/farm/job.js';
import { FarmedSweep } from '../../../../src/sweep/farm/sweep.js';
import { listSweeps } from '../../../../src/sweep/farm/sweeps.js';
import { WorkQueue } from '../../../../src/sweep/farm/work-queue.js';
import { SweepTally } from '../../../../src/sweep/summary.js';
import { lockstep, lockstepHere } from '../../../support/cli.js';
import { Client, onServer, startServer } from '../../../support/nats/server.js';
import { planOf } from '../../../support/sim/runs.js';

function startWorker(url: string, dist = 'dist') {
  const words = [join(dist, 'src/cli/main.js'), 'worker', '--via', url, '--cores', '1'];
  const child = spawn(process.execPath, words);
  const worker = {
    stderr: '',
    exit: once(child, 'close').then(() => child.exitCode),
    [Symbol.dispose]: () => void child.kill('SIGKILL'),
  };
  child.stderr.on('data', (part: Buffer) => (worker.stderr += part.toString()));
  return worker;
}

function openQueue(url: string): Promise<WorkQueue> {
  const { signal } = new AbortController();
  const options = { signal, createsStreams: true, onWarning: () => undefined };
  return WorkQueue.open(resolveSettings({ servers: [url] }, {}), options);
}

function accountWith(limits: string): string {
  return `accounts { A { jetstream { ${limits} }, users: [{ user: a }] } }\nno_auth_user: a`;
}

onServer('farm: workers', () => {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-worker-'));
  const scenario = join(dir, 'small.yaml');
  const sweepVia = (url: string): string[] => ['sweep', scenario, '--seeds', '2', '--via', url];

  beforeAll(() =>
    writeFileSync(scenario, 'version: 1\nname: a\norigin: { synthetic: { messages: 9 } }'),
  );
  afterAll(() => rmSync(dir, { recursive: true }));

  it('a worker with other code reports no seed, even if it changed after the start', async () => {
    const dist = join(dir, 'copy/dist');
    for (const path of ['dist/src', 'dist/workers', 'package.json']) {
      cpSync(path, join(dir, 'copy', path), { recursive: true });
    }
    symlinkSync(resolve('node_modules'), join(dir, 'copy/node_modules'));
    await using server = await startServer();
    await using queue = await openQueue(server.url);
    using rebuilt = startWorker(server.url, dist);
    await expect.poll(() => rebuilt.stderr).toContain(readBuild());
    appendFileSync(join(dist, 'src/core/raft/raft.js'), ';');

    const swept = lockstep(sweepVia(server.url));

    expect(await rebuilt.exit).toBe(64);
    using other = startWorker(server.url, dist);
    await expect.poll(() => other.stderr).toContain(`waits for build ${readBuild()}`);
    expect(await listSweeps(queue)).toMatchObject([{ build: readBuild(), judged: 0 }]);
    using _same = startWorker(server.url);
    expect(await swept).toMatchObject({ code: 0 });
  });

  it('a module is refused by both commands, and by the worker to run and to shrink', async () => {
    const [path, marker, file] = [join(dir, 'own.mjs'), join(dir, 'loaded'), join(dir, 'own.json')];
    writeFileSync(path, `(await import('node:fs')).writeFileSync(${JSON.stringify(marker)}, '');`);
    const own = { version: 1, name: 'own', origin: { module: { path } } } as const;
    writeFileSync(file, JSON.stringify(own));
    await using server = await startServer();
    await using queue = await openQueue(server.url);
    using worker = startWorker(server.url);
    for (const form of [[], ['--for', '1m', '--keep', join(dir, 'kept')]]) {
      const words = ['sweep', file, '--seeds', '1', '--via', server.url, ...form];
      expect(await lockstepHere(words)).toMatchObject({
        code: 64,
        stderr: expect.stringContaining('module'),
      });
    }
    expect(await listSweeps(queue)).toEqual([]);
    const asked = { version: version(), first: 1, seeds: 1 } as Job['asked'];
    const submit = (subject: Job['subject']): FarmedSweep =>
      new FarmedSweep({ build: readBuild(), asked, subject }, queue);

    const running = submit({ kind: 'scenario', plan: planOf(own) });
    await expect(running.play(new SweepTally(String), {})).rejects.toMatchObject({ code: 'usage' });
    const shrinking = submit({ kind: 'drawn' });
    expect(await shrinking.shrinker({ scenario: own, limitMs: 1_000 })).toBeNull();

    await expect.poll(() => worker.stderr).toContain(`${shrinking.id} is refused`);
    expect(existsSync(marker)).toBe(false);
  });

  it('runs on a leaf node, in an account with limits', async () => {
    await using hub = await startServer({
      jetStream: false,
      config: 'leafnodes { listen: "127.0.0.1:-1" }',
    });
    const address = (): string | undefined => /leafnode connections on (\S+)/.exec(hub.log)?.[1];
    await expect.poll(address).toBeDefined();
    const remote = `leafnodes { remotes: [{ url: "nats://${address()!}", account: A }] }`;
    const limits = 'max_file: 10M, max_bytes_required: true, max_ack_pending: 10, max_streams: 3';
    await using leaf = await startServer({ config: `${accountWith(limits)}\n${remote}` });
    using _worker = startWorker(leaf.url);

    expect(await lockstepHere(sweepVia(leaf.url))).toMatchObject({ code: 0 });
  });

  it.each([
    ['no JetStream', { jetStream: false }, 'not enabled'],
    ['too few streams', { config: accountWith('max_streams: 2') }, '10027'],
  ])('%s: both commands end with 64', async (_, options, reason) => {
    await using server = await startServer(options);
    for (const words of [sweepVia(server.url), ['worker', '--via', server.url]]) {
      expect(await lockstepHere(words)).toMatchObject({
        code: 64,
        stderr: expect.stringContaining(reason),
      });
    }
  });

  it('a full stream is reported, and keeps what it has', async () => {
    await using server = await startServer({
      config: accountWith('max_file: 60K, max_bytes_required: true'),
    });
    await using queue = await openQueue(server.url);
    const bytes = new Uint8Array(6_000);
    await queue.post('results', 'a', bytes);

    await expect(queue.post('results', 'b', bytes)).rejects.toMatchObject({ code: 'usage' });
    await expect(queue.store('c', new Uint8Array(400_000))).rejects.toMatchObject({
      code: 'usage',
    });
    expect(await queue.topics('results', '*')).toEqual(['a']);
  });

  it('a worker joins again after the server has lost its store', async () => {
    await using server = await startServer();
    using _worker = startWorker(server.url);
    expect(await lockstepHere(sweepVia(server.url))).toMatchObject({ code: 0 });

    await server.stop();
    rmSync(server.storeDir, { recursive: true });
    await server.restart();

    expect(await lockstepHere(sweepVia(server.url))).toMatchObject({ code: 0 });
  });

  it('--cancel removes a sweep and ends its submitter; the sweep can start again', async () => {
    await using server = await startServer();
    await using queue = await openQueue(server.url);
    const swept = lockstep(sweepVia(server.url));
    await expect.poll(() => queue.topics('work', '>')).toHaveLength(1);
    await queue.post('work', 'group.other.0');
    const [sweep] = await listSweeps(queue);

    const cancelled = await lockstepHere(['worker', '--via', server.url, '--cancel', sweep!.id]);

    expect(cancelled).toMatchObject({ code: 0 });
    expect(await swept).toMatchObject({ code: 2, stderr: expect.stringContaining('cancelled') });
    expect(await queue.topics('work', '>')).toEqual(['group.other.0']);
    expect(await listSweeps(queue)).toEqual([]);
    await queue.remove('work', '>');
    using _worker = startWorker(server.url);
    expect(await lockstepHere(sweepVia(server.url))).toMatchObject({ code: 0 });
  });

  it('--list and --cancel create no streams', async () => {
    await using server = await startServer();
    await using client = await Client.connect(server);
    const words = ['worker', '--via', server.url];

    expect(await lockstepHere([...words, '--list', '--json'])).toMatchObject({
      code: 0,
      stdout: '[]\n',
    });
    expect(await lockstepHere([...words, '--cancel', '*'])).toMatchObject({ code: 64 });
    expect(await client.ask('STREAM.NAMES')).toMatchObject({ total: 0 });
  });
});

/** Services of a test on real servers, which all tests of this file share. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { AckPolicy, connect, type NatsConnection } from 'nats';
import { afterAll, describe } from 'vitest';
import {
  expect,
  test,
  type Service,
  type Stage,
  type Stream,
} from '../../../../src/kit/vitest/index.js';
import { createBucket, createObjectStore } from '../../../support/nats/buckets.js';
import {
  consume,
  doneBy,
  JOBS,
  jobs,
  openClient,
  startWorker,
} from '../../../support/nats/services.js';

/** Answers `hello` on a subject of its own, and says when it listens. */
const GREETER = [
  "import { connect } from 'nats';",
  "const client = await connect({ servers: process.env.NATS_URL.split(',') });",
  "client.subscribe('greet', { callback: (_, request) => request.respond('hello') });",
  'await client.flush();',
  "console.log('listening');",
  'await client.closed();',
].join('\n');
const COMMAND = ['node', '--input-type=module', '-e', GREETER];

function purging(stream: string): string[] {
  const program = [
    "const client = await (await import('nats')).connect({ servers: process.env.NATS_URL });",
    `await (await client.jetstreamManager()).streams.purge('${stream}');`,
    "console.log('purged');",
  ];
  return ['node', '--input-type=module', '-e', program.join('\n')];
}

async function withClient<T>(
  urls: readonly string[],
  use: (client: NatsConnection) => Promise<T>,
): Promise<T> {
  const client = await connect({ servers: [...urls] });
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

describe('nats: a test of its own', () => {
  const names = { name: 'ORDERS', subjects: ['orders.*'] };

  for (const nth of ['first', 'second']) {
    test(`the ${nth} to have a stream of this name finds it empty`, async ({ nats }) => {
      expect(nats.servers).toEqual(['n1', 'n2', 'n3']);
      const orders = await nats.stream({ ...names, max_msgs: 1_000 });
      expect(await orders.messages()).toEqual([]);
      await orders.publish([{ subject: 'orders.a', body: { total: 5 } }, { subject: 'orders.b' }]);
      const [one, other] = await orders.messages();
      expect(one).toMatchObject({ seq: 1, subject: 'orders.a', id: 'ORDERS-1' });
      expect([one!.json(), other!.text]).toEqual([{ total: 5 }, '']);
      await expect([one!]).not.toMatchLedger(orders);
      await expect([other!, one!]).toMatchLedger(orders, { order: 'subject' });
      // A client of the test itself needs no credentials, and gets the same account.
      await withClient(nats.urls, async (client) => {
        const manager = await client.jetstreamManager();
        const { config } = await manager.streams.info('ORDERS');
        expect([config.num_replicas, config.max_msgs]).toEqual([3, 1_000]);
      });
    });
  }

  test('a work queue: removed messages still count as published', async ({ nats }) => {
    const jobs = await nats.stream({ name: 'JOBS', subjects: ['jobs'], retention: 'workqueue' });
    await jobs.publish(['a', 'b', 'c'].map((body) => ({ subject: 'jobs', body })));
    const worker = jobs.consumer('worker');
    const never = worker.drained({ within: '50ms' });
    await expect(never).rejects.toThrow('last seen: there is no such consumer');
    await withClient(nats.urls, async (client) => {
      const manager = await client.jetstreamManager();
      await manager.consumers.add('JOBS', {
        durable_name: 'worker',
        ack_policy: 'explicit' as never,
      });
      await expect(worker.drained({ within: '50ms' })).rejects.toThrow(
        /JOBS to be drained; last seen: 0 acknowledged, 0 pending, 3 not delivered, leader n\d, and no pull request waiting$/,
      );
      const consumer = await client.jetstream().consumers.get('JOBS', 'worker');
      for (let at = 0; at < 3; at++) (await consumer.next())!.ack();
    });
    await worker.acked(3);
    await worker.drained();
    expect((await jobs.messages()).map(({ text }) => text)).toEqual(['a', 'b', 'c']);
    const same = await nats.stream('JOBS');
    await same.publish({ subject: 'jobs', body: 'd' });
    expect((await same.messages()).map(({ text }) => text)).toEqual(['a', 'b', 'c', 'd']);
  });
});

describe('nats: a service', () => {
  test('answers, is killed, and answers again', async ({ nats }) => {
    const greeter = await nats.service(COMMAND, { name: 'greeter', ready: 'listening' });
    const greet = (): Promise<string> =>
      withClient(nats.urls, async (client) => (await client.request('greet')).string());
    expect(await greet()).toBe('hello');
    expect(nats.servers).toContain(greeter.server());
    await greeter.kill();
    await expect(greet()).rejects.toThrow('503');
    await expect(greeter.kill()).rejects.toThrow('greeter is not running');
    await greeter.start();
    expect(await greet()).toBe('hello');
    await expect(greeter.start()).rejects.toThrow('greeter is running: kill it or stop it first');
    expect(nats.faults).toEqual([expect.stringMatching(/^the kill of greeter on n\d at .* m?s$/)]);
  });

  test('its connection breaks again and again, and it comes back', async ({ nats }) => {
    const greeter = await nats.service(COMMAND, { name: 'greeter', ready: 'listening' });
    const heal = await greeter.lose({ every: '100ms', seed: 3 });
    await expect.poll(() => nats.faults.length, { timeout: 100_000 }).toBeGreaterThan(2);
    await heal();
    await greeter.ready();
    await expect.poll(() => greeter.server(), { timeout: 100_000 }).not.toBeNull();
    expect(nats.faults[1]).toMatch(/^the break of greeter \(number 1, seed 3\) at /);
    await expect(greeter.lose({ evry: '1s' } as object)).rejects.toThrow('did you mean every?');
  });

  test('a service that exits or does not get ready fails with the reason', async ({ nats }) => {
    await expect(nats.service('echo no room; exit 3')).rejects.toMatchObject({
      code: 'workerExited',
      message: 'echo ended with code 3; its log ends with: no room',
    });
    const twin = { name: 'twin', ready: 'up' };
    const twins = [1, 2].map(() => nats.service('echo up; sleep 60', twin));
    expect((await Promise.all(twins)).map(({ name }) => name)).toEqual(['twin', 'twin-2']);
    const late = nats.service('echo soon; sleep 60', { ready: 'now', within: '3s' });
    await expect(late).rejects.toThrow(
      'waited 3s for echo-2 to be ready; last seen: not connected to a server, its log ends with: soon',
    );
    await expect(nats.service('sleep 60', { within: '50ms' })).rejects.toThrow('pass `ready`');
    await expect(nats.settled({ heartbeats: ['a.>.b'] })).rejects.toThrow('heartbeats[0]');
  });

  test.fails('a matcher that nobody awaits fails the test', async ({ nats }) => {
    const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
    await orders.publish({ subject: 'orders' });
    void expect(1).toMatchFold(orders, (count: number) => count + 1, 0);
  });

  let died: string | null = null;
  let late: Stage | undefined;
  test.fails('a service that exits fails the test', async ({ nats }) => {
    const end = join(tmpdir(), `lockstep-end-${process.pid}`);
    const command = 'echo ready; until rm "$END" 2> /dev/null; do sleep 0.01; done';
    const brief = await nats.service(command, { ready: 'ready', env: { END: end } });
    writeFileSync(end, '');
    await expect.poll(() => brief.died, { timeout: 100_000 }).not.toBeNull();
    died = brief.died;
    late = nats;
  });

  test('a test that is over strikes no server, and starts nothing', async () => {
    expect(died).toMatch(/ended with code 0/);
    await expect(late!.kill('n1')).rejects.toThrow('the test is over');
    await expect(late!.service('sleep 60')).rejects.toThrow('the test is over');
  });
});

describe('nats: on one server', () => {
  test.override('natsOptions', { servers: 1 });

  test('a network fault is refused if the service bypasses its proxies', async ({ nats }) => {
    await nats.stream(JOBS);
    const worker = await startWorker(nats, { NATS_URL: nats.urls.join() });
    const faults = [worker.cut(), worker.delay('1s'), worker.lose(), worker.disconnect()];
    for (const result of await Promise.allSettled(faults)) {
      expect(result).toMatchObject({ reason: { code: 'usage' } });
    }
    expect(nats.faults).toEqual([]);
  });

  test('a restart shows that a service deletes its consumer when it stops', async ({ nats }) => {
    await (await nats.stream(JOBS)).publish(jobs(2));
    const worker = await startWorker(nats, { MODE: 'deletes its consumer' });
    await nats.settled();
    await worker.restart();
    await nats.settled();
    expect(doneBy(worker)).toEqual([1, 2]);
  });

  test('stop() says that it had to kill a service, and fails only with a limit', async ({
    nats,
  }) => {
    const start = (): Promise<Service> =>
      nats.service("trap '' TERM; echo ready; sleep 600", { ready: 'ready' });
    const stops = [{}, { within: '10ms', unclean: 'allowed' } as const].map(async (options) =>
      (await start()).stop(options),
    );
    expect(await Promise.all(stops)).toEqual([{ shutdown: 'killed' }, { shutdown: 'killed' }]);
    await expect((await start()).stop({ within: '10ms' })).rejects.toMatchObject({
      code: 'checkFailed',
    });
  });

  /** Crashes once the file `end` is in its folder. */
  const CRASHING = 'echo ready; until [ -e end ]; do sleep 0.01; done; echo no database; exit 1';
  const WAITS: Record<string, (nats: Stage, other: Service, stream: Stream) => Promise<unknown>> = {
    publish: (_, __, stream) => stream.publish(jobs(1)),
    leader: (_, __, stream) => stream.leader(),
    acked: (_, __, stream) => stream.consumer('worker').acked(1),
    request: (nats) => nats.request('greet'),
    logged: (_, other) => other.logged('never'),
  };

  for (const [name, wait] of Object.entries(WAITS)) {
    test(`${name}() reports a service that has crashed`, async ({ nats }) => {
      const options = { ready: 'ready', cwd: nats.dir };
      const other = await nats.service('echo ready; sleep 600', options);
      await nats.service(CRASHING, { ...options, name: 'worker' });
      const waiting = wait(nats, other, await nats.stream('JOBS'));
      writeFileSync(join(nats.dir, 'end'), '');
      await expect(waiting).rejects.toMatchObject({
        code: 'workerExited',
        message: 'worker ended with code 1; its log ends with:\n  | ready\n  | no database',
      });
    });
  }

  test('a wait outlasts restarts, and its timeout names them', async ({ nats }) => {
    const options = { name: 'worker', ready: 'ready', cwd: nats.dir, supervised: true };
    const worker = await nats.service(CRASHING, options);
    writeFileSync(join(nats.dir, 'end'), '');
    await worker.logged(/(no database[^]*){3}/);
    await expect(nats.request('greet', '', { within: '10ms' })).rejects.toThrow(
      /worker ended by itself and was restarted \d+ times. It last ended with code 1; .*no database$/s,
    );
  });

  test('a refused login names the option that defines users', async ({ nats }) => {
    const starting = startWorker(nats, { CONNECT: '{"user":"shop","pass":"open-sesame"}' });
    await expect(starting).rejects.toThrow('natsOptions.config');
  });

  test('a full stream refuses a message at once', async ({ nats }) => {
    const full = await nats.stream({ ...JOBS, max_msgs: 1, discard: 'new' });
    await expect(full.publish(jobs(2))).rejects.toMatchObject({ code: 'originRefused' });
  });

  test('messages() reports what a service purged, and not what a limit removed', async ({
    nats,
  }) => {
    const stream = await nats.stream({ ...JOBS, max_msgs: 3 });
    await stream.publish(jobs(5));
    expect(await stream.messages()).toHaveLength(5);
    await nats.service(purging('JOBS'), { ready: 'purged' });
    await expect(stream.messages()).rejects.toThrow('JOBS no longer holds seq 3 to 5, and neither');
    expect(await stream.messages({ removed: 'allowed' })).toHaveLength(5);
  });

  test('messages() accepts what the test itself has removed, and no more', async ({ nats }) => {
    const stream = await nats.stream(JOBS);
    await stream.publish([...jobs(5), { subject: 'jobs.b' }]);
    const { streams } = await (await openClient(nats)).jetstreamManager();
    await streams.purge('JOBS', { seq: 2 });
    await streams.purge('JOBS', { filter: 'jobs.a', keep: 3 });
    await streams.deleteMessage('JOBS', 3);
    expect(await stream.messages()).toHaveLength(6);
    await nats.service(purging('JOBS'), { ready: 'purged' });
    await expect(stream.messages()).rejects.toThrow('JOBS no longer holds seq 4 to 6,');
  });

  test.for([
    [{ max_msgs: 2 }, {}],
    [{ max_msgs_per_subject: 2 }, {}],
    [{ retention: 'interest' }, {}],
    [
      { allow_msg_schedules: true },
      { 'Nats-Schedule': '@at 2099-01-01T00:00:00Z', 'Nats-Schedule-Target': 'jobs.due' },
    ],
  ] as const)('%j does not excuse the purge of a service', async ([config, headers], { nats }) => {
    const stream = await nats.stream({ ...JOBS, ...config });
    const { consumers } = await (await openClient(nats)).jetstreamManager();
    const hourNs = 3_600e9;
    await consumers.add('JOBS', {
      name: 'mail',
      ack_policy: AckPolicy.Explicit,
      inactive_threshold: hourNs,
    });
    await stream.publish({ subject: 'jobs.a', headers });
    await nats.service(purging('JOBS'), { ready: 'purged' });
    await stream.publish(jobs(3));
    await expect(stream.messages()).rejects.toThrow('JOBS no longer holds seq 1,');
  });

  test('messages() of a bucket accepts purged keys', async ({ nats }) => {
    const bucket = await createBucket(await openClient(nats), 'B', { history: 5 });
    for (const value of ['1', '2']) await bucket.put('tea', value);
    await bucket.purge('tea');
    expect(await (await nats.stream('KV_B')).messages()).toHaveLength(3);
  });

  test('a work queue explains only the removal of messages that were worked on', async ({
    nats,
  }) => {
    const stream = await nats.stream({ ...JOBS, retention: 'workqueue' });
    await stream.publish(jobs(3));
    await (await consume(nats, (job) => (job.seq === 1 ? job.ack() : job.working()))).acked(1);
    await nats.service(purging('JOBS'), { ready: 'purged' });
    await expect(stream.messages()).rejects.toThrow('JOBS no longer holds seq 2 to 3');
  });

  for (const [retention, copy] of [
    ['interest', { sources: [{ name: 'INBOX' }] }],
    ['workqueue', { mirror: { name: 'INBOX' } }],
  ] as const) {
    test(`a copy of a stream with the retention ${retention} settles`, async ({ nats }) => {
      const inbox = await nats.stream({ name: 'INBOX', subjects: ['jobs.*'], retention });
      await nats.stream({ name: 'JOBS', ...copy });
      const worker = await startWorker(nats);
      const manager = await (await openClient(nats)).jetstreamManager();
      await expect.poll(() => manager.consumers.list('INBOX').next()).toHaveLength(1);
      await inbox.publish(jobs(3));
      await nats.settled();
      expect([doneBy(worker), (await inbox.messages()).length]).toEqual([[1, 2, 3], 3]);
    });
  }

  test('a bucket with many replaced values is read with few requests', async ({ nats }) => {
    const client = await openClient(nats);
    const bucket = await createBucket(client, 'B');
    await bucket.put('config', '1');
    for (let at = 0; at < 1_000; at++) client.publish('$KV.B.counter', String(at));
    await bucket.put('counter', 'last');
    const reads = client.subscribe('$JS.API.STREAM.MSG.GET.KV_B', { callback: () => undefined });
    await client.flush();
    expect(await nats.bucket('B')).toEqual({ config: '1', counter: 'last' });
    await client.flush();
    expect(reads.getReceived()).toBeLessThan(10);
  });
});

describe('nats: the buckets of a service', () => {
  test('keys and objects that are there, and none that were removed', async ({ nats }) => {
    const large = new Uint8Array(300_000).map((_, at) => at % 251);
    await withClient(nats.urls, async (client) => {
      const prices = await createBucket(client, 'prices', { history: 3 });
      await prices.put('tea', '3');
      await prices.put('tea', '4');
      await prices.put('milk', '1');
      await prices.delete('milk');
      const files = await createObjectStore(client, 'files');
      await files.link('latest', await files.putBlob({ name: 'large' }, large));
      await files.link('dangling', await files.putBlob({ name: 'gone' }, large));
      const other = await createObjectStore(client, 'other');
      await files.link('abroad', await other.putBlob({ name: 'large' }, Uint8Array.of(7)));
      await files.linkStore('store', other);
      await files.delete('gone');
    });
    expect(await nats.bucket('prices')).toEqual({ tea: '4' });
    const files = await nats.objects('files');
    expect(Object.keys(files)).toEqual(['large', 'latest', 'abroad']);
    expect([files['latest']!.length, ...files['abroad']!]).toEqual([large.length, 7]);
    expect(Buffer.compare(files['large']!, large)).toBe(0);
  });
});

describe.each(['terminated', 'unread'])('nats: a configuration of the user, TLS %s', (mode) => {
  const folder = mkdtempSync(join(tmpdir(), 'lockstep-config-'));
  const config = join(folder, 'nats.conf');
  const account = '{ jetstream: enabled, users: [{ user: shop, password: "of the shop" }] }';
  const [cert, key] = ['cert', 'key'].map((name) => resolve(`test/fixtures/tls/${name}.pem`));
  // The certificate is its own authority, and that of the clients.
  const pair = `cert_file: "${cert}", key_file: "${key}"`;
  const tls = `{ ${mode === 'unread' ? `certs: [{ ${pair} }]` : pair}, ca_file: "${cert}", verify: true }`;
  writeFileSync(config, `accounts { SHOP: ${account} }\nmax_payload: 2048\ntls ${tls}\n`);
  afterAll(() => rmSync(folder, { recursive: true }));
  const files = { tlsCa: cert!, tlsCert: cert!, tlsKey: key! };
  const login = { user: 'shop', password: 'of the shop', ...files };
  test.override('natsOptions', { servers: 1, config, login });

  test('its accounts, its limits and TLS hold', async ({ nats }) => {
    const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
    await orders.publish({ subject: 'orders', body: 'a' });
    const tls = { caFile: cert!, certFile: cert!, keyFile: key! };
    const servers = [...nats.urls];
    await expect(connect({ servers, tls })).rejects.toThrow('Authorization Violation');
    await expect(connect({ servers, ...login })).rejects.toThrow('self-signed certificate');
    const client = await connect({ servers, tls, user: 'shop', pass: 'of the shop' });
    expect(client.info!.max_payload).toBe(2_048);
    expect((await (await client.jetstreamManager()).streams.info('ORDERS')).state.messages).toBe(1);
    await client.close();
  });

  test('a service without a client certificate is told so, if a proxy sees that', async ({
    nats,
  }) => {
    const options = `{ servers: process.env.NATS_URL, timeout: 3000, tls: { caFile: process.env.CA } }`;
    const command = [
      'node',
      '-e',
      `require('nats').connect(${options}).then(() => console.log('logged in'))`,
    ];
    await expect(nats.service(command, { env: { CA: cert! }, ready: 'logged in' })).rejects.toThrow(
      mode === 'terminated' ? 'it showed no client certificate' : 'code 1; its log ends',
    );
  });

  test('with TLS, drained() still notices a message that was given up', async ({ nats }) => {
    const tls = { caFile: cert!, certFile: cert!, keyFile: key! };
    const own = { tls, user: 'shop', pass: 'of the shop' };
    const stream = await nats.stream(JOBS);
    await stream.publish(jobs(1));
    const consumer = await consume(
      nats,
      (job) => (job.seq === 2 ? job.nak() : job.ack()),
      { max_deliver: 2 },
      own,
    );
    await consumer.drained();
    await stream.publish(jobs(2));
    await expect(consumer.drained()).rejects.toMatchObject({ code: 'checkFailed' });
  });
});

describe('nats: servers', () => {
  let fault = '';
  test('the leader of a stream is killed: nothing is lost, each is stored once', async ({
    nats,
  }) => {
    const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
    const publishing = orders.publish(
      Array.from({ length: 300 }, (_, at) => ({ subject: 'orders', body: at })),
    );
    const before = await orders.leader();
    await nats.kill(before);
    expect(await orders.leader()).not.toBe(before);
    await publishing;
    const bodies = (await orders.messages()).map((message) => message.json());
    expect(bodies).toEqual(Array.from({ length: 300 }, (_, at) => at));
    fault = nats.faults[0]!;
    await expect(nats.kill(before)).rejects.toThrow(`${before} is not running`);
    const unwritable = { subject: 'orders.*' };
    await expect(orders.publish(unwritable)).rejects.toThrow('"orders.*" is not a subject');
    await expect(nats.kill('n9')).rejects.toThrow('"n9" is not one of n1, n2, n3');
    await expect(nats.kill(null)).rejects.toThrow('is not one of n1, n2, n3');
  });

  test('the kit works while its own server is partitioned', async ({ nats }) => {
    const stream = await nats.stream(JOBS);
    await nats.partition('n1');
    await stream.publish(jobs(1), { within: '90s' });
    expect(await stream.messages()).toHaveLength(1);
  });

  test('the next test has all servers again', async ({ nats }) => {
    expect(fault).toMatch(/^the kill of n\d at/);
    expect(nats.faults).toEqual([]);
    const orders = await nats.stream({ name: 'ORDERS', subjects: ['orders'] });
    await nats.stepDown(orders);
    await orders.publish({ subject: 'orders' });
  });
});

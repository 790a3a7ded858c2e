/** Streams with sources, on a real server: what came from each source, and what did not. */
import { headers } from 'nats';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { isAtLeast } from '../../../../src/nats/version.js';
import type { Depth, VerifyReport } from '../../../../src/verify/result.js';
import { prometheus } from '../../../../src/verify/report/metrics.js';
import { verifySources } from '../../../../src/verify/sources/sources.js';
import { Client, hasher, onServer, startServer } from '../../../support/nats/server.js';
import { mistakesOf, runTrial } from '../../../tools/verify-generated/trial.js';
import { gist, reached } from '../../../support/verify/mirrors.js';

/** Another account shares its streams, one of which has the name of one of ours. */
const CONFIG = `
accounts {
  OTHER { jetstream: enabled, users: [{ user: other, password: x }]
    exports: [{ service: "$JS.API.>", response_type: stream }, { service: "$JS.FC.>" }
      { stream: "deliver.>" }] }
  OWN { jetstream: enabled, users: [{ user: own, password: x }]
    imports: [{ service: { account: OTHER, subject: "$JS.API.>" }, to: "JS.OTHER.API.>" }
      { service: { account: OTHER, subject: "$JS.FC.>" } }
      { stream: { account: OTHER, subject: "deliver.>" } }] }
}
no_auth_user: own`;

/** Generated configurations in which two rules meet. */
const HARD_SEEDS = [105, 248, 295, 387];

onServer('verify: sources', () => {
  let server: NatsServer;
  let client: Client;

  beforeAll(async () => {
    server = await startServer({ config: CONFIG });
    client = await Client.connect(server);
    await client.addStream('EU');
    await client.addStream('US');
    await client.publish('EU', 10, (seq) => `eu.${seq % 2}`);
    await client.publish('US', 10, () => 'us.a');
  });
  afterAll(async () => {
    await client[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  function verify(
    stream: string,
    origin: string | null = null,
    { depth = 'full', ...wait }: { depth?: Depth; stallAfterMs?: number } = {},
  ): Promise<VerifyReport[]> {
    const settings = resolveSettings({ servers: [server.url] }, {});
    const request = { stream, origin, settings, originSettings: null, sysSettings: null };
    const all = {
      depth,
      from: null,
      to: null,
      bytesPerSecond: null,
      resume: null,
    } as const;
    const { signal } = new AbortController();
    const tools = { hasher, seed: 1, clock: Date.now, signal, progress: () => undefined };
    return verifySources({ ...request, ...all }, { ...tools, ...wait });
  }

  async function addTarget(
    name: string,
    sources: readonly object[],
    last: number,
    config = {},
  ): Promise<void> {
    await client.addStream(name, { subjects: undefined, sources, ...config });
    await reached(client, name, last);
  }

  it('all of both; one is lost: named with its source and its sequence there', async () => {
    await addTarget('ALL', [{ name: 'EU' }, { name: 'US' }], 20);
    const whole = { result: 'identical', backlog: 'caught up' };
    expect((await verify('ALL')).map(gist)).toEqual([whole, whole]);
    const { message } = await client.ask('STREAM.MSG.GET.ALL', { last_by_subj: 'us.a' });
    const { seq } = message as { readonly seq: number };
    await client.deleteMessages('ALL', seq - 1);
    const found = (await verify('ALL')).flatMap(({ origin, differences }) =>
      differences.map(({ kind, first, count }) => [origin.name, kind, first, count]),
    );
    expect(found).toHaveLength(1);
    expect(found[0]!.slice(1, 2)).toEqual(['missing']);
    await expect(verify('ALL', 'ASIA')).rejects.toMatchObject({ code: 'usage' });
  });

  it('a filter and a transform: the selected messages, with rewritten subjects', async () => {
    const subject_transforms = [{ src: 'eu.1', dest: 'one.eu' }];
    await addTarget(
      'SOME',
      [
        { name: 'EU', subject_transforms },
        { name: 'US', filter_subject: 'us.b' },
      ],
      5,
    );
    const [ofEu, ofUs] = await verify('SOME');
    expect(ofEu).toMatchObject({ result: 'identical', coverage: { compared: 5 } });
    expect(ofUs).toMatchObject({ differences: [], coverage: { compared: 0 } });
  });

  it('two sources of one name are distinguished by their location', async () => {
    await using other = await Client.connect(server, { user: 'other', pass: 'x' });
    await other.addStream('EU');
    await other.publish('EU', 4, () => 'eu.far');
    const external = { api: 'JS.OTHER.API', deliver: 'deliver.own' };
    await addTarget('BOTH', [{ name: 'EU' }, { name: 'EU', external }], 14);
    const reports = await verify('BOTH');
    expect(
      reports.map(({ result, origin, coverage }) => [result, origin.api, coverage.compared]),
    ).toEqual([
      ['identical', undefined, 10],
      ['identical', 'JS.OTHER.API', 4],
    ]);
  });

  it('a source that has sources itself: each stream names its own', async () => {
    await addTarget('REGION', [{ name: 'EU' }], 10);
    await addTarget('WORLD', [{ name: 'REGION' }], 10);
    expect(await verify('WORLD')).toMatchObject([{ result: 'identical', differences: [] }]);
  });

  it('a stream that adds up counters: its sums are not differences', async ({ skip }) => {
    skip(!isAtLeast(client.connection.info!.version, [2, 12]), 'counters came with 2.12');
    const counts = { allow_msg_counter: true, allow_direct: true };
    const one = headers();
    one.set('Nats-Incr', '+1');
    for (const name of ['ONE', 'TWO']) {
      await client.addStream(name, counts);
      await client.connection.request(`${name.toLowerCase()}.hits`, '', {
        headers: one,
        timeout: 5_000,
      });
    }
    const sources = ['ONE', 'TWO'].map((name) => {
      const subject_transforms = [{ src: `${name.toLowerCase()}.>`, dest: 'sum.>' }];
      return { name, subject_transforms };
    });
    await client.addStream('SUM', { ...counts, sources });
    await reached(client, 'SUM', 2);
    for (const { result, coverage, notes } of await verify('SUM')) {
      expect([result, coverage.compared]).toEqual(['no difference seen', 1]);
      expect(notes).toContain('SUM adds up counters: values are not compared');
    }
  });

  it('a busy source is not behind: messages in flight get time to arrive', async () => {
    await client.addStream('BUSY');
    await client.publish('BUSY', 10, () => 'busy.a');
    await addTarget('FOLLOWS', [{ name: 'BUSY' }], 10);
    let isOver = false;
    const write = async (): Promise<void> => {
      while (!isOver) {
        for (let burst = 0; burst < 50; burst++) client.connection.publish('busy.a', 'more');
        await client.connection.flush();
      }
    };
    const writing = write();
    const [report] = await verify('FOLLOWS').finally(() => {
      isOver = true;
    });
    await writing;
    expect(report).toMatchObject({ result: 'identical' });
    expect(['caught up', 'keeps up']).toContain(report!.backlog.status);
  });

  it('a sealed stream accepts no more messages: behind, and the result says why', async () => {
    await client.addStream('LIVES');
    await client.publish('LIVES', 3, () => 'lives.a');
    await addTarget('SEALED', [{ name: 'LIVES' }], 3);
    const { config } = await client.ask('STREAM.INFO.SEALED');
    await client.ask('STREAM.UPDATE.SEALED', { ...(config as object), sealed: true });
    client.connection.publish('lives.a', 'one more');
    await reached(client, 'LIVES', 4);
    expect((await verify('SEALED'))[0]).toMatchObject({
      result: 'behind',
      next: 'SEALED is sealed and accepts no more messages.',
    });
  });

  async function put(subject: string, payload = 'x', msgID?: string): Promise<void> {
    await client.connection
      .jetstream()
      .publish(subject, payload, msgID === undefined ? {} : { msgID });
  }

  async function edit(name: string, sources: readonly object[]): Promise<void> {
    const { config } = await client.ask(`STREAM.INFO.${name}`);
    await client.ask(`STREAM.UPDATE.${name}`, { ...(config as object), sources });
  }

  it('generated configurations: no false alarm, and each planted loss is found', async () => {
    const on = { url: server.url, connection: client.connection, hasher };
    const seeds = [...Array.from({ length: 20 }, (_, at) => at + 1), ...HARD_SEEDS];
    const trials = await Promise.all(seeds.map((seed) => runTrial(on, seed)));
    expect(trials.flatMap(mistakesOf)).toEqual([]);
    expect(trials.filter(({ damaged }) => damaged !== null).length).toBeGreaterThan(10);
    expect(trials.filter(({ healthy }) => healthy.result === 'inconclusive').length).toBeLessThan(
      4,
    );
  });

  it.each([
    ['AGED', { max_age: 1e15 }, [5], { result: 'different', missing: 1 }],
    ['AGED_FIRST', { max_age: 1e15 }, [1], { result: 'different', missing: 1 }],
    ['FULL', { max_msgs: 5 }, [], { result: 'explained', trimmed: 5 }],
    ['FULL_FIRST', { max_msgs: 5 }, [6], { result: 'different', trimmed: 5, missing: 1 }],
    ['ROOMY', { max_bytes: 1e6 }, [1], { result: 'different', missing: 1 }],
    ['HIGH', { max_msgs: 99, first_seq: 2 }, [2], { result: 'different', missing: 1 }],
    ['KEYS', { max_msgs_per_subject: 1 }, [9], { result: 'different', trimmed: 8, missing: 1 }],
    ['UNWANTED', { retention: 'interest' }, [], { result: 'explained', acknowledged: 10 }],
    ['NO_WORKER', { retention: 'workqueue' }, [1], { result: 'inconclusive', unknown: 1 }],
  ])('%s with %j, without %j', async (name, config, deleted, expected) => {
    await addTarget(name, [{ name: 'EU' }], 'first_seq' in config ? 11 : 10, config);
    await client.deleteMessages(name, ...deleted);
    expect((await verify(name)).map(gist)).toEqual([{ ...expected, backlog: 'caught up' }]);
  });

  it('a stream with limits that stalls is behind at both depths', async () => {
    await client.addStream('LARGE');
    for (const size of [1, 1, 500, 1, 1]) await put('large.a', 'x'.repeat(size));
    await addTarget('STALLS', [{ name: 'LARGE' }], 2, {
      max_age: 1e15,
      max_msg_size: 300,
      max_msgs_per_subject: 1,
    });
    for (const depth of ['full', 'state'] as const) {
      expect(await verify('STALLS', null, { depth, stallAfterMs: 100 })).toMatchObject([
        { result: 'behind', backlog: { status: 'stopped', messages: 3 } },
      ]);
    }
  });

  it('the empty sequences of other writers do not explain a message that is too large', async () => {
    await client.addStream('HELD');
    await put('held.a');
    const config = { subjects: ['own'], retention: 'interest', max_msg_size: 300 };
    await addTarget('SHARED', [{ name: 'HELD' }], 1, config);
    await put('own');
    await put('held.a', 'x'.repeat(500));
    for (const depth of ['full', 'state'] as const) {
      expect(await verify('SHARED', null, { depth, stallAfterMs: 100 })).toMatchObject([
        { result: 'behind' },
      ]);
    }
  });

  it('a backlog that the server skipped does not pass as consumed', async () => {
    await client.addStream('LATE');
    await client.publish('LATE', 3, () => 'late.a');
    await addTarget('SKIPS', [{ name: 'EU' }], 10, { retention: 'workqueue' });
    // The server starts a new source at the time of the stream's last message.
    await edit('SKIPS', [{ name: 'EU' }, { name: 'LATE', opt_start_time: '2020-01-01T00:00:00Z' }]);
    await put('late.a');
    await reached(client, 'SKIPS', 11);
    const config = { durable_name: 'worker', ack_policy: 'explicit' };
    await client.ask('CONSUMER.CREATE.SKIPS.worker', { stream_name: 'SKIPS', config });
    const worker = await client.connection.jetstream().consumers.get('SKIPS', 'worker');
    for (let left = 10; left > 0; left--) await (await worker.next())!.ackAck();
    await expect
      .poll(async () => (await verify('SKIPS'))[1])
      .toMatchObject({
        result: 'inconclusive',
        notes: expect.arrayContaining(['SKIPS never stored 3 messages of this source or another']),
      });
  });

  it('state finds a purge that a long max_age does not explain', async () => {
    await addTarget('PURGED', [{ name: 'EU' }], 10, { max_age: 1e15 });
    await client.ask('STREAM.PURGE.PURGED');
    const [report] = await verify('PURGED', null, { depth: 'state', stallAfterMs: 100 });
    expect(['different', 'behind']).toContain(report!.result);
  });

  it('a rollup explains what it removed, even if it was replaced itself', async () => {
    const rollups = { allow_rollup_hdrs: true };
    await client.addStream('ROLLS', rollups);
    const sources = [{ name: 'EU' }, { name: 'ROLLS' }];
    await addTarget('ROLLED', sources, 10, { ...rollups, max_msgs_per_subject: 1 });
    const all = headers();
    all.set('Nats-Rollup', 'all');
    await client.connection.jetstream().publish('rolls.a', '', { headers: all });
    await put('rolls.a');
    await reached(client, 'ROLLED', 12);
    expect(await verify('ROLLED')).toMatchObject([
      { result: 'explained' },
      { result: 'explained' },
    ]);
  });

  it.each([
    ['BUSY_KEYS', { max_msgs_per_subject: 1 }],
    ['BUSY_COUNT', { max_msgs: 500 }],
    ['BUSY_BYTES', { max_bytes: 50_000 }],
    ['BUSY_UNWANTED', { retention: 'interest' }],
  ])('%s removes messages while it is read: no alarm', async (name, config) => {
    const origin = `OF_${name}`;
    const subjectOf = (count: number): string => `${origin.toLowerCase()}.${count % 300}`;
    await client.addStream(origin);
    await client.publish(origin, 1_000, subjectOf);
    await addTarget(name, [{ name: origin }], 1_000, config);
    let isOver = false;
    const write = async (): Promise<void> => {
      for (let count = 0; !isOver; count++) await put(subjectOf(count));
    };
    const [[report]] = await Promise.all([verify(name).finally(() => (isOver = true)), write()]);
    expect(gist(report!)).toMatchObject({ result: 'explained' });
  });

  it('an offline source hides no other', async () => {
    await addTarget(
      'EDGES',
      [{ name: 'FAR', external: { api: '$JS.far.API' } }, { name: 'EU' }],
      10,
    );
    await client.deleteMessages('EDGES', 3);
    expect(await verify('EDGES')).toMatchObject([
      { result: 'inconclusive' },
      { result: 'different' },
    ]);
  });

  it('a duplicate that the server dropped is explained, a loss with an id is not', async () => {
    for (const name of ['LEFT', 'RIGHT']) await client.addStream(name);
    await put('left.a', 'x', 'same');
    await addTarget('ONCE', [{ name: 'LEFT' }, { name: 'RIGHT' }], 1, { duplicate_window: 1e12 });
    for (const id of ['first', 'second', 'same']) await put('right.a', 'x', id);
    await reached(client, 'ONCE', 3);
    expect(gist((await verify('ONCE'))[1]!)).toMatchObject({
      result: 'explained',
      deduplicated: 1,
    });
    await client.deleteMessages('ONCE', 2);
    expect(gist((await verify('ONCE'))[1]!)).toMatchObject({ result: 'different', missing: 1 });
  });

  it('names messages that a wider filter copied again; deleting them helps', async () => {
    await addTarget('WIDER', [{ name: 'EU', filter_subject: 'eu.1' }], 5);
    await edit('WIDER', [{ name: 'EU', filter_subject: 'eu.*' }]);
    await reached(client, 'WIDER', 15);
    const [report] = await verify('WIDER');
    expect(gist(report!)).toMatchObject({ result: 'different', duplicate: 5 });
    expect(report!.notes.join()).toContain('6, 8, 10, 12, 14');
    await client.deleteMessages('WIDER', 6, 8, 10, 12, 14);
    expect(await verify('WIDER')).toMatchObject([{ result: 'explained' }]);
  });

  it('the advice for a recreated source and for a lost message works', async () => {
    await client.addStream('NEW');
    await client.publish('NEW', 10, () => 'new.old');
    await addTarget('MENDED', [{ name: 'NEW' }], 10);
    await client.ask('STREAM.DELETE.NEW');
    await client.addStream('NEW');
    await client.publish('NEW', 3, () => 'new.a');
    await edit('MENDED', [{ name: 'NEW', filter_subject: 'new.>', opt_start_seq: 1 }]);
    await reached(client, 'MENDED', 13);
    expect(await verify('MENDED')).toMatchObject([{ result: 'identical' }]);
    await client.deleteMessages('MENDED', 12);
    expect(await verify('MENDED')).toMatchObject([{ result: 'different' }]);
    await put('new.a');
    await client.deleteMessages('NEW', 2);
    expect(await verify('MENDED')).toMatchObject([{ result: 'identical' }]);
  });

  it('a stream that is a source twice has distinct Prometheus series', async () => {
    await addTarget(
      'TWICE',
      ['eu.0', 'eu.1'].map((filter_subject) => ({ name: 'EU', filter_subject })),
      10,
    );
    const series = prometheus(await verify('TWICE')).match(/^lockstep_verify_up_to\{.*\}/gm);
    expect(new Set(series).size).toBe(2);
  });

  it('reads each message once, also through small buffers; state takes a few requests', async () => {
    const names = Array.from({ length: 20 }, (_, at) => `MANY${at}`);
    for (const name of names) await client.addStream(name, { storage: 'memory' });
    for (const name of names) await put(`${name.toLowerCase()}.a`);
    await addTarget(
      'WIDE',
      names.map((name) => ({ name })),
      20,
    );
    const state = await verify('WIDE', null, { depth: 'state' });
    expect(state).toMatchObject(names.map(() => ({ result: 'no difference seen' })));
    expect(state[0]!.load.api_calls).toBeLessThanOrEqual(5 * names.length);
    for (let count = 0; count < 100; count++) await put('many0.a', 'x'.repeat(100_000));
    await reached(client, 'WIDE', 120);
    expect(await verify('WIDE')).toMatchObject(
      names.map(() => ({ result: 'identical', load: { msgs: 240 } })),
    );
    expect(await verify('WIDE', 'MANY0', { depth: 'state' })).toMatchObject([
      { result: 'no difference seen', coverage: { compared: 1 } },
    ]);
  });

  it('applies the filter to a source that is read by requests', async () => {
    await client.addStream('WANTED', { retention: 'interest' });
    const config = { durable_name: 'keeper', ack_policy: 'explicit' };
    await client.ask('CONSUMER.CREATE.WANTED.keeper', { stream_name: 'WANTED', config });
    await client.publish('WANTED', 6, (seq) => `wanted.${seq % 2}`);
    await addTarget('EVEN', [{ name: 'WANTED', filter_subject: 'wanted.0' }], 3);
    expect(await verify('EVEN')).toMatchObject([{ result: 'identical' }]);
  });

  it('names the object that lost a chunk', async () => {
    const store = await client.connection.jetstream().views.os('FILES');
    await store.putBlob({ name: 'a.jpg' }, new Uint8Array(300_000));
    await addTarget('OBJ_COPY', [{ name: 'OBJ_FILES' }], 4, { allow_rollup_hdrs: true });
    await client.deleteMessages('OBJ_COPY', 2);
    expect(await verify('OBJ_COPY')).toMatchObject([
      { objects: [{ name: 'a.jpg', chunks: [2] }], next: expect.stringContaining('as a whole') },
    ]);
    await store.putBlob({ name: 'a.jpg' }, new Uint8Array(300_000));
    await reached(client, 'OBJ_COPY', 8);
    expect(await verify('OBJ_COPY')).toMatchObject([{ result: 'explained' }]);
  });

  it('a deleted source, and a recreated one', async () => {
    await client.addStream('AGAIN');
    await client.publish('AGAIN', 10, () => 'again.a');
    await addTarget('KEEPS', [{ name: 'AGAIN' }], 10);
    await client.ask('STREAM.DELETE.AGAIN');
    const [gone] = await verify('KEEPS');
    expect(gone).toMatchObject({ result: 'different', origin: { exists: false } });
    // Sealed, it takes nothing of the new one: servers before 2.15 do not either.
    const { config } = await client.ask('STREAM.INFO.KEEPS');
    await client.ask('STREAM.UPDATE.KEEPS', { ...(config as object), sealed: true });
    await client.addStream('AGAIN');
    for (let seq = 1; seq <= 3; seq++) client.connection.publish('again.a', `other ${seq}`);
    await reached(client, 'AGAIN', 3);
    const [again] = await verify('KEEPS');
    expect(gist(again!)).toMatchObject({ result: 'different', changed: 3, beyond: 7 });
  });
});

/** Losses that look like the work of a limit. */
import { headers } from 'nats';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import type { Depth } from '../../../../src/verify/result.js';
import { verifySources } from '../../../../src/verify/sources/sources.js';
import { Client, hasher, onServer, startServer } from '../../../support/nats/server.js';
import { addMirror, gist, reached, verify } from '../../../support/verify/mirrors.js';

const TTL = { allow_msg_ttl: true };

onServer('verify: near the limits', () => {
  let server: NatsServer;
  let client: Client;

  beforeAll(async () => {
    server = await startServer();
    client = await Client.connect(server);
  });
  afterAll(async () => {
    await client[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  async function put(subject: string, count: number, header?: [string, string]): Promise<void> {
    const all = headers();
    if (header !== undefined) all.set(header[0], header[1]);
    const options = { timeout: 30_000, ...(header === undefined ? {} : { headers: all }) };
    for (let at = 0; at < count; at++) await client.connection.request(subject, 'x', options);
  }

  async function addTarget(name: string, from: string[], last: number, config = {}): Promise<void> {
    const sources = from.map((each) => ({ name: each }));
    await client.addStream(name, { subjects: undefined, sources, ...config });
    await reached(client, name, last);
  }

  async function gistsOf(
    stream: string,
    depth: Depth = 'full',
  ): Promise<Record<string, unknown>[]> {
    const settings = resolveSettings({ servers: [server.url] }, {});
    const { signal } = new AbortController();
    const reports = await verifySources(
      {
        stream,
        depth,
        settings,
        origin: null,
        originSettings: null,
        sysSettings: null,
        from: null,
        to: null,
        bytesPerSecond: null,
        resume: null,
      },
      { hasher, seed: 1, clock: Date.now, signal, progress: () => undefined, stallAfterMs: 1 },
    );
    return reports.map(gist);
  }

  /** Waits until the stream's last message has this age by the server's clock. */
  async function aged(stream: string, ms: number): Promise<void> {
    const ageOf = async (): Promise<number> => {
      const { ts, state } = await client.ask(`STREAM.INFO.${stream}`, {});
      return Date.parse(ts as string) - Date.parse((state as { last_ts: string }).last_ts);
    };
    await expect.poll(ageOf, { timeout: 30_000, interval: 200 }).toBeGreaterThan(ms);
  }

  it('finds a loss of a quiet source in a stream that a busy one keeps full', async () => {
    await client.addStream('BUSY');
    await client.addStream('QUIET');
    await put('busy.a', 1);
    await put('quiet.a', 1);
    await addTarget('FULL', ['BUSY', 'QUIET'], 2, { max_msgs: 8, max_msgs_per_subject: 50 });
    await put('busy.a', 10);
    await reached(client, 'FULL', 12);
    await put('quiet.a', 2);
    await reached(client, 'FULL', 14);
    expect(await gistsOf('FULL')).toMatchObject([{ result: 'explained' }, { result: 'explained' }]);
    await client.deleteMessages('FULL', 13);
    await put('busy.a', 1);
    await reached(client, 'FULL', 15);
    expect(await gistsOf('FULL')).toMatchObject([
      { result: 'explained' },
      { missing: 1, trimmed: 1 },
    ]);
  });

  it('does not take an id for a duplicate after the window of its trimmed first use', async () => {
    const window = { duplicate_window: 1e8 };
    await client.addStream('IDS', window);
    await put('ids.a', 1, ['Nats-Msg-Id', 'a']);
    await put('ids.a', 3);
    await addTarget('T_IDS', ['IDS'], 4, { ...window, max_msgs: 3 });
    await aged('T_IDS', 2_200);
    await put('ids.a', 1, ['Nats-Msg-Id', 'a']);
    await put('ids.a', 1);
    await reached(client, 'T_IDS', 6);
    await client.deleteMessages('T_IDS', 5);
    await put('ids.a', 1);
    await reached(client, 'T_IDS', 7);
    expect(await gistsOf('T_IDS')).toMatchObject([{ missing: 1 }]);
  });

  it('does not take a copy for expired because its original is old', async () => {
    await client.addStream('OLD');
    await put('old.a', 3);
    await aged('OLD', 8_000);
    await addTarget('YOUNG', ['OLD'], 3, { max_age: 10e9 });
    await client.deleteMessages('YOUNG', 1);
    expect(await gistsOf('YOUNG')).toMatchObject([{ result: 'inconclusive', unknown: 1 }]);
  });

  it('judges by the time to live that the server applies', async () => {
    await client.addStream('BRIEF', TTL);
    await put('brief.a', 1, ['Nats-TTL', '00']);
    await put('brief.a', 1, ['Nats-TTL', '10m']);
    await addTarget('MARKED', ['BRIEF'], 2, { ...TTL, subject_delete_marker_ttl: 3_600e9 });
    expect(await gistsOf('MARKED')).toMatchObject([{ result: 'identical' }]);
    await client.deleteMessages('MARKED', 1);
    expect(await gistsOf('MARKED')).toMatchObject([{ missing: 1 }]);
  });

  it('does not pass a purged stream at the depth state', async () => {
    await client.addStream('KEPT');
    await put('kept.a', 3);
    await addTarget('PURGED', ['KEPT'], 3);
    await client.ask('STREAM.PURGE.PURGED', {});
    const [found] = await gistsOf('PURGED', 'state');
    expect(['different', 'inconclusive', 'behind']).toContain(found!['result']);
  });

  it('does not pass a source that was recreated with other subjects at the depth state', async () => {
    await client.addStream('AGAIN');
    await put('again.a', 3);
    await addTarget('STALE', ['AGAIN'], 3);
    await client.ask('STREAM.DELETE.AGAIN');
    await client.addStream('AGAIN');
    await put('again.b', 3);
    expect(await gistsOf('STALE', 'state')).toMatchObject([{ result: 'different' }]);
  });

  it('reads a gap of a mirror before the many messages that it trimmed', async () => {
    await client.addStream('LONG');
    await client.publish('LONG', 3_000, () => 'long.a');
    for (let seq = 5; seq < 200; seq += 5) await client.deleteMessages('LONG', seq);
    await addMirror(client, 'SHORT', 'LONG', { max_msgs: 1_000 });
    await client.deleteMessages('SHORT', 2_500);
    const { report } = await verify(server, 'SHORT', { depth: 'state' });
    expect(gist(report)).toMatchObject({ missing: 1 });
  });
});

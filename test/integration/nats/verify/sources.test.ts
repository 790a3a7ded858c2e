/** Streams that gather others, on a real server: what came from each source, and what did not. */
import { headers } from 'nats';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { isAtLeast } from '../../../../src/nats/version.js';
import type { VerifyReport } from '../../../../src/verify/result.js';
import { verifySources } from '../../../../src/verify/sources/sources.js';
import { Client, hasher, onServer, startServer } from '../../../support/nats/server.js';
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

  function verify(stream: string, origin: string | null = null): Promise<VerifyReport[]> {
    const settings = resolveSettings({ servers: [server.url] }, {});
    const request = { stream, origin, settings, originSettings: null, sysSettings: null };
    const all = {
      depth: 'full',
      from: null,
      to: null,
      bytesPerSecond: null,
      resume: null,
    } as const;
    const { signal } = new AbortController();
    const tools = { hasher, seed: 1, clock: Date.now, signal, progress: () => undefined };
    return verifySources({ ...request, ...all }, tools);
  }

  async function gather(name: string, sources: readonly object[], last: number): Promise<void> {
    await client.addStream(name, { subjects: undefined, sources });
    await reached(client, name, last);
  }

  it('all of both; one is lost: named with its source and its sequence there', async () => {
    await gather('ALL', [{ name: 'EU' }, { name: 'US' }], 20);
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
    await gather(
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
    await gather('BOTH', [{ name: 'EU' }, { name: 'EU', external }], 14);
    const reports = await verify('BOTH');
    expect(
      reports.map(({ result, origin, coverage }) => [result, origin.api, coverage.compared]),
    ).toEqual([
      ['identical', undefined, 10],
      ['identical', 'JS.OTHER.API', 4],
    ]);
  });

  it('a source that has sources itself: each stream names its own', async () => {
    await gather('REGION', [{ name: 'EU' }], 10);
    await gather('WORLD', [{ name: 'REGION' }], 10);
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
    await gather('FOLLOWS', [{ name: 'BUSY' }], 10);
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

  it('a sealed stream takes nothing more: behind, and the result says why', async () => {
    await client.addStream('LIVES');
    await client.publish('LIVES', 3, () => 'lives.a');
    await gather('SEALED', [{ name: 'LIVES' }], 3);
    const { config } = await client.ask('STREAM.INFO.SEALED');
    await client.ask('STREAM.UPDATE.SEALED', { ...(config as object), sealed: true });
    client.connection.publish('lives.a', 'one more');
    await reached(client, 'LIVES', 4);
    expect((await verify('SEALED'))[0]).toMatchObject({
      result: 'behind',
      next: 'SEALED is sealed and takes nothing more.',
    });
  });

  it('a deleted source, and a recreated one', async () => {
    await client.addStream('AGAIN');
    await client.publish('AGAIN', 10, () => 'again.a');
    await gather('KEEPS', [{ name: 'AGAIN' }], 10);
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

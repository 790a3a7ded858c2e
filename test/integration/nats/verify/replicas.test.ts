/** The replicas of a stream on real servers: alike, and with one bit flipped on one of them. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { printed } from '../../../../src/base/text.js';
import { JetStreamAccess } from '../../../../src/nats/jetstream/access.js';
import { publishFirst } from '../../../../src/nats/jetstream/publish.js';
import type { NatsCluster } from '../../../../src/nats/servers/cluster.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { replicasLines } from '../../../../src/verify/report/replicas.js';
import { ServerReplicas } from '../../../../src/verify/replicas/access.js';
import type { ReplicasReport } from '../../../../src/verify/replicas/report.js';
import { compareReplicas, type ReplicasRequest } from '../../../../src/verify/replicas/replicas.js';
import { verifyReplicas } from '../../../../src/verify/replicas/verify-replicas.js';
import { blockOf, shapeOf } from '../../../support/docs/blocks.js';
import { Client, hasher, onServer } from '../../../support/nats/server.js';
import { flipBit, reachedEverywhere, startCluster } from '../../../support/verify/cluster.js';
import { addMirror, verify } from '../../../support/verify/mirrors.js';

const MESSAGES = 2_000;
const payloadOf = (seq: number): string => `order ${seq} of many `.repeat(10);

/** Of an example on the page, without its command. */
function textOf(begin: string): string {
  return blockOf('docs/replicas.md', begin).replace(/^.*\n/, '');
}

/** Whichever replica leads, and in whatever order their states are. */
function linesOf(text: string): string[] {
  return shapeOf(text.replaceAll(/\b(?:leader|current) +/g, ''));
}

onServer('replicas: three servers', () => {
  let cluster: NatsCluster;
  let client: Client;
  let access: JetStreamAccess;

  beforeAll(async () => {
    cluster = await startCluster();
    // Not the one that a test ends.
    client = await Client.connect(cluster.server('n1'));
    const settings = resolveSettings({ servers: [cluster.server('n1').url], timeoutMs: 2_000 }, {});
    access = await JetStreamAccess.open(settings);
    await client.addStream('ORDERS', { num_replicas: 3 });
    const jetStream = client.connection.jetstream();
    const publish = (seq: number): Promise<unknown> =>
      jetStream.publish(`orders.${(seq - 1) % 5}`, payloadOf(seq), { timeout: 30_000 });
    await publishFirst(
      client.connection,
      { subject: 'orders.0', payload: Buffer.from(payloadOf(1)) },
      30_000,
    );
    await Promise.all(Array.from({ length: MESSAGES - 1 }, (_, at) => publish(at + 2)));
    await client.deleteMessages('ORDERS', 7, 8, 1_500);
    await addMirror(client, 'MR', 'ORDERS', { num_replicas: 3 });
    for (const stream of ['ORDERS', 'MR']) await reachedEverywhere(cluster, stream, MESSAGES);
  });
  afterAll(async () => {
    await access[Symbol.asyncDispose]();
    await client[Symbol.asyncDispose]();
    await cluster[Symbol.asyncDispose]();
  });

  function compare(
    given: Partial<ReplicasRequest> = {},
    bytesPerSecond: number | null = null,
    stream = 'ORDERS',
  ): Promise<ReplicasReport> {
    const replicas = new ServerReplicas({ access, stream, bytesPerSecond, patienceMs: 8_000 });
    return compareReplicas(replicas, { from: null, to: null, ...given });
  }

  it('equal replicas: identical on three, and our consumers are removed', async () => {
    const report = await compare();
    expect(report).toMatchObject({
      result: 'identical',
      reason: null,
      up_to: MESSAGES,
      differences: [],
      coverage: { from: 1, to: MESSAGES, compared: MESSAGES - 3 },
    });
    expect(Object.values(report.replicas).map(({ messages }) => messages)).toEqual([
      ...[MESSAGES - 3, MESSAGES - 3, MESSAGES - 3],
    ]);
    expect(await client.consumersOf('ORDERS')).toBe(0);
  });

  it('the leader steps down while they are read: identical', async () => {
    let asked = 0;
    const steps: Promise<boolean>[] = [];
    const stepDown = (): Promise<boolean> =>
      client.ask('STREAM.LEADER.STEPDOWN.ORDERS').then(
        () => true,
        () => false,
      );
    const progress = (): void => {
      // Before the first messages, and between them.
      if (asked++ < 3) steps.push(stepDown());
    };
    const report = await compare({ progress }, 200_000);
    expect(await Promise.all(steps)).toContain(true);
    expect(report).toMatchObject({ result: 'identical', coverage: { compared: MESSAGES - 3 } });
  });

  it.each([
    ['one message of each subject', { max_msgs_per_subject: 1 }],
    ['a hundred messages', { max_msgs: 100 }],
    ['messages that expire', { max_age: 1_500_000_000 }],
  ])('written to while they are read, %s: no difference is reported', async (title, limits) => {
    const stream = `LIMITED_${Object.keys(limits).join('_').toUpperCase()}`;
    await client.addStream(stream, { num_replicas: 3, ...limits });
    const jetStream = client.connection.jetstream();
    let isOver = false;
    const write = async (): Promise<number> => {
      let written = 0;
      for (; !isOver; written++) {
        const subject = `${stream.toLowerCase()}.${written % 50}`;
        await jetStream.publish(subject, payloadOf(written)).catch(() => undefined);
      }
      return written;
    };
    const writing = write();
    const compareBeside = async (): Promise<ReplicasReport> => {
      await expect.poll(() => client.lastOf(stream)).toBeGreaterThan(500);
      return compare({}, 4_000, stream);
    };
    // On a closed connection it would go on without a pause, and hold up the whole process.
    const report = await compareBeside().finally(() => (isOver = true));
    expect(await writing, title).toBeGreaterThan(report.up_to);
    expect(report.differences).toEqual([]);
    // On a slow machine the limit can remove each message before a second replica is read.
    expect([
      ['identical', null],
      ['explained', null],
      ['inconclusive', 'no message was there long enough to be read on two replicas'],
    ]).toContainEqual([report.result, report.reason]);
  });

  it('one bit flipped on one of them, every count as before: found, by name and sequence', async () => {
    const server = cluster.server('n3');
    // As an operator would: what is killed takes its messages from the log once more.
    await server.stop();
    flipBit(server, 'ORDERS', payloadOf(1_234));
    flipBit(server, 'MR', payloadOf(1_234));
    await server.restart();
    await cluster.ready();
    const report = await compare();
    const { state } = await client.ask('STREAM.INFO.ORDERS');
    expect(state).toMatchObject({ messages: MESSAGES - 3, first_seq: 1, last_seq: MESSAGES });
    const { differences, replicas } = report;
    expect({ result: report.result, differences }).toEqual({
      result: 'different',
      differences: [
        {
          kind: 'missing',
          holding: [['n1', 'n2']],
          lacking: ['n3'],
          unread: [],
          first: 1_234,
          last: 1_234,
          count: 1,
          ranges: [{ first: 1_234, last: 1_234 }],
        },
      ],
    });
    expect(replicas['n3']).toMatchObject({ current: true, read: 'whole', reason: null });
    expect(linesOf(printed(replicasLines(report)))).toEqual(
      linesOf(textOf('$ lockstep verify ORDERS')),
    );
  });

  it('of a mirror: also compared with the origin, which agrees with two replicas', async () => {
    const settings = resolveSettings({ servers: [cluster.server('n1').url] }, {});
    const outcome = await verifyReplicas(
      {
        stream: 'MR',
        origin: null,
        settings,
        originSettings: null,
        sysSettings: null,
        depth: 'full',
        from: null,
        to: null,
        bytesPerSecond: null,
        resume: null,
      },
      {
        hasher,
        seed: 1,
        clock: Date.now,
        signal: new AbortController().signal,
        progress: () => undefined,
      },
    );
    const { result, mirror, replicas } = outcome;
    expect({ result, upTo: mirror?.up_to, differences: mirror?.differences }).toEqual({
      result: 'different',
      upTo: MESSAGES,
      differences: [],
    });
    expect(replicas).toMatchObject({
      differences: [{ kind: 'missing', lacking: ['n3'], first: 1_234, last: 1_234 }],
      against_origin: [
        { seq: 1_234, held_by_origin: true, like_origin: ['n1', 'n2'], unlike_origin: ['n3'] },
      ],
    });
  });

  it('of a mirror whose leader has lost a message: the full comparison still reads the leader', async () => {
    const preferred = { placement: { preferred: 'n3' } };
    await expect
      .poll(
        async () => {
          const { cluster: placed } = await client.ask('STREAM.INFO.MR');
          const { leader } = placed as { readonly leader?: string };
          if (leader !== 'n3') await client.ask('STREAM.LEADER.STEPDOWN.MR', preferred);
          return leader;
        },
        { interval: 500 },
      )
      .toBe('n3');
    const given = { connection: { servers: [cluster.server('n1').url] } };
    const { report } = await verify(cluster.server('n1'), 'MR', given);
    expect(report).toMatchObject({
      result: 'different',
      differences: [{ kind: 'missing', first: 1_234, last: 1_234 }],
      coverage: { claim: expect.stringContaining('mirror on n3') },
    });
  });

  it('a server is gone: the others are compared, and it is named', async () => {
    await cluster.server('n3').kill();
    const report = await compare();
    expect(report).toMatchObject({
      result: 'inconclusive',
      differences: [],
      reason: expect.stringMatching(/^n3 was not read \(.+\)$/),
      coverage: { claim: expect.stringMatching(/ among n1 and n2$/) },
    });
  });

  it('a work queue, interest, one replica: refused', async () => {
    await client.addStream('WORK', { retention: 'workqueue' });
    await client.addStream('EVENTS', { retention: 'interest' });
    await client.addStream('ALONE');
    await expect(compare({}, null, 'WORK')).rejects.toMatchObject({
      message: expect.stringContaining('WORK is a work queue'),
    });
    await expect(compare({}, null, 'EVENTS')).rejects.toMatchObject({
      message: expect.stringContaining('EVENTS has interest retention'),
    });
    await expect(compare({}, null, 'ALONE')).rejects.toMatchObject({
      message: expect.stringMatching(/^ALONE has one replica \(on n[123]\)/),
    });
  });
});

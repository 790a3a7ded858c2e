/** Workloads on a real server. A client outside the run plays the broken one. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { numberOf, objectOf } from '../../../../src/base/json.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';
import { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';
import { consumeUntil } from '../../../../src/nats/jetstream/consume.js';
import { publishOnce } from '../../../../src/nats/jetstream/publish.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { NatsCluster } from '../../../../src/nats/servers/cluster.js';
import { WORKLOAD_NAMES } from '../../../../src/qualify/workloads/list.js';
import { lockstep } from '../../../support/cli.js';
import { onServers } from '../../../support/nats/runs.js';
import { runHarmed } from './harmed.js';

const ALLOWED = { allow_rollup_hdrs: true, allow_msg_ttl: true, allow_atomic: true };
const PUSH = { config: { durable_name: 'push', deliver_subject: 'push' } };

function streamOf(name: string, config: object, clients: object = {}): object {
  return { config: { name, subjects: [`${name}.*`], ...config }, publish: { rate: 5 }, ...clients };
}

onServers('workloads', () => {
  it('all of them pass a restart, and so do queues and a stream with sources', async () => {
    const filtered = { config: { durable_name: 'pull', filter_subject: 'QUEUE.a' } };
    // A wider one can meet "A purge of one subject makes a consumer forget a message".
    const narrow = { config: { ...PUSH.config, filter_subject: 'ALL.a' } };
    const { summary } = await runHarmed({
      servers: 1,
      streams: [
        streamOf('ALL', ALLOWED, { workloads: 'all', consumers: [narrow] }),
        streamOf('QUEUE', { retention: 'workqueue' }, { consumers: [filtered] }),
        streamOf('EVENTS', { retention: 'interest' }, { consumers: ['pull', PUSH] }),
        { config: { name: 'BOTH', sources: [{ name: 'A' }, { name: 'B' }] }, consumers: ['pull'] },
      ],
      faults: [{ stop: 'r1', at: '2s', restartAfter: '1ms' }],
    });
    expect(summary.streams.flatMap(({ reasons }) => reasons)).toEqual([]);
    expect(summary.verdict).toBe('held');
    expect(summary.streams[0]!.workloads.map(({ name }) => name)).toEqual(WORKLOAD_NAMES);
  });

  it('damage from outside is found', async () => {
    const streams = [
      streamOf('QUEUE', { retention: 'workqueue' }),
      streamOf('DELETES', { deny_purge: true }, { workloads: ['deletes'] }),
      streamOf('KEYS', {}, { workloads: ['compareAndSet'] }),
      { config: { name: 'COPY', sources: [{ name: 'A' }] } },
    ];
    const { summary } = await runHarmed({ servers: 1, streams }, async (admin, signal) => {
      // Never a sequence that the workload deletes.
      const deleting = admin.deleteMessage('DELETES', 1);
      const foreign = { subject: 'KEYS.lockstep-key1', payload: Buffer.from('foreign') };
      const thief = { stream: 'QUEUE', config: { durable_name: 'worker' } };
      await Promise.all([
        deleting,
        admin.deleteMessage('COPY', 1),
        publishOnce(admin.connection, foreign, 60_000),
        consumeUntil(admin, thief, (delivery) => void delivery?.ack(), signal),
      ]);
    });
    expect(summary.streams.map(({ symptom }) => symptom)).toEqual([
      'lost',
      'lost',
      'changed',
      null,
      'lost',
    ]);
  });

  it('messages are read as they are stored, where a limit can remove them', async () => {
    const streams = [
      streamOf('BRIEF', { max_age: 100e6 }),
      { ...streamOf('LATEST', { max_msgs_per_subject: 1 }), publish: { rate: 200 } },
      { config: { name: 'COPY', mirror: { name: 'LATEST' } } },
    ];
    const { summary } = await runHarmed({ servers: 1, streams }, async (admin) => {
      const newest = async (): Promise<number> => {
        const [reader] = await admin.consumers('COPY');
        return numberOf(objectOf(reader?.['delivered'])['stream_seq']);
      };
      await expect.poll(newest, { timeout: 60_000 }).toBeGreaterThan(20);
      await admin.deleteMessage('COPY', await newest());
    });
    const results = summary.streams.map(({ name, verdict, symptom }) => [name, symptom ?? verdict]);
    expect(Object.fromEntries(results)).toEqual({ BRIEF: 'held', LATEST: 'held', COPY: 'lost' });
  });

  it('nats scenario describes a live server, and names what it leaves out', async () => {
    await using cluster = await NatsCluster.start({ binary: findServer(process.env)!, servers: 1 });
    const flags = ['--server', cluster.urls[0]!, '--no-context', '--timeout', '60s'];
    await using admin = await JetStreamAdmin.open(
      resolveSettings({ servers: cluster.urls, noContext: true, timeoutMs: 60_000 }, {}),
    );
    await admin.createStream({ name: 'JOBS', retention: 'workqueue', metadata: { key: 'secret' } });
    await admin.createDurable('JOBS', { durable_name: 'mail', ack_policy: 'explicit' });
    await admin.createStream({ name: 'SILENT', no_ack: true });
    const { code, stdout } = await lockstep(['nats', 'scenario', ...flags]);
    const consumers = [{ config: { durable_name: 'mail' } }];
    const streams = [
      { config: { name: 'JOBS', retention: 'workqueue' }, consumers, workloads: 'all' },
    ];
    expect([code, parse(stdout)]).toMatchObject([0, { streams, faults: 'generated' }]);
    expect(stdout).toMatch(/^# left out: SILENT: no_ack: /);
    expect(stdout).not.toContain('secret');
    expect((await lockstep(['nats', 'scenario', 'NONE', ...flags])).code).toBe(64);
  });
});

/** A cluster of a test on servers: a client of the test's own reaches what it mirrors. */
import { AckPolicy, connect } from 'nats';
import { expect, it } from 'vitest';
import { startCluster } from '../../../../src/kit/cluster/cluster.js';
import { onServers } from '../../../support/nats/runs.js';

onServers('a cluster of a test', () => {
  it('url and mirror: a client without credentials reads the mirror', async () => {
    const origin = { synthetic: { messages: 100 } };
    const streams = { origin: 'SHOP', mirror: 'ORDERS' };
    await using cluster = await startCluster({ on: 'nats', replicas: 1, origin, streams });
    await cluster.caughtUp();
    const client = await connect({ servers: cluster.url! });
    const { name, subject } = cluster.mirror!;
    expect(name).toBe('ORDERS');
    try {
      const manager = await client.jetstreamManager();
      const { state } = await manager.streams.info(name);
      expect([state.messages, state.last_seq]).toEqual([101, 101]);
      // What a service reads with the filter: none of them is a message of lockstep's own.
      const consumer = { durable_name: 'a', filter_subject: subject, ack_policy: AckPolicy.None };
      expect((await manager.consumers.add(name, consumer)).num_pending).toBe(100);
    } finally {
      await client.close();
    }
  });
});

/** `--sys-context`: every server of a cluster is asked through the system account. */
import { expect, it } from 'vitest';
import { JetStreamAccess } from '../../../../src/nats/jetstream/access.js';
import { Secret } from '../../../../src/base/secret.js';
import { API_ERROR } from '../../../../src/nats/assumptions.js';
import { NatsCluster } from '../../../../src/nats/servers/cluster.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { resolveSettings, type Settings } from '../../../../src/nats/connect/settings.js';
import { countReplicas } from '../../../../src/verify/replicas/ask-counts.js';
import { Client, onServer } from '../../../support/nats/server.js';
import { reachedEverywhere } from '../../../support/verify/cluster.js';
import { addMirror, verify } from '../../../support/verify/mirrors.js';

const CONFIG = `
  accounts {
    A: { jetstream: enabled, users: [{ user: a, password: of-a }] }
    SYS: { users: [{ user: sys, password: of-sys }] }
  }
  system_account: SYS
  no_auth_user: a`;

onServer('verify --sys-context', () => {
  it('the report of each server is noted; a user of another account is refused', async () => {
    const binary = findServer(process.env)!;
    await using cluster = await NatsCluster.start({ servers: 3, binary, config: CONFIG });
    const [server] = cluster.servers;
    await using client = await Client.connect(server!);
    await client.addStream('ORDERS', { num_replicas: 3 });
    await client.publish('ORDERS', 20, () => 'orders.a');
    await addMirror(client, 'MIRROR', 'ORDERS', { num_replicas: 3 });
    for (const stream of ['ORDERS', 'MIRROR']) await reachedEverywhere(cluster, stream, 20);
    const of = (user: string): Settings => {
      const password = new Secret(`of-${user}`);
      return resolveSettings({ servers: [server!.url], user, password }, {});
    };
    const { report } = await verify(server!, 'MIRROR', { sysSettings: of('sys') });
    expect(report.result).toBe('identical');
    expect(report.notes).toEqual([
      'ORDERS by its servers: 1 to 20, 20 messages on n1, n2 and n3',
      'MIRROR by its servers: 1 to 20, 20 messages on n1, n2 and n3',
      'ORDERS was delivered to 1 mirror up to 20',
    ]);
    await expect(verify(server!, 'MIRROR', { sysSettings: of('a') })).rejects.toMatchObject({
      code: 'usage',
      message:
        '--sys-context: no server answers $SYS.REQ.SERVER.PING.JSZ: its user has to be one of ' +
        'the system account',
    });

    const tooMany = { name: 'WIDE', subjects: ['wide'], num_replicas: 5 };
    await expect(client.ask('STREAM.CREATE.WIDE', tooMany)).rejects.toMatchObject({
      detail: { apiError: API_ERROR.noSuitablePeers },
    });

    // Of a work queue counts are all that its replicas show.
    await client.addStream('WORK', { num_replicas: 3, retention: 'workqueue' });
    await client.publish('WORK', 1, () => 'work.a');
    for (let seq = 2; seq <= 300; seq++) client.connection.publish('work.a', `order ${seq}.`);
    await reachedEverywhere(cluster, 'WORK', 300);
    await using access = await JetStreamAccess.open(of('a'));
    const { signal } = new AbortController();
    expect(await countReplicas(access, 'WORK', of('sys'), signal)).toMatchObject({
      result: 'no difference seen',
      looks: expect.any(Number),
      replicas: { n3: { current: true, state: { last_seq: 300, messages: 300 } } },
    });
  });
});

/** `lockstep verify` against healthy and damaged streams on three real servers. */
import { afterAll, beforeAll } from 'vitest';
import { brokenSystems, outcomeOfCommand, type Outcome } from '../../../support/broken-systems.js';
import { lockstep } from '../../../support/cli.js';
import { Client, onServer } from '../../../support/nats/server.js';
import { flipBit, reachedEverywhere, startCluster } from '../../../support/verify/cluster.js';
import { reached } from '../../../support/verify/mirrors.js';

const MIRROR = { mirror: { name: 'ORDERS' } };
const SOURCED = { sources: [{ name: 'ORDERS' }] };
const REPLICATED = { ...SOURCED, num_replicas: 3 };

onServer('broken systems', () => {
  let cluster: Awaited<ReturnType<typeof startCluster>>;
  let client: Client;
  let copies = 0;

  beforeAll(async () => {
    cluster = await startCluster();
    client = await Client.connect(cluster.server('n1'));
    await client.addStream('ORDERS', { num_replicas: 3 });
    await client.publish('ORDERS', 9, (seq) => `orders.number${seq}`);
    await reachedEverywhere(cluster, 'ORDERS', 9);
  });
  afterAll(async () => {
    await client[Symbol.asyncDispose]();
    await cluster[Symbol.asyncDispose]();
  });

  async function addCopy(
    config: object,
    deleted: readonly number[] = [],
    last = 9,
  ): Promise<string> {
    const name = `COPY${++copies}`;
    await client.addStream(name, { subjects: undefined, ...config });
    await reached(client, name, last);
    await client.deleteMessages(name, ...deleted);
    return name;
  }

  async function verify(...args: string[]): Promise<Outcome> {
    return outcomeOfCommand(await lockstep(['verify', ...args, '-s', cluster.server('n1').url]));
  }

  brokenSystems('lockstep verify', {
    correct: {
      'a mirror': async () => verify(await addCopy(MIRROR)),
      'three replicas that keep the last messages of a source': async () =>
        verify(await addCopy({ ...REPLICATED, max_msgs: 5 }), '--replicas'),
      'replicas that should be empty': async () =>
        verify(await addCopy({ num_replicas: 3 }, [], 0), '--replicas'),
    },
    nothingHappened: {
      'a source that was never reachable': async () =>
        verify(
          await addCopy({ sources: [{ name: 'FAR', external: { api: '$JS.far.API' } }] }, [], 0),
        ),
      'a mirror of a stream that never existed': async () =>
        verify(await addCopy({ mirror: { name: 'NONE' } }, [], 0)),
    },
    undecidable: {
      'a work queue without consumers lacks a message': async () =>
        verify(await addCopy({ ...SOURCED, retention: 'workqueue' }, [1])),
    },
    // The last case restarts a server.
    broken: {
      'a mirror lost a message long before its max_age': async () =>
        verify(await addCopy({ ...MIRROR, max_age: 1e15 }, [1])),
      'a bucket lost a key of its source': async () =>
        verify(await addCopy({ ...SOURCED, max_msgs_per_subject: 1 }, [4])),
      'all replicas lack the same message of their source': async () =>
        verify(await addCopy(REPLICATED, [4]), '--replicas'),
      'one bit is flipped on one replica': async () => {
        const server = cluster.server('n3');
        await server.stop();
        flipBit(server, 'ORDERS', 'number5');
        await server.restart();
        await cluster.ready();
        return verify('ORDERS', '--replicas');
      },
    },
  });
});

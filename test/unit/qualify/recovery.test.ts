/** The steps after the faults, on one simulated server. */
import { describe, expect, it, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { createPrng } from '../../../src/base/prng.js';
import type { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import { planExplicit } from '../../../src/qualify/plan.js';
import { Recovery } from '../../../src/qualify/recovery.js';
import { TestedStream } from '../../../src/qualify/stream.js';
import type { ClusterMonitor } from '../../../src/testbed/monitor.js';

interface Tested {
  readonly stream: TestedStream;
  readonly recovery: Recovery;
}

/** @param damage  what the faults do to the configuration */
async function afterFaults(own: Json, damage: Json = {}, stallAtMostMs = 0): Promise<Tested> {
  const streams = [{ config: { name: 'S', ...own }, consumers: ['books'] }];
  const [plan] = planExplicit({ version: 1, name: 'a', streams, faults: [] }, false).streams;
  let config: Json = {};
  const store = (sent: Json): Promise<Json> => Promise.resolve({ config: (config = sent) });
  const admin = {
    createStream: store,
    updateStream: store,
    streamInfo: () => Promise.resolve({ config }),
    createDurable: () => Promise.resolve({}),
    consumerInfo: () => Promise.resolve({}),
  } as unknown as JetStreamAdmin;
  const monitor = {
    lateMs: 0,
    leaderOf: () => 'n1',
    copiesOf: () => new Map([['n1', { config, last: 0 }]]),
  } as unknown as ClusterMonitor;
  const { signal } = new AbortController();
  const prng = createPrng(1);
  const stream = new TestedStream({ plan: plan!, position: 0, origin: null, admin, prng });
  await stream.create(signal);
  config = { ...config, ...damage };
  const options = { admin, monitor, stallAtMostMs, signal };
  return { stream, recovery: new Recovery(stream, options) };
}

it.each<[Json, Json, string | undefined]>([
  [{}, { max_msg_size: 20 }, 'outdated'],
  [{ num_replicas: 3 }, {}, 'behind'],
  [{ allow_direct: true }, { allow_direct: undefined }, 'outdated'],
  [{ deny_delete: false }, { deny_delete: true }, 'outdated'],
  [{ metadata: { team: 'a' } }, { metadata: {} }, 'outdated'],
  [{ metadata: { team: 'a' } }, { metadata: { team: 'a', '_nats.level': '2' } }, undefined],
  [{ compression: 'none' }, { compression: undefined }, undefined],
])('before a limit is lifted, %j with the change %j is %s', async (own, damage, symptom) => {
  const { recovery } = await afterFaults({ max_msg_size: 1_024, ...own }, damage);
  expect((await recovery.lift())?.symptom).toBe(symptom);
});

it('a stream that has refused a sample has to take ten in a row', async () => {
  const { stream, recovery } = await afterFaults({}, {}, 60_000);
  const sample = vi.spyOn(stream.publisher, 'sample').mockResolvedValue(null);
  sample.mockResolvedValueOnce(stream.ledger.add('S', 128, 0));
  expect(await recovery.load()).toBeNull();
  expect(sample).toHaveBeenCalledTimes(11);
});

describe('a consumer whose stream has expired', () => {
  it.each<[string, (fresh: Buffer) => Buffer[], string[]]>([
    ['a new message', (fresh) => [fresh], []],
    ['nothing', () => [], ['undelivered']],
    ['a message that nobody published', (fresh) => [fresh, Buffer.from('other')], ['changed']],
    ['a delete marker', (fresh) => [fresh, Buffer.alloc(0)], []],
  ])('and that delivers %s', async (_, deliveriesOf, symptoms) => {
    const { stream, recovery } = await afterFaults({});
    const { ledger, publisher, consumers } = stream;
    vi.spyOn(publisher, 'mark').mockResolvedValue(true);
    const [old, fresh] = [0, Date.now()].map((atMs) => ledger.payloadOf(ledger.add('S', 16, atMs)));
    for (const payload of [old!, ...deliveriesOf(fresh!)]) consumers[0]!.take(payload);
    expect((await recovery.deliver(new Map())).map(({ symptom }) => symptom)).toEqual(symptoms);
  });
});

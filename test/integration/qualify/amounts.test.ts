/** A comparison can tell a slight failure from a grave one only by its amount. */
import { expect, it, vi } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import { Arrivals } from '../../../src/qualify/arrivals.js';
import { unnamedLosses } from '../../../src/qualify/differences.js';
import { Leftovers, type ReadCopy } from '../../../src/qualify/leftovers.js';
import { Deliveries } from '../../../src/qualify/workloads/deliveries.js';
import { afterFaults, NOTHING, SHARED } from '../../support/after-faults.js';

const SERVERS = ['n1', 'n2', 'n3'];

it.each([
  [25, 40],
  [1, 1_000],
])('a workload fails one step in %i', async (every, amount) => {
  const { stream, recovery } = await afterFaults({});
  let steps = 0;
  const step = (): Promise<string | null> => Promise.resolve(++steps % every === 0 ? 'no' : null);
  Object.assign(stream, { workloads: new Map([['batches', { load: { step } }]]) });
  expect(await recovery.stepSeries()).toMatchObject([{ symptom: 'unavailable', amount }]);
});

it.each([
  [[1], ['n1'], 1],
  [[1, 2, 3], ['n1'], 3],
  [[1], SERVERS, 3],
])('the messages %j outlive their time to live on %j', async (kept, keepers, amount) => {
  const { stream, admin, monitor } = await afterFaults({});
  const overdueMs = ({ id }: { id: number }): number => (id === 0 ? 0 : Infinity);
  Object.assign(stream, { clients: [{ isSpent: () => true, overdueMs }] });
  const held = new Map([1, 2, 3].map((seq) => [seq, stream.ledger.add('S', 16, 0)]));
  const copies = SERVERS.map((server) => ({ server, held, upTo: Infinity }));
  const read: ReadCopy = (server) =>
    Promise.resolve(new Map(keepers.includes(server) ? kept.map((seq) => [seq, null]) : []));
  const options = { admin, monitor, servers: SERVERS, read };
  expect(await new Leftovers(stream, { ...NOTHING, held, copies }, options).find()).toMatchObject({
    amount,
    amounts: { 'spent messages': amount },
  });
});

it.each([
  [1, ['n1'], 1],
  [3, ['n1'], 3],
  [3, SERVERS, 9],
])(
  'of three spent messages it keeps %i on %j, with the first',
  async (messages, servers, amount) => {
    const { stream, admin, monitor } = await afterFaults({});
    Object.assign(stream, { clients: [{ isSpent: () => true }] });
    admin.firstStored = () => Promise.resolve(1);
    monitor.copiesOf = () =>
      new Map(servers.map((server) => [server, { last: 3, messages }])) as never;
    const held = new Map([1, 2, 3].map((seq) => [seq, stream.ledger.add('S', 16, 0)]));
    const options = { admin, monitor, servers, read: vi.fn() };
    const found = await new Leftovers(stream, { ...NOTHING, held }, options).find();
    expect(found?.amount).toBe(amount);
  },
);

it.each([
  [1, undefined],
  [3, 6],
])('one message of a queue is open, and all replicas report %i', async (messages, amount) => {
  const { stream, admin, monitor } = await afterFaults({ retention: 'workqueue' });
  Object.assign(stream, { clients: [{ isSpent: (seq: number) => seq < 5 }] });
  for (const seq of [1, 2, 3, 4, 5]) stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), seq);
  monitor.copiesOf = () =>
    new Map(SERVERS.map((server) => [server, { last: 5, messages }])) as never;
  const options = { admin, monitor, servers: SERVERS, read: vi.fn() };
  expect((await new Leftovers(stream, NOTHING, options).find())?.amount).toBe(amount);
});

it.each([
  ['an unanswered publish, with first_seq', 1_000, null],
  ['a message that a limit has removed', 1, 2],
])('%s excuses no message of an empty queue', async (_, first, open) => {
  const { stream, admin, monitor } = await afterFaults({
    retention: 'workqueue',
    first_seq: first,
  });
  Object.assign(stream, { clients: [{ isSpent: (seq: number) => seq === first }] });
  const { ledger } = stream;
  ledger.acknowledge(ledger.add('S', 16, 0), first);
  const message = ledger.add('S', 16, 0);
  if (open !== null) ledger.acknowledge(message, open);
  const last = open ?? first;
  monitor.furthest = () => ({ last }) as never;
  monitor.copiesOf = () => new Map([['n1', { last, messages: 1 }]]) as never;
  const copies = [{ server: 'n1', held: new Map(), upTo: last, readTo: last }];
  const options = { admin, monitor, servers: ['n1'], read: vi.fn() };
  expect((await new Leftovers(stream, { ...NOTHING, copies }, options).find())?.amount).toBe(1);
});

it('two replicas keep an expired marker, and the first one cannot be read', async () => {
  const { stream: origin } = await afterFaults({});
  const config = { sources: [{ name: 'S' }], subject_delete_marker_ttl: 1e9 };
  const { stream, admin, monitor } = await afterFaults(config, {}, { origin });
  stream.markers.set(7, { subject: 'S', storedMs: 0 });
  const read: ReadCopy = (server, _, markers) => {
    if (server === 'n1') return Promise.reject(new LockstepError('timeout', 'late'));
    markers?.set(7, 'S');
    return Promise.resolve(new Map());
  };
  const among = (servers: string[]): Leftovers =>
    new Leftovers(stream, NOTHING, { admin, monitor, servers, read });
  expect(await among(SERVERS).find()).toMatchObject({ amount: 2, parts: ['markers'] });
  await expect(among(['n1']).find()).rejects.toThrow('late');
});

it.each([1, 4])('a stream stops after %i of the five messages of its source', async (count) => {
  const { stream: origin } = await afterFaults({});
  const { ledger, publisher } = origin;
  vi.spyOn(publisher, 'mark').mockResolvedValue(false);
  for (const seq of [1, 2, 3, 4, 5]) ledger.acknowledge(ledger.add('S', 16, 0), seq);
  const { stream, admin } = await afterFaults({ sources: [{ name: 'S' }] }, {}, { origin });
  const arrivals = new Arrivals(stream, admin);
  const held = new Map(ledger.messages.slice(0, count).map((each) => [each.id + 1, each]));
  await arrivals.note(held, count);
  expect(arrivals.lacking).toBe(5 - count);
});

it('a stream has one of three replicas', async () => {
  const { recovery } = await afterFaults({ num_replicas: 3 });
  expect(await recovery.replicas.inspect()).toMatchObject({ amount: 2, parts: ['num_replicas'] });
});

it.each([1, 3])('a consumer has other settings on %i replicas', async (amount) => {
  const { stream } = await afterFaults({});
  vi.spyOn(stream.publisher, 'mark').mockResolvedValue(true);
  const copies = new Map(SERVERS.slice(0, amount).map((server) => [server, {}]));
  using _copies = vi.spyOn(SHARED.inventory, 'copiesOf').mockResolvedValue(copies);
  const found = await stream.consumers[0]!.audit(NOTHING);
  expect(found.at(-1)).toMatchObject({ symptom: 'outdated', amount });
});

it.each([100, 1_000])(
  'a consumer does not confirm %i of 1,000 acknowledgements',
  async (amount) => {
    const { stream } = await afterFaults({});
    vi.spyOn(stream.publisher, 'mark').mockResolvedValue(true);
    let acks = 0;
    const ack = (): Promise<boolean> => Promise.resolve(++acks % (1_000 / amount) !== 0);
    // The worker wants the first two again, and does not get them.
    for (let seq = 1; seq <= 202; seq++) {
      const data = stream.ledger.payloadOf(stream.ledger.add('S', 16, Date.now()));
      const rest = { headers: undefined, timestamp: 0n, pulledMs: 0, ack, nak: vi.fn() };
      stream.consumers[0]!.worker.take({ subject: 'S', data, seq, deliverySeq: seq, ...rest });
    }
    expect(await stream.consumers[0]!.audit(NOTHING)).toMatchObject([
      { symptom: 'undelivered', amount: 2 },
      { symptom: 'unavailable', amount },
    ]);
  },
);

it.each([
  [{ lastSeq: 3, unacknowledged: 1 }, 1],
  [{ lastSeq: 3, unacknowledged: 3 }, 3],
  [{ lastSeq: 1, unacknowledged: 0 }, 2],
])('of three confirmed acknowledgements, a follower at %j lacks %i', (state, amount) => {
  const deliveries = new Deliveries(true);
  for (const seq of [1, 2, 3]) {
    const message = { id: seq, subject: 'S', size: 16, sentMs: 0, seq };
    deliveries.add(message, { seq, deliverySeq: seq, pulledMs: 0 }, 1);
    deliveries.ack(message, 1)(2);
  }
  expect(deliveries.unknownTo({ ...state, lastDeliverySeq: 3 }, false)).toBe(amount);
});

it.each([
  [[30, 0, 0], [undefined]],
  [
    [10, 20, 10],
    [10, 10, 10],
  ],
])('the counts of the replicas lack %j messages', (counts, everywhere) => {
  const losses = unnamedLosses(counts.map((amount) => (amount ? [{ amount, text: '' }] : [])));
  expect(losses.flat().map(({ amounts }) => amounts?.['every replica'])).toEqual(everywhere);
});

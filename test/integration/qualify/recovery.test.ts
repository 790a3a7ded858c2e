/** The steps after the faults, on one simulated server. */
import { headers, type Msg } from 'nats';
import { describe, expect, it, vi } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import type { Json } from '../../../src/base/json.js';
import type { StoredMessage } from '../../../src/core/stream/types.js';
import type { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import { Arrivals } from '../../../src/qualify/arrivals.js';
import { changedKeys, factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { beyondLedger } from '../../../src/qualify/last-look.js';
import { MARKER_HEADER, type Published } from '../../../src/qualify/ledger.js';
import { markerEndsMs } from '../../../src/qualify/markers.js';
import { Leftovers, type ReadCopy } from '../../../src/qualify/leftovers.js';
import { planExplicit } from '../../../src/qualify/plan.js';
import { Recovery } from '../../../src/qualify/recovery.js';
import { Room } from '../../../src/qualify/room.js';
import { TestedStream } from '../../../src/qualify/stream.js';
import type { Obstacle } from '../../../src/qualify/symptoms.js';
import { SKIPPABLE, UNCONFIRMED } from '../../../src/qualify/untested.js';
import { weightsIn } from '../../../src/qualify/weights.js';
import { Deliveries } from '../../../src/qualify/workloads/deliveries.js';
import type { WorkloadName } from '../../../src/qualify/workloads/list.js';
import type { Seen } from '../../../src/qualify/workloads/workload.js';
import type { ClusterMonitor } from '../../../src/testbed/monitor.js';
import { afterFaults, EMPTY, NOTHING, SHARED } from '../../support/after-faults.js';

const PER_SUBJECT = { discard: 'new', discard_new_per_subject: true, max_msgs_per_subject: 5 };

/** A message that was sent at the time 0 has expired under these settings. */
function markersFor(lifeNs: number): Json {
  return { subject_delete_marker_ttl: lifeNs, max_age: 3_600e9 };
}

it.concurrent.each<[Json, Json, string | undefined]>([
  [{}, { max_msg_size: 20 }, 'outdated'],
  [{ num_replicas: 3 }, {}, 'behind'],
  [{ allow_direct: true }, { allow_direct: undefined }, 'outdated'],
  [{ deny_delete: false }, { deny_delete: true }, 'outdated'],
  [{ metadata: { team: 'a' } }, { metadata: {} }, 'outdated'],
  [{ metadata: { team: 'a' } }, { metadata: { team: 'a', '_nats.level': '2' } }, undefined],
  [{ compression: 'none' }, { compression: undefined }, undefined],
  [{}, { deny_purge: true }, 'outdated'],
  [{}, { duplicate_window: 1e9 }, 'outdated'],
  [{}, { duplicate_window: undefined }, 'outdated'],
  [{}, { max_consumers: 5 }, 'outdated'],
  [{}, { republish: { src: '>', dest: 'out.>' } }, 'outdated'],
  [{}, { metadata: { team: 'a' } }, 'outdated'],
  [{}, { consumer_limits: { max_ack_pending: 1 } }, 'outdated'],
  [{}, { compression: 'none', consumer_limits: {}, metadata: { '_nats.ver': '3' } }, undefined],
  [{}, { of_today: undefined, of_tomorrow: 1 }, undefined],
])('before a limit is lifted, %j with the change %j is %s', async (own, damage, symptom) => {
  const { recovery } = await afterFaults({ max_msg_size: 1_024, ...own }, damage);
  expect((await recovery.replicas.inspect())?.symptom).toBe(symptom);
});

it('a follower that is behind is found before a limit is lifted', async () => {
  const { recovery, admin } = await afterFaults({ max_msg_size: 1_024 });
  const info = { ...(await admin.streamInfo('S')), state: { ...EMPTY, last_seq: 5 } };
  admin.streamInfo = () => Promise.resolve(info);
  expect(await recovery.replicas.inspect()).toMatchObject({
    text: 'after 0 ms n1 stays at 0 of 5',
    amounts: { sequences: 5 },
  });
});

it.concurrent.each<[Json, string | undefined]>([
  [{ max_msg_size: 1_024 }, 'stuck'],
  [{ max_msg_size: 100 }, undefined],
  [{ discard: 'new', max_msgs: 2 }, 'stuck'],
  [{ discard: 'new', max_msgs: 1 }, undefined],
])('before %j is lifted, a mirror without messages is %s', async (limits, symptom) => {
  const { stream: origin } = await afterFaults({});
  for (const seq of [1, 2]) origin.ledger.acknowledge(origin.ledger.add('S', 200, 0), seq);
  const { recovery } = await afterFaults({ mirror: { name: 'S' }, ...limits }, {}, { origin });
  expect((await recovery.replicas.inspect())?.symptom).toBe(symptom);
});

it.concurrent.each([
  [0, []],
  [3, ['undelivered']],
])('before an update, a consumer has %i messages left', async (waiting, symptoms) => {
  const { recovery, admin } = await afterFaults({});
  admin.consumerInfo = () => Promise.resolve({ num_pending: waiting });
  expect((await recovery.inspectConsumers(new Map())).map(({ symptom }) => symptom)).toEqual(
    symptoms,
  );
});

it('before an update, a consumer reports no work and owes a message', async () => {
  const { stream, recovery, admin } = await afterFaults({}, {}, { stallAtMostMs: 60_000 });
  admin.firstStored = (_, [seq]) => Promise.resolve(seq ?? null);
  const held = new Map([[1, stream.ledger.add('S', 16, 0)]]);
  expect(await recovery.inspectConsumers(held)).toMatchObject([{ symptom: 'skipped' }]);
}, 60_000);

it('a skip counts first deliveries and redeliveries apart', async () => {
  const { stream, recovery, admin } = await afterFaults({});
  admin.firstStored = (_, [seq]) => Promise.resolve(seq ?? null);
  const held = new Map([1, 2, 3].map((seq) => [seq, stream.ledger.add('S', 16, 0)]));
  using _delivered = vi
    .spyOn(Deliveries.prototype, 'deliveredMs')
    .mockImplementation((message) => Number(message === held.get(1)));
  expect(await recovery.proofs({ ...NOTHING, held })).toMatchObject([
    { symptom: 'skipped', amount: 3, amounts: { redeliveries: 1, 'first deliveries': 2 } },
  ]);
}, 60_000);

it.each([
  ['a fault', true, undefined],
  ['no fault', false, 'undelivered'],
])(
  'a consumer has numbered its only delivery of a message, near %s',
  async (_, isUpset, symptom) => {
    const disturbances = new Disturbances();
    if (isUpset) disturbances.upset('kill', Date.now(), false);
    const consumer = { max_deliver: 1 };
    const { stream, admin } = await afterFaults({}, {}, { consumer, disturbances });
    admin.consumerInfo = () => Promise.resolve({ delivered: { consumer_seq: 1 } });
    const held = new Map([[1, stream.ledger.add('S', 16, 0)]]);
    expect((await stream.consumers[0]!.checks.inspect(held))?.symptom).toBe(symptom);
  },
);

it('a stuck mirror and an outdated replica say how much is wrong', async () => {
  const { stream: origin } = await afterFaults({});
  for (const seq of [1, 2, 3]) origin.ledger.acknowledge(origin.ledger.add('S', 200, 0), seq);
  const mirror = await afterFaults({ mirror: { name: 'S' }, max_msg_size: 1_024 }, {}, { origin });
  const changed = await afterFaults({}, { deny_purge: true, max_consumers: 5 });
  expect(
    await Promise.all([mirror, changed].map((each) => each.recovery.replicas.inspect())),
  ).toMatchObject([
    { symptom: 'stuck', amounts: { sequences: 3 } },
    { symptom: 'outdated', amounts: { deny_purge: 1, max_consumers: 1 } },
  ]);
});

it('a skip is proved in a stream that takes no update', async () => {
  const { stream, recovery, admin } = await afterFaults({});
  admin.firstStored = (_, [seq]) => Promise.resolve(seq ?? null);
  const held = new Map([[1, stream.ledger.add('S', 16, 0)]]);
  expect(await recovery.proofs({ ...NOTHING, held })).toMatchObject([{ symptom: 'skipped' }]);
}, 60_000);

it.each<[Json, Json, string[]]>([
  [{ storage: 'file' }, { storage: 'memory' }, ['storage']],
  [{ duplicate_window: 600e9 }, { duplicate_window: 120e9 }, ['duplicate_window']],
  [{ duplicate_window: 0 }, { duplicate_window: 120e9 }, []],
  [{ deny_purge: true }, { deny_purge: false }, ['deny_purge']],
  [{ allow_direct: false }, { allow_direct: true }, ['allow_direct']],
  [{ compression: 'none' }, { compression: 's2' }, ['compression']],
  [{ allow_msg_ttl: false, subject_delete_marker_ttl: 1e9 }, { allow_msg_ttl: true }, []],
  [{ deny_purge: true, subject_delete_marker_ttl: 1e9 }, { deny_purge: false }, []],
])('the servers confirm %j as %j', (sent, changes, keys) => {
  const answer = { ...sent, ...changes };
  expect(changedKeys(answer, sent, answer)).toEqual(keys);
});

it.each<[string, boolean, number, boolean]>([
  ['gets each message at once', false, Infinity, true],
  ['holds back the newest message', true, Infinity, false],
  ['holds it back until its source removes it', true, 8_000, false],
  ['holds it back, and its source removes it after 2 s', true, 2_000, false],
  ['is late for messages that its source removes', true, -60_000, true],
])('a stream with sources that %s', async (_, lags, keptMs, hasArrived) => {
  const isKept = keptMs === Infinity;
  const { stream: origin } = await afterFaults({});
  const { ledger, publisher } = origin;
  vi.spyOn(publisher, 'mark').mockImplementation(() => {
    publisher.markers = [ledger.add('S', 16, isKept ? 0 : Date.now() - keptMs)];
    return Promise.resolve(true);
  });
  const { stream, admin } = await afterFaults({ sources: [{ name: 'S' }] }, {}, { origin });
  admin.messageAt = () => Promise.resolve(isKept ? ({} as never) : null);
  const arrivals = new Arrivals(stream, admin);
  for (let look = 0; look < 5; look++) {
    const stored = ledger.messages.slice(0, lags ? -1 : undefined);
    const held = new Map(stored.slice(arrivals.end).map((each) => [each.id + 1, each]));
    await arrivals.note(held, stored.length);
  }
  expect(arrivals.missing).toEqual(hasArrived ? [] : ['S']);
});

it.each([
  ['a delete marker', 1, 1],
  ['a hole', 0, 2],
])('after %s, a stream with sources has got %i markers and %i marks', async (_, markers, marks) => {
  const { stream: origin } = await afterFaults({});
  const { ledger, publisher } = origin;
  const mark = vi.spyOn(publisher, 'mark').mockImplementation(() => {
    publisher.markers = [ledger.add('S', 16, Date.now())];
    return Promise.resolve(true);
  });
  const { stream, admin } = await afterFaults({ sources: [{ name: 'S' }] }, {}, { origin });
  admin.messageAt = () => Promise.resolve({} as never);
  const arrivals = new Arrivals(stream, admin);
  await arrivals.note(new Map(), 0);
  await arrivals.note(new Map(), 1, markers);
  expect(mark).toHaveBeenCalledTimes(marks);
});

it.each<[Json | null, boolean, string | undefined]>([
  [{}, false, undefined],
  [{ last_seq: 0 }, false, 'last sequence'],
  [{ last_seq: 6 }, false, 'last sequence'],
  [{ first_seq: 6 }, false, undefined],
  [{ first_seq: 7 }, false, 'first sequence'],
  [{ messages: 2 }, false, 'counts'],
  [{ bytes: 40 }, false, 'bytes'],
  [{}, true, 'gets of removed messages'],
  [null, false, undefined],
])('an emptied stream has the info %j, and a get finds something: %s', async (own, finds, part) => {
  const { stream, recovery, monitor, admin } = await afterFaults({});
  const info = { ...(await admin.streamInfo('S')), state: { ...EMPTY, last_seq: 5, ...own } };
  admin.streamInfo = () => (own ? Promise.resolve(info) : Promise.reject(new Error('no answer')));
  admin.messageAt = () => Promise.resolve(finds ? ({} as never) : null);
  vi.spyOn(monitor, 'copiesOf').mockImplementation(() => {
    monitor.lateMs -= 60_000;
    return new Map([['n1', { last: 5, messages: 0 }]]) as never;
  });
  expect((await recovery.replicas.showEmptiness())?.parts[0]).toBe(part);
  expect(stream.untested.includes(SKIPPABLE.emptyInfo)).toBe(own === null);
});

it.each<[Json, number, string | undefined]>([
  [{ max_age: 1e9 }, 1, 'lingering'],
  [{ max_age: 1e9 }, 0, undefined],
  [{ max_age: 60e9 }, 1, undefined],
])('without new messages, a stream with %j keeps %i', async (config, messages, symptom) => {
  const { recovery, monitor } = await afterFaults(config);
  vi.spyOn(monitor, 'copiesOf').mockImplementation(() => {
    monitor.lateMs -= 60_000;
    return new Map([['n1', { last: 1, messages }]]) as never;
  });
  expect((await recovery.replicas.expire())?.symptom).toBe(symptom);
});

it.each([
  ['has written no marker', () => 1, 'lingering'],
  ['writes its first markers meanwhile', (looks: number) => looks, undefined],
])(
  'an idle mirror keeps a message beyond its max_age, and its origin %s',
  async (_, lastAt, symptom) => {
    const { stream: origin } = await afterFaults({ subject_delete_marker_ttl: 1e9 });
    const mirror = { mirror: { name: 'S' }, max_age: 1e9 };
    const { recovery, monitor, stream } = await afterFaults(mirror, {}, { origin });
    let looks = 0;
    monitor.furthest = () => ({ last: lastAt(++looks) }) as never;
    vi.spyOn(monitor, 'copiesOf').mockImplementation(() => {
      monitor.lateMs -= 60_000;
      return new Map([['n1', { last: 1, messages: 1 }]]) as never;
    });
    expect((await recovery.replicas.expire())?.symptom).toBe(symptom);
    expect(stream.untested.includes(SKIPPABLE.expiry)).toBe(symptom === undefined);
  },
);

it('a stream that can have written markers before an update names its last expiry', async () => {
  const { stream, recovery } = await afterFaults({ max_age: 1e9 });
  vi.spyOn(stream, 'mayHaveMarkedByAge', 'get').mockReturnValue(true);
  expect([await recovery.replicas.expire(), stream.untested]).toEqual([null, [SKIPPABLE.expiry]]);
});

it.each<[string[], string | undefined]>([
  [['n2'], 'n2 keeps 1 delete marker beyond its time'],
  [[], undefined],
])('an expired marker of a stream with sources stays on %j', async (keepers, text) => {
  const { stream: origin } = await afterFaults({});
  const config = { sources: [{ name: 'S' }], subject_delete_marker_ttl: 1e9 };
  const { stream, admin, monitor } = await afterFaults(config, {}, { origin });
  stream.markers.set(7, { subject: 'S', storedMs: 0 });
  const read: ReadCopy = (server, _, markers) => {
    if (keepers.includes(server)) markers?.set(7, 'S');
    return Promise.resolve(new Map());
  };
  const leftovers = new Leftovers(stream, NOTHING, { admin, monitor, servers: ['n1', 'n2'], read });
  expect((await leftovers.find())?.text).toBe(text);
});

it('the old markers of a stream with sources have to go, unless it has copied them', async () => {
  const markers = markersFor(1e9);
  const { stream: origin } = await afterFaults(markers);
  const { stream } = await afterFaults({ sources: [{ name: 'S' }], ...markers }, {}, { origin });
  origin.ledger.add('S', 16, 0);
  const marker = { subject: 'S', timestamp: 0n, payload: new Uint8Array() };
  const reason = ['Nats-Marker-Reason', 'MaxAge'] as const;
  stream.identify({ ...marker, seq: 1, headers: [reason] });
  stream.identify({ ...marker, seq: 2, headers: [reason, ['Nats-Stream-Source', 'S 1']] });
  expect(stream.expiredMarkers).toEqual([1]);
});

it('a message from a source takes the bytes with which it was read', async () => {
  const { stream: origin } = await afterFaults({});
  const { stream } = await afterFaults({ sources: [{ name: 'S' }] }, {}, { origin });
  const message = origin.ledger.add('S', 100, 0);
  stream.sizes.set(message, 150);
  const { least, most } = weightsIn(stream);
  expect([least(message), most(message)]).toEqual([181, 185]);
});

it('a stream that max_age has emptied keeps its last sequence', async () => {
  const { stream, recovery, monitor } = await afterFaults({ max_age: 1e9 });
  stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), 5);
  vi.spyOn(monitor, 'copiesOf').mockImplementation(() => {
    monitor.lateMs -= 60_000;
    return new Map([['n1', { last: 0, messages: 0 }]]) as never;
  });
  expect((await recovery.replicas.expire())?.text).toContain('n1 stays at 0 of 5');
});

it('a queue that has drained since the last poll counts as empty', async () => {
  const { recovery, monitor } = await afterFaults({ retention: 'workqueue' });
  let messages = 1;
  monitor.refresh = () => Promise.resolve(void (messages = 0));
  vi.spyOn(monitor, 'copiesOf').mockImplementation(() => {
    monitor.lateMs -= 60_000;
    return new Map([['n1', { last: 5, messages }]]) as never;
  });
  expect((await recovery.replicas.showEmptiness())?.text).toContain('its info ends at 0, not at 5');
});

it('a replica with other settings is still read', async () => {
  const { recovery } = await afterFaults({}, { deny_purge: true });
  expect([(await recovery.replicas.inspect())?.symptom, recovery.replicas.servers]).toEqual([
    'outdated',
    ['n1'],
  ]);
});

it('a consumer that does not deliver is also checked for its settings', async () => {
  const { stream, admin } = await afterFaults({});
  admin.consumerInfo = () => Promise.resolve({ num_pending: 1 });
  vi.spyOn(stream.publisher, 'mark').mockResolvedValue(true);
  using _copies = vi.spyOn(SHARED.inventory, 'copiesOf').mockResolvedValue(new Map([['n1', {}]]));
  const found = await stream.consumers[0]!.audit(NOTHING);
  expect(found.map(({ symptom }) => symptom)).toEqual(['undelivered', 'outdated']);
});

it.each<[Json, string[]]>([
  [{}, ['undelivered', 'behind']],
  [{ backoff: [1e9] }, ['undelivered', 'behind']],
  [{ max_deliver: 3 }, ['undelivered']],
])(
  'a follower of the consumer %j awaits an ack for a lost delivery',
  async (consumer, symptoms) => {
    const { stream, admin } = await afterFaults({}, {}, { consumer });
    vi.spyOn(stream.publisher, 'mark').mockResolvedValue(true);
    const info = { config: stream.consumers[0]!.settings.sent, delivered: { consumer_seq: 1 } };
    admin.consumerInfo = () => Promise.resolve(info);
    const infos = new Map([['n1', { ...info, num_ack_pending: 1 }]]);
    using _infos = vi.spyOn(SHARED.inventory, 'infosOf').mockResolvedValue(infos);
    const found = await stream.consumers[0]!.audit(NOTHING);
    expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
  },
);

it('a message that the check of a consumer publishes is no lag of its followers', async () => {
  const { stream } = await afterFaults({});
  const info = { config: stream.consumers[0]!.settings.sent, num_ack_pending: 0 };
  vi.spyOn(stream.publisher, 'mark').mockImplementation(() => {
    info.num_ack_pending++;
    return Promise.resolve(true);
  });
  using _infos = vi.spyOn(SHARED.inventory, 'infosOf').mockResolvedValue(new Map([['n1', info]]));
  const found = await stream.consumers[0]!.audit(NOTHING);
  expect([info.num_ack_pending, found.map(({ symptom }) => symptom)]).toEqual([1, ['undelivered']]);
});

it.each([
  ['store is closed', [9_000]],
  ['maximum bytes exceeded', []],
])(
  'a stream that answers each message of a fill with "%s" leaves doubts: %j',
  async (text, sizes) => {
    const { publisher, ledger } = (await afterFaults({})).stream;
    vi.spyOn(publisher, 'publish').mockImplementation((subject, size) => {
      publisher.lastError = text;
      return Promise.resolve(ledger.add(subject, size, 0));
    });
    expect(await publisher.fill(3, 9_000, false)).toBe(false);
    expect(publisher.neverAccepted.map(([size]) => size)).toEqual(sizes);
  },
);

it.each([
  ['is there', Infinity, Infinity, []],
  ['had left every replica', 0, Infinity, ['overwritten']],
  ['had a marker', Infinity, 0, ['overwritten']],
])('during the faults, a write names a revision that %s', async (_, passedMs, readMs, symptoms) => {
  const disturbances = Object.assign(new Disturbances(), { areOn: true });
  const setting = { disturbances, workloads: ['compareAndSet' as const] };
  const { stream, admin } = await afterFaults({ subjects: ['s.*'] }, {}, setting);
  const { ledger, publisher } = stream;
  const lastOf = (key: string): Published | undefined =>
    ledger.messages.findLast(({ subject, seq }) => subject === key && seq !== null);
  vi.spyOn(publisher, 'send').mockImplementation((subject, headers) => {
    const isConflict = Number(Object.values(headers)[0]) !== (lastOf(subject)?.seq ?? 0);
    const message = ledger.add(subject, 16, Date.now());
    if (!isConflict) ledger.acknowledge(message, 10 * (message.id + 1));
    return Promise.resolve({ message, failure: null, isConflict, duplicateOf: null });
  });
  admin.lastMessage = (_, key) => {
    const last = lastOf(key);
    const stored = { timestamp: 0n, subject: Buffer.from(key), headers: Buffer.alloc(0) };
    return Promise.resolve(
      last ? { ...stored, seq: last.seq!, payload: ledger.payloadOf(last) } : null,
    );
  };
  const client = stream.workloads.get('compareAndSet')!;
  for (let left = 6; left > 0; left--) await client.load!.step();
  const found = await client.audit({
    ...NOTHING,
    seqOf: ({ seq }) => seq,
    expiredMs: () => Infinity,
    passedMs: (seqs) => [
      ['n1', seqs.map(() => passedMs)],
      ['joins later', seqs.map(() => Infinity)],
    ],
    mayHold: (server) => server === 'n1',
    markers: new Map(ledger.messages.map(({ seq, subject }) => [seq! + 1, { subject, readMs }])),
  });
  expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  ['the same revision', 0, ['diverged']],
  ['two revisions', 1, []],
])('reads give two unanswered writes under %s', async (_, step, symptoms) => {
  const disturbances = Object.assign(new Disturbances(), { areOn: true });
  const setting = { disturbances, workloads: ['compareAndSet' as const] };
  const { stream, admin } = await afterFaults({ subjects: ['s.*'] }, {}, setting);
  const { ledger, publisher } = stream;
  vi.spyOn(publisher, 'send').mockImplementation((subject) => {
    const message = ledger.add(subject, 16, Date.now());
    return Promise.resolve({ message, failure: 'late', isConflict: false, duplicateOf: null });
  });
  const keys = new Set<string>();
  admin.lastMessage = (_, key) => {
    const first = ledger.messages.find(({ subject }) => subject === key);
    if (first === undefined) return Promise.resolve(null);
    const seq = 1 + step * [...keys.add(key)].indexOf(key);
    const stored = { timestamp: 0n, subject: Buffer.from(key), headers: Buffer.alloc(0) };
    return Promise.resolve({ ...stored, seq, payload: ledger.payloadOf(first) });
  };
  const client = stream.workloads.get('compareAndSet')!;
  for (let left = 30; left > 0; left--) await client.load!.step();
  const found = await client.audit({
    ...NOTHING,
    passedMs: () => [],
    markers: new Map(),
  });
  expect(found.map(({ symptom }) => symptom).filter((each) => each === 'diverged')).toEqual(
    symptoms,
  );
});

it('an id is repeated within a window that an update has raised', async () => {
  const workloads: WorkloadName[] = ['messageIds'];
  const { stream, monitor } = await afterFaults({ duplicate_window: 20e9 }, {}, { workloads });
  await stream.update({ duplicate_window: 120e9 }, monitor);
  stream.observe(Object.assign(monitor, { answersEverywhere: true }));
  const { ledger, publisher } = stream;
  const send = vi.spyOn(publisher, 'send').mockImplementation((subject) => {
    const message = ledger.add(subject, 16, Date.now());
    ledger.acknowledge(message, message.id + 1);
    return Promise.resolve({ message, failure: null, isConflict: false, duplicateOf: null });
  });
  const startMs = Date.now();
  using now = vi.spyOn(Date, 'now');
  for (const ms of [1_000, 60_000]) {
    now.mockReturnValue(startMs + ms);
    await stream.workloads.get('messageIds')!.load!.step();
  }
  const ids = send.mock.calls.map(([, headers]) => headers['Nats-Msg-Id']);
  // Each step also sends two new ids twice, and one with an old revision until that is refused.
  expect(ids).toEqual([0, 0, 1, 1, 2, 0, 3, 3, 4, 4, 5].map((nth) => `id-${nth}`));
});

it('lifecycle updates a consumer only after a check', async () => {
  const { stream } = await afterFaults({}, {}, { workloads: ['lifecycle'] });
  const change = vi.spyOn(stream.consumers[0]!, 'change').mockResolvedValue();
  const client = stream.workloads.get('lifecycle')!;
  await client.load!.step();
  expect(change).not.toHaveBeenCalled();
  await client.audit(NOTHING);
  await client.load!.step();
  expect(change).toHaveBeenCalledOnce();
});

it.each<[Json, string | undefined]>([
  [{ deny_purge: true }, 'its copy on n1 had for a time other settings than were set: deny_purge'],
  [{ num_replicas: 3 }, 'its copy on n1 had for a time other settings than were set: num_replicas'],
  [{}, undefined],
])('an update does not hide the change %j', async (damage, text) => {
  const { stream, recovery, monitor } = await afterFaults({}, damage);
  await stream.update({ description: 'one' }, monitor);
  await stream.update({ description: 'two' }, monitor);
  expect(recovery.replicas.overwritten?.text).toBe(text);
});

it.each([
  [1, undefined],
  [2, 'its copy on n1 had for a time other settings than were set: duplicate_window'],
])('a setting that changes for %i polls and changes back: %s', async (polls, text) => {
  const { stream, recovery, monitor } = await afterFaults({});
  const copy = monitor.copiesOf('S').get('n1')!;
  const changed = { ...copy, config: { ...copy.config, duplicate_window: 1e9 } };
  for (const seen of [copy, ...Array.from({ length: polls }, () => changed), copy]) {
    vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map([['n1', seen]]));
    stream.observe(monitor);
  }
  expect(recovery.replicas.overwritten?.text).toBe(text);
});

it.concurrent.each<[Json, number, string | undefined]>([
  [{ discard: 'new', max_msgs: 10 }, 9, 'unavailable'],
  [{ discard: 'new', max_msgs: 10 }, 10, undefined],
  [{ discard: 'new', max_bytes: 1e6 }, 10, 'unavailable'],
  [{ discard: 'new', max_bytes: 1e6 }, 1_000, 'unavailable'],
  [{ discard: 'new', max_bytes: 1e6 }, 6_666, 'unavailable'],
  [{ discard: 'new', max_bytes: 1e6 }, 7_400, undefined],
  [{ ...PER_SUBJECT, subjects: ['s.*'] }, 10, 'unavailable'],
  [PER_SUBJECT, 10, undefined],
  [PER_SUBJECT, 4, 'unavailable'],
  [
    { ...PER_SUBJECT, subjects: ['s.*'], subject_transform: { src: 's.*', dest: 's' } },
    10,
    undefined,
  ],
  [{ max_msg_size: 1e6 }, 1_000, 'unavailable'],
  [{ max_msg_size: 20 }, 0, 'unavailable'],
  [{ max_msg_size: 10 }, 0, undefined],
])('a refusal under %j, with %i messages, is %s', async (limits, messages, symptom) => {
  const { stream, recovery, admin } = await afterFaults(limits);
  const { ledger, publisher } = stream;
  const subject = publisher.nextSubject();
  const message = ledger.add(subject, 100, 0);
  for (let at = 1; at < Math.min(messages, 10); at++) ledger.add(subject, 100, 0);
  const subjects = { [stream.subjectOf(message)!]: messages };
  admin.stateWith = () => Promise.resolve({ messages, bytes: 150 * messages, subjects });
  admin.messageFrom = holding(messages);
  vi.spyOn(publisher, 'publish').mockResolvedValue(message);
  expect((await recovery.loadWithinLimits())?.symptom).toBe(symptom);
});

it.concurrent.each<[string, Json, (nth: number, underWay: number) => boolean, string | undefined]>([
  ['nothing', { max_msgs: 100 }, () => false, undefined],
  ['one message', { max_msgs: 100 }, (nth) => nth === 5, undefined],
  [
    'one message in five until it is full',
    { max_msgs: 100 },
    (nth) => nth % 5 === 0,
    'unavailable',
  ],
  ['one message in fifty', { max_msgs: 200 }, (nth) => nth % 50 === 49, 'unavailable'],
  ['what comes beside another', { max_msgs: 10 }, (_, underWay) => underWay > 0, 'unavailable'],
])(
  'before its limits are lifted, a stream refuses %s',
  async (_, limits, isRefused, symptom) => {
    const config = { discard: 'new', ...limits };
    const { stream, recovery, admin } = await afterFaults(config, {}, { stallAtMostMs: 60_000 });
    const { ledger, publisher } = stream;
    let underWay = 0;
    admin.stateWith = () => Promise.resolve({ messages: ledger.acknowledged.size });
    vi.spyOn(publisher, 'publish').mockImplementation(async (subject, size) => {
      const message = ledger.add(subject, size, 0);
      message.isRejected = isRefused(message.id, underWay++);
      if (!message.isRejected) ledger.acknowledge(message, ledger.acknowledged.size + 1);
      await Promise.resolve();
      underWay--;
      return message;
    });
    expect((await recovery.loadWithinLimits())?.symptom).toBe(symptom);
    expect(ledger.acknowledged.size).toBe(limits['max_msgs']);
  },
  60_000,
);

it.each([
  [[], []],
  [[128], ['unavailable']],
])('a size is refused from the start, and without limits %j is taken', async (sizes, symptoms) => {
  const { stream, recovery, admin } = await afterFaults({ max_msg_size: 4_096, max_msgs: 10 });
  const { ledger, publisher } = stream;
  admin.stateWith = () => Promise.resolve({});
  vi.spyOn(publisher, 'neverAccepted', 'get').mockReturnValue([[128, 'too large']]);
  vi.spyOn(publisher, 'acceptedSizes', 'get').mockReturnValue(sizes);
  vi.spyOn(publisher, 'publish').mockImplementation((subject, size) =>
    Promise.resolve(Object.assign(ledger.add(subject, size, 0), { isRejected: true })),
  );
  expect(await recovery.loadWithinLimits()).toBeNull();
  expect(recovery.refusedByLimits.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('a sample within the limits does not pass by luck after three with unanswered messages', async () => {
  const config = { max_msg_size: 1_024, max_msgs: 10 };
  const { stream, recovery, admin } = await afterFaults(config, {}, { stallAtMostMs: 60_000 });
  const { ledger, publisher } = stream;
  admin.stateWith = () => Promise.resolve({});
  vi.spyOn(publisher, 'publish').mockImplementation((subject, size) => {
    const message = ledger.add(subject, size, 0);
    if (message.id >= 60 || message.id % 8 > 0) ledger.acknowledge(message, message.id + 1);
    return Promise.resolve(message);
  });
  expect((await recovery.loadWithinLimits())?.symptom).toBe('unavailable');
});

it.each([
  [10, 'maximum messages exceeded (10077)', undefined],
  [10, 'no response', 'unavailable'],
  [10, 'JetStream system temporarily unavailable (10008)', 'unavailable'],
  [5, 'no response', undefined],
])('a stream for 10 messages holds %i, and a publish gets %s', async (messages, error, symptom) => {
  const { stream, recovery, admin } = await afterFaults({ discard: 'new', max_msgs: 10 });
  const { ledger, publisher } = stream;
  const [message] = Array.from({ length: 11 }, () => ledger.add('S', 16, Date.now()));
  admin.stateWith = () => Promise.resolve({ messages });
  vi.spyOn(publisher, 'publish').mockResolvedValue(message!);
  publisher.lastError = error;
  expect((await recovery.answersWhenFull())?.symptom).toBe(symptom);
});

it.each<[string, (message: Published, connection: unknown) => boolean]>([
  ['a small message', ({ size }) => size === 16],
  ['its second subject', ({ subject }) => subject === 's.b'],
  ['the clients of one server', (_, connection) => connection === 'n2'],
  ['each third message', ({ id }) => id % 3 === 0],
  ['a new subject', ({ subject }) => subject.includes('once')],
])('a full stream gives no response to %s', async (_, isSilent) => {
  const config = { discard: 'new', max_msgs: 10, subjects: ['s.*'] };
  const { stream, recovery, admin } = await afterFaults(config);
  const { ledger, publisher } = stream;
  for (let at = 0; at < 13; at++) ledger.add('s.a', 16, Date.now());
  admin.stateWith = () => Promise.resolve({ messages: 10 });
  vi.spyOn(publisher, 'acceptedSizes', 'get').mockReturnValue([16, 128]);
  vi.spyOn(publisher, 'publish').mockImplementation((subject, size, route) => {
    const message = ledger.add(subject, size, 0);
    publisher.lastError = isSilent(message, route?.connection)
      ? 'no response'
      : 'maximum messages exceeded';
    return Promise.resolve(message);
  });
  expect((await recovery.answersWhenFull(['n1', 'n2'] as never))?.symptom).toBe('unavailable');
});

/** Reads from a subject with that many messages. */
function holding(count: number): JetStreamAdmin['messageFrom'] {
  return (_, seq) => Promise.resolve(seq > count ? null : ({ seq } as StoredMessage));
}

it.each([
  [0, true],
  [10, false],
])(
  'a subject is reported as full, and gives %i messages. It has to take one: %s',
  async (count, has) => {
    const { stream, admin } = await afterFaults(PER_SUBJECT);
    for (let at = 0; at < 10; at++) stream.ledger.add('S', 16, 0);
    admin.stateWith = () => Promise.resolve({ messages: 10, subjects: { S: 10 } });
    admin.messageFrom = holding(count);
    const drafts = await new Room(stream).fit([{ subject: 'S', size: 16 }], admin);
    expect(drafts.some(({ subject }) => subject === 'S')).toBe(has);
  },
);

it('a subject that was full has room once its messages are gone', async () => {
  const { stream, recovery, admin } = await afterFaults(PER_SUBJECT);
  const [message] = Array.from({ length: 10 }, () => stream.ledger.add('S', 16, 0));
  admin.stateWith = () => Promise.resolve({ messages: 10, subjects: { other: 10 } });
  vi.spyOn(stream.publisher, 'publish').mockResolvedValue(message!);
  expect((await recovery.loadWithinLimits())?.symptom).toBe('unavailable');
});

it.concurrent.each<[Json, number, boolean]>([
  [{ max_msg_size: 1_000 }, 0, true],
  [{ max_msg_size: 100 }, 0, false],
  [{ discard: 'new', max_msgs: 400 }, 100, true],
  [{ discard: 'new', max_msgs: 400 }, 300, false],
])(
  'a stream with %j and %i messages has room for its workloads: %s',
  async (limits, messages, has) => {
    const { recovery, admin } = await afterFaults(limits);
    admin.streamInfo = () => Promise.resolve({ state: { messages } });
    expect(await recovery.hasRoomForSteps()).toBe(has);
  },
);

it.each([
  ['its only server', 1, 'n1', []],
  ['another server', 1, 'n2', ['redelivered']],
  ['one of its three servers, before it is scaled down', 3, 'n1', ['redelivered']],
])('an acknowledged message comes again after a stop of %s', async (_, size, server, symptoms) => {
  const disturbances = new Disturbances();
  const { stream, monitor } = await afterFaults({ num_replicas: size }, {}, { disturbances });
  const { ledger, consumers } = stream;
  const data = ledger.payloadOf(ledger.add('S', 16, 0));
  const fields = { subject: 'S', data, headers: undefined, seq: 1, deliverySeq: 1, nak: vi.fn() };
  const delivery = {
    ...fields,
    timestamp: 0n,
    pulledMs: Infinity,
    ack: () => Promise.resolve(true),
  };
  stream.observe(monitor);
  consumers[0]!.worker.take(delivery);
  await expect.poll(() => consumers[0]!.confirmed).toBe(1);
  const exitMs = Date.now();
  disturbances.exit(server, exitMs);
  await expect.poll(() => Date.now()).toBeGreaterThan(exitMs);
  await stream.update({ num_replicas: 1 }, monitor);
  consumers[0]!.worker.take({ ...delivery, deliverySeq: 2 });
  const found = await consumers[0]!.audit(NOTHING);
  expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('the redeliveries of a backlog are no progress of other messages', async () => {
  const { stream } = await afterFaults({});
  const [worker, message] = [stream.consumers[0]!, stream.ledger.add('S', 16, 0)];
  const data = stream.ledger.payloadOf(message);
  const fields = { subject: 'S', data, headers: undefined, seq: 1, timestamp: 0n, pulledMs: 0 };
  const ack = vi.fn();
  worker.worker.withhold(() => [message]);
  for (const deliverySeq of [1, 2])
    worker.worker.take({ ...fields, deliverySeq, ack, nak: vi.fn() });
  expect(ack).not.toHaveBeenCalled();
  expect(worker.worker.redeliveries['the ack wait']).toEqual([]);
});

it('a stream without limits is asked for a message that no acknowledgement names', async () => {
  const { stream, monitor, admin } = await afterFaults({});
  const copy = { ...monitor.copiesOf('S').get('n1')!, first: 1, last: 1 };
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map([['n1', copy]]));
  const [subject, payload] = [Buffer.from('S'), Buffer.from('foreign')];
  admin.messageAt = (_, seq) =>
    Promise.resolve({ seq, timestamp: 0n, subject, payload, headers: Buffer.alloc(0) });
  stream.observe(monitor);
  await expect.poll(() => [...stream.watch.strays]).toEqual([[1, null]]);
});

it.each([
  ['skipped its last message', 0, undefined],
  ['stored its last message', 1, 'behind'],
])('the followers of an empty mirror whose leader %s', async (_, messages, symptom) => {
  const { stream: origin } = await afterFaults({});
  const config = { name: 'M', mirror: { name: 'S' }, num_replicas: 2 };
  const cluster = { leader: 'n1', replicas: [{ name: 'n2' }] };
  const state = { messages: 0, bytes: 0, first_seq: 10, last_seq: 9 };
  const info = { config, cluster, state, created: new Date(0).toISOString() };
  const admin = { streamInfo: () => Promise.resolve(info) } as unknown as JetStreamAdmin;
  const streams = [{ config }];
  const plan = planExplicit({ version: 1, name: 'a', streams, faults: [] }, false).streams.at(-1)!;
  const mirror = new TestedStream({ plan, position: 1, origins: [origin], admin, ...SHARED });
  origin.publisher.markers = [{ ...origin.ledger.add('S', 16, 0), seq: 9 }];
  mirror.watch.sightings.set('n1', [{ first: 9, last: 9, messages, atMs: 0 }]);
  const copies = new Map([
    ['n1', { config, last: 9, messages: 0 }],
    ['n2', { config, last: 4, messages: 0 }],
  ]);
  const monitor = {
    lateMs: 0,
    furthest: () => ({ last: 0 }),
    copiesOf: () => copies,
  } as unknown as ClusterMonitor;
  const { signal } = new AbortController();
  const recovery = new Recovery(mirror, {
    admin,
    monitor,
    stallAtMostMs: { copies: 0, others: 0 },
    signal,
  });
  expect((await recovery.replicas.catchUp())?.symptom).toBe(symptom);
});

describe('a series after the faults', () => {
  async function refusing(
    isRefused: (nth: number) => boolean,
    stallAtMostMs: number,
  ): Promise<[Obstacle | null, number]> {
    const { stream, recovery } = await afterFaults({}, {}, { stallAtMostMs });
    const { ledger, publisher } = stream;
    vi.spyOn(publisher, 'publish').mockImplementation((subject, size) => {
      const message = ledger.add(subject, size, 0);
      if (!isRefused(message.id)) ledger.acknowledge(message, message.id + 1);
      return Promise.resolve(message);
    });
    return [await recovery.series(), ledger.messages.length];
  }

  it.concurrent.each([5, 20, 100, 300])(
    'finds that one message in %i is refused',
    async (every) => {
      const [obstacle] = await refusing((nth) => nth % every === every - 1, 0);
      expect(obstacle).toMatchObject({ symptom: 'unavailable', amount: Math.ceil(1_000 / every) });
    },
  );

  it.concurrent.each([
    [[], 300],
    [[0], 1_020],
  ])(
    'with the refusals %j passes after %i messages',
    async (refused: number[], count) => {
      expect(await refusing((nth) => refused.includes(nth), 60_000)).toEqual([null, count]);
    },
    60_000,
  );
});

it.concurrent.each([
  [Infinity, []],
  [10, ['unavailable']],
  [50, ['unavailable']],
])('a workload of which every %dth step fails after the faults', async (every, symptoms) => {
  const { stream, recovery } = await afterFaults({});
  let steps = 0;
  const step = (): Promise<string | null> => Promise.resolve(++steps % every === 0 ? 'no' : null);
  Object.assign(stream, { workloads: new Map([['batches', { load: { step } }]]) });
  expect((await recovery.stepSeries()).map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('a proof outlasts the wait for something else', async () => {
  const { recovery } = await afterFaults({}, {}, { stallAtMostMs: 60_000 });
  const first = [{ symptom: 'skipped', isFinal: true }, { symptom: 'behind' }];
  const client = { confirmed: 0, audit: vi.fn().mockReturnValueOnce(first).mockReturnValue([]) };
  expect(await recovery.audit(NOTHING, [client])).toEqual([first[0]]);
});

it.each([
  ['vanished', [UNCONFIRMED]],
  ['behind', []],
])('what was %s at one look and right at the next leaves %j', async (symptom, topics) => {
  const { stream, recovery } = await afterFaults({}, {}, { stallAtMostMs: 60_000 });
  const audit = vi.fn().mockReturnValueOnce([{ symptom }]).mockReturnValue([]);
  expect(await recovery.audit(NOTHING, [{ confirmed: 0, audit }])).toEqual([]);
  expect(stream.untested).toEqual(topics);
});

it('a stall leaves out only the series of its own workload', async () => {
  const { stream, recovery } = await afterFaults({});
  const client = { load: { step: () => Promise.resolve('no') } };
  Object.assign(stream, {
    workloads: new Map(['batches', 'rollups'].map((name) => [name, client])),
  });
  expect(await recovery.stepSeries(['batches'])).toMatchObject([{ parts: ['rollups'] }]);
});

it('a workload that has failed once needs a longer series', async () => {
  const { stream, recovery } = await afterFaults({}, {}, { stallAtMostMs: 60_000 });
  let steps = 0;
  const step = (): Promise<string | null> => Promise.resolve(++steps === 1 ? 'no' : null);
  Object.assign(stream, { workloads: new Map([['batches', { load: { step } }]]) });
  expect([await recovery.stepSeries(), steps]).toEqual([[], 201]);
});

it.each([
  ['the leader', 'n1', 'lingering'],
  ['a follower', 'n2', 'lingering'],
  ['no replica', '', undefined],
])('%s keeps a message long after its time to live', async (_, keeper, symptom) => {
  const { stream, recovery, monitor } = await afterFaults({}, {}, { stallAtMostMs: 600_000 });
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map());
  Object.assign(stream, { clients: [{ isSpent: () => true, overdueMs: () => 0 }] });
  recovery.replicas.servers = ['n1', 'n2'];
  const held = new Map([[1, stream.ledger.add('S', 16, 0)]]);
  const copies = recovery.replicas.servers.map((server) => ({ server, held }));
  const read: ReadCopy = (server) => Promise.resolve(server === keeper ? held : new Map());
  const [found] = await recovery.replicas.cleanUp({ held, copies } as unknown as Seen, read);
  expect(found?.symptom).toBe(symptom);
});

it.each([
  ['n2', 'n2 keeps 1 message beyond its time'],
  ['', undefined],
])('replicas report the same count, and "%s" keeps a spent message', async (keeper, text) => {
  const { stream, monitor, admin } = await afterFaults({});
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map());
  Object.assign(stream, { clients: [{ isSpent: () => true }] });
  const [held, servers] = [new Map([[1, stream.ledger.add('S', 16, 0)]]), ['n1', 'n2']];
  const copies = servers.map((server) => ({ server, held, upTo: Infinity }));
  const read: ReadCopy = (server) => Promise.resolve(server === keeper ? held : new Map());
  const leftovers = new Leftovers(
    stream,
    { ...NOTHING, copies },
    { admin, monitor, servers, read },
  );
  expect((await leftovers.find())?.text).toBe(text);
});

it('a delete marker is a wrong message on a subject that a copy does not select', async () => {
  const { stream: origin } = await afterFaults(markersFor(5e9));
  const mirror = { name: 'S', filter_subject: 's.a' };
  const { stream } = await afterFaults({ mirror }, {}, { origin });
  const subjects = ['s.a', 's.b'].map((subject) => origin.ledger.add(subject, 16, 0).subject);
  const headers = [[MARKER_HEADER, 'MaxAge']] as const;
  const marker = { seq: 3, timestamp: 0n, payload: Buffer.alloc(0), headers };
  expect(subjects.map((subject) => stream.identify({ ...marker, subject }))).toEqual([
    undefined,
    null,
  ]);
});

it('a delete marker is a wrong message in a copy, before its subject can have expired', async () => {
  const { stream: origin } = await afterFaults(markersFor(5e9));
  const { stream } = await afterFaults({ sources: [{ name: 'S' }] }, {}, { origin });
  origin.ledger.add('S', 16, Date.now());
  origin.ledger.add('other', 16, 0);
  const headers = [[MARKER_HEADER, 'MaxAge']] as const;
  const marker = { seq: 2, timestamp: 0n, subject: 'S', payload: Buffer.alloc(0), headers };
  expect(stream.identify(marker)).toBeNull();
  origin.ledger.add('S', 16, 0);
  expect(stream.identify(marker)).toBeUndefined();
});

it('a server outside the group of a stream has no copy to forget', async () => {
  const { watch } = (await afterFaults({})).stream;
  const report = { first: 1, last: 1, messages: 1 };
  const left = { last: 1, atMs: 20 };
  watch.sightings.set('n2', [
    { ...report, atMs: 10, left },
    { ...report, atMs: 30 },
  ]);
  expect([5, 15, 25, 35].filter((atMs) => watch.mayHold('n2', atMs))).toEqual([15, 35]);
  expect(watch.mayHold('n3', 15)).toBe(false);
});

it('a delete marker is a wrong message under an acknowledged sequence', async () => {
  const { stream } = await afterFaults(markersFor(5e9));
  stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), 1);
  const headers = [[MARKER_HEADER, 'MaxAge']] as const;
  const marker = { timestamp: 0n, subject: 'S', payload: Buffer.alloc(0), headers };
  expect([1, 2].map((seq) => stream.identify({ ...marker, seq }))).toEqual([null, undefined]);
});

it.concurrent.each([
  ['has expired', 20_000, 'lingering'],
  ['is new', 0, undefined],
])('a stream keeps a delete marker that %s', async (_, ageMs, symptom) => {
  const { stream, recovery, admin } = await afterFaults(markersFor(5e9));
  const timestamp = BigInt(Date.now() - ageMs) * 1_000_000n;
  const headers = [[MARKER_HEADER, 'MaxAge']] as const;
  stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), 1);
  stream.identify({ seq: 2, timestamp, subject: 'S', payload: Buffer.alloc(0), headers });
  admin.firstStored = (_, [seq]) => Promise.resolve(seq ?? null);
  recovery.replicas.servers = ['n1'];
  expect((await recovery.replicas.cleanUp(NOTHING, vi.fn()))[0]?.symptom).toBe(symptom);
});

it.concurrent.each<[string, Json, string[], string | undefined]>([
  ['delete markers', { subject_delete_marker_ttl: 5e9 }, ['n1', 'n2'], 'lingering'],
  ['a copy outside its group', {}, ['n1'], 'lingering'],
  ['neither', {}, ['n1', 'n2'], undefined],
])('two copies report different counts, with %s', async (_, config, servers, symptom) => {
  const { recovery, monitor } = await afterFaults(config);
  const counts = ['n1', 'n2'].map((server, messages) => [server, { last: 3, messages }] as const);
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map(counts) as never);
  recovery.replicas.servers = servers;
  expect((await recovery.replicas.cleanUp(NOTHING, vi.fn()))[0]?.symptom).toBe(symptom);
});

it.each<[string, Json, string[]]>([
  ['stays', { description: 'new' }, ['mirror_direct']],
  ['changes', { allow_direct: false }, []],
])("a mirror loses mirror_direct, while its origin's allow_direct %s", async (_, changes, keys) => {
  const { stream: origin, monitor } = await afterFaults({ allow_direct: true });
  const config = { name: 'M', mirror: { name: 'S' }, mirror_direct: true };
  const answer = (): Promise<Json> => Promise.resolve({ config });
  const admin = { createStream: answer, streamInfo: answer } as unknown as JetStreamAdmin;
  const streams = [{ config }];
  const plan = planExplicit({ version: 1, name: 'a', streams, faults: [] }, false).streams.at(-1)!;
  const mirror = new TestedStream({ plan, position: 1, origins: [origin], admin, ...SHARED });
  await mirror.create(new AbortController().signal);
  await origin.update(changes, monitor);
  expect(mirror.revisions.outdatedKeys({ config: { ...config, mirror_direct: false } })).toEqual(
    keys,
  );
});

it.each([
  [false, ['diverged']],
  [true, []],
])('a delete without an answer, which every replica has applied: %s', async (isAlike, symptoms) => {
  const disturbances = Object.assign(new Disturbances(), { areOn: true });
  const { stream, admin } = await afterFaults(
    { deny_purge: true },
    {},
    { disturbances, workloads: ['deletes'] },
  );
  const [message, client] = [stream.ledger.add('S', 16, 0), stream.workloads.get('deletes')!];
  stream.ledger.acknowledge(message, 2);
  admin.deleteMessage = () => Promise.reject(new Error('no answer'));
  await client.load!.step();
  const helds = [new Map(), new Map(isAlike ? [] : [[2, message]])];
  const copies = helds.map((held, at) => ({ server: `n${at + 1}`, held, upTo: Infinity }));
  expect((await client.audit({ ...NOTHING, copies })).map(({ symptom }) => symptom)).toEqual(
    symptoms,
  );
});

it('after the faults, a purge that has failed is repeated, and not replaced by one of nothing', async () => {
  const { stream, admin } = await afterFaults(
    { deny_delete: true },
    {},
    { workloads: ['deletes'] },
  );
  for (let seq = 2; seq < 9; seq++) stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), seq);
  admin.purge = (_, what) =>
    'seq' in what && what.seq > 2 ? Promise.reject(new Error('refused')) : Promise.resolve(0);
  const client = stream.workloads.get('deletes')!;
  await client.audit({
    ...NOTHING,
    held: new Map(stream.ledger.messages.map((each) => [each.seq!, each])),
  });
  for (let left = 10; left > 0; left--) expect(await client.load!.step()).toBe('refused');
});

it.each<[string, (disturbances: Disturbances) => void, boolean]>([
  ['no fault', () => undefined, false],
  ['a partition', (disturbances) => disturbances.hold('cut', 0), true],
  ['a restart', (disturbances) => disturbances.exit('n1', Date.now()), true],
])('with %s, a delete that finds nothing can have removed it', async (_, disturb, isReleased) => {
  const disturbances = Object.assign(new Disturbances(), { areOn: true });
  const { stream, admin } = await afterFaults(
    { deny_purge: true },
    {},
    { disturbances, workloads: ['deletes'] },
  );
  const message = stream.ledger.add('S', 16, 0);
  stream.ledger.acknowledge(message, 2);
  admin.deleteMessage = () => {
    disturb(disturbances);
    return Promise.resolve(false);
  };
  await stream.workloads.get('deletes')!.load!.step();
  expect(stream.releasedMs(2, message) < Infinity).toBe(isReleased);
});

it.each<[Json, Json[], boolean]>([
  [{}, [], false],
  [{ max_msgs: 5 }, [], true],
  [{}, [{ max_msgs: 5 }], true],
  [{ max_msgs: 5 }, [{ max_consumers: 2 }], false],
])('%j with the updates %j is read during the run: %s', async (config, updates, isRead) => {
  expect((await afterFaults(config)).stream.needsTail(updates)).toBe(isRead);
});

it('an update leaves out the changes of an earlier one that was refused', async () => {
  const { stream, monitor, admin } = await afterFaults({});
  const refusal = new LockstepError('originRefused', 'no', { apiError: 10_051 });
  const update = vi.spyOn(admin, 'updateStream').mockRejectedValueOnce(refusal);
  await stream.update({ allow_msg_ttl: true }, monitor);
  await stream.update({ description: 'later' }, monitor);
  expect(update.mock.lastCall).toEqual([{ name: 'S', description: 'later' }]);
});

it('an update keeps the changes of an earlier one that got no answer', async () => {
  const { stream, monitor, admin } = await afterFaults({});
  const update = vi.spyOn(admin, 'updateStream').mockRejectedValueOnce(new Error('no answer'));
  await stream.update({ allow_msg_ttl: true }, monitor);
  await stream.update({ description: 'later' }, monitor);
  expect(update.mock.lastCall).toMatchObject([{ allow_msg_ttl: true, description: 'later' }]);
});

const TTL = { retention: 'limits', allow_msg_ttl: true, subjects: ['S.*'] };

it.concurrent.each<[string, Json, Json, number, number, string | undefined]>([
  ['its limits never changed', {}, { description: 'new' }, 2, 0, 'lingering'],
  ['its limits have changed', {}, { max_msgs: -1 }, 2, 0, undefined],
  ['one keeps more than was read', {}, { max_msgs: -1 }, 3, 0, 'lingering'],
  ['one lacks what nothing can have removed', {}, { max_msgs: -1 }, 2, Infinity, 'lingering'],
  ['a limit meets a time to live', TTL, { description: 'new' }, 2, 0, undefined],
  ['its limit only refuses', { ...TTL, discard: 'new' }, {}, 2, 0, 'lingering'],
  ['a time to live meets no limit', { ...TTL, max_msgs: -1 }, {}, 2, 0, 'lingering'],
])(
  'replicas with different numbers of messages, if %s',
  async (_, own, changes, messages, goneMs, symptom) => {
    const config = { retention: 'interest', max_msgs: 1, ...own };
    const workloads: WorkloadName[] = 'allow_msg_ttl' in own ? ['timeToLive'] : [];
    const { stream, recovery, monitor } = await afterFaults(config, {}, { workloads });
    await stream.update(changes, monitor);
    vi.spyOn(stream.consumers[0]!.worker.deliveries, 'ackedMs').mockReturnValue(Infinity);
    const held = new Map([2, 3].map((seq) => [seq, stream.ledger.add('S', 16, 0)]));
    const counts = [
      ['n1', { last: 3, messages }],
      ['n2', { last: 3, messages: 1 }],
    ] as const;
    vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map(counts) as never);
    vi.spyOn(monitor, 'furthest').mockReturnValue(counts[0][1]);
    recovery.replicas.servers = ['n1', 'n2'];
    const removedMs = (seq: number): number => (seq === 2 ? goneMs : Infinity);
    const seen = {
      ...NOTHING,
      held,
      copies: [{ server: 'n1', held }],
      removedMs,
    } as unknown as Seen;
    expect((await recovery.replicas.cleanUp(seen, vi.fn()))[0]?.symptom).toBe(symptom);
  },
);

it('an unanswered message without a sequence excuses nothing that a follower keeps', async () => {
  const { stream, recovery, monitor } = await afterFaults({ retention: 'interest', max_msgs: 9 });
  await stream.update({ max_msgs: -1 }, monitor);
  vi.spyOn(stream.consumers[0]!.worker.deliveries, 'ackedMs').mockReturnValue(0);
  stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), 1);
  stream.ledger.add('S', 16, 0);
  const counts = new Map([0, 1].map((messages) => [`n${messages + 1}`, { last: 1, messages }]));
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(counts as never);
  vi.spyOn(monitor, 'furthest').mockReturnValue(counts.get('n2')!);
  recovery.replicas.servers = ['n1', 'n2'];
  const seen = { ...NOTHING, copies: [{ server: 'n1', held: new Map(), upTo: Infinity }] };
  expect((await recovery.replicas.cleanUp(seen, vi.fn()))[0]?.symptom).toBe('lingering');
});

describe('a consumer whose stream has expired', () => {
  type Delivery = Pick<Msg, 'subject' | 'data' | 'headers'>;
  const MARKERS = markersFor(1e9);
  const marked = headers();
  marked.set(MARKER_HEADER, 'MaxAge');
  const empty = { subject: 'S', data: Buffer.alloc(0) };
  const other = { subject: 'S', data: Buffer.from('other') };

  it.each<[string, Json, (fresh: Delivery) => Delivery[], string[]]>([
    ['a new message', {}, (fresh) => [fresh], []],
    ['nothing', {}, () => [], ['undelivered']],
    ['a message that nobody published', {}, (fresh) => [fresh, other], ['changed']],
    ['one on another subject', {}, (fresh) => [fresh, { ...fresh, subject: 'T' }], ['changed']],
    ['an empty message', MARKERS, (fresh) => [fresh, empty], ['changed']],
    ['a delete marker', MARKERS, (fresh) => [fresh, { ...empty, headers: marked }], []],
    [
      'a marker with a body',
      MARKERS,
      (fresh) => [fresh, { ...other, headers: marked }],
      ['changed'],
    ],
    [
      'a marker that is not due',
      {},
      (fresh) => [fresh, { ...empty, headers: marked }],
      ['changed'],
    ],
  ])('and that delivers %s', async (_, config, deliveriesOf, symptoms) => {
    const { stream, recovery } = await afterFaults(config);
    const { ledger, publisher, consumers } = stream;
    vi.spyOn(publisher, 'mark').mockResolvedValue(true);
    // The worker wants the first two again.
    const [ignored, refused, old, fresh] = [0, 0, 0, Date.now()].map((atMs) => {
      return { subject: 'S', data: ledger.payloadOf(ledger.add('S', 16, atMs)) };
    });
    const rest = {
      seq: 1,
      timestamp: 0n,
      deliverySeq: 1,
      pulledMs: 0,
      ack: () => Promise.resolve(true),
      nak: vi.fn(),
    };
    for (const delivery of [ignored!, refused!, old!, ...deliveriesOf(fresh!)])
      consumers[0]!.worker.take({ headers: undefined, ...rest, ...delivery });
    expect((await recovery.audit(NOTHING)).map(({ symptom }) => symptom)).toEqual(symptoms);
  });
});

it.each<[Json, Json, string[]]>([
  [{ metadata: { team: 'a' } }, { metadata: { '_nats.ver': '3' } }, ['metadata']],
  [{ metadata: { team: 'a' } }, { metadata: { team: 'a', old: 'b' } }, ['metadata']],
  [
    { consumer_limits: { max_ack_pending: 5 } },
    { consumer_limits: { max_ack_pending: 9 } },
    ['consumer_limits'],
  ],
  [
    { republish: { src: '>', dest: '>' }, subject_transform: { src: 'a.>', dest: 'b.>' } },
    { republish: { src: 'b.>', dest: 'b.>' }, subject_transform: { src: 'a.>', dest: 'b.>' } },
    [],
  ],
  [{ republish: { dest: 'out.>' } }, { republish: { src: '>', dest: 'out.>' } }, []],
])('%j is confirmed and kept as %j', (sent, answer, keys) => {
  expect(changedKeys(answer, sent, answer)).toEqual(keys);
});

it.each<[string, maxDeliver: number, parts: string[]]>([
  ['is open', -1, ['max_ack_pending']],
  ['has many deliveries left', 100, ['max_ack_pending']],
  ['can be used up', 2, []],
])(
  'a second message comes under a max_ack_pending of 1, while the first %s',
  async (_, maxDeliver, parts) => {
    const consumer = { max_ack_pending: 1, max_deliver: maxDeliver };
    const { stream } = await afterFaults({}, {}, { consumer });
    const { ledger, consumers } = stream;
    // The worker wants the first one again.
    for (const seq of [1, 2]) {
      const message = ledger.add('S', 16, Date.now());
      ledger.acknowledge(message, seq);
      consumers[0]!.worker.take({
        subject: 'S',
        data: ledger.payloadOf(message),
        headers: undefined,
        seq,
        timestamp: 0n,
        deliverySeq: seq,
        pulledMs: 0,
        ack: () => Promise.resolve(true),
        nak: vi.fn(),
      });
    }
    const exceeded = consumers[0]!.checks
      .wrongDeliveries(NOTHING)
      .filter(({ symptom }) => symptom === 'exceeded');
    expect(exceeded.flatMap((each) => each.parts)).toEqual(parts);
  },
);

describe('a delete marker that was stored at 10 s', () => {
  const mark = (stream: TestedStream, seq: number, subject: string): unknown => {
    stream.ledger.add(subject, 16, 0).seq = 0;
    return stream.identify({
      seq,
      subject,
      timestamp: 10_000_000_000n,
      payload: Buffer.alloc(0),
      headers: [[MARKER_HEADER, 'MaxAge']],
    });
  };

  it.each([
    [2e9, 11_750],
    [2.9e9, 11_750],
  ])('with a life of %i ns has to stay until %i ms', async (life, untilMs) => {
    const { stream } = await afterFaults(markersFor(life));
    mark(stream, 2, 'S');
    expect([...markerEndsMs(stream)]).toEqual([[2, untilMs]]);
  });

  it.each([
    [{}, Infinity],
    [{ allow_msg_ttl: true }, 11_750],
  ])('in a mirror with %j has to stay until %d ms', async (config, untilMs) => {
    const { stream: origin } = await afterFaults(markersFor(2e9));
    const { stream } = await afterFaults({ mirror: { name: 'S' }, ...config }, {}, { origin });
    mark(stream, 2, 'S');
    expect([...markerEndsMs(stream)]).toEqual([[2, untilMs]]);
  });

  it.each<[string, (stream: TestedStream) => unknown, number[]]>([
    ['a later marker on its subject', (stream) => mark(stream, 3, 'S'), [3]],
    ['a later marker on another', (stream) => mark(stream, 3, 'T'), [2, 3]],
    ['an earlier message', ({ ledger }) => ledger.acknowledge(ledger.add('S', 16, 0), 1), [2]],
    ['a later message', ({ ledger }) => ledger.acknowledge(ledger.add('S', 16, 0), 3), []],
    ['an unanswered message', ({ ledger }) => ledger.add('S', 16, 0), []],
  ])('and %s', async (_, add, staying) => {
    const { stream } = await afterFaults(markersFor(2e9));
    mark(stream, 2, 'S');
    add(stream);
    expect([...markerEndsMs(stream).keys()]).toEqual(staying);
  });
});

it('a message that the leader keeps does not hide those that a follower keeps', async () => {
  const { stream, recovery, monitor, admin } = await afterFaults({});
  const counts = [1, 9].map((messages, at) => [`n${at + 1}`, { last: 9, messages }] as const);
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map(counts) as never);
  Object.assign(stream, { clients: [{ isSpent: () => true }] });
  admin.firstStored = (_, [seq]) => Promise.resolve(seq ?? null);
  recovery.replicas.servers = ['n1', 'n2'];
  const held = new Map([[1, stream.ledger.add('S', 16, 0)]]);
  const [found] = await recovery.replicas.cleanUp({ ...NOTHING, held }, vi.fn());
  expect(found).toMatchObject({
    symptom: 'lingering',
    amount: 10,
    parts: ['spent messages', 'replicas'],
  });
});

it('a clean-up that gets no response does not hide what has outlived max_age', async () => {
  const { recovery } = await afterFaults({});
  const expired = {
    symptom: 'lingering',
    amount: 1,
    parts: ['max_age'],
    isFinal: true,
    text: 'old',
  } as const;
  vi.spyOn(Leftovers.prototype, 'findExpired').mockResolvedValueOnce(expired);
  vi.spyOn(Leftovers.prototype, 'find').mockRejectedValue(new LockstepError('timeout', 'late'));
  recovery.replicas.servers = ['n1'];
  const found = await recovery.replicas.cleanUp(NOTHING, vi.fn()).finally(vi.restoreAllMocks);
  expect(found.map(({ symptom }) => symptom)).toEqual(['lingering', 'unavailable']);
});

it('a stream has to take the sizes that an update has allowed', async () => {
  const { stream, monitor } = await afterFaults({ max_msg_size: 200 });
  await stream.update({ max_msg_size: 8_192 }, monitor);
  expect(new Room(stream).sizeMax).toBe(8_192);
});

it.each<[Json, Json | null]>([
  [{ max_msg_size: 2 ** 20 }, null],
  [{ max_msg_size: 1_024 }, { max_msg_size: -1 }],
  [{ discard: 'new', max_bytes: 2 ** 30 }, null],
  [
    { discard: 'new', max_msgs: 50_000 },
    { max_msgs: -1, max_bytes: -1 },
  ],
])('%j is lifted by %j', async (limits, lifts) => {
  expect(new Room((await afterFaults(limits)).stream).lifts).toEqual(lifts);
});

it.each([
  [61, 1],
  [1, undefined],
])('a copy keeps a message of %i s with a max_age of a minute', async (ageS, amount) => {
  const { stream, monitor, admin } = await afterFaults({ max_age: 60e9 });
  const atMs = Date.now() - 1_000 * ageS;
  const held = new Map([[1, stream.ledger.add('S', 16, atMs)]]);
  const state = { first: 1, last: 1, messages: 1 };
  stream.watch.sightings.set('n1', [{ ...state, atMs }]);
  Object.assign(monitor, { copiesOf: () => new Map([['n1', state]]) });
  const seen = { ...NOTHING, copies: [{ server: 'n1', held, upTo: Infinity }] };
  const read = (): Promise<typeof held> => Promise.resolve(held);
  const leftovers = new Leftovers(stream, seen, { admin, monitor, servers: ['n1'], read });
  expect((await leftovers.findExpired())?.amount).toBe(amount);
});

it('the steps after the load count toward a stall', async () => {
  const { stream, recovery } = await afterFaults({});
  const step = (): Promise<string> => Promise.resolve('store is closed');
  Object.assign(stream, { workloads: new Map([['batches', { load: { step } }]]) });
  await recovery.steps();
  expect(stream.steps.get('batches')![0]).toMatchObject({ failure: 'store is closed' });
});

it.each([
  [true, 'stuck'],
  [false, undefined],
])(
  'before a lift, a mirror lacks a message; its origin with limits holds it: %s',
  async (holds, symptom) => {
    const { stream: origin } = await afterFaults({ max_age: 1e8 });
    origin.ledger.acknowledge(origin.ledger.add('S', 16, Date.now()), 1);
    const config = { mirror: { name: 'S' }, max_msg_size: 1_024 };
    const { recovery, admin } = await afterFaults(config, {}, { origin });
    Object.assign(admin, {
      messageAt: (name: string) => Promise.resolve(name === 'S' && holds ? {} : null),
    });
    expect((await recovery.replicas.inspect())?.symptom).toBe(symptom);
  },
);

it('a later message that was due first does not hide one that outlives its time', async () => {
  const { stream, monitor, admin } = await afterFaults({});
  const [long, short] = [stream.ledger.add('S', 16, 0), stream.ledger.add('S', 16, 0)];
  const due = new Set([short]);
  const overdueMs = (message: Published): number => (due.has(message) ? 0 : Infinity);
  Object.assign(stream, { clients: [{ isSpent: () => true, overdueMs }] });
  const kept = new Map([[1, long]]);
  const copies = [{ server: 'n1', held: new Map(kept).set(2, short), upTo: Infinity }];
  const options = { admin, monitor, servers: ['n1'], read: () => Promise.resolve(kept) };
  const leftovers = new Leftovers(stream, { ...NOTHING, copies }, options);
  expect((await leftovers.find())?.isFinal).toBeUndefined();
  due.add(long);
  expect(await leftovers.find()).toMatchObject({ symptom: 'lingering', isFinal: true });
});

it('a stream that stores messages and acknowledges none has stalled', async () => {
  const { stream, recovery, monitor } = await afterFaults({});
  const copy = { ...monitor.copiesOf('S').get('n1')! };
  vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map([['n1', copy]]));
  vi.spyOn(stream.publisher, 'mark').mockImplementation(() => Promise.resolve(++copy.last > 4));
  expect(await recovery.open()).toMatchObject({ symptom: 'unavailable' });
});

it('a delivery without a sequence is changed', async () => {
  const { stream, recovery } = await afterFaults({});
  stream.consumers[0]!.worker.take(null);
  expect(await recovery.proofs(NOTHING)).toMatchObject([{ symptom: 'changed', amount: 1 }]);
}, 60_000);

it('a consumer owes a message that came after the reading, and that its worker wants again', async () => {
  const { stream } = await afterFaults({});
  const data = stream.ledger.payloadOf(stream.ledger.add('S', 16, Date.now()));
  const rest = { headers: undefined, timestamp: 0n, pulledMs: 0, ack: vi.fn(), nak: vi.fn() };
  stream.consumers[0]!.worker.take({ subject: 'S', data, seq: 1, deliverySeq: 1, ...rest });
  const [found] = await stream.consumers[0]!.audit(NOTHING);
  expect(found).toMatchObject({ symptom: 'undelivered', amount: 1 });
});

it.each([
  [{}, []],
  [{ isRejected: true }, ['misreported']],
  [{ headers: { 'Nats-Msg-Id': 'a' } }, ['misreported']],
])(
  'a last sequence is one too high, beside an unacknowledged message with %j',
  async (fields, symptoms) => {
    const { stream } = await afterFaults({});
    stream.ledger.acknowledge(stream.ledger.add('S', 16, 0), 1);
    Object.assign(stream.ledger.add('S', 16, 0), fields);
    stream.watch.sightings.set('n1', [{ first: 1, last: 2, messages: 1, bytes: 0, atMs: 1 }]);
    expect(beyondLedger(stream, ['n1'], SHARED.disturbances).map(({ symptom }) => symptom)).toEqual(
      symptoms,
    );
  },
);

it.each([
  [0, false],
  [3_600e9, false],
  [1e9, true],
])('with a max_age of %i ns, a marker can follow a message after 2 s: %s', async (ns, may) => {
  const { stream } = await afterFaults({ subject_delete_marker_ttl: 1e9, max_age: ns });
  stream.ledger.add('S', 16, Date.now() - 2_000);
  expect(stream.mayHoldMarkers).toBe(may);
});

it.each([
  [{ max_age: 3_600e9 }, 1_000, false],
  [{ subject_delete_marker_ttl: 0 }, 1_000, false],
  [{ max_age: 3_600e9 }, 8_000, true],
])('a max_age of 8 s with markers meets %j after %i ms', async (changes, afterMs, may) => {
  const config = { name: 'S', subject_delete_marker_ttl: 1e9, max_age: 8e9 };
  const { stream } = await afterFaults(config);
  const fromMs = Date.now() - 60_000;
  stream.ledger.add('S', 16, fromMs);
  vi.spyOn(stream, 'periods').mockReturnValue([
    { facts: factsOfConfig(config), fromMs, untilMs: fromMs + afterMs },
    {
      facts: factsOfConfig({ ...config, ...changes }),
      fromMs: fromMs + afterMs,
      untilMs: Date.now(),
    },
  ]);
  expect([stream.mayHoldMarkers, stream.mayHaveMarkedByAge]).toEqual([may, may]);
});

it.each([
  ['is full', 1e9, 5, true],
  ['always had room', 1e9, 4, false],
  ['lets nothing expire', 0, 5, false],
])('a stream that %s can have refused a marker: %i, %i, %s', async (_, ageNs, messages, may) => {
  const limits = { discard: 'new', max_msgs: 5, max_age: ageNs };
  const { stream } = await afterFaults({ subject_delete_marker_ttl: 1e9, ...limits });
  for (let count = 0; count < 10; count++) stream.ledger.add('S', 16, Date.now() - 2_000);
  stream.watch.sightings.set('n1', [{ atMs: 0, first: 1, last: messages, messages }]);
  expect(new Room(stream).mayBeStuck).toBe(may);
});

it('a mirror knows the markers of its origin, and has to keep their subjects', async () => {
  const { stream: origin } = await afterFaults({
    subjects: ['a', 'b'],
    ...markersFor(1e9),
  });
  const { stream } = await afterFaults({ mirror: { name: 'S' } }, {}, { origin });
  for (const subject of ['a', 'b']) origin.ledger.add(subject, 16, 0);
  const headers = [['Nats-Marker-Reason', 'MaxAge']] as const;
  const marker = { seq: 3, subject: 'a', timestamp: 0n, payload: new Uint8Array(), headers };
  origin.identify(marker);
  expect([...stream.knownMarkers]).toEqual([[3, { subject: 'a' }]]);
  expect(stream.identify({ ...marker, subject: 'b' })).toBeNull();
  expect(stream.identify({ ...marker, subject: 'b', timestamp: 5n })).toBeNull();
  expect(stream.identify(marker)).toBeUndefined();
  const filtered = await afterFaults(
    { mirror: { name: 'S', filter_subject: 'b' } },
    {},
    { origin },
  );
  expect(filtered.stream.identify({ ...marker, subject: 'b' })).toBeNull();
});

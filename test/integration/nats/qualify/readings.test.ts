/** No step after the faults may hide what a reading has shown, or keep a later one from showing more. */
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { getOrInsert } from '../../../../src/base/collections.js';
import { LockstepError } from '../../../../src/base/errors.js';
import { numberOf, objectOf, type Json } from '../../../../src/base/json.js';
import { passes } from '../../../../src/io/waits.js';
import { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';
import { JetStreamApi } from '../../../../src/nats/jetstream/api.js';
import { NatsServer } from '../../../../src/nats/servers/server.js';
import { Doubts } from '../../../../src/qualify/doubts.js';
import { Inventory } from '../../../../src/qualify/inventory.js';
import type { Identify } from '../../../../src/qualify/ledger.js';
import { Publisher } from '../../../../src/qualify/publisher.js';
import { Recovery } from '../../../../src/qualify/recovery.js';
import { Replicas } from '../../../../src/qualify/replicas.js';
import { renderStreamsRun } from '../../../../src/qualify/report/run.js';
import { Room } from '../../../../src/qualify/room.js';
import { StreamCopies } from '../../../../src/qualify/stream-copies.js';
import { TestedStream } from '../../../../src/qualify/stream.js';
import {
  BACKLOG,
  CALM_WORK,
  CHANGED_BLOCKS,
  DRAINING,
  EMPTIED,
  INFO,
  SEVERAL_BLOCKS,
  UNCONFIRMED,
} from '../../../../src/qualify/untested.js';
import { StreamJudge } from '../../../../src/qualify/stream-judge.js';
import { StreamWatch } from '../../../../src/qualify/watch.js';
import { Worker } from '../../../../src/qualify/workloads/worker.js';
import { ClusterMonitor } from '../../../../src/testbed/monitor.js';
import { ACCOUNT } from '../../../../src/testbed/testbed.js';
import { onServers } from '../../../support/nats/runs.js';
import { runHarmed, SHOWN, type Harm } from './harmed.js';

afterEach(() => vi.restoreAllMocks());

const DRAINED_WITHIN_MS = 120_000;

const FAILED_STEP = {
  symptom: 'unavailable',
  amount: 1,
  parts: ['batches'],
  text: 'batches fails',
} as const;

/** What the readings of a stream make of its messages. Undefined: one is missing. */
function misread(stream: TestedStream): Identify {
  const { name, identify, ledger } = stream;
  let swaps = 0;
  return (found) => {
    const { seq } = found;
    if (name === 'LIFTED' && seq === 1 && new Room(stream).lifts !== null) return undefined;
    if (name === 'SWAPPED' && seq === 2 && swaps++ === 0) return ledger.messages[0];
    if (name === 'ONCE' && seq === 2 && swaps++ === 0) return undefined;
    if ((name === 'SERIES' && seq === 300) || (name === 'MIRROR' && seq === 1)) return undefined;
    return identify(found);
  };
}

onServers('the readings of a stream', () => {
  it('keep what an update or a wait repairs, and go on after a symptom', async () => {
    vi.spyOn(TestedStream.prototype, 'needsTail').mockImplementation(function (this: TestedStream) {
      Object.assign(this, { identify: misread(this) });
      return false;
    });
    vi.spyOn(Recovery.prototype, 'steps').mockResolvedValue([FAILED_STEP]);
    const streams = [
      { name: 'LIFTED', max_msg_size: 1_024 },
      { name: 'SWAPPED' },
      { name: 'SERIES' },
      { name: 'MIRROR', mirror: { name: 'SERIES' } },
    ].map((config) => ({ config }));
    const { summary } = await runHarmed({ servers: 1, streams });
    const found = summary.streams.map(({ name, symptom }) => [name, symptom]);
    expect(Object.fromEntries(found)).toEqual({
      LIFTED: 'lost',
      SWAPPED: 'duplicated',
      SERIES: 'lost',
      MIRROR: 'lost',
    });
  });

  it('name a loss that only one of them shows', async () => {
    vi.spyOn(TestedStream.prototype, 'needsTail').mockImplementation(function (this: TestedStream) {
      Object.assign(this, { identify: misread(this) });
      return false;
    });
    const { summary } = await runHarmed({ servers: 1, streams: [{ config: { name: 'ONCE' } }] });
    expect(summary.verdict, summary.streams[0]?.reasons.join()).toBe('held');
    expect(summary.notTestedByStream['ONCE']).toContain(UNCONFIRMED);
  });

  it('begin although each first connection times out, as after a standstill', async () => {
    const open = JetStreamAdmin.open.bind(JetStreamAdmin);
    let attempts = 0;
    vi.spyOn(JetStreamAdmin, 'open').mockImplementation((...given) =>
      // Those of the run itself, of its only server and of its consumers.
      ++attempts <= 6 && attempts % 2 === 1
        ? Promise.reject(new LockstepError('timeout', 'no server answered within 5s'))
        : open(...given),
    );
    const streams = [{ config: { name: 'S' }, consumers: ['books'] }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect([summary.verdict, summary.reasons]).toEqual(['held', []]);
  });

  it('do not blame a copy for what its origin refuses', async () => {
    const streams = [
      { name: 'FULL', max_msgs: 5, discard: 'new' },
      { name: 'MIRROR', mirror: { name: 'FULL' } },
      { name: 'ALL', sources: [{ name: 'FULL' }] },
    ].map((config) => ({ config }));
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.streams[0]!.refusedAsFull).toBeGreaterThan(0);
    expect(summary.streams.flatMap(({ reasons }) => reasons)).toEqual([]);
  });

  it('name a refusal while the blocks were filled', async () => {
    vi.spyOn(Publisher.prototype, 'fill').mockResolvedValueOnce(false);
    const streams = [{ config: { name: 'S' } }];
    const { summary } = await runHarmed({ servers: 1, fillBlocks: 1, streams });
    expect(summary.notTestedByStream['S']).toContain(CALM_WORK);
  });

  it('keep a wrong payload that any read has given once', async () => {
    const created = vi.spyOn(JetStreamAdmin.prototype, 'createStream');
    const getWrong: Harm = async (own) => {
      const admin = created.mock.contexts.at(-1) as JetStreamAdmin;
      const stored = { ...(await own.messageAt('S', 1))!, payload: Buffer.from('?') };
      for (const name of ['T', 'ALL']) admin.onMessage!(name, stored);
    };
    const streams = [{ name: 'S' }, { name: 'T' }, { name: 'ALL', sources: [{ name: 'S' }] }];
    const { summary } = await runHarmed(
      {
        servers: 1,
        streams: streams.map((config) => ({ config })),
      },
      getWrong,
    );
    expect(summary.streams.map(({ symptom }) => symptom)).toEqual([null, 'changed', 'changed']);
  });

  it('follow a load on both sides of a partition, and a series through each server', async () => {
    const publish = vi.spyOn(Publisher.prototype, 'publish');
    const { summary, events } = await runHarmed({
      streams: [{ config: { name: 'S', num_replicas: 3 } }],
      faults: [{ partition: 'isolate:leader', at: '100ms', for: '2s' }],
    });
    const ofCalls = (calls: typeof publish.mock.calls): number =>
      new Set(calls.flatMap(([, , route]) => route?.connection?.getServer() ?? [])).size;
    const { calls } = publish.mock;
    const sizes = [calls.slice(0, -420), calls.slice(-300)].map(ofCalls);
    expect([summary.verdict, ...sizes]).toEqual(['held', 3, 3]);
    expect(renderStreamsRun(summary, SHOWN)).toMatch(/partition n\d \| n\d n\d at .+ for \d/);
    expect(JSON.stringify(events)).toMatch(/"text":"n\d \| n\d n\d"/);
  });

  it('find a server whose clients do not reach new subjects of a stream', async () => {
    const { publish } = Publisher.prototype;
    vi.spyOn(Publisher.prototype, 'publish').mockImplementation(function (
      this: Publisher,
      subject,
      size,
      route,
    ) {
      const isLost = route?.connection?.info?.server_name === 'n2' && subject.includes('once');
      return publish.call(this, isLost ? 'nowhere' : subject, size, route);
    });
    const streams = [{ config: { name: 'S', subjects: ['s.*'] } }];
    const { summary } = await runHarmed({ streams, expect: { stallAtMost: '5s' } });
    expect(summary.streams[0]!.reasons).toEqual([
      expect.stringContaining('it does not take its load through n2'),
    ]);
  });

  it('name the blocks that were gone before a server had to recover them', async () => {
    const streams = ['KEPT', 'PURGED'].map((name) => ({ config: { name }, fillBlocks: 2 }));
    const faults = [
      { id: 'limit', update: { max_msgs: 1 }, stream: 'PURGED', at: '100ms' },
      { stop: 'r1', after: 'limit', restartAfter: '1ms' },
    ];
    const { untested } = await runHarmed({ servers: 1, streams, faults });
    const named = [...untested].filter(([, topics]) => topics.includes(SEVERAL_BLOCKS));
    expect(named.map(([name]) => name)).toEqual(['PURGED']);
  });

  it('read the messages that fill the blocks, and change those blocks after the faults', async () => {
    const streams = [
      { config: { name: 'KEYS', subjects: ['keys.>'], max_msgs_per_subject: 2 } },
      { config: { name: 'FULL', max_msgs: 9_000, discard: 'new' } },
      { config: { name: 'GONE', subjects: ['gone.>'], max_msgs_per_subject: 1, max_msgs: 20 } },
      { config: { name: 'FEWER', mirror: { name: 'KEYS' }, max_msgs_per_subject: 1 } },
      { config: { name: 'MORE', mirror: { name: 'KEYS' }, max_msgs_per_subject: 3 } },
    ];
    const tails = vi.spyOn(StreamWatch.prototype, 'tail');
    const fills = vi.spyOn(Publisher.prototype, 'fill');
    let folder: string;
    const sizes = new Map<string, number[]>();
    const watchFiles: Harm = async (_, signal) => {
      do
        for (const file of ['1.blk', '3.blk']) {
          const size = statSync(join(folder, file), { throwIfNoEntry: false })?.size;
          if (size !== undefined) getOrInsert(sizes, file, () => []).push(size);
        }
      while (await passes(50, signal));
    };
    const { summary, untested } = await runHarmed(
      { servers: 1, fillBlocks: 1, streams },
      watchFiles,
      ({ servers }) =>
        (folder = join(servers.servers[0]!.storeDir, `jetstream/${ACCOUNT}/streams/KEYS/msgs`)),
    );
    expect(summary.reasons).toEqual([]);
    expect(summary.blocks['KEYS']).toBe(1);
    expect(tails).toHaveBeenCalledBefore(fills);
    const first = sizes.get('1.blk')!;
    expect(first.at(-1)).toBeLessThan(first[0]! / 2);
    expect(sizes.has('3.blk')).toBe(true);
    const named = [...untested].filter(([, topics]) => topics.includes(CHANGED_BLOCKS));
    expect(named.map(([name]) => name)).toEqual(['FULL', 'GONE', 'MORE']);
  });

  it('count what they had found when a run ends early', async () => {
    // The second stream that comes to its last check ends the run, so both have been read.
    vi.spyOn(Replicas.prototype, 'expire')
      .mockResolvedValueOnce(null)
      .mockRejectedValue(new LockstepError('timeout', 'late'));
    const streams = [{ config: { name: 'S' }, consumers: ['books'] }, { config: { name: 'T' } }];
    const { summary } = await runHarmed(
      { servers: 1, streams, expect: { stallAtMost: '3s' } },
      (admin) => admin.deleteConsumer('S', 'books'),
    );
    expect(summary).toMatchObject({ verdict: 'violated', streams: [{ symptom: 'vanished' }] });
    expect(summary.reasons.map(({ text }) => text)).toEqual([
      'late',
      'the checks of 1 other stream were not finished',
    ]);
  });

  it('decide nothing if a server hangs after them', async () => {
    const polls = vi.spyOn(NatsServer.prototype, 'monitor');
    vi.spyOn(Replicas.prototype, 'expire').mockImplementation(() => {
      polls.mockRejectedValue(new LockstepError('timeout', 'no response'));
      return Promise.resolve(null);
    });
    const streams = [{ config: { name: 'IDLE' } }];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '5s' } });
    expect(summary).toMatchObject({
      verdict: 'inconclusive',
      reasons: [{ text: 'after the last reading, n1 gave no report for 5 s' }],
    });
  });

  it('decide nothing if a server does not list its consumers at the end', async () => {
    const lists = vi.spyOn(Inventory.prototype, 'infosOf');
    vi.spyOn(Replicas.prototype, 'expire').mockImplementation(() => {
      lists.mockRejectedValue(new LockstepError('timeout', 'n1 does not list its streams'));
      return Promise.resolve(null);
    });
    const streams = [{ config: { name: 'IDLE' }, consumers: ['books'] }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary).toMatchObject({
      verdict: 'inconclusive',
      streams: [{ doubts: ['after it was read, n1 does not list its streams'] }],
    });
  });

  it('name the content that could not be read before a limit was lifted', async () => {
    const early = vi.spyOn(StreamCopies.prototype, 'readEarly');
    early.mockImplementation(async function (this: StreamCopies) {
      return { ...(await this.read(null, { mayLag: true })), failures: ['n1 could not be read'] };
    });
    const streams = [{ config: { name: 'LIFTED', max_msg_size: 1_024 } }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.notTested.join()).toContain('the content within the limits');
  });

  it('end with the last checks, also after a symptom', async () => {
    vi.spyOn(Recovery.prototype, 'steps').mockResolvedValue([FAILED_STEP]);
    vi.spyOn(Replicas.prototype, 'expire').mockResolvedValue({
      symptom: 'lingering',
      amount: 1,
      parts: ['max_age'],
      text: 'old',
    });
    const { summary } = await runHarmed({ servers: 1, streams: [{ config: { name: 'IDLE' } }] });
    expect(summary.streams[0]!.reasons).toEqual(['batches fails', 'old']);
  });

  it.each<[string, object[], boolean]>([
    ['that was read', [], false],
    ['that it has acknowledged since', [], true],
    [
      'of a source, below its limit',
      [{ name: 'ALL', sources: [{ name: 'S' }], max_msgs: 50 }],
      false,
    ],
  ])('do not pass a stream that loses a message %s', async (_, copies, isNew) => {
    const observe = vi.spyOn(TestedStream.prototype, 'observe');
    const expire = vi.spyOn(Replicas.prototype, 'expire');
    let isHarmed = false;
    for (let left = copies.length; left > 0; left--) expire.mockResolvedValueOnce(null);
    expire.mockImplementation(() =>
      vi.waitUntil(() => isHarmed, { timeout: 120_000 }).then(() => null),
    );
    const harm: Harm = async (admin) => {
      await expect.poll(() => expire.mock.calls).toHaveLength(copies.length + 1);
      const { name, watch, publisher } = observe.mock.contexts[copies.length] as TestedStream;
      const state = async (): Promise<Json> => objectOf((await admin.streamInfo(name))['state']);
      if (isNew) await publisher.mark();
      await admin.deleteMessage(name, numberOf((await state())['last_seq']) - (isNew ? 0 : 1));
      const { messages, last_seq: last } = await state();
      const latest = (): unknown => watch.sightings.get('n1')!.slice(-2);
      await expect.poll(latest).toMatchObject([0, 1].map(() => ({ messages, last })));
      isHarmed = true;
    };
    const streams = [{ name: 'S' }, ...copies].map((config) => ({ config }));
    const { summary } = await runHarmed({ servers: 1, streams }, harm);
    expect(summary.streams.at(-1)!.reasons).toEqual(['n1 lost 1 message after it was read']);
  });

  it('keep what a workload has found before a limit was lifted', async () => {
    const update = vi.spyOn(TestedStream.prototype, 'update');
    const torn = {
      symptom: 'torn',
      amount: 1,
      parts: ['batches'],
      isFinal: true,
      text: 'torn',
    } as const;
    vi.spyOn(Recovery.prototype, 'proofs').mockImplementation((_, clients = []) =>
      Promise.resolve(clients.length > 0 && update.mock.calls.length === 0 ? [torn] : []),
    );
    const streams = [{ config: { name: 'S', max_msg_size: 1_024 }, workloads: ['messageIds'] }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.streams[0]!.reasons).toEqual(['torn']);
  });

  it.each([
    [null, 'it'],
    ['books', 'its consumer books'],
  ])(
    'do not pass what is deleted while others are checked (consumer: %s)',
    async (consumer, title) => {
      const done = { isRead: false, isDeleted: false };
      vi.spyOn(Replicas.prototype, 'expire').mockImplementation(async () => {
        done.isRead = true;
        await vi.waitUntil(() => done.isDeleted, { timeout: 120_000 });
        return null;
      });
      const observe = vi.spyOn(TestedStream.prototype, 'observe');
      const streams = [{ config: { name: 'IDLE' }, consumers: ['books'] }];
      const { summary } = await runHarmed({ servers: 1, streams }, async (admin) => {
        await vi.waitUntil(() => done.isRead, { timeout: 120_000 });
        await admin.deleteExisting('IDLE', consumer);
        const { length } = observe.mock.calls;
        await vi.waitUntil(() => observe.mock.calls.length > length + 2, { timeout: 120_000 });
        done.isDeleted = true;
      });
      const text = `${title} disappeared from n1 after it was checked`;
      expect(summary.streams[0]!.symptoms).toMatchObject([{ symptom: 'vanished', consumer, text }]);
    },
  );

  it('call a stream vanished that is deleted between its catch-up and its reading', async () => {
    const done = { isDue: false, isDeleted: false };
    const read: StreamCopies['read'] = Reflect.get(StreamCopies.prototype, 'read');
    vi.spyOn(StreamCopies.prototype, 'read').mockImplementation(async function (
      this: StreamCopies,
      ...given
    ) {
      done.isDue = true;
      await vi.waitUntil(() => done.isDeleted, { timeout: 120_000 });
      return await read.apply(this, given);
    });
    const observe = vi.spyOn(TestedStream.prototype, 'observe');
    const streams = [{ config: { name: 'S' } }];
    const { summary } = await runHarmed({ servers: 1, streams }, async (admin) => {
      await vi.waitUntil(() => done.isDue, { timeout: 120_000 });
      await admin.deleteStream('S');
      const { length } = observe.mock.calls;
      await vi.waitUntil(() => observe.mock.calls.length > length + 2, { timeout: 120_000 });
      done.isDeleted = true;
    });
    expect(summary.streams[0]).toMatchObject({ verdict: 'violated', symptom: 'vanished' });
  });

  it.each([-7, 7])(
    "compare the last sequence of a stream's info, if it is off by %i",
    async (offset) => {
      const read = vi.spyOn(StreamCopies.prototype, 'read');
      const info = vi.spyOn(JetStreamAdmin.prototype, 'streamInfo');
      info.mockImplementation(async function (this: JetStreamAdmin, name) {
        const answer = await JetStreamApi.prototype.streamInfo.call(this, name);
        const isReading = read.mock.settledResults.some(({ type }) => type === 'incomplete');
        const state = objectOf(answer['state']);
        const last = numberOf(state['last_seq']) + (isReading ? offset : 0);
        return { ...answer, state: { ...state, last_seq: last } };
      });
      const { summary } = await runHarmed({ servers: 1, streams: [{ config: { name: 'S' } }] });
      expect(summary.streams[0]!.symptoms).toMatchObject([{ symptom: 'misreported', amount: 7 }]);
    },
  );

  it('await a clean-up within the limits, unless the stream can refuse its own markers', async () => {
    const early = new Set<string>();
    const cleanUp = vi.spyOn(Replicas.prototype, 'cleanUp');
    const update = vi.spyOn(TestedStream.prototype, 'update');
    cleanUp.mockImplementation(({ copies }) => {
      const [message] = copies[0]!.held.values();
      const name = message?.subject ?? 'STUCK';
      if (!update.mock.contexts.some((each) => (each as TestedStream).name === name))
        early.add(name);
      return Promise.resolve([]);
    });
    const markers = { allow_msg_ttl: true, subject_delete_marker_ttl: 1e9 };
    const streams = [
      { name: 'FULL', max_msgs: 5 },
      { name: 'ROOMY', max_msgs: 1e6, ...markers },
      { name: 'TIMELESS', max_msgs: 5, ...markers },
      { name: 'STUCK', max_msgs: 5, max_age: 1e9, ...markers },
    ].map((config) => ({ config: { ...config, discard: 'new' } }));
    await runHarmed({ servers: 1, streams });
    expect([...early].sort()).toEqual(['FULL', 'ROOMY', 'TIMELESS']);
  });

  it.each([
    [30, {}, 'lingering'],
    [30, { allow_msg_ttl: true, subject_delete_marker_ttl: 1e9 }, 'lingering'],
    [120, {}, null],
  ])(
    'show an excess only once, with a max_age of %i s and %j: %s',
    async (seconds, markers, symptom) => {
      const read = vi.spyOn(StreamCopies.prototype, 'read');
      read.mockImplementationOnce(async function (this: StreamCopies, origin) {
        const excess = {
          symptom: 'lingering',
          amount: 1,
          parts: ['max_msgs'],
          text: 'too many',
        } as const;
        return { ...(await this.read(origin)), flaws: [excess], excess: [excess] };
      });
      const streams = [{ config: { name: 'S', max_age: seconds * 1e9, ...markers } }];
      const { summary } = await runHarmed({ servers: 1, streams });
      expect(summary.streams[0]!.symptom).toBe(symptom);
    },
  );

  it('weigh the followers of a work queue, which cannot be read', async () => {
    const real: ClusterMonitor['copiesOf'] = Reflect.get(ClusterMonitor.prototype, 'copiesOf');
    const copiesOf = vi.spyOn(ClusterMonitor.prototype, 'copiesOf');
    copiesOf.mockImplementation(function (this: ClusterMonitor, name) {
      const copies = real.call(this, name);
      for (const [server, copy] of copies)
        if (server !== this.leaderOf(name))
          copies.set(server, { ...copy, bytes: copy.bytes + 1e6 });
      return copies;
    });
    const config = { name: 'JOBS', retention: 'workqueue', num_replicas: 3 };
    const { summary } = await runHarmed({ streams: [{ config }] });
    // If the queue stays empty for 3 s, bytes without messages are a further part.
    expect(summary.streams[0]!.symptoms).toMatchObject([
      {
        symptom: 'misreported',
        parts: expect.toBeOneOf([['bytes'], ['bytes', 'bytes without messages']]),
      },
    ]);
  });

  it('meet a backlog in a queue, unless that would block its consumer', async () => {
    const real: ClusterMonitor['copiesOf'] = Reflect.get(ClusterMonitor.prototype, 'copiesOf');
    vi.spyOn(ClusterMonitor.prototype, 'copiesOf').mockImplementation(function (
      this: ClusterMonitor,
      name,
    ) {
      const copies = real.call(this, name);
      const factor = { HOLLOW: 0, HOARD: 2 }[name] ?? 1;
      for (const [server, copy] of copies)
        if (server !== this.leaderOf(name) && copy.last > 300 && factor !== 1)
          copies.set(server, {
            ...copy,
            first: 1,
            messages: factor * copy.messages,
            bytes: factor * copy.bytes,
          });
      return copies;
    });
    // As on a busy machine, the serial worker is still at the series when the reading is due.
    const take: Worker['take'] = Reflect.get(Worker.prototype, 'take');
    vi.spyOn(Worker.prototype, 'take').mockImplementation(function (this: Worker, delivery) {
      if (this.settings.sent['max_ack_pending'] === 1)
        setTimeout(() => take.call(this, delivery), 15);
      else take.call(this, delivery);
    });
    // A worker that lags leaves a backlog of its own.
    const examine: StreamJudge['examine'] = Reflect.get(StreamJudge.prototype, 'examine');
    vi.spyOn(StreamJudge.prototype, 'examine').mockImplementation(async function (
      this: StreamJudge,
      origin,
    ) {
      const { name, ledger, consumers } = this.stream;
      const open = () =>
        ledger.messages.filter(
          (each) => each.seq !== null && consumers[0]!.worker.deliveries.ackedMs(each) === Infinity,
        );
      if (name === 'SERIAL')
        await vi.waitFor(() => expect(open()).toHaveLength(0), DRAINED_WITHIN_MS);
      return await examine.call(this, origin);
    });
    const streams = Object.entries({ HOLLOW: 100, HOARD: 100, SOUND: 2, SERIAL: 1 }).map(
      ([name, pending]) => ({
        config: { name, retention: 'interest', num_replicas: 3 },
        consumers: [{ config: { durable_name: 'worker', max_ack_pending: pending } }],
      }),
    );
    const { summary } = await runHarmed({ streams, expect: { stallAtMost: '10s' } });
    expect(summary.streams.map(({ symptoms }) => symptoms)).toMatchObject([
      [{ symptom: 'lost', parts: ['backlog'] }],
      [{ symptom: 'lingering', parts: ['replicas'] }],
      [],
      [],
    ]);
    expect(summary.notTestedByStream['SOUND']).not.toContain(EMPTIED);
    expect(summary.notTestedByStream['SERIAL']).toContain(EMPTIED);
  });

  it('find that a queue has lost its first message at the end of the faults', async () => {
    const streams = Object.entries({
      PURGED: {},
      LIFTED: { max_msg_size: 500 },
      SOUND: {},
      AGED: { max_age: 2e9 },
    }).map(([name, limits]) => ({ config: { name, retention: 'interest', ...limits } }));
    const inspect: StreamJudge['inspect'] = Reflect.get(StreamJudge.prototype, 'inspect');
    let admin: JetStreamAdmin;
    vi.spyOn(StreamJudge.prototype, 'inspect').mockImplementation(async function (
      this: StreamJudge,
      nth,
    ) {
      const { name } = this.stream;
      if (nth === 1 && ['PURGED', 'LIFTED'].includes(name))
        await admin.connection.request(`$JS.API.STREAM.PURGE.${name}`, '{"seq":2}', {
          timeout: DRAINED_WITHIN_MS,
        });
      await inspect.call(this, nth);
    });
    const { summary } = await runHarmed({ servers: 1, streams }, async (own, over) => {
      admin = own;
      await once(over, 'abort');
    });
    const lost = [{ symptom: 'lost', amount: 1 }];
    expect(summary.streams.map(({ symptoms }) => symptoms)).toMatchObject([lost, lost, [], []]);
    expect(summary.notTestedByStream['SOUND']).toContain(DRAINING);
    expect(summary.notTestedByStream['SOUND']).not.toContain(BACKLOG);
    expect(summary.notTestedByStream['AGED']).toContain(BACKLOG);
  });

  it('keep the larger of what a queue holds beside its backlog and after it', async () => {
    const kept = (amount: number) => [
      { symptom: 'lingering', amount, parts: ['replicas'], text: `${amount} stay` } as const,
    ];
    vi.spyOn(Replicas.prototype, 'cleanUp')
      .mockResolvedValueOnce([])
      .mockResolvedValueOnce(kept(7))
      .mockResolvedValue(kept(2));
    const streams = [{ config: { name: 'JOBS', retention: 'workqueue' } }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.streams[0]!.symptoms).toMatchObject(kept(7));
  });

  it('show the last value of a key before it is replaced', async () => {
    const read = vi.spyOn(StreamCopies.prototype, 'read');
    const open: Recovery['open'] = Reflect.get(Recovery.prototype, 'open');
    let readsBefore: number | undefined;
    vi.spyOn(Recovery.prototype, 'open').mockImplementation(function (this: Recovery) {
      readsBefore ??= read.mock.calls.length;
      return open.call(this);
    });
    const config = { name: 'S', subjects: ['key'], max_msgs_per_subject: 1, num_replicas: 3 };
    const { summary } = await runHarmed({ streams: [{ config }] });
    expect([summary.verdict, readsBefore]).toEqual(['held', 1]);
    expect(read.mock.settledResults[0]!.value).toMatchObject({ checked: { matched: 3 } });
  });

  it('of a mirror end before its origin takes a sample within its limits', async () => {
    const real: StreamCopies['readEarly'] = Reflect.get(StreamCopies.prototype, 'readEarly');
    const read = vi.spyOn(StreamCopies.prototype, 'readEarly').mockImplementation(async function (
      this: StreamCopies,
    ) {
      const reading = await real.call(this);
      // The mirror holds one message, and is read a second time.
      return reading.checked.matched === 1 ? { ...reading, failures: ['late'] } : reading;
    });
    const load = vi.spyOn(Recovery.prototype, 'loadWithinLimits');
    const streams = [
      { name: 'S', subjects: ['key'], max_msg_size: 500 },
      { name: 'M', mirror: { name: 'S' }, max_msgs_per_subject: 1 },
    ];
    await runHarmed({ servers: 1, streams: streams.map((config) => ({ config })) });
    expect(read).toHaveBeenCalledTimes(3);
    expect(load.mock.invocationCallOrder[0]).toBeGreaterThan(read.mock.invocationCallOrder[2]!);
  });

  it('check an info that names a follower as the leader, or say that they could not', async () => {
    const real: JetStreamAdmin['streamInfo'] = Reflect.get(JetStreamAdmin.prototype, 'streamInfo');
    vi.spyOn(JetStreamAdmin.prototype, 'streamInfo').mockImplementation(async function (
      this: JetStreamAdmin,
      ...given
    ) {
      const info = await real.apply(this, given);
      const { leader, replicas } = objectOf(info['cluster']);
      const [first, second] = replicas as Json[];
      const cluster = { leader: first!['name'], replicas: [{ ...first, name: leader }, second] };
      return { ...info, cluster, state: { ...objectOf(info['state']), bytes: 7 } };
    });
    const streams = [{ name: 'S' }, { name: 'JOBS', retention: 'workqueue' }].map((own) => ({
      config: { ...own, num_replicas: 3 },
    }));
    const { summary } = await runHarmed({ streams });
    expect(summary.streams[0]!.symptom).toBe('misreported');
    expect(summary.notTestedByStream['S']).not.toContain(INFO);
    expect(summary.notTestedByStream['JOBS']).toContain(INFO);
  });

  it('find a stream that takes no load while a follower is down', async () => {
    let servers: readonly NatsServer[] = [];
    const { publish } = Publisher.prototype;
    vi.spyOn(Publisher.prototype, 'publish').mockImplementation(async function (
      this: Publisher,
      subject,
      ...rest
    ) {
      const isComplete = servers.every(({ isUp }) => isUp);
      return await publish.call(this, isComplete ? subject : 'nowhere', ...rest);
    });
    const fields = {
      streams: [{ config: { name: 'S', num_replicas: 3 } }],
      faults: [{ kill: 'follower', at: '1s' }],
      expect: { stallAtMost: '10s' },
    };
    const { summary } = await runHarmed(
      fields,
      undefined,
      (bed) => (servers = bed.servers.servers),
    );
    expect(summary.streams[0]!.reasons).toContainEqual(
      expect.stringMatching(/while n\d was away it took no message of its load/),
    );
  });

  it('follow a rejected update, unless its changes are to blame', async () => {
    const streams = [{ config: { name: 'S' } }];
    const updated = (update: Json) =>
      runHarmed({
        servers: 1,
        streams,
        faults: [{ update, at: '1s' }],
        expect: { stallAtMost: '5s' },
      });
    await expect(updated({ storage: 'memory' })).rejects.toMatchObject({ code: 'usage' });
    let rejections = 2;
    const real: JetStreamAdmin['updateStream'] = Reflect.get(
      JetStreamAdmin.prototype,
      'updateStream',
    );
    vi.spyOn(JetStreamAdmin.prototype, 'updateStream').mockImplementation(function (
      this: JetStreamAdmin,
      config,
    ) {
      return real.call(this, rejections-- > 0 ? { ...config, storage: 'memory' } : config);
    });
    const { summary } = await updated({ description: 'new' });
    expect(summary.streams[0]).toMatchObject({
      verdict: 'stalled',
      symptom: 'unavailable',
      servers: ['n1'],
    });
  });

  it('of a stream with sources and limits also come before the series of its source', async () => {
    const examine = vi.spyOn(StreamJudge.prototype, 'examine');
    const streams = [{ name: 'S' }, { name: 'ALL', sources: [{ name: 'S' }], max_msgs: 300 }];
    await runHarmed({ servers: 1, streams: streams.map((config) => ({ config })) });
    const names = examine.mock.contexts.map((judge) => (judge as StreamJudge).stream.name);
    expect(names).toEqual(['S', 'ALL', 'S', 'ALL']);
  });

  it('give a mirror until the second to show a new message', async () => {
    const examine = vi.spyOn(StreamJudge.prototype, 'examine');
    const isOfMirror = (): boolean =>
      (examine.mock.contexts.at(-1) as StreamJudge).stream.name === 'M';
    vi.spyOn(Doubts.prototype, 'withoutNewMessage', 'get').mockImplementation(() =>
      isOfMirror() ? ['it only skips'] : [],
    );
    const streams = [{ name: 'S' }, { name: 'M', mirror: { name: 'S' } }];
    const { summary } = await runHarmed({
      servers: 1,
      streams: streams.map((config) => ({ config })),
    });
    expect(examine).toHaveBeenCalledTimes(4);
    expect(summary.streams).toMatchObject([{ verdict: 'held' }, { doubts: ['it only skips'] }]);
  });

  it('end with the expiry of a stream with sources too', async () => {
    const kept = {
      symptom: 'lingering',
      amount: 1,
      parts: ['max_age'],
      text: 'it keeps some',
    } as const;
    vi.spyOn(Replicas.prototype, 'expire').mockResolvedValueOnce(null).mockResolvedValue(kept);
    const streams = [{ name: 'S' }, { name: 'ALL', sources: [{ name: 'S' }] }];
    const { summary } = await runHarmed({
      servers: 1,
      streams: streams.map((config) => ({ config })),
    });
    expect(summary.streams.map(({ symptom }) => symptom)).toEqual([null, 'lingering']);
  });
});

/** Consumers in a scenario with `streams`. A client outside the run plays the broken server. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { objectOf, type Json } from '../../../../src/base/json.js';
import { poll } from '../../../../src/io/waits.js';
import { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';
import { consumeUntil, type Delivery } from '../../../../src/nats/jetstream/consume.js';
import { consumerGroupsOn } from '../../../../src/nats/servers/monitor.js';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import { Entrances } from '../../../../src/qualify/entrances.js';
import { Publisher } from '../../../../src/qualify/publisher.js';
import { renderStreamsRun } from '../../../../src/qualify/report/run.js';
import type { StreamsSummary } from '../../../../src/qualify/run.js';
import { CALM_WORK } from '../../../../src/qualify/untested.js';
import { ConsumerReplicas } from '../../../../src/qualify/workloads/consumer-replicas.js';
import { ConsumerProbes } from '../../../../src/qualify/workloads/consumer-probes.js';
import {
  CONSUMER_KEY,
  SLOW_COMMITS,
  TestedConsumer,
} from '../../../../src/qualify/workloads/consumer.js';
import { Crowd } from '../../../../src/qualify/workloads/crowd.js';
import { LongPull } from '../../../../src/qualify/workloads/long-pull.js';
import { PendingLimit } from '../../../../src/qualify/workloads/pending-limit.js';
import { Worker } from '../../../../src/qualify/workloads/worker.js';
import { ACCOUNT } from '../../../../src/testbed/testbed.js';
import { onServers } from '../../../support/nats/runs.js';
import { runHarmed, SHOWN, type Harm } from './harmed.js';

/** Whether its pull had waited for this long, which a short one cannot. */
function cameLate({ pulledMs }: Delivery, ms: number): boolean {
  return Date.now() - pulledMs! >= ms;
}

/** Freezes the followers of the only consumer until its leader has given up, as no fault of the run. */
async function loseQuorum(servers: readonly NatsServer[]): Promise<void> {
  const leads = async (server: NatsServer): Promise<boolean> =>
    (await consumerGroupsOn(server, ACCOUNT)).some(({ role }) => role === 'leader');
  const leader = servers[(await Promise.all(servers.map(leads))).indexOf(true)]!;
  const thaws = servers.filter((each) => each !== leader).map((each) => each.freeze());
  await poll({ withinMs: 60_000, everyMs: 100 }, async () => !(await leads(leader)));
  for (const thaw of thaws) thaw();
}

onServers('consumers of a scenario', () => {
  it('a consumer steps down and delivers everything, and another one stays uncovered', async () => {
    const { summary, events } = await runHarmed({
      streams: [{ config: { name: 'S', num_replicas: 3 }, consumers: ['books', 'mail'] }],
      faults: [{ consumerStepDown: 'books', at: '500ms' }],
    });
    const [{ acknowledged, consumers }] = summary.streams as [(typeof summary.streams)[0]];
    expect(summary).toMatchObject({
      verdict: 'uncovered',
      reasons: [{ text: expect.stringContaining('mail of S met no fault') }],
      streams: [{ verdict: 'uncovered', symptoms: [] }],
      faults: [{ status: 'installed' }],
    });
    expect(consumers.map(({ delivered }) => delivered)).toEqual([acknowledged, acknowledged]);
    const repeated = { ...summary.streams[0]!, consumers: [{ ...consumers[0]!, repeated: 7 }] };
    expect(renderStreamsRun({ ...summary, streams: [repeated] }, SHOWN)).toMatch(
      /books of S: .* again; 7 came again after a confirmed acknowledgement\n/,
    );
    const leadersOf = (name: string): Set<string> =>
      new Set(
        events.flatMap(({ body }) =>
          body.kind === 'leader' && body.consumer === name ? body.slot : [],
        ),
      );
    expect([leadersOf('books').size, leadersOf('mail').size]).toEqual([2, 1]);
  });

  const old = process.env['LOCKSTEP_NATS_SERVER_2_9_10'];
  it.skipIf(old === undefined)('followers that report no progress are not blamed', async () => {
    vi.stubEnv('LOCKSTEP_NATS_SERVER', old);
    onTestFinished(() => void vi.unstubAllEnvs());
    // A pull can meet "A redelivery without a pull rewinds its consumer" of docs/server-bugs.md.
    const config = { durable_name: 'books', deliver_subject: 'x' };
    const { summary } = await runHarmed({
      streams: [{ config: { name: 'S', num_replicas: 3 }, consumers: [{ config }] }],
    });
    expect(summary.reasons).toEqual([]);
    expect(summary).toMatchObject({ version: '2.9.10', verdict: 'held' });
    expect(summary.notTested).toContain("the consumers' followers");
    expect(renderStreamsRun(summary, SHOWN)).toMatch(/^held: .*; the scenario has no faults\n/);
  });

  it.each<[string, string, Harm]>([
    ['vanished', 'violated', (admin) => admin.deleteConsumer('S', 'books')],
    [
      'skipped',
      'violated',
      (admin, signal) =>
        consumeUntil(
          admin,
          { stream: 'S', config: { durable_name: 'books' } },
          (delivery) => void delivery?.ack(),
          signal,
        ),
    ],
  ])('%s is found', async (symptom, verdict, harm) => {
    // The stream's limit must not hide the loss during the wait.
    const streams = [{ config: { name: 'S', max_age: 60e9 }, consumers: ['books'] }];
    const { summary } = await runHarmed(
      { servers: 1, streams, expect: { stallAtMost: symptom === 'skipped' ? '90s' : '3s' } },
      harm,
    );
    expect(summary).toMatchObject({ verdict, streams: [{ symptom }] });
  });

  it.each<[string, string, (delivery: Delivery, isFirst: boolean) => boolean]>([
    ['lost deliveries', 'never came', ({ seq }, isFirst) => isFirst && seq % 3 === 0],
    ['waiting pulls', 'no new message', (each, isFirst) => isFirst && cameLate(each, 400)],
    ['waiting pulls', 'no redelivery', (each, isFirst) => !isFirst && cameLate(each, 1_500)],
  ])('%s: a consumer fails with "%s"', async (part, text, isLost) => {
    const { take } = Worker.prototype;
    const seen = new Set<number>();
    const spy = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      const isFirst = !seen.has(delivery!.seq);
      if (part === 'lost deliveries' || !isLost(delivery!, isFirst)) seen.add(delivery!.seq);
      if (!isLost(delivery!, isFirst)) take.call(this, delivery);
    });
    onTestFinished(() => spy.mockRestore());
    const streams = [{ config: { name: 'S' }, consumers: ['books'] }];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '10s' } });
    const [{ symptoms, reasons }] = summary.streams as [(typeof summary.streams)[0]];
    expect(symptoms).toMatchObject([
      { symptom: 'undelivered', parts: expect.arrayContaining([part]) },
    ]);
    expect(reasons.join()).toContain(text);
  });

  it('a waiting pull without redeliveries is found in queues and with max_deliver', async () => {
    const { take } = Worker.prototype;
    using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      if (delivery!.attempt === 1 || !cameLate(delivery!, 1_500)) take.call(this, delivery);
      else void delivery!.ack();
    });
    const streams = [
      { config: { name: 'WORK', retention: 'workqueue' } },
      { config: { name: 'INTEREST', retention: 'interest' } },
      { config: { name: 'S' }, consumers: [{ config: { durable_name: 'c', max_deliver: 5 } }] },
    ];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '5s' } });
    const found: unknown = expect.stringContaining('gives a waiting pull no redelivery');
    expect(summary.streams.map(({ reasons }) => reasons.join())).toEqual([found, found, found]);
  });

  it('a pass names the probes that a consumer did not get', async () => {
    const streamWith = (name: string, config: Json, own: Json = {}, publish: Json = {}): Json => ({
      config: { name, ...config },
      publish,
      consumers: [{ config: { durable_name: 'c', ...own } }],
    });
    const push = { deliver_subject: 'x', flow_control: true, idle_heartbeat: 1e9 };
    const streams = [
      streamWith('QUEUE', { retention: 'workqueue' }, { max_ack_pending: 20 }),
      streamWith('FULL', { max_msgs: 30 }, { max_ack_pending: 20 }),
      streamWith('ONCE', {}, { max_deliver: 1 }),
      streamWith('BATCH', {}, { max_batch: 10 }),
      streamWith('SMALL', {}, push),
      streamWith('LARGE', {}, push, { size: '64KiB' }),
      { config: { name: 'COPY', sources: [{ name: 'ONCE' }] }, consumers: ['c'] },
    ];
    const { summary } = await runHarmed({ servers: 1, streams });
    const named = Object.entries(summary.notTestedByStream).map(([name, topics]) => [
      name,
      topics.filter((topic) => topic.includes('the consumer')),
    ]);
    const [redeliveries, pull] = [
      `${CONSUMER_KEY}redeliveries to an idle worker`,
      'a waiting pull of the consumer c',
    ];
    expect(summary.verdict).toBe('held');
    expect(Object.fromEntries(named)).toEqual({
      QUEUE: [],
      FULL: [redeliveries, `${CONSUMER_KEY}max_ack_pending with an idle worker`],
      ONCE: [redeliveries],
      BATCH: [pull],
      SMALL: [`${CONSUMER_KEY}flow_control`],
      LARGE: [],
      COPY: [pull],
    });
  });

  it.each(['redelivery after a nak', 'message after an acknowledgement'])(
    'a consumer that pushes no %s is found',
    async (text) => {
      const [{ take }, { fill }] = [Worker.prototype, PendingLimit.prototype];
      const beyondLimit: number[] = [];
      using wake = vi.spyOn(ConsumerProbes.prototype, 'wake');
      using _fill = vi.spyOn(PendingLimit.prototype, 'fill').mockImplementation(function (
        this: PendingLimit,
        limit,
        publish,
      ) {
        let left = limit;
        return fill.call(this, limit, async () => {
          const isLast = left-- === 0;
          const message = await publish();
          if (isLast) beyondLimit.push(message.seq!);
          return message;
        });
      });
      using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
        this: Worker,
        delivery,
      ) {
        const refused = this.redeliveries['a nak'].map(({ seq }) => seq);
        const isLost = (text.endsWith('nak') ? refused : beyondLimit).includes(delivery!.seq);
        if (wake.mock.calls.length > 0 && isLost) void delivery!.ack();
        else take.call(this, delivery);
      });
      const config = { durable_name: 'books', deliver_subject: 'x', max_ack_pending: 20 };
      // What a workload removes does not excuse it.
      const streams = [{ config: { name: 'S' }, consumers: [{ config }], workloads: ['deletes'] }];
      const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '5s' } });
      expect(summary.streams[0]!.reasons.join()).toContain(`its consumer books pushes no ${text}`);
    },
  );

  it('ignored naks are found in a mirror, and named in a stream with sources', async () => {
    const { take } = Worker.prototype;
    using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      take.call(this, { ...delivery!, nak: () => undefined });
    });
    const streams = [
      { config: { name: 'S' } },
      { config: { name: 'M', mirror: { name: 'S' } }, consumers: ['books'] },
      { config: { name: 'A', sources: [{ name: 'S' }] }, consumers: ['books'] },
    ];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.streams[1]!.symptoms).toMatchObject([{ parts: ['naks'] }]);
    expect(summary.notTestedByStream['A']).toContain(`${CONSUMER_KEY}naks`);
  });

  it('deliveries that a very short ack wait replaces are no skip', async () => {
    const { take } = Worker.prototype;
    using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      if (![10, 20].includes(delivery!.seq)) take.call(this, delivery);
    });
    const config = { durable_name: 'books', ack_wait: 50e6, max_deliver: 2 };
    const streams = [{ config: { name: 'S' }, consumers: [{ config }] }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.streams[0]!.symptoms).toEqual([]);
    expect(summary.notTested.join()).toContain('skips by consumers');
  });

  it('a mirror that does not wake the pulls of its consumer is found', async () => {
    const { take } = Worker.prototype;
    using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      if (!cameLate(delivery!, 400)) take.call(this, delivery);
    });
    const mirror = { config: { name: 'M', mirror: { name: 'S' } }, consumers: ['books'] };
    const streams = [{ config: { name: 'S' } }, mirror];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '10s' } });
    expect(summary.streams.map(({ reasons }) => reasons.join())).toEqual([
      '',
      expect.stringContaining('gives a waiting pull no new message'),
    ]);
  });

  describe('limits', () => {
    const runWith = async (config: Json, stream: Json = {}): Promise<StreamsSummary> => {
      const consumers = [{ config: { durable_name: 'books', ...config } }];
      const streams = [{ config: { name: 'S', ...stream }, consumers }];
      return (await runHarmed({ servers: 1, streams, duration: '1s' })).summary;
    };

    it('are reached, unless the stream keeps too few messages', async () => {
      const limits = { max_deliver: 3, max_ack_pending: 20 };
      const both = await Promise.all([runWith(limits), runWith(limits, { max_msgs: 10 })]);
      expect(both.map(({ verdict }) => verdict)).toEqual(['held', 'held']);
      expect(
        both.map(({ notTestedByStream }) =>
          notTestedByStream['S']!.filter((topic) => topic.startsWith(CONSUMER_KEY)),
        ),
      ).toEqual([
        [],
        [`${CONSUMER_KEY}redeliveries to an idle worker`, `${CONSUMER_KEY}max_ack_pending`],
      ]);
    });

    it('a lower default of the servers is reached, and no stall', async () => {
      const { createDurable } = JetStreamAdmin.prototype;
      using _create = vi
        .spyOn(JetStreamAdmin.prototype, 'createDurable')
        .mockImplementation(function (this: JetStreamAdmin, stream, config) {
          return createDurable.call(this, stream, { ...config, max_ack_pending: 100 });
        });
      expect((await runWith({})).verdict).toBe('held');
    });

    it('a full consumer that delivers nothing again is found', async () => {
      const { take } = Worker.prototype;
      using reach = vi.spyOn(PendingLimit.prototype, 'reach');
      let alone: number | undefined;
      using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
        this: Worker,
        delivery,
      ) {
        const isFull = reach.mock.settledResults.at(-1)?.type === 'incomplete';
        // The first one is alone.
        if (isFull) alone ??= delivery!.seq;
        if (!isFull || delivery!.attempt === 1 || delivery!.seq === alone)
          take.call(this, delivery);
      });
      const { streams } = await runWith({ max_ack_pending: 20 });
      expect(streams[0]!.reasons.join()).toContain('books did not deliver 20 messages again');
      expect(streams[0]!.symptoms).toMatchObject([{ symptom: 'undelivered', amount: 800 }]);
    });

    it('a queue that drops the messages which are left open has lost them', async () => {
      const { take } = Worker.prototype;
      using reach = vi.spyOn(PendingLimit.prototype, 'reach');
      using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
        this: Worker,
        delivery,
      ) {
        take.call(this, delivery);
        if (reach.mock.settledResults.at(-1)?.type === 'incomplete') void delivery!.ack();
      });
      const { streams } = await runWith({ max_ack_pending: 20 }, { retention: 'interest' });
      expect(streams[0]!.verdict).toBe('violated');
      expect(streams[0]!.reasons.join()).toMatch(/removed \d+ messages that .* had left open/);
    });

    it.each([
      ['max_deliver', 'exceeded', 20, 21],
      ['max_deliver', 'skipped', 20, 19],
      ['max_ack_pending', 'exceeded', 20, 21],
      ['ack_wait', 'exceeded', 2e9, 1e8],
    ])('another %s than it reports is %s', async (key, symptom, value, applied) => {
      const { createDurable } = JetStreamAdmin.prototype;
      using _create = vi
        .spyOn(JetStreamAdmin.prototype, 'createDurable')
        .mockImplementation(async function (this: JetStreamAdmin, stream, config) {
          const created = await createDurable.call(this, stream, { ...config, [key]: applied });
          return { ...created, config: { ...objectOf(created['config']), [key]: value } };
        });
      using _report = vi.spyOn(ConsumerReplicas.prototype, 'outdated').mockResolvedValue(null);
      const { streams } = await runWith({ [key]: value });
      const parts = [symptom === 'skipped' ? 'redeliveries' : key];
      expect(streams[0]!.symptoms).toMatchObject([{ symptom, consumer: 'books', parts }]);
    });
  });

  it('a consumer that gets no delete markers has skipped them', async () => {
    const { take } = Worker.prototype;
    let deliverySeq = 0;
    using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      if (delivery!.data.length === 0) void delivery!.ack();
      else take.call(this, { ...delivery!, deliverySeq: ++deliverySeq });
    });
    const config = {
      name: 'S',
      subjects: ['s.*'],
      allow_msg_ttl: true,
      subject_delete_marker_ttl: 60e9,
      max_age: 2e9,
    };
    const { summary } = await runHarmed({
      servers: 1,
      streams: [{ config, consumers: ['books'] }],
    });
    expect(summary.streams[0]!.symptoms).toMatchObject([
      { symptom: 'skipped', parts: ['delete markers'] },
    ]);
  });

  it('deliveries that slow commits have used up fail no consumer, and a pass names them', async () => {
    let servers: readonly NatsServer[] = [];
    const { firstLack } = Crowd.prototype;
    let crowds = 0;
    using _lack = vi.spyOn(Crowd.prototype, 'firstLack').mockImplementation(async function (
      this: Crowd,
      signal,
    ) {
      // The first one has a single message.
      if (++crowds === 2) await loseQuorum(servers);
      return await firstLack.call(this, signal);
    });
    const config = { durable_name: 'books', deliver_subject: 'x', max_deliver: 3, ack_wait: 2e9 };
    const { summary } = await runHarmed(
      { streams: [{ config: { name: 'S', num_replicas: 3 }, consumers: [{ config }] }] },
      undefined,
      (bed) => ({ servers } = bed.servers),
    );
    expect(summary.reasons).toEqual([]);
    expect(summary.notTested.join()).toContain('redeliveries to an idle worker');
    expect(summary.notTested.join()).toContain(SLOW_COMMITS);
  });

  it.each([1, 2])(
    'lost deliveries of attempt %i are found without a gap in the numbers',
    async (attempt) => {
      const { take } = Worker.prototype;
      let deliverySeq = 0;
      using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
        this: Worker,
        delivery,
      ) {
        const isHit = delivery!.seq % 3 === 0;
        if (isHit && delivery!.attempt === attempt) return;
        // So that there is a second attempt.
        const ack =
          isHit && delivery!.attempt! < attempt ? () => Promise.resolve(false) : delivery!.ack;
        take.call(this, { ...delivery!, ack, deliverySeq: ++deliverySeq });
      });
      const streams = [{ config: { name: 'S' }, consumers: ['books'] }];
      const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '10s' } });
      expect(summary.streams[0]!.reasons.join()).toContain('never came');
    },
  );

  it.each([
    ['one message in 60', 60, 'stalled'],
    ['a single message', Infinity, 'held'],
  ])('waiting pulls that miss %s do not pass in silence', async (_, oneIn, verdict) => {
    let attempts = 0;
    using _missed = vi.spyOn(LongPull.prototype, 'firstMissed').mockImplementation((probes) => {
      return Promise.resolve(probes[attempts++ === 0 ? 0 : oneIn] ?? null);
    });
    const streams = [{ config: { name: 'S' }, consumers: ['books'] }];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '5s' } });
    expect(summary.verdict).toBe(verdict);
    if (verdict === 'held') expect(summary.notTestedByStream['S']).toContain(CALM_WORK);
  });

  it('the last update of a consumer meets an open message, and a waiting pull follows', async () => {
    using leave = vi.spyOn(TestedConsumer.prototype, 'leaveOneOpen');
    using change = vi.spyOn(TestedConsumer.prototype, 'change');
    using wake = vi.spyOn(ConsumerProbes.prototype, 'wake');
    const streams = [{ config: { name: 'S' }, consumers: ['books'], workloads: ['lifecycle'] }];
    const { summary } = await runHarmed({ servers: 1, streams });
    expect(summary.verdict).toBe('held');
    const [left, changed, woken] = [leave, change, wake].map(({ mock }) =>
      mock.invocationCallOrder.at(-1)!,
    );
    expect(changed).toBeGreaterThan(left!);
    expect(woken).toBeGreaterThan(changed!);
  });

  it('an update that stops the redeliveries until the next message is found', async () => {
    const { take } = Worker.prototype;
    using leave = vi.spyOn(TestedConsumer.prototype, 'leaveOneOpen');
    let isWoken = true;
    using _take = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      if (delivery!.attempt === 1)
        isWoken = leave.mock.settledResults.at(-1)?.type !== 'incomplete';
      if (isWoken || delivery!.attempt === 1) take.call(this, delivery);
    });
    const streams = [{ config: { name: 'S' }, consumers: ['books'], workloads: ['lifecycle'] }];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '3s' } });
    expect(summary.streams[0]!.reasons.join()).toContain('which was open at its update');
  });

  it('a consumer that stops in the series is found, although its messages expire', async () => {
    const { take } = Worker.prototype;
    using series = vi.spyOn(Publisher.prototype, 'series');
    using _dead = vi.spyOn(Worker.prototype, 'take').mockImplementation(function (
      this: Worker,
      delivery,
    ) {
      if (series.mock.calls.length === 0) take.call(this, delivery);
    });
    const streams = [{ config: { name: 'S', max_age: 2e9 }, consumers: ['books'] }];
    const { summary } = await runHarmed({ servers: 1, streams, expect: { stallAtMost: '8s' } });
    expect(summary.streams[0]!.reasons.join()).toContain('delivered none of its latest messages');
  });

  it('a server that takes messages and denies one in 50 is found', async () => {
    const { open } = Entrances.prototype;
    const spy = vi.spyOn(Entrances.prototype, 'open').mockImplementation(async function (
      this: Entrances,
      ...given
    ) {
      await open.apply(this, given);
      const client = this.clients.get('n2')!;
      const get = client.messageAt.bind(client);
      let nth = 0;
      vi.spyOn(client, 'messageAt').mockImplementation((stream, seq) =>
        nth++ % 50 === 0 ? Promise.resolve(null) : get(stream, seq),
      );
    });
    onTestFinished(() => spy.mockRestore());
    const { summary } = await runHarmed({
      streams: [{ config: { name: 'S' } }],
      expect: { stallAtMost: '10s' },
    });
    expect(summary.streams[0]).toMatchObject({
      symptom: 'unavailable',
      reasons: [expect.stringContaining('answers differently through n2')],
    });
  });

  it('a server that keeps its connections and takes no new one is found', async () => {
    using open = vi.spyOn(JetStreamAdmin, 'open');
    const { summary } = await runHarmed(
      { servers: 1, streams: [{ config: { name: 'S' } }], expect: { stallAtMost: '3s' } },
      () => Promise.resolve(void open.mockRejectedValue(new Error('refused'))),
    );
    expect(summary.streams[0]).toMatchObject({
      symptom: 'unavailable',
      reasons: [expect.stringContaining('n1 takes no new connection')],
    });
  });

  it('an empty message, a changed setting and a refused series are all found', async () => {
    const refused = { id: 0, subject: 'S', size: 128, sentMs: 0, seq: null };
    const series = vi.spyOn(Publisher.prototype, 'series').mockResolvedValue(refused);
    onTestFinished(() => series.mockRestore());
    const streams = [{ config: { name: 'S' }, consumers: ['books'] }, { config: { name: 'T' } }];
    const { summary } = await runHarmed(
      { servers: 1, streams, expect: { stallAtMost: '3s' } },
      async (admin) => {
        await admin.connection.request('S', undefined, { timeout: 30_000 });
        await admin.updateStream({ name: 'S', deny_purge: true });
      },
    );
    const found = summary.streams.map(({ symptoms }) =>
      symptoms.map(({ symptom, consumer }) => `${symptom} ${consumer ?? 'itself'}`),
    );
    expect(found).toEqual([
      ['changed itself', 'changed books', 'outdated itself', 'unavailable itself'],
      ['unavailable itself'],
    ]);
  });
});

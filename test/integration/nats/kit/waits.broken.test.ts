/** The waits of the service kit, and comparisons with real streams, against broken systems. */
import { AckPolicy, DeliverPolicy, type ConsumerConfig, type JsMsg } from 'nats';
import { describe } from 'vitest';
import {
  expect,
  test,
  type Consumer,
  type NatsFixture,
  type Stream,
} from '../../../../src/kit/vitest/index.js';
import {
  brokenSystems,
  outcomeOfMatcher,
  outcomeOfWait,
  type Outcome,
} from '../../../support/broken-systems.js';
import {
  consume,
  doneBy,
  IN_FIXTURES,
  JOBS,
  jobs,
  openClient,
  startReader,
  startWorker,
} from '../../../support/nats/services.js';
import { openSlowStore } from '../../../support/nats/store.js';

/** For waits that must never end. A slow machine cannot make them pass. */
const BRIEFLY = { within: '300ms' };

const ack = (job: JsMsg): void => job.ack();
const ignore = (): void => undefined;
const refuseSecond = (job: JsMsg): void => (job.seq === 2 ? job.nak() : job.ack());
const ackThirdTry = (job: JsMsg): void => (job.info.deliveryCount < 3 ? job.nak() : job.ack());

/** A consumer of a stream that has stored four jobs. */
async function fourJobs(
  nats: NatsFixture,
  work: (job: JsMsg) => void,
  consumer: Partial<ConsumerConfig> = {},
  stream: object = {},
): Promise<Consumer> {
  await (await nats.stream({ ...JOBS, ...stream })).publish(jobs(4));
  return consume(nats, work, consumer);
}

async function settledAfterSilence(
  nats: NatsFixture,
  env: Record<string, string>,
): Promise<Outcome> {
  const stream = await nats.stream(JOBS);
  await nats.service(['node', 'held-up.mjs'], { ...IN_FIXTURES, env });
  const outcome = await outcomeOfWait(nats.settled());
  expect(await stream.messages()).toHaveLength(2);
  return outcome;
}

const FROM_NOW = { deliver_policy: DeliverPolicy.New };

async function addWorker(nats: NatsFixture, config: Partial<ConsumerConfig>): Promise<void> {
  const { consumers } = await (await openClient(nats)).jetstreamManager();
  await consumers.add('JOBS', {
    durable_name: 'worker',
    ack_policy: AckPolicy.Explicit,
    ...config,
  });
}

/** A client acknowledges some of four jobs, and deletes its durable consumer. */
async function leaveAfter(nats: NatsFixture, count: number): Promise<void> {
  await (await nats.stream(JOBS)).publish(jobs(4));
  await addWorker(nats, {});
  const consumer = await (await openClient(nats)).jetstream().consumers.get('JOBS', 'worker');
  for (let done = 0; done < count; done++) await (await consumer.next())!.ackAck();
  await consumer.delete();
}

async function resumeAt(nats: NatsFixture, seq: number): Promise<Consumer> {
  await leaveAfter(nats, 2);
  return consume(nats, ack, { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: seq });
}

async function absentConsumer(nats: NatsFixture): Promise<Consumer> {
  return (await nats.stream(JOBS)).consumer('nobody');
}

/** Another client stores 1 to 4. Without a response nothing tells lockstep their sequences. */
async function filledByClient(
  nats: NatsFixture,
  config: object,
  awaitsResponse = true,
): Promise<Stream> {
  const stream = await nats.stream({ ...JOBS, ...config });
  const client = await openClient(nats);
  for (const body of ['1', '2', '3']) {
    if (awaitsResponse) await client.request('jobs.a', body);
    else client.publish('jobs.a', body);
  }
  await client.request('jobs.a', '4');
  return stream;
}

/** Both matchers must agree about a service that has received these sequences. */
async function compare(seqs: readonly number[], stream: Stream): Promise<Outcome> {
  const received = seqs.map((seq) => ({ seq, body: String(seq) }));
  const outcome = await outcomeOfMatcher(received, (is) => is.toMatchLedger(stream));
  const folded = await outcomeOfMatcher(seqs.join(''), (is) =>
    is.toMatchFold(stream, (all: string, { text }) => all + text, ''),
  );
  expect(folded).toBe(outcome);
  return outcome;
}

describe('on one server', () => {
  test.override('natsOptions', { servers: 1 });

  brokenSystems(
    'Consumer.drained',
    {
      correct: {
        'each job is acknowledged at its third delivery': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, ackThirdTry)).drained()),
        'one ack covers all jobs': async ({ nats }) => {
          const ackLast = (job: JsMsg): void => (job.seq === 4 ? job.ack() : undefined);
          return outcomeOfWait(
            (await fourJobs(nats, ackLast, { ack_policy: AckPolicy.All })).drained(),
          );
        },
        'the consumer has a filter and a start': async ({ nats }) => {
          const start = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 3 };
          const consumer = await fourJobs(nats, ack, { ...start, filter_subject: 'jobs.a' });
          await (await nats.stream('JOBS')).publish({ subject: 'jobs.b' });
          return outcomeOfWait(consumer.drained());
        },
        'the consumer is created again where it stopped': async ({ nats }) =>
          outcomeOfWait((await resumeAt(nats, 3)).drained()),
        'a consumer of new jobs leaves out the old ones': async ({ nats }) => {
          const stream = await filledByClient(nats, { max_msgs: 2 }, false);
          const consumer = await consume(nats, ack, FROM_NOW);
          await stream.publish(jobs(2));
          return outcomeOfWait(consumer.drained());
        },
        'a poison message is given up on purpose': async ({ nats }) => {
          const consumer = await fourJobs(nats, refuseSecond, { max_deliver: 2 });
          return outcomeOfWait(consumer.drained({ unacknowledged: 'allowed' }));
        },
        'the test is still publishing': async ({ nats }) => {
          const consumer = await fourJobs(nats, ack);
          void (await nats.stream('JOBS')).publish(jobs(3), { every: '50ms' });
          const outcome = await outcomeOfWait(consumer.drained());
          expect(await consumer.state()).toMatchObject({ acked: 7 });
          return outcome;
        },
      },
      broken: {
        'one job uses up max_deliver': async ({ nats }) => {
          const drained = (await fourJobs(nats, refuseSecond, { max_deliver: 2 })).drained();
          await expect(drained).rejects.toThrow(/\bseq 2:/);
          return outcomeOfWait(drained, ['checkFailed']);
        },
        'an ack for all jobs covers one that was to come again': async ({ nats }) => {
          const putOffSecond = (job: JsMsg): void => (job.seq === 2 ? job.nak(60_000) : job.ack());
          const consumer = await fourJobs(nats, putOffSecond, { ack_policy: AckPolicy.All });
          return outcomeOfWait(consumer.drained(BRIEFLY));
        },
        'the consumer is created again one job too far': async ({ nats }) =>
          outcomeOfWait((await resumeAt(nats, 4)).drained(BRIEFLY)),
        'the consumer is created again for new jobs only': async ({ nats }) => {
          await leaveAfter(nats, 2);
          return outcomeOfWait((await consume(nats, ack, FROM_NOW)).drained(BRIEFLY));
        },
        'a limit removes the first jobs of a consumer of new ones': async ({ nats }) => {
          const stream = await nats.stream({ ...JOBS, max_msgs: 1 });
          await addWorker(nats, FROM_NOW);
          await stream.publish(jobs(4));
          return outcomeOfWait((await consume(nats, ack, FROM_NOW)).drained(BRIEFLY));
        },
        'each job is terminated': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, (job) => job.term())).drained(BRIEFLY)),
        'a limit removes jobs before their delivery': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, ack, {}, { max_msgs: 3 })).drained(BRIEFLY)),
      },
      nothingHappened: {
        'there is no consumer': async ({ nats }) =>
          outcomeOfWait((await absentConsumer(nats)).drained(BRIEFLY)),
        'an interest stream drops all jobs': async ({ nats }) => {
          await filledByClient(nats, { retention: 'interest' }, false);
          return outcomeOfWait((await consume(nats, ack)).drained(BRIEFLY));
        },
      },
    },
    test,
  );

  brokenSystems(
    'Consumer.acked',
    {
      correct: {
        'four of four': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, ackThirdTry)).acked(4)),
      },
      broken: {
        'twelve deliveries are not five messages': async ({ nats }) => {
          const consumer = await fourJobs(nats, ackThirdTry);
          await consumer.drained();
          return outcomeOfWait(consumer.acked(5, BRIEFLY));
        },
        'one of four is given up': async ({ nats }) => {
          const consumer = await fourJobs(nats, refuseSecond, { max_deliver: 2 });
          await consumer.acked(3);
          return outcomeOfWait(consumer.acked(4, BRIEFLY));
        },
      },
      nothingHappened: {
        'no ack': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, ignore)).acked(1, BRIEFLY)),
      },
    },
    test,
  );

  brokenSystems(
    'Consumer.pending',
    {
      correct: {
        'four of four': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, ignore)).pending(4)),
      },
      broken: {
        'three of four': async ({ nats }) =>
          outcomeOfWait((await fourJobs(nats, ignore, { max_ack_pending: 3 })).pending(4, BRIEFLY)),
      },
      nothingHappened: {
        'there is no consumer': async ({ nats }) =>
          outcomeOfWait((await absentConsumer(nats)).pending(0, BRIEFLY)),
      },
    },
    test,
  );

  async function leadersOf(nats: NatsFixture, options = {}): Promise<Outcome> {
    const stream = await nats.stream('JOBS');
    const waits = [stream, stream.consumer('worker')].map((each) =>
      outcomeOfWait(each.leader(options)),
    );
    const [ofStream, ofConsumer] = await Promise.all(waits);
    expect(ofConsumer).toBe(ofStream);
    return ofStream!;
  }

  brokenSystems(
    ['Stream.leader', 'Consumer.leader'],
    {
      correct: {
        'the only server leads': async ({ nats }) => {
          expect(await (await fourJobs(nats, ack)).leader()).toBe('n1');
          return leadersOf(nats);
        },
      },
      broken: {
        'the server is frozen': async ({ nats }) => {
          await fourJobs(nats, ack);
          await nats.freeze('n1');
          return leadersOf(nats, BRIEFLY);
        },
      },
      nothingHappened: { 'there is no stream': ({ nats }) => leadersOf(nats, BRIEFLY) },
    },
    test,
  );

  /** Starts a command twice. Only the output of the second start counts. */
  async function secondStart(nats: NatsFixture, then: string, options = {}): Promise<Outcome> {
    const command = `if mkdir once 2> /dev/null; then echo ready; else ${then}; fi; sleep 600`;
    const service = await nats.service(command, { cwd: nats.dir, ready: 'ready' });
    await service.kill();
    const codes = ['timeout', 'workerExited'];
    const outcome = await outcomeOfWait(service.start(options), codes);
    expect(await outcomeOfWait(service.ready(options), codes)).toBe(outcome);
    expect(await outcomeOfWait(service.logged('ready', options), codes)).toBe(outcome);
    return outcome;
  }

  brokenSystems(
    ['Service.ready', 'Service.logged'],
    {
      correct: { 'it logs the text again': ({ nats }) => secondStart(nats, 'echo ready') },
      broken: { 'it exits': ({ nats }) => secondStart(nats, 'exit 3') },
      nothingHappened: {
        'only the earlier process logged it': ({ nats }) =>
          secondStart(nats, ':', { within: '100ms' }),
      },
    },
    test,
  );

  async function stop(nats: NatsFixture, command: string | string[], MODE = ''): Promise<Outcome> {
    const service = await nats.service(command, { ...IN_FIXTURES, env: { MODE } });
    const within = MODE === 'hangs' ? '300ms' : '60s';
    const outcome = await outcomeOfWait(service.stop({ within }), ['checkFailed']);
    expect(service.log.includes('flushed')).toBe(outcome === 'passed');
    return outcome;
  }

  brokenSystems(
    'Service.stop',
    {
      correct: {
        'a command line': ({ nats }) => stop(nats, 'node slow-stop.mjs'),
        'npm start': ({ nats }) => stop(nats, ['npm', 'start', '--no-update-notifier']),
      },
      broken: {
        'it crashes during its shutdown': ({ nats }) => stop(nats, 'node slow-stop.mjs', 'throws'),
      },
      nothingHappened: {
        'it ignores the signal behind a wrapper': ({ nats }) =>
          stop(nats, 'node slow-stop.mjs & wait', 'hangs'),
      },
    },
    test,
  );

  async function request(nats: NatsFixture, repliesFrom: number, options = {}): Promise<Outcome> {
    const client = await openClient(nats);
    let count = 0;
    client.subscribe('ask', {
      callback: (_, each) => {
        if (++count >= repliesFrom) each.respond();
      },
    });
    await client.flush();
    return outcomeOfWait(nats.request('ask', '', { timeout: '200ms', ...options }));
  }

  brokenSystems(
    'NatsFixture.request',
    {
      correct: { 'the retry gets a reply': ({ nats }) => request(nats, 2) },
      broken: { 'the only attempt is dropped': ({ nats }) => request(nats, 2, { retry: false }) },
      nothingHappened: {
        'nobody listens': ({ nats }) => outcomeOfWait(nats.request('ask', '', BRIEFLY)),
      },
    },
    test,
  );

  /** A request to an HTTP server that breaks the first connections. */
  async function fetchAfter(nats: NatsFixture, breaks: number, options = {}): Promise<Outcome> {
    const api = await nats.http();
    const server = `let left = ${breaks};
      http.createServer((_, out) => (left-- > 0 ? out.destroy() : out.end()))
        .listen(process.env.PORT, '127.0.0.1', () => console.log('ready'));`;
    await nats.service(['node', '-e', server], { env: { PORT: api.port }, ready: 'ready' });
    return outcomeOfWait(api.fetch('/', {}, options));
  }

  brokenSystems(
    'FrontDoor.fetch',
    {
      correct: { 'the retry gets a response': ({ nats }) => fetchAfter(nats, 1) },
      broken: { 'each connection breaks': ({ nats }) => fetchAfter(nats, Infinity, BRIEFLY) },
      nothingHappened: {
        'nobody listens': async ({ nats }) => {
          const api = await nats.http();
          await nats.service('echo ready; exec sleep 600', {
            env: { PORT: api.port },
            ready: 'ready',
          });
          return outcomeOfWait(api.fetch('/', {}, BRIEFLY));
        },
      },
    },
    test,
  );

  const SOON = { ...BRIEFLY, quiet: '10ms' };

  brokenSystems(
    'NatsFixture.settled',
    {
      correct: {
        'a service with its own inbox prefix polls the state of a stream': async ({ nats }) => {
          await (await nats.stream(JOBS)).publish(jobs(4));
          await startReader(nats, { COUNT: '4', POLLS: 'yes' });
          return outcomeOfWait(nats.settled({ within: '10s' }));
        },
        'a durable consumer is deleted after its last job': async ({ nats }) => {
          await leaveAfter(nats, 4);
          await startReader(nats, { COUNT: '4' });
          return outcomeOfWait(nats.settled());
        },
        'a service waits for a slow dependency': async ({ nats }) => {
          await using slow = await openSlowStore(1_500);
          return await settledAfterSilence(nats, { DB: await nats.dependency(slow.url) });
        },
        ...(process.platform === 'linux' && {
          'a service computes': ({ nats }: { nats: NatsFixture }) => settledAfterSilence(nats, {}),
        }),
        'a partition ends, and the worker catches up': async ({ nats }) => {
          const stream = await nats.stream(JOBS);
          const worker = await startWorker(nats);
          await worker.partition({ oneWay: 'incoming', for: '500ms' });
          void stream.publish(jobs(3), { every: '50ms' });
          const outcome = await outcomeOfWait(nats.settled());
          expect(doneBy(worker)).toEqual([1, 2, 3]);
          return outcome;
        },
      },
      broken: {
        'a service stops reading its ephemeral consumer': async ({ nats }) => {
          await (await nats.stream(JOBS)).publish(jobs(4));
          await startReader(nats, { COUNT: '2' });
          return outcomeOfWait(nats.settled(SOON));
        },
        'a durable consumer is deleted with jobs left': async ({ nats }) => {
          await leaveAfter(nats, 2);
          await startReader(nats, { COUNT: '4' });
          return outcomeOfWait(nats.settled(SOON));
        },
        'a durable consumer is deleted before its first ack': async ({ nats }) => {
          await (await fourJobs(nats, ignore)).pending(4);
          const { consumers } = await (await openClient(nats)).jetstreamManager();
          await consumers.delete('JOBS', 'worker');
          await startReader(nats, { COUNT: '4' });
          return outcomeOfWait(nats.settled(SOON));
        },
        'a job is given up': async ({ nats }) => {
          await fourJobs(nats, refuseSecond, { max_deliver: 2 });
          return outcomeOfWait(nats.settled(SOON));
        },
        'the consumer of a worker has vanished': async ({ nats }) => {
          await (await nats.stream(JOBS)).publish(jobs(1));
          await (await startWorker(nats)).logged('done 1');
          await (
            await (await openClient(nats)).jetstreamManager()
          ).consumers.delete('JOBS', 'worker');
          return outcomeOfWait(nats.settled(SOON));
        },
      },
      nothingHappened: {
        'the service never reads the stream': async ({ nats }) => {
          await (await nats.stream(JOBS)).publish(jobs(1));
          await nats.service('echo ready; sleep 600', { ready: 'ready' });
          return outcomeOfWait(nats.settled(SOON));
        },
      },
    },
    test,
  );

  async function emptiedQueue(nats: NatsFixture): Promise<Stream> {
    const stream = await filledByClient(nats, { retention: 'workqueue' }, false);
    await (await consume(nats, ack)).drained();
    return stream;
  }

  brokenSystems(
    ['toMatchFold', 'toMatchLedger'],
    {
      correct: {
        'all of a work queue that another client filled': async ({ nats }) =>
          compare([1, 2, 3, 4], await emptiedQueue(nats)),
        'all of a limited stream': async ({ nats }) =>
          compare([1, 2, 3, 4], await filledByClient(nats, { max_msgs: 1 })),
      },
      broken: {
        'a part of a work queue': async ({ nats }) => compare([4], await emptiedQueue(nats)),
        'only what a limited stream still holds': async ({ nats }) =>
          compare([4], await filledByClient(nats, { max_msgs: 1 })),
        'a part of an interest stream': async ({ nats }) =>
          compare([4], await filledByClient(nats, { retention: 'interest' })),
      },
      nothingHappened: {
        'the stream is empty': async ({ nats }) => compare([], await nats.stream(JOBS)),
      },
      undecidable: {
        'messages were removed unseen': async ({ nats }) => {
          const stream = await filledByClient(nats, { max_msgs: 1 }, false);
          await expect(stream.messages()).rejects.toThrow('seq 1 to 3');
          expect(await stream.messages({ missing: 'allowed' })).toHaveLength(1);
          return compare([4], stream);
        },
        'the stream was created again': async ({ nats }) => {
          await filledByClient(nats, {});
          await (await (await openClient(nats)).jetstreamManager()).streams.delete('JOBS');
          return compare([1, 2, 3, 4], await filledByClient(nats, {}));
        },
      },
    },
    test,
  );
});

brokenSystems(
  'Consumer.newLeader',
  {
    correct: {
      'the leader has stepped down before the call': async ({ nats }) => {
        const consumer = await fourJobs(nats, ack);
        await nats.stepDown(consumer);
        return outcomeOfWait(consumer.newLeader());
      },
    },
    broken: {
      'only the leader of the stream has changed': async ({ nats }) => {
        const consumer = await fourJobs(nats, ack);
        await consumer.leader();
        await nats.stepDown(await nats.stream('JOBS'));
        return outcomeOfWait(consumer.newLeader(BRIEFLY));
      },
    },
    nothingHappened: {
      'there is no fault': async ({ nats }) =>
        outcomeOfWait((await fourJobs(nats, ack)).newLeader(BRIEFLY)),
    },
  },
  test,
);

/** Each fault of the search finds the bug that the manual names for it, and lockstep's help hides none. */
import { readFileSync } from 'node:fs';
import { connect } from 'nats';
import { afterAll, describe, expect, it } from 'vitest';
import {
  withNats,
  type NatsFixture,
  type SearchedTest,
  type SearchOptions,
  type SearchReport,
  type ServiceFault,
} from '../../../../src/index.js';
import { inputsIn } from '../../../../src/kit/service/proxy/traffic.js';
import { observeBaseline } from '../../../../src/kit/service/search/baseline.js';
import type { Proof } from '../../../../src/kit/service/search/injection.js';
import { Stock } from '../../../../src/kit/service/search/stock.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { IN_FIXTURES, JOBS } from '../../../support/nats/services.js';

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

interface Case extends SearchOptions {
  readonly mistake: string;
  /** A part of the search's text. */
  readonly says: string;
  /** What `settled()` sees once the service has stalled, so that no trial waits out its limit. */
  readonly stall?: string;
  /** Whether the first run has a fault. */
  readonly isPinned?: boolean;
  readonly servers?: number;
  readonly instances?: number;
  readonly ids?: readonly string[];
  readonly sends?: 'requests' | 'a request first';
  readonly checks?: 'results';
  readonly consumer?: object;
  readonly jobs?: object;
  readonly results?: object;
}

const IDS = ['a', 'b', 'c', 'd'];
const MANY_IDS = [...IDS, 'e', 'f', 'g', 'h'];
const REJECTED = 'bad';
const LOST = 'to deeply equal';
const EPHEMERAL = { durable_name: undefined, name: 'watch' };

/** search-outside.test.ts has the others. */
type NatsFault = Exclude<ServiceFault, `${string}ependency${string}`>;

const FINDS: Readonly<Record<NatsFault, readonly Case[]>> = {
  killBeforeAck: [
    { mistake: 'counts again', says: 'which lockstep asked for early' },
    { mistake: 'remembers on its own disk', instances: 2, says: LOST },
    { mistake: 'counts the first again', says: 'ack 1)' },
    { mistake: 'lets its marks expire', says: 'outlasts the max_age of KV_marks' },
    { mistake: 'counts again', consumer: { ack_policy: 'all' }, says: LOST },
  ],
  killAfterAck: [
    { mistake: 'confirms first', says: LOST },
    { mistake: 'confirms the last first', says: 'ack 4)' },
    { mistake: 'acknowledges all', consumer: { ack_policy: 'all' }, says: LOST },
  ],
  killBeforeTerm: [{ mistake: 'terminates last', says: LOST }],
  killAfterTerm: [{ mistake: 'terminates first', says: LOST }],
  killBeforePublish: [
    { mistake: 'marks first', checks: 'results', says: LOST },
    { mistake: 'marks its last message first', checks: 'results', says: LOST },
    { mistake: 'retries a publish from memory', checks: 'results', says: 'refusedFirst: true' },
    {
      mistake: 'confirms before it spools a refused publish',
      checks: 'results',
      says: 'confirmations: 1',
    },
    { mistake: 'retries from memory, and works on', checks: 'results', says: 'refusedFor' },
    {
      mistake: 'retries from memory before a second publish',
      checks: 'results',
      says: "response: 'electionEnds'",
    },
  ],
  killAfterPublish: [{ mistake: 'publishes without an id', checks: 'results', says: LOST }],
  killBeforeReply: [{ mistake: 'counts again', sends: 'requests', says: LOST }],
  killAfterReply: [{ mistake: 'confirms first', sends: 'requests', says: LOST }],
  loseAck: [
    { mistake: 'knows only old messages', says: LOST },
    { mistake: 'reads its books only after a disconnect', says: 'staysOpen: true' },
  ],
  loseTerm: [
    { mistake: 'knows only old dead letters', says: LOST },
    { mistake: 'reads its dead letters only after a disconnect', says: 'staysOpen: true' },
  ],
  loseReply: [
    { mistake: 'knows only old messages', sends: 'requests', says: LOST },
    {
      mistake: 'knows only old messages',
      sends: 'requests',
      ids: ['a', REJECTED, 'b', 'c'],
      says: LOST,
    },
  ],
  losePublish: [
    { mistake: 'ignores errors', checks: 'results', says: LOST },
    { mistake: 'ignores errors', checks: 'results', ids: ['a', 'b', 'b', 'c', 'd'], says: LOST },
    {
      mistake: 'stops at an error of its second publish',
      instances: 2,
      results: { subjects: ['results', 'audit'] },
      stall: 'has not worked again',
      says: 'audit',
    },
  ],
  losePublishAck: [
    { mistake: 'publishes without an id', checks: 'results', says: LOST },
    { mistake: 'takes a new id after a time-out', checks: 'results', says: 'staysOpen: true' },
    {
      mistake: 'takes a new id if its retry has no responders',
      checks: 'results',
      says: "response: 'longNoResponders'",
    },
  ],
  refusePublish: [
    { mistake: 'does not wait', checks: 'results', says: 'no stream takes it' },
    { mistake: 'ignores error responses', checks: 'results', says: "response: 'error'" },
    {
      mistake: 'ignores no responders before a second publish',
      checks: 'results',
      says: "response: 'longElection'",
    },
    {
      mistake: 'retries for three seconds before a second publish',
      checks: 'results',
      says: "response: 'longElection'",
    },
    {
      mistake: 'ignores a time-out before a second publish',
      checks: 'results',
      says: "response: 'dropped'",
    },
    {
      mistake: 'takes no responders for a wrong subject',
      checks: 'results',
      results: { subjects: ['results.>'] },
      says: "response: 'electionEnds'",
    },
    { mistake: 'keeps only the latest, and ignores errors', says: 'publish 4' },
    { mistake: 'publishes unconfirmed', checks: 'results', says: LOST },
    {
      mistake: 'waits long, and retries for three seconds',
      checks: 'results',
      says: "response: 'longNoResponders'",
    },
    { mistake: 'gives up after two time-outs', checks: 'results', says: "response: 'noQuorum'" },
    {
      mistake: 'waits for a reconnect after a time-out',
      checks: 'results',
      stall: 'no pull request waiting',
      says: 'no leader',
    },
  ],
  sigterm: [
    { mistake: 'drops on stop', says: 'sigterm (mistakes, JOBS, work ' },
    { mistake: 'drops on stop in its second quarter', says: LOST },
    { mistake: 'hangs when idle', says: 'idle 2' },
    {
      mistake: 'stops all instances',
      instances: 2,
      stall: 'no other instance has worked',
      says: 'othersAlone: true',
    },
    { mistake: 'closes what it has not opened', says: 'test 1, quiet for 1000ms' },
  ],
  randomKill: [
    { mistake: 'claims first', says: 'randomKill (mistakes, JOBS, work ' },
    { mistake: 'claims its last message first', says: LOST },
    { mistake: 'clears only its own locks', instances: 2, says: LOST },
    { mistake: 'marks first on its own disk', instances: 2, says: 'sameInstance: true' },
  ],
  disconnect: [{ mistake: 'drops its work at a disconnect', says: LOST }],
  streamStepDown: [{ mistake: 'drops a part', servers: 3, says: 'at streamStepDown (RESULTS' }],
  consumerStepDown: [
    { mistake: 'pulls once', servers: 3, stall: 'not delivered', says: 'receive 2' },
    {
      mistake: 'drops one of two consumers at a 409',
      servers: 3,
      stall: 'not delivered',
      says: 'consumer audit of JOBS',
    },
  ],
  partition: [
    { mistake: 'gives up', stall: 'not connected', says: 'receive 2' },
    {
      mistake: 'lets it expire',
      consumer: { inactive_threshold: 3e9 },
      stall: 'which is gone',
      says: 'idle 2',
    },
    {
      mistake: 'goes deaf',
      instances: 2,
      partitionFor: '300ms',
      stall: 'has not worked again',
      says: 'alone: true',
    },
    {
      mistake: 'leaves its group at a reconnect',
      instances: 2,
      sends: 'requests',
      partitionFor: '300ms',
      says: LOST,
    },
  ],
  serverRestart: [
    {
      mistake: 'keeps a dead watch',
      consumer: { ...EPHEMERAL, mem_storage: true, inactive_threshold: 600e9 },
      stall: 'which is gone',
      says: 'receive 2',
    },
  ],
  rollingRestart: [
    {
      mistake: 'skips work after a lame-duck notice',
      servers: 3,
      ids: MANY_IDS,
      says: 'after the lame-duck notice it received seq 5 of JOBS',
    },
    { mistake: 'skips work after its second move', servers: 3, says: LOST },
    {
      mistake: 'resumes late',
      servers: 3,
      ids: MANY_IDS,
      recoverWithin: '4s',
      says: 'new messages waited for mistakes',
    },
    { mistake: 'knows one server', servers: 3, recoverWithin: '2s', says: 'had no connection' },
    { mistake: 'knows one server', servers: 3, says: 'but no other server' },
    { mistake: 'has a second client for one server', servers: 3, says: 'but no other server' },
  ],
};

/** Fails when the stall has been seen in five waits in a row. */
async function settle(nats: NatsFixture, stall: string | undefined): Promise<void> {
  const options = { quiet: '1s', unacknowledged: 'allowed' } as const;
  const within = stall === undefined ? '60s' : '1500ms';
  for (let seen = 0; ;) {
    try {
      await nats.settled({ ...options, within });
      return;
    } catch (error) {
      if (stall === undefined) throw error;
      seen = String(error).includes(stall) ? seen + 1 : 0;
      if (seen === 5 || !String(error).includes('to settle')) throw error;
    }
  }
}

function testOf(given: Omit<Case, 'says'>): SearchedTest {
  const {
    mistake,
    ids = IDS,
    instances = 1,
    sends,
    checks,
    consumer = {},
    results: config,
  } = given;
  let trials = 0;
  return async ({ nats }) => {
    const isFirst = trials++ === 0 && given.isPinned !== true;
    const jobs = await nats.stream({ ...JOBS, ...given.jobs });
    const results = await nats.stream({ name: 'RESULTS', subjects: ['results'], ...config });
    const env = {
      MISTAKE: mistake,
      BOOKS: `${nats.dir}/books`,
      CONSUMER: JSON.stringify(consumer, (_, value: unknown) => value ?? null),
      // The second trial steps down the leader of JOBS, and the third that of RESULTS.
      PARTS: trials < 3 ? '1' : '1000000',
    };
    for (let each = 0; each < instances; each++)
      await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
    if (sends === 'a request first') await nats.request('ask', IDS[0]);
    // A late reply would repeat its request, and some services would fail without a fault.
    const patience = nats.armed === null ? { timeout: '30s' } : {};
    if (sends === 'requests') for (const id of ids) await nats.request('ask', id, patience);
    else await jobs.publish(ids.map((body) => ({ subject: 'jobs.a', body })));
    await settle(nats, isFirst ? undefined : given.stall);
    const effects =
      checks === 'results'
        ? (await results.messages()).map(({ text }) => text)
        : readFileSync(env.BOOKS, 'utf8').trim().split('\n');
    expect(effects.sort()).toEqual([...new Set(ids)].filter((id) => id !== REJECTED));
  };
}

function search(fault: ServiceFault, given: Omit<Case, 'says'>): Promise<SearchReport> {
  const { partitionFor, recoverWithin, servers = 1 } = given;
  const options = {
    ...(partitionFor && { partitionFor }),
    ...(recoverWithin && { recoverWithin }),
  };
  return searches.search(testOf(given), {
    only: [fault],
    natsOptions: { servers },
    ...options,
  });
}

/** A service whose connection is not in its process, as with `docker run`. */
async function startRemote(nats: NatsFixture): Promise<AsyncDisposable> {
  let servers: string[] = [];
  const env = (urls: readonly string[]): Record<string, string> => ((servers = [...urls]), {});
  await nats.service('echo ready; exec sleep 600', { ready: 'ready', env });
  const client = await connect({ servers });
  client.subscribe('ask', { callback: (_, request) => void request.respond() });
  await client.flush();
  return { [Symbol.asyncDispose]: () => client.close() };
}

onServers('the faults of the search', () => {
  it('a wait that begins before a broken connection already has the long limit', () =>
    withNats(async ({ nats }) => {
      const jobs = await nats.stream(JOBS);
      nats.arm({ fault: 'loseAck' });
      expect(nats.parts.defaultWithin()).toBe('2m');
      const env = { BOOKS: `${nats.dir}/books` };
      await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
      await jobs.publish(IDS.map((body) => ({ subject: 'jobs.a', body })));
      await nats.settled();
    }, searches.onOneServer()));

  describe.concurrent('side by side', () => {
    const cases = Object.entries(FINDS).flatMap(([fault, all]) =>
      all.map((each) => [fault as ServiceFault, each.mistake, each] as const),
    );

    it.each(cases.toReversed())('%s finds a service that %s', async (fault, _, given) => {
      const { failure, lines, trials } = await search(fault, given);
      expect(lines.join('\n')).toContain(given.says);
      expect([failure?.point?.fault, trials.at(-1)?.reached]).toEqual([fault, true]);
    });

    it('a stream that a later message creates steps down then', async () => {
      const ids = [...IDS, 'e', 'f', 'g', 'h', 'i'];
      const { failure, lines } = await search('streamStepDown', {
        mistake: 'creates a stream late',
        servers: 3,
        ids,
      });
      expect([failure, lines.join('\n')]).toEqual([
        null,
        expect.stringMatching(/^passed[^]*streamStepDown \(LATE/),
      ]);
    });

    it.each<Case>([
      {
        mistake: 'takes one at a time',
        consumer: { max_ack_pending: 1, ack_wait: 600e9 },
        recoverWithin: '3s',
        says: 'only after lockstep had cut the ack wait short',
      },
      { mistake: 'starts slowly', recoverWithin: '2500ms', says: 'the limit is 2500ms' },
      {
        mistake: 'publishes unconfirmed',
        checks: 'results',
        consumer: { ack_wait: 12e9 },
        results: { duplicate_window: 10e9 },
        says: 'outlasts the duplicate window of RESULTS',
      },
      {
        mistake: 'lets jobs expire',
        consumer: { ack_wait: 14e9 },
        jobs: { max_age: 12e9 },
        says: 'outlasts the max_age of JOBS',
      },
    ])('neither help nor a heartbeat hides a service that $mistake', async (given) => {
      const { verdict, lines } = await search('killBeforeAck', given);
      expect(lines.join('\n')).toContain(given.says);
      expect(verdict).toBe('violated');
    });

    it('an idle service that pulls once stays dead after the crash of another server', async () => {
      const test = testOf({
        mistake: 'pulls once',
        stall: 'no pull request waiting',
        isPinned: true,
      });
      const pinned: SearchedTest = ({ nats }) => {
        nats.arm({ fault: 'serverRestart', at: 'idle', nth: 2, hold: 3, server: 'other' });
        return test({ nats }).finally(() =>
          expect(nats.armed!.proof.text).toContain('connected elsewhere'),
        );
      };
      const options = { ...searches.onOneServer(), natsOptions: { servers: 3 } };
      await expect(withNats(pinned, options)).rejects.toThrow('no pull request waiting');
    });

    it.each([
      ['killBeforeAck', ''],
      ['killBeforePublish', 'ignores errors'],
    ] as const)(
      'after %s, a message that is due at the start comes before the newer ones',
      (fault, mistake) =>
        withNats(async ({ nats }) => {
          nats.arm({ fault, nth: 1, hold: 0, dueAtStart: true });
          await testOf({
            mistake,
            ...(mistake !== '' && { checks: 'results' }),
            consumer: { max_ack_pending: 2 },
          })({ nats });
          const { steps } = nats.parts.traffic;
          const later = steps.slice(steps.findIndex(({ isLost }) => isLost));
          const first = later.find(({ kind, isLost }) => kind === 'delivery' && !isLost);
          expect([first?.attempt, nats.armed!.proof.notTested]).toEqual([2, []]);
        }, searches.onOneServer()),
    );

    it('a request that is due at a start comes as soon as the service has subscribed', async () => {
      const test: SearchedTest = ({ nats }) => {
        nats.arm({ fault: 'killBeforeReply', nth: 2, dueAtStart: true });
        return testOf({ mistake: 'takes requests before it has its books', sends: 'requests' })({
          nats,
        });
      };
      await expect(withNats(test, searches.onOneServer())).rejects.toThrow(LOST);
    });

    const whileDown = (given: Omit<Case, 'says'>): Promise<Proof> => {
      let proof: Proof;
      const test: SearchedTest = async ({ nats }) => {
        nats.arm({ fault: 'sigterm', at: 'idle', nth: 2, hold: 3 });
        await testOf(given)({ nats });
        proof = nats.armed!.proof;
      };
      return withNats(test, searches.onOneServer()).then(() => proof);
    };

    it('a message is stored while an idle service is down, which only a kept consumer gets', async () => {
      const consumer = { deliver_policy: 'new' };
      const { text } = await whileDown({ mistake: '', consumer });
      expect(text).toContain('a message was stored while it was down');
      await expect(whileDown({ mistake: 'deletes its consumer', consumer })).rejects.toThrow(LOST);
    });

    it.each<[string, Omit<Case, 'says'>]>([
      ['a request', { mistake: '', sends: 'requests' }],
      [
        'a message that an ephemeral consumer would miss',
        { mistake: 'deletes its consumer', consumer: { ...EPHEMERAL, deliver_policy: 'new' } },
      ],
      ['a message that a core subscription would miss', { mistake: 'also subscribes' }],
    ])('%s waits until an idle service is back', async (_, given) => {
      const { notTested } = await whileDown(given);
      expect(notTested).toEqual(['a message that is stored while mistakes is down']);
    });

    it.for(['pulls late', 'reconnects late'])(
      'after an outage before all work, that work is left to an instance that %s',
      (mistake, { expect }) =>
        withNats(async ({ nats }) => {
          const point = { fault: 'partition', at: 'ready', nth: 2, alone: true } as const;
          nats.arm(point, { partitionFor: '300ms' });
          await testOf({ mistake, instances: 2 })({ nats });
          const first = nats.parts.traffic.steps.find(({ kind }) => kind === 'ack');
          expect(first?.service).toBe(nats.services[1]!.name);
        }, searches.onOneServer()),
    );

    it('a reply does not end the turn of an instance that has not read its stream yet', async () => {
      const { verdict, lines } = await search('partition', {
        mistake: 'pauses after an outage',
        instances: 2,
        sends: 'a request first',
        partitionFor: '300ms',
      });
      expect(lines.join('\n')).toMatch(/ready 2\) .* worked again/);
      expect(verdict).toBe('ok');
    });

    it("knows the test's messages from earlier ones and from duplicates", () =>
      withNats(async ({ nats }) => {
        const jobs = await nats.stream(JOBS);
        const publish = (...ids: string[]): Promise<void> =>
          jobs.publish(ids.map((id) => ({ subject: 'jobs.a', body: id, id })));
        await nats.stream({ name: 'RESULTS', subjects: ['results'] });
        await publish('a');
        const env = { MISTAKE: '', BOOKS: `${nats.dir}/books`, CONSUMER: '{}' };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await publish('b', 'b', 'c');
        await nats.settled();
        const { services } = await observeBaseline(nats, new Stock(nats.parts.client));
        const acks = services[0]!.steps.filter(({ kind }) => kind === 'ack');
        expect(acks.map(({ sentAs }) => sentAs)).toEqual([0, 1, 3]);
      }, searches.onOneServer()));

    it('knows a stream that the test deletes at its end, and an instance that starts later', async () => {
      const test: SearchedTest = async ({ nats }) => {
        await testOf({ mistake: '' })({ nats });
        const env = { MISTAKE: '', BOOKS: `${nats.dir}/books`, CONSUMER: '{}', PARTS: '1' };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await nats.settled();
        await nats.parts.client.ask((admin) =>
          admin.updateStream({ name: 'RESULTS', subjects: ['other'] }),
        );
        await nats.settled();
        await nats.parts.client.ask((admin) => admin.deleteExisting('RESULTS', null));
      };
      await withNats(async ({ nats }) => {
        const stock = new Stock(nats.parts.client);
        nats.onSettled = () => stock.update();
        await test({ nats });
        expect(await observeBaseline(nats, stock)).toMatchObject({
          streams: [{ name: 'JOBS' }, { name: 'RESULTS', subjects: ['results', 'other'] }],
          services: [{ hasSuccessor: true }],
        });
      }, searches.onOneServer());
    });

    it('each consumer meets a partition, and what got no message is named', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const jobs = await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books`, KINDS: 'paid sent rare', WATCHES: 'config' };
        await nats.service(['node', 'kinds.mjs'], { ...IN_FIXTURES, env });
        const kinds = ['paid', 'paid', 'sent', 'sent'];
        await jobs.publish(kinds.map((kind) => ({ subject: `jobs.${kind}` })));
        await nats.settled();
      };
      const options = { only: ['partition'], partitionFor: '300ms' } as const;
      const { verdict, trials, notTested } = await searches.search(test, options);
      expect(trials.flatMap(({ point }) => point?.consumer ?? [])).toEqual(['paid', 'sent']);
      expect(notTested).toContain('messages of rare: JOBS and KV_config (kinds got none)');
      expect(verdict).toBe('ok');
    });

    it('an instance is left alone until each of its consumers has had work', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const jobs = await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books`, KINDS: 'paid sent' };
        for (const _ of [1, 2]) await nats.service(['node', 'kinds.mjs'], { ...IN_FIXTURES, env });
        const kinds = ['paid', 'paid', 'paid', 'sent', 'paid', 'sent'];
        await jobs.publish(
          kinds.map((kind) => ({ subject: `jobs.${kind}` })),
          { every: '200ms' },
        );
        await nats.settled();
      };
      const { verdict } = await searches.search(test, {
        only: ['partition'],
        partitionFor: '300ms',
      });
      expect(verdict).toBe('ok');
    });

    it('a correct service gets a request again whose reply was lost', async () => {
      const { verdict, trials } = await search('loseReply', { mistake: '', sends: 'requests' });
      expect(verdict).toBe('ok');
      expect(trials[1]?.observed).toBe('the reply was lost, and the request came again');
    });

    it('a process keeps its messages when its connection breaks', async () => {
      const { verdict, notTested } = await search('losePublishAck', { mistake: 'holds a lease' });
      expect(verdict).toBe('ok');
      expect(notTested).toContain('any fault but losePublishAck');
    });

    it.for([{}, { unacknowledged: 'allowed' } as const])(
      'messages that wait for the successor of an unused consumer are not settled: %j',
      (options, { expect }) =>
        withNats(async ({ nats }) => {
          const jobs = await nats.stream(JOBS);
          const env = { BOOKS: `${nats.dir}/books`, CONSUMER: '{ "durable_name": null }' };
          const worker = await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
          await nats.request('ask', 'a');
          await worker.kill();
          await jobs.publish({ subject: 'jobs.a' });
          const lastSeen = (): Promise<string> =>
            nats.settled({ ...options, within: '1s' }).then(() => 'settled', String);
          await expect.poll(lastSeen).toContain('stored, but never delivered');
        }, searches.onOneServer()),
    );

    it('the first message of an ephemeral consumer is not settled while its handler runs', () =>
      withNats(async ({ nats }) => {
        const jobs = await nats.stream(JOBS);
        const env = {
          MISTAKE: 'fetches one at a time',
          BOOKS: `${nats.dir}/books`,
          CONSUMER: '{ "durable_name": null, "inactive_threshold": 60000000000 }',
        };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await jobs.publish({ subject: 'jobs.a', body: 'a' });
        await nats.settled();
        expect(readFileSync(env.BOOKS, 'utf8')).toBe('a\n');
      }, searches.onOneServer()));

    it('a message that a service only looks at does not use up a short wait', () =>
      withNats(async ({ nats }) => {
        await (await nats.stream(JOBS)).publish({ subject: 'jobs.a' });
        const env = {
          MISTAKE: 'only looks',
          BOOKS: `${nats.dir}/books`,
          CONSUMER: '{ "durable_name": null, "inactive_threshold": 600000000000 }',
        };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await expect(nats.settled({ within: '16s' })).resolves.toBeUndefined();
      }, searches.onOneServer()));

    it('a fault that the test does not wait for is tried again, and is no failure', async () => {
      const test: SearchedTest = async ({ nats }) => {
        await nats.stream(JOBS);
        await nats.service(['node', 'mistakes.mjs'], {
          ...IN_FIXTURES,
          env: { BOOKS: `${nats.dir}/books` },
        });
        await nats.request('ask', 'a');
      };
      const { verdict, failure, lines } = await searches.search(test, { only: ['killAfterReply'] });
      expect([verdict, failure]).toEqual(['unknown', null]);
      expect(lines.join('\n')).toContain('await nats.settled() before the checks');
    });

    it('a request that lockstep repeats in only the first two trials gets no points as a duplicate', async ({
      expect,
    }) => {
      let count = 0;
      const test: SearchedTest = async ({ nats }) => {
        await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books` };
        const service = await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        const { traffic } = nats.parts;
        for (const id of IDS) await nats.request('ask', id, { timeout: '10s' });
        if (++count <= 2) {
          await service.freeze();
          const reply = nats.request('ask', 'e');
          await expect.poll(() => inputsIn(traffic.steps).length).toBeGreaterThan(IDS.length + 1);
          service.thaw();
          await reply;
        } else await nats.request('ask', 'e', { timeout: '10s' });
        await nats.settled();
      };
      const { verdict, trials } = await searches.search(test, { only: ['loseReply'] });
      expect([verdict, trials.map(({ point }) => point?.nth)]).toEqual(['ok', [undefined, 2, 5]]);
    });

    it('a stream with another name in each trial ends the search at its first point', async () => {
      let count = 0;
      const test: SearchedTest = async ({ nats }) => {
        const name = `JOBS_${++count}`;
        const jobs = await nats.stream({ ...JOBS, name });
        const env = { BOOKS: `${nats.dir}/books`, STREAM: name };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await jobs.publish({ subject: 'jobs.a', body: 'a' });
        await nats.settled();
      };
      const { verdict, lines } = await searches.search(test, { only: ['killBeforeAck'] });
      expect(lines[1]).toContain('the stream JOBS_1, and this one JOBS_2; give it a fixed name');
      expect(lines.join('\n')).not.toContain('at the fault');
      expect([verdict, count]).toEqual(['unknown', 2]);
    });

    it('a service on another server than the first gets a message after its own notice', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const jobs = await nats.stream(JOBS);
        for (const [at, MISTAKE] of ['none', 'skips work after a lame-duck notice'].entries()) {
          const env = {
            MISTAKE,
            FIRST_SERVER: `${at}`,
            BOOKS: `${nats.dir}/${at}`,
            CONSUMER: `{ "durable_name": "worker${at}" }`,
          };
          await nats.service(['node', 'mistakes.mjs'], {
            ...IN_FIXTURES,
            env,
            name: `worker${at}`,
          });
        }
        const ids = [...MANY_IDS, 'i', 'j', 'k', 'l'];
        await jobs.publish(ids.map((body) => ({ subject: 'jobs.a', body })));
        await nats.settled();
        expect(readFileSync(`${nats.dir}/1`, 'utf8').trim().split('\n').sort()).toEqual(ids);
      };
      const { verdict, lines } = await searches.search(test, {
        only: ['rollingRestart'],
        natsOptions: { servers: 3 },
      });
      expect([verdict, lines[1]]).toEqual(['violated', expect.stringContaining(LOST)]);
    });

    it('a crash meets a server that leads the consumer and has the connection', ({ expect }) =>
      withNats(
        async (context) => {
          context.nats.arm({
            fault: 'serverRestart',
            at: 'idle',
            nth: 2,
            hold: 3,
            server: 'leading',
          });
          await testOf({ mistake: '', isPinned: true })(context);
          expect(context.nats.armed!.proof.text).toMatch(/led worker and \w+ was connected there$/);
        },
        { ...searches.onOneServer(), natsOptions: { servers: 3 } },
      ));

    it('a crash meets the leader of a consumer whose inbox ends by itself', ({ expect }) =>
      withNats(async ({ nats }) => {
        const jobs = await nats.stream(JOBS);
        nats.arm({ fault: 'serverRestart', at: 'idle' });
        const env = { MISTAKE: 'pulls once into a limited inbox', BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await jobs.publish(['a', 'b'].map((body) => ({ subject: 'jobs.a', body })));
        await expect.poll(() => nats.armed!.proof.text).toContain('while it led worker');
      }, searches.onOneServer()));

    it('a kill that leaves the connection open is no pass', async () => {
      const test: SearchedTest = async ({ nats }) => {
        await using _remote = await startRemote(nats);
        await nats.request('ask', '', { timeout: '10s' });
        await nats.settled();
      };
      const { verdict, lines } = await searches.search(test, { only: ['killAfterReply'] });
      expect(lines.join('\n')).toContain('outlived SIGKILL');
      expect(verdict).toBe('unknown');
    });
  });
});

/** The search on services with a dependency or an HTTP port, and with trials side by side. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { withNats, type NatsFixture, type SearchedTest } from '../../../../src/index.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { IN_FIXTURES, JOBS } from '../../../support/nats/services.js';
import { openStore } from '../../../support/nats/store.js';

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

const IDS = ['a', 'b', 'c', 'd'];
const REPEAT = 'after a reset, hanging for 5500ms, past the answer, until confirmation 1';
const PROGRAM = ['node', 'stored.mjs'];

type Client = 'stream' | 'request' | 'door' | 'plain fetch';

async function send(nats: NatsFixture, client: Client, env: object): Promise<void> {
  if (client === 'stream') {
    const jobs = await nats.stream(JOBS);
    await nats.service(PROGRAM, { ...IN_FIXTURES, env: { ...env } });
    return jobs.publish(IDS.map((body) => ({ subject: 'jobs.a', body })));
  }
  if (client === 'request') {
    await nats.service(PROGRAM, { ...IN_FIXTURES, env: { ...env, CLIENT: client } });
    for (const id of IDS)
      while ((await nats.request('add', id)).text === 'try again') await nats.request('status', id);
    return;
  }
  const api = await nats.http();
  await nats.service(PROGRAM, { cwd: IN_FIXTURES.cwd, env: { ...env, PORT: api.port } });
  const post = (path: string): Promise<boolean> =>
    fetch(`http://127.0.0.1:${api.port}${path}`, { method: 'POST' }).then(
      ({ ok }) => ok,
      () => false,
    );
  for (const path of IDS.map((id) => `/orders/${id}?token=s3cret`)) {
    if (client === 'door') await api.fetch(path, { method: 'POST' });
    else while (!nats.parts.signal.aborted && !(await post(path))) await sleep(50);
  }
}

function testOf(client: Client, MISTAKE = ''): SearchedTest {
  return async ({ nats }) => {
    await using store = await openStore();
    await send(nats, client, {
      MISTAKE,
      MARKS: join(nats.dir, 'marks'),
      DB: await nats.dependency(store.url),
    });
    await nats.settled({ quiet: '500ms' });
    expect(store.keys.filter((key) => IDS.includes(key)).sort()).toEqual(IDS);
  };
}

onServers('the search outside NATS', () => {
  describe.concurrent('side by side', () => {
    it.each([
      [
        'loseDependencyRequest',
        'stream',
        'acknowledges after an error',
        'began exchange 1 with store, but its request was lost',
      ],
      [
        'loseDependencyResponse',
        'stream',
        'repeats a write',
        'missed the response, though store had sent it',
      ],
      ['killBeforeDependencyResponse', 'door', 'has no transaction', 'to POST /orders/b'],
      [
        'killBeforeDependencyResponse',
        'plain fetch',
        'has no transaction',
        'outside a known message',
      ],
      ['killBeforeDependencyRequest', 'stream', 'does not await its write', 'its request was lost'],
      ['killBeforeDependencyRequest', 'stream', 'works on without its write', "hangsFor: '"],
      ['killBeforeDependencyRequest', 'stream', 'confirms after a time-out', "hangsFor: '5500ms'"],
      [
        'killBeforeDependencyRequest',
        'stream',
        'takes a running write for a done one',
        'delivery 2',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'marks its write as done while it repeats it',
        "hangsFor: '",
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'forgets a job at its time-out',
        'pastAnswer: true',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'confirms, and repeats its write from memory',
        "hangsFor: '5500ms'",
      ],
      [
        'killBeforeDependencyRequest',
        'door',
        'takes its mark back at a time-out',
        'its request was lost',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'keeps a job in memory from its time-out',
        'allHang: true',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'buffers other jobs after a time-out',
        'allHang: true',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'confirms after an error, and retries from memory',
        'resetFirst: true',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'buffers other jobs, and sends no nak',
        'allHang: true',
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'retries its first write from memory, and goes on',
        "laterRequests: 'pass'",
      ],
      [
        'killBeforeDependencyRequest',
        'stream',
        'tries twice, and then from memory',
        "laterRequests: 'reset'",
      ],
      ['killBeforeDependencyRequest', 'request', 'confirms a repeat from memory', REPEAT],
      [
        'killBeforeDependencyRequest',
        'request',
        'confirms a repeat from memory, after a silence',
        REPEAT,
      ],
      [
        'killBeforeDependencyRequest',
        'request',
        'opens its breaker after three errors',
        "laterRequests: 'reset'",
      ],
      ['dependencyOutage', 'stream', 'has three deliveries', 'outage of store'],
      ['loseDependencyRequest', 'request', 'gives up and confirms', 'replied to it'],
      ['loseDependencyRequest', 'stream', 'takes a close for a success', 'orderly: true'],
      ['loseReply', 'door', 'adds again', 'lost reply of stored'],
      ['killAfterReply', 'door', 'responds first', "subject: 'http.>'"],
    ] as const)('%s finds a service behind a %s that %s', async (fault, client, mistake, says) => {
      const { outDir } = searches.onOneServer();
      const { verdict, lines } = await searches.search(testOf(client, mistake), {
        only: [fault],
        outDir,
      });
      expect(lines.join('\n')).toContain(says);
      expect(verdict).toBe('violated');
      const evidence = readdirSync(outDir).map((file) => readFileSync(join(outDir, file), 'utf8'));
      expect(
        [...lines, ...evidence].filter((text) => /hunter22|s3cret|claim-of/.test(text)),
      ).toEqual([]);
    });

    it.each([
      ['loses its session', 'idle close'],
      ['takes a failed read for a failed write', 'before the response'],
      ['ignores a refused second call', 'after the response'],
      ['reconnects in a transaction', 'after the response, idle close'],
    ])('an outage finds a service that %s', async (mistake, trial) => {
      const { lines } = await searches.search(testOf('stream', mistake), {
        only: ['dependencyOutage'],
        outageFor: '2s',
      });
      expect(lines[0]).toMatch(new RegExp(`^failed at dependencyOutage .*${trial}`));
    });

    it.each([
      ['confirms after a wait for NATS', /^failed at partition .*amid messages/],
      ['', /^passed[^]*a request came meanwhile(?![^]*is disconnected)/],
    ])(
      'a request reaches a service that is cut off, with the mistake "%s"',
      async (mistake, says) => {
        const { lines } = await searches.search(testOf('door', mistake), {
          only: ['partition'],
          partitionFor: '6s',
        });
        expect(lines.join('\n')).toMatch(says);
      },
    );

    it.each([
      [429, 'takes a running write for a done one', /hanging for 5500ms\)/],
      [202, 'takes a running write for a done one', /past the answer/],
      [409, 'notes an accepted job only at its time-out', /past the answer/],
    ])(
      'a repeat after the status %i meets the hang of a service that %s',
      async (STATUS, MISTAKE, trial) => {
        const ids = IDS.slice(0, 3);
        const test: SearchedTest = async ({ nats }) => {
          await using store = await openStore();
          const api = await nats.http();
          const DB = await nats.dependency(store.url);
          const env = { DB, PORT: api.port, MARKS: join(nats.dir, 'marks'), STATUS, MISTAKE };
          await nats.service(PROGRAM, { cwd: IN_FIXTURES.cwd, env, ready: 'ready' });
          for (const id of ids)
            while ((await api.fetch(`/${id}`, { method: 'POST' })).status !== 200) await sleep(400);
          await nats.settled();
          expect(store.keys).toEqual(expect.arrayContaining(ids));
        };
        const progress: string[] = [];
        const { lines } = await searches.search(test, {
          only: ['killBeforeDependencyRequest'],
          onProgress: (line) => progress.push(line),
        });
        expect(lines[0], progress.join('\n')).toMatch(/^failed at .*receive 2, /);
        expect(lines[0]).toMatch(trial);
      },
    );

    it.each([
      ['ignores an error of its last job', /^failed at .*receive 4[^]*pin it: (?!.*recoverWithin)/],
      ['', /^passed[^]*(not tested|left out): .*recoverWithin in \d+ trials/],
    ])('recoverWithin leaves out no point, with the mistake "%s"', async (mistake, says) => {
      const { lines } = await searches.search(testOf('stream', mistake), {
        only: ['loseDependencyRequest'],
        recoverWithin: '60s',
      });
      expect(lines.join('\n')).toMatch(says);
    });

    it('the repeats of a rejected request meet the outage, and a new request does not', () =>
      withNats(async ({ nats }) => {
        await using store = await openStore();
        nats.arm({ fault: 'dependencyOutage', nth: 1, exchange: 1, hold: 2 }, { outageFor: '10s' });
        const env = { DB: await nats.dependency(store.url), MISTAKE: 'confirms its third attempt' };
        await nats.service(PROGRAM, { ...IN_FIXTURES, env });
        const errors = [];
        for (const id of ['a', 'a', 'a', 'b'])
          errors.push((await nats.request('add', id)).headers['nats-service-error']);
        await nats.settled();
        expect(errors).toEqual(['try again', 'try again', undefined, undefined]);
        expect(store.keys.filter((key) => IDS.includes(key))).toEqual(['b']);
      }, searches.onOneServer()));

    it('a correct service survives a kill at each of its requests, also of its last message', async () => {
      const { verdict, trials } = await searches.search(testOf('stream'), {
        only: ['killBeforeDependencyRequest'],
        outageFor: '1s',
        concurrency: 3,
      });
      expect(verdict).toBe('ok');
      const last = trials.filter(({ point }) => point?.nth === IDS.length);
      // Quick handlers can look like a batch, which gets each point twice.
      expect(new Set(last.map(({ point }) => point!.exchange))).toEqual(new Set([1, 2, 3, 4]));
    });

    it.each(['replies with an error', 'keeps a silence'])(
      'a correct service that %s survives the repeat',
      (habit) =>
        withNats(async (context) => {
          const point = { fault: 'killBeforeDependencyRequest', nth: 2, hangsFor: '3s' } as const;
          context.nats.arm({
            ...point,
            resetFirst: true,
            pastAnswer: true,
            confirmations: 1,
            hold: 0,
          });
          await testOf('request', habit)(context);
          expect(context.nats.armed!.proof.miss).toBeNull();
        }, searches.onOneServer()),
    );

    it('the first reply of a silent service confirms the repeat', () =>
      withNats(async (context) => {
        const point = { fault: 'killBeforeDependencyRequest', nth: 2, hangsFor: '2m' } as const;
        const repeat = { pastAnswer: true, confirmations: 1, hold: 0 };
        context.nats.arm({ ...point, ...repeat, resetFirst: true, laterRequests: 'pass' });
        await testOf('request', 'keeps a silence')(context);
        expect(context.nats.armed!.proof.text).toMatch(/the process ended, after [^a-z]+ m?s$/);
      }, searches.onOneServer()));

    it("a goodbye in the test's own stop gets no fault, and hides no last message", async () => {
      const test: SearchedTest = async ({ nats }) => {
        await using store = await openStore();
        const jobs = await nats.stream(JOBS);
        const env = {
          MISTAKE: 'adds again',
          SAYS_GOODBYE: '1',
          DB: await nats.dependency(store.url),
        };
        const service = await nats.service(PROGRAM, { ...IN_FIXTURES, env });
        await jobs.publish(IDS.map((body) => ({ subject: 'jobs.a', body })));
        await nats.settled();
        await service.stop();
      };
      const { verdict, trials } = await searches.search(test, {
        only: ['killBeforeDependencyResponse'],
      });
      expect(verdict).toBe('ok');
      expect(trials.map(({ point }) => point?.nth)).toContain(IDS.length);
    });

    it("a kill in the test's own restart is not blamed on the service", () =>
      withNats(async ({ nats }) => {
        nats.arm({ fault: 'killBeforeDependencyResponse', at: 'ready', exchange: 1 });
        await using store = await openStore();
        const jobs = await nats.stream(JOBS);
        const env = { SAYS_GOODBYE: '1', DB: await nats.dependency(store.url) };
        const service = await nats.service(PROGRAM, { ...IN_FIXTURES, env });
        await service.restart();
        await jobs.publish([{ subject: 'jobs.a', body: 'a' }]);
        await nats.settled();
        expect(store.keys).toContain('a');
      }, searches.onOneServer()));

    it('with recoverWithin, new work follows a fault under load', () =>
      withNats(async (context) => {
        const point = {
          fault: 'killBeforeDependencyResponse',
          at: 'ready',
          exchange: 2,
          hold: 4,
        } as const;
        context.nats.arm(point, { recoverWithin: '25s' });
        await testOf('stream')(context);
        expect(context.nats.armed!.isHelped).toBe(false);
      }, searches.onOneServer()));

    it.each(['1ms', '1s'])('a service that exits at a reset survives a kill %s later', (hangsFor) =>
      withNats(async (context) => {
        const point = { fault: 'killBeforeDependencyRequest', nth: 2, resetFirst: true } as const;
        context.nats.arm({ ...point, hangsFor });
        await testOf('stream', 'exits at an error')(context);
        expect(context.nats.armed!.proof.miss).toBeNull();
      }, searches.onOneServer()),
    );

    it('a kill names the confirmation that did not come', () =>
      withNats(async (context) => {
        const point = { fault: 'killBeforeDependencyRequest', nth: 2, hangsFor: '300ms' } as const;
        context.nats.arm({ ...point, confirmations: IDS.length });
        await testOf('stream')(context);
        expect(context.nats.armed!.proof.notTested).toContain(
          'a kill of stored at a confirmation during a hang',
        );
      }, searches.onOneServer()));

    it('a point of a misspelt service says so', async () => {
      const run = withNats(async (context) => {
        context.nats.arm({ fault: 'killBeforeAck', service: 'storde' });
        await testOf('stream')(context);
      }, searches.onOneServer());
      await expect(run).rejects.toThrow('the test started no service storde; did you mean stored?');
    });

    it('a kill follows the ack of another message during a hang', async () => {
      const test: SearchedTest = async ({ nats }) => {
        await using store = await openStore();
        const jobs = await nats.stream(JOBS);
        const MISTAKE = 'queues jobs in memory behind a slow write';
        await nats.service(PROGRAM, {
          ...IN_FIXTURES,
          env: { MISTAKE, DB: await nats.dependency(store.url) },
        });
        await jobs.publish(
          IDS.map((body) => ({ subject: 'jobs.a', body })),
          { every: '1500ms' },
        );
        await nats.settled({ quiet: '500ms' });
        expect(store.keys).toEqual(expect.arrayContaining(IDS));
      };
      const { lines } = await searches.search(test, { only: ['killBeforeDependencyRequest'] });
      expect(lines[0]).toMatch(/^failed at killBeforeDependencyRequest.*until confirmation 1/);
    });

    it('an idle close waits for the messages that the service has put off', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const close = { at: 'test', nth: 3, hold: 3, quiet: '300ms', idleClose: true } as const;
        nats.arm({ fault: 'dependencyOutage', ...close });
        await using store = await openStore();
        await send(nats, 'stream', { PUTS_OFF: '1', DB: await nats.dependency(store.url) });
        await nats.settled();
        expect(nats.armed!.proof).toMatchObject({
          text: '1 connection closed, and none refused',
          notTested: [],
        });
      };
      await withNats(test, searches.onOneServer());
    });

    it('tries each exchange of a correct service, and gives trials side by side different indexes', async () => {
      const running = new Set<number>();
      const indexes = new Set<number>();
      const progress: string[] = [];
      const test: SearchedTest = async (context) => {
        const { index } = context.nats;
        expect(running).not.toContain(index);
        for (const set of [running, indexes]) set.add(index);
        await testOf('door')(context).finally(() => running.delete(index));
      };
      const { trials, notTested } = await searches.search(test, {
        only: ['loseDependencyResponse', 'dependencyOutage'],
        outageFor: '1s',
        concurrency: 3,
        onProgress: (line) => progress.push(line),
      });
      const places = trials
        .slice(1)
        .map(({ point, outcome }) => `${point!.exchange ?? point!.at!} ${outcome}`);
      const [all, followed] = [
        [1, 2, 3, 4],
        [1, 2, 3],
      ];
      expect(places).toEqual(
        [
          all,
          all,
          all,
          all.flatMap((place) => [place, place]),
          'ready',
          'idle',
          IDS.map(() => 'test'),
          all.flatMap((place) => [place, place]),
          followed,
          followed,
          'idle',
          'test',
        ]
          .flat()
          .map((place) => `${place} passed`),
      );
      expect([...indexes].sort()).toEqual([0, 1, 2]);
      expect(progress.filter((line) => /^\d+ of 42: /.test(line))).toHaveLength(42);
      expect(notTested).toContain('an outage or a hang of store of more than 1 s');
    });

    it('a handler that only logs its error gets the message again before the ack wait is over', async () => {
      const point = { fault: 'loseDependencyRequest', nth: 2 } as const;
      const test: SearchedTest = async (context) => {
        const expected = {
          services: [],
          streams: [],
          sends: [],
          sentByTest: 4,
          slowestHandlerMs: 10,
          heartbeats: [],
          lingerMs: 0,
          shape: null,
        };
        const armed = context.nats.armForSearch(point, {}, expected);
        await testOf('stream', 'only logs an error')(context);
        expect(armed.circumstances.earlyDeliveries.map(({ seq }) => seq)).toEqual([2]);
      };
      await withNats(test, searches.onOneServer());
    });

    it("work follows an outage, even if lockstep cannot hold the test's requests back", async () => {
      const { verdict, trials } = await searches.search(testOf('plain fetch'), {
        only: ['partition'],
        partitionFor: '900ms',
      });
      // Its point is before all work, unless the requests were so slow that they outlasted it.
      expect([verdict, trials.at(-1)?.recoveryMs]).toEqual(['ok', expect.any(Number)]);
    });

    it('a dependency that no service uses prevents a pass', async () => {
      const test: SearchedTest = async ({ nats }) => {
        await using store = await openStore();
        await nats.dependency(store.url);
        await send(nats, 'stream', { DB: store.url });
        await nats.settled();
      };
      const { verdict, lines } = await searches.search(test, {
        only: ['killBeforeAck', 'dependencyOutage'],
      });
      expect([verdict, lines[0]]).toEqual([
        'unknown',
        expect.stringContaining('store met no fault'),
      ]);
    });
  });

  it('LOCKSTEP_DEBUG shows the log of a service without its password, and lifts the limits', async () => {
    vi.stubEnv('LOCKSTEP_DEBUG', '1');
    using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const test: SearchedTest = async ({ nats }) => {
      const env = { DB: 'store://shop:hunter22@host' };
      await nats.service('sleep 0.2; echo "ready $DB"; exec sleep 600', {
        env,
        name: 'slow',
        ready: 'ready',
        within: '1ms',
      });
    };
    await withNats(test, searches.onOneServer()).finally(() => vi.unstubAllEnvs());
    expect(write).toHaveBeenCalledWith('slow | ready store://shop:[redacted]@host\n');
  });
});

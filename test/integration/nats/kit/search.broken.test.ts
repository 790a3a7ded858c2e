/** The search and the fixture as plain functions. Each test has its own servers, and mostly waits. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runInNewContext } from 'node:vm';
import { afterAll, describe, expect, it } from 'vitest';
import {
  searchFaults,
  withNats,
  type SearchedTest,
  type SettleOptions,
} from '../../../../src/index.js';
import { brokenSystems, outcomeOfReport } from '../../../support/broken-systems.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { doneBy, JOBS, jobs, startWorker } from '../../../support/nats/services.js';

const searches = new Searches();
const { folder, onOneServer, reportOf, search } = searches;
afterAll(() => searches[Symbol.dispose]());

/** @param underFault  for the trials after the first */
function eachJobIsDone(
  env: Record<string, string> = {},
  underFault: SettleOptions = {},
): SearchedTest {
  let trials = 0;
  return async ({ nats }) => {
    const stream = await nats.stream(JOBS);
    const worker = await startWorker(nats, env);
    await stream.publish(jobs(4));
    await nats.settled(trials++ === 0 ? {} : underFault);
    expect(new Set(doneBy(worker))).toEqual(new Set([1, 2, 3, 4]));
  };
}

function jobsComeFirst(MODE: string): SearchedTest {
  return async ({ nats }) => {
    const stream = await nats.stream(JOBS);
    await startWorker(nats, { MODE });
    // After a fault before all work, nothing else happens.
    const limit = nats.parts.isUnderFault() ? { within: '1s' } : {};
    await stream.publish(jobs(1));
    // The only ack races with the fault.
    await nats.settled({ ignore: ['worker'], ...limit });
  };
}

function noRequestIsDropped(MODE: string): SearchedTest {
  return async ({ nats }) => {
    await nats.stream(JOBS);
    await startWorker(nats, { MODE });
    const reply = await nats.request('ask', '', { retry: false, timeout: '5s' }).catch(() => null);
    await nats.settled();
    expect(reply?.text).toBe('ok');
  };
}

function eachJobHasOneResult(env: Record<string, string>): SearchedTest {
  return async ({ nats }) => {
    const stream = await nats.stream(JOBS);
    const results = await nats.stream({ name: 'RESULTS', subjects: ['results'] });
    await startWorker(nats, env);
    await stream.publish(jobs(2));
    await nats.settled();
    expect(await results.messages()).toHaveLength(2);
  };
}

function writeConfig(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

/** `isHidden`: with a list of certificates, the proxies do not terminate TLS */
function withTls(name: string, { isHidden = false, isFirst = false, more = '' } = {}) {
  const [cert, key] = [resolve('test/fixtures/tls/cert.pem'), resolve('test/fixtures/tls/key.pem')];
  const pair = `{ cert_file: "${cert}", key_file: "${key}", ${more} }`;
  const config = writeConfig(name, isHidden ? `tls { certs: [${pair}] }` : `tls ${pair}`);
  const natsOptions = { servers: 1, config, login: { tlsCa: cert } };
  return {
    natsOptions,
    CONNECT: JSON.stringify({ tls: { caFile: cert, handshakeFirst: isFirst } }),
  };
}

onServers('the search', () => {
  describe.concurrent('side by side', () => {
    brokenSystems('searchFaults', {
      undecidable: {
        'a worker stops consuming after a lame-duck warning': async () => {
          const test = eachJobIsDone({ MODE: 'stops at lame duck' }, { within: '1s' });
          const report = await search(test, { only: ['rollingRestart'] });
          expect(report.trials.map(({ reached }) => reached)).toEqual([false, true]);
          return outcomeOfReport(report);
        },
        'a worker stops consuming, but has had all its jobs before': async () => {
          const test = jobsComeFirst('stops at lame duck');
          const report = await search(test, { only: ['rollingRestart'] });
          expect(report.trials[1]).toMatchObject({ reached: true, recoveryMs: null });
          return outcomeOfReport(report);
        },
        'a worker stops consuming, but still answers requests': async () => {
          const test: SearchedTest = async (context) => {
            await jobsComeFirst('stops at lame duck')(context);
            await context.nats.request('ask');
          };
          const progress: string[] = [];
          const onProgress = (line: string): number => progress.push(line);
          const report = await search(test, { only: ['rollingRestart'], onProgress });
          expect(progress.join('\n')).toContain('it took no later work from JOBS');
          expect(report.trials[1]).toMatchObject({ reached: true, point: { at: 'ready' } });
          return outcomeOfReport(report);
        },
        'a point of the first trial is not reached again': async () => {
          const trials = [eachJobIsDone()];
          const test: SearchedTest = async (context) => trials.shift()?.(context);
          return outcomeOfReport(await search(test, { only: ['killBeforeAck'] }));
        },
      },
      correct: {
        'requests in flight are answered after SIGTERM': async () =>
          outcomeOfReport(await search(noRequestIsDropped(''), { only: ['sigterm'] })),
        'a worker exits during a partition and relies on its supervisor': async () => {
          const test = eachJobIsDone({ MODE: 'exits when disconnected' });
          const report = await search(test, {
            only: ['partition', 'killAfterReply'],
            partitionFor: '300ms',
          });
          expect(report.trials[1]).toMatchObject({ reached: true, recoveryMs: expect.any(Number) });
          expect(report.trials[1]!.exits).toBeGreaterThan(0);
          expect(report.omitted).toMatchObject([
            { fault: 'killAfterReply', cause: 'notApplicable' },
          ]);
          return outcomeOfReport(report);
        },
        'no work follows the fault, and the test says so': async () =>
          outcomeOfReport(
            await search(jobsComeFirst(''), { only: ['rollingRestart'], laterWork: 'optional' }),
          ),
        'a worker uses TLS': async () => {
          const { natsOptions, CONNECT } = withTls('correct.conf');
          const only = ['killBeforeAck', 'loseAck'] as const;
          const report = await search(eachJobIsDone({ CONNECT }), { natsOptions, only });
          expect(report.omitted).toEqual([]);
          expect(report.notTested.join()).not.toContain('TLS');
          return outcomeOfReport(report);
        },
        'TLS hides some points': async () => {
          const { natsOptions, CONNECT } = withTls('tls.conf', { isHidden: true });
          const test = eachJobIsDone({ CONNECT });
          const report = await search(test, { natsOptions, only: ['killBeforeAck', 'sigterm'] });
          expect(report.omitted).toMatchObject([{ fault: 'killBeforeAck', cause: 'hidden' }]);
          expect(report.notTested[0]).toContain('TLS hides them');
          return outcomeOfReport(report);
        },
      },
      broken: {
        'SIGTERM drops requests in flight': async () =>
          outcomeOfReport(
            await search(noRequestIsDropped('drops requests'), { only: ['sigterm'] }),
          ),
        'a publish is retried without an id, and the pinned line fails too': async () => {
          const test = eachJobHasOneResult({ MODE: 'publishes without an id' });
          const report = await search(test, {
            only: ['losePublishAck'],
            repeats: 1,
          });
          expect(report.failure).toMatchObject({ repeats: 1, failedAgain: 1 });
          const pinned = withNats((context) => {
            runInNewContext(report.failure!.pin!, { ...context });
            return test(context);
          }, onOneServer());
          await expect(pinned).rejects.toMatchObject({ name: 'AssertionError' });
          return outcomeOfReport(report);
        },
        'a publish is retried without an id, through TLS': async () => {
          const { natsOptions, CONNECT } = withTls('broken.conf');
          const test = eachJobHasOneResult({ MODE: 'publishes without an id', CONNECT });
          const report = await search(test, { natsOptions, only: ['losePublishAck'] });
          expect(report.failure?.pin).toContain('losePublishAck');
          return outcomeOfReport(report);
        },
        'a redelivery is skipped, because a later job has overtaken it': async () => {
          const test: SearchedTest = async ({ nats }) => {
            const stream = await nats.stream(JOBS);
            const worker = await startWorker(nats, { MODE: 'skips older jobs' });
            for (const job of jobs(2)) await stream.publish(job);
            await nats.settled();
            expect(worker.log).not.toContain('skipped');
          };
          const report = await search(test, { only: ['killBeforeAck'], redelivery: 'early' });
          expect(report.failure?.pin).toContain('hold: 2');
          return outcomeOfReport(report);
        },
      },
      nothingHappened: {
        'the test starts no service': async () =>
          outcomeOfReport(await search(({ nats }) => nats.stream(JOBS), {})),
        'the test never ends': async () =>
          outcomeOfReport(
            await reportOf(() => new Promise(() => undefined), { trialTimeout: '50ms' }),
          ),
      },
    });

    it('the report follows the message in question, and has no credentials', async () => {
      const login = { user: 'shop', password: 'open-sesame' };
      const config = writeConfig('users.conf', `authorization ${JSON.stringify(login)}\n`);
      const { outDir } = onOneServer();
      const failing = withNats(
        async ({ nats }) => {
          nats.arm({ fault: 'killBeforeAck' });
          const stream = await nats.stream(JOBS);
          await startWorker(nats, {
            CONNECT: JSON.stringify({ user: 'shop', pass: login.password }),
          });
          await stream.publish(jobs(1));
          await nats.settled();
          throw new Error('counted twice');
        },
        { outDir, natsOptions: { config, login } },
      );
      await expect(failing).rejects.toThrow(
        new RegExp(
          `counted twice\non nats-server 2\\.\\S+\nreport: ${join(outDir, 'report.html')}`,
        ),
      );
      const read = (name: string): string => readFileSync(join(outDir, name), 'utf8');
      expect(readdirSync(outDir).filter((name) => read(name).includes(login.password))).toEqual([]);
      const events = read('events.ndjson')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as Record<string, unknown>);
      expect(
        events.filter(
          ({ kind, text, isSuspect }) =>
            isSuspect === true || kind === 'fault' || text === 'done 1',
        ),
      ).toMatchObject([
        { frame: 'delivery', attempt: 1 },
        { kind: 'log' },
        { frame: 'ack', isLost: true },
        { fault: 'kill' },
        { frame: 'delivery', attempt: 2 },
        { kind: 'log' },
        { frame: 'ack', isLost: false },
      ]);
      expect(events).toContainEqual(
        expect.objectContaining({ kind: 'leader', consumer: 'worker' }),
      );
    });

    it('a password stays out of the report if an error quotes it or a log encodes it', async () => {
      const login = { user: 'shop', password: 'sesame/"1' };
      const config = writeConfig('quoted.conf', `authorization ${JSON.stringify(login)}\n`);
      const { outDir } = onOneServer();
      const { lines } = await reportOf(
        async ({ nats }) => {
          await nats.stream(JOBS);
          const name = encodeURIComponent(login.password);
          await startWorker(nats, {
            CONNECT: JSON.stringify({ user: 'shop', pass: login.password, name }),
          });
          throw new Error(`quoted ${login.password}`);
        },
        { outDir, natsOptions: { servers: 1, config, login } },
      );
      const leaks = (name: string): boolean => readFileSync(join(outDir, name)).includes('sesame');
      expect(readdirSync(outDir).filter(leaks)).toEqual([]);
      expect(lines.join()).toContain('quoted [redacted]');
    });

    it('passwords that no client sent, and bodies, stay out of the evidence', async () => {
      const login = { user: 'shop', password: 'sesame-of-the-login' };
      const lines = `trace: true\nauthorization ${JSON.stringify(login)}\n`;
      const natsOptions = { servers: 1, config: writeConfig('traced.conf', lines), login };
      const { outDir } = onOneServer();
      const env = { DB: 'postgres://shop:sesame-of-a-url@db/shop', WORD: login.password };
      const error: unknown = await withNats(
        async ({ nats }) => {
          await (await nats.stream(JOBS)).publish({ subject: 'jobs.a', body: 'sesame in a body' });
          await nats.service('echo "$DB $WORD"; exit 1', { env });
        },
        { outDir, natsOptions },
      ).catch((thrown: unknown) => thrown);
      expect(String(error)).toContain('postgres://shop:[redacted]@db/shop [redacted]');
      const leaks = (name: string): boolean => readFileSync(join(outDir, name)).includes('sesame');
      expect(readdirSync(outDir).filter(leaks)).toEqual([]);
    });

    it.each([
      ['true', true],
      ['"2s"', true],
      ['"auto"', false],
    ])('with handshake_first: %s, a service that begins with TLS: %s', async (value, isFirst) => {
      const { natsOptions, CONNECT } = withTls(`first-${value.replaceAll('"', '')}.conf`, {
        more: `handshake_first: ${value}`,
        isFirst,
      });
      await withNats(eachJobIsDone({ CONNECT }), { ...onOneServer(), natsOptions });
    });

    it('names the key of a login that is missing', async () => {
      const natsOptions = { ...withTls('login.conf').natsOptions, login: {} };
      await expect(withNats(eachJobIsDone(), { natsOptions })).rejects.toThrow(
        /^natsOptions.login: .* tlsCa names an authority/,
      );
    });

    it('with hidden frames, settled() waits for a service that goes on sending, but not for ever', async () => {
      const { natsOptions, CONNECT } = withTls('sending.conf', { isHidden: true });
      await withNats(
        async ({ nats }) => {
          const stream = await nats.stream(JOBS);
          await startWorker(nats, { CONNECT, MODE: 'keeps sending' });
          await stream.publish(jobs(1));
          const fromMs = Date.now();
          await nats.settled({ quiet: '3s' });
          expect(Date.now() - fromMs).toBeGreaterThan(6_000);
        },
        { ...onOneServer(), natsOptions },
      );
    });

    it('with hidden frames, a service that starts late meets a rolling restart too', async () => {
      const { natsOptions, CONNECT } = withTls('late.conf', { isHidden: true });
      // TLS prevents early redeliveries.
      const env = { CONNECT, CONSUMER: JSON.stringify({ ack_wait: 2e9 }) };
      const test: SearchedTest = async ({ nats }) => {
        const stream = await nats.stream(JOBS);
        await startWorker(nats, env);
        await stream.publish(jobs(1));
        await startWorker(nats, env, { name: 'late' });
        await stream.publish(jobs(2));
        await nats.settled();
      };
      const { trials } = await search(test, { natsOptions, only: ['rollingRestart'] });
      expect(trials.at(-1)).toMatchObject({ outcome: 'passed', point: { service: 'late' } });
    });

    it('refuses to ignore a service that the test does not start', async () => {
      await expect(search(eachJobIsDone(), { ignore: ['wroker'] })).rejects.toThrow('worker');
    });

    it('a wait that nobody awaits fails the test', async () => {
      const forgetful = withNats(async ({ nats }) => {
        void (await nats.stream(JOBS)).consumer('nobody').drained();
      }, onOneServer());
      await expect(forgetful).rejects.toMatchObject({ code: 'usage' });
    });
  });

  it('a kill that always comes too late is tried again, and is no pass', async () => {
    const blocked = new Int32Array(new SharedArrayBuffer(4));
    let trials = 0;
    const test: SearchedTest = async ({ nats }) => {
      trials++;
      const stream = await nats.stream(JOBS);
      await startWorker(nats);
      const busy = setInterval(() => Atomics.wait(blocked, 0, 0, 20), 1);
      await stream.publish(jobs(1));
      await stream
        .consumer('worker')
        .acked(1)
        .finally(() => clearInterval(busy));
      await nats.settled({ quiet: '10ms', ignore: ['worker'] });
    };
    const report = await search(test, { only: ['killAfterAck'] });
    expect(report).toMatchObject({ verdict: 'unknown', trials: [{}, { isLate: true }] });
    expect(trials).toBeGreaterThan(4);
  });

  it.each([
    { only: ['sigtem'] },
    { only: 'sigterm' },
    { only: [] },
    { ignore: 'postgres' },
    { ignore: [1] },
    { repeats: -1 },
    { extraPoints: 'all' },
    { redelivery: 'soon' },
    { faults: [] },
  ])('refuses %j', async (options) => {
    await expect(searchFaults(eachJobIsDone(), options as never)).rejects.toMatchObject({
      code: 'usage',
    });
  });
});

/** The search finds a bug wherever the test has put the messages that show it, and at whatever pace. */
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, it } from 'vitest';
import { withNats, type SearchedTest } from '../../../../src/index.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { IN_FIXTURES, jobs, JOBS } from '../../../support/nats/services.js';

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

/** The first letter is the kind. The last message but one is a duplicate, and only the first and the last are a `z`. */
const ROWS = ['z1', 'a1', 'b1', 'a2', 'b2', 'a1', 'z2'];

function relayTest(MISTAKE: string, writer: 'service' | 'test'): SearchedTest {
  return async ({ nats }) => {
    const BOOKS = `${nats.dir}/books`;
    const stream = await nats.stream(JOBS);
    const results = await nats.stream({ name: 'RESULTS', subjects: ['results.*'] });
    await nats.service(['node', 'relay.mjs'], { ...IN_FIXTURES, env: { MISTAKE, BOOKS } });
    if (writer === 'service') {
      await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env: { BOOKS } });
      await stream.publish(ROWS.map((body) => ({ subject: 'jobs.a', body })));
    } else appendFileSync(BOOKS, `${ROWS.join('\n')}\n`);
    await nats.settled({ quiet: '1s' });
    const published = (await results.messages()).map(({ text }) => text);
    expect(new Set(published)).toEqual(new Set(ROWS));
  };
}

/** The last job is of another key, so that it repairs nothing. The service does not get an `x`. */
function togetherTest(MISTAKE: string, { isRenamed = false, name = '' } = {}): SearchedTest {
  return async ({ nats }) => {
    const prefix = isRenamed ? 'in' : 'jobs';
    const stream = await nats.stream(isRenamed ? { name: 'IN', subjects: ['in.>'] } : JOBS);
    const source = { name: 'IN', subject_transforms: [{ src: 'in.>', dest: 'jobs.>' }] };
    if (isRenamed) await nats.stream({ name: 'JOBS', sources: [source] });
    const env = { MISTAKE, NAME: name, BOOKS: `${nats.dir}/books` };
    await nats.service(['node', 'together.mjs'], { ...IN_FIXTURES, env });
    const bodies = isRenamed ? ['a1', 'a2', 'a3', 'b1'] : ['a1', 'x', 'x', 'a2', 'a3', 'b1'];
    await stream.publish(
      bodies.map((body) => ({ subject: `${prefix}.${body === 'x' ? 'x' : 'a'}`, body })),
    );
    await nats.settled();
    const books = readFileSync(env.BOOKS, 'utf8').split('\n');
    expect(books.findLast((line) => line.startsWith('a'))).toBe('a3');
  };
}

onServers('the order and the pace of a test', () => {
  describe.concurrent('side by side', () => {
    const partitions = { only: ['partition'], partitionFor: '6s', laterWork: 'optional' } as const;
    const untested = (kind: string): string =>
      `new work for results.${kind} while relay is disconnected`;

    it('a relay that skips one kind while it is cut off is found', async () => {
      const { verdict, lines } = await searches.search(relayTest('b', 'service'), partitions);
      expect([verdict, lines[0]]).toEqual(['violated', expect.stringContaining('(relay, ')]);
    });

    it.each([
      ['service', ['z']],
      ['test', ['z', 'a', 'b']],
    ] as const)('with rows from the %s, a pass names the kinds %j', async (writer, kinds) => {
      const { verdict, notTested } = await searches.search(relayTest('', writer), partitions);
      expect(verdict).toBe('ok');
      expect(notTested.filter((each) => each.endsWith('is disconnected'))).toEqual(
        kinds.map(untested),
      );
    });

    it.each([
      ['confirms one first', 'killAfterAck'],
      ['counts one again', 'killBeforeAck'],
      ['ignores the error of one', 'losePublish'],
    ] as const)('a service that %s fails at an extra point of %s', async (MISTAKE, fault) => {
      const ids = 'abcdefghi'.split('');
      const test: SearchedTest = async ({ nats }) => {
        const stream = await nats.stream(JOBS);
        await nats.stream({ name: 'RESULTS', subjects: ['results'] });
        const env = { MISTAKE, BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await stream.publish(ids.map((body) => ({ subject: 'jobs.a', body })));
        await nats.settled();
        const books = readFileSync(env.BOOKS, 'utf8').trim().split('\n');
        expect(books.filter((id) => id === 'f')).toEqual(['f']);
      };
      const { verdict, failure } = await searches.search(test, { only: [fault], extraPoints: 25 });
      expect([verdict, failure?.point]).toMatchObject(['violated', { fault, hold: 0 }]);
    });

    it.each([
      ['names a batch by its first', { fault: 'killBeforeAck', dueAtStart: true }],
      ['names a batch by its last', { fault: 'killBeforeAck' }],
      ['checks them all first', { fault: 'randomKill' }],
    ] as const)('a service that %s fails amid newer messages', async (MISTAKE, point) => {
      const pinned: SearchedTest = (context) => {
        context.nats.arm({ ...point, hold: 2, amidNewer: 2 });
        return togetherTest(MISTAKE)(context);
      };
      await expect(withNats(pinned, searches.onOneServer())).rejects.toThrow("'a1' to be 'a3'");
    });

    it.each([
      ['names a batch by its last', 'violated'],
      ['', 'ok'],
    ])('a consumer that has only a name counts as durable: %j is %s', async (MISTAKE, expected) => {
      const options = { only: ['killBeforeAck'], extraPoints: 2 } as const;
      const { verdict, trials } = await searches.search(
        togetherTest(MISTAKE, { name: 'worker' }),
        options,
      );
      expect(verdict).toBe(expected);
      expect(trials.some(({ point }) => point?.dueAtStart)).toBe(true);
    });

    it('a pass names a consumer whose name may be a random one', async () => {
      const test = togetherTest('', { name: 'userSync' });
      const { notTested } = await searches.search(test, { only: ['killAfterAck'] });
      expect(notTested.join()).toContain('messages of JOBS that wait for a restart');
    });

    it('settled() waits for a named consumer that is polled, beside a durable', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const stream = await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await nats.service(['node', 'poller.mjs'], { ...IN_FIXTURES, env });
        await stream.publish(['a', 'b'].map((body) => ({ subject: 'jobs.a', body })));
        await nats.settled();
        expect(readFileSync(`${env.BOOKS}.polled`, 'utf8')).toBe('ab');
      };
      await withNats(test, searches.onOneServer());
    });

    it.each([
      ['yes', 'unknown'],
      ['', 'ok'],
    ])(
      'a partition of one consumer stops the work of another: %j is %s',
      async (MISTAKE, expected) => {
        const test: SearchedTest = async ({ nats }) => {
          const stream = await nats.stream(JOBS);
          await nats.service(['node', 'degraded.mjs'], { ...IN_FIXTURES, env: { MISTAKE } });
          for (const kinds of ['mail mail', 'order order order', 'mail order']) {
            await stream.publish(
              kinds.split(' ').map((kind) => ({ subject: `jobs.${kind}`, body: '' })),
            );
            await nats.settled({ unacknowledged: 'allowed' });
          }
        };
        const options = { only: ['partition'], partitionFor: '6s' } as const;
        const { verdict, lines } = await searches.search(test, options);
        expect([verdict, lines.join().includes('and finished none; ')]).toEqual([
          expected,
          MISTAKE !== '',
        ]);
      },
    );

    it('the newer messages are those of its own consumer, beside another consumer and stream', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const streams = [
          await nats.stream({ name: 'OTHER', subjects: ['other.>'] }),
          await nats.stream(JOBS),
        ];
        const env = { HAS_AUDIT: 'yes', BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'together.mjs'], { ...IN_FIXTURES, env });
        for (const body of ['a1', 'a2', 'b1'])
          for (const each of streams)
            await each.publish({ subject: `${each.name.toLowerCase()}.a`, body });
        await nats.settled();
      };
      const options = { only: ['killBeforeAck'], extraPoints: 6 } as const;
      const { verdict, trials, notTested } = await searches.search(test, options);
      const points = trials.map(({ point }) => point);
      expect(points).toContainEqual(expect.objectContaining({ consumer: 'worker', amidNewer: 1 }));
      expect([verdict, notTested.join()]).toEqual([
        'ok',
        expect.not.stringContaining('worker right behind'),
      ]);
    });

    it('a correct one passes there with a proof, also on a stream that renames its source', async () => {
      const options = { only: ['killBeforeAck'], extraPoints: 1 } as const;
      const { verdict, trials, notTested } = await searches.search(
        togetherTest('', { isRenamed: true }),
        options,
      );
      expect(verdict).toBe('ok');
      expect(trials.filter(({ point }) => point?.amidNewer)).toHaveLength(2);
      expect(notTested.join()).not.toContain('newer message');
    });

    it('the wait for a lost confirmation does not count toward the limits of the test', async () => {
      const test: SearchedTest = async ({ nats }) => {
        nats.arm({ fault: 'loseAck', nth: 1, staysOpen: true });
        const stream = await nats.stream(JOBS);
        const [MISTAKE, CONSUMER] = ['awaits its confirmations', '{ "ack_wait": 600000000000 }'];
        const env = { MISTAKE, CONSUMER, BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await stream.publish(['a', 'b'].map((body) => ({ subject: 'jobs.a', body })));
        const worker = stream.consumer('worker');
        await Promise.all([worker.drained(), nats.settled({ within: '30s' })]);
        expect(await worker.state()).toMatchObject({ acked: 2 });
      };
      await withNats(test, searches.onOneServer());
    });

    it.each([true, false])('a pass names a wait between messages: %s', async (waits) => {
      const test: SearchedTest = async ({ nats }) => {
        const stream = await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        await stream.publish(jobs(3));
        if (waits) await stream.consumer('worker').drained();
        await stream.publish(jobs(2));
        await nats.settled();
      };
      const { verdict, notTested } = await searches.search(test, { only: ['killBeforeAck'] });
      expect(verdict).toBe('ok');
      expect(notTested.join().includes('that overtake a redelivery of JOBS')).toBe(waits);
    });

    it('a kill after the last message does not count as one that came too late', async () => {
      const test: SearchedTest = async ({ nats }) => {
        const stream = await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        for (const job of jobs(3)) await stream.publish(job);
        await nats.settled();
      };
      const { verdict, notTested } = await searches.search(test, { only: ['killAfterAck'] });
      expect(verdict).toBe('ok');
      expect(notTested.join()).not.toContain('while later messages wait');
    });

    it('recoverWithin does not blame a service whose test sent nothing in time', async () => {
      const test: SearchedTest = async ({ nats }) => {
        nats.arm({ fault: 'killBeforeAck', nth: 1 }, { recoverWithin: '2s' });
        const stream = await nats.stream(JOBS);
        const env = { BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        for (const body of ['a', 'b']) {
          await stream.publish({ subject: 'jobs.a', body });
          await nats.settled();
        }
      };
      await expect(withNats(test, searches.onOneServer())).rejects.toMatchObject({
        code: 'undecided',
        message: expect.stringContaining('one more message on jobs.a before it waits') as unknown,
      });
    });

    it('a pass names the replies that a service leaves to a stream', async () => {
      const test: SearchedTest = async ({ nats }) => {
        await nats.stream(JOBS);
        await nats.stream({ name: 'RESULTS', subjects: ['results'] });
        const env = { MISTAKE: 'forwards requests', BOOKS: `${nats.dir}/books` };
        await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
        for (const id of ['a', 'b', 'c']) await nats.request('ask', id);
        await nats.settled();
      };
      const { notTested } = await searches.search(test, { only: ['killAfterPublish'] });
      expect(notTested.join()).toContain('a lost reply to a request that mistakes passes on');
    });

    it.each(['at once', 'with an AbortError', 'never'])(
      'a function that ends %s passes',
      async (ENDS) => {
        const test: SearchedTest = async ({ nats }) => {
          const stream = await nats.stream(JOBS);
          const module = `${IN_FIXTURES.cwd}/shutdown.mjs`;
          await nats.service({ module }, { ready: 'ready', env: { ENDS } });
          await stream.publish(jobs(6));
          await nats.settled();
        };
        const { verdict, notTested } = await searches.search(test, { only: ['sigterm'] });
        expect(verdict).toBe('ok');
        expect(notTested.join().includes('its function never returned')).toBe(ENDS === 'never');
      },
    );

    it('a function that rejects in its shutdown has failed, even if it only logs that', () =>
      withNats(async ({ nats }) => {
        await nats.stream(JOBS);
        const module = `${IN_FIXTURES.cwd}/shutdown.mjs`;
        const env = { ENDS: 'with a logged error' };
        const service = await nats.service({ module }, { ready: 'ready', env });
        await expect(service.stop()).rejects.toThrow('ended with code 1 during its shutdown');
      }, searches.onOneServer()));

    it.each([
      ['0', true],
      ['10000', false],
    ])('with pulls of %s ms, a pass says that no step-down ended one: %s', async (ms, isNamed) => {
      const test: SearchedTest = async ({ nats }) => {
        const stream = await nats.stream(JOBS);
        await nats.service(['node', 'short-pulls.mjs'], { ...IN_FIXTURES, env: { WAIT_MS: ms } });
        await stream.publish(jobs(6));
        await nats.settled();
      };
      const { notTested } = await searches.search(test, {
        only: ['consumerStepDown'],
        natsOptions: { servers: 3 },
      });
      expect(notTested.includes('a step-down that ends a pull request on worker of JOBS')).toBe(
        isNamed,
      );
    });

    it.each(['every', 'its own pauses'])(
      'the later messages of a test with %s overtake a redelivery',
      async (pace) => {
        const ids = ['a', 'b', 'c', 'd', 'e', 'f'];
        const messages = ids.map((body) => ({ subject: 'jobs.a', body }));
        const test: SearchedTest = async ({ nats }) => {
          nats.arm({ fault: 'killBeforeAck', nth: 1, hold: 2 });
          const stream = await nats.stream(JOBS);
          const env = { MISTAKE: 'counts again', BOOKS: `${nats.dir}/books` };
          await nats.service(['node', 'mistakes.mjs'], { ...IN_FIXTURES, env });
          if (pace === 'every') await stream.publish(messages, { every: '500ms' });
          else for (const each of messages) await stream.publish(each).then(() => sleep(500));
          await nats.settled();
          const books = readFileSync(env.BOOKS, 'utf8').trim().split('\n');
          expect(books.slice(0, ids.length)).toEqual(ids);
        };
        await withNats(test, searches.onOneServer());
      },
    );
  });
});

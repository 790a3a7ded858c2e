/** The messages that are stored while an idle service is down are those for its durables. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { withNats, type FaultPoint, type SearchedTest } from '../../../../src/index.js';
import type { Proof } from '../../../../src/kit/service/search/injection.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { IN_FIXTURES, JOBS } from '../../../support/nats/services.js';

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

/** The service stops after the first job. Each kind is a durable that begins with new messages. */
async function whileDown(
  durables: string,
  sent: string,
  more = {},
  point: Pick<FaultPoint, 'amidMessages' | 'at' | 'hold' | 'quiet'> = {},
): Promise<Proof> {
  let proof: Proof;
  const test: SearchedTest = async ({ nats }) => {
    nats.arm({ fault: 'sigterm', at: 'idle', hold: 2, ...point });
    const jobs = await nats.stream(JOBS);
    const env = { BOOKS: `${nats.dir}/books`, KINDS: durables, ...more };
    await nats.service(['node', 'kinds.mjs'], { ...IN_FIXTURES, env });
    const kinds = sent.split(' ');
    await jobs.publish(kinds.map((kind) => ({ subject: `jobs.${kind}` })));
    await nats.settled();
    const booked = new Set(readFileSync(env.BOOKS, 'utf8').trim().split('\n').map(Number));
    const due = kinds.flatMap((kind, at) => (durables.includes(kind) ? at + 1 : []));
    expect(booked).toEqual(new Set(due));
    proof = nats.armed!.proof;
  };
  await withNats(test, searches.onOneServer());
  return proof!;
}

onServers('a service that is down', () => {
  it.each(['paid', 'paid sent'])('with the durables %s, each gets a message', async (durables) => {
    const sent = 'paid sent paid paid';
    expect(await whileDown(durables, sent)).toMatchObject({ miss: null, notTested: [] });
    await expect(whileDown(durables, sent, { DELETES: 'paid' })).rejects.toThrow(
      'seq 3: stored, but never delivered',
    );
  });

  it('a durable that begins with the last message gets two, or is named', async () => {
    const [sent, env] = ['paid paid paid paid', { START: 'last' }];
    expect(await whileDown('paid', sent, env)).toMatchObject({ miss: null, notTested: [] });
    await expect(whileDown('paid', sent, { ...env, DELETES: 'paid' })).rejects.toThrow(
      'seq 2: stored, but never delivered',
    );
    const { notTested } = await whileDown('paid', 'paid paid paid', env);
    expect(notTested).toEqual([expect.stringContaining('a second message')]);
  });

  it('before its first message, that one is stored meanwhile', async () => {
    const stop = (env: object): Promise<Proof> =>
      whileDown('paid', 'paid paid', env, { at: 'test', hold: 1, quiet: '300ms' });
    expect(await stop({})).toMatchObject({ miss: null, notTested: [] });
    await expect(stop({ DELETES: 'paid' })).rejects.toThrow('seq 1: stored, but never delivered');
  });

  it.each([
    ['paid sent', 'a message for consumer paid of JOBS that is stored while kinds is down'],
    ['paid', 'a message that is stored while kinds is down'],
  ])('of the durables %s, one that got none is named', async (durables, text) => {
    expect((await whileDown(durables, 'paid sent paid')).notTested).toEqual([text]);
  });

  it('a pinned test that passes says what it left out, if anything', async () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    await whileDown('paid', 'paid paid paid');
    expect(write).not.toHaveBeenCalled();
    await whileDown('paid', 'paid sent paid');
    expect(write).toHaveBeenCalledExactlyOnceWith(
      expect.stringMatching(/^lockstep: sigterm .* did not test a message that is stored while/),
    );
  });
});

onServers('a service that shuts down', () => {
  it.each([
    ['idle', {}],
    ['work', { BUSY: '1' }],
  ] as const)('at %s gets messages meanwhile, which it must not drop', async (at, more) => {
    const stop = (env: object): Promise<Proof> =>
      whileDown('paid', 'paid '.repeat(12).trim(), { ...env, ...more }, { amidMessages: true, at });
    expect(await stop({})).toMatchObject({ miss: null });
    await expect(stop({ LINGERS: '1' })).rejects.toThrow('expected Set');
  });
});

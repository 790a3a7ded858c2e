/** The search on instances that share a consumer, while only one of them takes the test's requests. */
import { deepStrictEqual } from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, it } from 'vitest';
import { withNats, type NatsFixture, type SearchedTest } from '../../../../src/index.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { IN_FIXTURES, JOBS } from '../../../support/nats/services.js';

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

const IDS = ['a', 'b', 'c', 'd', 'e', 'f'];
const FRONTS = ['a port', 'a subject'] as const;

async function send(
  nats: NatsFixture,
  front: (typeof FRONTS)[number],
  { ofFront = {}, ofWorker = {} }: { ofFront?: object; ofWorker?: object } = {},
): Promise<void> {
  await nats.stream(JOBS);
  const api = front === 'a port' ? await nats.http() : null;
  for (const own of [
    { ...(api ? { PORT: api.port } : { SUBJECT: 'add' }), ...ofFront },
    ofWorker,
  ]) {
    const env = { ...own, BOOKS: nats.dir };
    await nats.service(['node', 'front.mjs'], { ...IN_FIXTURES, name: 'shop', env });
  }
  for (const id of IDS) await (api?.fetch(`/${id}`, { method: 'POST' }) ?? nats.request('add', id));
}

function testOf(front: (typeof FRONTS)[number]): SearchedTest {
  return async ({ nats }) => {
    await send(nats, front);
    await nats.settled();
    deepStrictEqual(readdirSync(nats.dir).sort(), IDS);
  };
}

onServers('the search on instances with different roles', () => {
  describe.concurrent('side by side', () => {
    it.for([
      [30, 'a\na\n'],
      [3_600, 'a\n'],
    ] as const)(
      'its partition shows whether a standby that waits for %i s takes over',
      ([seconds, books], { expect }) =>
        withNats(async ({ nats }) => {
          nats.arm({ fault: 'partition', at: 'ready', nth: 2, together: true });
          const env = { BOOKS: nats.dir, PATIENCE_MS: 1_000 * seconds };
          for (let count = 0; count < 2; count++)
            await nats.service(['node', 'standby.mjs'], { ...IN_FIXTURES, env });
          await nats.request('add', 'a');
          await nats.settled();
          expect(readFileSync(join(nats.dir, 'books'), 'utf8')).toBe(books);
        }, searches.onOneServer()),
    );

    it.for(FRONTS)('correct ones pass if only one has %s', async (front, { expect }) => {
      const { verdict, lines, notTested } = await searches.search(testOf(front), {
        only: ['killAfterAck', 'loseAck'],
      });
      expect(verdict, lines.join('\n')).toBe('ok');
      expect(notTested.join('\n')).not.toMatch(/instances|new work/);
    });

    it('a pass names a recovery that the wait for the other one has hidden', ({ expect }) =>
      withNats(async ({ nats }) => {
        const point = {
          fault: 'loseAck',
          service: 'shop-2',
          nth: 1,
          hold: 5,
          alone: true,
        } as const;
        nats.arm(point, { recoverWithin: '50s' });
        await send(nats, 'a port', { ofFront: { DIAL_MS: 1_000 }, ofWorker: { DIAL_MS: 3_000 } });
        await nats.settled();
        expect(nats.armed!.proof.notTested).toContainEqual(expect.stringMatching(/^recoverWithin/));
      }, searches.onOneServer()));

    it.for(FRONTS)('the one with %s does not hide that the other is deaf', (front, { expect }) =>
      withNats(async ({ nats }) => {
        nats.arm({ fault: 'loseAck', service: 'shop-2', nth: 1, hold: 5, alone: true });
        await send(nats, front, { ofWorker: { MISTAKE: 'goes deaf' } });
        const lastSeen = (): Promise<string> =>
          nats.settled({ within: '2s' }).then(() => 'settled', String);
        await expect.poll(lastSeen).toContain('shop-2 has not worked again');
        expect(readdirSync(nats.dir)).not.toContain(IDS.at(-1));
      }, searches.onOneServer()),
    );
  });
});

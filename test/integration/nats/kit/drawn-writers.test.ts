/**
 * The faults of dependencies on randomly generated services: each finds its bug at a drawn statement,
 * and a correct service passes. LOCKSTEP_RUNS sets the number of seeds.
 */
import { afterAll, describe, expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import type { SearchedTest, ServiceFault } from '../../../../src/index.js';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { IN_FIXTURES, JOBS } from '../../../support/nats/services.js';
import { openStore } from '../../../support/nats/store.js';

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

const IDS = ['1', '2', '3', '4', '5'];
const SEEDS = Array.from({ length: Number(process.env['LOCKSTEP_RUNS'] ?? 5) }, (_, at) => at + 1);
const FINDERS = {
  swallowsError: 'loseDependencyRequest',
  repeatsCommit: 'loseDependencyResponse',
  splitsTransaction: 'killBeforeDependencyResponse',
  givesUp: 'dependencyOutage',
} as const satisfies Readonly<Record<string, ServiceFault>>;
const BUGS = [null, ...(Object.keys(FINDERS) as (keyof typeof FINDERS)[])];

function drawWriter(seed: number) {
  const prng = createPrng(seed);
  const rows = Array.from(
    { length: prng.between('rows', 2, 4) },
    (_, at) => `${'row'.repeat(prng.between('size', 1, 8))}${at}`,
  );
  const bug = BUGS[seed % BUGS.length]!;
  return {
    seed,
    entry: prng.pick('entry', ['serial', 'concurrent', 'http']),
    pool: prng.pick('pool', ['lifo', 'fifo', 'none']),
    pollMs: prng.pick('poll', [null, 40, 250]),
    rows,
    bug,
    at: prng.between('place', bug === 'splitsTransaction' ? 1 : 0, rows.length - 1),
  };
}

function testOf(writer: ReturnType<typeof drawWriter>): SearchedTest {
  return async ({ nats }) => {
    await using store = await openStore();
    const jobs = await nats.stream(JOBS);
    const api = await nats.http();
    const env = {
      WRITER: JSON.stringify(writer),
      DB: await nats.dependency(store.url),
      PORT: api.port,
    };
    await nats.service(['node', 'drawn-writer.mjs'], { ...IN_FIXTURES, env });
    if (writer.entry === 'http') for (const id of IDS) await api.fetch(`/${id}`, { method: 'PUT' });
    else await jobs.publish(IDS.map((body) => ({ subject: 'jobs.a', body })));
    await nats.settled();
    const expected = IDS.flatMap((id) => writer.rows.map((row) => `${row}-${id}`));
    expect(store.keys.toSorted()).toEqual(expected.sort());
  };
}

onServers('drawn services with a dependency', () => {
  describe.concurrent('side by side', () => {
    it.each(SEEDS.map(drawWriter))(
      'seed $seed: $entry, pool $pool, poll $pollMs, bug $bug',
      async (writer) => {
        const only = writer.bug === null ? Object.values(FINDERS) : [FINDERS[writer.bug]];
        // A correct service meets every point, and waits through each outage.
        const options = { only, concurrency: writer.bug === null ? 4 : 1 };
        const { verdict, failure, lines } = await searches.search(testOf(writer), options);
        const expected = writer.bug === null ? ['ok', undefined] : ['violated', only[0]];
        expect([verdict, failure?.point?.fault], lines.join('\n')).toEqual(expected);
      },
    );
  });
});

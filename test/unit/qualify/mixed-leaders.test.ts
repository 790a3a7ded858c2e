import { expect, it } from 'vitest';
import type { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import { MixedLeaders } from '../../../src/qualify/mixed-leaders.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import { MIXED_LEADER } from '../../../src/qualify/untested.js';

/** At each wait: the leaders of the stream and of its consumer. Null: no answer. n1 is upgraded first, then n2. */
type Leaders = readonly [stream: string | null, consumer: string];

it.each<[number, Leaders[], boolean]>([
  [
    3,
    [
      ['n3', 'n1'],
      ['n2', 'n3'],
    ],
    false,
  ],
  [
    3,
    [
      ['n2', 'n1'],
      ['n3', 'n1'],
    ],
    true,
  ],
  [
    3,
    [
      ['n1', 'n3'],
      ['n1', 'n3'],
    ],
    true,
  ],
  [3, [[null, 'n1']], true],
  [3, [], false],
  [1, [['n3', 'n3']], false],
])('a stream of %i replicas with the leaders %j is named: %s', async (replicas, waits, isNamed) => {
  const config = { num_replicas: replicas };
  const stream = { name: 'S', config, consumers: [{ name: 'books' }], untested: [] as string[] };
  let now: Leaders;
  const infoOf = (leader: string | null): Promise<object> =>
    leader === null
      ? Promise.reject(new Error('no answer'))
      : Promise.resolve({ cluster: { leader } });
  const admin = { streamInfo: () => infoOf(now[0]), consumerInfo: () => infoOf(now[1]) };
  const leaders = new MixedLeaders(
    [stream as unknown as TestedStream],
    admin as unknown as JetStreamAdmin,
  );
  for (const [at, each] of waits.entries()) {
    now = each;
    await leaders.look(['n1', 'n2'].slice(0, at + 1));
  }
  leaders.noteUnmet();
  expect(stream.untested).toEqual(isNamed ? [MIXED_LEADER] : []);
});

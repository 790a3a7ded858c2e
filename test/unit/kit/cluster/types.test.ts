/** Literal mistakes do not compile, and values of wide types still do. `npm run check` checks both. */
import { expect, expectTypeOf, it } from 'vitest';
import {
  fault,
  scenario,
  startCluster,
  type AddedFaultText,
  type Cluster,
  type NatsFixture,
  type PlayResult,
  type Stream,
  type StreamConfig,
} from '../../../../src/index.js';

const origin = { synthetic: { messages: 300, rate: 1_000 } };

it('a wrong fault does not compile, and is refused at run time too', async () => {
  await using cluster = await startCluster({ on: 'sim', origin });
  const calls = [
    // @ts-expect-error: no kind of fault
    () => cluster.inject({}),
    // @ts-expect-error: a trigger, but no kind
    () => cluster.inject({ at: '1ms' }),
    // @ts-expect-error: a misspelt target
    () => cluster.inject({ stepDown: 'laeder' }),
    // @ts-expect-error: only a leader steps down
    () => cluster.inject({ stepDown: 'follower' }),
    // @ts-expect-error: misspelt links
    () => cluster.inject({ partition: 'hlaves' }),
    // @ts-expect-error: two kinds
    () => cluster.inject({ kill: 'leader', freeze: 'leader' }),
    // @ts-expect-error: a misspelt key
    () => cluster.inject({ freeze: 'leader', fro: '1s' }),
    // @ts-expect-error: a misspelt state
    () => cluster.inject({ kill: 'leader', when: { aplied: 1 } }),
    // @ts-expect-error: a misspelt option
    () => startCluster({ on: 'sim', replicsa: 3 }),
  ];
  for (const call of calls) await expect(call()).rejects.toMatchObject({ code: 'usage' });
});

it('faults of wide types, and every way to write a target, still compile and work', async () => {
  const [who, replicas] = ['follower', 5] as [string, number];
  const kind = 'freeze' as string;
  const wide: AddedFaultText = { slow: who, for: '1ms' };
  const either = [{ flap: 'leader' }, { dropConsumer: true }] as const;
  const calls: ((cluster: Cluster) => Promise<{ status: string }>)[] = [
    (cluster) => cluster.inject(wide),
    (cluster) => cluster.inject({ ...wide, for: '2ms' }),
    (cluster) => cluster.inject({ freeze: who, for: '1ms', kill: undefined }),
    (cluster) => cluster.inject({ [kind]: who }),
    (cluster) => cluster.inject(fault.kill('r2', { at: '1ms' })),
    (cluster) => cluster.inject({ partition: 'from:r1+r2', for: '1ms' }),
    (cluster) => cluster.inject({ partition: [['r1'], ['r2', 'r3', 'r4', 'r5']], for: '1ms' }),
    (cluster) => cluster.inject({ originDelete: 'next:5', when: { applied: 10 } }),
    ...either.map((one) => (cluster: Cluster) => cluster.inject(one)),
  ];
  for (const call of calls) {
    await using cluster = await startCluster({ on: 'sim', origin, replicas });
    await cluster.pass('50ms');
    expect((await call(cluster)).status).toBe('installed');
  }
});

it("near misses of a stream's keys and words do not compile, and those of a newer server do", () => {
  const newer: StreamConfig = { name: 'A', key_of_a_newer_server: true };
  const storage = 'memory' as string;
  const create = (
    nats: NatsFixture,
    either: { name: string; max_age: 1 } | { name: string; sealed: true } | string,
  ) => [
    nats.stream(either),
    nats.stream(newer),
    nats.stream({ name: 'A', key_of_a_newer_server: true, compression: 'zstd' }),
    nats.stream({ name: 'A', subjects: ['a'], retention: 'workqueue', storage, max_age: 1 }),
    // @ts-expect-error: a misspelt key
    nats.stream({ name: 'A', subjcts: ['a'] }),
    // @ts-expect-error: a misspelt word
    nats.stream({ name: 'A', retention: 'workqeue' }),
    // @ts-expect-error: not the server's spelling
    nats.stream({ name: 'A', maxAge: 1 }),
  ];
  expectTypeOf(create).returns.toEqualTypeOf<Promise<Stream>[]>();
});

it('generic wrappers compile', () => {
  const inject = <T extends AddedFaultText>(cluster: Cluster, all: T[]) =>
    [all, all.map((one) => cluster.inject(one))] as const;
  const create = <T extends StreamConfig>(nats: NatsFixture, config: T) =>
    [config, nats.stream(config)] as const;
  expectTypeOf(inject).toBeFunction();
  expectTypeOf(create).toBeFunction();
});

it("patterns, and values of a caller's own type parameters, compile", () => {
  type When = NonNullable<AddedFaultText['when']>;
  interface Given<T, N, W, S> {
    text: string;
    who: T;
    replicas: N;
    when: W;
    slot: S;
  }
  const calls = <T extends string, N extends number, W extends When, S extends 'r1' | 'r2'>(
    { cluster, nats }: { cluster: Cluster; nats: NatsFixture },
    given: Given<T, N, W, S>,
  ) => {
    const { text, who, replicas, when, slot } = given;
    return [
      cluster.inject({ freeze: `r${text}`, for: '10ms' }),
      cluster.inject({ freeze: `follower:${text}`, for: '10ms' }),
      cluster.inject({ partition: `isolate:${who}`, for: who }),
      cluster.inject({ freeze: who, for: '10ms' }),
      cluster.inject({ freeze: text === '' ? who : 'leader', when }),
      cluster.inject({ kill: text === '' ? 'follower' : 'leader', when: { applied: replicas } }),
      cluster.inject({ partition: `isolate:${slot}` }),
      cluster.inject({ kill: `r${replicas}` }),
      startCluster({ replicas }),
      scenario('any size', { origin, replicas }),
      nats.stream({ name: who, storage: who, num_replicas: replicas }),
    ] as const;
  };
  expectTypeOf(calls).toBeFunction();
  expectTypeOf({ leaders: [], moments: [], omitted: 0 }).toExtend<PlayResult['timeline']>();
});

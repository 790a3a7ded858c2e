/** Scenarios with `streams`: what is planned, what is refused, and what a seed generates. */
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { recipeNames } from '../../../src/cli/packaged.js';
import { seededScenario } from '../../../src/cli/qualify/scenario.js';
import { readInput } from '../../../src/io/input-file.js';
import { parseSource } from '../../../src/io/source.js';
import { forServer, ignoredKey } from '../../../src/qualify/config.js';
import { generateScenario } from '../../../src/qualify/generate.js';
import { planExplicit, planStreams, type StreamsPlan } from '../../../src/qualify/plan.js';
import type { ConsumerPlan } from '../../../src/qualify/workloads/consumer-config.js';
import { WORKLOAD_NAMES } from '../../../src/qualify/workloads/list.js';
import { lockstepHere } from '../../support/cli.js';
import { blockOf } from '../../support/docs/blocks.js';

const OPTIONS = { readFile: readInput, canUpgrade: false };
const ONE = [{ config: { name: 'S' } }];
/** By reason: the keys of nats-server 2.15.2 that no seed draws. */
const NOT_DRAWN = {
  stream: {
    'scenarios refuse it': ['allow_msg_counter', 'no_ack', 'sealed'],
    'no workload uses it': ['allow_msg_schedules', 'mirror_direct'],
    'the servers have no tags': ['placement'],
    'a kill may lose messages with it': ['persist_mode'],
  },
  consumer: {
    'only servers set it': ['direct', 'sourcing'],
    'it equals durable_name': ['name'],
    'scenarios replace it': [
      'headers_only',
      'max_bytes',
      'mem_storage',
      'num_replicas',
      'opt_start_seq',
      'opt_start_time',
      'pause_until',
      'priority_timeout',
      'rate_limit_bps',
      'replay_policy',
    ],
  },
};

function planOf(fields: object): StreamsPlan {
  const text = stringify({ version: 1, name: 'a test', streams: ONE, ...fields });
  return planStreams(parseSource(text, 'a.yaml'), OPTIONS);
}

function withConfig(config: object): object {
  return { streams: [{ config: { name: 'S', ...config } }] };
}

describe('a scenario with streams', () => {
  it.each([
    [{ streams: [{ config: { name: 'S', max_consumers: 1 }, consumers: ['a'] }] }, 'write 2'],
    [
      {
        streams: [
          { config: { name: 'S', consumer_limits: { inactive_threshold: 5e9 } }, consumers: ['a'] },
        ],
      },
      'write consumer_limits: null',
    ],
    [{ faults: [{ consumerStepDown: true, at: '1s' }] }, 'its streams have no consumer'],
    [{ streams: [{ ...ONE[0], consumers: [{ durable_name: 'a' }] }] }, 'own keys under config'],
    [{ streams: [{ ...ONE[0], subjects: ['a'] }] }, 'own keys under config'],
    [{ streams: [{ ...ONE[0], consumers: ['a', 'a'] }] }, '"a" is not a name of its own'],
    [
      {
        streams: [{ ...ONE[0], consumers: ['books'] }],
        faults: [{ consumerStepDown: 'boks', at: '1s' }],
      },
      'did you mean books?',
    ],
  ])('consumers: %j is refused', (fields, text) => {
    expect(() => planOf(fields)).toThrow(text);
  });

  it("a consumer's description is not taken for a stream's", () => {
    const raw = { version: 1, name: 'a', streams: [{ info: 'c.json' }] };
    const readFile = (): string => '{ "config": { "name": "billing", "ack_policy": "explicit" } }';
    expect(() => planStreams({ raw, where: () => 'a' }, { ...OPTIONS, readFile })).toThrow(
      'c.json describes a consumer, not a stream',
    );
  });

  it("a consumer's description goes in as it is, and what is replaced is named", () => {
    const consumers = [{ info: 'test/fixtures/nats/billing.info.json' }];
    const [{ config, untested }] = planOf({ streams: [{ ...ONE[0], consumers }] }).streams[0]!
      .consumers as [ConsumerPlan];
    expect(untested).toEqual(['ack_wait']);
    expect(config).toMatchObject({ durable_name: 'billing', ack_wait: 2e9, max_waiting: 512 });
    expect(JSON.stringify(config)).not.toMatch(/_nats/);
  });

  it.each<[object, object[], string]>([
    [{}, [], 'messageIds deletes lifecycle'],
    [
      { subjects: ['s.>'], allow_rollup_hdrs: true },
      [],
      'messageIds compareAndSet rollups deletes lifecycle',
    ],
    [{ retention: 'workqueue', allow_atomic: true }, [], 'lifecycle'],
    [{}, [{ update: { max_age: 5e9 }, at: '1s' }], 'deletes lifecycle'],
  ])('all workloads of %j with %j are %s', (config, faults, names) => {
    const streams = [{ config: { name: 'S', ...config }, workloads: 'all' }];
    expect(planOf({ streams, faults }).streams[0]!.workloads.join(' ')).toBe(names);
  });

  it('suggests the key of a fault', () => {
    const faults = [{ kill: 'leader', at: '1s', restart_after: '3s' }];
    expect(() => planOf({ streams: ONE, faults })).toThrow('did you mean restartAfter?');
  });

  it('an info file that is nested without end is refused', () => {
    const raw = { version: 1, name: 'a', streams: [{ info: 'deep.json' }] };
    const deep = `${'{"a":'.repeat(20_000)}1${'}'.repeat(20_000)}`;
    const readFile = (): string => `{ "config": { "name": "S", "metadata": ${deep} } }`;
    expect(() => planStreams({ raw, where: () => 'a' }, { ...OPTIONS, readFile })).toThrow(
      'deep.json is nested more than 16 deep',
    );
  });

  it('the largest 64-bit limit is sent as a 64-bit integer', () => {
    const sent = forServer({ name: 'S', max_msgs: JSON.parse('9223372036854775807') });
    const below = 2n ** 63n - BigInt(JSON.stringify(sent['max_msgs']));
    expect(below > 0n && below < 1_024n).toBe(true);
  });

  it('takes the output of nats stream info, and adds an origin that it does not list', () => {
    const info = 'test/fixtures/nats/M_ORDERS.info.json';
    const { streams, addedOrigins } = planOf({
      streams: [{ info, config: { max_msgs: 7, discard: null } }],
    });
    expect(addedOrigins).toEqual(['ORDERS']);
    expect(streams.map(({ config }) => config.name)).toEqual(['ORDERS', 'M_ORDERS']);
    expect(streams[1]!.config).toMatchObject({ max_msgs: 7, mirror: { name: 'ORDERS' } });
    expect(streams[1]!.config).not.toHaveProperty('discard');
    expect(JSON.stringify(streams[1]!.config)).not.toContain('_nats');
  });

  it("publishes to the stream's subjects, and to those that its mirrors select", () => {
    const mirror = { name: 'M', mirror: { name: 'S', filter_subject: 's.eu.*' } };
    const plan = planOf({
      streams: [{ config: { name: 'S', subjects: ['s.>'] } }, { config: mirror }],
    });
    expect(plan.streams[0]!.load!.subjects).toEqual([
      's.a',
      's.b',
      's.eu.a',
      's.eu.b',
      's.eu.b.x',
      's.eu',
      's.eux.a',
      's.e.a',
      's.EU.a',
    ]);
  });

  it.each([
    [{ consumers: [{ config: { durable_name: 'c', filter_subject: 's.eu.*' } }] }, {}],
    [{}, { subject_transform: { src: 's.eu.*', dest: 'moved' } }],
  ])('publishes what a consumer or a transform selects: %j %j', (fields, settings) => {
    const config = { name: 'S', subjects: ['s.>'], ...settings };
    expect(planOf({ streams: [{ config, ...fields }] }).streams[0]!.load!.subjects).toContain(
      's.eu.a',
    );
  });

  it.each<[string, object, object, boolean]>([
    ['its own transform', {}, { subject_transform: { src: 's.eu.*', dest: 'y' } }, false],
    [
      'a transform after that of its source',
      { subject_transforms: [{ src: 's.>', dest: 'x.>' }] },
      { subject_transform: { src: 'x.eu.*', dest: 'y' } },
      true,
    ],
    [
      'one that takes all of those',
      { subject_transforms: [{ src: 's.>', dest: 'x.>' }] },
      { subject_transform: { src: 'x.>', dest: 'y.>' } },
      false,
    ],
    [
      'a filter outside its source',
      {
        subject_transforms: [
          { src: 's.a', dest: 'x' },
          { src: 't.a', dest: 'y' },
        ],
      },
      {},
      true,
    ],
  ])('knows whether a message reaches %s', (_, source, settings, isIdle) => {
    const copy = { config: { name: 'C', sources: [{ name: 'S', ...source }], ...settings } };
    const plan = planOf({ streams: [{ config: { name: 'S', subjects: ['s.>'] } }, copy] });
    expect(plan.streams.map(({ hasIdleFilter }) => hasIdleFilter)).toEqual([false, isIdle]);
  });

  it.each<[string, object]>([
    ['servers', { servers: 2 }],
    ['streams[0].config.name', { streams: [{ config: {} }] }],
    ['streams[1].config.name', { streams: [...ONE, { config: { name: 'S' } }] }],
    ['faults[0].update.retention', { faults: [{ update: { retention: 'interest' }, at: '1s' }] }],
    [
      'streams[1].config.mirror',
      {
        streams: [
          { config: { name: 'S', retention: 'interest' } },
          { config: { name: 'M', mirror: { name: 'S' } } },
        ],
      },
    ],
    ['streams[0].workloads', { streams: [{ ...ONE[0], workloads: ['rollups'] }] }],
    ['streams[0].workloads[0]', { streams: [{ ...ONE[0], workloads: ['rolups'] }] }],
    ['streams[0].consumers', { streams: [{ ...ONE[0], consumers: [{ config: {} }] }] }],
    [
      'streams[0].consumers[0]',
      { streams: [{ ...ONE[0], consumers: [{ config: { name: 'a', filter_subject: 'T' } }] }] },
    ],
    [
      'streams[0].consumers[0].info',
      { streams: [{ ...ONE[0], consumers: [{ info: 'test/fixtures/nats/ORDERS.info.json' }] }] },
    ],
    [
      'streams[0].consumers[0].config.deliver_policy',
      {
        streams: [{ ...ONE[0], consumers: [{ config: { name: 'a', deliver_policy: 'latest' } }] }],
      },
    ],
    [
      'streams[0].consumers[0].config.ack_policy',
      { streams: [{ ...ONE[0], consumers: [{ config: { name: 'a', ack_policy: 'Explicit' } }] }] },
    ],
    [
      'streams[0].consumers[0].config.ack_wait',
      { streams: [{ ...ONE[0], consumers: [{ config: { name: 'a', ack_wait: '30s' } }] }] },
    ],
    ['streams[0].config.sources', withConfig({ sources: [{ name: 'T' }, { name: 'T' }] })],
    ['streams[0].config', withConfig({ sources: [{ name: 'T' }], max_msg_size: 100 })],
    ['streams[0].config.num_replicas', withConfig({ num_replicas: 5 })],
    ['streams[0].config.mirror', withConfig({ mirror: { name: 'S' } })],
    ['streams[0].config.mirror.external', withConfig({ mirror: { name: 'T', external: {} } })],
    [
      'streams[1].config.republish',
      { streams: [...ONE, { config: { name: 'T', republish: { src: 'T', dest: 'S' } } }] },
    ],
    ['streams[0].info', { streams: [{ info: 'test/fixtures/nats/ORDERS.gaps.json' }] }],
    ['streams[0].publish.size', { streams: [{ ...ONE[0], publish: { size: 3 } }] }],
    ['streams[0].publish.subjects', { streams: [{ ...ONE[0], publish: { subjects: ['T'] } }] }],
    ['streams[0].config.first_seq', { streams: [{ config: { name: 'S', first_seq: 2 ** 53 } }] }],
    ['faults[0].stream', { faults: [{ kill: 'leader', stream: 'T', at: '1s' }] }],
    ['faults[0].update', { faults: [{ update: {}, at: '1s' }] }],
    ['faults[0].update.subjects', { faults: [{ update: { subjects: ['t'] }, at: '1s' }] }],
    ['faults[0]', { faults: [{ upgrade: 'r1', at: '1s' }] }],
    ['faults[0]', { faults: [{ slowDisk: 'r1', at: '1s' }] }],
    ['faults[0]', { faults: [{ originPurge: 5, at: '1s' }] }],
    ['faults[0]', { faults: [{ kill: 'r1', when: { term: 2 } }] }],
  ])('refuses %s in one line with its place: %j', (path, fields) => {
    const message = new RegExp(`^a\\.yaml:\\d+: ${path.replaceAll(/[[\].]/g, '\\$&')}: [^\n]+$`);
    expect(() => planOf(fields)).toThrow(message);
  });

  it.each([
    ['run nats/full-mirror --on sim', 'with --on nats'],
    ['sweep nats/full-mirror --seeds 1', 'with --on nats'],
    ['run nats/full-mirror --on nats --cluster', 'only on servers that lockstep starts'],
    ['run nats/full-mirror --on nats --nats-server 2.0.1', 'nats install 2.0.1'],
    ['run --on sim --fault stop=leader,at=1ms', 'only real servers'],
    ['run --on threads --fault truncate=leader,at=1ms', 'only real servers'],
    ['run --on nats --fault update=max_msgs:5,at=1ms', 'a scenario with streams'],
    ['run --on nats --fault upgrade=r1,at=1ms', '--upgrade-to'],
    ['run --on sim --fault partition=isolate:r1,at=1ms,systemDelay=1s', 'only real servers'],
    ['run --on nats --fault partition=isolate:r1,at=1ms,systemDelay=3s', 'up to 2s'],
    ['run --config a.conf', 'belongs to --on nats'],
    ['sweep --on nats', 'has no end'],
    ['sweep main-job --on nats --seeds 1', 'lists no streams'],
    ['sweep --on nats --seeds 1 --focus logs', 'not with --on nats'],
    ['nats compare ./none 2.15.2', 'is not a program'],
  ])('lockstep %s exits with 64', async (words, text) => {
    const { code, stderr } = await lockstepHere(words.split(' '));
    expect([code, stderr.trimEnd().split('\n')]).toEqual([64, [expect.stringContaining(text)]]);
  });

  it('notices a key that an old server ignores, but not one with its default value', () => {
    const sent = { name: 'S', sealed: false, compression: 'none', consumer_limits: {} };
    expect(ignoredKey(sent, { name: 'S' })).toBeUndefined();
    expect(ignoredKey({ ...sent, max_mgs: 5 }, { name: 'S' })).toBe('max_mgs');
    const limits = { consumer_limits: { max_ack_pending: 5 } };
    expect(ignoredKey(limits, { consumer_limits: {} })).toBe('consumer_limits.max_ack_pending');
  });

  it.each(recipeNames())('the recipe %s is valid', (name) => {
    const plan = seededScenario(name, { ...OPTIONS, canUpgrade: true })(1);
    expect(plan.faults.length).toBeGreaterThan(0);
  });

  it('the example of the manual is valid', () => {
    const text = blockOf('docs/streams.md', 'version: 1');
    const readFile = (): string => readInput('test/fixtures/nats/ORDERS.info.json');
    const plan = planStreams(parseSource(text, 'docs'), { ...OPTIONS, readFile });
    expect(plan.streams).toHaveLength(3);
    const listed = text.replace('faults: generated\n', blockOf('docs/streams.md', 'faults:'));
    const { faults } = planStreams(parseSource(listed, 'docs'), { readFile, canUpgrade: true });
    expect(faults.map(({ action }) => action.kind).join(' ')).toBe(
      'update kill upgrade upgrade upgrade',
    );
  });
});

describe('generated scenarios', () => {
  const plans = Array.from({ length: 100 }, (_, at) =>
    planExplicit(generateScenario(at, '2.15.2'), false),
  );

  it('have every fault that servers promise to survive, and no other', () => {
    const kinds = new Set(plans.flatMap(({ faults }) => faults.map(({ action }) => action.kind)));
    expect([...kinds].sort().join(' ')).toBe(
      'consumerStepDown freeze kill killAll metaStepDown partition stepDown stop update',
    );
  });

  it('have every workload', () => {
    const drawn = plans.flatMap(({ streams }) => streams.flatMap(({ workloads }) => workloads));
    expect(new Set(drawn)).toEqual(new Set(WORKLOAD_NAMES));
  });

  it('draw each key of the server, unless it is listed with a reason', () => {
    const keys = JSON.parse(readInput('test/fixtures/nats/keys.json')) as Record<string, string[]>;
    const streams = plans.flatMap((plan) => plan.streams);
    const updates = plans.flatMap(({ scenario }) =>
      scenario.faults.map(({ update }) => update ?? {}),
    );
    const drawn = {
      stream: [...streams.map(({ config }) => config), ...updates],
      consumer: streams.flatMap(({ consumers }) => consumers.map(({ config }) => config)),
    };
    for (const kind of ['stream', 'consumer'] as const) {
      const covered = new Set(drawn[kind].flatMap((config) => Object.keys(config)));
      expect([...covered, ...Object.values(NOT_DRAWN[kind]).flat()].sort()).toEqual(keys[kind]);
    }
  });

  it('update each key of a stream that they draw, unless it is listed with a reason', () => {
    const notUpdated = {
      'servers refuse it': ['name', 'storage', 'first_seq'],
      'earlier messages could not be recognised': [
        'mirror',
        'retention',
        'sources',
        'subject_transform',
        'subjects',
      ],
      'it cannot be undone, and stops workloads': ['deny_delete', 'deny_purge'],
      'servers refuse it for a stream with deny_purge': [
        'allow_rollup_hdrs',
        'subject_delete_marker_ttl',
      ],
      'one update serves several streams': ['republish'],
    };
    const keysOf = (configs: object[]): string[] => [...new Set(configs.flatMap(Object.keys))];
    const updated = keysOf(
      plans.flatMap(({ scenario }) => scenario.faults.map(({ update = {} }) => update)),
    );
    const drawn = keysOf(plans.flatMap(({ streams }) => streams.map(({ config }) => config)));
    expect(drawn.filter((key) => !updated.includes(key)).sort()).toEqual(
      Object.values(notUpdated).flat().sort(),
    );
  });

  it('give an old server no key that it does not know', () => {
    const texts = Array.from({ length: 20 }, (_, at) =>
      JSON.stringify(generateScenario(at, '2.9.10')),
    );
    expect(texts.join()).not.toMatch(
      /compression|metadata|filter_subjects|allow_atomic|_ttl|systemDelay/,
    );
  });

  it('are the same for the same seed, also after they were written to a file', () => {
    const { scenario, faults, streams } = plans[7]!;
    expect(generateScenario(7, '2.15.2')).toEqual(scenario);
    const again = planStreams(parseSource(stringify(scenario), 'a.yaml'), OPTIONS);
    expect(again).toMatchObject({ faults, streams });
  });

  it("give a user's streams every kind of fault in any three seeds, and keep their limits", () => {
    const streams = [...ONE, { config: { name: 'R', num_replicas: 3 }, consumers: ['books'] }];
    const kindsOf = (seed: number): string[] =>
      planOf({ streams, faults: 'generated', seed }).faults.map(({ action }) => {
        if (action.kind === 'update') return Object.keys(action.changes).join();
        return action.kind === 'stop' && action.isLameDuck ? 'lameDuck' : action.kind;
      });
    for (let seed = 0; seed < 6; seed++) {
      expect([...new Set([seed, seed + 1, seed + 2].flatMap(kindsOf))].sort().join(' ')).toBe(
        'consumerStepDown description freeze kill killAll lameDuck metaStepDown num_replicas ' +
          'partition reload stepDown stop',
      );
    }
  });

  it.each(['file', 'memory'])('meet every server if a stream in %s is not on all', (storage) => {
    const streams = [...ONE, { config: { name: 'T', storage } }];
    for (let seed = 0; seed < 12; seed++) {
      const { faults } = planOf({ streams, faults: 'generated', seed }).scenario;
      const struck = faults.flatMap(({ kill, freeze, killAll }) =>
        killAll === true ? ['r1', 'r2', 'r3'] : [kill, freeze],
      );
      expect(struck).toEqual(expect.arrayContaining(['r1', 'r2', 'r3']));
    }
  });

  it('give each of five servers its turn before the last outage', () => {
    const streams = ['A', 'B'].map((name) => ({ config: { name, num_replicas: 3 } }));
    for (let seed = 1; seed < 300; seed += 3) {
      const { faults } = planOf({ servers: 5, streams, faults: 'generated', seed }).scenario;
      if (faults.some(({ killAll }) => killAll === true)) continue;
      const [turn, outage] = faults.slice(-2);
      expect(turn).toMatchObject({ kill: 'r5', restartAfter: '2000ms' });
      const [turnMs, outageMs] = [turn!, outage!].map(({ at }) => Number.parseInt(String(at)));
      expect(turnMs! + 2_000, `seed ${seed}`).toBeLessThan(outageMs!);
    }
  });

  it.each([
    [3, 3, 'isolate:leader'],
    [5, 3, 'isolate:leader'],
    [5, 5, 'minority:with-leader'],
  ])('partition %i servers with %i replicas by %s', (servers, replicas, partition) => {
    const streams = [{ config: { name: 'A', num_replicas: replicas } }];
    const { faults } = planOf({ servers, streams, faults: 'generated', seed: 1 }).scenario;
    expect(faults).toContainEqual(expect.objectContaining({ partition }));
  });

  it('restart no server if that would erase every stream', () => {
    const streams = [{ config: { name: 'M', storage: 'memory' } }];
    const kinds = [0, 1, 2].flatMap((seed) =>
      planOf({ streams, faults: 'generated', seed }).faults.map(({ action }) => action.kind),
    );
    expect([...new Set(kinds)].sort().join(' ')).toBe(
      'freeze metaStepDown partition reload update',
    );
  });
});

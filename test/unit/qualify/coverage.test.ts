/** Whether the faults of a run allow a pass, and what a pass says that it did not test. */
import { describe, expect, it } from 'vitest';
import { missesOf, withCoverage } from '../../../src/qualify/coverage.js';
import type { FaultOutcome } from '../../../src/qualify/faults.js';
import type { StreamResult } from '../../../src/qualify/stream-result.js';
import { planStreams, type StreamsPlan } from '../../../src/qualify/plan.js';
import {
  MIXED_WORK,
  notTestedOf,
  SKIPPABLE,
  untestedByAll,
  untestedOf,
  untestedTexts,
} from '../../../src/qualify/untested.js';
import type { Untested } from '../../../src/qualify/untested.js';

const A = { config: { name: 'A', num_replicas: 3 } };
const B = { config: { name: 'B' } };
const M = { config: { name: 'M', mirror: { name: 'B' } } };
const INFO = { config: { name: 'KV_jobs', retention: 'workqueue' }, state: { consumer_count: 2 } };

/** A fault, and the streams that it met. */
type Met = readonly [fault: object, ...met: string[]];

function runOf(streams: object[], faults: readonly Met[]): [StreamsPlan, FaultOutcome[]] {
  const listed = faults.map(([fault]) => ({ ...fault, at: '1s' }));
  const plan = planStreams(
    { raw: { version: 1, name: 'a', streams, faults: listed }, where: () => 'a' },
    { readFile: () => JSON.stringify(INFO), canUpgrade: false },
  );
  const outcomes = plan.faults.map(({ id, action }, at): FaultOutcome => {
    const [, ...met] = faults[at]!;
    const consumer = action.kind === 'consumerStepDown' && { consumer: action.consumer! };
    const rest = { atMs: 1, server: 'n3', roles: {}, reason: null };
    return { id, kind: action.kind, status: 'installed', met, ...consumer, ...rest };
  });
  return [plan, outcomes];
}

it.each<[string, object[], Met[], string[]]>([
  ['a scenario without faults', [A, B], [], []],
  ['a fault that met every stream', [A, B], [[{ kill: 'r3' }, 'A', 'B']], []],
  [
    'a fault that missed its stream, although another one met it',
    [A, B],
    [
      [{ kill: 'r3', stream: 'B' }, 'A'],
      [{ killAll: true }, 'A', 'B'],
    ],
    ['kill (faults[0]) missed B: no copy was on n3; name the server by its role, such as leader'],
  ],
  [
    'a step-down that names a stream of one replica',
    [A, B],
    [[{ stepDown: 'leader', stream: ['A', 'B'] }, 'A']],
    ['stepDown (faults[0]) missed B: one replica cannot step down'],
  ],
  [
    'a stream that met no fault',
    [A, B],
    [[{ kill: 'r3' }, 'A']],
    ['B met no fault; add one with stream: B'],
  ],
  [
    'an update that changed only another stream',
    [A, B],
    [[{ update: { num_replicas: 3 } }, 'B']],
    ['A met no fault; give the update (faults[0]) a value that it does not have yet'],
  ],
  ['an origin whose mirror met one', [B, M], [[{ kill: 'r3' }, 'M']], []],
  ['a server without a copy beside one with', [B], [[{ kill: 'r3' }], [{ kill: 'r1' }, 'B']], []],
  [
    'a consumer that met no fault',
    [{ ...A, consumers: ['books', 'mail'] }],
    [[{ consumerStepDown: 'books' }, 'A']],
    ['the consumer mail of A met no fault; add one, such as consumerStepDown: mail'],
  ],
])('%s', (_, streams, faults, texts) => {
  const reasons = texts.map((text) => ({ verdict: 'uncovered', text }));
  expect(missesOf(...runOf(streams, faults))).toEqual(reasons);
});

it.each([
  [[], true],
  [['A'], false],
])('a partition that has deposed the leaders of %j names the election: %s', (deposed, names) => {
  const [plan, [fault]] = runOf([A], [[{ partition: 'isolate:leader' }, 'A']]);
  const summary = { faults: [{ ...fault!, deposed }], streams: [], blocks: {} };
  const texts = untestedTexts(untestedOf(plan, summary, new Map()));
  expect(texts.some((text) => text.startsWith('two leaders at once (no leader'))).toBe(names);
});

it('an update that changed nothing is named, also beside one that did', () => {
  const updates = [5, 9].map((limit): Met => [{ update: { max_msgs: limit } }, 'A']);
  const [plan, [first, second]] = runOf([A], updates);
  const faults = [first!, { ...second!, changedNothing: true }];
  const topics = untestedOf(plan, { faults, streams: [], blocks: {} }, new Map()).get('A');
  expect(topics).toContain('the update faults[1] (it changed nothing)');
});

it('a stream that the faults have missed is uncovered, unless it failed', () => {
  const run = runOf([A, B, { config: { name: 'C' } }], [[{ kill: 'r3' }, 'A']]);
  const results = Object.entries({ A: 'held', B: 'held', C: 'violated' }).map(
    ([name, verdict]) => ({ name, verdict }) as StreamResult,
  );
  const verdicts = withCoverage(results, ...run).map(({ verdict }) => verdict);
  expect(verdicts).toEqual(['held', 'uncovered', 'violated']);
});

it('not every stream that lockstep generated has to meet a fault', () => {
  const [plan, faults] = runOf([A, B], [[{ kill: 'r3' }, 'A']]);
  expect(missesOf({ ...plan, isGenerated: true }, faults)).toEqual([]);
});

describe('not tested', () => {
  function untested(
    streams: object[],
    met: readonly Met[],
    count = 0,
    symptoms: object[] = [],
  ): Untested {
    const [plan, faults] = runOf(streams, met);
    const results = plan.streams.map(({ config: { name } }) => {
      return {
        name,
        verdict: 'held',
        servers: ['n1'],
        symptoms,
        removedByOrigin: 0,
        removedByLimits: count,
        refusedAsFull: count,
        consumers: [{ missed: count, repeated: count }],
      } as unknown as StreamResult;
    });
    return untestedOf(plan, { faults, streams: results, blocks: { A: 3 } }, new Map());
  }

  it('are the faults that a stream did not meet, and what it did not do', () => {
    const faults: Met[] = [
      [{ killAll: true }, 'A', 'B'],
      [{ freeze: 'r3' }, 'A'],
    ];
    expect(untestedTexts(untested([{ ...A, consumers: ['books'] }, B], faults))).toEqual([
      'faults other than kill, killAll and freeze',
      'message ids, deletes or purges and changes of consumers',
      'two leaders at once of A (no leader that was cut off came back after another was elected)',
      'freeze of B',
      'step-downs of B (one replica)',
      'several storage blocks of B (set fillBlocks)',
      'consumers of B',
      "what no run tests (lockstep's docs/stream-checks.md#what-is-not-tested)",
    ]);
  });

  it('give no advice that a queue cannot follow', () => {
    const queue = { config: { name: 'Q', retention: 'workqueue' } };
    const texts = untestedTexts(untested([queue], [])).join();
    expect(texts).toContain('a backlog of several storage blocks');
    expect(texts).not.toContain('fillBlocks');
  });

  it('are listed for each stream, also for one that a text only counts', () => {
    const others = ['C', 'D', 'E', 'F'].map((name) => ({ config: { name } }));
    const own = notTestedOf(untested([A, ...others], [[{ freeze: 'r3' }, 'A']]));
    expect(own.notTested).toContain('freeze of C, D and 2 more');
    expect(own.notTestedByStream['F']).toContain('freeze');
    expect(own.notTestedByStream['A']).not.toContain('freeze');
  });

  it('name a workload that only a mirror keeps from its origin', () => {
    const origin = { ...B, workloads: 'all' };
    expect(untested([origin, M], []).get('B')).toContain('message ids');
    expect(untested([origin], []).get('B')).not.toContain('message ids');
  });

  it('name the step-downs of one replica once', () => {
    const texts = untestedTexts(untested([A, B], [[{ stepDown: 'leader' }, 'A']]));
    expect(texts.filter((text) => /step.*B/i.test(text))).toEqual([
      'step-downs of B (one replica)',
    ]);
  });

  it('are the settings of consumers that lockstep replaced, in one text', () => {
    const config = { durable_name: 'books', ack_wait: 30e9, headers_only: true };
    expect(untestedTexts(untested([{ ...A, consumers: [{ config }] }, B], []))).toContain(
      "the consumers' ack_wait and headers_only of A",
    );
  });

  it('are the start of a consumer, and a filter that gets no message', () => {
    const config = { durable_name: 'c', deliver_policy: 'last', filter_subjects: ['a.x', 'a.y'] };
    const stream = { config: { name: 'A', subjects: ['a.*'] }, consumers: [{ config }] };
    const texts = (publish: object): string[] =>
      untestedTexts(untested([{ ...stream, publish }], []));
    expect(texts({})).toContain("the consumers' deliver_policy");
    expect(texts({ subjects: ['a.x'] })).toContain(
      "the consumers' deliver_policy and filter_subjects",
    );
  });

  it.each([
    [[{ symptom: 'unavailable' }], true],
    [[], false],
  ])('is what the symptoms %j can hide: %s', (symptoms, isNamed) => {
    const topics = untested([A], [], 0, symptoms).get('A');
    expect(topics?.includes(SKIPPABLE.behindSymptoms)).toBe(isNamed);
  });

  it('is scaling, if an update left the replicas as they were', () => {
    const topics = untested([A, B], [[{ update: { num_replicas: 3, max_msgs: 5 } }, 'A', 'B']]);
    expect(['A', 'B'].filter((name) => topics.get(name)!.includes('scaling'))).toEqual(['A']);
  });

  it('is a truncation that cut only another stream', () => {
    const topics = untested([A, B], [[{ truncate: 'r1', stream: 'A' }, 'A', 'B']]);
    expect(['A', 'B'].filter((name) => topics.get(name)!.includes('truncate'))).toEqual(['B']);
  });

  it('is a step-down that only one of two consumers met', () => {
    const streams = [{ ...A, consumers: ['books', 'mail'] }];
    const topics = untested(streams, [[{ consumerStepDown: 'books' }, 'A']]);
    expect(topics.get('A')!.filter((each) => /consumer(StepDown| \w+)$/.test(each))).toEqual([
      'consumerStepDown',
      'a step-down of the consumer mail',
    ]);
  });

  it('is what an info file shows of the real stream', () => {
    const streams = [{ info: 'kv.json', config: { retention: 'limits' } }];
    expect(untested(streams, []).get('KV_jobs')).toEqual(
      expect.arrayContaining(['2 real consumers', 'workqueue retention', 'direct reads']),
    );
  });

  it.each([
    [{ ...A, consumers: ['books'] }, '; skips by consumers ('],
    [{ ...A, consumers: ['books'] }, '; redeliveries ('],
    [{ config: { name: 'A', sources: [{ name: 'B' }] } }, 'early losses and extra messages of A'],
  ])('is what removals can hide: %j', (stream, text) => {
    const lineOf = (removed: number): string =>
      untestedTexts(untested([B, stream], [], removed)).join('; ');
    expect(lineOf(1)).toContain(text);
    expect(lineOf(0)).not.toContain(text);
  });

  it('are limits that removed nothing, and headers if no message has room for one', () => {
    const streams = [{ config: { name: 'A', max_msgs: 9 }, publish: { size: 16 } }];
    expect(untested(streams, []).get('A')).toEqual(
      expect.arrayContaining(['the limits', 'headers']),
    );
    expect(untested(streams, [], 1).get('A')).not.toContain('the limits');
  });

  it('are the refusals of a stream that never got full', () => {
    const streams = [{ config: { name: 'A', max_msgs: 9, discard: 'new' } }];
    expect(untested(streams, []).get('A')).toContain('the refusals');
    expect(untested(streams, [], 1).get('A')).not.toContain('the refusals');
    expect(untested([A], [[{ update: { max_msgs: 9, discard: 'new' } }, 'A']]).get('A')).toContain(
      'the refusals',
    );
  });

  it('by several runs includes what no run tests, and only one had', () => {
    const republishing = { config: { name: 'A', republish: { src: '>', dest: 'out.>' } } };
    const runs = [republishing, A].map((stream) => untested([stream], []));
    for (const order of [runs, runs.toReversed()])
      expect(untestedByAll(order).get('A')).toContain('republished messages');
  });

  it('by several runs includes the checks that each left out for another reason', () => {
    const runs = [SKIPPABLE.content, SKIPPABLE.afterStall].map((each) => new Map([['A', [each]]]));
    for (const order of [runs, runs.toReversed()])
      expect(untestedByAll(order).get('A')).toEqual([SKIPPABLE.afterStall]);
    expect(untestedByAll([runs[0]!, runs[0]!]).get('A')).toEqual([SKIPPABLE.content]);
  });

  it.each([
    MIXED_WORK,
    'missing messages',
    'skips by consumers',
    'redeliveries',
    'old connections',
    SKIPPABLE.writes,
    SKIPPABLE.expiry,
    SKIPPABLE.contentWithinLimits,
    SKIPPABLE.lastValues,
    'a waiting pull of the consumer books',
  ])('by several runs includes what any had to excuse: %s', (topic) => {
    const runs = [[topic], []].map((each) => new Map([['A', each]]));
    for (const order of [runs, runs.toReversed()])
      expect(untestedByAll(order).get('A')).toEqual([topic]);
  });

  it('by several runs includes what one with a single replica cannot have tested', () => {
    const runs = [A, { config: { name: 'A' } }].map((stream) => untested([stream], []));
    for (const order of [runs, runs.toReversed()])
      expect(untestedByAll(order).get('A')).toContain('two leaders at once');
    expect(untestedByAll([runs[1]!, runs[1]!]).get('A')).not.toContain('two leaders at once');
  });

  it('includes the replication of a stream that was scaled up', () => {
    const topics = untested([B], [[{ update: { num_replicas: 3 } }, 'B']]).get('B');
    expect(topics).toContain('two leaders at once');
  });

  it('by several runs is what none of them tested', () => {
    const runs = [{ kill: 'r1' }, { freeze: 'r1' }].map((fault) => untested([A], [[fault, 'A']]));
    const topics = untestedByAll(runs).get('A')!;
    expect(['kill', 'freeze', 'stop'].filter((each) => topics.includes(each))).toEqual(['stop']);
  });
});

it.each([
  ['a leader of the new version between two upgrades', 'upgrade'],
  ['a leader of the old version between two upgrades', 'upgrade'],
  ['some kinds of request between two upgrades', 'upgrade'],
  ['finished scaling', 'scaling'],
  ['the content of former replicas', 'scaling'],
])('"%s" stays open after a run without %s, and not after one with it', (topic, fault) => {
  const after = (...runs: string[][]): unknown =>
    untestedByAll(runs.map((topics) => new Map([['A', topics]]))).get('A');
  expect([after([topic], [fault]), after([fault], [topic])]).toEqual([[topic], [topic]]);
  expect(after([topic], [])).toEqual([]);
});

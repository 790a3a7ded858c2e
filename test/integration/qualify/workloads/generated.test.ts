/** Drawn runs of each workload against a model: healthy ones pass, and each bug is found. */
import { setImmediate as settled } from 'node:timers/promises';
import { afterEach, expect, it, vi } from 'vitest';
import { groupBy, maxOf } from '../../../../src/base/collections.js';
import type { Json } from '../../../../src/base/json.js';
import { createPrng } from '../../../../src/base/prng.js';
import type { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';
import type { NatsServer } from '../../../../src/nats/servers/server.js';
import { checkCopies } from '../../../../src/qualify/check.js';
import { Disturbances } from '../../../../src/qualify/disturbances.js';
import { Inventory } from '../../../../src/qualify/inventory.js';
import { falseDuplicates, storedRefusals } from '../../../../src/qualify/misreports.js';
import { planExplicit, type ListedStream } from '../../../../src/qualify/plan.js';
import { seenIn } from '../../../../src/qualify/reading.js';
import { PERMANENT_ERRORS } from '../../../../src/qualify/refusals.js';
import { TestedStream } from '../../../../src/qualify/stream.js';
import type { Obstacle } from '../../../../src/qualify/symptoms.js';
import { UNFOUNDED_CONFLICT } from '../../../../src/qualify/workloads/compare-and-set.js';
import { WORKLOAD_NAMES } from '../../../../src/qualify/workloads/list.js';
import { Model, REFUSAL } from './model.js';

const ROUNDS = 25;
const ALLOWED = { allow_rollup_hdrs: true, allow_msg_ttl: true, allow_atomic: true };
const PULL = { config: { durable_name: 'pull', filter_subject: 's.a' } };
const PUSH = { config: { durable_name: 'push', deliver_subject: 'push' } };

type Clients = Omit<ListedStream, 'config'> & {
  readonly config?: Json;
  /** With a pause after each round, no request is lost. */
  readonly pauseMs?: number;
  /** A server restarts in each round. */
  readonly restarts?: boolean;
  /** The messages of the load in each round. */
  readonly perRound?: number;
  /** The steps of each workload between the two readings. */
  readonly series?: number;
  /** The clients prepare for this seed. */
  readonly turn?: number;
};

afterEach(() => vi.restoreAllMocks());

/** Returns the symptoms, and whether the bug has acted. */
async function run(
  clients: Clients,
  bug: string | null,
  seed: number,
  onEnd?: (stream: TestedStream, model: Model) => void,
): Promise<[string[], boolean]> {
  let [nowMs, lookedMs] = [1e12, 0];
  vi.spyOn(Date, 'now').mockImplementation(() => ++nowMs);
  // No look at the servers is shared with a later one.
  vi.spyOn(performance, 'now').mockImplementation(() => (lookedMs += 1_000));
  const config = { name: 'S', subjects: ['s.*'], ...ALLOWED, ...clients.config };
  const { pauseMs = 0, restarts = false, perRound = 1, series = 1, turn, ...listed } = clients;
  const streams = [{ ...listed, config }];
  const [plan] = planExplicit({ version: 1, name: 'a', streams, faults: [] }, false).streams;
  const prng = createPrng(seed);
  const model = new Model(config, bug, prng.fork('model'));
  const disturbances = new Disturbances();
  const stream = new TestedStream({
    plan: plan!,
    position: 0,
    origins: [],
    admin: model as unknown as JetStreamAdmin,
    inventory: new Inventory([
      { name: 'n1', monitor: () => model.monitor() } as unknown as NatsServer,
    ]),
    disturbances,
    prng,
  });
  const { publisher, consumers } = stream;
  const loads = stream.clients.flatMap(({ load }) => load ?? []);
  const setFaults = (areOn: boolean): void => {
    disturbances.areOn = areOn;
    model.isLossy = areOn && pauseMs === 0;
  };
  const tick = async (): Promise<void> => {
    model.tick(consumers);
    await settled();
  };
  setFaults(false);
  for (const consumer of consumers) await consumer.settings.create();
  await publisher.mark();
  for (const client of turn === undefined ? [] : stream.clients) {
    await client.beforeFill?.(turn!);
    await client.prepare?.(turn!);
  }
  const inspected: (Obstacle | null)[] = [];
  let failures: (string | null)[] = [];
  let hasLapsed = false;
  for (let round = 1; round <= ROUNDS; round++) {
    setFaults(round < ROUNDS);
    if (restarts) disturbances.upset(`restart ${round}`, Date.now(), false);
    if (round === ROUNDS) {
      disturbances.overMs = Date.now();
      model.endFaults();
      for (const consumer of consumers) inspected.push(await consumer.checks.inspect(new Map()));
    }
    for (let sent = 0; sent < perRound; sent++)
      await publisher.publish(publisher.nextSubject(), 16);
    failures = await Promise.all(
      loads.flatMap(({ atOnce, step }) =>
        Array.from({ length: round < ROUNDS ? atOnce : 1 }, step),
      ),
    );
    hasLapsed ||= failures.includes(UNFOUNDED_CONFLICT);
    await tick();
    nowMs += pauseMs;
  }
  const read = async (): Promise<string[]> => {
    // A worker wants its first two messages again, and a real check waits for a third.
    for (let left = consumers.length > 0 ? 2 : 0; left > 0; left--)
      await publisher.mark().then(tick);
    await publisher.mark();
    if (bug === 'loses its last message')
      model.isDamaged = model.messages.delete(publisher.markers.at(-1)!.seq!);
    nowMs += 10_000;
    await tick();
    await tick();
    return await symptomsOf(stream, model, disturbances);
  };
  const symptoms = [...inspected.flatMap((each) => each?.symptom ?? []), ...(await read())];
  for (const { load } of stream.workloads.values())
    for (let left = series; left > 0; left--) failures.push((await load?.step()) ?? null);
  symptoms.push(...(await read()));
  if (hasLapsed || failures.some((text) => text?.includes(REFUSAL))) symptoms.push('unavailable');
  onEnd?.(stream, model);
  return [symptoms, model.isDamaged];
}

/** What one reading finds. */
async function symptomsOf(
  stream: TestedStream,
  model: Model,
  { passedUntilMs, overMs, isVoid }: Disturbances,
): Promise<string[]> {
  const { publisher, ledger, subjectOf, releasedMs, goneMs, watch } = stream;
  const held = new Map(
    [...model.messages].map(([seq, { payload }]) => [seq, ledger.identify(payload)]),
  );
  const copies = [{ server: 'n1', held, upTo: Infinity }];
  const history = {
    periods: stream.periods(Date.now()),
    watched: watch,
    origin: null,
    releasedMs,
    goneMs,
  };
  const checked = checkCopies(
    { ...history, published: ledger.messages, subjectOf, passedUntilMs, overMs, isVoid },
    copies,
  );
  const seen = seenIn(copies, checked, stream)!;
  const audits = await Promise.all(stream.clients.map(async (client) => await client.audit(seen)));
  // A real run waits for such a message, and this takes one look.
  const lingers = [...held].some(
    ([seq, message]) =>
      stream.clients.some((client) => client.isSpent?.(seq, message!)) && !model.isExpiring(seq),
  );
  return [
    ...[
      ...checked.differences,
      ...audits.flat(),
      ...stream.alterations.obstacles,
      ...stream.places.conflicts(stream.refetchRule()),
      ...storedRefusals(publisher.refused, seen.seqOf),
      ...falseDuplicates(publisher.refused, seen.seqOf),
    ].map(({ symptom }) => symptom),
    ...(lingers ? ['lingering'] : []),
    ...checked.foreign.map(() => 'foreign'),
  ];
}

const LATE_PURGES: Clients = { workloads: ['deletes'], perRound: 8, pauseMs: 1_000, series: 20 };
const DEEP_PURGES: Clients = { ...LATE_PURGES, config: { subjects: ['s.>'] } };
/** Its limit leaves no older message to purge. */
const NEW_PURGES: Clients = { ...LATE_PURGES, config: { max_msgs: 8 }, series: 1 };
const BUGS: [bug: string, symptom: string, Clients][] = [
  ['skips a message', 'undelivered', { consumers: [PUSH] }],
  ['skips a message', 'skipped', { config: { max_msgs: 16 }, consumers: [PUSH], pauseMs: 1_000 }],
  [
    'skips a message',
    'undelivered',
    { consumers: [{ config: { ...PUSH.config, max_deliver: 1 } }], pauseMs: 1 },
  ],
  ['ignores updates', 'outdated', { consumers: [PUSH], workloads: ['lifecycle'] }],
  ['forgets acks', 'redelivered', { consumers: [PULL] }],
  ['forgets acks', 'redelivered', { consumers: [PUSH] }],
  ['counts a message for ever', 'undelivered', { consumers: [PULL] }],
  ['has a silent follower', 'behind', { consumers: [PULL] }],
  ['records no acks', 'behind', { consumers: [PULL] }],
  ['is beyond its stream', 'behind', { consumers: [PULL] }],
  [
    'confirms another limit',
    'outdated',
    { consumers: [{ config: { ...PUSH.config, max_deliver: 100 } }] },
  ],
  ['lets a consumer expire', 'outdated', { consumers: [PUSH] }],
  ['records no deliveries', 'behind', { consumers: [PUSH] }],
  ['ignores creations', 'behind', { consumers: [PULL] }],
  ['loses its last message', 'lost', { config: { retention: 'workqueue' }, consumers: [PULL] }],
  [
    'loses its last message',
    'lost',
    { config: { retention: 'interest' }, consumers: [PULL, PUSH] },
  ],
  ['keeps what is spent', 'lingering', { config: { retention: 'workqueue' } }],
  ['keeps what is spent', 'lingering', { config: { retention: 'interest' }, consumers: [PULL] }],
  ['forgets ids', 'duplicated', { workloads: ['messageIds'] }],
  ['invents duplicates', 'lost', { workloads: ['messageIds'] }],
  ['ignores revisions', 'overwritten', { workloads: ['compareAndSet'] }],
  [
    'stores what it refuses',
    'misreported',
    { config: { max_msgs_per_subject: 1 }, workloads: ['compareAndSet'] },
  ],
  ['creates no key', 'unavailable', { workloads: ['compareAndSet'], pauseMs: 1_000 }],
  ['ignores rollups', 'revived', { workloads: ['rollups'] }],
  ['keeps rolling a subject up', 'lost', { workloads: ['rollups'] }],
  [
    'names the first message of an id',
    'misreported',
    { config: { duplicate_window: 20e9 }, workloads: ['messageIds'], pauseMs: 3_000 },
  ],
  ['ignores early rollups', 'revived', { workloads: ['rollups'] }],
  ['names a later sequence', 'lost', { workloads: ['messageIds'] }],
  [
    'calls a new id a duplicate of an unknown message',
    'lost',
    { config: { max_msgs: 3 }, workloads: ['messageIds'], pauseMs: 1 },
  ],
  ['ignores the revision beside an id', 'overwritten', { workloads: ['messageIds'] }],
  ['keeps the id of a conflict', 'lost', { workloads: ['messageIds'] }],
  ['refuses purges', 'unavailable', { workloads: ['deletes'] }],
  ['ignores late purges of all subjects', 'revived', LATE_PURGES],
  ['ignores late purges of one subject', 'revived', LATE_PURGES],
  ['ends late purges of all subjects one too soon', 'revived', LATE_PURGES],
  ['once purges one more of all subjects', 'lost', LATE_PURGES],
  ['once purges one more of one subject', 'lost', LATE_PURGES],
  ['ignores late purges of one subject', 'revived', NEW_PURGES],
  ['ends late purges of one subject one too soon', 'revived', NEW_PURGES],
  ['once purges one more of one subject', 'lost', NEW_PURGES],
  ['replays a purge without a sequence', 'lost', { workloads: ['deletes'], pauseMs: 1 }],
  ['purges what it has to keep', 'lost', LATE_PURGES],
  ['keeps the last of all subjects', 'lost', LATE_PURGES],
  ['keeps one too many', 'revived', LATE_PURGES],
  ['purges as many as it has to keep', 'revived', LATE_PURGES],
  ['keeps nothing of too few', 'lost', LATE_PURGES],
  ['keeps nothing of just enough', 'lost', LATE_PURGES],
  ['keeps by sequence', 'lost', LATE_PURGES],
  ['purges what lies between', 'lost', LATE_PURGES],
  ['drops open batches at a plain message', 'unavailable', { workloads: ['batches'] }],
  ['keeps only one', 'lost', LATE_PURGES],
  ['purges one token for a >', 'revived', DEEP_PURGES],
  ['purges all tokens for a *', 'lost', DEEP_PURGES],
  ['purges the first subject of a wildcard', 'revived', DEEP_PURGES],
  ['purges one of each subject for a wildcard', 'revived', DEEP_PURGES],
  ['purges a wildcard literally', 'revived', DEEP_PURGES],
  ['purges the subject before a wildcard', 'lost', DEEP_PURGES],
  ['finds an old message only at the second attempt', 'misreported', LATE_PURGES],
  ['erases the message before an old one too', 'lost', LATE_PURGES],
  ['expires early', 'lost', { workloads: ['timeToLive'] }],
  ['keeps what is spent', 'lingering', { workloads: ['timeToLive'] }],
  ['stores incomplete batches', 'torn', { workloads: ['batches'] }],
  [
    'refuses a purge that it has done',
    'lost',
    { config: { deny_delete: true }, workloads: ['deletes'] },
  ],
  ['purges for a rollup that it does not store', 'lost', { workloads: ['rollups'] }],
  ['takes a later revision during the faults', 'overwritten', { workloads: ['compareAndSet'] }],
  ['refuses a rollup that has purged', 'lost', { workloads: ['rollups'] }],
  ['ignores removals', 'revived', { workloads: ['deletes'] }],
  [
    'forgets a purge in a fault',
    'revived',
    { config: { deny_delete: true }, workloads: ['deletes'] },
  ],
  ['loses its last message', 'lost', { workloads: ['deletes', 'rollups'] }],
  ['ignores creations', 'vanished', { workloads: ['lifecycle'] }],
  ['ignores updates', 'outdated', { workloads: ['lifecycle'] }],
  ['cannot delete an old stream', 'unavailable', { workloads: ['lifecycle'], pauseMs: 1_000 }],
  ['cannot delete an old consumer', 'unavailable', { workloads: ['lifecycle'], pauseMs: 1_000 }],
  [
    'cannot delete an old message',
    'unavailable',
    { workloads: ['deletes'], perRound: 20, pauseMs: 1_000 },
  ],
  ['cannot update an old stream', 'unavailable', { workloads: ['lifecycle'], pauseMs: 1_000 }],
  ['refuses deletions', 'unavailable', { workloads: ['lifecycle'] }],
  ['adds a setting', 'outdated', { consumers: [PUSH], workloads: ['lifecycle'] }],
  ['changes subjects', 'outdated', { workloads: ['lifecycle'] }],
  ['changes consumers', 'outdated', { consumers: [PUSH], workloads: ['lifecycle'] }],
  ['confirms no more acks', 'unavailable', { consumers: [PULL] }],
  [
    'skips what it has not answered',
    'undelivered',
    { consumers: [PUSH], workloads: ['compareAndSet'] },
  ],
  ['names a removed sequence', 'lost', { config: { max_msgs: 15 }, workloads: ['messageIds'] }],
  ['refuses new ids', 'unavailable', { workloads: ['messageIds'] }],
  ['invents conflicts', 'unavailable', { workloads: ['compareAndSet'], pauseMs: 1_000 }],
  ['refuses two keys', 'unavailable', { workloads: ['compareAndSet'] }],
  ['refuses a short TTL', 'unavailable', { workloads: ['timeToLive'] }],
  ['refuses to erase', 'unavailable', { workloads: ['deletes'] }],
  ['only erases', 'unavailable', { workloads: ['deletes'] }],
  ['ignores revisions after the faults', 'overwritten', { workloads: ['compareAndSet'] }],
  ['forgets ids', 'duplicated', { config: { max_msgs_per_subject: 1 }, workloads: ['messageIds'] }],
  ['ignores deletions', 'revived', { workloads: ['lifecycle'] }],
  ['lists a deleted stream', 'revived', { workloads: ['lifecycle'] }],
  ['lists a deleted consumer', 'revived', { workloads: ['lifecycle'] }],
  ['omits the first stream', 'vanished', { workloads: ['lifecycle'] }],
  ['omits the first consumer', 'vanished', { consumers: [PULL], workloads: ['lifecycle'] }],
  ['lists no new stream', 'vanished', { workloads: ['lifecycle'] }],
  ['knows no id in flight', 'duplicated', { workloads: ['messageIds'] }],
  ['creates an old key again', 'overwritten', { workloads: ['compareAndSet'] }],
  ['overlooks a gap after the faults', 'torn', { workloads: ['batches'] }],
  ['keeps one open batch', 'unavailable', { workloads: ['batches'] }],
  ['reads a wrong value', 'changed', { workloads: ['compareAndSet'] }],
  ['overlooks a late gap before the commit', 'torn', { workloads: ['batches'] }],
  ['takes the previous revision', 'overwritten', { workloads: ['compareAndSet'] }],
  ['takes any revision of a missing key', 'overwritten', { workloads: ['compareAndSet'] }],
  ['takes a future revision', 'overwritten', { workloads: ['compareAndSet'] }],
  [
    'takes the revision of a removed key',
    'overwritten',
    { config: { max_msgs: 2 }, workloads: ['compareAndSet'] },
  ],
  ['spends a sequence on a conflict', 'foreign', { workloads: ['compareAndSet'], pauseMs: 3_000 }],
  ['swallows what has no id', 'lost', { workloads: ['rollups'] }],
  ['keeps the id of a refusal', 'lost', { workloads: ['messageIds'], pauseMs: 1 }],
  ['swallows a new id', 'lost', { workloads: ['messageIds'], pauseMs: 1 }],
  ['keeps the id of a lost message', 'lost', { workloads: ['messageIds'], pauseMs: 1 }],
  [
    'reads what it has refused',
    'changed',
    { config: { max_msgs_per_subject: 1 }, workloads: ['compareAndSet'] },
  ],
  [
    'does not store what it later calls a duplicate',
    'lost',
    { workloads: ['messageIds'], pauseMs: 1 },
  ],
  ['names no sequence', 'misreported', { workloads: ['messageIds'], pauseMs: 1 }],
  ['knows ids by subject', 'duplicated', { workloads: ['messageIds'] }],
  ['forgets an old id', 'duplicated', { workloads: ['messageIds'] }],
  ['ignores the first revision of a key', 'overwritten', { workloads: ['compareAndSet'] }],
  ['rolls up only new messages', 'revived', { workloads: ['rollups'] }],
  ['forgets its oldest id', 'duplicated', { workloads: ['messageIds'] }],
  [
    'keeps ids for ever',
    'lost',
    { config: { duplicate_window: 20e9 }, workloads: ['messageIds'], pauseMs: 3_000 },
  ],
  [
    'keeps its second id for ever',
    'lost',
    { config: { duplicate_window: 20e9 }, workloads: ['messageIds'], pauseMs: 3_000, series: 3 },
  ],
  [
    'renews a window with each duplicate',
    'lost',
    { config: { duplicate_window: 20e9 }, workloads: ['messageIds'], pauseMs: 1_800, series: 0 },
  ],
  ['ignores the unit of a TTL', 'lost', { workloads: ['timeToLive'] }],
  ['jumps over a message', 'undelivered', { consumers: [PUSH] }],
  ['repeats nothing new after the faults', 'undelivered', { consumers: [PULL] }],
  [
    'takes the revision of another key',
    'overwritten',
    { workloads: ['compareAndSet'], pauseMs: 1 },
  ],
  [
    'keeps its first id for ever',
    'lost',
    { config: { duplicate_window: 20e9 }, workloads: ['messageIds'], pauseMs: 3_000 },
  ],
  [
    'deletes what it does not find',
    'lost',
    { config: { deny_purge: true }, workloads: ['deletes'] },
  ],
  ['calls a stored message a duplicate', 'misreported', { workloads: ['messageIds'] }],
  ['calls a new id a duplicate of nothing', 'misreported', { workloads: ['messageIds'] }],
  ['calls the load a duplicate', 'misreported', {}],
  ['stores what it has no room for', 'misreported', {}],
  ['stores what it has no room for', 'misreported', { config: { retention: 'workqueue' } }],
  [
    'deletes only new messages',
    'revived',
    { config: { deny_purge: true }, workloads: ['deletes'], perRound: 20 },
  ],
  ['finds only the newest message', 'misreported', { workloads: ['deletes'] }],
  ['purges one message at most', 'unavailable', { workloads: ['deletes'], pauseMs: 1 }],
  [
    'deletes what it does not find',
    'lost',
    { config: { deny_purge: true, max_age: 3_600e9 }, workloads: ['deletes'] },
  ],
  ['ignores the first rollup of a subject', 'revived', { workloads: ['rollups'] }],
  ['calls a stored TTL a conflict', 'misreported', { workloads: ['timeToLive'] }],
  ['refuses a stored TTL', 'misreported', { workloads: ['timeToLive'] }],
  ['drops headers', 'changed', { consumers: [PUSH], workloads: ['rollups'] }],
  ['stamps another time', 'changed', { consumers: [PULL] }],
  [
    'delivers only twice',
    'undelivered',
    { consumers: [PULL], workloads: ['batches', 'rollups'], pauseMs: 1, perRound: 12 },
  ],
];

it.each(BUGS)('a server that %s: %s, with %j', async (bug, symptom, clients) => {
  for (const seed of [1, 2, 3]) {
    const found = [expect.arrayContaining([symptom]), true];
    expect(await run(clients, bug, seed), `seed ${seed}`).toEqual(found);
  }
});

it('a server that has just restarted may know ids from before its window', async () => {
  const config = { duplicate_window: 20e9 };
  const clients: Clients = { config, workloads: ['messageIds'], pauseMs: 3_000, restarts: true };
  expect(await run(clients, 'keeps ids for ever', 1)).toEqual([[], true]);
});

it.each([
  [null, 20],
  ['lets a batch exceed a subject', 22],
])('with the bug %s, a batch leaves %i messages on a subject', async (bug, count) => {
  const clients: Clients = { config: { max_msgs_per_subject: 20 }, workloads: ['batches'] };
  await run(clients, bug, 1, (_, { messages }) => {
    const subjects = groupBy([...messages.values()], ({ subject }) => subject);
    const ofBatches = [...subjects.values()].filter((own) => own.every(({ headers }) => headers));
    expect(maxOf(ofBatches.map(({ length }) => length))).toBe(count);
  });
});

it('an id that is "in process" may be stored', async () => {
  expect(await run({ workloads: ['messageIds'] }, 'has two leaders', 1)).toEqual([[], true]);
});

it.each<[Json, 'deletes' | 'rollups', string[]]>([
  [{}, 'deletes', []],
  [{}, 'rollups', []],
  [{ deny_delete: true }, 'deletes', []],
  [{ max_msgs: 3 }, 'deletes', ['deletes of old messages', 'purges of all subjects']],
  [
    { max_msgs_per_subject: 2, deny_delete: true },
    'deletes',
    ['purges of all subjects', 'purges of one subject'],
  ],
  [{ max_msgs: 5 }, 'rollups', ['rollups of old messages']],
])('with %j, %s does not test %j', async (config, name, topics) => {
  expect.assertions(1);
  await run({ config, workloads: [name], pauseMs: 1_000 }, null, 1, ({ workloads }) => {
    expect(workloads.get(name)!.untested).toEqual(topics);
  });
});

it('a limit that removes a message between two requests fails no step', async () => {
  const workloads = ['compareAndSet', 'deletes', 'rollups'] as const;
  const clients: Clients = { config: { max_msgs: 1 }, workloads: [...workloads], pauseMs: 1 };
  let tested: TestedStream | undefined;
  await run(clients, null, 1, (stream) => (tested = stream));
  const failures = new Set<string | null>();
  const steps = workloads.map(async (name) => {
    for (let left = 20; left > 0; left--)
      failures.add(await tested!.workloads.get(name)!.load!.step());
  });
  const load = async (): Promise<void> => {
    for (let left = 300; left > 0; left--) await tested!.publisher.publish('s.a', 16);
  };
  await Promise.all([...steps, load()]);
  expect([...failures]).toEqual([null]);
});

it('lifecycle leaves a consumer alone that has one of its names', async () => {
  const consumers = ['lockstep-0', 'lockstep-1', 'lockstep-2'];
  const [symptoms] = await run({ consumers, workloads: ['lifecycle'] }, null, 1);
  expect(symptoms).toEqual([]);
});

it('a consumer has missed an unanswered message only if somebody has read it', async () => {
  expect.assertions(1);
  await run({ consumers: [PUSH] }, null, 1, ({ consumers, ledger }) => {
    const message = ledger.add('s.a', 16, 0);
    const missed = [false, true].map(
      (wasRead) => consumers[0]!.resultOf([{ ...message, wasRead }]).missed,
    );
    expect(missed).toEqual([0, 1]);
  });
});

it('each workload has a bug to find', () => {
  const tested = BUGS.flatMap(([, , { workloads = [] }]) => workloads);
  expect(new Set(tested)).toEqual(new Set(WORKLOAD_NAMES));
});

it('a healthy server passes with drawn limits, retention, consumers and workloads', async () => {
  for (let seed = 1; seed <= Number(process.env['LOCKSTEP_RUNS'] ?? 20); seed++) {
    const prng = createPrng(seed).fork('stream');
    const retention = prng.pick('retention', ['limits', 'limits', 'workqueue', 'interest']);
    const limits = prng.pick('limits', [{}, { max_msgs: 20 }, { max_msgs_per_subject: 1 }]);
    const workloads = WORKLOAD_NAMES.filter(
      () => retention === 'limits' && prng.chance('on', 2, 3),
    );
    const consumers = retention === 'workqueue' ? [prng.pick('kind', [PULL, PUSH])] : [PULL, PUSH];
    const clients = {
      config: { retention, ...limits },
      consumers,
      workloads,
      pauseMs: prng.pick('pause', [0, 0, 1_000]),
    };
    expect(await run(clients, null, seed), `seed ${seed}`).toEqual([[], false]);
  }
});

it.each([
  ['invents conflicts', [PERMANENT_ERRORS]],
  [null, []],
])('a server with the bug %s leaves %j untested in compare-and-set', async (bug, topics) => {
  const onEnd = vi.fn<(stream: TestedStream) => void>();
  await run({ workloads: ['compareAndSet'], pauseMs: 1_000 }, bug, 1, onEnd);
  expect(onEnd.mock.lastCall![0].workloads.get('compareAndSet')!.untested).toEqual(topics);
});

it.each([
  [1, 'purges of the load', true],
  [2, 'damage to purged messages', false],
])('with seed %i, deletes names %s, and spares the load: %s', async (turn, topic, spares) => {
  expect.assertions(3);
  const clients: Clients = { config: { deny_delete: true }, workloads: ['deletes'], pauseMs: 1 };
  const [symptoms] = await run({ ...clients, perRound: 8, turn }, null, 1, (stream) => {
    const lone = stream.ledger.messages.filter(({ subject }) => subject.includes('once'));
    const firstOfLoad = lone[spares ? 20 : 0]!;
    expect(stream.goneMs(firstOfLoad.seq!, firstOfLoad) === Infinity).toBe(spares);
    expect(stream.workloads.get('deletes')!.untested).toContain(topic);
  });
  expect(symptoms).toEqual([]);
});

it.each([
  [{}, []],
  [{ subject_transform: { src: 's.*', dest: 'merged' } }, ['a batch beyond max_msgs_per_subject']],
  [{ subjects: ['s.a'] }, ['a batch beyond max_msgs_per_subject']],
])(
  'batches with %j under a limit of 64 for each subject leave %j untested',
  async (own, topics) => {
    const onEnd = vi.fn<(stream: TestedStream) => void>();
    const config = { ...own, max_msgs_per_subject: 64 };
    await run({ workloads: ['batches'], config, pauseMs: 1_000 }, null, 1, onEnd);
    const [stream] = onEnd.mock.lastCall!;
    expect(stream.workloads.get('batches')!.untested).toEqual(topics);
    // The servers may refuse a long one.
    const places = stream.ledger.messages.map(({ headers }) =>
      Number(headers?.['Nats-Batch-Sequence'] ?? 0),
    );
    expect(maxOf(places)).toBeLessThan(10);
  },
);

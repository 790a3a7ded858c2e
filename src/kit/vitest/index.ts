/**
 * lockstep for tests with vitest: `test` with a separate cluster for each test, `test.scenario` for
 * scenario files, `test.sweep` for many seeds, and matchers.
 *
 * `test.override('clusterOptions', { on: 'sim', replicas: 5 })` configures the clusters of a suite.
 *
 * @module lockstep/vitest
 */
import { expect, test as base, vi, type TestAPI, type TestContext } from 'vitest';
import { pushAll } from '../../base/collections.js';
import { printable } from '../../base/text.js';
import { ruleError } from '../../base/errors.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { startObserved, type Cluster } from '../cluster/cluster.js';
import type { TestDriver } from '../../drivers/driver-names.js';
import { DRIVERS_EVERYWHERE, lacking } from '../../drivers/drivers.js';
import type { ClusterEvent } from '../../run/driver.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import type { NatsOptions } from '../service/shared-servers.js';
import type { NatsFixture } from '../service/nats-fixture.js';
import type { SearchOptions } from '../service/search/search.js';
import type { SearchedTest } from '../service/search/trial.js';
import { askedOf } from './environment.js';
import { follow, followsCluster } from './evidence.js';
import { forgottenIn, watch } from './unawaited.js';
import { atMost, FOUND_MAX } from './lines.js';
import { lendFixture, runSearch, ServerPool } from './nats.js';
import { testFile, type Check } from './scenario.js';
import { compared, groupOf, seeded, turnOf, whyNot } from './seeds.js';
import { failWith, planSweep, sweepTest, type SweepOptions, type SweepScenario } from './sweep.js';
import './history-matchers.js';
import './matchers.js';

export { expect };
export { recordHistory } from './histories.js';
export type { RecordedHistory, RecorderOptions } from '../history/recorder.js';
export type { ReceivedMessage, ReceivedOptions } from '../received/received.js';
export type * from '../service/types.js';
export type { Elected } from './run-checks.js';
export type { SweepOptions, SweepScenario } from './sweep.js';

/** Another name for `NatsFixture`. */
export type Stage = NatsFixture;

/** The options of `test.scenario`. */
export interface ScenarioOptions {
  /**
   * The drivers, with one test for each; default: threads and sim. A test on nats skips if there is
   * no nats-server.
   */
  readonly on?: readonly TestDriver[];
  /** The timeout of each test; default 2m. */
  readonly timeout?: string;
  /** Additional checks on a run that held. */
  readonly check?: Check;
}

/** The fixtures that lockstep adds to the context of a vitest test. */
export interface Fixtures {
  /** The options for the cluster of each test. */
  readonly clusterOptions: ClusterOptions;
  /** A separate cluster for each test that uses it. It is always closed at the end. */
  readonly cluster: Cluster;
  /** The options for the real servers of a suite. */
  readonly natsOptions: NatsOptions;
  /**
   * Real servers for your own service. The tests of a file share them, but each test has its own
   * streams, services and faults.
   */
  readonly nats: NatsFixture;
}

const TIMEOUT_DEFAULT = '2m';
/** The timeout of each test with a cluster, unless the test sets one. */
const CLUSTER_TIMEOUT_MS = 240_000;
const asked = askedOf(process.env);

interface Shared extends Fixtures {
  readonly natsPool: ServerPool;
}

/** The exported type hides the servers that a file shares, because no test uses them directly. */
const clustered = base.extend<Shared>({
  natsPool: [
    async ({}, use) => {
      await using pool = new ServerPool();
      await use(pool);
    },
    { scope: 'file' },
  ],
  clusterOptions: {},
  cluster: async ({ clusterOptions, task, skip, onTestFinished }, use) => {
    const on = asked.on?.[0] ?? clusterOptions.on ?? 'threads';
    skipIfNeeded({ task, skip }, on);
    const first = asked.seed ?? parseCount('seed', clusterOptions.seed ?? 1, { min: 0 });
    const followed = await follow({ task, onTestFinished }, on, first);
    const { evidence, run } = followed;
    const own = { name: task.name, ...clusterOptions, on, seed: run.seed, replay: run.replay };
    const starting = startObserved(own, evidence);
    // If the test times out before its cluster has started, nothing else closes the cluster.
    followed.ending = starting.then(
      (late) => (followed.isOver ? late.close() : undefined),
      () => undefined,
    );
    await using cluster = await starting;
    if (followed.isOver) return;
    followsCluster(cluster, evidence);
    watch(task, cluster.waits);
    await use(cluster);
    const forgotten = forgottenIn(task);
    if (task.result?.state === 'fail') {
      pushAll(followed.remarks, [...forgotten, ...cluster.waits.unfinished()]);
      return;
    }
    const against =
      forgotten.length > 0 ? forgotten : await uncheckedProblems(cluster, clusterOptions);
    if (against.length > 0) failWith(atMost(against, FOUND_MAX));
    const turn = turnOf(task);
    if (asked.checkDeterminism && on === 'sim') compared(groupOf(turn), turn, cluster.events);
  },
  natsOptions: {},
  nats: async ({ natsPool, natsOptions, task, skip, onTestFinished }, use) => {
    skipIfNeeded({ task, skip }, 'nats');
    const followed = await follow(
      { task, onTestFinished },
      'nats',
      asked.seed ?? 1,
      natsOptions.natsServer,
    );
    const against = await lendFixture(await natsPool.get(natsOptions), task, followed, use);
    // Only after the fixture has closed: an error from its end would hide this one.
    if (against.length > 0) failWith(atMost(against, FOUND_MAX));
  },
}) as unknown as TestAPI<Fixtures>;

const CLOSED = 'inconclusive: the test closed its cluster, so expect was not checked';

/**
 * Problems of a cluster that the test itself did not judge, checked against the `expect` of its
 * options.
 */
async function uncheckedProblems(
  cluster: Cluster,
  { expect: expected }: ClusterOptions,
): Promise<string[]> {
  if (cluster.isJudged) return [];
  if (expected === undefined) {
    return [
      ...cluster.violations.map(({ property, text }) => `violated: ${property}: ${text}`),
      ...cluster.events.flatMap((event) => crashText(event) ?? []),
    ];
  }
  if (cluster.isOver) return [CLOSED];
  const { reasons } = await cluster.verify();
  return reasons.map(({ verdict, text }) => `${verdict}: ${text}`);
}

/** The waits of a cluster leave out a replica that has crashed. */
function crashText(event: ClusterEvent): string | null {
  if (event.kind === 'harness') return `harness: ${event.reason}`;
  if (event.kind !== 'exit' || event.fault) return null;
  return `${event.slot} crashed without an injected fault: ${event.reason}`;
}

const filesWithSkipNote = new WeakSet<object>();

/**
 * Skips a test on nats if there is no nats-server, unless LOCKSTEP_REQUIRE_NATS is set, and a turn
 * of a seed that is not needed.
 */
function skipIfNeeded({ task, skip }: Pick<TestContext, 'task' | 'skip'>, on: TestDriver): void {
  const lack = lacking(on, process.env);
  if (lack !== null && !asked.requireNats) {
    // vitest's default reporter shows no reason for a skip, and other reporters hide the console.
    if (!filesWithSkipNote.has(task.file)) {
      process.stderr.write(
        `lockstep: tests on ${on} in ${printable(task.file.name)} are skipped: ${printable(lack)}\n`,
      );
    }
    filesWithSkipNote.add(task.file);
    skip(lack);
  }
  const turn = turnOf(task);
  const why = whyNot(groupOf(turn), asked);
  skip(why !== null, why ?? '');
  skip(turn.again && on !== 'sim', 'only sim repeats');
}

/**
 * vitest's default limit of 5 s would end tests before their waits time out. A longer limit in the
 * configuration is kept, and so is a limit set by a suite or a test.
 */
function giveTime({ timeLimit }: ClusterOptions = {}): void {
  const runMs = timeLimit === undefined ? 0 : parsePositiveDuration('timeLimit', timeLimit);
  const worker = (globalThis as { __vitest_worker__?: { config?: { testTimeout?: number } } })
    .__vitest_worker__;
  const configured = worker?.config?.testTimeout ?? 1;
  // The configuration has no time limit.
  if (configured === 0) return;
  vi.setConfig({
    testTimeout: asked.isDebugging ? 0 : Math.max(configured, CLUSTER_TIMEOUT_MS + runMs),
  });
}

/**
 * With `isolate: false` a worker loads this module once for many files, and vitest resets the limit
 * after each file. So every use of `test` sets the limit again.
 */
function timed<T extends object>(test: T): T {
  return new Proxy(test, {
    apply: (target, self, words) => {
      giveTime();
      const registered: unknown = Reflect.apply(target as never, self, words);
      return registered;
    },
    get: (target, name) => {
      giveTime();
      return Reflect.get(target, name) as unknown;
    },
  });
}

const override = clustered.override.bind(clustered) as (...words: unknown[]) => never;
giveTime();

/** vitest's own `override` for the tests that follow. A longer run gets a longer timeout. */
function overridden(...words: unknown[]): never {
  const [name, value] = words;
  const given = typeof name === 'string' ? { [name]: value } : (name as Partial<Fixtures>);
  giveTime(given.clusterOptions);
  return override(...words);
}

/** Plays a scenario file in one test per driver, with its own timeout. */
function scenarioTests(file: string, options: ScenarioOptions = {}): void {
  checkKeys('test.scenario', options, ['on', 'timeout', 'check']);
  const { on = DRIVERS_EVERYWHERE, timeout = TIMEOUT_DEFAULT, check } = options;
  const limit = { timeout: parsePositiveDuration('timeout', timeout) };
  for (const driver of on) {
    const name = `${file} on ${driver}`;
    if (driver === 'sim' && isSwept() && asked.on?.includes('sim') !== false) {
      sweptTest(name, file);
      // The threads of a sweep cannot call `check`, so each seed gets a test for it.
      if (check === undefined) continue;
    }
    const each = seeded(base, { ...asked, checkDeterminism: false });
    each(name, limit, async (context: TestContext) => {
      const { skip } = context;
      skip(asked.on?.includes(driver) === false, `LOCKSTEP_ON is ${asked.on?.join(',') ?? ''}`);
      skipIfNeeded(context, driver);
      await testFile({ file, on: driver, check }, asked, context);
    });
  }
}

/** Whether the environment requests more than one run of each scenario that can be swept. */
function isSwept(): boolean {
  const { seeds, timeLimitMs, checkDeterminism } = asked;
  return seeds !== undefined || timeLimitMs !== undefined || checkDeterminism;
}

/** One test that plays many seeds in virtual time, with its own timeout. */
function sweptTest(name: string, of: SweepScenario, options: SweepOptions = {}): void {
  const plan = planSweep(of, options, asked);
  base(name, { timeout: plan.timeoutMs }, (context) => sweepTest(plan, context));
}

/**
 * Runs a test of a service without a fault, and then under each fault that applies to it. It fails
 * if there is no nats-server. Each trial has a time limit, so the test as a whole has none.
 */
function faultsTest(name: string, options: SearchOptions, body: SearchedTest): void;
/** The options can also follow the function. */
function faultsTest(name: string, body: SearchedTest, options?: SearchOptions): void;
function faultsTest(
  name: string,
  first: SearchOptions | SearchedTest,
  second?: SearchOptions | SearchedTest,
  third?: unknown,
): void {
  if (typeof first !== 'function' && third !== undefined)
    throw ruleError(
      'test.faults',
      'it has options before and after its function: put them all before it',
    );
  const [body, options = {}] = typeof first === 'function' ? [first, second] : [second, first];
  if (typeof body !== 'function') throw refusal('test.faults', body, "the test's function");
  if (typeof options === 'function') throw refusal('test.faults', options, 'an object of options');
  const seed = asked.seed ?? parseCount('test.faults: seed', options.seed ?? 1, { min: 0 });
  clustered(name, { timeout: 0 }, async ({ natsOptions, task, signal, onTestFinished }) => {
    const followed = await follow({ task, onTestFinished }, 'nats', seed, natsOptions.natsServer);
    await runSearch(body, options, { natsOptions, task, signal }, followed);
  });
}

/** vitest's own `test`, extended with fixtures and with `faults`, `scenario` and `sweep`. */
export const test: TestAPI<Fixtures> & {
  readonly faults: typeof faultsTest;
  readonly scenario: typeof scenarioTests;
  readonly sweep: typeof sweptTest;
} = timed(
  Object.assign(seeded(Object.assign(clustered, { override: overridden }), asked), {
    faults: faultsTest,
    scenario: scenarioTests,
    sweep: sweptTest,
  }),
);

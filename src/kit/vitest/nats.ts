/**
 * Real servers for tests of a user's own service. They start once per file, and each test has its
 * own account. A test that fails keeps the logs of its services and servers.
 */
import type { TestContext } from 'vitest';
import { LockstepError } from '../../base/errors.js';
import { serverText } from '../../base/server-summary.js';
import { joinLines } from '../../base/text.js';
import { disposeAll } from '../../io/closing.js';
import { askOnce } from '../../nats/jetstream/retry.js';
import type { NatsFixture } from '../service/nats-fixture.js';
import { reportUntested } from '../service/search/pinned-pass.js';
import { SearchError } from '../service/search/report.js';
import { Search, type SearchOptions } from '../service/search/search.js';
import type { SearchedTest } from '../service/search/trial.js';
import { SharedServers, type NatsOptions } from '../service/shared-servers.js';
import { captureTimeline, type Timeline } from '../service/timeline.js';
import type { Followed } from './evidence.js';
import { Histories } from './histories.js';
import { watch, watchIn } from './unawaited.js';

type Task = TestContext['task'];

declare module 'vitest' {
  interface TaskMeta {
    /** What a fault search did not test, for reporters. */
    notTested?: readonly string[];
  }
}

/** The servers of a file, by the options they were started with. */
export class ServerPool implements AsyncDisposable {
  readonly #started = new Map<string, Promise<SharedServers>>();

  /** Errors: those of SharedServers.start. After a failed start the next test tries again. */
  get(options: NatsOptions): Promise<SharedServers> {
    return askOnce(this.#started, JSON.stringify(options), () => SharedServers.start(options));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const started = await Promise.allSettled(this.#started.values());
    const servers = started.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
    await disposeAll(servers);
  }
}

/** The number of faults that an error lists. */
const FAULTS_MAX = 8;

function faultsText(faults: readonly string[]): string {
  const earlier = faults.length - FAULTS_MAX;
  const last = faults.slice(-FAULTS_MAX).join('; ');
  return `faults: ${earlier > 0 ? `${earlier} earlier; ` : ''}${last}`;
}

/** Runs an ordinary test. Returns the problems that fail it, unless it has failed by itself. */
export async function lendFixture(
  servers: SharedServers,
  task: Task,
  followed: Followed,
  use: (nats: NatsFixture) => Promise<void>,
): Promise<readonly string[]> {
  await using nats = await servers.openFixture();
  if (followed.isOver) return [];
  watch(task, nats.parts.waits);
  using histories = new Histories(nats.parts.faults.zeroMs);
  await use(nats);
  const problems = nats.problems.map(({ message }) => message);
  const hasFailed = task.result?.state === 'fail';
  if (!hasFailed && problems.length === 0) {
    reportUntested(nats);
    return [];
  }
  const hasBegun = nats.services.length + nats.faults.length + problems.length > 0;
  followed.isBlank = !hasBegun && task.result?.errors?.at(-1)?.['code'] === 'usage';
  if (followed.isBlank) return [];
  if (nats.faults.length > 0) followed.remarks.push(faultsText(nats.faults));
  for (const line of [...nats.crashed, ...nats.died]) followed.remarks.push(line);
  followed.remarks.push(`servers: ${serverText(nats.server)}`);
  keepTimeline(task, followed, captureTimeline(nats), histories);
  return hasFailed ? [] : problems;
}

/** Runs a search as one test, and prints the points of a pass. Errors: SearchError; usage. */
export async function runSearch(
  test: SearchedTest,
  options: SearchOptions,
  {
    task,
    signal,
    natsOptions,
  }: Pick<TestContext, 'task' | 'signal'> & { natsOptions: NatsOptions },
  followed: Followed,
): Promise<void> {
  const histories = new WeakMap<NatsFixture, Histories>();
  const errorsBefore = task.result?.errors?.length ?? 0;
  const trial: SearchedTest = async ({ nats }) => {
    const own = new Histories(nats.parts.faults.zeroMs);
    histories.set(nats, own);
    nats.parts.signal.addEventListener('abort', () => own[Symbol.dispose]());
    await own.during(() => watchIn(nats.parts.waits, () => test({ nats })));
    // `expect.soft` records its error and throws nothing.
    const [soft] = task.result?.errors?.splice(errorsBefore) ?? [];
    if (soft === undefined) return;
    const isUndecided = soft.name === 'LockstepError' && soft['code'] === 'undecided';
    const error = isUndecided
      ? new LockstepError('undecided', soft.message)
      : new Error(soft.message);
    throw Object.assign(error, { stack: soft.stack ?? error.stack });
  };
  const search = new Search(
    trial,
    { ...options, seed: followed.run.seed },
    { natsOptions, signal },
  );
  const { report, failure } = await search.run();
  task.meta.notTested = report.notTested;
  if (report.verdict === 'ok') {
    console.log(joinLines(report.lines));
    return;
  }
  if (failure !== null) keepTimeline(task, followed, failure.timeline, histories.get(failure.nats));
  throw new SearchError(report, failure?.error);
}

function keepTimeline(
  { name }: Task,
  { run, evidence }: Followed,
  timeline: Timeline,
  histories: Histories | undefined,
): void {
  evidence.keep(timeline.logs, (message) => timeline.events({ name, ...run }, message, histories));
}

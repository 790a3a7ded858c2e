/** The fixture and the search as plain functions, for any test runner. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { toErrorData } from '../../base/errors.js';
import { serverText } from '../../base/server-summary.js';
import { ARTIFACTS_DIR } from '../../io/layout.js';
import { OutputFolder } from '../../io/output-folder.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { unlessAborted } from '../../io/waits.js';
import { writeEvents } from '../../report/timed-events.js';
import { framesOf } from '../cluster/pending-calls.js';
import { reportUntested } from './search/pinned-pass.js';
import { SearchError, type SearchReport } from './search/report.js';
import { Search, SEARCH_OPTIONS, type SearchOptions } from './search/search.js';
import type { SearchedTest, TrialContext } from './search/trial.js';
import { SharedServers, type NatsOptions } from './shared-servers.js';
import { captureTimeline, type Timeline } from './timeline.js';

/** The options of `withNats` and `searchFaults`, for test runners other than vitest. */
export interface RunnerOptions {
  /** The number of servers and their configuration. */
  readonly natsOptions?: NatsOptions;
  /** The title of the report of a failure. */
  readonly name?: string;
  /** The folder for the report and the logs of a failure. Default: one in `.lockstep`. */
  readonly outDir?: string;
  /** Ends the test with the error `interrupted`, and closes its servers and services. */
  readonly signal?: AbortSignal;
}

const RUNNER_OPTIONS = ['natsOptions', 'name', 'outDir', 'signal'];

/**
 * Starts nats-servers, runs one test with them, and closes everything. If the test fails, its error
 * gets the path of a report.
 *
 * Errors: those of the test; usage, also if there is no nats-server or a wait was not awaited;
 * workerExited, if a service ended by itself; undecided, if an armed fault was not reached.
 */
export async function withNats<T>(
  test: (context: TrialContext) => Promise<T>,
  options: RunnerOptions = {},
): Promise<T> {
  if (typeof test !== 'function') throw refusal('withNats', test, "the test's function");
  checkKeys('withNats', options, RUNNER_OPTIONS);
  await using servers = await SharedServers.start(options.natsOptions);
  await using nats = await servers.openFixture();
  try {
    const result = await unlessAborted(Promise.resolve(test({ nats })), options.signal);
    const [problem] = nats.problems;
    if (problem !== undefined) throw problem;
    reportUntested(nats);
    return result;
  } catch (error) {
    const remarks = [...nats.crashed, `on ${serverText(nats.server)}`];
    if (error instanceof Error)
      await attachReport(error, captureTimeline(nats), test, options, remarks);
    throw error;
  }
}

/**
 * Runs a test without a fault, and then under each fault that applies to its services. It resolves
 * only if the test passes at every point.
 *
 * Errors: a SearchError, which has the report; usage, also if there is no nats-server; harness.
 */
export async function searchFaults(
  test: SearchedTest,
  options: SearchOptions & RunnerOptions = {},
): Promise<SearchReport> {
  checkKeys('searchFaults', options, [...SEARCH_OPTIONS, ...RUNNER_OPTIONS]);
  const { natsOptions = {}, signal, name: _name, outDir: _outDir, ...search } = options;
  const { report, failure } = await new Search(test, search, { natsOptions, signal }).run();
  if (report.verdict === 'ok') return report;
  const error = new SearchError(report, failure?.error);
  if (failure !== null) await attachReport(error, failure.timeline, test, options);
  throw error;
}

/** Writes the report and the logs, and adds their place to the error, or why they are missing. */
async function attachReport(
  error: Error,
  timeline: Timeline,
  test: SearchedTest,
  { name = 'a service test', outDir, seed = 1 }: SearchOptions & RunnerOptions,
  remarks: readonly string[] = [],
): Promise<void> {
  const digest = createHash('sha256').update(`${name}${test.toString()}`).digest('hex');
  const path = outDir ?? join(ARTIFACTS_DIR, `service-${digest.slice(0, 8)}`);
  const lines = [timeline.redact(error.message), ...remarks];
  const onWarning = (text: string): void => void lines.push(`report: not complete: ${text}`);
  try {
    using folder = await OutputFolder.openFree(path, { option: null, onWarning });
    for (const { file, text } of timeline.logs) folder.write(file, text);
    const events = timeline.events({ name, seed, replay: '' }, error.message);
    const { page } = writeEvents(folder, events);
    if (page !== null) lines.push(`report: ${page}`);
  } catch (problem) {
    onWarning(toErrorData(problem).message);
  }
  // Some errors have a message that cannot be changed.
  Reflect.set(error, 'message', lines.join('\n'));
  Reflect.set(error, 'stack', `${error.name}: ${lines.join('\n')}\n${framesOf(error)}`);
}

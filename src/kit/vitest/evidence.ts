/**
 * Writes the events of a test's run to a file while the run lasts. A test that passes leaves no
 * files. If a test fails for any reason (a matcher, another expectation or a timeout), its first
 * error gets the seed, the command to repeat the run and the path of the event file.
 */
import { basename, dirname } from 'node:path';
import type { TestContext } from 'vitest';
import { toErrorData } from '../../base/errors.js';
import type { TestDriver } from '../../drivers/driver-names.js';
import { EVENTS_FILE } from '../../io/layout.js';
import { settlesWithin } from '../../io/waits.js';
import { EventLog } from '../../report/event-log.js';
import { writeEvents } from '../../report/timed-events.js';
import type { TimedEvent } from '../../run/events.js';
import type { Cluster } from '../cluster/cluster.js';
import type { ClusterObserver } from '../cluster/observer.js';
import type { LogFile } from '../service/timeline.js';
import { recordRun, type FailedRun } from './artifacts.js';
import { atMost, REMARKS_MAX } from './lines.js';
import { replayOf, serverVariable } from './replay.js';
import { groupOf, turnOf } from './seeds.js';
import { addLines, nextErrorOf } from './test-error.js';
import { TestFolder } from './test-folder.js';

type Task = TestContext['task'];

/**
 * `ENDING_MS` limits the wait for a stopped run, `HOOK_MS` the whole hook that records the results.
 */
const ENDING_MS = 20_000;
const HOOK_MS = 60_000;

/** Clusters whose events are written while they run. */
const followed = new WeakMap<Cluster, Evidence>();

/** @param message  of the test's error */
type EventsOf = (message: string) => readonly TimedEvent[];

export class Evidence implements ClusterObserver {
  readonly #folder: TestFolder;
  #log: EventLog | null = null;
  /** The path of the HTML report. */
  #page: string | null = null;
  /** The path of events that were written at once. */
  #written: string | null = null;
  readonly #logs: string[] = [];
  /** The events of a test without a cluster, which are written if it fails. */
  #eventsOf: EventsOf | null = null;

  private constructor(folder: TestFolder) {
    this.#folder = folder;
  }

  static async open(task: Task | undefined): Promise<Evidence> {
    return new Evidence(await TestFolder.open(task));
  }

  readonly begins: ClusterObserver['begins'] = (plan, driver, faults) => {
    const { output } = this.#folder;
    this.#log = output && new EventLog(output, { name: plan.name, driver, plan, faults });
  };

  readonly event: ClusterObserver['event'] = (event) => this.#log?.event(event);

  readonly ended: ClusterObserver['ended'] = (result) => this.#log?.ended(result);

  /** The files written so far: the events, the logs and, once requested, the HTML report. */
  get paths(): string[] {
    const page = this.#page === null ? [] : [this.#page];
    return [...this.#events, ...page, ...this.#logs];
  }

  /** Keeps the logs of a failed service test. Its events are written once its error is known. */
  keep(logs: readonly LogFile[], eventsOf: EventsOf): void {
    this.#eventsOf = eventsOf;
    for (const { file, text } of logs) {
      const path = this.#folder.output?.write(file, text);
      if (typeof path === 'string') this.#logs.push(path);
    }
  }

  get #events(): string[] {
    if (this.#written !== null) return [this.#written];
    const file = this.#folder.output?.file(EVENTS_FILE);
    return file?.isBegun === true ? [file.path] : [];
  }

  /** Writes the HTML report of all events so far. */
  writePage(message = ''): void {
    const { output } = this.#folder;
    const written = output && this.#eventsOf && writeEvents(output, this.#eventsOf(message));
    this.#written = written?.events ?? null;
    this.#page = (written ? written.page : this.#log?.writePage()) ?? null;
  }

  /** Lines with the paths of the files, or the reason why files are missing. */
  get lines(): string[] {
    const { problem } = this.#folder;
    const incomplete = problem === null ? [] : [`events: not complete: ${problem}`];
    return [
      ...this.#events.map((path) => `events: ${path}`),
      ...(this.#page === null ? [] : [`report: ${this.#page}`]),
      ...(this.#logs.length === 0 ? [] : [`logs: ${logsText(this.#logs)}`]),
      ...incomplete,
    ];
  }

  close(isKept: boolean): void {
    if (!isKept) this.#folder.output?.discard();
    this.#folder[Symbol.dispose]();
  }
}

/** Names the folder once, then each file. */
function logsText(paths: readonly string[]): string {
  return `${dirname(paths[0]!)}: ${paths.map((path) => basename(path)).join(', ')}`;
}

/** A run of a test, observed until the test ends. */
export interface Followed {
  readonly run: FailedRun;
  readonly evidence: Evidence;
  /** Additional lines for the test's error, if it fails. */
  readonly remarks: string[];
  /** Whether the test is over. A test can time out before its run has started. */
  readonly isOver: boolean;
  /** Whether a wrong call ended the test before anything ran, so that there is nothing to keep. */
  isBlank: boolean;
  /** Awaited after a failed test, so that the last events are written. */
  ending: Promise<unknown>;
}

/**
 * @param first  the seed of the test's first turn. If the test fails, later turns are skipped.
 * @param natsServer  the server that the test names itself
 */
export async function follow(
  { task, onTestFinished }: Pick<TestContext, 'task' | 'onTestFinished'>,
  driver: TestDriver,
  first: number,
  natsServer?: string,
): Promise<Followed> {
  const turn = turnOf(task);
  const seed = first + turn.offset;
  const run = {
    driver,
    seed,
    replay: `${driver === 'nats' ? await serverVariable(natsServer) : ''}${replayOf(task, driver, seed)}`,
  };
  const nextError = nextErrorOf(task);
  const evidence = await Evidence.open(task);
  const remarks: string[] = [];
  const ending = Promise.resolve();
  const followed = { run, evidence, remarks, isOver: false, isBlank: false, ending };
  onTestFinished(async () => {
    followed.isOver = true;
    const error = nextError();
    const isKept = error !== undefined && task.fails !== true && !followed.isBlank;
    if (isKept) {
      groupOf(turn).failedSeed = seed;
      await settlesWithin(ENDING_MS, followed.ending);
      evidence.writePage(error.message);
      await recordRun(task, run, evidence.paths).catch((problem: unknown) => {
        followed.remarks.push(`artifact: not recorded: ${toErrorData(problem).message}`);
      });
      addLines(error, [...atMost(followed.remarks, REMARKS_MAX), ...linesOf(run, evidence)]);
    }
    evidence.close(isKept);
  }, HOOK_MS);
  return followed;
}

/** From now on the error of a failed matcher lists the event files of this cluster. */
export function followsCluster(cluster: Cluster, evidence: Evidence): void {
  followed.set(cluster, evidence);
}

/**
 * Lines with the event files of a cluster. If the test started the cluster itself, its events are
 * written now.
 */
export async function eventLines(cluster: Cluster, task: Task | undefined): Promise<string[]> {
  const known = followed.get(cluster);
  if (known !== undefined) return known.lines;
  const evidence = await Evidence.open(task);
  cluster.retell(evidence);
  evidence.writePage();
  evidence.close(true);
  followed.set(cluster, evidence);
  return evidence.lines;
}

function linesOf({ driver, seed, replay }: FailedRun, evidence: Evidence): string[] {
  // The seed repeats the faults and their order. Nothing repeats the moments of real servers.
  const moments =
    driver === 'nats' ? '; timing on real servers varies, so a replay may differ' : '';
  return [`on ${driver}, seed ${seed}${moments}`, `replay: ${replay}`, ...evidence.lines];
}

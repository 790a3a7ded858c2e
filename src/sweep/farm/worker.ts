/**
 * A worker takes ranges of seeds from the queue, runs them, and acknowledges a range once its
 * reports are stored. A range whose worker dies is handed to another one.
 */
import { getOrInsert } from '../../base/collections.js';
import { LockstepError } from '../../base/errors.js';
import { interrupted, unlessAborted } from '../../io/waits.js';
import { SeedPool } from '../seed-pool.js';
import { groupOf, parseGroup, readBuild } from './build.js';
import { decodeJob, encodeResult, seedsOfRange, type Job, type Refusal } from './job.js';
import { answerShrink } from './shrink.js';
import type { Taken, WorkQueue } from './work-queue.js';

export interface WorkerOptions {
  readonly queue: WorkQueue;
  /** Work for another version or build of lockstep is left alone. */
  readonly version: string;
  readonly build: string;
  /** Threads that run seeds. */
  readonly cores: number;
  /** Ends after this long without work; null: never. */
  readonly idleMs: number | null;
  readonly signal: AbortSignal;
  /** Called with the number of seeds whose reports were just stored. */
  readonly onSeeds: (more: number) => void;
  readonly onWarning: (text: string) => void;
}

const TAKE_WITHIN_MS = 1_000;
/** An idle worker looks this often whether there is work that it may not have. */
const LOOK_EVERY_MS = 10_000;

export class FarmWorker implements AsyncDisposable {
  readonly #options: WorkerOptions;
  readonly #group: string;
  readonly #jobs: OpenJobs;
  #busy = 0;
  #idleSinceMs = 0;
  #lookedMs = 0;
  #lastWarning = '';

  constructor(options: WorkerOptions) {
    this.#options = options;
    this.#group = groupOf(options.version, options.build);
    this.#jobs = new OpenJobs(options);
  }

  /**
   * Errors: usage, if all work is for another version or lockstep was rebuilt; those of the queue,
   * but not interrupted.
   */
  async run(): Promise<void> {
    const { queue, cores, signal } = this.#options;
    try {
      await this.#reportForeignWork();
      await queue.join(this.#group);
      this.#idleSinceMs = performance.now();
      // One more range than threads: its seeds run while the reports of another are stored.
      await Promise.all(Array.from({ length: cores + 1 }, () => this.#takeUntilIdle()));
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#jobs.close();
  }

  async #takeUntilIdle(): Promise<void> {
    const { queue, idleMs } = this.#options;
    while (this.#busy > 0 || performance.now() - this.#idleSinceMs < (idleMs ?? Infinity)) {
      const taken = await queue.take(this.#group, TAKE_WITHIN_MS);
      if (taken !== null) await this.#complete(taken);
      else if (this.#busy === 0 && performance.now() - this.#lookedMs >= LOOK_EVERY_MS) {
        await this.#reportForeignWork();
      }
    }
  }

  async #complete(taken: Taken): Promise<void> {
    this.#busy++;
    try {
      const [, sweep = '', ...task] = taken.topic.split('.');
      await this.#jobs.use(sweep, (opened) => this.#runTask(opened, sweep, task));
      await taken.done();
    } finally {
      this.#busy--;
      this.#idleSinceMs = performance.now();
    }
  }

  /** @param task  the number of a range, or `shrink` and a digest */
  async #runTask(opened: OpenJob | Refusal, sweep: string, task: readonly string[]): Promise<void> {
    const { queue, signal, onSeeds } = this.#options;
    const topic = [sweep, ...task].join('.');
    const refuse = (refusal: Refusal): Promise<void> => {
      this.#warn(`sweep ${sweep} is refused: ${refusal.refused}`);
      return queue.post('results', topic, encodeResult(refusal));
    };
    if ('refused' in opened) {
      await refuse(opened);
      return;
    }
    const finish = async <T>(running: Promise<T>): Promise<T> => {
      const result = await unlessAborted(running, signal);
      this.#checkBuild(opened);
      return result;
    };
    if (task[0] === 'shrink') {
      const refusal = await answerShrink(queue, topic, (each) => finish(opened.pool.shrink(each)));
      if (refusal !== null) await refuse(refusal);
      return;
    }
    const reports = await finish(opened.pool.play(seedsOfRange(opened.job, Number(task[0]))));
    // The sweep may have ended or been cancelled, and then nobody would remove the result.
    if (!(await queue.has(sweep))) return;
    await queue.post('results', topic, encodeResult(reports));
    onSeeds(reports.length);
  }

  /** A new thread loads its code from disk, where another build may have replaced this one. */
  #checkBuild(opened: OpenJob): void {
    if (opened.checkedThreads === opened.pool.startedThreads) return;
    if (readBuild() !== this.#options.build) {
      throw new LockstepError(
        'usage',
        'worker: lockstep was rebuilt or upgraded; restart the worker',
      );
    }
    opened.checkedThreads = opened.pool.startedThreads;
  }

  /** Builds of one version often share a server, so their work does not end this worker. */
  async #reportForeignWork(): Promise<void> {
    this.#lookedMs = performance.now();
    const { queue, version, build } = this.#options;
    const topics = await queue.topics('work', '>');
    if (topics.length === 0 || topics.some((topic) => topic.startsWith(`${this.#group}.`))) return;
    const waiting = topics.map((topic) => {
      const [group = '', sweep = ''] = topic.split('.');
      return { ...parseGroup(group), sweep };
    });
    const sameVersion = waiting.find((each) => groupOf(each.version, build) === this.#group);
    if (sameVersion !== undefined) {
      this.#warn(
        `sweep ${sameVersion.sweep} waits for build ${sameVersion.build}; this is build ${build}`,
      );
      return;
    }
    const other = waiting[0]!;
    const text = `the sweep needs workers of lockstep ${other.version}; this is ${version}`;
    const advice = `install that version, or remove the sweep with --cancel ${other.sweep}`;
    throw new LockstepError('usage', `worker: ${text}: ${advice}`);
  }

  #warn(text: string): void {
    if (text !== this.#lastWarning) this.#options.onWarning(`worker: ${text}`);
    this.#lastWarning = text;
  }
}

interface OpenJob {
  readonly job: Job;
  readonly pool: SeedPool;
  /** How many threads the pool had started when the build was last checked. */
  checkedThreads: number;
}

interface Entry {
  /** Null: the sweep is over. */
  readonly opening: Promise<OpenJob | Refusal | null>;
  users: number;
}

/** The jobs in use, each with its threads. An unused one stays open until another is needed. */
class OpenJobs {
  readonly #options: WorkerOptions;
  readonly #entries = new Map<string, Entry>();
  #isClosed = false;

  constructor(options: WorkerOptions) {
    this.#options = options;
  }

  /** Does nothing if the sweep is over. */
  async use(sweep: string, run: (opened: OpenJob | Refusal) => Promise<void>): Promise<void> {
    const entry = getOrInsert(this.#entries, sweep, () => ({
      opening: this.#open(sweep),
      users: 0,
    }));
    entry.users++;
    try {
      const [opened] = await Promise.all([entry.opening, this.#closeUnused()]);
      if (opened !== null) await run(opened);
      else if (this.#entries.get(sweep) === entry) this.#entries.delete(sweep);
    } finally {
      entry.users--;
    }
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#closeUnused();
  }

  async #closeUnused(): Promise<void> {
    for (const [sweep, { opening, users }] of this.#entries) {
      if (users > 0 && !this.#isClosed) continue;
      this.#entries.delete(sweep);
      // `use` reports the error.
      const opened = await opening.catch(() => null);
      if (opened !== null && 'pool' in opened) await opened.pool[Symbol.asyncDispose]();
    }
  }

  async #open(sweep: string): Promise<OpenJob | Refusal | null> {
    const { queue, build, cores } = this.#options;
    const bytes = await queue.load(sweep);
    if (this.#isClosed) throw interrupted();
    if (bytes === null) return null;
    const job = decodeJob(bytes, build);
    if ('refused' in job) return job;
    return { job, pool: new SeedPool(cores, { subject: job.subject }), checkedThreads: -1 };
  }
}

/**
 * Threads that run seeds. If a thread ends before its seeds do (a crash, the memory limit, a seed
 * that never ends), this is a fault of lockstep and never one of the cluster. It is reported with
 * the seeds that the thread ran, and the other threads go on.
 */
import { Piscina } from 'piscina';
import { LockstepError, toErrorData } from '../base/errors.js';
import { workerFile, workerFlags } from '../io/workers.js';
import type { SweepSubject } from './seeds.js';
import type { ShrunkScenario } from './shrink/scenario.js';
import type { ShrinkTask } from './shrink/shrinker.js';
import type { SeedReport } from '../run/seed-report.js';

/** The input of one call of a worker. */
export interface SweepTask {
  readonly subject: SweepSubject;
  readonly seed: number;
  /** Runs the seed once and records its trace. */
  readonly traced: boolean;
}

export interface SeedOutcome {
  readonly report: SeedReport;
  readonly trace: Uint8Array | null;
}

/** Megabytes of heap for one thread. The streams themselves are outside the heap. */
const HEAP_MB = 1_024;
/** Real-time limit for one seed. A seed that takes longer is taken to run forever. */
const TASK_LIMIT_MS = 600_000;
/** A thread that is idle for this many milliseconds ends. */
const IDLE_MS = 2_000;

/** Cores that several pools share. A pool takes one core for the duration of each task. */
export interface CorePool {
  /** Rejects if the signal is aborted while it waits. */
  take(signal: AbortSignal): Promise<Disposable>;
}

export interface SeedPoolOptions {
  readonly subject: SweepSubject;
  /** The compiled worker, if it is not lockstep's own. */
  readonly worker?: URL;
  readonly heapMb?: number;
  /** Default: this pool has the cores of all its threads to itself. */
  readonly shared?: CorePool | undefined;
}

export class SeedPool implements AsyncDisposable {
  readonly threads: number;
  readonly #pool: Piscina<SweepTask | ShrinkTask, SeedOutcome | ShrunkScenario | null>;
  readonly #subject: SweepSubject;
  readonly #shared: CorePool | undefined;
  readonly #closing = new AbortController();
  /** Tasks wait for a thread here and not in piscina, where their time limit would already run. */
  readonly #waiting: (() => void)[] = [];
  #tasks = 0;
  #startedThreads = 0;

  /** Errors: harness, when the worker is not built. */
  constructor(threads: number, { subject, worker, heapMb = HEAP_MB, shared }: SeedPoolOptions) {
    this.threads = threads;
    this.#subject = subject;
    this.#shared = shared;
    this.#pool = new Piscina({
      filename: (worker ?? workerFile('simulation')).href,
      ...workerFlags(),
      // A pool that shares cores runs as many threads as it gets cores.
      minThreads: shared === undefined ? threads : 1,
      maxThreads: threads,
      idleTimeout: IDLE_MS,
      resourceLimits: { maxOldGenerationSizeMb: heapMb },
    });
    // These errors belong to no task: the late answer of a thread that was given up, or the end of
    // a thread that ran nothing. Errors of a seed arrive with its task.
    this.#pool.on('error', () => undefined);
    this.#pool.on('workerCreate', () => this.#startedThreads++);
  }

  /** Includes the threads that replaced others. */
  get startedThreads(): number {
    return this.#startedThreads;
  }

  /** Runs the seeds one after the other. */
  async play(seeds: readonly number[]): Promise<readonly SeedReport[]> {
    return (await this.#row(seeds, false)).map(({ report }) => report);
  }

  /** Runs each seed once, one after the other, and records everything that happens. */
  trace(seeds: readonly number[]): Promise<readonly SeedOutcome[]> {
    return this.#row(seeds, true);
  }

  /** Null: the run does not fail, or ended its thread. */
  async shrink(task: ShrinkTask): Promise<ShrunkScenario | null> {
    const { signal } = this.#closing;
    try {
      const limitMs = task.limitMs + TASK_LIMIT_MS;
      return (await this.#onThread('shrink', task, limitMs)) as ShrunkScenario;
    } catch (error) {
      if (signal.aborted) throw error;
      return null;
    }
  }

  /** Tasks under way are given up, and fail. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    return this.#pool.destroy();
  }

  async #row(seeds: readonly number[], traced: boolean): Promise<readonly SeedOutcome[]> {
    const outcomes: SeedOutcome[] = [];
    for (const seed of seeds) outcomes.push(await this.#run(seed, traced));
    return outcomes;
  }

  async #run(seed: number, traced: boolean): Promise<SeedOutcome> {
    const ended = await this.#try(seed, traced);
    if (typeof ended !== 'string') return ended;
    // Runs the seed again on a fresh thread, to see whether this seed ended the worker or an
    // earlier one did.
    const again = await this.#try(seed, traced);
    return lost(seed, typeof again === 'string' ? again : `${ended}, but not when run alone`);
  }

  /** Returns the outcome or, if the worker ended, a text that says how. */
  async #try(seed: number, traced: boolean): Promise<SeedOutcome | string> {
    const { signal } = this.#closing;
    try {
      using _core = await this.#shared?.take(signal);
      const task = { subject: this.#subject, seed, traced };
      return (await this.#onThread('default', task, TASK_LIMIT_MS)) as SeedOutcome;
    } catch (error) {
      if (signal.aborted) throw error;
      return toErrorData(error).message;
    }
  }

  async #onThread(
    name: 'default' | 'shrink',
    task: SweepTask | ShrinkTask,
    limitMs: number,
  ): Promise<unknown> {
    if (this.#tasks++ >= this.threads)
      await new Promise<void>((start) => this.#waiting.push(start));
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), limitMs);
    try {
      this.#closing.signal.throwIfAborted();
      return await this.#pool.run(task, { name, signal: limit.signal });
    } catch (error) {
      if (!limit.signal.aborted) throw error;
      throw new LockstepError('harness', `it exceeded the time limit of ${limitMs / 1_000} s`);
    } finally {
      clearTimeout(timer);
      this.#tasks--;
      this.#waiting.shift()?.();
    }
  }
}

function lost(seed: number, how: string): SeedOutcome {
  const text = `its worker ended: ${how}`;
  const failure = { verdict: 'harness', property: 'worker', text } as const;
  return { report: { seed, failure, simulatedMs: 0, cells: {} }, trace: null };
}

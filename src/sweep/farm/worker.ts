/**
 * A worker takes ranges of seeds from the board, plays them, and acknowledges a range once its
 * reports are stored. A range whose worker dies is handed to another one.
 */
import { getOrInsert } from '../../base/collections.js';
import { LockstepError } from '../../base/errors.js';
import { unlessAborted } from '../../io/waits.js';
import type { Taken, WorkQueue } from './work-queue.js';
import { SeedPool } from '../seed-pool.js';
import { decodeJob, encodeReports, groupOf, seedsOfRange, type Job } from './job.js';
import { answerShrink } from './shrink.js';

export interface WorkerOptions {
  readonly board: WorkQueue;
  /** Of lockstep: work of another version is left alone. */
  readonly version: string;
  /** Threads that play seeds. */
  readonly cores: number;
  /** Ends after this long without work; null: never. */
  readonly idleMs: number | null;
  readonly signal: AbortSignal;
  /** Called with the number of seeds whose reports were just stored. */
  readonly onSeeds: (more: number) => void;
}

const TAKE_WITHIN_MS = 1_000;
/** An idle worker looks this often whether there is work that it may not have. */
const LOOK_EVERY_MS = 10_000;

/** Errors: usage, when all work is for another version; those of the board, but not interrupted. */
export async function work(options: WorkerOptions): Promise<void> {
  const { board, version, cores, signal } = options;
  const group = groupOf(version);
  await refuseOthers(board, group, version);
  await board.join(group);
  await using players = new Players(board, cores);
  const idle = { sinceMs: performance.now(), busy: 0, lookedMs: performance.now() };
  const isOver = (): boolean => {
    const { idleMs } = options;
    const idleForMs = performance.now() - idle.sinceMs;
    return signal.aborted || (idle.busy === 0 && idleMs !== null && idleForMs >= idleMs);
  };
  const feed = async (): Promise<void> => {
    while (!isOver()) {
      const taken = await board.take(group, TAKE_WITHIN_MS);
      if (taken === null) {
        if (idle.busy > 0 || performance.now() - idle.lookedMs < LOOK_EVERY_MS) continue;
        idle.lookedMs = performance.now();
        await refuseOthers(board, group, version);
        continue;
      }
      idle.busy++;
      try {
        await playRange(taken, players, options);
      } finally {
        idle.busy--;
        idle.sinceMs = performance.now();
      }
    }
  };
  try {
    // One more range than threads: its seeds are played while reports of another are stored.
    await Promise.all(Array.from({ length: cores + 1 }, feed));
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** A sweep of another version waits for workers of its own. */
async function refuseOthers(board: WorkQueue, group: string, version: string): Promise<void> {
  const groups = new Set((await board.topics('work', '>')).map((topic) => topic.split('.')[0]!));
  if (groups.size === 0 || groups.has(group)) return;
  const others = [...groups].map((other) => other.replaceAll('_', '.')).join(', ');
  const text = `the sweep needs workers of lockstep ${others}; this is ${version}`;
  const remove = `nats stream purge LOCKSTEP_WORK --subject 'lockstep.work.${[...groups][0]}.>'`;
  const advice = `install the version of the sweep, or remove it if it was abandoned: ${remove}`;
  throw new LockstepError('usage', `worker: ${text}: ${advice}`);
}

async function playRange(taken: Taken, players: Players, options: WorkerOptions): Promise<void> {
  const { board, signal, onSeeds } = options;
  const [, sweep = '', range = '', shrink] = taken.topic.split('.');
  const giveBack = (): void => taken.giveBack();
  signal.addEventListener('abort', giveBack);
  try {
    using player = await players.of(sweep);
    // The sweep ended in the meantime.
    if (player === null) {
      await taken.done();
      return;
    }
    const { job, pool } = player;
    if (shrink !== undefined) {
      const topic = `${sweep}.${range}.${shrink}`;
      await answerShrink(board, topic, (task) => unlessAborted(pool.shrink(task), signal));
      await taken.done();
      return;
    }
    const seeds = seedsOfRange(job, Number(range));
    const reports = await unlessAborted(pool.play(seeds), signal);
    await board.post('results', `${sweep}.${range}`, encodeReports(reports));
    await taken.done();
    onSeeds(seeds.length);
  } catch (error) {
    giveBack();
    throw error;
  } finally {
    signal.removeEventListener('abort', giveBack);
  }
}

interface Opened {
  readonly job: Job;
  readonly pool: SeedPool;
}

type Player = Opened & Disposable;

/** Threads for each sweep, with what it plays. */
class Players implements AsyncDisposable {
  readonly #board: WorkQueue;
  readonly #cores: number;
  readonly #opened = new Map<string, Promise<Opened | null>>();
  readonly #users = new Map<string, number>();

  constructor(board: WorkQueue, cores: number) {
    this.#board = board;
    this.#cores = cores;
  }

  /** Null: the sweep is over. */
  async of(sweep: string): Promise<Player | null> {
    this.#use(sweep, 1);
    const [, opened] = await Promise.all([this.#closeOthers(), this.#open(sweep)]);
    if (opened === null) this.#opened.delete(sweep);
    if (opened === null) this.#use(sweep, -1);
    return opened && { ...opened, [Symbol.dispose]: () => this.#use(sweep, -1) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#users.clear();
    await this.#closeOthers();
  }

  #use(sweep: string, by: number): void {
    this.#users.set(sweep, (this.#users.get(sweep) ?? 0) + by);
  }

  /** Threads of sweeps that nobody plays at this moment. */
  async #closeOthers(): Promise<void> {
    const unused = [...this.#opened].filter(([sweep]) => (this.#users.get(sweep) ?? 0) === 0);
    for (const [sweep] of unused) this.#opened.delete(sweep);
    for (const [, opening] of unused) await (await opening)?.pool[Symbol.asyncDispose]();
  }

  #open(sweep: string): Promise<Opened | null> {
    return getOrInsert(this.#opened, sweep, async () => {
      const bytes = await this.#board.load(sweep);
      if (bytes === null) return null;
      const job = decodeJob(bytes);
      return { job, pool: new SeedPool(this.#cores, { subject: job.subject }) };
    });
  }
}

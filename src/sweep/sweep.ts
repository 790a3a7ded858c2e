/**
 * Plays many seeds on several cores. Each thread plays whole seeds, one after the other, so that a
 * seed never depends on the number of threads. Reports come in the order of the seeds, so that the
 * first finding depends on the seeds alone.
 */
import { notTheSame } from './seeds.js';
import { SeedPool, type SeedPoolOptions } from './seed-pool.js';
import { firstDifference } from './trace.js';
import type { SeedReport } from '../run/seed-report.js';

export interface SweepOptions extends SeedPoolOptions {
  readonly seeds: Iterable<number>;
  readonly cores: number;
  /** Plays every seed twice, on two threads and in two orders. Both results must be the same. */
  readonly checkDeterminism?: boolean;
  /** Starts no further seeds and gives up those under way. Finished seeds are still reported. */
  readonly signal?: AbortSignal;
  /**
   * Starts no further seeds, and gives those under way a grace period, which tells a seed that hangs
   * from one that started late. If no seed has finished yet, the sweep ends at once.
   */
  readonly drain?: { readonly signal: AbortSignal; readonly graceMs: number };
  /** Returns false to end the sweep. */
  readonly onReport: (report: SeedReport) => boolean;
}

/** How many seeds are played in one order and, on another thread, in reverse. */
const SEEDS_A_ROW = 4;
/** The grace period is at least this many times as long as the slowest seed took. */
const GRACE_FACTOR = 5;

/**
 * Resolves when all seeds have run, `onReport` returned false, or the signal was aborted. Returns
 * the seeds that were started and given up.
 */
export async function sweep(options: SweepOptions): Promise<number[]> {
  const { cores, signal, drain, checkDeterminism = false } = options;
  const ending = new AbortController();
  const end = (): void => ending.abort();
  signal?.addEventListener('abort', end);
  if (signal?.aborted === true) end();
  const ended = new Promise<void>((resolve) => {
    ending.signal.addEventListener('abort', () => resolve(), { once: true });
  });
  await using one = new SeedPool(checkDeterminism ? Math.ceil(cores / 2) : cores, options);
  await using other = checkDeterminism ? new SeedPool(one.threads, options) : null;
  const rows = rowsOf(options.seeds, other === null ? 1 : SEEDS_A_ROW);
  const ordered = new Ordered(options.onReport);
  const running = new Set<readonly number[]>();
  let next = 0;
  let slowestMs = 0;
  let grace: NodeJS.Timeout | undefined;
  const startGrace = (): void => {
    if (slowestMs === 0) end();
    else grace = setTimeout(end, Math.max(drain!.graceMs, GRACE_FACTOR * slowestMs));
  };
  drain?.signal.addEventListener('abort', startGrace, { signal: ending.signal });
  const feed = async (): Promise<void> => {
    while (!ending.signal.aborted && drain?.signal.aborted !== true) {
      const row = rows.next();
      if (row.done === true) return;
      const at = next++;
      running.add(row.value);
      const startedAt = performance.now();
      const reports = await (other === null
        ? one.play(row.value)
        : runTwice(row.value, one, other));
      if (ending.signal.aborted) return;
      running.delete(row.value);
      slowestMs = Math.max(slowestMs, performance.now() - startedAt);
      if (!ordered.done(at, reports)) end();
    }
  };
  const feeds = Promise.all(Array.from({ length: one.threads }, feed));
  // Tasks that are given up fail when their pool closes, and nobody waits for them.
  feeds.catch(() => undefined);
  try {
    if (!ending.signal.aborted) await Promise.race([feeds, ended]);
    ordered.rest();
    return [...running].flat();
  } finally {
    clearTimeout(grace);
    signal?.removeEventListener('abort', end);
    end();
  }
}

/** The other pool plays the seeds in reverse, on threads of its own. */
async function runTwice(
  seeds: readonly number[],
  one: SeedPool,
  other: SeedPool,
): Promise<readonly SeedReport[]> {
  const [outcomes, backwards] = await Promise.all([
    one.trace(seeds),
    other.trace([...seeds].reverse()),
  ]);
  return outcomes.map(({ report, trace }, at) => {
    const again = backwards[seeds.length - 1 - at]!;
    // A worker that ended has no trace, and its report says so.
    if (trace === null) return report;
    if (again.trace === null) return again.report;
    const difference = firstDifference(trace, again.trace);
    return difference === null ? report : { ...report, failure: notTheSame(difference) };
  });
}

/** Passes reports on in the order of their rows. A row waits only for unfinished rows before it. */
class Ordered {
  readonly #onReport: (report: SeedReport) => boolean;
  readonly #waiting = new Map<number, readonly SeedReport[]>();
  #next = 0;
  #isEnough = false;

  constructor(onReport: (report: SeedReport) => boolean) {
    this.#onReport = onReport;
  }

  /** Returns false if enough was seen. */
  done(at: number, reports: readonly SeedReport[]): boolean {
    this.#waiting.set(at, reports);
    while (this.#waiting.has(this.#next)) this.#handOn(this.#next++);
    return !this.#isEnough;
  }

  /** Passes on the rows that waited for rows that were given up: their findings still count. */
  rest(): void {
    for (const at of [...this.#waiting.keys()].sort((a, b) => a - b)) this.#handOn(at);
  }

  #handOn(at: number): void {
    for (const report of this.#waiting.get(at)!) this.#isEnough ||= !this.#onReport(report);
    this.#waiting.delete(at);
  }
}

function* rowsOf(seeds: Iterable<number>, size: number): Generator<readonly number[]> {
  let row: number[] = [];
  for (const seed of seeds) {
    row.push(seed);
    if (row.length < size) continue;
    yield row;
    row = [];
  }
  if (row.length > 0) yield row;
}

/**
 * Seeds from `first` on. For a shard, only the seeds at its positions.
 *
 * @param count  null for no end
 * @param shard  the `index`-th of `of` shards, from 1
 */
export function* seedsOf(
  first: number,
  count: number | null,
  shard: { readonly index: number; readonly of: number } | null,
): Generator<number> {
  const { index, of } = shard ?? { index: 1, of: 1 };
  for (let at = index - 1; count === null || at < count; at += of) yield first + at;
}

/**
 * A sweep whose seeds are played by workers on other machines. Reports are counted in the order of
 * their seeds, each range once, so the result is that of a local sweep of the same seeds.
 */
import type { SweepEnding } from '../run.js';
import type { WorkQueue } from './work-queue.js';
import type { Shrinker } from '../shrink/shrinker.js';
import { isFinding, type SweepEnd, type SweepSummary, type SweepTally } from '../summary.js';
import { decodeReports, encodeJob, groupOf, idOf, rangesOf, type Job } from './job.js';
import { resultAt } from './results.js';
import { shrunkByWorker } from './shrink.js';

/** Ranges that are posted at once. */
const POSTED_AT_ONCE = 64;

export class FarmedSweep {
  readonly #job: Job;
  readonly #board: WorkQueue;
  readonly #signal: AbortSignal | undefined;
  readonly #id: string;
  readonly #group: string;

  constructor(job: Job, board: WorkQueue, signal?: AbortSignal) {
    this.#job = job;
    this.#board = board;
    this.#signal = signal;
    this.#id = idOf(job);
    this.#group = groupOf(job.asked.version);
  }

  /**
   * Posts the ranges that are neither judged nor waiting for a worker, and waits for all reports. A
   * signal leaves the sweep to its workers: the same call resumes it.
   *
   * Errors: those of the board, but not interrupted.
   */
  async play(
    tally: SweepTally,
    { keepGoing = false, onFailure }: SweepEnding,
  ): Promise<SweepSummary> {
    const startedAt = performance.now();
    const summary = (by: SweepEnd): SweepSummary =>
      tally.summary(performance.now() - startedAt, by, this.#job.asked);
    try {
      await this.#post(0);
      for (let range = 0; range < rangesOf(this.#job); range++) {
        const ask = (): Promise<void> => this.#post(range);
        const topic = `${this.#id}.${range}`;
        const reports = await resultAt(this.#board, topic, { ask }, this.#signal);
        for (const report of decodeReports(reports)) {
          tally.add(report);
          if (report.failure === null) continue;
          onFailure?.(() => summary('signal'));
          if (keepGoing || !isFinding(report.failure)) continue;
          await this.#withdraw();
          return summary('failure');
        }
      }
      return summary('seeds');
    } catch (error) {
      if (this.#signal?.aborted !== true) throw error;
      return summary('signal');
    }
  }

  /** Lets a worker shrink a failed seed. Null also after a signal. */
  readonly shrinker: Shrinker = async (task) => {
    const prepare = (): Promise<void> => this.#prepare();
    const place = { board: this.#board, group: this.#group, sweep: this.#id, prepare };
    try {
      return await shrunkByWorker(task, place, this.#signal);
    } catch (error) {
      if (this.#signal?.aborted !== true) throw error;
      return null;
    }
  };

  /** Removes the sweep from the board. The queue first: then no worker looks for what is gone. */
  async remove(): Promise<void> {
    await this.#withdraw();
    await this.#board.remove('results', `${this.#id}.>`);
    const objects = await this.#board.list();
    for (const { name } of objects) if (name.startsWith(this.#id)) await this.#board.discard(name);
  }

  /** Stores the job. An existing one stays: a worker may be reading it. */
  async #prepare(): Promise<void> {
    if ((await this.#board.load(this.#id)) !== null) return;
    const { version, scenario, seeds } = this.#job.asked;
    const description = JSON.stringify({ version, scenario, seeds, ranges: rangesOf(this.#job) });
    await this.#board.store(this.#id, encodeJob(this.#job), description);
  }

  /** Posts the ranges from this one on that are neither judged nor waiting for a worker. */
  async #post(from: number): Promise<void> {
    const [board, work] = [this.#board, `${this.#group}.${this.#id}`];
    await this.#prepare();
    // Work first: a range that is judged between the two questions is in one of the answers.
    const queued = await board.topics('work', `${work}.*`);
    const judged = await board.topics('results', `${this.#id}.*`);
    const known = new Set([...queued, ...judged].map((topic) => topic.split('.').at(-1)));
    const length = rangesOf(this.#job) - from;
    const all = Array.from({ length }, (_, at) => String(from + at));
    const missing = all.filter((range) => !known.has(range));
    for (let at = 0; at < missing.length; at += POSTED_AT_ONCE) {
      const next = missing.slice(at, at + POSTED_AT_ONCE);
      await Promise.all(next.map((range) => board.post('work', `${work}.${range}`)));
    }
  }

  async #withdraw(): Promise<void> {
    await this.#board.remove('work', `${this.#group}.${this.#id}.>`);
  }
}

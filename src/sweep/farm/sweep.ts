/**
 * A sweep whose seeds are run by workers on other machines. Reports are counted in the order of
 * their seeds, each range once, so the result is that of a local sweep of the same seeds.
 */
import { invariant, toErrorData } from '../../base/errors.js';
import type { SweepEnding } from '../run.js';
import type { WorkQueue } from './work-queue.js';
import type { Shrinker } from '../shrink/shrinker.js';
import { isFinding, type SweepEnd, type SweepSummary, type SweepTally } from '../summary.js';
import { groupOf } from './build.js';
import { decodeResult, encodeJob, idOf, rangesOf, seedsOfRange, type Job } from './job.js';
import { waitForResult } from './results.js';
import { shrinkOnWorker } from './shrink.js';
import { cancellationOf, removeSweep } from './sweeps.js';

/** Ranges that are posted at once. */
const POSTED_AT_ONCE = 64;

export class FarmedSweep {
  readonly id: string;
  readonly #job: Job;
  readonly #queue: WorkQueue;
  readonly #signal: AbortSignal | undefined;
  readonly #group: string;
  #isCancelled = false;

  constructor(job: Job, queue: WorkQueue, signal?: AbortSignal) {
    this.#job = job;
    this.#queue = queue;
    this.#signal = signal;
    this.id = idOf(job);
    this.#group = groupOf(job.asked.version, job.build);
  }

  /**
   * Posts the ranges that are neither checked nor waiting for a worker, and waits for all reports.
   * A signal leaves the sweep to its workers: the same call resumes it.
   *
   * Errors: those of the queue, but not interrupted.
   */
  async play(
    tally: SweepTally,
    { keepGoing = false, onFailure }: SweepEnding,
  ): Promise<SweepSummary> {
    const startedAt = performance.now();
    const summary = (by: SweepEnd): SweepSummary =>
      tally.summary(performance.now() - startedAt, by, this.#job.asked);
    try {
      await this.#queue.remove('results', cancellationOf(this.id));
      await this.#post(0);
      for (let range = 0; range < rangesOf(this.#job); range++) {
        const ask = (): Promise<void> => this.#post(range);
        const topic = `${this.id}.${range}`;
        const reports = decodeResult(
          await waitForResult(this.#queue, topic, { ask }, this.#signal),
        );
        invariant(
          reports.map(({ seed }) => seed).join() === seedsOfRange(this.#job, range).join(),
          `the result ${topic} reports each seed of its range`,
        );
        for (const report of reports) {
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
      this.#rethrowUnlessStopped(error);
      return summary('signal');
    }
  }

  /** Lets a worker shrink a failed seed. Null also after a signal or a cancellation. */
  readonly shrinker: Shrinker = async (task) => {
    if (this.#isCancelled) return null;
    const prepare = (): Promise<void> => this.#prepare();
    const place = { queue: this.#queue, group: this.#group, sweep: this.id, prepare };
    try {
      return await shrinkOnWorker(task, place, this.#signal);
    } catch (error) {
      this.#rethrowUnlessStopped(error);
      return null;
    }
  };

  remove(): Promise<void> {
    return removeSweep(this.#queue, this.id);
  }

  #rethrowUnlessStopped(error: unknown): void {
    const { message, detail } = toErrorData(error);
    if (detail?.['cancelled'] === true) {
      this.#isCancelled = true;
      this.#queue.onWarning(message);
    } else if (this.#signal?.aborted !== true) throw error;
  }

  /** Stores the job. An existing one stays: a worker may be reading it. */
  async #prepare(): Promise<void> {
    if (await this.#queue.has(this.id)) return;
    const { version, scenario, seeds } = this.#job.asked;
    const description = JSON.stringify({
      version,
      build: this.#job.build,
      scenario,
      seeds,
      ranges: rangesOf(this.#job),
    });
    await this.#queue.store(this.id, encodeJob(this.#job), description);
  }

  /** Posts the ranges from this one on that are neither checked nor waiting for a worker. */
  async #post(from: number): Promise<void> {
    const [queue, work] = [this.#queue, `${this.#group}.${this.id}`];
    await this.#prepare();
    // Work first: a range that is checked between the two questions is in one of the answers.
    const queued = await queue.topics('work', `${work}.*`);
    const judged = await queue.topics('results', `${this.id}.*`);
    const known = new Set([...queued, ...judged].map((topic) => topic.split('.').at(-1)));
    const length = rangesOf(this.#job) - from;
    const all = Array.from({ length }, (_, at) => String(from + at));
    const missing = all.filter((range) => !known.has(range));
    for (let at = 0; at < missing.length; at += POSTED_AT_ONCE) {
      const next = missing.slice(at, at + POSTED_AT_ONCE);
      await Promise.all(next.map((range) => queue.post('work', `${work}.${range}`)));
    }
  }

  async #withdraw(): Promise<void> {
    await this.#queue.remove('work', `${this.#group}.${this.id}.>`);
  }
}

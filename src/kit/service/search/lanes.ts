/** Runs the trials of a search side by side, with the result that they would have one after the other. */

export interface Job<R> {
  /** It mostly waits, so it starts early and beside the others. */
  readonly isSlow: boolean;
  /** Errors: any ends all jobs, unless the signal has come. */
  readonly run: (lane: number, signal: AbortSignal) => Promise<R>;
}

/**
 * Returns the results in the order of the jobs, up to the first that `endsAll`. The first lane takes
 * the jobs in order, and the others take the slow ones first.
 */
export async function runInLanes<R>(
  jobs: readonly Job<R>[],
  lanes: number,
  endsAll: (result: R) => boolean,
): Promise<R[]> {
  const left = new Set(jobs.keys());
  const running = new Map<number, AbortController>();
  const results: R[] = [];
  let end = jobs.length;
  const endBefore = (at: number): void => {
    end = Math.min(end, at);
    for (const [other, controller] of running) if (other >= end) controller.abort();
  };
  const nextFor = (lane: number): number | undefined => {
    const open = [...left].filter((at) => at < end);
    return (lane === 0 ? undefined : open.find((at) => jobs[at]!.isSlow)) ?? open[0];
  };
  const work = async (lane: number): Promise<void> => {
    for (let at = nextFor(lane); at !== undefined; at = nextFor(lane)) {
      const controller = new AbortController();
      left.delete(at);
      running.set(at, controller);
      try {
        results[at] = await jobs[at]!.run(lane, controller.signal);
        if (endsAll(results[at]!)) endBefore(at + 1);
      } catch (error) {
        // The test's function of an aborted job may still run, so its lane takes no other.
        if (controller.signal.aborted) return;
        endBefore(0);
        throw error;
      } finally {
        running.delete(at);
      }
    }
  };
  const ends = await Promise.allSettled(Array.from({ length: lanes }, (_, lane) => work(lane)));
  for (const each of ends) if (each.status === 'rejected') throw each.reason;
  return results.slice(0, end);
}

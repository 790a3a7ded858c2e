/** Runs new seeds until the time is up, here or on the workers of a queue. */
import { executeSweep, type SweepEnding, type SweepRequest } from '../run.js';
import type { WorkQueue } from './work-queue.js';
import type { SweepEnd, SweepSummary } from '../summary.js';
import { readBuild } from './build.js';
import { FarmedSweep } from './sweep.js';
import type { FarmTally } from './tally.js';

/** Seeds of the first round. A later one takes about as long as this, in milliseconds. */
const FIRST_ROUND = 200;
const ROUND_MS = 60_000;
/** Seeds of the largest round. */
const ROUND_MAX = 1_000_000;

/** @param queue  null: the seeds are run here */
export function executeFarm(
  request: SweepRequest,
  tally: FarmTally,
  queue: WorkQueue | null,
  ending: SweepEnding,
): Promise<SweepSummary> {
  const until = { ...ending, keepGoing: true };
  if (queue === null) return executeSweep(request, tally, until);
  return runRounds(request, tally, queue, until);
}

/** A round is a sweep of its own in the queue, and leaves nothing there. */
async function runRounds(
  { asked, subject }: SweepRequest,
  tally: FarmTally,
  queue: WorkQueue,
  ending: SweepEnding,
): Promise<SweepSummary> {
  const startedAt = performance.now();
  const timeUp = AbortSignal.timeout(asked.timeLimitMs!);
  const signal = AbortSignal.any([timeUp, ...(ending.signal === undefined ? [] : [ending.signal])]);
  const build = readBuild();
  let left = asked.seeds ?? Infinity;
  let next = asked.first;
  let seeds = Math.min(left, FIRST_ROUND);
  while (seeds > 0 && !signal.aborted) {
    const beganAt = performance.now();
    const job = { build, subject, asked: { ...asked, first: next, seeds, timeLimitMs: null } };
    const round = new FarmedSweep(job, queue, signal);
    const { ended } = await round.play(tally, ending);
    try {
      await round.remove();
    } catch (error) {
      // After a signal there is little time to remove the round. The server does it in 30 days.
      if (ending.signal?.aborted !== true) throw error;
    }
    if (ended === 'signal') break;
    left -= seeds;
    next += seeds;
    const perMs = seeds / (performance.now() - beganAt);
    seeds = Math.min(left, ROUND_MAX, Math.max(FIRST_ROUND, Math.round(perMs * ROUND_MS)));
  }
  const ended: SweepEnd = left === 0 ? 'seeds' : timeUp.aborted ? 'timeLimit' : 'signal';
  return tally.summary(performance.now() - startedAt, ended, asked);
}

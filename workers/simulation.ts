/** Entry points of a sweep's thread: plays the seed of a task, or shrinks a failed one. */
import { loadHasher } from '../src/base/hasher.js';
// The driver loads these on demand. A thread that waited would load them from a later build.
import '../src/drivers/sim/cluster.js';
import '../src/drivers/sim/healed/run.js';
import { runCanary } from '../src/sweep/canary.js';
import { simulateSeed, runSeed } from '../src/sweep/seeds.js';
import type { SeedOutcome, SweepTask } from '../src/sweep/seed-pool.js';
import type { ShrunkScenario } from '../src/sweep/shrink/scenario.js';
import { shrinkTask, type ShrinkTask } from '../src/sweep/shrink/shrinker.js';
import { Trace } from '../src/sweep/trace.js';

const hasher = await loadHasher();

export default async function simulate({ subject, seed, traced }: SweepTask): Promise<SeedOutcome> {
  if (!traced) {
    const report = await runSeed(subject, seed, hasher);
    return { report: await runCanary(subject, report, hasher), trace: null };
  }
  const trace = new Trace();
  const report = await simulateSeed(subject, seed, hasher, trace);
  return { report, trace: trace.ended(report) };
}

export function shrink(task: ShrinkTask): Promise<ShrunkScenario | null> {
  return shrinkTask(task, hasher);
}

/** `--via`: shares work through a NATS server. */
import { refuseLocal, type Job } from '../../sweep/farm/job.js';
import { FarmedSweep } from '../../sweep/farm/sweep.js';
import { resolveSettings } from '../../nats/connect/settings.js';
import { WorkQueue } from '../../sweep/farm/work-queue.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { connectionOf } from '../connection-options.js';
import { statusStream } from '../output-flags.js';
import type { SweepCommand, SweepFlags } from './request.js';

export function openBoard(flags: ConnectionFlags, signal: AbortSignal): Promise<WorkQueue> {
  const settings = resolveSettings(connectionOf(flags, process.env), process.env);
  return WorkQueue.open(settings, signal);
}

/** Runs a sweep with workers. It stays on the server until its results are written. */
export async function withWorkers(
  { asked, subject }: SweepCommand,
  flags: SweepFlags,
  signal: AbortSignal,
  run: (sweep: FarmedSweep) => Promise<number>,
): Promise<number> {
  const job: Job = { asked: { ...asked, seeds: asked.seeds! }, subject };
  refuseLocal(job);
  await using board = await openBoard(flags, signal);
  const status = statusStream(flags);
  status.write('the seeds wait for lockstep worker --via, on any number of machines\n');
  const sweep = new FarmedSweep(job, board, signal);
  const code = await run(sweep);
  if (signal.aborted)
    status.write('the workers go on: the same command takes this sweep up again\n');
  else await sweep.remove();
  return code;
}
